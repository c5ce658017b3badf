//! Notes for the user that accompany a command's result.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::output::{self, Format};

/// Whether notes are printed. They are suppressed for machine-readable output.
static NOTES_ENABLED: AtomicBool = AtomicBool::new(false);

/// Enables notes if the output format is a table.
pub(crate) fn tell_with(format: Format) {
    NOTES_ENABLED.store(format == Format::Table, Ordering::Relaxed);
}

/// Prints a note on standard error if notes are enabled. Write errors are ignored.
pub(crate) fn tell(note: &str) {
    if NOTES_ENABLED.load(Ordering::Relaxed) {
        output::note(&format!("note: {note}"));
    }
}

/// Prints a note on standard error in every output format, because it warns that an input file may
/// not have been read as intended.
pub(crate) fn warn(note: &str) {
    match NOTES_ENABLED.load(Ordering::Relaxed) {
        true => tell(note),
        false => crate::warnings::warn(note.to_owned()),
    }
}

/// Adds the notes to a record, so that a script finds them in the result.
pub(crate) fn beside(answer: crate::output::Record, notes: &[String]) -> crate::output::Record {
    match notes {
        [] => answer,
        notes => answer.with_detail("notes", notes),
    }
}
