//! Starts the program on Windows, where a double click opens the console.

use std::ffi::OsString;
use std::io::{self, IsTerminal as _};
use std::process::ExitCode;

use registry_presentation::output;
use registry_presentation::say;

/// The size of the main thread's stack on Linux. Windows gives that thread only 1 or 2 MiB.
const STACK_BYTES: usize = 8 << 20;

/// Calls `execute` with the command line, or with the command `console` after a double click.
pub(crate) fn start(execute: fn(Vec<OsString>) -> ExitCode) -> ExitCode {
    let mut arguments: Vec<OsString> = std::env::args_os().collect();
    let is_double_click = arguments.len() == 1 && has_own_window();
    if is_double_click {
        arguments.push("console".into());
    }
    let thread = std::thread::Builder::new().name("main".to_owned()).stack_size(STACK_BYTES);
    let code = match thread.spawn(move || execute(arguments)) {
        Ok(thread) => thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
        Err(error) => {
            output::note(&say!("cannot start a thread: {error}"));
            ExitCode::FAILURE
        }
    };
    if is_double_click && code != ExitCode::SUCCESS {
        // The window closes with the process, so wait until the user has read the error.
        output::note("press Enter to close this window");
        let _ = io::stdin().read_line(&mut String::new());
    }
    code
}

/// Returns whether Windows opened a console window for this process alone.
///
/// In a new window, the cursor is still in the top left corner. A shell has moved it by showing its
/// prompt. Git Bash can give each command a new console, but it sets `SHLVL`.
fn has_own_window() -> bool {
    let screen = winapi_util::console::screen_buffer_info(winapi_util::HandleRef::stdout());
    screen.is_ok_and(|screen| screen.cursor_position() == (0, 0))
        && io::stdin().is_terminal()
        && std::env::var_os("SHLVL").is_none()
}
