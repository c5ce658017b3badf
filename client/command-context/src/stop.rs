//! Commands that run until a signal stops them.

use crate::interrupt::Signals;

/// Waits for Ctrl-C, the service manager's SIGTERM or a closed terminal.
pub async fn stop_asked() -> std::io::Result<()> {
    Signals::listen()?.next().await;
    Ok(())
}
