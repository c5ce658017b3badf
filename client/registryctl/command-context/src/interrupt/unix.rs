//! The Unix signals that ask the process to end.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::task::Poll;

use tokio::signal::unix::{self, SignalKind};

use super::Signal;

pub(super) fn name(signal: Signal) -> &'static str {
    match signal {
        Signal::Hangup => "SIGHUP",
        Signal::Interrupt => "SIGINT",
        Signal::Terminate => "SIGTERM",
    }
}

/// Whether the parent made this process ignore the signal, as `nohup` does.
fn is_ignored(signal: Signal) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|digits| u64::from_str_radix(digits.trim(), 16).ok());
    mask.is_some_and(|mask| mask & (1 << (signal as u8 - 1)) != 0)
}

/// Ends the process by raising the signal again, so that the shell sees the interruption.
///
/// If the process exited normally, a shell loop would run its next command, such as the next
/// payment, although the user pressed Ctrl-C.
pub(super) fn end_process(signal: Signal) -> ! {
    // To die from the signal, the process must first restore the signal's default action. Safe
    // Rust cannot do that, but `exec` does. So replace the process with a shell that sends the
    // signal to itself.
    let (name, code) = (name(signal).trim_start_matches("SIG"), signal.exit_code());
    let mut shell = std::process::Command::new("/bin/sh");
    shell.args(["-c", r#"kill -s "$0" $$; exit "$1""#, name, &code.to_string()]);
    let _no_shell = shell.exec();
    std::process::exit(code.into())
}

/// The handlers of the signals that ask the process to end.
pub struct Signals(Vec<(Signal, unix::Signal)>);

impl Signals {
    /// Handles SIGINT and SIGTERM, and SIGHUP unless it is ignored.
    pub fn listen() -> io::Result<Self> {
        Self::listen_to(|signal| signal != Signal::Hangup || !is_ignored(signal))
    }

    /// Handles only the signals that the parent did not make this process ignore.
    pub(super) fn listen_unless_ignored() -> io::Result<Self> {
        Self::listen_to(|signal| !is_ignored(signal))
    }

    fn listen_to(is_wanted: impl Fn(Signal) -> bool) -> io::Result<Self> {
        let all = [Signal::Hangup, Signal::Interrupt, Signal::Terminate].into_iter();
        let handlers = all
            .filter(|signal| is_wanted(*signal))
            .map(|signal| Ok((signal, unix::signal(SignalKind::from_raw(signal as i32))?)));
        Ok(Self(handlers.collect::<io::Result<_>>()?))
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) -> Signal {
        std::future::poll_fn(|context| {
            let received = self.0.iter_mut().find_map(|(signal, handler)| {
                matches!(handler.poll_recv(context), Poll::Ready(Some(()))).then_some(*signal)
            });
            received.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}
