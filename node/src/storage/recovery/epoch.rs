//! Stores a data folder's recovery epoch, in the form of the signed statement that began the epoch.
//!
//! The statement has its own file, because it is needed before the ledger is read. A missing file
//! means epoch 0. A second file has the statement that has stopped this node, or the statement with
//! which operators have chosen this node's ledger.
//!
//! Each file starts with the SHA-256 of its remaining bytes, which are an encoded
//! `registry.v1.SignedDocument`. The text form of an epoch is its number and the SHA-256 of its
//! plan: `0`, or for example `1:` followed by 64 hexadecimal digits.

use std::fmt;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::str::FromStr;

use prost::Message as _;
use registry_proto::registry::{
    BookedThrough, EpochStatement, Evidence, RecoveryPlan, SignedDocument,
};
use sha2::{Digest as _, Sha256};

use crate::storage::data_dir::remove_if_present;
use crate::storage::{StorageError, io_error};

pub(in crate::storage) const OWN: &str = "recovery.epoch";
pub(in crate::storage) const LATER: &str = "recovery.later";
const CHECK_BYTES: usize = 32;
/// Format version of the recovery epoch statements that this release writes and reads.
pub(crate) const FORMAT: u32 = 1;

/// Identifies a recovery epoch. The number alone is not enough, because two independently planned
/// recoveries can have the same number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct EpochId {
    /// The epoch number. It is 0 before the first recovery.
    pub(crate) number: u64,
    /// The SHA-256 of the recovery plan, or zeros for epoch 0.
    pub(crate) plan_sha256: [u8; 32],
}

impl fmt::Display for EpochId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.number)?;
        match self.number {
            0 => Ok(()),
            _ => write!(f, ":{}", registry_core::ids::hex(&self.plan_sha256)),
        }
    }
}

impl FromStr for EpochId {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        if text == "0" {
            return Ok(Self::default());
        }
        let (number, plan) = text.split_once(':').ok_or(())?;
        let number = number.parse().map_err(|_| ())?;
        let plan = registry_core::ids::unhex(plan).ok_or(())?;
        Ok(Self { number, plan_sha256: plan.try_into().map_err(|_| ())? })
    }
}

/// The facts about a ledger that decide whether it continues after a split.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    /// Whether the ledger has recorded the recovery that began its epoch.
    pub(crate) is_recorded: bool,
    /// The recovery epoch and the log index after which the ledger has no booking.
    pub(crate) booked_through: (u64, u64),
    /// Whether the ledger can commit without the nodes of the other ledger.
    pub(crate) is_independent: bool,
}

impl Standing {
    /// Returns the standing of a ledger that counts as having bookings in its own epoch.
    pub(crate) fn used(epoch: u64) -> Self {
        Self { is_recorded: true, booked_through: (epoch, u64::MAX), is_independent: false }
    }
}

/// A recovery epoch, with the signed statement in which a survivor declared that the epoch began.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RecoveryEpochRecord {
    pub(crate) id: EpochId,
    pub(crate) plan: RecoveryPlan,
    pub(crate) approved_by: Vec<String>,
    /// The format version of the statement that begins the recovery epoch.
    pub(crate) format: u32,
    /// The signing node's record of the log entries that were acknowledged before the recovery.
    pub(crate) evidence: Option<Evidence>,
    /// The id of the node that signed the recovery epoch's statement, as the statement itself
    /// claims.
    pub(crate) said_by: u64,
    /// The ledger's standing when the statement was signed.
    pub(crate) standing: Standing,
    /// Counts the operators' choices between the ledgers of a split, up to the last choice of this
    /// epoch's ledger.
    pub(crate) choice: u32,
    pub(crate) chosen_by: Vec<String>,
    /// The ledger against which that choice was made.
    pub(crate) overruled: Option<EpochId>,
    /// The signed document, with purpose "recovery-epoch" and an `EpochStatement` as content.
    pub(crate) document: SignedDocument,
}

impl RecoveryEpochRecord {
    /// Decodes a document without verifying its signature.
    pub(crate) fn of(document: SignedDocument) -> Result<Self, String> {
        let statement = EpochStatement::decode(&document.content[..]).map_err(|e| e.to_string())?;
        let plan = RecoveryPlan::decode(&statement.plan[..]).map_err(|e| e.to_string())?;
        let id = match plan.recovery_epoch {
            0 => EpochId::default(),
            number => EpochId { number, plan_sha256: Sha256::digest(&statement.plan).into() },
        };
        let EpochStatement {
            format,
            node_id: said_by,
            approved_by,
            recorded,
            evidence,
            booked_through,
            is_independent,
            choice,
            chosen_by,
            overruled,
            ..
        } = statement;
        let booked_through = booked_through.map(|it| (it.recovery_epoch, it.log_index));
        let booked_through = booked_through.unwrap_or(Standing::used(id.number).booked_through);
        let standing = Standing { is_recorded: recorded, booked_through, is_independent };
        Ok(Self {
            id,
            plan,
            approved_by,
            format,
            evidence,
            said_by,
            standing,
            choice,
            chosen_by,
            overruled: overruled.parse().ok(),
            document,
        })
    }

    /// Returns the statement's content.
    pub(crate) fn statement(&self) -> EpochStatement {
        let (recovery_epoch, log_index) = self.standing.booked_through;
        EpochStatement {
            format: self.format,
            node_id: self.said_by,
            plan: self.plan.encode_to_vec().into(),
            approved_by: self.approved_by.clone(),
            recorded: self.standing.is_recorded,
            evidence: self.evidence.clone(),
            booked_through: Some(BookedThrough { recovery_epoch, log_index }),
            is_independent: self.standing.is_independent,
            choice: self.choice,
            chosen_by: self.chosen_by.clone(),
            overruled: self.overruled.map(|id| id.to_string()).unwrap_or_default(),
        }
    }

    /// Returns whether the recovery plan lists `node_id` as a survivor.
    pub(crate) fn names(&self, node_id: u64) -> bool {
        self.plan.survivors.iter().any(|survivor| survivor.node_id == node_id)
    }
}

/// Reads the signed statement that began this data folder's recovery epoch. Returns `None` in
/// epoch 0.
pub(crate) fn read(folder: &Path) -> Result<Option<RecoveryEpochRecord>, StorageError> {
    read_file(folder, OWN)
}

/// Moves the data folder into a new epoch, and forgets the statement that had stopped the node.
pub(crate) fn enter(folder: &Path, begun: &RecoveryEpochRecord) -> Result<(), StorageError> {
    write(folder, begun)?;
    remove_if_present(&folder.join(LATER))
}

/// Durably stores the signed statement that began this data folder's recovery epoch.
pub(crate) fn write(folder: &Path, begun: &RecoveryEpochRecord) -> Result<(), StorageError> {
    write_file(folder, OWN, begun)
}

/// Reads the signed statement of a newer recovery epoch that other nodes began without this node.
pub(crate) fn read_later(folder: &Path) -> Result<Option<RecoveryEpochRecord>, StorageError> {
    read_file(folder, LATER)
}

/// Durably stores the signed statement of a newer recovery epoch that other nodes began.
pub(crate) fn write_later(folder: &Path, begun: &RecoveryEpochRecord) -> Result<(), StorageError> {
    write_file(folder, LATER, begun)
}

fn read_file(folder: &Path, name: &str) -> Result<Option<RecoveryEpochRecord>, StorageError> {
    let path = folder.join(name);
    match fs::read(&path) {
        Ok(bytes) => decode_file(&bytes, &path).map(Some),
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
        Err(e) => Err(io_error("read", &path, e)),
    }
}

/// Verifies and decodes the content of the file at `path`.
pub(in crate::storage) fn decode_file(
    bytes: &[u8],
    path: &Path,
) -> Result<RecoveryEpochRecord, StorageError> {
    let corrupt = |why: String| StorageError::Corrupt { what: path.display().to_string(), why };
    let checked = bytes.split_at_checked(CHECK_BYTES);
    let (check, document) = checked.ok_or_else(|| corrupt("the file is truncated".to_owned()))?;
    if Sha256::digest(document)[..] != *check {
        return Err(corrupt("the file's checksum is wrong".to_owned()));
    }
    let document = SignedDocument::decode(document).map_err(|e| corrupt(e.to_string()))?;
    let begun = RecoveryEpochRecord::of(document).map_err(corrupt)?;
    if begun.format != FORMAT {
        let (what, found) = (path.display().to_string(), begun.format.to_string());
        return Err(StorageError::OtherFormat { what, found, reads: FORMAT });
    }
    Ok(begun)
}

fn write_file(folder: &Path, name: &str, begun: &RecoveryEpochRecord) -> Result<(), StorageError> {
    let (path, document) = (folder.join(name), begun.document.encode_to_vec());
    let content = [&Sha256::digest(&document)[..], &document[..]].concat();
    registry_core::folder::replace_file(&path, &content).map_err(|e| io_error("write", &path, e))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn begun() -> RecoveryEpochRecord {
        of_format(FORMAT)
    }

    fn of_format(format: u32) -> RecoveryEpochRecord {
        let plan = RecoveryPlan { recovery_epoch: 3, ..RecoveryPlan::default() };
        let plan = plan.encode_to_vec().into();
        let statement = EpochStatement { format, plan, ..EpochStatement::default() };
        let content = statement.encode_to_vec().into();
        RecoveryEpochRecord::of(SignedDocument { content, ..SignedDocument::default() })
            .expect("a statement")
    }

    #[test]
    fn an_epoch_is_what_was_written_or_a_fault() {
        let folder = tempfile::tempdir().expect("temporary folder");
        assert_eq!(read(folder.path()).expect("no file"), None);
        write(folder.path(), &begun()).expect("written");
        assert_eq!(read(folder.path()).expect("whole"), Some(begun()));
        assert_eq!(read_later(folder.path()).expect("another file"), None);
        let path = folder.path().join(OWN);
        let mut bytes = fs::read(&path).expect("the file");
        for place in 0..bytes.len() {
            bytes[place] ^= 1;
            fs::write(&path, &bytes).expect("altered");
            assert!(read(folder.path()).is_err(), "byte {place}");
            bytes[place] ^= 1;
        }
        fs::write(&path, &bytes[..7]).expect("cut");
        assert!(read(folder.path()).is_err());
        write(folder.path(), &of_format(2)).expect("written");
        let later = read(folder.path()).expect_err("of a later version");
        assert!(matches!(later, StorageError::OtherFormat { .. }), "{later}");
    }

    #[test]
    fn an_epoch_is_known_by_its_number_and_its_plan() {
        let id = begun().id;
        for id in [EpochId::default(), id] {
            assert_eq!(id.to_string().parse(), Ok(id));
        }
        let other = EpochId { plan_sha256: [7; 32], ..id };
        assert_ne!(other.to_string(), id.to_string(), "the same number");
        for text in ["", "1", "0:", "x:00", "3:abcd", "-1"] {
            assert!(text.parse::<EpochId>().is_err(), "{text:?}");
        }
    }
}
