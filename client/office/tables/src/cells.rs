//! Splits rows of text into cells.
//!
//! This module has its own parser because the `csv` crate has two shortcomings. It silently reads
//! the malformed cell `"a" b` as `a b`, and it does not report the starting line of a row that
//! follows blank lines. The tests compare both parsers on valid input.

use std::rc::Rc;

use crate::workbook::Misleading;

/// A fact about a workbook's cell that its text does not show.
#[derive(Clone, Debug)]
pub(crate) enum Mark {
    /// The cell has this formula, but the file has no result for it.
    NoResult(String),
    /// The cell's number format may show another amount than the cell stores.
    Format(Rc<Misleading>),
    /// The cell is merged with the cell above it, and repeats that cell's text.
    MergedDown,
    /// The cell is merged with the cell to its left, and has no text.
    MergedAcross,
}

/// One row as it appears in the file.
#[derive(Debug, Default)]
pub(crate) struct Record {
    /// The line on which the row starts.
    pub(crate) line: u64,
    /// The text of all cells, concatenated.
    text: String,
    ends: Vec<usize>,
    /// The marks of a workbook's cells, each with the index of its cell.
    marks: Vec<(usize, Mark)>,
}

impl Record {
    pub(crate) fn begin(&mut self, line: u64) {
        self.line = line;
        self.text.clear();
        self.ends.clear();
        self.marks.clear();
    }

    pub(crate) fn push(&mut self, cell: &str) {
        self.text.push_str(cell);
        self.ends.push(self.text.len());
    }

    pub(crate) fn push_marked(&mut self, cell: &str, marks: Vec<Mark>) {
        let place = self.width();
        self.marks.extend(marks.into_iter().map(|mark| (place, mark)));
        self.push(cell);
    }

    pub(crate) fn marks(&self, place: usize) -> impl Iterator<Item = &Mark> {
        let marks = &self.marks[self.marks.partition_point(|(of_cell, _)| *of_cell < place)..];
        marks.iter().take_while(move |(of_cell, _)| *of_cell == place).map(|(_, mark)| mark)
    }

    /// Returns whether any cell repeats the text of a merged cell above it.
    pub(crate) fn has_repeated_cells(&self) -> bool {
        self.marks.iter().any(|(_, mark)| matches!(mark, Mark::MergedDown))
    }

    /// Returns a cell's formula if the file has no result for it.
    pub(crate) fn formula(&self, place: usize) -> Option<&str> {
        self.marks(place).find_map(|mark| match mark {
            Mark::NoResult(formula) => Some(formula.as_str()),
            _ => None,
        })
    }

    /// Returns the number of cells.
    pub(crate) fn width(&self) -> usize {
        self.ends.len()
    }

    /// Returns a cell's text, or an empty string for an index past the last cell.
    pub(crate) fn cell(&self, place: usize) -> &str {
        let Some(end) = self.ends.get(place) else { return "" };
        let begin = place.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.text[begin..*end]
    }

    pub(crate) fn cells(&self) -> impl Iterator<Item = &str> {
        (0..self.width()).map(|place| self.cell(place))
    }

    /// Returns the cells with commas between them.
    pub(crate) fn joined(&self) -> String {
        self.cells().filter(|cell| !cell.is_empty()).collect::<Vec<_>>().join(",")
    }

    pub(crate) fn contains(&self, c: char) -> bool {
        self.text.contains(c)
    }

    /// Estimates the row's memory in bytes.
    pub(crate) fn size(&self) -> usize {
        size_of::<Self>() + self.text.len() + size_of_val(&*self.ends) + size_of_val(&*self.marks)
    }

    /// Returns the words of all cells on one line, for a message.
    pub(crate) fn text(&self) -> String {
        self.cells().flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
    }

    pub(crate) fn is_blank(&self) -> bool {
        !self.marks.iter().any(|(_, mark)| matches!(mark, Mark::NoResult(_)))
            && self.text.trim_start_matches(crate::characters::is_blank).is_empty()
    }
}

/// The extent of one row within a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cut {
    pub(crate) bytes: usize,
    pub(crate) line_ends: u64,
    /// Whether the row is followed by a line ending.
    pub(crate) is_ended: bool,
}

/// Why a row cannot be parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowParseError {
    /// The row continues past the available text.
    GoesOn,
    /// The cell at this index has an opening quotation mark that is never closed.
    OpenQuote(usize),
    StrayQuote(usize),
}

/// Parses the first row of a non-empty text. `is_whole` means that the text extends to the end of
/// the file.
pub(crate) fn cut(
    text: &str,
    separator: u8,
    is_whole: bool,
    record: &mut Record,
) -> Result<Cut, RowParseError> {
    let bytes = text.as_bytes();
    let is_end = |byte: &u8| *byte == separator || matches!(byte, b'\n' | b'\r');
    let (mut at, mut line_ends) = (0, 0);
    record.begin(record.line);
    loop {
        let begin = at + blanks(&bytes[at..]);
        if bytes.get(begin) == Some(&b'"') {
            let (end, breaks) = quoted(text, begin, is_whole, record)?;
            line_ends += breaks;
            at = end + blanks(&bytes[end..]);
            match bytes.get(at) {
                Some(byte) if !is_end(byte) => {
                    return Err(RowParseError::StrayQuote(record.width() - 1));
                }
                None if !is_whole => return Err(RowParseError::GoesOn),
                _ => {}
            }
        } else {
            let length = match memchr::memchr3(separator, b'\n', b'\r', &bytes[at..]) {
                Some(length) => length,
                None if is_whole => bytes.len() - at,
                None => return Err(RowParseError::GoesOn),
            };
            record.push(&text[at..at + length]);
            at += length;
        }
        let cut =
            |bytes, is_ended| Cut { bytes, line_ends: line_ends + u64::from(is_ended), is_ended };
        match (bytes.get(at), bytes.get(at + 1)) {
            (None, _) => return Ok(cut(at, false)),
            (Some(b'\r'), None) if !is_whole => return Err(RowParseError::GoesOn),
            (Some(b'\r'), Some(b'\n')) => return Ok(cut(at + 2, true)),
            (Some(b'\r' | b'\n'), _) => return Ok(cut(at + 1, true)),
            (Some(_), _) => at += 1,
        }
    }
}

/// Parses the quoted cell that starts at `begin`. Returns its end offset and the number of line
/// endings inside it.
fn quoted(
    text: &str,
    begin: usize,
    is_whole: bool,
    record: &mut Record,
) -> Result<(usize, u64), RowParseError> {
    let place = record.width();
    let mut at = begin + 1;
    loop {
        let Some(length) = text[at..].find('"') else {
            return Err(if is_whole {
                RowParseError::OpenQuote(place)
            } else {
                RowParseError::GoesOn
            });
        };
        record.text.push_str(&text[at..at + length]);
        at += length + 1;
        match text.as_bytes().get(at) {
            // Inside a quoted cell, two quotation marks represent one.
            Some(b'"') => record.text.push('"'),
            None if !is_whole => return Err(RowParseError::GoesOn),
            _ => {
                record.ends.push(record.text.len());
                return Ok((at, line_ends(&text[begin..at])));
            }
        }
        at += 1;
    }
}

fn blanks(bytes: &[u8]) -> usize {
    bytes.iter().take_while(|byte| **byte == b' ').count()
}

/// Counts line endings as editors do: LF, CR and CR LF count as one each.
pub(crate) fn line_ends(text: &str) -> u64 {
    let bytes = text.as_bytes();
    let ends = |at: usize| match bytes[at] {
        b'\n' => at == 0 || bytes[at - 1] != b'\r',
        byte => byte == b'\r',
    };
    (0..bytes.len()).filter(|at| ends(*at)).count() as u64
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Parses all rows of a text, each with its line number.
    fn rows(text: &str) -> Result<Vec<(u64, Vec<String>)>, RowParseError> {
        let (mut rest, mut record, mut rows) = (text, Record::default(), Vec::new());
        record.line = 1;
        while !rest.is_empty() {
            let taken = cut(rest, b',', true, &mut record)?;
            rows.push((record.line, record.cells().map(str::to_owned).collect()));
            record.line += taken.line_ends;
            rest = &rest[taken.bytes..];
        }
        Ok(rows)
    }

    #[test]
    fn lines_are_counted_as_editors_count_them() {
        let text = "a,b\n\n1,\"x\ny\"\n2,\n";
        for text in [text.to_owned(), text.replace('\n', "\r\n"), text.replace('\n', "\r")] {
            let lines: Vec<u64> =
                rows(&text).expect("rows").iter().map(|(line, _)| *line).collect();
            assert_eq!(lines, [1, 2, 3, 5], "{text:?}");
        }
    }

    #[test]
    fn quotation_marks_stand_around_a_cell_or_within_one() {
        let cells = |text| rows(text).expect("a row").remove(0).1;
        assert_eq!(cells("\"a, \"\"b\"\"\" , \"c\",d \"e\" f"), ["a, \"b\"", "c", "d \"e\" f"]);
        assert_eq!(rows("x,\"a\"b\n"), Err(RowParseError::StrayQuote(1)));
        assert_eq!(rows("x,y,\"a\n1,2,3\n"), Err(RowParseError::OpenQuote(2)));
    }

    #[test]
    fn a_row_waits_for_its_end() {
        let mut record = Record::default();
        for text in ["a,b", "a,\"b", "a,\"b\"", "a,b\r"] {
            assert_eq!(cut(text, b',', false, &mut record), Err(RowParseError::GoesOn), "{text:?}");
        }
        let whole = cut("a,b\r", b',', true, &mut record);
        assert_eq!(whole, Ok(Cut { bytes: 4, line_ends: 1, is_ended: true }));
    }

    proptest! {
        #[test]
        fn what_the_csv_package_writes_is_read_the_same(
            table in prop::collection::vec(prop::collection::vec("[a-c \",\r\n碳]{0,4}", 2..4), 1..5),
        ) {
            let mut writer = csv::WriterBuilder::new().flexible(true).from_writer(Vec::new());
            for row in &table {
                // Spaces around a cell are not part of it.
                writer.write_record(row.iter().map(|cell| cell.trim_matches(' '))).expect("memory");
            }
            let text = String::from_utf8(writer.into_inner().expect("memory")).expect("text");
            let found: Vec<Vec<String>> =
                rows(&text).expect("rows").into_iter().map(|(_, cells)| cells).collect();
            let told = table.iter().map(|row| {
                row.iter().map(|cell| cell.trim_matches(' ').to_owned()).collect::<Vec<_>>()
            });
            prop_assert_eq!(found, told.collect::<Vec<_>>());
        }
    }
}
