//! Warnings about the command line, on standard error.
//!
//! With `--output json`, a warning is delayed until the command has succeeded. Scripts parse the
//! standard error of a failed command as one JSON object, so no warning may precede that object.

use std::sync::{Mutex, PoisonError};

use crate::output::{self, Format};

/// The delayed warnings, or `None` if warnings are printed immediately.
static DELAYED: Mutex<Option<Vec<String>>> = Mutex::new(None);

/// Selects whether warnings are printed immediately or by [`flush`].
pub fn begin(format: Format) {
    *DELAYED.lock().unwrap_or_else(PoisonError::into_inner) =
        (format == Format::Json).then(Vec::new);
}

pub fn warn(warning: String) {
    match &mut *DELAYED.lock().unwrap_or_else(PoisonError::into_inner) {
        Some(delayed) => delayed.push(warning),
        None => output::note(&warning),
    }
}

/// Prints the delayed warnings.
pub fn flush() {
    let delayed = DELAYED.lock().unwrap_or_else(PoisonError::into_inner).take();
    for warning in delayed.unwrap_or_default() {
        output::note(&warning);
    }
}
