//! Reads a file that lists individuals and their emission reductions in grams.

use std::collections::HashMap;
use std::io::Read;

use registry_client::{OwnerId, hex, unhex};
use registry_tables::{Column, Fault, Holds, Options, Row, Table};
use sha2::{Digest as _, Sha256};

pub(crate) const COLUMNS: &[Column] = &[
    Column::needed("owner_id", &["用户标识", "用户编号", "个人标识"], Holds::Code),
    Column::needed("quantity_grams", &["克数", "减排克数", "减排量克", "grams"], Holds::Grams),
];

/// One row of the file: a person and their reduction in grams, which may be 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReductionRow {
    /// The line number in the file, starting at 1.
    pub(super) line: u64,
    pub(crate) owner: OwnerId,
    pub(crate) grams: i64,
}

/// Reads all rows below the header, in order.
pub(crate) fn read(input: impl Read, options: Options) -> Result<Table<ReductionRow>, Fault> {
    registry_tables::read_with(input, COLUMNS, options, saved)
}

fn saved(row: &Row<'_>) -> Result<ReductionRow, Fault> {
    let owner = owner(row.text("owner_id")).map_err(|_| {
        row.refuse(
            "owner_id",
            "write the platform's id for this person, which has 32 hexadecimal digits",
        )
    });
    let grams = row.text("quantity_grams").parse().ok().filter(|grams| *grams >= 0);
    let grams = grams.ok_or_else(|| {
        row.refuse("quantity_grams", "write a whole number of grams, 0 or more, such as 1250")
    });
    match owner {
        Ok(owner) => Ok(ReductionRow { line: row.line(), owner, grams: grams? }),
        Err(fault) => Err(fault.and(grams.err())),
    }
}

/// Derives the default `--run` name from the file's rows. Files with the same rows get the same
/// name.
pub(super) fn name(lines: &[ReductionRow]) -> String {
    let mut hasher = Sha256::new();
    for ReductionRow { owner, grams, .. } in lines {
        hasher.update(owner);
        hasher.update(grams.to_be_bytes());
    }
    hex(&hasher.finalize()[..8])
}

/// Returns the first row that repeats a person, and the line on which that person first appears.
pub(super) fn twice(lines: &[ReductionRow]) -> Option<(ReductionRow, u64)> {
    let mut seen = HashMap::with_capacity(lines.len());
    lines.iter().find_map(|saved| Some((*saved, seen.insert(saved.owner, saved.line)?)))
}

/// Parses a person's id, which has 32 hexadecimal digits.
pub(super) fn owner(text: &str) -> Result<OwnerId, String> {
    let id = unhex(text).and_then(|bytes| bytes.try_into().ok());
    id.ok_or_else(|| "an owner_id has 32 hexadecimal digits".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "000102030405060708090a0b0c0d0eff";

    #[test]
    fn rows_are_read_and_faults_name_their_line() {
        let good = format!("owner_id,quantity_grams\n{ID},5\n{ID},0\n");
        let lines = read(good.as_bytes(), Options::default()).expect("readable").rows;
        assert_eq!((lines.len(), lines[0].grams, lines[1].owner[15]), (2, 5, 255));
        assert_eq!((lines[0].line, lines[1].line), (2, 3));
        assert_eq!(name(&lines), name(&lines.clone()));
        assert_ne!(name(&lines), name(&lines[..1]));
        for (row, expected) in [
            (
                format!("{ID},-1"),
                "line 3, column quantity_grams: this value is not valid here: \"-1\"",
            ),
            (
                format!("{ID},1.5"),
                "line 3, column quantity_grams: this value is not valid here: \"1.5\"",
            ),
            (format!("{ID},"), "line 3, column quantity_grams: the cell is empty"),
            (format!("{},1", &ID[1..]), "line 3, column owner_id: this value is not valid here"),
            (ID.replace('0', "g") + ",1", "line 3, column owner_id: this value is not valid here"),
            ("合计,6".to_owned(), "line 3, column quantity_grams: "),
        ] {
            let file = format!("owner_id,quantity_grams\n{ID},5\n{row}\n");
            let told = read(file.as_bytes(), Options::default()).expect_err(&row).in_full();
            assert!(told.starts_with(expected), "{told}");
        }
    }

    /// The same rows must give the same default `--run` name in every file format, because that
    /// name prevents the rows from being credited twice.
    #[test]
    fn a_file_has_one_name_in_every_form() {
        let rows = format!("{ID},1250\n{ID},0\n");
        let first = read(format!("owner_id,quantity_grams\n{rows}").as_bytes(), Options::default())
            .expect("readable");
        assert_eq!(name(&first.rows), "65a372548cf1630b");
        let other = format!("每日减排\n\n用户标识;减排量（克）\n\n{rows}").replace(',', ";");
        for file in [other.replace('\n', "\r\n"), other.to_uppercase()] {
            let again = read(file.as_bytes(), Options::default()).expect("readable");
            assert_eq!(name(&again.rows), name(&first.rows));
            assert_eq!(again.rows.last().map(|saved| saved.line), Some(6));
        }
    }
}
