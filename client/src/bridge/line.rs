//! Sanitizes text from the CCER registry into one line that the ledger accepts and a terminal can
//! display safely.

const LINE_BYTES: usize = 200;
const WITHOUT_WORDS: &str = "(empty)";

/// Replaces invisible characters and truncates to `LINE_BYTES`. A text that is already valid is
/// returned unchanged.
pub(super) fn line(text: &str) -> String {
    let seen: String = text.chars().map(|c| if is_invisible(c) { ' ' } else { c }).collect();
    if seen.trim().is_empty() {
        return WITHOUT_WORDS.to_owned();
    }
    if seen == text && text.len() <= LINE_BYTES {
        return seen;
    }
    let fitting = seen.trim().char_indices().take_while(|(at, c)| at + c.len_utf8() <= LINE_BYTES);
    fitting.map(|(_, c)| c).collect()
}

/// Returns whether a node would reject the character with `BAD_CHARACTER`.
fn is_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{feff}')
        || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(c, '\u{2060}'..='\u{206f}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whatever_is_said_becomes_a_line() {
        let rows = [
            ("已注销 No. 7 ".to_owned(), "已注销 No. 7 ".to_owned()),
            ("two\r\nlines\n".to_owned(), "two  lines".to_owned()),
            ("a\u{202e}b\u{1b}[2J".to_owned(), "a b [2J".to_owned()),
            (String::new(), WITHOUT_WORDS.to_owned()),
            ("\u{200b}\t\u{3000}".to_owned(), WITHOUT_WORDS.to_owned()),
            ("x".repeat(201), "x".repeat(200)),
            ("碳".repeat(67), "碳".repeat(66)),
            (" ".repeat(300) + "late", "late".to_owned()),
        ];
        for (said, expected) in rows {
            assert_eq!(line(&said), expected, "{said:?}");
        }
    }
}
