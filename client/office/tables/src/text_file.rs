//! Tables in text files.

use std::io::Read;

use crate::body::read_rows;
use crate::cells::{Cut, Record, RowParseError, cut, line_ends};
use crate::dialect::SummaryFinder;
use crate::encoding::Text;
use crate::export::TextRow;
use crate::fault::{Fault, Problem};
use crate::footer::is_footer;
use crate::header::{Header, ROWS_ABOVE, Search};
use crate::numbers::Commas;
use crate::row::Head;
use crate::table::{Origin, Take};

/// Maximum size of a row. An unclosed quotation mark would otherwise turn the rest of the file into
/// one row.
pub(crate) const MAX_ROW_BYTES: usize = 1 << 20;
/// The supported cell separators. The header determines which one the file uses.
const SEPARATORS: [u8; 3] = *b",;\t";

/// Reads the table of a text file.
pub(crate) fn read(
    input: &mut dyn Read,
    mut search: Search,
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let mut rows = Rows::new(input);
    let Some(header) = rows.header(&mut search)? else { return Err(search.failed()) };
    let commas = match rows.separator {
        b';' => Commas::BeforeDecimals,
        _ => Commas::BetweenThousands,
    };
    let head = search.head(header, commas, None);
    let mut finder = SummaryFinder::new(&head);
    let next = |record: &mut Record| match rows.cut(record) {
        Ok(None) => Ok(false),
        Ok(Some(cut)) => {
            rows.pass(cut);
            // A summary, a signature or a remark may have any number of cells.
            if finder.is_summary(&head, record) {
                return Ok(true);
            }
            check_width(&head, rows.separator, cut, record)
                .or_else(|fault| is_footer(&head, record, false).then_some(()).ok_or(fault))?;
            Ok(true)
        }
        Err(fault) => Err(fault.in_column(&head)),
    };
    read_rows(&head, next, take)
}

/// Returns each of the first lines, split at each separator in turn.
pub(crate) fn first_rows(input: &mut dyn Read) -> Vec<TextRow> {
    let (mut rows, mut record, mut found) = (Rows::new(input), Record::default(), Vec::new());
    for _ in 0..ROWS_ABOVE {
        let mut row = None;
        for separator in SEPARATORS {
            rows.separator = separator;
            match rows.cut(&mut record) {
                Ok(None) | Err(NoRow::Other(_)) => return found,
                Ok(Some(cut)) => {
                    found.push(TextRow::of(&record));
                    row.get_or_insert(cut);
                }
                Err(NoRow::Faulty(..)) => {}
            }
        }
        rows.pass(row.unwrap_or_else(|| rows.first_line()));
    }
    found
}

/// A cursor over the rows of a text file.
struct Rows<'r> {
    file: Text<'r>,
    /// The buffered text around the cursor.
    text: String,
    at: usize,
    /// Whether the buffer extends to the end of the file.
    is_whole: bool,
    /// Line number of the cursor.
    line: u64,
    separator: u8,
}

/// Why the next row cannot be parsed.
enum NoRow {
    /// The row itself is malformed, in the cell at this index.
    Faulty(Fault, usize),
    Other(Fault),
}

impl From<Problem> for NoRow {
    fn from(problem: Problem) -> Self {
        Self::Other(Fault::of_file(problem))
    }
}

impl NoRow {
    /// Returns the fault with the column's name added.
    fn in_column(self, head: &Head) -> Fault {
        match self {
            Self::Faulty(fault, place) => {
                let heading = head.header.headings.get(place).map_or("", String::as_str);
                let column = head.header.places.iter().position(|of_column| *of_column == place);
                fault.in_column(column.map(|column| head.columns[column].name), heading)
            }
            Self::Other(fault) => fault,
        }
    }
}

impl<'r> Rows<'r> {
    fn new(input: &'r mut dyn Read) -> Self {
        let (file, text) = (Text::new(input), String::new());
        Self { file, text, at: 0, is_whole: false, line: 1, separator: SEPARATORS[0] }
    }

    /// Finds the header and moves the cursor past it.
    fn header(&mut self, search: &mut Search) -> Result<Option<Header>, Fault> {
        let mut record = Record::default();
        while search.goes_on() {
            let mut row = None;
            for separator in SEPARATORS {
                (self.separator, search.separator) = (separator, separator);
                match self.cut(&mut record) {
                    Ok(None) => return Ok(None),
                    Ok(Some(cut)) => {
                        if let Some(header) = search.look(&record)? {
                            self.pass(cut);
                            return Ok(Some(header));
                        }
                        row.get_or_insert(cut);
                    }
                    // A title row may contain unbalanced quotation marks.
                    Err(NoRow::Faulty(..)) => {}
                    Err(NoRow::Other(fault)) => return Err(fault),
                }
            }
            let row = row.unwrap_or_else(|| self.first_line());
            search.record_title(self.text[self.at..self.at + row.bytes].trim(), self.line);
            self.pass(row);
        }
        Ok(None)
    }

    /// Parses the next row without advancing the cursor. Returns `None` after the last row.
    fn cut(&mut self, record: &mut Record) -> Result<Option<Cut>, NoRow> {
        record.line = self.line;
        loop {
            let rest = &self.text[self.at..];
            if rest.is_empty() && self.is_whole {
                return Ok(None);
            }
            let (problem, place) = match cut(rest, self.separator, self.is_whole, record) {
                Ok(cut) => return Ok(Some(cut)),
                Err(RowParseError::OpenQuote(place)) => (Problem::OpenQuote, place),
                Err(RowParseError::StrayQuote(place)) => (Problem::StrayQuote, place),
                Err(RowParseError::GoesOn) if rest.len() > MAX_ROW_BYTES => {
                    let fault = Fault::in_line(Problem::LongRow, self.line);
                    return Err(NoRow::Faulty(fault, usize::MAX));
                }
                Err(RowParseError::GoesOn) => {
                    self.fill()?;
                    continue;
                }
            };
            let line = rest.lines().next().unwrap_or_default();
            let fault = Fault::in_line(problem, self.line).finding(line);
            return Err(NoRow::Faulty(fault, place));
        }
    }

    /// Reads more text into the buffer.
    fn fill(&mut self) -> Result<(), NoRow> {
        self.text.drain(..self.at);
        self.at = 0;
        match self.file.more(&mut self.text) {
            Ok(more) => self.is_whole = !more,
            Err(problem @ (Problem::Encoding | Problem::TwoEncodings)) => {
                let line = self.line + line_ends(&self.text);
                return Err(NoRow::Other(Fault::in_line(problem, line)));
            }
            Err(problem) => return Err(problem.into()),
        }
        Ok(())
    }

    fn pass(&mut self, cut: Cut) {
        self.at += cut.bytes;
        self.line += cut.line_ends;
    }

    /// Returns the extent of the next line, ignoring quotation marks.
    fn first_line(&self) -> Cut {
        let rest = &self.text[self.at..];
        let end = rest.find(['\n', '\r']).unwrap_or(rest.len());
        let end_bytes = match &rest.as_bytes()[end..] {
            [b'\r', b'\n', ..] => 2,
            rest => rest.len().min(1),
        };
        let is_ended = end_bytes > 0;
        Cut { bytes: end + end_bytes, line_ends: u64::from(is_ended), is_ended }
    }
}

/// Checks a row's width against the header, because an extra comma shifts all later cells. Short
/// rows are usually accepted, because some spreadsheets omit trailing empty cells.
fn check_width(head: &Head, separator: u8, cut: Cut, record: &Record) -> Result<(), Fault> {
    let (cells, expected) = (record.width(), head.header.headings.len());
    if cells == expected || record.is_blank() {
        return Ok(());
    }
    if let Some(fault) = head.fence(record) {
        return Err(fault);
    }
    let problem = if cells > expected {
        Problem::ManyCells { cells, expected }
    } else if !cut.is_ended {
        Problem::CutOff
    } else if let Some(number) = split_number(record).filter(|_| separator == b',') {
        Problem::SplitNumber(number)
    } else {
        return Ok(());
    };
    Err(head.in_row(record, problem))
}

/// Finds two adjacent cells that may be one number with a thousands separator.
fn split_number(record: &Record) -> Option<String> {
    let is_number = |cell: &str, lengths: std::ops::RangeInclusive<usize>| {
        lengths.contains(&cell.len()) && cell.bytes().all(|byte| byte.is_ascii_digit())
    };
    let mut pairs = record.cells().zip(record.cells().skip(1));
    let (first, second) = pairs.find(|(first, second)| {
        let whole = second.split('.').next().unwrap_or_default();
        is_number(first, 1..=3) && !first.starts_with('0') && is_number(whole, 3..=3)
    })?;
    Some(format!("{first},{second}"))
}
