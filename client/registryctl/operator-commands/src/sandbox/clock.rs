//! `sandbox --advance-clock`: moves a running sandbox's time ahead, to rehearse a deadline.
//!
//! A real node offers no call that sets its clock. The command therefore writes the new offset to a
//! file. The running sandbox restarts its node with that offset, and confirms it in its settings.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;
use time::{Date, OffsetDateTime};

use super::folder::{CLOCK, Folder};

/// The most that the clock can be ahead. The TLS certificates must stay valid.
const AHEAD_LIMIT_MS: i64 = 366 * 86_400_000;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const RESTART_TIMEOUT: Duration = Duration::from_secs(180);

/// Returns how far the sandbox's clock must be ahead of the machine's clock.
pub(super) fn requested_ms(folder: &Folder) -> Result<i64> {
    let path = folder.join(CLOCK);
    let unreadable = || say!("cannot read {}", path.display());
    match fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(0),
        text => text.with_context(unreadable)?.trim().parse().with_context(unreadable),
    }
}

/// Waits until somebody has requested another offset than `ahead_ms`.
pub(super) async fn changed(folder: &Folder, ahead_ms: i64) -> Result<()> {
    while requested_ms(folder)? == ahead_ms {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Returns the date in Beijing on a clock that is ahead of the machine's clock.
pub(super) fn today(ahead_ms: i64) -> Date {
    now(ahead_ms).to_offset(registry_client::BEIJING).date()
}

fn now(ahead_ms: i64) -> OffsetDateTime {
    OffsetDateTime::now_utc().saturating_add(time::Duration::milliseconds(ahead_ms))
}

/// Advances the clock of the sandbox that runs in a folder, and waits until it serves again.
pub(super) async fn advance(path: &Path, by_ms: i64) -> Result<Page> {
    let folder = Folder::of_running_sandbox(path)?;
    let ahead_ms = requested_ms(&folder)?.saturating_add(by_ms);
    if ahead_ms > AHEAD_LIMIT_MS {
        bail!(Usage(
            "the sandbox's clock can be at most 366 days ahead, and was not changed: restart the \
             sandbox with --reset to return to today"
                .to_owned()
        ));
    }
    folder.write(CLOCK, &ahead_ms.to_string())?;
    let started = Instant::now();
    while folder.settings()?.is_none_or(|it| it.clock_ahead_ms < ahead_ms) {
        if started.elapsed() > RESTART_TIMEOUT {
            bail!("the new time is stored, but the sandbox has not confirmed it: start it again");
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let time = Record::default()
        .with("ledger_time_ms", now(ahead_ms).unix_timestamp() * 1_000)
        .with("date", today(ahead_ms).to_string());
    Ok(Page::default().one(time))
}
