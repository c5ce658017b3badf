//! The header and the rows of a compliance file.

use super::bytes::wire_struct;
use super::code::ComplianceStep;
use super::emissions::{Activity, Installation};

/// The subject of a compliance file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileHeader {
    /// The province whose firms the file lists.
    pub province: u8,
    /// The step of the compliance year.
    pub step: ComplianceStep,
    /// The compliance year, which is also the vintage that is allocated.
    pub year: u64,
    /// The reference of the decision.
    pub document: String,
    /// A hash by which the uploader recognises the file's content.
    pub file_sha256: [u8; 32],
    /// The number of rows in all parts.
    pub row_count: u32,
}

wire_struct!(FileHeader: province, step, year, document, file_sha256, row_count);

/// One firm's row in a compliance file. Fields that the file's step does not use are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirmRow {
    /// The row's first line in the user's file.
    pub line: u32,
    /// The firm's credit code.
    pub uscc: String,
    /// The legal name, with which a missing account is opened.
    pub name: String,
    /// The installations to add or change.
    pub installations: Vec<Installation>,
    /// A public key to register for the firm's declarations.
    pub signing_key: Option<[u8; 32]>,
    /// The representative who holds that key, or an empty string for the firm's own identity.
    pub representative: String,
    /// The row's quantity, such as the firm's whole allocation.
    pub tonnes: i64,
    /// The hash of the verification report.
    pub report_sha256: Option<[u8; 32]>,
    /// The verified figures, each with the name of its installation.
    pub verified: Vec<(String, Activity)>,
    /// The number of the surrender that the row decides.
    pub surrender: u64,
    /// The reason for a deduction, or for declining a surrender.
    pub reason: String,
}

wire_struct!(
    FirmRow: line, uscc, name, installations, signing_key, representative, tonnes, report_sha256,
    verified, surrender, reason
);
