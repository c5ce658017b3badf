//! Workbooks. The values that are read stay the same when they are written and read again.
//!
//! A random change to an xlsx file only breaks its checksums. The first byte therefore selects a part
//! of a valid workbook, which the other bytes replace. Any other first byte means a whole file.

use std::io::{Cursor, Read as _, Write as _};
use std::sync::LazyLock;

use registry_tables::{Cell, Column, Fault, Holds, Options, Sheet, read_with, write_workbook};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

const PARTS: [&str; 4] =
    ["xl/worksheets/sheet1.xml", "xl/sharedStrings.xml", "xl/styles.xml", "xl/workbook.xml"];
const WHOLE_FILE: u8 = u8::MAX;
const COLUMNS: [Column; 3] = [
    Column::needed("bank_reference", &["流水号"], Holds::Code),
    Column::optional("amount_yuan", &["金额"], Holds::Yuan),
    Column::optional("date", &["日期"], Holds::Date),
];

type Values = [String; COLUMNS.len()];

/// The name and the content of each part of a valid workbook.
static VALID: LazyLock<Vec<(String, Vec<u8>)>> = LazyLock::new(|| {
    let rows = [["付款 1", "1200.50", "2021-12-16"], ["B2", "-3", ""]];
    let workbook = write(&rows.map(|row| row.map(str::to_owned)), Cell::Number);
    let mut archive = ZipArchive::new(Cursor::new(workbook)).expect("a workbook is an archive");
    let part = |index| {
        let (mut file, mut content) = (archive.by_index(index).ok()?, Vec::new());
        file.read_to_end(&mut content).expect("the part is intact");
        Some((file.name().expect("its name is text").to_string(), content))
    };
    (0..).map_while(part).collect()
});

fn write<'a>(rows: &'a [Values], amount: fn(std::borrow::Cow<'a, str>) -> Cell<'a>) -> Vec<u8> {
    let cells = |[reference, yuan, date]: &'a Values| {
        vec![Cell::Text(reference.into()), amount(yuan.into()), Cell::Text(date.into())]
    };
    let header = COLUMNS.map(|column| column.name).to_vec();
    let sheet = Sheet { name: "payments", header, rows: rows.iter().map(cells).collect() };
    write_workbook(&[sheet]).expect("the values fit a sheet")
}

fn read(file: &[u8]) -> Result<Vec<Values>, Fault> {
    let options = Options { confirmed: true, ..Options::default() };
    let table = read_with(file, &COLUMNS, options, |row| {
        Ok(COLUMNS.map(|column| row.text(column.name).to_owned()))
    });
    Ok(table?.rows)
}

fn with_part(replaced: &str, replacement: &[u8]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    for (name, content) in &*VALID {
        archive.start_file(name, options).expect("the archive is in memory");
        let content = if name == replaced { replacement } else { content };
        archive.write_all(content).expect("the archive is in memory");
    }
    archive.finish().expect("the archive is in memory").into_inner()
}

fn file_of(input: &[u8]) -> Vec<u8> {
    let Some((part, rest)) = input.split_first() else { return Vec::new() };
    PARTS.get(usize::from(*part)).map_or_else(|| rest.to_vec(), |name| with_part(name, rest))
}

pub(super) fn run(input: &[u8]) {
    let Ok(rows) = read(&file_of(input)) else { return };
    // The second reading may refuse a value, for example because it now looks like a row of totals.
    if let Ok(again) = read(&write(&rows, Cell::Text)) {
        assert_eq!(again, rows);
    }
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    let content = |part: &str| VALID.iter().find(|(name, _)| name == part).expect(part).1.clone();
    let mut seeds: Vec<Vec<u8>> =
        (0..).zip(PARTS).map(|(number, part)| [vec![number], content(part)].concat()).collect();
    assert!(seeds.iter().all(|seed| read(&file_of(seed)).is_ok_and(|rows| rows.len() == 2)));
    let xls =
        include_bytes!("../../../../client/office/bank-statements/src/testdata/statement.xls");
    seeds.push([&[WHOLE_FILE], &xls[..]].concat());
    seeds
}
