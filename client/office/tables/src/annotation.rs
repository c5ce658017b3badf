//! The marks that a person sees on a sheet besides the values of its cells.

/// A visible mark. Lines are counted from 1, and the places of cells from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Annotation {
    /// Some of a cell's text is struck through.
    Struck {
        line: u64,
        place: usize,
    },
    Comment {
        line: u64,
        place: usize,
        text: String,
    },
    TextBox(String),
}
