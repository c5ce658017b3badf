//! Handles Ctrl-C, SIGTERM and SIGHUP. A command that changes the cluster reports the outcome of
//! its writes before it ends. `write_outcome` composes the report.

use std::io::{self, IsTerminal as _};
use std::os::unix::process::CommandExt as _;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::task::Poll;
use std::time::Duration;

use registry_client::WriteTracker;
use tokio::runtime::Runtime;
use tokio::signal::unix::{self, SignalKind};

use crate::advice::AdviceContext;
use crate::args::Global;
use crate::output::{self, Format};
use crate::{exit, write_outcome};

/// How long an interrupted command may try to print its report. If standard error is still blocked
/// after that, the process ends without the report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);

static RESUME_ADVICE: Mutex<Option<String>> = Mutex::new(None);

/// A signal that asks the process to end. The signal numbers are the same on every Unix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    Hangup = 1,
    Interrupt = 2,
    Terminate = 15,
}

impl Signal {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Hangup => "SIGHUP",
            Self::Interrupt => "SIGINT",
            Self::Terminate => "SIGTERM",
        }
    }

    /// The status that a shell shows for a process that this signal ended.
    pub(crate) fn exit_code(self) -> u8 {
        128 + self as u8
    }

    /// Whether the parent made this process ignore the signal, as `nohup` does.
    fn is_ignored(self) -> bool {
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
        let mask = mask.and_then(|digits| u64::from_str_radix(digits.trim(), 16).ok());
        mask.is_some_and(|mask| mask & (1 << (self as u8 - 1)) != 0)
    }

    /// Ends the process by raising this signal again, so that the shell sees the interruption.
    ///
    /// If the process exited normally, a shell loop would run its next command, such as the next
    /// payment, although the user pressed Ctrl-C.
    fn end_process(self) -> ! {
        // To die from the signal, the process must first restore the signal's default action. Safe
        // Rust cannot do that, but `exec` does. So replace the process with a shell that sends the
        // signal to itself.
        let (name, code) = (self.name().trim_start_matches("SIG"), self.exit_code());
        let mut shell = std::process::Command::new("/bin/sh");
        shell.args(["-c", r#"kill -s "$0" $$; exit "$1""#, name, &code.to_string()]);
        let _no_shell = shell.exec();
        std::process::exit(code.into())
    }
}

/// The handlers of the signals that ask the process to end.
pub(crate) struct Signals(Vec<(Signal, unix::Signal)>);

impl Signals {
    /// Handles SIGINT and SIGTERM, and SIGHUP unless it is ignored.
    pub(crate) fn listen() -> io::Result<Self> {
        Self::listen_to(|signal| signal != Signal::Hangup || !signal.is_ignored())
    }

    fn listen_to(is_wanted: impl Fn(Signal) -> bool) -> io::Result<Self> {
        let all = [Signal::Hangup, Signal::Interrupt, Signal::Terminate].into_iter();
        let handlers = all
            .filter(|signal| is_wanted(*signal))
            .map(|signal| Ok((signal, unix::signal(SignalKind::from_raw(signal as i32))?)));
        Ok(Self(handlers.collect::<io::Result<_>>()?))
    }

    /// Waits for the next signal.
    pub(crate) async fn next(&mut self) -> Signal {
        std::future::poll_fn(|context| {
            let received = self.0.iter_mut().find_map(|(signal, handler)| {
                matches!(handler.poll_recv(context), Poll::Ready(Some(()))).then_some(*signal)
            });
            received.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}

/// Sets the advice on how to resume the running command after an interruption. It replaces the
/// usual advice for that kind of command.
pub(crate) fn set_resume_advice(advice: String) {
    *lock(&RESUME_ADVICE) = Some(advice);
}

/// Returns the advice that the running command gave to `set_resume_advice`, if any.
pub(crate) fn resume_advice() -> Option<String> {
    lock(&RESUME_ADVICE).clone()
}

/// A guard that keeps signal reporting active until it is dropped. If a report is being printed,
/// the drop waits for it, so the command and the signal handler never both end the process.
pub(crate) struct SignalReporter {
    has_command_ended: Arc<Mutex<bool>>,
}

impl Drop for SignalReporter {
    fn drop(&mut self) {
        *lock(&self.has_command_ended) = true;
    }
}

/// Installs a signal handler that prints the outcome of the command's writes and then ends the
/// process. It runs on a worker thread, because the command may be blocked at a prompt or on a
/// large file.
pub(crate) fn report_signals(
    runtime: &Runtime,
    global: &Global,
    asked: &AdviceContext,
    writes: &WriteTracker,
) -> io::Result<SignalReporter> {
    let _context = runtime.enter();
    let mut signals = Signals::listen_to(|signal| !signal.is_ignored())?;
    let reporter = SignalReporter { has_command_ended: Arc::default() };
    let has_command_ended = Arc::clone(&reporter.has_command_ended);
    let (format, given_id) = (global.output, global.request_id.clone());
    let (asked, writes) = (asked.clone(), writes.clone());
    runtime.spawn(async move {
        let signal = signals.next().await;
        let has_command_ended = lock(&has_command_ended);
        if !*has_command_ended {
            let error =
                write_outcome::interrupted(signal, &asked, given_id.as_deref(), &writes.stop());
            report_within_timeout(error, format, asked);
            signal.end_process();
        }
    });
    Ok(reporter)
}

fn report_within_timeout(error: anyhow::Error, format: Format, asked: AdviceContext) {
    let (done, finished) = mpsc::channel();
    std::thread::spawn(move || {
        if io::stderr().is_terminal() {
            // Start a new line, because the current line contains "^C", a prompt or a progress bar.
            output::tell("");
        }
        let _ = done.send(exit::report(&error, format, &asked));
    });
    let _ = finished.recv_timeout(REPORT_TIMEOUT);
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
