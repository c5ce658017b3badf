//! The events of the topic `compliance`, and the subjects under which they are indexed.

use super::{
    AllocationKind, CarryOverLimit, ComplianceYear, FileHeader, FirmRow, InstructionKind,
    OffsetItem, OffsetRefusal, ProvinceCode, Sector, TransferCause,
};
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::journal::{Subject, topic_events};

topic_events! {
    ComplianceEvent;

    /// An account was assigned to a province.
    ProvinceAssigned = 90 {
        account: AccountId,
        province: ProvinceCode,
        /// Reference of the decision.
        document: String,
    }
    /// A province allocated allowances to a firm, or recalled some.
    Allocated = 91 {
        /// The allocation's number.
        allocation: u64,
        /// The province that made the decision.
        province: ProvinceCode,
        /// The kind of allocation.
        kind: AllocationKind,
        /// Reference of the decision.
        document: String,
    }
    /// A firm's verified emissions were recorded.
    EmissionsRecorded = 92 {
        /// The number of the emissions entry.
        emissions: u64,
        account: AccountId,
        year: ComplianceYear,
        verified: Quantity,
        /// SHA-256 of the verification report.
        report_sha256: [u8; 32],
    }
    /// A firm's verified emissions were corrected by a new entry.
    EmissionsCorrected = 93 {
        /// The number of the emissions entry.
        emissions: u64,
        /// The number of the entry that is replaced.
        corrects: u64,
        account: AccountId,
        verified: Quantity,
        /// SHA-256 of the verification report.
        report_sha256: [u8; 32],
        /// Reference of the decision.
        document: String,
    }
    /// A firm asked another holder (the helper) to surrender allowances on its behalf.
    HelpAsked = 101 {
        /// The application's number.
        surrender: u64,
        /// The firm that has the obligation.
        account: AccountId,
        helper: AccountId,
        /// The province that decides on the application.
        province: ProvinceCode,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    }
    /// Another holder (the helper) agreed to surrender on a firm's behalf, and its allowances
    /// were set aside.
    HelpGiven = 102 {
        surrender: u64,
        /// The firm that has the obligation.
        account: AccountId,
    }
    /// A surrender that another holder made on a firm's behalf was approved, and that holder's
    /// allowances were retired.
    HelpApproved = 103 {
        surrender: u64,
        /// The firm that had the obligation.
        account: AccountId,
    }
    /// A surrender on a firm's behalf was withdrawn by the firm, or declined by the helper or
    /// the province. Any allowances that were set aside were returned to the helper.
    HelpDeclined = 104 {
        surrender: u64,
        /// The firm that has the obligation.
        account: AccountId,
        helper: AccountId,
        reason: String,
    }
    /// Allowances that a province had withheld from a firm's allocation were surrendered on the
    /// firm's behalf, from the province's account.
    SurrenderEntrusted = 105 {
        surrender: u64,
        /// The firm that had the obligation.
        account: AccountId,
        province: ProvinceCode,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// The quantity surrendered.
        quantity: Quantity,
        /// If the province withheld more than the obligation, the number of the allocation that
        /// gave the surplus to the firm. Otherwise 0.
        allocation: u64,
        /// Reference of the province's decision.
        document: String,
    }
    /// A firm applied to surrender allowances, which are now reserved.
    SurrenderApplied = 94 {
        /// The application's number.
        surrender: u64,
        /// The province that decides on the application.
        province: ProvinceCode,
        year: ComplianceYear,
    }
    /// A surrender was approved, and its allowances were retired.
    SurrenderApproved = 95 {
        /// The application's number.
        surrender: u64,
    }
    /// A surrender was declined, and its allowances were returned to the firm.
    SurrenderDeclined = 96 {
        /// The application's number.
        surrender: u64,
        reason: String,
    }
    /// Allowances of an older vintage were converted to a later vintage.
    CarriedOver = 97 {
        /// The carry-over's number.
        carry_over: u64,
        /// First day whose trades count towards `net_sold`.
        sold_from: Date,
        /// Last day whose trades count towards `net_sold`.
        sold_to: Date,
        /// The account's sales minus its purchases of older vintages, from `sold_from` to
        /// `sold_to`.
        net_sold: Quantity,
        /// Reference of the decision.
        document: String,
    }
    /// A holder voluntarily cancelled allowances.
    UnitsCancelled = 98 {
        /// The cancellation's number.
        cancellation: u64,
        /// The party on whose behalf the allowances were cancelled.
        beneficiary: String,
        /// The purpose of the cancellation.
        reason: String,
    }
    /// Allowances were transferred without a trade.
    Transferred = 99 {
        cause: TransferCause,
        /// Reference of the decision.
        document: String,
        /// SHA-256 of the document.
        document_sha256: [u8; 32],
    }
    /// The CCER registry reported CCER that it has frozen for a firm to use as an offset. If
    /// `refusal` is set, those CCER are not eligible, and the next event releases them.
    OffsetReceived = 106 {
        offset: u64,
        item: Box<OffsetItem>,
        refusal: Option<OffsetRefusal>,
    }
    /// A firm applied to surrender all or part of an offset.
    OffsetApplied = 107 {
        surrender: u64,
        offset: u64,
        account: AccountId,
        province: ProvinceCode,
        year: ComplianceYear,
        quantity: Quantity,
    }
    /// An instruction to cancel or release offsets was created for the CCER registry. If
    /// `surrender` is set, the instruction follows from the province's decision on that
    /// surrender.
    OffsetInstructed = 108 {
        instruction: u64,
        offset: u64,
        account: Option<AccountId>,
        part: u32,
        kind: InstructionKind,
        quantity: Quantity,
        surrender: Option<u64>,
        reason: String,
    }
    /// The CCER registry responded to an instruction. A surrender that was waiting for the
    /// response is now decided.
    OffsetAnswered = 109 {
        instruction: u64,
        account: Option<AccountId>,
        is_refused: bool,
        answer: String,
    }
    /// A firm's carry-over limit was set.
    CarryOverLimitFixed = 110 {
        limit: Box<CarryOverLimit>,
    }
    /// A firm applied for a carry-over, and the allowances are now reserved.
    CarryOverApplied = 111 {
        application: u64,
        account: AccountId,
        from: InstrumentCode,
        to: InstrumentCode,
        quantity: Quantity,
    }
    /// A carry-over application was processed, and its allowances were converted to the later
    /// vintage.
    CarryOverProcessed = 112 {
        application: u64,
        carry_over: u64,
        document: String,
    }
    /// A carry-over application was declined, and its allowances were returned.
    CarryOverDeclined = 113 {
        application: u64,
        reason: String,
    }
    /// Allowances that were surrendered in excess of the corrected emissions were returned.
    ExcessReturned = 171 {
        surrender: u64,
        /// The firm that has the obligation.
        account: AccountId,
        document: String,
    }
    /// A firm's sectors were recorded.
    SectorsSet = 178 {
        account: AccountId,
        sectors: Vec<Sector>,
        document: String,
    }
    /// The quantity that is still to be recalled from an account was set. A quantity of zero
    /// cancels the pending recall.
    PendingRecallSet = 191 {
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: String,
    }
    /// The upload of a compliance file began. The file's id is derived from this event's number.
    FileBegun = 204 {
        header: FileHeader,
    }
    /// Rows of a compliance file were uploaded. They have no effect yet.
    FilePartUploaded = 205 {
        file: u64,
        part: u32,
        rows: Vec<FirmRow>,
    }
    /// A compliance file was removed before its approval.
    FileDiscarded = 206 {
        file: u64,
    }
    /// A compliance file was approved. Later log entries apply its parts.
    FileApproved = 207 {
        file: u64,
    }
    /// The events from here to `FilePartApplied` are the effects of the part's rows.
    FilePartStarted = 208 {
        file: u64,
        part: u32,
    }
    /// A part was applied, except for the `refused` rows, which are counted from 0.
    FilePartApplied = 209 {
        file: u64,
        part: u32,
        refused: Vec<u32>,
    }
    /// A deduction was ordered. A negative quantity cancels a part of earlier deductions.
    DeductionOrdered = 210 {
        account: AccountId,
        quantity: Quantity,
        reason: String,
        document: String,
    }
    /// Two officers replaced the previous system's figures in a firm's entitlement.
    EntitlementCarried = 242 {
        account: AccountId,
        instrument: InstrumentCode,
        given: Quantity,
        withheld: Quantity,
        due: Option<Quantity>,
        document: String,
    }
    /// A part of a firm's entitlement passed to its successor.
    EntitlementInherited = 244 {
        from: AccountId,
        to: AccountId,
        instrument: InstrumentCode,
        given: Quantity,
        withheld: Quantity,
    }
    /// Allowances were withheld from an allocation. A negative quantity goes back on record.
    DeductionWithheld = 211 {
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        remaining: Quantity,
    }
    /// A firm's whole allocation of a vintage was set.
    AllocationFinalized = 212 {
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: String,
    }
    /// A firm's province notified it of its obligation.
    ComplianceNoticeIssued = 213 {
        account: AccountId,
        year: ComplianceYear,
        obligation: Quantity,
        deadline: Date,
        document: String,
    }
    /// A firm's province confirmed that the firm has met its obligation.
    ComplianceCertificateIssued = 214 {
        account: AccountId,
        year: ComplianceYear,
        obligation: Quantity,
        in_time: Quantity,
        document: String,
    }
    /// A negative entry was added for a reversed allocation or recall.
    AllocationReversed = 234 {
        /// The number of the negative entry.
        allocation: u64,
        /// The number of the reversed entry.
        reverses: u64,
        account: AccountId,
        /// The account's pending recall of the instrument after the reversal.
        pending_recall: Quantity,
    }
    /// A reversed surrender no longer counts as surrendered.
    SurrenderReversed = 235 {
        surrender: u64,
        /// The firm that has the obligation.
        account: AccountId,
        year: ComplianceYear,
        quantity: Quantity,
        /// Whether the application awaits a new decision. An entrusted surrender does not.
        is_pending: bool,
    }
    /// Allowances were moved to `registered` for a pending recall when a settlement day opened, or
    /// for the recall from a frozen account that follows.
    RecallSecured = 237 {
        account: AccountId,
    }
}

impl ComplianceEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::Allocated { .. }
            | Self::SurrenderApplied { .. }
            | Self::SurrenderApproved { .. }
            | Self::SurrenderDeclined { .. }
            | Self::CarriedOver { .. }
            | Self::UnitsCancelled { .. }
            | Self::Transferred { .. }
            | Self::CarryOverApplied { .. }
            | Self::CarryOverProcessed { .. }
            | Self::CarryOverDeclined { .. }
            | Self::OffsetReceived { refusal: Some(OffsetRefusal::NotBound), .. } => Vec::new(),
            Self::EntitlementInherited { from, to, .. } => {
                vec![Subject::Account(from), Subject::Account(to)]
            }
            Self::PendingRecallSet { account, .. }
            | Self::EntitlementCarried { account, .. }
            | Self::DeductionOrdered { account, .. }
            | Self::DeductionWithheld { account, .. }
            | Self::AllocationFinalized { account, .. }
            | Self::ComplianceNoticeIssued { account, .. }
            | Self::ComplianceCertificateIssued { account, .. }
            | Self::ProvinceAssigned { account, .. }
            | Self::HelpGiven { account, .. }
            | Self::HelpApproved { account, .. }
            | Self::SurrenderEntrusted { account, .. }
            | Self::EmissionsRecorded { account, .. }
            | Self::EmissionsCorrected { account, .. }
            | Self::OffsetApplied { account, .. }
            | Self::ExcessReturned { account, .. }
            | Self::AllocationReversed { account, .. }
            | Self::SurrenderReversed { account, .. }
            | Self::RecallSecured { account }
            | Self::SectorsSet { account, .. } => vec![Subject::Account(account)],
            // A file's rows name many firms, so no firm may see these events.
            Self::FileBegun { .. }
            | Self::FilePartUploaded { .. }
            | Self::FileDiscarded { .. }
            | Self::FileApproved { .. }
            | Self::FilePartStarted { .. }
            | Self::FilePartApplied { .. } => Vec::new(),
            Self::HelpAsked { account, helper, .. }
            | Self::HelpDeclined { account, helper, .. } => {
                vec![Subject::Account(account), Subject::Account(helper)]
            }
            Self::OffsetReceived { ref item, .. } => vec![Subject::Account(item.account)],
            Self::OffsetInstructed { account, .. } | Self::OffsetAnswered { account, .. } => {
                account.map(Subject::Account).into_iter().collect()
            }
            Self::CarryOverLimitFixed { ref limit } => {
                vec![Subject::Account(limit.figures.account)]
            }
        }
    }
}
