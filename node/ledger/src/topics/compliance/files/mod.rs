//! Compliance files: one step of the year for many firms of a province, with one approval.
//!
//! Rows are uploaded in parts, which have no effect. After the approval, each `ExpireDue` command
//! applies one part, so that trades are settled in between. A row states a target, such as a firm's
//! whole allocation, and not a change. Applying the same row again therefore changes nothing.

mod allocation;
mod apply;
mod documents;
mod emitters;
mod plausibility;
mod precedence;
mod queries;
mod review;
mod types;
mod unresolved;
mod upload;
mod verified;

pub use queries::{CheckedRow, FilePartView};
pub use review::{ChangeSubject, FindingKind, RowChange, RowFinding, RowReview};
pub use types::{
    ComplianceFile, ComplianceStep, FILE_LINES_LIMIT, FileCommand, FileHeader, FileState, FirmRow,
    OPEN_FILES_LIMIT, PART_INSTALLATIONS_LIMIT, PART_ROWS_LIMIT, RowResult,
};

pub(crate) use types::FilePart;

use crate::base::rejection::Rejection;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

impl Ledger {
    pub(crate) fn execute_file_command(
        &mut self,
        actor: &str,
        command: &FileCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            FileCommand::Begin(header) => self.begin_file(actor, header),
            FileCommand::Upload { province, file, part, rows } => {
                self.upload_part(*province, *file, *part, rows)
            }
            FileCommand::Discard { province, file } => self.discard_file(*province, *file),
            FileCommand::Approve { file, header, rows_sha256 } => {
                self.approve_file(*file, header, rows_sha256)
            }
        }
    }
}
