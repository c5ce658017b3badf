//! Format of one archive file (a segment): a header followed by records.
//!
//! A released format cannot change. It is encoded by hand, because the `binrw` 0.15
//! library would add four crates to save only 12 lines. Even with `binrw`, this code would have to
//! distinguish a truncated file from a corrupt file.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use prost::Message as _;
use registry_proto::peer;
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use super::reader::EntryId;
use crate::backup::{BackupError, NOT_A_SEGMENT, broken, failed, is_stray};

const MAGIC: &[u8; 20] = b"registry.v1.archive\0";
const FORMAT: u8 = 1;
/// The format of a header that has a failover id.
const FORMAT_WITH_FAILOVER: u8 = 2;
/// Suffix of a segment's file name. The rest of the name is the index of its first entry.
pub(super) const SUFFIX: &str = ".segment";
/// File name suffix of a segment whose header is not yet durable.
pub(super) const UNFINISHED: &str = ".segment.new";
/// Upper bound on the size of an entry. A larger length means corruption.
const LONGEST_ENTRY_BYTES: u32 = 256 << 20;
/// Upper bound on the length of a cluster id. A larger length means corruption.
const LONGEST_NAME_BYTES: u32 = 1 << 10;

/// The header of a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Head {
    pub(super) cluster_id: String,
    pub(super) recovery_epoch: u64,
    /// The id of the failover that began the epoch, or 0 if there is none or it is unknown.
    pub(super) failover_id: u64,
    pub(super) first_index: u64,
    /// Chained hash of all records in earlier segments.
    pub(super) chain: [u8; 32],
}

impl Head {
    /// Builds the header of an archive's first segment.
    pub(super) fn first(
        cluster_id: &str,
        recovery_epoch: u64,
        failover_id: u64,
        first_index: u64,
    ) -> Self {
        let cluster_id = cluster_id.to_owned();
        let head = Self { cluster_id, recovery_epoch, failover_id, first_index, chain: [0; 32] };
        Self { chain: Sha256::digest([&MAGIC[..], &head.position()].concat()).into(), ..head }
    }

    /// Encodes the fields that say where the segment begins, and in which ledger.
    fn position(&self) -> Vec<u8> {
        let mut bytes = length(self.cluster_id.len()).to_vec();
        bytes.extend(self.cluster_id.as_bytes());
        bytes.extend(self.recovery_epoch.to_be_bytes());
        if self.failover_id != 0 {
            bytes.extend(self.failover_id.to_be_bytes());
        }
        bytes.extend(self.first_index.to_be_bytes());
        bytes
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let format = if self.failover_id == 0 { FORMAT } else { FORMAT_WITH_FAILOVER };
        [&MAGIC[..], &[format], &self.position(), &self.chain].concat()
    }

    pub(super) fn read(from: &mut impl Read, path: &Path) -> Result<Self, BackupError> {
        let mut magic = [0; MAGIC.len() + 1];
        let head = |e: io::Error| short(path, "the segment header", e);
        from.read_exact(&mut magic).map_err(head)?;
        let has_failover = match magic.strip_prefix(MAGIC) {
            Some([FORMAT]) => false,
            Some([FORMAT_WITH_FAILOVER]) => true,
            Some([found, ..]) => {
                let (found, reads) = (u32::from(*found), u32::from(FORMAT_WITH_FAILOVER));
                return Err(BackupError::OtherFormat { path: path.to_owned(), found, reads });
            }
            _ => return Err(broken(path, "the file is not an archive segment")),
        };
        let name_bytes = u32::from_be_bytes(array(from).map_err(head)?);
        if name_bytes > LONGEST_NAME_BYTES {
            return Err(broken(path, text!("invalid cluster id length of {name_bytes} bytes")));
        }
        let mut name = vec![0; name_bytes as usize];
        from.read_exact(&mut name).map_err(head)?;
        let cluster_id = String::from_utf8(name)
            .map_err(|_| broken(path, "the cluster id in the segment header is not valid UTF-8"))?;
        Ok(Self {
            cluster_id,
            recovery_epoch: u64::from_be_bytes(array(from).map_err(head)?),
            failover_id: match has_failover {
                true => u64::from_be_bytes(array(from).map_err(head)?),
                false => 0,
            },
            first_index: u64::from_be_bytes(array(from).map_err(head)?),
            chain: array(from).map_err(head)?,
        })
    }

    /// Returns the encoded length of the header.
    pub(super) fn length_bytes(&self) -> u64 {
        self.to_bytes().len() as u64
    }
}

/// Returns whether a record only appears truncated because one bit of its length field has flipped.
/// Such a record is corrupt, and must not be treated as an interrupted write.
#[must_use]
pub fn has_rotted_length(chain: &[u8; 32], length: u32, told: &[u8], rest: &[u8]) -> bool {
    let lengths = (0..u32::BITS).map(|bit| (length ^ (1 << bit)) as usize);
    let mut whole = lengths.filter_map(|length| rest.get(..length));
    whole.any(|entry| chained(chain, entry) == told)
}

/// Returns the chained hash after appending `entry`.
#[must_use]
pub fn chained(chain: &[u8; 32], entry: &[u8]) -> [u8; 32] {
    let mut hash = Sha256::new();
    hash.update(chain);
    hash.update(length(entry.len()));
    hash.update(entry);
    hash.finalize().into()
}

/// Encodes a record: length, chained hash and entry.
pub(super) fn record(chain: &[u8; 32], entry: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(entry.len() + RECORD_HEAD_BYTES);
    bytes.extend(length(entry.len()));
    bytes.extend(chain);
    bytes.extend(entry);
    bytes
}

/// Size of a record's header: the length and the chained hash.
pub(super) const RECORD_HEAD_BYTES: usize = 4 + 32;

/// Result of reading the next record of a segment.
pub(super) enum Next {
    Entry(Vec<u8>, [u8; 32]),
    End,
    /// The file ends inside a record, or contains only zeros from there on.
    Cut,
    /// The record does not match its hash.
    Changed,
}

/// Reads the next record and verifies it against the chained hash `before`.
pub(super) fn next(
    from: &mut impl Read,
    before: &[u8; 32],
    path: &Path,
) -> Result<Next, BackupError> {
    let mut head = [0; RECORD_HEAD_BYTES];
    match fill(from, &mut head).map_err(failed("read", path))? {
        0 => return Ok(Next::End),
        RECORD_HEAD_BYTES => {}
        _ => return Ok(Next::Cut),
    }
    let (length, chain) = head.split_at(4);
    let length = u32::from_be_bytes(length.try_into().unwrap_or_default());
    if length > LONGEST_ENTRY_BYTES {
        return Err(broken(path, text!("invalid record length of {length} bytes")));
    }
    let mut entry = vec![0; length as usize];
    let read = fill(from, &mut entry).map_err(failed("read", path))?;
    if read < entry.len() {
        if has_rotted_length(before, length, chain, &entry[..read]) {
            return Err(broken(path, "a record's length field is corrupt"));
        }
        return Ok(Next::Cut);
    }
    let expected = chained(before, &entry);
    if expected == chain {
        return Ok(Next::Entry(entry, expected));
    }
    match ends_unwritten([chain, &entry], from).map_err(failed("read", path))? {
        true => Ok(Next::Cut),
        false => Ok(Next::Changed),
    }
}

/// Minimum number of zero bytes at the end of a file that indicate an unfinished write. Fewer zeros
/// can be the end of a valid record.
const UNWRITTEN_BYTES: usize = 8;

/// Returns whether the file contains only zeros from some point in this record to its end.
///
/// After a power failure, a file's new size may have been persisted without its new content.
///
/// # Errors
/// Fails if the rest of the file cannot be read.
pub fn ends_unwritten(record: [&[u8]; 2], rest: &mut impl Read) -> io::Result<bool> {
    let written = record.into_iter().flatten().rev();
    let mut zeros = written.take_while(|byte| **byte == 0).count();
    let mut buffer = [0; 8192];
    loop {
        match fill(rest, &mut buffer)? {
            0 => return Ok(zeros >= UNWRITTEN_BYTES),
            read if buffer[..read].iter().any(|byte| *byte != 0) => return Ok(false),
            read => zeros += read,
        }
    }
}

pub(super) fn changed(path: &Path, index: u64) -> BackupError {
    broken(path, text!("the record of entry {index} does not match its hash"))
}

/// Decodes an entry and returns its index, term and leader.
pub(super) fn entry_id(entry: &[u8], path: &Path) -> Result<EntryId, BackupError> {
    let entry = peer::Entry::decode(entry).map_err(|e| broken(path, e.to_string()))?;
    let id = entry.log_id.zip(entry.payload).map(|(id, _)| id);
    let placed = id.and_then(|id| Some((id.leader_id?, id.index)));
    let (leader, index) =
        placed.ok_or_else(|| broken(path, "a record is not a valid log entry"))?;
    Ok(EntryId { index, term: leader.term, leader_node_id: leader.node_id })
}

/// The contents of an archive's folder, without stray files and unfinished segments.
pub(super) struct Listing {
    /// The segments in order, each with the index in its name.
    pub(super) segments: Vec<(u64, PathBuf)>,
    unknown_file: Option<PathBuf>,
}

impl Listing {
    pub(super) fn read(folder: &Path) -> Result<Self, BackupError> {
        let (mut segments, mut unknown_file) = (Vec::new(), None);
        for item in fs::read_dir(folder).map_err(failed("list", folder))? {
            let path = item.map_err(failed("list", folder))?.path();
            let file_name = path.file_name().unwrap_or_default();
            let name = file_name.to_string_lossy();
            let index = name.strip_suffix(SUFFIX).filter(|digits| digits.len() == 20);
            match index.and_then(|digits| digits.parse().ok()) {
                Some(index) => segments.push((index, path.clone())),
                None if name.ends_with(UNFINISHED) || is_stray(file_name) => {}
                None => unknown_file = Some(path.clone()),
            }
        }
        segments.sort_unstable();
        Ok(Self { segments, unknown_file })
    }
}

/// Lists the segments of an archive in order, and refuses a folder with an unknown file.
pub(super) fn list(folder: &Path) -> Result<Vec<(u64, PathBuf)>, BackupError> {
    let Listing { segments, unknown_file } = Listing::read(folder)?;
    unknown_file.map_or(Ok(segments), |path| Err(broken(&path, NOT_A_SEGMENT)))
}

pub(super) fn path_of(folder: &Path, first_index: u64, suffix: &str) -> PathBuf {
    folder.join(format!("{first_index:020}{suffix}"))
}

fn length(bytes: usize) -> [u8; 4] {
    u32::try_from(bytes).unwrap_or(u32::MAX).to_be_bytes()
}

fn array<const N: usize>(from: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    from.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// Reads until the buffer is full or the file ends.
fn fill(from: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match from.read(&mut buffer[filled..]) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(e) => return Err(e),
        }
    }
    Ok(filled)
}

fn short(path: &Path, what: &str, error: io::Error) -> BackupError {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => {
            broken(path, text!("the file ends in the middle of {what}"))
        }
        _ => failed("read", path)(error),
    }
}
