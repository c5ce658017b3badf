//! The recovery epoch that a data folder is in, with the signed statement of what
//! began it: a file of its own, because it is needed before anything of the ledger
//! is read. No file is epoch 0. Beside it, in a folder that others went on without,
//! lies the statement of the epoch that they began.
//!
//! Either file is a SHA-256 of the rest, and an encoded `registry.v1.SignedDocument`. As text an
//! epoch is its number and the SHA-256 of its plan: `0`, or `1:` and 64 hexadecimal digits.

use std::fmt;
use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::Path;
use std::str::FromStr;

use prost::Message as _;
use registry_proto::registry::{EpochStatement, Evidence, RecoveryPlan, SignedDocument};
use sha2::{Digest as _, Sha256};

use super::{StorageError, io_error, sync_folder};

const OWN: &str = "recovery.epoch";
const LATER: &str = "recovery.later";
const CHECK_BYTES: usize = 32;
/// Format of statements that this version writes and reads.
pub(crate) const FORMAT: u32 = 1;

/// Names an epoch: two recoveries that were planned apart from each other may count
/// the same number, and are not the same epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct EpochId {
    /// From 0, which no recovery began.
    pub(crate) number: u64,
    /// Of the plan; zeros for epoch 0.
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

/// An epoch that a recovery began, and a survivor's word for it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Begun {
    pub(crate) id: EpochId,
    pub(crate) plan: RecoveryPlan,
    pub(crate) approved_by: Vec<String>,
    /// Of the statement.
    pub(crate) format: u32,
    /// What its writer knew of how much was acknowledged before.
    pub(crate) evidence: Option<Evidence>,
    /// Who signed it, as it says itself.
    pub(crate) said_by: u64,
    /// The ledger has recorded it: no other plan of its number can go on.
    pub(crate) recorded: bool,
    /// Purpose "recovery-epoch", content `EpochStatement`.
    pub(crate) document: SignedDocument,
}

impl Begun {
    /// What a document says, whoever signed it.
    pub(crate) fn of(document: SignedDocument) -> Result<Self, String> {
        let statement = EpochStatement::decode(&document.content[..]).map_err(|e| e.to_string())?;
        let plan = RecoveryPlan::decode(&statement.plan[..]).map_err(|e| e.to_string())?;
        let id = EpochId {
            number: plan.recovery_epoch,
            plan_sha256: Sha256::digest(&statement.plan).into(),
        };
        let EpochStatement { format, node_id: said_by, approved_by, recorded, evidence, .. } =
            statement;
        Ok(Self { id, plan, approved_by, format, evidence, said_by, recorded, document })
    }

    /// Whether the plan goes on with this node.
    pub(crate) fn names(&self, node_id: u64) -> bool {
        self.plan.survivors.iter().any(|survivor| survivor.node_id == node_id)
    }
}

/// What began the folder's epoch; none in epoch 0.
pub(crate) fn read(folder: &Path) -> Result<Option<Begun>, StorageError> {
    read_file(folder, OWN)
}

/// Writes down what began the folder's epoch, durably.
pub(crate) fn write(folder: &Path, begun: &Begun) -> Result<(), StorageError> {
    write_file(folder, OWN, begun)
}

/// The epoch in which others go on, if the folder is not in it.
pub(crate) fn read_later(folder: &Path) -> Result<Option<Begun>, StorageError> {
    read_file(folder, LATER)
}

/// Writes down that others went on, durably.
pub(crate) fn write_later(folder: &Path, begun: &Begun) -> Result<(), StorageError> {
    write_file(folder, LATER, begun)
}

fn read_file(folder: &Path, name: &str) -> Result<Option<Begun>, StorageError> {
    let path = folder.join(name);
    let corrupt = |why: String| StorageError::Corrupt { what: path.display().to_string(), why };
    let bytes = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(None),
        Err(e) => return Err(io_error("read", &path, e)),
    };
    let checked = bytes.split_at_checked(CHECK_BYTES);
    let (check, document) = checked.ok_or_else(|| corrupt("it is cut off".to_owned()))?;
    if Sha256::digest(document)[..] != *check {
        return Err(corrupt("its checksum is wrong".to_owned()));
    }
    let document = SignedDocument::decode(document).map_err(|e| corrupt(e.to_string()))?;
    let begun = Begun::of(document).map_err(corrupt)?;
    if begun.format != FORMAT {
        let (what, found) = (path.display().to_string(), begun.format.to_string());
        return Err(StorageError::OtherFormat { what, found, reads: FORMAT });
    }
    Ok(Some(begun))
}

fn write_file(folder: &Path, name: &str, begun: &Begun) -> Result<(), StorageError> {
    let staged = folder.join(format!("{name}.new"));
    let document = begun.document.encode_to_vec();
    File::create(&staged)
        .and_then(|mut file| {
            file.write_all(&Sha256::digest(&document))?;
            file.write_all(&document)?;
            file.sync_all()
        })
        .map_err(|e| io_error("write", &staged, e))?;
    fs::rename(&staged, folder.join(name)).map_err(|e| io_error("rename", &staged, e))?;
    sync_folder(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn begun() -> Begun {
        of_format(FORMAT)
    }

    fn of_format(format: u32) -> Begun {
        let plan = RecoveryPlan { recovery_epoch: 3, ..RecoveryPlan::default() };
        let plan = plan.encode_to_vec().into();
        let statement = EpochStatement { format, plan, ..EpochStatement::default() };
        let content = statement.encode_to_vec().into();
        Begun::of(SignedDocument { content, ..SignedDocument::default() }).expect("a statement")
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
