//! Measures the text of an xls workbook before calamine reads it.
//!
//! The file stores a repeated text once, but calamine copies it into every cell. A file of 1 MB can
//! therefore need 2 GB of memory. The record types are those of the specification MS-XLS.

use std::io::{self, Cursor, Read as _};

use cfb::CompoundFile;

const FORMULA: u16 = 0x0006;
const EOF: u16 = 0x000A;
const CONTINUE: u16 = 0x003C;
const BOUND_SHEET: u16 = 0x0085;
const SST: u16 = 0x00FC;
const LABEL_SST: u16 = 0x00FD;
const ARRAY: u16 = 0x0221;
const SHARED_FORMULA: u16 = 0x04BC;
const BOF: u16 = 0x0809;

/// Returns whether the cells have more than `limit` characters. Each stored byte of a sheet counts
/// as a character too, which bounds the work if many sheets share their records.
pub(super) fn exceeds(file: &[u8], limit: usize) -> io::Result<bool> {
    let (mut parts, mut stream) = (CompoundFile::open(Cursor::new(file))?, Vec::new());
    parts
        .open_stream("Workbook")
        .or_else(|_| parts.open_stream("Book"))?
        .read_to_end(&mut stream)?;
    let (mut sheets, mut lengths) = (Vec::new(), Vec::new());
    let mut records = Records(&stream);
    while let Some((kind, data)) = records.next().filter(|(kind, _)| *kind != EOF) {
        match kind {
            BOUND_SHEET => sheets.extend(data.get(..4).and_then(|at| stream.get(number(at)..))),
            SST => {
                let data = data.get(8..).unwrap_or_default();
                lengths = SharedTexts { data, rest: records.clone() }.collect();
            }
            _ => {}
        }
    }
    let subtract = |room: usize, sheet| room.checked_sub(sheet_size(sheet, &lengths));
    Ok(sheets.into_iter().try_fold(limit, subtract).is_none())
}

/// `lengths` has the number of characters of each shared text.
fn sheet_size(sheet: &[u8], lengths: &[usize]) -> usize {
    let (mut size, mut depth, mut formulas, mut longest_formula) = (0, 0, 0, 0);
    for (kind, data) in Records(sheet) {
        size += 4 + data.len();
        match kind {
            // A chart inside a sheet has its own BOF and EOF.
            BOF => depth += 1,
            EOF if depth <= 1 => break,
            EOF => depth -= 1,
            LABEL_SST => {
                let length = data.get(6..10).and_then(|index| lengths.get(number(index)));
                size += length.copied().unwrap_or(u16::MAX.into());
            }
            FORMULA => formulas += 1,
            ARRAY | SHARED_FORMULA => longest_formula = data.len().max(longest_formula),
            _ => {}
        }
    }
    size + formulas * longest_formula
}

fn number(little_endian: &[u8]) -> usize {
    little_endian.iter().rfold(0, |number, byte| number << 8 | usize::from(*byte))
}

/// Yields the type and the content of each record.
#[derive(Clone)]
struct Records<'a>(&'a [u8]);

impl<'a> Iterator for Records<'a> {
    type Item = (u16, &'a [u8]);

    fn next(&mut self) -> Option<Self::Item> {
        let head = self.0.split_off(..4)?;
        Some((u16::from_le_bytes([head[0], head[1]]), self.0.split_off(..number(&head[2..]))?))
    }
}

/// Yields the number of characters of each text in the table of shared texts.
struct SharedTexts<'a> {
    data: &'a [u8],
    rest: Records<'a>,
}

impl SharedTexts<'_> {
    fn continue_record(&mut self) -> Option<()> {
        (_, self.data) = self.rest.next().filter(|(kind, _)| *kind == CONTINUE)?;
        Some(())
    }

    fn read_number(&mut self, bytes: usize) -> Option<usize> {
        self.data.split_off(..bytes).map(number)
    }
}

impl Iterator for SharedTexts<'_> {
    type Item = usize;

    fn next(&mut self) -> Option<usize> {
        if self.data.is_empty() {
            self.continue_record()?;
        }
        let (length, flags) = (self.read_number(2)?, self.read_number(1)?);
        let style_runs = if flags & 8 == 0 { 0 } else { self.read_number(2)? };
        let phonetic_bytes = if flags & 4 == 0 { 0 } else { self.read_number(4)? };
        // Each part of a text that spans records states the width of its characters again.
        let (mut characters, mut width) = (length, 1 + (flags & 1));
        while self.data.split_off(..characters * width).is_none() {
            characters -= self.data.len() / width;
            self.continue_record()?;
            width = 1 + (self.read_number(1)? & 1);
        }
        let mut trailer = 4 * style_runs + phonetic_bytes;
        while self.data.split_off(..trailer).is_none() {
            trailer -= self.data.len();
            self.continue_record()?;
        }
        Some(length)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;
    use crate::xls::first_rows;

    fn record(kind: u16, parts: &[&[u8]]) -> Vec<u8> {
        let data = parts.concat();
        let length = u16::try_from(data.len()).expect("a short record");
        [&kind.to_le_bytes(), &length.to_le_bytes(), &data[..]].concat()
    }

    /// Returns a workbook whose rows all have one shared text. Text 0 has 10,000 characters, which
    /// span two records and change their width. Text 1 has two characters.
    fn workbook(rows: u16, text: u32) -> Vec<u8> {
        let mut stream = [
            record(BOF, &[&[0, 6, 5, 0], &[0; 12]]),
            record(SST, &[&[0; 8], &10_000_u16.to_le_bytes(), &[0], &[b'a'; 8_000]]),
            record(CONTINUE, &[&[1], &b"b\0".repeat(2_000), b"\x02\0\0ok"]),
        ]
        .concat();
        let sheet_offset = u32::try_from(stream.len() + 17).expect("a short stream");
        stream.extend(record(BOUND_SHEET, &[&sheet_offset.to_le_bytes(), b"\0\0\x01\0S"]));
        stream.extend(record(EOF, &[]));
        stream.extend(record(BOF, &[&[0, 6, 16, 0], &[0; 12]]));
        for row in 0..rows {
            stream.extend(record(LABEL_SST, &[&row.to_le_bytes(), &[0; 4], &text.to_le_bytes()]));
        }
        stream.extend(record(EOF, &[]));
        let mut file = CompoundFile::create(Cursor::new(Vec::new())).expect("a file");
        file.create_stream("Workbook").expect("a stream").write_all(&stream).expect("memory");
        file.into_inner().into_inner()
    }

    #[test]
    fn a_long_text_counts_once_for_each_cell_that_has_it() {
        let refusal = |rows, text| first_rows(&workbook(rows, text)).err().map(|of| of.to_string());
        assert_eq!(refusal(4_900, 0), None);
        assert_eq!(refusal(5_001, 1), None);
        assert!(refusal(5_001, 0).is_some_and(|why| why.contains("at most 50000000 characters")));
    }
}
