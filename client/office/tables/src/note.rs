//! Notes for the user about a table that was read successfully.

use registry_wording::error_texts;

use crate::doubt::Doubt;

/// A remark about a table that is valid, but may not have been read as the user intended.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Note {
    /// A column's amounts were converted from the unit that the file states.
    #[error("column {heading} was converted from {from} to {to}, and its total is {total}")]
    Converted {
        /// The column's name in the file.
        heading: String,
        /// The unit that the file states.
        from: String,
        /// The unit in which the column is read.
        to: String,
        /// The sum of the column after the conversion.
        total: String,
    },
    /// A column of prices or shares, which has no total, was converted.
    #[error("the values of column {heading} were converted from {from} to {to}")]
    ConvertedRate {
        /// The column's name in the file.
        heading: String,
        /// The unit that the file states.
        from: String,
        /// The unit in which the column is read.
        to: String,
    },
    /// A row of totals was skipped. The sums that it states match the rows.
    #[error("line {line} is a row of totals, which was checked and skipped")]
    Total {
        /// The line, starting at 1.
        line: u64,
    },
    /// A comment has no word that is known to change a row.
    #[error("the remark in line {line} was not applied: {text}")]
    Remark {
        /// The line, starting at 1.
        line: u64,
        /// The remark, truncated if it is long.
        text: String,
    },
    /// A text box has no word that is known to change a row.
    #[error("a text box was not applied: {0}")]
    TextBox(String),
    /// The user confirmed that the file is read in spite of this doubt.
    #[error("confirmed: {0}")]
    Confirmed(Doubt),
    /// The file has more remarks, totals or doubts than are listed.
    #[error("further notes are not shown: {count}")]
    Omitted {
        /// The number of notes that are not listed.
        count: u64,
    },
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
    /// Rows whose text or background has another colour were read like all other rows.
    #[error(
        "rows that are marked with a colour were read too: {count} in all, beginning with line {line}"
    )]
    ColouredRows {
        /// The number of marked rows.
        count: u64,
        /// The first marked line, starting at 1.
        line: u64,
    },
}
