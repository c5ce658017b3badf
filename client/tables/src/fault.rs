//! Why a table cannot be read, where, and what to do.

use std::io;

use crate::text_file::MAX_ROW_BYTES;
use crate::unpacked::{MAX_FILE_BYTES, MAX_UNPACKED_BYTES};

const MEGABYTE: u64 = 1 << 20;
/// Of a longer cell only so much is shown.
const SHOWN_CHARS: usize = 64;

/// Why a table cannot be read. Displayed it says what is wrong; where, and what to do about it,
/// stand apart.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.message())]
pub struct Fault {
    /// What is wrong.
    #[source]
    pub problem: Problem,
    /// The cell, row or file that has it.
    pub place: Box<Place>,
}

/// Where in a file a fault lies; empty where it is about the whole file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    /// The file, which only whoever opened it knows.
    pub file: Option<String>,
    /// The sheet of a workbook.
    pub sheet: Option<String>,
    /// The line, the first being 1; in a workbook the row of the sheet.
    pub line: Option<u64>,
    /// The column, by the table's own name for it.
    pub column: Option<&'static str>,
    /// The column as the file's header names it.
    pub heading: String,
    /// What stands there, not all of it if it is long.
    pub found: Option<String>,
}

/// What can be wrong with a table.
#[derive(Debug, thiserror::Error)]
pub enum Problem {
    /// The file cannot be read to its end.
    #[error("the file cannot be read")]
    Read(#[from] io::Error),
    /// Bytes that no known encoding has.
    #[error("this is no text in UTF-8, UTF-16 or GB18030")]
    Encoding,
    /// Bytes that are text in two encodings, each with other names.
    #[error("this can be read as UTF-8 and as GB18030, with other names in each")]
    TwoEncodings,
    /// xls, or a workbook with a password.
    #[error("this is a workbook of the old kind (xls), or one with a password")]
    OldWorkbook,
    /// A zip file that is no xlsx workbook, or a damaged one.
    #[error("this is no xlsx workbook that can be read: {0}")]
    Workbook(String),
    /// Too many bytes.
    #[error("a workbook may have {} MB, and {} MB unpacked; this one has more", MAX_FILE_BYTES / MEGABYTE, MAX_UNPACKED_BYTES / MEGABYTE)]
    LargeWorkbook,
    /// No row looks like a header.
    #[error("no row has the names of this table's columns")]
    NoHeader {
        /// The names that are needed.
        expected: String,
    },
    /// A header that lacks columns.
    #[error("the header lacks columns: {missing}")]
    MissingColumns {
        /// Their names.
        missing: String,
        /// All names that are needed.
        expected: String,
    },
    /// Nothing but a header.
    #[error("there is no row below the header")]
    NoRows,
    /// Two headings of one meaning.
    #[error("two columns have the same meaning: {first} and {second}")]
    SameMeaning {
        /// A heading.
        first: String,
        /// Another one, or the same again.
        second: String,
    },
    /// A quotation mark opens and never closes.
    #[error("a quotation mark opens here, and none closes it")]
    OpenQuote,
    /// Text behind a closing quotation mark.
    #[error("text follows a closing quotation mark")]
    StrayQuote,
    /// A row without end.
    #[error("a row may have {} MB; this one has more", MAX_ROW_BYTES as u64 / MEGABYTE)]
    LongRow,
    /// More cells than the header.
    #[error("the row has more cells than the header: {cells}, not {expected}")]
    ManyCells {
        /// Of the row.
        cells: usize,
        /// Of the header.
        expected: usize,
    },
    /// Cells are missing, and one number may have become two.
    #[error("the row has fewer cells than the header, and two of them may be one number: {0}")]
    SplitNumber(String),
    /// The last row ends in its middle.
    #[error("the file ends within its last row")]
    CutOff,
    /// A sum of other rows.
    #[error("this row is a total of others")]
    Total,
    /// `吨,元` below the header.
    #[error("this row has the units of the columns, and no values")]
    RowOfUnits,
    /// What stands around a table that was copied from a chat or a page.
    #[error("this line is a fence of Markdown, and no row of the table")]
    Fence,
    /// Nothing where something must stand.
    #[error("the cell is empty")]
    Empty {
        /// What to do about it.
        remedy: String,
    },
    /// A name over several lines.
    #[error("there is a line break within the text")]
    LineBreak,
    /// A character that is no text.
    #[error("there is a control character within the text")]
    ControlCharacter,
    /// #N/A and the like.
    #[error("the spreadsheet could not compute this cell")]
    NotComputed,
    /// A formula whose cell has no value, as programs write it that do not compute.
    #[error("the file has this formula without its result")]
    NoResult,
    /// `单位：万元`.
    #[error("the file says that its numbers stand for more than yuan, tonnes or grams")]
    Unit,
    /// `12,5`, which is not `12,500`.
    #[error("a comma stands where decimals may begin")]
    DecimalComma,
    /// `1.200`, which may be 1200.
    #[error("the point may stand before decimals or between thousands")]
    PointOrThousands,
    /// `1.2E+6`.
    #[error("the number is written with an exponent, so digits may be lost")]
    Exponent,
    /// `9.13301E+17` for a credit code.
    #[error("a spreadsheet took this for a number and rounded it: its last characters are lost")]
    Rounded,
    /// `01/02/2024`.
    #[error("the year does not come first, so day and month cannot be told apart")]
    YearNotFirst,
    /// `44398`, which a spreadsheet would show as a date.
    #[error("this is a spreadsheet's count of days and no date")]
    DayCount,
    /// Anything that the table does not take.
    #[error("this cannot stand here")]
    Value {
        /// What to do about it.
        remedy: String,
    },
}

impl Fault {
    /// A problem of the whole file.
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

    /// What is wrong, and with what.
    fn message(&self) -> String {
        match &self.place.found {
            Some(found) => format!("{}: {found:?}", self.problem),
            None => self.problem.to_string(),
        }
    }

    /// What to do about it.
    #[must_use]
    pub fn remedy(&self) -> String {
        self.problem.remedy()
    }

    /// Everything in one line, for those who cannot show it apart.
    #[must_use]
    pub fn in_full(&self) -> String {
        let (message, remedy) = (self.message(), self.remedy());
        let heading = &self.place.heading;
        match self.place.line {
            Some(line) if heading.is_empty() => format!("line {line}: {message}; {remedy}"),
            Some(line) => format!("line {line}, column {heading}: {message}; {remedy}"),
            None => format!("{message}; {remedy}"),
        }
    }
}

impl Problem {
    fn remedy(&self) -> String {
        match self {
            Self::Read(_) => "see that the file is there, whole and yours to read".to_owned(),
            Self::Encoding | Self::Workbook(_) => {
                "open it in the program that made it, and save it as xlsx or as CSV in UTF-8"
                    .to_owned()
            }
            Self::TwoEncodings => {
                "save it as xlsx, or as CSV in UTF-8 from a spreadsheet, which marks it as such"
                    .to_owned()
            }
            Self::OldWorkbook => {
                "open it in a spreadsheet, take its password off, and save it as xlsx".to_owned()
            }
            Self::LargeWorkbook => "save the sheet as CSV in UTF-8, which may be larger".to_owned(),
            Self::NoHeader { expected } | Self::MissingColumns { expected, .. } => {
                format!("give every column its name in the first row: {expected}")
            }
            Self::NoRows => "see whether this is the right file".to_owned(),
            Self::SameMeaning { .. } => "take one of them out of the file".to_owned(),
            Self::OpenQuote | Self::StrayQuote => {
                "take the mark out, or write it twice and put the whole cell between quotation \
                 marks: \"the \"\"Green\"\" company\""
                    .to_owned()
            }
            Self::LongRow => "see whether a quotation mark is not closed above".to_owned(),
            Self::ManyCells { .. } => {
                "put a name or a number that has a comma between quotation marks, or save the file \
                 from a spreadsheet"
                    .to_owned()
            }
            Self::SplitNumber(_) => {
                "write numbers without commas, and a comma for every empty cell at the end"
                    .to_owned()
            }
            Self::CutOff => "get the whole file: the rest of it is missing".to_owned(),
            Self::Total => "take the row out: totals are computed anew".to_owned(),
            Self::RowOfUnits => {
                "take the row out: numbers are read as yuan, tonnes and grams".to_owned()
            }
            Self::Fence => "take out the lines of ``` above and below the table".to_owned(),
            Self::LineBreak | Self::ControlCharacter => {
                "write the text anew, in one line".to_owned()
            }
            Self::NotComputed => "correct the formula, or write the value itself".to_owned(),
            Self::NoResult => {
                "open the file in a spreadsheet, which computes it, and save it there; or write the \
                 value itself"
                    .to_owned()
            }
            Self::Unit => {
                "write all digits, in yuan, tonnes or grams, and take the other unit out of the file"
                    .to_owned()
            }
            Self::DecimalComma => {
                "write a point before decimals, and no commas: 21825.50".to_owned()
            }
            Self::PointOrThousands => {
                "write the number without marks between thousands, and with two decimals at most"
                    .to_owned()
            }
            Self::Exponent => {
                "write all digits; in a spreadsheet, give the column the format of a number with \
                 no or two decimals before you save it"
                    .to_owned()
            }
            Self::Rounded => {
                "take the column from where it came from, into cells with the format Text"
                    .to_owned()
            }
            Self::YearNotFirst => "write the year first: 2021-07-21".to_owned(),
            Self::DayCount => {
                "write the date itself, 2021-07-21; in a spreadsheet, give the column the format \
                 of a date before you save it"
                    .to_owned()
            }
            Self::Empty { remedy } | Self::Value { remedy } => remedy.clone(),
        }
    }
}

pub(crate) fn shortened(text: &str) -> String {
    match text.char_indices().nth(SHOWN_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
