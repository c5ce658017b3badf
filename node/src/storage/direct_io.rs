//! Detects whether RocksDB tables can be written with direct I/O, bypassing the page cache.

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use rocksdb::Options;

const PROBE: &str = "direct-io.probe";

/// A buffer with the size and alignment of RocksDB's smallest direct write.
#[repr(align(4096))]
struct Block([u8; 4096]);

/// Enables direct I/O for RocksDB's tables if the file system supports it. Tables are written once
/// and rarely read. Bypassing the page cache saves a copy, and does not push other data out of that
/// cache.
pub(super) fn use_where_possible(options: &mut Options, folder: &Path) {
    options.set_use_direct_io_for_flush_and_compaction(is_possible(folder));
}

fn is_possible(folder: &Path) -> bool {
    // RocksDB will try to create the folder too, and gives a better error.
    if fs::create_dir_all(folder).is_err() {
        return false;
    }
    let probe = folder.join(PROBE);
    // Some file systems accept `O_DIRECT` when opening a file but fail the write.
    let written = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .custom_flags(libc::O_DIRECT)
        .open(&probe)
        .and_then(|mut file| file.write_all(&Block([0; 4096]).0));
    // A leftover probe file is harmless.
    drop(fs::remove_file(&probe));
    written.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_probe_leaves_nothing_and_a_folder_that_cannot_be_is_no_reason_to_fail() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let inside = folder.path().join("ledger");
        is_possible(&inside);
        assert_eq!(fs::read_dir(&inside).expect("created").count(), 0);
        let file = folder.path().join("file");
        fs::write(&file, b"").expect("written");
        assert!(!is_possible(&file.join("ledger")));
        // The `/proc` file system cannot hold ordinary files.
        assert!(!is_possible(Path::new("/proc/self")));
    }
}
