//! Lets a command clean up after Ctrl-C or SIGTERM.

use std::time::Duration;

use anyhow::Result;
use registry_command_context::interrupt::Signals;
use registry_support::errors::Coded;
use tokio::sync::watch;

const STOPPED: &str = "STOPPED";
/// How long a command may take to clean up after a signal.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(20);

/// Remembers whether a signal has asked the process to end.
#[derive(Clone)]
pub(super) struct Stop(watch::Receiver<bool>);

impl Stop {
    pub(super) fn listen() -> Result<Self> {
        let mut signals = Signals::listen()?;
        let (sender, receiver) = watch::channel(false);
        tokio::spawn(async move {
            signals.next().await;
            sender.send_replace(true);
        });
        Ok(Self(receiver))
    }

    pub(super) fn is_requested(&self) -> bool {
        *self.0.borrow()
    }

    pub(super) async fn requested(&self) {
        // The sender is dropped only after a signal, so an error also means that one has arrived.
        let _ = self.0.clone().wait_for(|is_requested| *is_requested).await;
    }

    /// Runs `work`, but cancels it and fails when a signal arrives.
    pub(super) async fn cancelling<T, E: Into<anyhow::Error>>(
        &self,
        work: impl Future<Output = Result<T, E>>,
    ) -> Result<T> {
        tokio::select! {
            biased;
            () = self.requested() => Err(stopped()),
            outcome = work => outcome.map_err(Into::into),
        }
    }

    /// Runs `work`, which handles a signal itself. Cancels it if it does not end soon after the
    /// signal, for example because it is waiting for the end of an outage.
    pub(super) async fn cancelling_late<T>(
        &self,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let expired = async {
            self.requested().await;
            tokio::time::sleep(CLEANUP_TIMEOUT).await;
        };
        tokio::select! {
            () = expired => Err(stopped()),
            outcome = work => outcome,
        }
    }
}

fn stopped() -> anyhow::Error {
    Coded {
        reason: STOPPED,
        text: "the command was interrupted before it had finished".to_owned(),
        hint: "run the command again",
    }
    .into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_signal_leaves_time_to_clean_up_but_not_to_wait_for_an_outage() {
        let stop = Stop(watch::channel(true).1);
        let work = |delay| async move {
            tokio::time::sleep(delay).await;
            Ok(())
        };
        assert!(stop.cancelling_late(work(CLEANUP_TIMEOUT / 2)).await.is_ok());
        assert!(stop.cancelling_late(work(CLEANUP_TIMEOUT * 2)).await.is_err());
    }
}
