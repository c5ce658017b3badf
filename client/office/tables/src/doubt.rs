//! The parts of a file that stop an import until the user confirms them.

use std::fmt;

use crate::fault::Place;

/// A part of a file that was not applied, but could change a number, a row or the period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doubt {
    /// What the part could change.
    pub concern: Concern,
    /// The location and the text of the part.
    pub place: Place,
}

/// The reason for a [`Doubt`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Concern {
    /// A text names a unit, but does not clearly assign it to a column.
    #[error("this text may state a unit, but no number is converted for it")]
    Unit,
    /// A text names another year or day than the caller expects.
    #[error("this text names another period than the period of this import")]
    Period,
    /// A column has values, but is neither understood nor declared harmless.
    #[error("this column is not read, but its values may change the result")]
    Column,
    /// A remark may withdraw a row or correct a value.
    #[error("this remark may change a row or a number, but is not applied")]
    Remark,
    /// A cell is struck through.
    #[error("this cell is struck through, but its row is read like any other row")]
    Struck,
}

impl fmt::Display for Doubt {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.place.found {
            Some(found) => write!(to, "{}: {found:?}", self.concern),
            None => self.concern.fmt(to),
        }
    }
}
