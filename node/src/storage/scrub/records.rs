//! Verifies RocksDB's write-ahead files and manifests. RocksDB reads them only when it opens a
//! database, and then ignores everything after a damaged record of a write-ahead file.
//!
//! Both have the format of RocksDB's `db/log_format.h`: blocks of 32 KiB, filled with records that
//! never cross a block's end. A record has a masked CRC-32C (4 bytes), a length (2 bytes), a type
//! (1 byte) and a payload. The CRC covers the type and the payload.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use crc_fast::CrcAlgorithm;

use super::{Pace, corrupt, read, read_whole};
use crate::storage::data_dir::entries;
use crate::storage::{StorageError, io_error};

const BLOCK_BYTES: usize = 32 << 10;
const HEADER_BYTES: usize = 7;
/// RocksDB rotates a CRC and adds this number before it stores the CRC.
const MASK_DELTA: u32 = 0xa282_ead8;

/// Verifies the file `CURRENT` of the database in `folder`, and the manifest that it names.
pub(super) fn verify_manifest(folder: &Path, pace: &mut Pace) -> Result<(), StorageError> {
    let current = folder.join("CURRENT");
    let content = read_whole(&current, pace)?;
    let name = str::from_utf8(&content).ok().and_then(|text| text.strip_suffix('\n'));
    let is_manifest = |name: &&str| {
        name.strip_prefix("MANIFEST-").is_some_and(|number| number.parse::<u64>().is_ok())
    };
    match name.filter(is_manifest) {
        Some(name) => verify_file(&folder.join(name), pace),
        None => Err(corrupt(&current, "the file's content has changed")),
    }
}

/// Lists the write-ahead files of the open database in `folder`, which always has at least one.
pub(super) fn write_ahead_files(folder: &Path) -> Result<Vec<PathBuf>, StorageError> {
    let mut paths: Vec<_> = entries(folder)?.iter().map(std::fs::DirEntry::path).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "log"));
    paths.sort();
    if paths.is_empty() {
        return Err(io_error("read", &folder.join("*.log"), ErrorKind::NotFound.into()));
    }
    Ok(paths)
}

/// Verifies all write-ahead files of the open database in `folder`.
pub(super) fn verify_write_ahead_files(folder: &Path, pace: &mut Pace) -> Result<(), StorageError> {
    write_ahead_files(folder)?.iter().try_for_each(|path| match verify_file(path, pace) {
        // RocksDB deletes a write-ahead file once its records are in tables.
        Err(StorageError::Io { error, .. }) if error.kind() == ErrorKind::NotFound => Ok(()),
        verified => verified,
    })
}

fn verify_file(path: &Path, pace: &mut Pace) -> Result<(), StorageError> {
    let (mut unchecked, mut offset, mut first_fault) = (Vec::new(), 0, None);
    let length = read(path, pace, |piece| {
        unchecked.extend_from_slice(piece);
        let (blocks, _) = unchecked.as_chunks::<BLOCK_BYTES>();
        for block in blocks {
            first_fault = first_fault.or_else(|| Some(offset + find_fault(block)?));
            offset += BLOCK_BYTES;
        }
        unchecked.drain(..blocks.len() * BLOCK_BYTES);
    })?;
    let why = match (first_fault, find_fault(&unchecked)) {
        (None, None) => return Ok(()),
        (Some(offset), _) => format!("the checksum at offset {offset} is wrong"),
        (None, Some(at)) if split_record(&unchecked[at..]).is_some() => {
            let offset = offset + at;
            format!("the checksum at offset {offset} is wrong")
        }
        // The record may be just being written. The file's length then differs at the next attempt,
        // so that the failure does not count as repeated.
        (None, Some(_)) => format!("the last record ends after the file's {length} bytes"),
    };
    Err(corrupt(path, why))
}

/// Returns the offset of the first record in a block that is incomplete or has a wrong checksum.
fn find_fault(block: &[u8]) -> Option<usize> {
    let mut at = 0;
    // The end of a block is padded if it has no room for another header.
    while at < block.len() && at + HEADER_BYTES <= BLOCK_BYTES {
        let Some((stored, covered)) = split_record(&block[at..]) else { return Some(at) };
        let crc = crc_fast::checksum(CrcAlgorithm::Crc32Iscsi, covered);
        if u64::from(stored.wrapping_sub(MASK_DELTA).rotate_left(15)) != crc {
            return Some(at);
        }
        at += HEADER_BYTES - 1 + covered.len();
    }
    None
}

/// Returns the stored checksum of the record at the start of `bytes`, and the bytes that it covers.
/// Returns `None` if the record is incomplete.
fn split_record(bytes: &[u8]) -> Option<(u32, &[u8])> {
    let (checksum, rest) = bytes.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    Some((u32::from_le_bytes(*checksum), rest.get(..=usize::from(u16::from_le_bytes(*length)))?))
}
