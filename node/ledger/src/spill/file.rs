//! The spill file and the encoding of its entries.
//!
//! The file is a sequence of frames. A frame is an entry's stored form, followed by the first bytes
//! of the hash of the entry's key and stored form. The hash detects a corrupt frame, and also the
//! frame of another entry.

use std::fmt;
use std::sync::{Mutex, PoisonError};

use super::Evictable;
use crate::collections::digest::{Hex, record_hash};
use crate::encoding::codec::{CorruptRecord, Problem, Reader, Writer};

/// Length of the hash at the end of a frame.
const CHECKSUM_BYTES: usize = 16;

/// An append-only file that holds evicted entries. It need not survive the process.
pub trait SpillFile: fmt::Debug + Send + Sync {
    /// Appends `bytes` and returns their offset. Returns `None` if they could not be written, for
    /// example because the disk is full.
    fn append(&self, bytes: &[u8]) -> Option<u64>;

    /// Fills `bytes` from the file, starting at `offset`.
    ///
    /// # Errors
    /// Fails if the bytes cannot be read.
    fn read(&self, offset: u64, bytes: &mut [u8]) -> Result<(), String>;
}

/// An in-memory file.
impl SpillFile for Mutex<Vec<u8>> {
    fn append(&self, bytes: &[u8]) -> Option<u64> {
        let mut file = self.lock().unwrap_or_else(PoisonError::into_inner);
        let offset = u64::try_from(file.len()).ok()?;
        file.extend_from_slice(bytes);
        Some(offset)
    }

    fn read(&self, offset: u64, bytes: &mut [u8]) -> Result<(), String> {
        let file = self.lock().unwrap_or_else(PoisonError::into_inner);
        let rest = usize::try_from(offset).ok().and_then(|offset| file.get(offset..));
        bytes.copy_from_slice(Reader::new(rest.unwrap_or_default()).take(bytes.len())?);
        Ok(())
    }
}

/// The location of a frame, with its offset in the high 48 bits and its length in the low 16 bits.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Location(u64);

impl Location {
    /// Returns `None` if the offset or the length is too large.
    fn new(offset: u64, length: usize) -> Option<Self> {
        Some(Self(offset.checked_mul(1 << 16)? | u64::from(u16::try_from(length).ok()?)))
    }

    fn offset(self) -> u64 {
        self.0 >> 16
    }

    fn length(self) -> usize {
        usize::from((self.0 & 0xffff) as u16)
    }
}

/// Appends entries in one write, and returns the written entries with their locations.
pub(super) fn append<T: Evictable>(file: &dyn SpillFile, entries: Vec<T>) -> Vec<(T, Location)> {
    if entries.is_empty() {
        return Vec::new();
    }
    let (mut bytes, mut value) = (Writer::new(), Writer::new());
    let mut frames = Vec::with_capacity(entries.len());
    for entry in entries {
        value.clear();
        entry.write(&mut value);
        let start = bytes.as_slice().len();
        bytes.raw(value.as_slice());
        bytes.raw(&record_hash(&T::key(entry.number()), value.as_slice())[..CHECKSUM_BYTES]);
        frames.push((entry, start..bytes.as_slice().len()));
    }
    let Some(first) = file.append(bytes.as_slice()) else { return Vec::new() };
    let located = frames.into_iter().filter_map(|(entry, frame)| {
        let offset = first.checked_add(u64::try_from(frame.start).ok()?)?;
        Some((entry, Location::new(offset, frame.len())?))
    });
    located.collect()
}

/// Reads and verifies the entry with this number.
pub(super) fn read<T: Evictable>(
    file: &dyn SpillFile,
    number: u64,
    location: Location,
) -> Result<T, CorruptRecord> {
    let key = T::key(number);
    let read = || -> Result<T, Problem> {
        let mut frame = vec![0; location.length()];
        file.read(location.offset(), &mut frame)?;
        let (value, checksum) = frame.split_at(frame.len().saturating_sub(CHECKSUM_BYTES));
        if *checksum != record_hash(&key, value)[..CHECKSUM_BYTES] {
            return Err("the copy that was read back has a wrong checksum".to_owned());
        }
        let mut reader = Reader::new(value);
        let entry = T::read(&mut reader)?;
        reader.finish()?;
        Ok(entry)
    };
    read().map_err(|problem| CorruptRecord { key: Hex(&key).to_string(), problem })
}
