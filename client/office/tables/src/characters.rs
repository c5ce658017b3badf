//! Normalizes characters that look alike or are invisible.

/// Converts full-width letters, digits and punctuation (１Ａ，（) to ASCII.
pub(crate) fn half_width(c: char) -> char {
    match c {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(c) - 0xfee0).unwrap_or(c),
        '\u{3000}' => ' ',
        _ => c,
    }
}

/// Returns whether a character is whitespace of any width, a byte order mark or a zero-width space.
pub(crate) fn is_blank(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\u{feff}' | '\u{200b}')
}

/// Normalizes a cell that is not free text. Converts it to half width, trims it, and removes the
/// wrappers that make spreadsheets treat it as text (`'0012`, `="0012"`).
pub(crate) fn typed(cell: &str) -> String {
    let text: String = cell.chars().map(half_width).collect();
    let text = text.trim_matches(is_blank);
    let text = text.strip_prefix('\'').unwrap_or(text);
    let inner = text.strip_prefix("=\"").and_then(|text| text.strip_suffix('"'));
    inner.unwrap_or(text).to_owned()
}

/// Returns a normalized form of a heading or word for comparison. It ignores case, full-width
/// forms, blanks and punctuation.
pub(crate) fn key(text: &str) -> String {
    let is_mark = |c: &char| is_blank(*c) || "_-*:/()[]【】".contains(*c);
    let letters = text.chars().map(half_width).filter(|c| !is_mark(c));
    letters.flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_keeps_a_cell_text_is_no_part_of_it() {
        for cell in ["0012", " 0012\u{3000}", "'0012", "=\"0012\"", "\t0012", "００１２"] {
            assert_eq!(typed(cell), "0012", "{cell:?}");
        }
    }

    #[test]
    fn headings_are_told_apart_by_their_letters() {
        for heading in ["Price_Yuan", "price yuan ", "PRICE (yuan)", "ｐｒｉｃｅ　（ｙｕａｎ）"]
        {
            assert_eq!(key(heading), "priceyuan", "{heading:?}");
        }
        assert_eq!(key("*成交价（元/吨）："), "成交价元吨");
    }
}
