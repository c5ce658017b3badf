//! Notes for the user about a table that was read successfully.

/// A remark about a table that is valid, but may not have been read as the user intended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Note {
    /// The workbook has several sheets, and only the named sheet was read.
    #[error("only the sheet {0} of this workbook was read")]
    OneSheet(String),
    /// These columns of the file are not used by the table.
    #[error("unneeded columns were ignored: {0}")]
    LeftOut(String),
    /// A line has a signature or a remark instead of values.
    #[error("line {line} was not read, because it is a signature or a remark: {text}")]
    Footer {
        /// The line, starting at 1.
        line: u64,
        /// The line's text, truncated if it is long.
        text: String,
    },
    /// A line states the units in which the columns are read anyway.
    #[error("line {line} was not read, because it only states the units of the columns: {text}")]
    RowOfUnits {
        /// The line, starting at 1.
        line: u64,
        /// The line's text, truncated if it is long.
        text: String,
    },
    /// Cells that have no heading above them were not read.
    #[error("cells without a heading were ignored, beginning with {found} in line {line}")]
    NoHeading {
        /// The first line with such a cell, starting at 1.
        line: u64,
        /// The cell's text, truncated if it is long.
        found: String,
    },
    /// Rows that the sheet hides, for example with a filter, were read like all other rows.
    #[error("hidden rows were read too: {count} in all, beginning with line {line}")]
    HiddenRows {
        /// The number of hidden rows.
        count: u64,
        /// The first hidden line, starting at 1.
        line: u64,
    },
    /// These columns were read although the sheet hides them.
    #[error("hidden columns were read too: {0}")]
    HiddenColumns(String),
    /// The workbook says that its formulas must be computed again. Their stored results were read.
    #[error(
        "the stored results of formulas may be out of date, beginning with line {line}: \
         recalculate the workbook in a spreadsheet and save it again"
    )]
    StoredResults {
        /// The first line with such a formula, starting at 1.
        line: u64,
    },
    /// All long numbers in a column end in zeros, which suggests that a spreadsheet rounded them.
    #[error(
        "all long numbers in column {heading} end in zeros, such as {found} in line {line}: \
         compare them with their source, because a spreadsheet may have rounded them"
    )]
    MayBeRounded {
        /// The column's name in the file.
        heading: String,
        /// The first of the numbers that look rounded.
        found: String,
        /// The line that contains the number in `found`, starting at 1.
        line: u64,
    },
}
