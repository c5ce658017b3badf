//! Guards against zip bombs: an xlsx file is a zip archive, and may unpack to far more than its
//! size.

use std::io::{self, Cursor, Read as _};

use zip::ZipArchive;

use crate::fault::{Fault, Problem};

/// Maximum size of a workbook file.
pub(crate) const MAX_FILE_BYTES: u64 = 128 << 20;
/// Maximum unpacked size of a workbook, which is about five million non-empty cells.
pub(crate) const MAX_UNPACKED_BYTES: u64 = 1 << 30;

/// Refuses a zip archive that unpacks to more than `room` bytes.
///
/// Everything is unpacked once and discarded, because the sizes that an archive declares may be
/// wrong.
pub(crate) fn check(bytes: &[u8], mut room: u64) -> Result<(), Fault> {
    let broken = |error: &dyn ToString| Fault::of_file(Problem::Workbook(error.to_string()));
    let mut parts = ZipArchive::new(Cursor::new(bytes)).map_err(|error| broken(&error))?;
    for place in 0..parts.len() {
        let part = parts.by_index(place).map_err(|error| broken(&error))?;
        let length = io::copy(&mut part.take(room + 1), &mut io::sink());
        let length = length.map_err(|error| broken(&error))?;
        room = room.checked_sub(length).ok_or_else(|| Fault::of_file(Problem::LargeWorkbook))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::*;

    #[test]
    fn what_unpacks_to_too_much_is_refused() {
        let mut file = ZipWriter::new(Cursor::new(Vec::new()));
        file.start_file("xl/a.xml", SimpleFileOptions::default()).expect("a part");
        file.write_all(&[0; 100_000]).expect("memory");
        let file = file.finish().expect("a zip").into_inner();
        assert!(file.len() < 1_000);
        assert!(check(&file, 100_000).is_ok());
        let told = check(&file, 99_999).expect_err("too much");
        assert!(matches!(told.problem, Problem::LargeWorkbook), "{told}");
    }
}
