//! Writes a sheet as an Excel 97 workbook, with the records of MS-XLS that carry its content.

use std::io::{self, Cursor, Write as _};

use super::sheet::{FORMATS, Sheet};

const BOF: usize = 0x0809;
const EOF: usize = 0x000A;
const FONT: usize = 0x0031;
const FORMAT: usize = 0x041E;
const XF: usize = 0x00E0;
const BOUND_SHEET: usize = 0x0085;
const NUMBER: usize = 0x0203;
const LABEL: usize = 0x0204;
const MERGE_CELLS: usize = 0x00E5;
const FIRST_CUSTOM_FORMAT: usize = 164;

/// Encodes a record that has 16-bit fields and then further bytes.
fn record(kind: usize, fields: &[usize], rest: &[u8]) -> Vec<u8> {
    let head = [kind, fields.len() * 2 + rest.len()];
    let words = head.iter().chain(fields).flat_map(|word| (*word as u16).to_le_bytes());
    words.chain(rest.iter().copied()).collect()
}

/// Encodes a text in UTF-16, after a length that has `length_bytes` bytes.
fn text(text: &str, length_bytes: usize) -> Vec<u8> {
    let length = text.encode_utf16().count().to_le_bytes().into_iter().take(length_bytes);
    length.chain([1]).chain(text.encode_utf16().flat_map(u16::to_le_bytes)).collect()
}

pub(super) fn save(sheet: &Sheet) -> io::Result<Vec<u8>> {
    let begin = |part| record(BOF, &[0x0600, part, 0, 1997, 0, 0, 6, 0], &[]);
    let (mut stream, end) = (begin(5), record(EOF, &[], &[]));
    // The second font is struck through. Each format has one style for each font.
    for flags in [0, 8] {
        stream.extend(record(FONT, &[220, flags, 0x7FFF, 400, 0, 0, 134], &text("宋体", 1)));
    }
    for (index, format) in FORMATS.iter().enumerate() {
        stream.extend(record(FORMAT, &[FIRST_CUSTOM_FORMAT + index], &text(format, 2)));
    }
    for style in 0..FORMATS.len() * 2 {
        stream.extend(record(XF, &[style % 2, FIRST_CUSTOM_FORMAT + style / 2], &[0; 16]));
    }
    let entry = |offset| record(BOUND_SHEET, &[offset, 0, 0], &text(sheet.name, 1));
    let offset = stream.len() + entry(0).len() + end.len();
    stream.extend([entry(offset), end.clone(), begin(0x10)].concat());
    for (row, column, cell) in sheet.cells().filter(|(_, _, cell)| !cell.text.is_empty()) {
        let fields = [row, column, cell.format * 2 + usize::from(cell.is_struck)];
        stream.extend(match cell.number {
            Some(number) => record(NUMBER, &fields, &number.to_le_bytes()),
            None => record(LABEL, &fields, &text(&cell.text, 2)),
        });
    }
    for (row, column, cell) in sheet.cells().filter(|(_, _, cell)| cell.span != (0, 0)) {
        let range = [1, row, row + cell.span.0, column, column + cell.span.1];
        stream.extend(record(MERGE_CELLS, &range, &[]));
    }
    stream.extend(end);
    let mut file =
        cfb::CompoundFile::create_with_version(cfb::Version::V3, Cursor::new(Vec::new()))?;
    file.create_stream("Workbook")?.write_all(&stream)?;
    file.flush()?;
    Ok(file.into_inner().into_inner())
}
