//! Notes on standard error. Write errors are ignored, because a closed pipe or a full disk must not
//! affect a command or its exit code. `eprintln!` would panic in that case.

use std::io::{self, Write as _};
use std::sync::OnceLock;

use console::Term;
use serde_json::json;

use super::{Format, Look, Options, words};
use crate::language::say;

/// The output format, and whether standard error uses colour. Both are set once per process.
static READER: OnceLock<(Format, bool)> = OnceLock::new();

/// The width of standard output in columns, for commands that print records as they arrive.
static ROOM: OnceLock<usize> = OnceLock::new();

/// Sets the format, colours and width for all later output.
pub fn begin(options: Options<'_>) {
    let coloured = options.colour.is_for(&Term::stderr());
    READER.get_or_init(|| (options.format, coloured));
    ROOM.get_or_init(|| Look::of(options).room);
}

pub(super) fn room_of_answers() -> usize {
    ROOM.get().copied().unwrap_or(usize::MAX)
}

/// Returns the width and colour settings for standard error. Lines are not wrapped, so that the
/// user can copy a suggested command.
pub(super) fn look() -> Look {
    Look { room: usize::MAX, coloured: may_colour_notes() }
}

pub fn may_colour_notes() -> bool {
    READER.get().is_some_and(|(_, coloured)| *coloured)
}

/// Writes lines unchanged.
pub fn tell(lines: &str) {
    write(&format!("{lines}\n"));
}

/// Writes a prompt without a line break.
pub fn ask(question: &str) {
    write(question);
}

fn write(text: &str) {
    let mut out = io::stderr().lock();
    let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
}

/// Writes a note: a translated line, or a JSON object with `--output json`.
pub fn note(text: &str) {
    match READER.get() {
        Some((Format::Json, _)) => tell(&json!({ "note": text }).to_string()),
        _ => tell(&words::lines(&say(text))),
    }
}

/// Highlights a text on standard error that the user must not miss.
pub fn trouble(text: &str) -> String {
    look().trouble(text)
}
