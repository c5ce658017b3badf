//! Lets a command clean up after Ctrl-C or SIGTERM.

use anyhow::Result;
use tokio::sync::watch;

use crate::exit::Coded;
use crate::interrupt::Signals;

const STOPPED: &str = "STOPPED";

/// Remembers whether a signal has asked the process to end.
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
            () = self.requested() => Err(Coded {
                reason: STOPPED,
                text: "the command was interrupted before it had finished".to_owned(),
                hint: "run the command again",
            }
            .into()),
            outcome = work => outcome.map_err(Into::into),
        }
    }
}
