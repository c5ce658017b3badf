//! Waiting on state, with a deadline; nothing here waits a fixed time and hopes.

use std::future::Future;
use std::io;
use std::time::{Duration, Instant};

use anyhow::bail;
use tokio::signal::unix::{SignalKind, signal};

/// The pause between two polls is a tenth of the time waited so far, but at least this long.
const MIN_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Frequent polls during a long wait take processor time from other tests. The release build keeps
/// the short interval, because benchmarks and drills measure how long they waited.
const MAX_POLL_INTERVAL: Duration =
    if crate::IS_RELEASE_BUILD { MIN_POLL_INTERVAL } else { Duration::from_millis(200) };

/// From now on SIGTERM and SIGINT end nothing by themselves: the future answers which came.
///
/// # Errors
/// When the system takes no handler.
pub fn asked_to_stop() -> io::Result<impl Future<Output = &'static str>> {
    let mut terminated = signal(SignalKind::terminate())?;
    let mut interrupted = signal(SignalKind::interrupt())?;
    Ok(async move {
        tokio::select! {
            _ = terminated.recv() => "SIGTERM",
            _ = interrupted.recv() => "SIGINT",
        }
    })
}

/// Polls `probe` until it answers `Ok(Some(_))`, at most until `timeout` has passed.
///
/// # Errors
/// When the deadline passes; names `what` was awaited and the last thing the
/// probe said. An `Err` of the probe means "not yet", not a failure.
pub async fn eventually<T, F, P>(what: &str, timeout: Duration, mut probe: P) -> anyhow::Result<T>
where
    F: Future<Output = anyhow::Result<Option<T>>>,
    P: FnMut() -> F,
{
    let started = Instant::now();
    let deadline = started + timeout;
    loop {
        let last = match tokio::time::timeout_at(deadline.into(), probe()).await {
            Ok(Ok(Some(value))) => return Ok(value),
            Ok(Ok(None)) => "not yet".to_owned(),
            Ok(Err(error)) => format!("{error:#}"),
            Err(_) => "the last look did not answer".to_owned(),
        };
        if Instant::now() >= deadline {
            bail!("waited {} ms for {what}: {last}", timeout.as_millis());
        }
        let pause = (started.elapsed() / 10).clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL);
        tokio::time::sleep(pause).await;
    }
}
