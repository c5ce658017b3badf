//! Commands that run until a signal stops them.

use crate::interrupt::Signals;

/// Waits for Ctrl-C, the service manager's SIGTERM or a closed terminal.
///
/// The handlers are installed by this call, and not when the future is first polled. Call it before
/// announcing that the command is ready, because an earlier signal would skip the cleanup.
pub fn stop_asked() -> impl Future<Output = std::io::Result<()>> {
    let signals = Signals::listen();
    async {
        signals?.next().await;
        Ok(())
    }
}
