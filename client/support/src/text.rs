//! Text as people type and save it.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use encoding_rs::{GB18030, UTF_8};
use registry_wording::text;

/// Maximum number of bytes to read. A typical certificate has 2 KiB, and a certificate of the
/// largest event, a policy, has 25 KiB.
const MAX_INPUT_BYTES: u64 = 1 << 20;

/// Reads a text file in UTF-8, in the encoding that its byte order mark names, or in GB18030. Bytes
/// beyond the limit are ignored.
pub fn read_text(path: &Path) -> Result<String> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(MAX_INPUT_BYTES).read_to_end(&mut bytes))
        .with_context(|| text!("cannot read {}", path.display()))?;
    Ok(decode_text(&bytes))
}

pub fn decode_text(bytes: &[u8]) -> String {
    let encoding = if str::from_utf8(bytes).is_ok() { UTF_8 } else { GB18030 };
    // Text copied from web pages contains non-breaking spaces.
    encoding.decode(bytes).0.replace('\u{a0}', " ")
}

/// Converts a full-width character, as typed on a Chinese keyboard, to ASCII.
pub fn narrow(letter: char) -> char {
    match letter {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(letter) - 0xfee0).unwrap_or(letter),
        '\u{3000}' => ' ',
        _ => letter,
    }
}

/// Makes untrusted text safe to print within one line.
///
/// Characters that move the cursor, set colours or change the text direction are escaped.
/// Consecutive spaces are collapsed, because they would look like the start of the next column.
pub fn plain(text: &str) -> String {
    let mut told = String::with_capacity(text.len());
    for letter in visible(text).chars() {
        match letter.is_whitespace() {
            false => told.push(letter),
            true if told.ends_with(' ') => {}
            true => told.push(' '),
        }
    }
    told
}

/// Escapes the characters that a terminal would interpret or hide.
pub fn visible(text: &str) -> String {
    let mut told = String::with_capacity(text.len());
    for letter in text.chars() {
        match is_invisible(letter) {
            true => told.extend(letter.escape_default()),
            false => told.push(letter),
        }
    }
    told
}

/// Returns whether a terminal interprets the character as a control code or does not display it.
pub fn is_invisible(letter: char) -> bool {
    letter.is_control()
        || matches!(letter,
            '\u{ad}'
            | '\u{61c}'
            | '\u{180e}'
            | '\u{200b}'..='\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{feff}'
            | '\u{fff9}'..='\u{fffb}'
            | '\u{e0000}'..='\u{e007f}')
}
