//! Reads an exported journal and audits it without a registry.

use std::io::{self, Read, Seek, SeekFrom};

use registry_wording::text;
use sha2::{Digest as _, Sha256};

use super::bytes::{DecodeError, Reader};
use super::checkpoint::Checkpoint;
use super::event::Event;
use super::trade::{TradeLine, TradeRange};
use crate::auditor::{AuditCounts, Auditor};
use crate::finding::{AuditError, CheckResult, same, same_hash};
use crate::settlement::originals::Originals;

/// The first bytes of an export file.
pub(crate) const MAGIC: &[u8] = b"registry.v1.journal\0";
/// The format version, which follows the magic bytes.
pub(crate) const FORMAT: u8 = 1;
/// Tag of a record with an event's canonical bytes.
pub(crate) const EVENT: u8 = b'E';
/// Tag of a record with the trades that the preceding event refers to.
pub(crate) const TRADES: u8 = b'T';
/// Tag of the record with the node's description of its journal.
pub(crate) const STATEMENT: u8 = b'J';
/// Tag of the final record, which holds the hash of all preceding bytes.
pub(crate) const SHA256: u8 = b'S';
/// Upper bound on a record's length. No valid record reaches it.
const LONGEST_RECORD_BYTES: u32 = 256 << 20;
/// Size of a record's header: the tag and the length.
const RECORD_HEAD_BYTES: usize = 5;

/// A node's description of its journal at the time of the export.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Statement {
    /// Number of events.
    pub event_count: u64,
    /// Root of the Merkle tree over the events.
    pub root_sha256: [u8; 32],
    /// The node's Raft log index at the time of the export.
    pub log_index: u64,
    /// The ledger time at `log_index`, in milliseconds since 1970.
    pub ledger_time_ms: i64,
}

impl Statement {
    /// Returns the audit checkpoint to store elsewhere. Later journals must be consistent with it.
    #[must_use]
    pub fn checkpoint(&self) -> Checkpoint {
        Checkpoint { event_count: self.event_count, root_sha256: self.root_sha256 }
    }

    pub(crate) fn to_bytes(self) -> Vec<u8> {
        let mut bytes = self.event_count.to_be_bytes().to_vec();
        bytes.extend(self.root_sha256);
        bytes.extend(self.log_index.to_be_bytes());
        bytes.extend(self.ledger_time_ms.to_be_bytes());
        bytes
    }

    fn from_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut from = Reader::new(bytes);
        let statement = Self {
            event_count: u64::from_be_bytes(from.read()?),
            root_sha256: from.read()?,
            log_index: u64::from_be_bytes(from.read()?),
            ledger_time_ms: i64::from_be_bytes(from.read()?),
        };
        from.finish()?;
        Ok(statement)
    }
}

/// The result of a successful audit of an exported journal.
#[derive(Clone, Debug)]
pub struct FileReport {
    /// Counts of the items checked.
    pub counts: AuditCounts,
    /// The node's description of its journal. The audit found that its event count and Merkle root
    /// match the file's events.
    pub statement: Statement,
    /// The hash at the end of the file.
    pub sha256: [u8; 32],
}

/// Audits an exported journal.
///
/// Checks that:
///
/// - the file is intact;
/// - every event is valid;
/// - the event count and Merkle root are those that the node reported at the export;
/// - the journal is consistent with `checkpoint`, if one is given.
///
/// # Errors
/// - [`AuditError::Broken`] with the first violation found.
/// - [`AuditError::OtherRoot`] if only the checkpoint does not match.
/// - [`AuditError::Damaged`] if the file was truncated or modified.
pub fn audit_file(
    file: impl Read + Seek,
    checkpoint: Option<Checkpoint>,
) -> Result<FileReport, AuditError> {
    audit_file_with_books(file, checkpoint).map(|(report, _)| report)
}

/// Audits an exported journal like [`audit_file`], and also returns the auditor with its books.
///
/// # Errors
/// The errors of [`audit_file`].
pub fn audit_file_with_books(
    mut file: impl Read + Seek,
    checkpoint: Option<Checkpoint>,
) -> Result<(FileReport, Auditor), AuditError> {
    file.seek(SeekFrom::Start(0))?;
    let (originals, sha256) = whole(&mut file)?;
    file.seek(SeekFrom::Start(0))?;
    let mut records = Records::new(&mut file)?;
    let mut auditor = Auditor::expecting(checkpoint);
    loop {
        let (tag, content) = records.next()?;
        match tag {
            EVENT => {
                let event = auditor.read(&content)?;
                let trades = match event.trades_named() {
                    Some(range) => trades(&mut records, range, &originals)?,
                    None => Vec::new(),
                };
                auditor.take(&content, &event, &trades)?;
            }
            STATEMENT => {
                let statement = Statement::from_bytes(&content).map_err(damaged)?;
                let compared = compare(&auditor, &statement);
                compared.map_err(|wrong| wrong.at(auditor.event_count(), "the last"))?;
                auditor.check_checkpoint()?;
                let counts = auditor.counts().clone();
                return Ok((FileReport { counts, statement, sha256 }, auditor));
            }
            _ => return Err(AuditError::Damaged(text!("unexpected record with tag {tag}"))),
        }
    }
}

fn compare(auditor: &Auditor, statement: &Statement) -> CheckResult {
    same(
        "number of events, compared with the node's count at the export",
        statement.event_count,
        auditor.event_count(),
    )?;
    same_hash(
        "Merkle root, compared with the node's root at the export",
        &statement.root_sha256,
        &auditor.root(),
    )?;
    auditor.check_complete()
}

/// Reads the record of an event's trades, and restores them to their form at acceptance.
fn trades<R: Read>(
    records: &mut Records<R>,
    range: TradeRange,
    originals: &Originals,
) -> Result<Vec<TradeLine>, AuditError> {
    let (tag, content) = records.next()?;
    if tag != TRADES {
        return Err(AuditError::Damaged(text!(
            "the trades of {} are missing after their event",
            range.date
        )));
    }
    let mut from = Reader::new(&content);
    let (date, first) = (from.read().map_err(damaged)?, from.read().map_err(damaged)?);
    let count = u64::from_be_bytes(from.read().map_err(damaged)?);
    if (date, u64::from_be_bytes(first)) != (range.date, range.first) {
        return Err(AuditError::Damaged(text!("the trades do not match {range:?}")));
    }
    let trades: Result<Vec<TradeLine>, DecodeError> = (0..count).map(|_| from.read()).collect();
    let mut trades = trades.map_err(damaged)?;
    from.finish().map_err(damaged)?;
    originals.restore(range, &mut trades);
    Ok(trades)
}

fn damaged(error: DecodeError) -> AuditError {
    AuditError::Damaged(text!(
        "a record cannot be decoded as the type that its tag states: {error}"
    ))
}

/// Reads the whole file to verify its hash and to collect the originals of amended trades.
fn whole(file: &mut impl Read) -> Result<(Originals, [u8; 32]), AuditError> {
    let mut records = Records::new(file)?;
    let mut originals = Originals::default();
    loop {
        let before = records.sha256.clone();
        let (tag, content) = records.next()?;
        if tag == EVENT {
            // An event that cannot be decoded is reported later, by the audit pass.
            Event::from_bytes(&content).iter().for_each(|event| originals.note(event));
        }
        if tag == SHA256 {
            let sha256: [u8; 32] = before.finalize().into();
            if content != sha256 {
                return Err(AuditError::Damaged(
                    "the file's SHA-256 does not match its content".to_owned(),
                ));
            }
            if records.file.read(&mut [0])? != 0 {
                return Err(AuditError::Damaged("extra bytes follow the last record".to_owned()));
            }
            return Ok((originals, sha256));
        }
    }
}

/// Reads the records of an export file in order, and hashes them.
struct Records<R> {
    file: R,
    sha256: Sha256,
}

impl<R: Read> Records<R> {
    fn new(file: R) -> Result<Self, AuditError> {
        let mut records = Self { file, sha256: Sha256::new() };
        let head = records.bytes(MAGIC.len() + 1)?;
        match head.strip_prefix(MAGIC) {
            Some([FORMAT]) => Ok(records),
            Some([format, ..]) => Err(AuditError::Damaged(text!("format {format} is unknown"))),
            _ => Err(AuditError::Damaged("the file is not an exported journal".to_owned())),
        }
    }

    fn next(&mut self) -> Result<(u8, Vec<u8>), AuditError> {
        let head = self.bytes(RECORD_HEAD_BYTES)?;
        let length = u32::from_be_bytes([head[1], head[2], head[3], head[4]]);
        if length > LONGEST_RECORD_BYTES {
            return Err(AuditError::Damaged(text!("a record of {length} bytes is too long")));
        }
        Ok((head[0], self.bytes(usize::try_from(length).unwrap_or(usize::MAX))?))
    }

    fn bytes(&mut self, count: usize) -> Result<Vec<u8>, AuditError> {
        let mut bytes = vec![0; count];
        self.file.read_exact(&mut bytes).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => {
                AuditError::Damaged("the file ends too early".to_owned())
            }
            _ => AuditError::File(error),
        })?;
        self.sha256.update(&bytes);
        Ok(bytes)
    }
}
