//! Combines and separates the faults of a file, so that one run reports all its bad cells.

use crate::{Fault, Problem};

/// The number of faults beyond which [`Fault::and`] adds no more.
const REPORTED_LIMIT: usize = 50;

impl Fault {
    /// Adds further faults. Only the first fault of each cell is kept.
    #[must_use]
    pub fn and(self, others: impl IntoIterator<Item = Self>) -> Self {
        let mut all = self.into_all();
        for other in others.into_iter().take(REPORTED_LIMIT).flat_map(Self::into_all) {
            if all.len() < REPORTED_LIMIT && !all.iter().any(|it| it.is_in_cell_of(&other)) {
                all.push(other);
            }
        }
        match all.len() {
            1 => all.remove(0),
            _ => Self { place: all[0].place.clone(), problem: Problem::Several(all) },
        }
    }

    /// Returns the single faults that this fault consists of. The list is never empty.
    #[must_use]
    pub fn into_all(self) -> Vec<Self> {
        match self.problem {
            Problem::Several(all) if !all.is_empty() => {
                all.into_iter().flat_map(Self::into_all).collect()
            }
            problem => vec![Self { problem, place: self.place }],
        }
    }

    /// Returns the first single fault.
    #[must_use]
    pub fn into_first(self) -> Self {
        self.into_all().swap_remove(0)
    }

    fn is_in_cell_of(&self, other: &Self) -> bool {
        let (own, other) = (&self.place, &other.place);
        own.column.is_some() && (own.line, own.column) == (other.line, other.column)
    }
}
