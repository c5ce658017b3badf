//! Writes to standard output, which can close or fill up before the result is complete.

use std::io::{self, Write as _};
use std::ops::ControlFlow;

use registry_support::errors::Coded;

use crate::say;

/// Writes the whole text. A closed pipe, as with `registryctl ... | head`, is not an error, but
/// returns `Break` so that the caller stops.
pub(super) fn write(text: &str) -> Result<ControlFlow<()>, Coded> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Ok(()) => Ok(ControlFlow::Continue(())),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(ControlFlow::Break(())),
        Err(error) => Err(Coded {
            reason: "FILE",
            text: say!("the result cannot be written to standard output: {error}"),
            hint: "free some disk space or send the output elsewhere, and run the command again: \
                 nothing was changed",
        }),
    }
}
