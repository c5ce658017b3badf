//! Validation and normalization of the free text that the ledger stores.

use super::messages;
use crate::base::rejection::{Reason, Rejection};

/// Maximum length of a name, document reference or reason, in bytes.
pub(crate) const LINE_LIMIT: usize = 200;
/// Maximum length of an objection or resolution, in bytes.
pub(crate) const MULTILINE_LIMIT: usize = 1_000;
/// Maximum length of a signing policy or log checkpoint, in bytes.
const PAGE_LIMIT: usize = 16 << 10;

/// Validates a single line: 1 to 200 bytes without control characters.
pub(crate) fn check_line(text: &str, field: &str) -> Result<(), Rejection> {
    check(text, field, LINE_LIMIT, is_deceptive)
}

/// Validates a multi-line text: 1 to 1,000 bytes, with no control characters except newlines and
/// tabs.
pub(crate) fn check_multiline(text: &str, field: &str) -> Result<(), Rejection> {
    check(text, field, MULTILINE_LIMIT, |c| is_deceptive(c) && !matches!(c, '\n' | '\t'))
}

/// Like `check_multiline`, with a limit of 16 KiB.
pub(crate) fn check_page(text: &str, field: &str) -> Result<(), Rejection> {
    check(text, field, PAGE_LIMIT, |c| is_deceptive(c) && !matches!(c, '\n' | '\t'))
}

/// Returns whether a character is invisible or reorders the text around it (Unicode Standard Annex
/// 9). Such characters are rejected, so that a checker sees exactly the text being approved.
fn is_deceptive(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{feff}')
        || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(c, '\u{2060}'..='\u{206f}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e0fff}')
}

/// Returns whether a character is a space of any width. The list is fixed here, so that replicas
/// agree even if their compilers have different Unicode tables.
pub(crate) fn is_space(letter: char) -> bool {
    matches!(letter, ' ' | '\t' | '\r' | '\n' | '\u{a0}' | '\u{202f}' | '\u{3000}')
        || matches!(letter, '\u{2000}'..='\u{200a}')
}

/// Converts a full-width character (ＡＢ１２), as Chinese input methods produce, to its ASCII form.
pub(crate) fn narrow(letter: char) -> char {
    const WIDER: u32 = 0xfee0;
    match letter {
        '\u{ff01}'..='\u{ff5e}' => {
            u32::from(letter).checked_sub(WIDER).and_then(char::from_u32).unwrap_or(letter)
        }
        _ => letter,
    }
}

fn check(
    text: &str,
    field: &str,
    limit: usize,
    refused: impl Fn(char) -> bool,
) -> Result<(), Rejection> {
    if text.trim().is_empty() {
        let message = messages::blank(field);
        return Err(Rejection::new(Reason::FieldMissing, field, message));
    }
    if text.len() > limit {
        return Err(Rejection::new(
            Reason::TooLong,
            field,
            messages::too_long(field, text.len(), limit),
        ));
    }
    if text.chars().any(refused) {
        return Err(Rejection::new(Reason::BadCharacter, field, messages::hidden_character(field)));
    }
    Ok(())
}

/// Normalizes a reference for comparison: no spaces, half-width characters, upper case. Statements,
/// screens and people write the same reference in different ways.
pub(crate) fn comparable(written: &str) -> String {
    let letters = written.chars().filter(|letter| !is_space(*letter));
    letters.map(|letter| narrow(letter).to_ascii_uppercase()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_what_its_reader_sees() {
        for good in ["司法冻结 第 7 号", "Order of 1 May — “final”", "é e\u{301}"] {
            check_multiline(good, "document").expect(good);
        }
        for bad in ["a\u{202e}b", "a\u{200b}b", "a\u{2028}b", "a\u{2066}b", "\u{feff}a", "a\rb"] {
            let refused = check_line(bad, "document").expect_err(bad);
            assert_eq!((refused.reason, &*refused.field), (Reason::BadCharacter, "document"));
        }
        check_multiline("two\nlines", "text").expect("a letter");
    }
}
