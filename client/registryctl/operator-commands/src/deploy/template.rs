//! Fills in the text files in the folder `templates`.

use std::fmt::Display;

/// The first line of every rendered file that has comments.
pub(super) const HEADER: &str = include_str!("templates/header.txt");

/// Replaces each `@NAME@` in a template, and adds the header.
///
/// All placeholders are replaced in one pass, so a value is never mistaken for a placeholder.
pub(super) fn fill(template: &str, values: &[(&str, &dyn Display)]) -> String {
    let mut text = HEADER.to_owned();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('@') {
        text.push_str(before);
        let placeholder = values.iter().find_map(|(name, value)| {
            Some((value.to_string(), after.strip_prefix(name)?.strip_prefix('@')?))
        });
        let (value, after) = placeholder.unwrap_or_else(|| ("@".to_owned(), after));
        text.push_str(&value);
        rest = after;
    }
    text + rest
}

/// Joins items into lines with an indentation. The last line has no line break.
pub(super) fn lines(indentation: usize, items: impl IntoIterator<Item = String>) -> String {
    let lines = items.into_iter().map(|item| " ".repeat(indentation) + &item);
    lines.collect::<Vec<_>>().join("\n")
}
