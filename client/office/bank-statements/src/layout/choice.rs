//! Chooses a built-in layout for a table that the standard layout cannot read.

use std::collections::HashSet;

use anyhow::Result;
use registry_presentation::say;
use registry_tables::{Dialect, TextRow};

use super::{GENERAL, Layout, names};
use crate::statement::Position;

/// Returns the only bank's layout that fits a header among `rows`, or else the general layout if
/// that fits.
///
/// If the standard layout finds a reference column, the chosen layout must use the same column.
/// The standard layout may read the bank's other files, and a payment must keep its reference.
pub(crate) fn choose(
    rows: &[TextRow],
    standard: &Layout,
    file: &Position,
) -> Result<Option<Layout>> {
    let standard = standard.dialect();
    let (mut of_banks, mut general) = (Vec::new(), None);
    for layout in names().filter_map(Layout::built_in) {
        let dialect = layout.dialect();
        let Some(header) = rows.iter().find(|row| fits(&layout, &dialect, &standard, row)) else {
            continue;
        };
        if layout.name == GENERAL {
            general = Some(layout);
        } else if !layout.identified_by.is_empty() {
            of_banks.push((header.line, layout));
        }
    }
    if let [(line, _), _, ..] = of_banks[..] {
        let names: Vec<&str> = of_banks.iter().map(|(_, layout)| layout.name.as_str()).collect();
        let names = names.join(", ");
        return Err(Position { line: Some(line), ..file.clone() }.refuse(
            say!("the headings fit several layouts: {names}"),
            "choose one of these layouts with --layout",
        ));
    }
    Ok(of_banks.pop().map(|(_, layout)| layout).or(general))
}

fn fits(layout: &Layout, dialect: &Dialect, standard: &Dialect, row: &TextRow) -> bool {
    if row.cells.len() < 2 {
        return false;
    }
    let cells: Vec<String> = row.cells.iter().map(|cell| dialect.key(cell)).collect();
    let has = |heading: &String| dialect.keys(heading).any(|key| cells.contains(&key));
    let has_column = |column: &&str| place(dialect, column, row).is_some();
    if !layout.identified_by.iter().all(has)
        || !dialect.required.iter().all(|group| group.iter().any(has_column))
    {
        return false;
    }
    let of_standard = place(standard, "bank_reference", row);
    layout.name == GENERAL
        || of_standard.is_none()
        || of_standard == place(dialect, "bank_reference", row)
}

fn place(dialect: &Dialect, column: &str, row: &TextRow) -> Option<usize> {
    let headings = dialect.headings.iter().filter(|(name, _)| *name == column);
    let keys: HashSet<String> = headings.flat_map(|(_, heading)| dialect.keys(heading)).collect();
    row.cells.iter().position(|cell| keys.contains(&dialect.key(cell)))
}
