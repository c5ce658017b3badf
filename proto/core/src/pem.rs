//! Reads PEM files in the encodings in which Windows editors save them.

use std::io;
use std::path::Path;

/// Reads a PEM file and [decodes](decode) it. A [protected key](crate::key_file) is decrypted.
///
/// # Errors
/// Fails if the file cannot be read or decrypted.
pub fn read(path: &Path) -> io::Result<String> {
    crate::key_file::read_plain(path)
}

/// Decodes UTF-8, or UTF-16 with a byte order mark, and removes all byte order marks.
///
/// A PEM parser skips a section whose first line starts with such a mark. Concatenated files have a
/// mark before each section. Invalid bytes are replaced, because a comment between sections may be
/// in a local encoding such as GBK.
#[must_use]
pub fn decode(bytes: &[u8]) -> String {
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = bytes.as_chunks().0.iter().copied().map(unit).collect();
        String::from_utf16_lossy(&units)
    };
    let text = match bytes {
        [0xff, 0xfe, ..] => utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] => utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    };
    text.replace('\u{feff}', "")
}
