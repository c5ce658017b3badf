//! Errors of reading a table: the problem, its location and the remedy.

use std::io;

use registry_wording::{error_texts, text};

use crate::containers::budget::{MAX_FILE_BYTES, MAX_UNPACKED_BYTES};
use crate::doubt::Doubt;
use crate::text_file::MAX_ROW_BYTES;

const MEGABYTE: u64 = 1 << 20;
/// Maximum number of faults, of remarks, and of doubts of one kind that are reported for a file.
pub(crate) const REPORT_LIMIT: usize = 50;
/// Maximum number of characters of a cell that an error shows.
const SHOWN_CHARS: usize = 64;

/// Why a table cannot be read. `Display` shows only the problem. The location and the remedy are
/// available separately.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.message())]
pub struct Fault {
    /// The problem.
    #[source]
    pub problem: Problem,
    /// The cell, row or file that has the problem.
    pub place: Box<Place>,
}

/// The location of a fault. The fields are empty if the fault concerns the whole file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    /// The file's name. The caller that opened the file sets it.
    pub file: Option<String>,
    /// The name of the sheet, if the file is a workbook.
    pub sheet: Option<String>,
    /// The line number, starting at 1. In a workbook, the row of the sheet.
    pub line: Option<u64>,
    /// The column's canonical name.
    pub column: Option<&'static str>,
    /// The column's name in the file's header.
    pub heading: String,
    /// The offending text, truncated if it is long.
    pub found: Option<String>,
}

/// A problem that makes a table unreadable.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum Problem {
    /// The file cannot be read to its end.
    #[error("the file cannot be read")]
    Read(#[from] io::Error),
    /// The bytes are not text in any supported encoding.
    #[error("the file is not text in UTF-8, UTF-16 or GB18030")]
    Encoding,
    /// The bytes are valid in two encodings, which give different names.
    #[error(
        "the file's encoding is ambiguous: it can be read as UTF-8 or as GB18030, and the two \
         give different names"
    )]
    TwoEncodings,
    /// The file is a damaged xls workbook or is password-protected.
    #[error("the file is not a readable xls workbook, or is password-protected")]
    OldWorkbook,
    /// The file is a zip archive that is not an xlsx workbook, or is a damaged workbook.
    #[error("the file is not a readable xlsx workbook: {0}")]
    Workbook(String),
    /// The workbook exceeds the size limit.
    #[error("the workbook exceeds the limit of {} MB, or of {} MB unpacked", MAX_FILE_BYTES / MEGABYTE, MAX_UNPACKED_BYTES / MEGABYTE)]
    LargeWorkbook,
    /// No row looks like a header.
    #[error("no header row with this table's column names was found")]
    NoHeader {
        /// The required column names.
        expected: String,
    },
    /// The header is missing required columns.
    #[error("the header is missing columns: {missing}")]
    MissingColumns {
        /// Names of the missing columns.
        missing: String,
        /// All required column names.
        expected: String,
    },
    /// The table has a header but no rows.
    #[error("there is no row below the header")]
    NoRows,
    /// Two headings refer to the same column.
    #[error("two columns have the same meaning: {first} and {second}")]
    SameMeaning {
        /// The first heading.
        first: String,
        /// The second heading, which may be identical to the first.
        second: String,
    },
    /// A quotation mark opens and never closes.
    #[error("a quotation mark opens here and is never closed")]
    OpenQuote,
    /// Text follows a closing quotation mark.
    #[error("text follows a closing quotation mark")]
    StrayQuote,
    /// A row exceeds the size limit.
    #[error("the row exceeds the limit of {} MB", MAX_ROW_BYTES as u64 / MEGABYTE)]
    LongRow,
    /// A row has more cells than the header.
    #[error("the row has more cells than the header: {cells}, not {expected}")]
    ManyCells {
        /// Number of cells in the row.
        cells: usize,
        /// Number of cells in the header.
        expected: usize,
    },
    /// Cells are missing, and a number may have been split at a thousands separator.
    #[error(
        "the row has fewer cells than the header, and a comma may have split one number into \
         two cells: {0}"
    )]
    SplitNumber(String),
    /// The last row is truncated.
    #[error("the file ends within its last row")]
    CutOff,
    /// A row is a total of other rows, and cannot be checked.
    #[error("this row is a total of other rows")]
    Total,
    /// A row of units below the header has a unit that its column does not accept.
    #[error("this row of units states a unit that the column does not accept")]
    RowOfUnits,
    /// A Markdown code fence surrounds a table that was copied from a chat or a web page.
    #[error("this line is a Markdown code fence, not a row of the table")]
    Fence,
    /// A required cell is empty.
    #[error("the cell is empty")]
    Empty {
        /// How to correct the cell.
        remedy: String,
    },
    /// A name contains a line break.
    #[error("there is a line break within the text")]
    LineBreak,
    /// A name contains a control character.
    #[error("there is a control character within the text")]
    ControlCharacter,
    /// A cell contains a spreadsheet error such as `#N/A`.
    #[error("the spreadsheet could not compute this cell")]
    NotComputed,
    /// A formula has no stored result, or only a placeholder such as 0.
    #[error("the file contains this formula but not its result")]
    NoResult,
    /// A declared unit contradicts another unit, or cannot be assigned to rows and columns safely.
    #[error("the file declares a unit that cannot be applied with certainty")]
    Unit,
    /// A heading states a unit that its column does not accept, such as `金额（美元）`.
    #[error("this heading states a unit that the column does not accept")]
    HeadingUnit,
    /// A cell's number format, such as `0"万吨"`, shows another amount than the cell stores.
    #[error("the number format {0} shows another unit or scale than the stored number has")]
    NumberFormat(String),
    /// An amount is merged over several rows, or a cell is merged over several columns.
    #[error("this cell is merged with another cell, so its own value is unknown")]
    Merged,
    /// The named sheets all have the table's header and rows below it.
    #[error("several sheets contain rows of this table: {0}")]
    SeveralSheets(String),
    /// A hidden sheet has rows that may belong to the table.
    #[error("this sheet is hidden, but has data that may belong to the table")]
    HiddenSheet,
    /// A further sheet lacks the complete header, but has rows that may belong to the table.
    #[error("this sheet has no complete header, but has data that may belong to the table")]
    OtherSheet,
    /// A row above the header has all the values of a row of the table.
    #[error("this row is above the header, but looks like a row of the table")]
    AboveHeader,
    /// A title or a remark names a foreign currency or a fraction of a yuan, such as `单位：美元`.
    #[error("the file mentions a unit of money other than yuan, which may apply to its amounts")]
    Currency,
    /// A comma may be a decimal separator, as in `12,5` (unlike `12,500`).
    #[error("the comma may be a decimal separator")]
    DecimalComma,
    /// A point may be a thousands separator: `1.200` may mean 1200.
    #[error("the point may be a decimal point or a thousands separator")]
    PointOrThousands,
    /// A number is in scientific notation, such as `1.2E+6`.
    #[error("the number is written with an exponent, so digits may be lost")]
    Exponent,
    /// A spreadsheet rounded an identifier, such as a credit code shown as `9.13301E+17`.
    #[error(
        "a spreadsheet treated this identifier as a number and rounded it: its last characters \
         are lost"
    )]
    Rounded,
    /// A date does not start with the year, such as `01/02/2024`.
    #[error("the year does not come first, so day and month cannot be told apart")]
    YearNotFirst,
    /// A date is a spreadsheet's serial day number, such as `44398`.
    #[error("this is a spreadsheet's serial day number, not a date")]
    DayCount,
    /// The cells are well formed, but the caller cannot use them.
    #[error("{why}")]
    Unusable {
        /// The cause.
        why: String,
        /// How to correct the file.
        remedy: String,
    },
    /// Any other value that the table does not accept.
    #[error("this value is not valid here")]
    Value {
        /// How to correct the cell.
        remedy: String,
    },
    /// A total differs from the sum of its rows.
    #[error("the rows add up to {sum}, which differs from this total")]
    WrongTotal {
        /// The sum of the rows, in the unit in which the column is read.
        sum: String,
    },
    /// The file has doubts that the user has not confirmed. The first doubt is displayed.
    #[error("{}", .0.first().map(|doubt| doubt.concern.to_string()).unwrap_or_default())]
    Unconfirmed(Vec<Doubt>),
    /// The file has several faults. The first fault is displayed, and [`Fault::all`] lists them.
    #[error("{}", .0.first().map(|fault| fault.problem.to_string()).unwrap_or_default())]
    Several(Vec<Fault>),
}

impl Fault {
    /// Returns every fault that was found, in the order of the file.
    #[must_use]
    pub fn all(&self) -> &[Self] {
        match &self.problem {
            Problem::Several(faults) => faults,
            _ => std::slice::from_ref(self),
        }
    }

    /// Fails with all these faults, if there are any.
    pub(crate) fn gather(mut faults: Vec<Self>) -> Result<(), Self> {
        match &faults[..] {
            [first, _, ..] => {
                Err(Self { place: first.place.clone(), problem: Problem::Several(faults) })
            }
            _ => faults.pop().map_or(Ok(()), Err),
        }
    }

    /// Creates a fault that concerns the whole file.
    #[must_use]
    pub fn of_file(problem: impl Into<Problem>) -> Self {
        Self { problem: problem.into(), place: Box::default() }
    }

    pub(crate) fn in_line(problem: Problem, line: u64) -> Self {
        let place = Place { line: Some(line), ..Place::default() };
        Self { problem, place: Box::new(place) }
    }

    pub(crate) fn in_sheet(mut self, sheet: Option<&String>) -> Self {
        self.place.sheet = sheet.cloned();
        self
    }

    pub(crate) fn finding(mut self, found: &str) -> Self {
        self.place.found = Some(shortened(found));
        self
    }

    pub(crate) fn in_column(mut self, column: Option<&'static str>, heading: &str) -> Self {
        (self.place.column, self.place.heading) = (column, heading.to_owned());
        self
    }

    /// Formats the problem together with the offending text.
    fn message(&self) -> String {
        match &self.place.found {
            Some(found) => format!("{}: {found:?}", self.problem),
            None => self.problem.to_string(),
        }
    }

    /// Returns advice on how to correct the problem.
    #[must_use]
    pub fn remedy(&self) -> String {
        self.problem.remedy()
    }

    /// Formats location, problem and remedy on one line, for callers that cannot display them
    /// separately.
    #[must_use]
    pub fn in_full(&self) -> String {
        let (message, remedy) = (self.message(), self.remedy());
        let heading = &self.place.heading;
        match self.place.line {
            Some(line) if heading.is_empty() => text!("line {line}: {message}; {remedy}"),
            Some(line) => text!("line {line}, column {heading}: {message}; {remedy}"),
            None => format!("{message}; {remedy}"),
        }
    }
}

impl Problem {
    #[allow(clippy::too_many_lines, reason = "one match arm for each problem")]
    fn remedy(&self) -> String {
        match self {
            Self::Read(_) => {
                "check that the file exists, is complete and is readable by you".to_owned()
            }
            Self::Encoding | Self::Workbook(_) => {
                "open the file in the program that made it, and save it as xlsx or as CSV in \
                 UTF-8"
                    .to_owned()
            }
            Self::TwoEncodings => {
                "in a spreadsheet, save the file as xlsx or as UTF-8 CSV; both formats record \
                 the encoding"
                    .to_owned()
            }
            Self::OldWorkbook => {
                "open the file in a spreadsheet, remove any password, and save it as xlsx"
                    .to_owned()
            }
            Self::LargeWorkbook => {
                "save the sheet as CSV in UTF-8, to which this limit does not apply".to_owned()
            }
            Self::NoHeader { expected } | Self::MissingColumns { expected, .. } => {
                text!("give every column its name in the first row: {expected}")
            }
            Self::Several(faults) => faults.first().map(Fault::remedy).unwrap_or_default(),
            Self::Unconfirmed(_) => {
                "correct the file, or confirm that its cells are to be read as they stand"
                    .to_owned()
            }
            Self::WrongTotal { .. } => {
                "check for a missing or changed row, and then correct or remove the total"
                    .to_owned()
            }
            Self::NoRows => "check that this is the right file".to_owned(),
            Self::SameMeaning { .. } => "remove one of the two columns from the file".to_owned(),
            Self::OpenQuote | Self::StrayQuote => {
                "remove the quotation mark, or double it and put the whole cell in quotation \
                 marks: \"the \"\"Green\"\" company\""
                    .to_owned()
            }
            Self::LongRow => "check for an unclosed quotation mark above".to_owned(),
            Self::ManyCells { .. } => {
                "put quotation marks around a name or number that contains a comma, or save the \
                 file from a spreadsheet"
                    .to_owned()
            }
            Self::SplitNumber(_) => {
                "write numbers without commas, and write a comma for every empty cell at the \
                 end of the row"
                    .to_owned()
            }
            Self::CutOff => "get the complete file: its end is missing".to_owned(),
            Self::Total => "remove the row: totals are computed automatically".to_owned(),
            Self::Fence => "remove the ``` lines above and below the table".to_owned(),
            Self::LineBreak | Self::ControlCharacter => "retype the text on one line".to_owned(),
            Self::NotComputed => "correct the formula, or write the value itself".to_owned(),
            Self::NoResult => {
                "recalculate the file in a spreadsheet and save it as xlsx, or write the value \
                 itself"
                    .to_owned()
            }
            Self::Unit | Self::HeadingUnit | Self::RowOfUnits => {
                "write the amounts in the units of the template, and remove the other unit from \
                 the file"
                    .to_owned()
            }
            Self::NumberFormat(_) => {
                "set the column's format to General, and write all digits, in yuan, tonnes or grams"
                    .to_owned()
            }
            Self::Merged => "unmerge the cells, and write each cell's own value".to_owned(),
            Self::SeveralSheets(_) => {
                "put all rows on one sheet, and remove the other sheets from the file".to_owned()
            }
            Self::HiddenSheet => {
                "unhide the sheet, move any rows that belong to the table to the table's sheet, \
                 and delete the sheet that was hidden"
                    .to_owned()
            }
            Self::OtherSheet => {
                "move any rows that belong to the table to the table's sheet, and delete this sheet"
                    .to_owned()
            }
            Self::AboveHeader => "move the row below the header, or remove it".to_owned(),
            Self::Currency => {
                "use a file whose amounts are in yuan; remove this text only if it is wrong"
                    .to_owned()
            }
            Self::DecimalComma => {
                "write a point before decimals and use no commas, as in 21825.50".to_owned()
            }
            Self::PointOrThousands => {
                "write the number without thousands separators, and with at most two decimals"
                    .to_owned()
            }
            Self::Exponent => {
                "write all digits; in a spreadsheet, format the column as a number with zero or \
                 two decimals before you save it"
                    .to_owned()
            }
            Self::Rounded => {
                "copy the column again from its original source, into cells formatted as Text"
                    .to_owned()
            }
            Self::YearNotFirst => "write the year first, as in 2021-07-21".to_owned(),
            Self::DayCount => {
                "write the date itself, such as 2021-07-21; in a spreadsheet, format the column \
                 as a date before you save it"
                    .to_owned()
            }
            Self::Empty { remedy } | Self::Value { remedy } | Self::Unusable { remedy, .. } => {
                remedy.clone()
            }
        }
    }
}

pub(crate) fn shortened(text: &str) -> String {
    match text.char_indices().nth(SHOWN_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
