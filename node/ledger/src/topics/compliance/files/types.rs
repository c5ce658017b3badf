//! The types of compliance files.

use crate::base::correction::Correction;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::message::Message;
use crate::base::types::{AccountId, LedgerTime, Quantity};
use crate::facts::Facts;
use crate::topics::compliance::{ComplianceYear, ProvinceCode};
use crate::topics::emissions::{Activity, EmissionsFlag, Installation};

/// Maximum number of lines in a file. A row counts once for each of its installations, and at least
/// once.
pub const FILE_LINES_LIMIT: u32 = 100_000;
/// Maximum number of rows in a part. It bounds the time for which applying a part delays trades.
pub const PART_ROWS_LIMIT: usize = 200;
/// Maximum number of installations in the rows of a part.
pub const PART_INSTALLATIONS_LIMIT: usize = 1_000;
/// Maximum number of a province's files that are not approved yet.
pub const OPEN_FILES_LIMIT: usize = 8;

/// A command about a compliance file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileCommand {
    /// Begins a file, or finds the file that has this header already.
    Begin(FileHeader),
    /// Stores the next part of a file.
    Upload { province: ProvinceCode, file: u64, part: u32, rows: Vec<FirmRow> },
    /// Removes a file that is not approved.
    Discard { province: ProvinceCode, file: u64 },
    /// Starts applying a file. Needs a checker.
    Approve { file: u64, header: FileHeader, rows_sha256: [u8; 32] },
}

impl FileCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Approve { .. } => Facts::CHECKER,
            Self::Begin(_) | Self::Upload { .. } | Self::Discard { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Begin(_) | Self::Upload { .. } | Self::Discard { .. } => Correction::MovesNoValue,
            Self::Approve { .. } => Correction::CounterEntry("FileApproval"),
        }
    }
}

/// A step of the compliance year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ComplianceStep {
    /// The list of emitters, with their installations.
    Emitters = 1,
    PreAllocation = 2,
    VerifiedEmissions = 3,
    /// The whole allocation, from which the true-up or the recall follows.
    FinalAllocation = 4,
    Deductions = 5,
    Notices = 6,
    SurrenderDecisions = 7,
    Certificates = 8,
}

stored_numbers!(ComplianceStep, "compliance step":
    Emitters = 1, PreAllocation = 2, VerifiedEmissions = 3, FinalAllocation = 4, Deductions = 5,
    Notices = 6, SurrenderDecisions = 7, Certificates = 8);

impl ComplianceStep {
    pub const ALL: [Self; 8] = [
        Self::Emitters,
        Self::PreAllocation,
        Self::VerifiedEmissions,
        Self::FinalAllocation,
        Self::Deductions,
        Self::Notices,
        Self::SurrenderDecisions,
        Self::Certificates,
    ];
}

/// What a file is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileHeader {
    pub province: ProvinceCode,
    pub step: ComplianceStep,
    /// The compliance year, which is also the vintage that is allocated.
    pub year: ComplianceYear,
    /// Reference of the decision.
    pub document: String,
    /// A hash by which the uploader recognises the file's content.
    pub file_sha256: [u8; 32],
    pub row_count: u32,
}

/// One firm's row. Fields that the file's step does not use are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirmRow {
    /// The row's first line in the user's file.
    pub line: u32,
    pub uscc: String,
    /// The legal name, with which a missing account is opened.
    pub name: String,
    /// The installations to add or change.
    pub installations: Vec<Installation>,
    /// A key to register for the firm's declarations.
    pub signing_key: Option<[u8; 32]>,
    /// The representative who holds that key. If it is empty, the firm's own identity holds it.
    pub representative: String,
    pub quantity: Quantity,
    pub report_sha256: Option<[u8; 32]>,
    /// The verified figures, each with the name of its installation.
    pub verified: Vec<(String, Activity)>,
    pub surrender: u64,
    /// The reason for a deduction, or for declining a surrender.
    pub reason: String,
}

/// The effect of a row: expected before the approval, and actual after it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RowResult {
    /// `None` if the account does not exist yet, or the row is refused.
    pub account: Option<AccountId>,
    /// False if the books already are as the row says, or the row is refused.
    pub changes: bool,
    /// The reason code and the message, if the row is refused.
    pub refusal: Option<(String, Message)>,
    pub allocated: Quantity,
    /// Withheld for deductions. It is negative if a deduction goes back on record.
    pub withheld: Quantity,
    pub recalled: Quantity,
    /// The part of a recall that the firm does not have in its `registered` position.
    pub recall_pending: Quantity,
    pub deduction_remaining: Quantity,
    /// The registry's own figure for the row's quantity, if it can be computed.
    pub recomputed: Option<Quantity>,
    pub missing_factors: Vec<String>,
    pub flags: Vec<EmissionsFlag>,
    /// Whether the row replaces verified emissions or a final allocation.
    pub corrects: bool,
}

/// How far a file has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileState {
    Uploading = 1,
    /// Complete, and waiting for its approval.
    Uploaded = 2,
    Applying = 3,
    Applied = 4,
}

stored_numbers!(FileState, "state of a file": Uploading = 1, Uploaded = 2, Applying = 3, Applied = 4);

/// A compliance file, without its rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComplianceFile {
    /// The id, which is derived from the event that began the file.
    pub id: u64,
    pub header: FileHeader,
    pub state: FileState,
    pub uploaded_parts: u32,
    pub uploaded_rows: u32,
    /// The lines so far. See [`FILE_LINES_LIMIT`].
    pub(super) lines: u32,
    /// For each part, the SHA-256 of the previous value and the part's encoded rows. It starts as 32
    /// zero bytes.
    pub rows_sha256: [u8; 32],
    pub applied_parts: u32,
    pub refused_rows: u32,
    pub uploader: String,
    pub begun_at: LedgerTime,
}

/// Some rows of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FilePart {
    pub(super) rows: Vec<FirmRow>,
    /// One result for each row, once the part is applied.
    pub(super) results: Vec<RowResult>,
}

stored_struct!(FileHeader: province, step, year, document, file_sha256, row_count);
stored_struct!(FirmRow:
    line, uscc, name, installations, signing_key, representative, quantity, report_sha256, verified,
    surrender, reason);
stored_struct!(RowResult:
    account, changes, refusal, allocated, withheld, recalled, recall_pending, deduction_remaining,
    recomputed, missing_factors, flags, corrects);
stored_struct!(ComplianceFile:
    id, header, state, uploaded_parts, uploaded_rows, lines, rows_sha256, applied_parts,
    refused_rows, uploader, begun_at);
stored_struct!(FilePart: rows, results);
