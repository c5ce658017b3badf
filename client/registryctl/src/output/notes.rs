//! What is told beside an answer, on standard error. Nobody may be there to read it, or its disk
//! may be full: that changes nothing of what a command does and returns. `eprintln!` would end
//! it halfway.

use std::io::{self, Write as _};
use std::sync::OnceLock;

use console::Term;
use serde_json::json;

use super::{Format, Look, words};
use crate::args::Global;
use crate::language::say;

/// There is one standard error, so how it is read is said once.
static READER: OnceLock<(Format, bool)> = OnceLock::new();

/// Columns of standard output, for feeds, which print before their command ends.
static ROOM: OnceLock<usize> = OnceLock::new();

/// Who reads what is told from here on.
pub(crate) fn begin(global: &Global) {
    let coloured = global.color.is_for(&Term::stderr());
    READER.get_or_init(|| (global.output, coloured));
    ROOM.get_or_init(|| Look::of(global).room);
}

pub(super) fn room_of_answers() -> usize {
    ROOM.get().copied().unwrap_or(usize::MAX)
}

/// Lines on standard error are left to the terminal, so that commands in them can be copied.
pub(super) fn look() -> Look {
    Look { room: usize::MAX, coloured: may_colour_notes() }
}

pub(crate) fn may_colour_notes() -> bool {
    READER.get().is_some_and(|(_, coloured)| *coloured)
}

/// Writes lines as they are.
pub(crate) fn tell(lines: &str) {
    write(&format!("{lines}\n"));
}

/// The beginning of a line that a person goes on with.
pub(crate) fn ask(question: &str) {
    write(question);
}

fn write(text: &str) {
    let mut out = io::stderr().lock();
    let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
}

/// A remark: a line for people, an object of its own for programs.
pub(crate) fn note(text: &str) {
    match READER.get() {
        Some((Format::Json, _)) => tell(&json!({ "note": text }).to_string()),
        _ => tell(&words::lines(&say(text))),
    }
}

/// Words that a person must not miss.
pub(crate) fn trouble(text: &str) -> String {
    look().trouble(text)
}
