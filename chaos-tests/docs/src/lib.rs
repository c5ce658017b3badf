//! Keeps the generated parts of the manual in step with the code.
//!
//! The package that owns a subject, such as the alarms, renders it in a test and passes the result
//! to [`assert_generated`]. Under `make generate`, that test rewrites the page.

use std::fs;
use std::path::{Path, PathBuf};

const BEGIN: &str = "<!-- Generated from the code: make generate -->\n";
const END: &str = "<!-- End of the generated part. -->\n";

/// Returns the root of the repository in which a test runs. The path is not compiled in, because
/// clones share their compiled tests (`.ci/share-build`).
#[must_use]
pub fn repository() -> PathBuf {
    let here = std::env::current_dir().unwrap_or_default();
    let root = here.ancestors().find(|folder| folder.join("deploy/shanghai").is_dir());
    root.map_or_else(PathBuf::new, Path::to_owned)
}

/// Renders a Markdown table.
pub fn table<const N: usize>(
    header: [&str; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> String {
    let mut table = format!("| {} |\n{}|\n", header.join(" | "), "|---".repeat(N));
    for row in rows {
        let cells = row.map(|cell| one_line(&cell).replace('|', "\\|"));
        table += &format!("| {} |\n", cells.join(" | "));
    }
    table
}

/// Joins the lines of a text, such as those of a doc comment.
#[must_use]
pub fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Compares the generated part of a page with `content`, or replaces that part if
/// `WRITE_REFERENCE` is set. `page` is a path in the repository.
///
/// # Panics
/// If the page is out of date, cannot be read or written, or has no generated part.
pub fn assert_generated(page: &str, content: &str) {
    let path = repository().join(page);
    let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{page}: {error}"));
    let current = with_generated(&text, content);
    let current = current.unwrap_or_else(|| panic!("{page} needs the lines\n{BEGIN}{END}"));
    if std::env::var_os("WRITE_REFERENCE").is_some() {
        fs::write(&path, current).unwrap_or_else(|error| panic!("{page}: {error}"));
    } else if current != text {
        let difference = text.lines().zip(current.lines()).find(|(old, new)| old != new);
        let (documented, generated) = difference.unwrap_or_default();
        panic!(
            "{page} is out of date. Run `make generate`.\n\
             page: {documented}\ncode: {generated}"
        );
    }
}

fn with_generated(page: &str, content: &str) -> Option<String> {
    let (before, rest) = page.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some(format!("{before}{BEGIN}\n{}\n\n{END}{after}", content.trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_generated_part_of_a_page_is_replaced() {
        let page = format!("# Title\n{BEGIN}old\n{END}Rest\n");
        let expected = format!("# Title\n{BEGIN}\nnew\n\n{END}Rest\n");
        assert_eq!(with_generated(&page, "new\n"), Some(expected));
        assert_eq!(with_generated("# Title\n", "new"), None);
    }

    #[test]
    fn a_cell_cannot_break_its_table() {
        let table = table(["A"], [["a|b\n  c".to_owned()]]);
        assert_eq!(table, "| A |\n|---|\n| a\\|b c |\n");
    }
}
