//! The console events of Windows that ask the process to end.

use std::io;

use tokio::signal::windows::{self, CtrlBreak, CtrlC, CtrlClose};

use super::Signal;

pub(super) fn name(signal: Signal) -> &'static str {
    match signal {
        Signal::Hangup => "CTRL_CLOSE_EVENT",
        Signal::Interrupt => "Ctrl-C",
        Signal::Terminate => "Ctrl-Break",
    }
}

/// Exits with the status that a Unix shell would show. A script's loop ends too, because Windows
/// sends the event to every process of the console, including the shell.
pub(super) fn end_process(signal: Signal) -> ! {
    std::process::exit(signal.exit_code().into())
}

/// The handlers of the console events.
pub struct Signals {
    ctrl_c: CtrlC,
    ctrl_break: CtrlBreak,
    close: CtrlClose,
}

impl Signals {
    /// Handles Ctrl-C, Ctrl-Break and the closing of the console window. After the window is
    /// closed, Windows lets the process run for five more seconds.
    pub fn listen() -> io::Result<Self> {
        Ok(Self {
            ctrl_c: windows::ctrl_c()?,
            ctrl_break: windows::ctrl_break()?,
            close: windows::ctrl_close()?,
        })
    }

    /// Handles the same events as `listen`, because Windows does not deliver an ignored event.
    pub(super) fn listen_unless_ignored() -> io::Result<Self> {
        Self::listen()
    }

    /// Waits for the next event.
    pub async fn next(&mut self) -> Signal {
        tokio::select! {
            _ = self.ctrl_c.recv() => Signal::Interrupt,
            _ = self.ctrl_break.recv() => Signal::Terminate,
            _ = self.close.recv() => Signal::Hangup,
        }
    }
}
