//! Judges whether a row outside a table, such as a row of another sheet, may belong to the table.

use crate::characters::{key, typed};
use crate::column::{Column, Holds};
use crate::footer::{is_code, is_number};
use crate::header::ABSENT;

/// Returns whether a cell has a number, a date or a code, as opposed to prose.
pub(crate) fn is_value(cell: &str) -> bool {
    let text = typed(cell);
    let is_of_date = |c: char| c.is_ascii_digit() || c == ' ' || "-/.:+TZ年月日".contains(c);
    let is_one_word = !text.contains(' ') || !text.contains(|c: char| c.is_ascii_lowercase());
    text.contains(|c: char| c.is_ascii_digit())
        && (is_number(&text) || text.chars().all(is_of_date) || (is_one_word && is_code(&text)))
}

/// Returns whether a cell has one of the words that a column accepts.
pub(crate) fn is_word_of(column: &Column, cell: &str) -> bool {
    let (Holds::Word(words) | Holds::Unit(words)) = column.holds else { return false };
    let cell = key(cell);
    let mut names = words.iter().flat_map(|(word, also)| std::iter::once(word).chain(*also));
    names.any(|name| key(name) == cell)
}

fn is_capitals(cell: &str) -> bool {
    !cell.is_empty() && cell.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Returns whether a row would have all its required values if it were below the header.
///
/// `places` has the index of each column's cell. Any text can be a name, so at least two of the
/// required columns must have another type.
pub(crate) fn fits<'c>(
    columns: &[Column],
    places: &[usize],
    cell: impl Fn(usize) -> &'c str,
) -> bool {
    let columns = columns.iter().zip(places);
    let mut required = columns.filter(|(column, place)| column.needed && **place != ABSENT);
    let checked = required.clone().filter(|(column, _)| !matches!(column.holds, Holds::Name));
    checked.count() >= 2
        && required.all(|(column, place)| match column.holds {
            Holds::Name => !cell(*place).trim().is_empty(),
            Holds::Word(_) | Holds::Unit(_) => is_word_of(column, cell(*place)),
            // A code without digits, such as CCER, differs from a title's word by its capitals.
            Holds::Code if is_capitals(cell(*place).trim()) => true,
            _ => is_value(cell(*place)),
        })
}
