use std::io::{Cursor, Write as _};

use registry_tables::{Cell, Sheet, write_workbook};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::*;
use crate::archive::{MEMBER_LIMIT, UNPACKED_LIMIT_MIB};

const TABLE: &[u8] = b"date,bank_reference,credit\n2024-03-05,A,8\n";

fn zipped(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        archive.start_file(*name, SimpleFileOptions::default()).expect("a file");
        archive.write_all(bytes).expect("memory");
    }
    archive.finish().expect("an archive").into_inner()
}

#[test]
fn every_statement_of_an_archive_is_read() {
    let rows = vec![["2024-03-06", "B", "9"].map(|text| Cell::Text(text.into())).into()];
    let header = vec!["date", "bank_reference", "credit"];
    let book = write_workbook(&[Sheet { name: "S", header, rows }]).expect("xlsx");
    let archive = zipped(&[
        ("三月/a.csv", TABLE),
        ("__MACOSX/三月/._a.csv", b"\0"),
        ("b.xlsx", &book),
        ("c.xml", NOTIFICATION_02.as_bytes()),
    ]);
    let statements = try_read(archive).expect("statements");
    let files: Vec<&str> = statements.iter().map(|statement| &*statement.position.file).collect();
    assert_eq!(files, ["f/三月/a.csv", "f/b.xlsx, sheet S", "f/c.xml"]);
}

#[test]
fn an_archive_with_an_unreadable_file_is_refused() {
    assert_refused(zipped(&[("a.csv", TABLE), ("b.txt", b"hello")]), "f/b.txt", "no header row");
    assert_refused(zipped(&[("a.zip", &zipped(&[("a", TABLE)]))]), "f/a.zip", "another archive");
    assert_refused(zipped(&[]), "f", "no files");
    let mut damaged = zipped(&[("a.csv", TABLE)]);
    damaged[45] ^= 0xff;
    assert_refused(damaged, "f/a.csv", "damaged");
}

#[test]
fn an_archives_size_and_number_of_files_are_bounded() {
    let names: Vec<String> = (0..=MEMBER_LIMIT).map(|number| number.to_string()).collect();
    let files: Vec<(&str, &[u8])> = names.iter().map(|name| (name.as_str(), &b""[..])).collect();
    assert_refused(zipped(&files), "f", "at most 2000 files");
    // Declares a huge size for the last file, in the archive's directory.
    let inflated = |mut archive: Vec<u8>| {
        let at = archive.windows(4).rposition(|bytes| bytes == b"PK\x01\x02").expect("a record");
        let size = u32::try_from((UNPACKED_LIMIT_MIB << 20) + 1).expect("a size");
        archive[at + 24..at + 28].copy_from_slice(&size.to_le_bytes());
        archive
    };
    assert_refused(inflated(zipped(&[("a", TABLE)])), "f/a", "at most 128 MiB");
    let book = inflated(zipped(&[("_rels/.rels", TABLE)]));
    assert_refused(zipped(&[("b", &book)]), "f/b", "at most 128 MiB");
}
