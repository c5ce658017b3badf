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
