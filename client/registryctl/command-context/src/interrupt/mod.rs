//! Handles Ctrl-C, SIGTERM and a closed terminal. A command that changes the cluster reports the
//! outcome of its writes before it ends. `write_outcome` composes the report.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod platform;

use std::io::{self, IsTerminal as _};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

use registry_client::WriteTracker;
use registry_presentation::output::{self, Format};
use tokio::runtime::Runtime;

pub use self::platform::Signals;
use crate::advice::AdviceContext;
use crate::global::Global;
use crate::{exit, write_outcome};

/// How long an interrupted command may try to print its report. If standard error is still blocked
/// after that, the process ends without the report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);

static RESUME_ADVICE: Mutex<Option<String>> = Mutex::new(None);

/// A request to end the process. The values are the signal numbers, which are the same on every
/// Unix. `platform` says which console event of Windows corresponds to each signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    Hangup = 1,
    Interrupt = 2,
    Terminate = 15,
}

impl Signal {
    pub fn name(self) -> &'static str {
        platform::name(self)
    }

    /// The status that a shell shows for a process that this signal ended.
    pub fn exit_code(self) -> u8 {
        128 + self as u8
    }
}

/// Sets the advice on how to resume the running command after an interruption. It replaces the
/// usual advice for that kind of command.
pub fn set_resume_advice(advice: String) {
    *lock(&RESUME_ADVICE) = Some(advice);
}

/// Returns the advice that the running command gave to `set_resume_advice`, if any.
pub(crate) fn resume_advice() -> Option<String> {
    lock(&RESUME_ADVICE).clone()
}

/// A guard that keeps signal reporting active until it is dropped. If a report is being printed,
/// the drop waits for it, so the command and the signal handler never both end the process.
pub struct SignalReporter {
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
pub fn report_signals(
    runtime: &Runtime,
    global: &Global,
    asked: &AdviceContext,
    writes: &WriteTracker,
) -> io::Result<SignalReporter> {
    let _context = runtime.enter();
    let mut signals = Signals::listen_unless_ignored()?;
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
            platform::end_process(signal);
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
