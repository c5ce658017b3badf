//! Lays out cells side by side, wrapping their text.

use console::{Alignment, measure_text_width, pad_str};

/// The number of spaces between columns.
pub(super) const GAP: usize = 2;

/// One cell of a row, with its width.
pub(super) struct Placed {
    pub text: String,
    pub width: usize,
    pub(super) is_number: bool,
}

/// Returns the display width of a text. A Chinese character takes two columns.
pub(super) fn width(text: &str) -> usize {
    measure_text_width(text)
}

/// Punctuation that must not start a line.
const CLOSING: &str = "，。：；？！）》”、";
/// Punctuation that must not end a line.
const OPENING: &str = "（《“";

/// Splits a text at its possible line breaks: after a space, and after every wide character,
/// because Chinese has no spaces. Hashes, paths and units in brackets are not split.
fn pieces(text: &str) -> Vec<&str> {
    let is_wide = |letter: char| !letter.is_ascii() && width(letter.encode_utf8(&mut [0; 4])) > 1;
    let (mut pieces, mut begun) = (Vec::new(), 0);
    let mut letters = text.char_indices().peekable();
    while let Some((_, letter)) = letters.next() {
        let Some((at, next)) = letters.peek().copied() else { break };
        let goes_on = OPENING.contains(letter) || CLOSING.contains(next);
        if letter == ' ' || (is_wide(letter) && !goes_on) {
            pieces.push(&text[begun..at]);
            begun = at;
        }
    }
    pieces.push(&text[begun..]);
    pieces
}

/// Returns the width of the longest piece that cannot be broken.
pub(super) fn longest_piece(text: &str) -> usize {
    pieces(text).into_iter().map(|piece| width(piece.trim_end())).max().unwrap_or(0)
}

/// Wraps a text to `room` columns. A longer piece that cannot be broken, such as a hash, overflows
/// its line.
fn wrapped(text: &str, room: usize) -> Vec<String> {
    filled(pieces(text), room, room)
}

/// Joins unbreakable pieces of text into lines. The first line is at most `room` columns wide, and
/// later lines at most `further`.
fn filled(pieces: Vec<&str>, mut room: usize, further: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    let mut taken = 0;
    for piece in pieces {
        if taken > 0 && taken + width(piece.trim_end()) > room {
            lines.push(String::new());
            (taken, room) = (0, further);
        }
        taken += width(piece);
        if let Some(line) = lines.last_mut() {
            line.push_str(piece);
        }
    }
    lines
}

/// Splits like [`pieces`], but never breaks a command. A command is any text between backticks, or
/// everything from the word `registryctl` to the end.
fn pieces_with_commands(text: &str) -> Vec<&str> {
    let (mut all, mut begun, mut end, mut is_quoted) = (Vec::new(), 0, 0, false);
    for piece in pieces(text) {
        if !is_quoted && piece == "registryctl " {
            break;
        }
        end += piece.len();
        is_quoted ^= piece.matches('`').count() % 2 == 1;
        if !is_quoted {
            all.push(&text[begun..end]);
            begun = end;
        }
    }
    all.extend(Some(&text[begun..]).filter(|rest| !rest.is_empty()));
    all
}

/// Wraps a sentence outside a table at `indent`. Continuation lines are indented slightly more.
pub(super) fn paragraph(text: &str, indent: usize, room: usize) -> String {
    let room = room.saturating_sub(indent);
    let lines = filled(pieces_with_commands(text), room, room.saturating_sub(GAP));
    let lines = lines.iter().enumerate().map(|(at, line)| {
        " ".repeat(if at == 0 { indent } else { indent + GAP }) + line.trim_end()
    });
    lines.collect::<Vec<String>>().join("\n")
}

/// Renders a row on as many lines as it needs. Styles are applied after wrapping, so escape codes
/// do not count towards the width.
pub(super) fn row(cells: &[Placed], style: impl Fn(usize, &str) -> String) -> String {
    let columns: Vec<Vec<String>> =
        cells.iter().map(|cell| wrapped(&cell.text, cell.width)).collect();
    let height = columns.iter().map(Vec::len).max().unwrap_or(0);
    let mut told = String::new();
    for at in 0..height {
        let mut line = String::new();
        for (place, (cell, lines)) in cells.iter().zip(&columns).enumerate() {
            let text = lines.get(at).map_or("", |text| text.trim_end());
            let align = if cell.is_number { Alignment::Right } else { Alignment::Left };
            let text = if text.is_empty() { String::new() } else { style(place, text) };
            // Do not pad the last column, whose width may be unlimited.
            match place + 1 == cells.len() && !cell.is_number {
                true => line.push_str(&text),
                false => line.push_str(&pad_str(&text, cell.width, align, None)),
            }
            line.push_str(&" ".repeat(GAP));
        }
        told.push_str(line.trim_end());
        told.push('\n');
    }
    told
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chinese_breaks_anywhere_and_a_hash_nowhere() {
        assert_eq!(wrapped("浙江示例电力", 8), ["浙江示例", "电力"]);
        assert_eq!(wrapped("Example Power Company", 13), ["Example Power ", "Company"]);
        assert_eq!(wrapped("0123456789abcdef", 4), ["0123456789abcdef"]);
        assert_eq!(longest_piece("浙江 Example"), 7);
        assert_eq!(wrapped("登记可用（吨）", 8), ["登记可用", "（吨）"]);
        assert_eq!(wrapped("", 8), [""]);
    }

    #[test]
    fn columns_stand_below_each_other_whatever_they_hold() {
        let line = |name: &str, tonnes: &str| {
            let text = str::to_owned;
            let name = Placed { text: text(name), width: 8, is_number: false };
            row(&[name, Placed { text: text(tonnes), width: 5, is_number: true }], |_, of| text(of))
        };
        assert_eq!(line("浙江", "17"), "浙江         17\n");
        assert_eq!(line("Firm", "1,200"), "Firm      1,200\n");
        assert_eq!(line("浙江示例电力", "7"), "浙江示例      7\n电力\n");
    }
}
