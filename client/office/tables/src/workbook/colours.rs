//! Finds rows that are coloured unlike the other rows. Offices mark doubtful or void rows so.

use std::collections::BTreeMap;

use crate::containers::grid::Cell;
use crate::note::Note;

/// The number of rows from which alternating colours are decoration.
const STRIPED_ROWS: usize = 4;

/// Returns a note about the rows in which a cell differs from the usual colours of its column.
/// Only the columns in `places` count.
pub(super) fn note(cells: &[Cell], places: &[usize]) -> Option<Note> {
    let colours = |cell: &Cell| (cell.style.ink, cell.style.fill);
    if cells.iter().all(|cell| colours(cell) == (0, 0)) {
        return None;
    }
    let mut rows = Vec::new();
    for place in places {
        let column: Vec<&Cell> = cells.iter().filter(|cell| cell.at.1 as usize == *place).collect();
        let mut stripes = [None; 2];
        let is_striped = column.iter().all(|cell| {
            *stripes[cell.at.0 as usize % 2].get_or_insert(colours(cell)) == colours(cell)
        });
        if is_striped && column.len() >= STRIPED_ROWS {
            continue;
        }
        let mut counts = BTreeMap::new();
        for cell in &column {
            *counts.entry(colours(cell)).or_insert(0_usize) += 1;
        }
        // In a tie, the plain cells are the usual ones.
        let usual =
            counts.into_iter().rev().max_by_key(|(_, count)| *count).map(|(usual, _)| usual);
        rows.extend(
            column.iter().filter(|cell| Some(colours(cell)) != usual).map(|cell| cell.at.0),
        );
    }
    rows.sort_unstable();
    rows.dedup();
    Some(Note::ColouredRows { count: rows.len() as u64, line: u64::from(*rows.first()?) + 1 })
}
