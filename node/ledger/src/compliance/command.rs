//! Commands of yearly compliance.

use super::types::{AllocationKind, ComplianceYear, ProvinceCode, TransferCause};
use crate::holder::Succession;
use crate::types::{AccountId, Date, InstrumentCode, Quantity};

/// A command of yearly compliance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ComplianceCommand {
    /// Assigns an emitter's account to a province, or makes an account of the kind "province" that
    /// province's own account.
    AssignProvince {
        account: AccountId,
        province: ProvinceCode,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Allocates allowances from a province's account to one of its firms. Needs a checker.
    Allocate {
        /// The province whose account is debited.
        province: ProvinceCode,
        /// The receiving firm's account.
        account: AccountId,
        instrument: InstrumentCode,
        /// Pre-allocation or true-up.
        kind: AllocationKind,
        /// The quantity, which must be positive.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Retires allowances that were allocated in excess. Needs a checker.
    Recall {
        /// A firm's account, or a province's own account.
        account: AccountId,
        instrument: InstrumentCode,
        /// The quantity, which must be positive.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Records a firm's verified emissions for a year for the first time.
    RecordEmissions {
        /// The province that records them, or `None` if the registry does.
        by: Option<ProvinceCode>,
        account: AccountId,
        year: ComplianceYear,
        /// The verified emissions, which must not be negative.
        verified: Quantity,
        /// Hash of the verification report.
        report_sha256: [u8; 32],
    },
    /// Replaces an entry of verified emissions with a new entry. Needs a checker.
    CorrectEmissions {
        /// Number of the entry that is currently in force.
        corrects: u64,
        /// The verified emissions, which must not be negative.
        verified: Quantity,
        /// Hash of the new verification report.
        report_sha256: [u8; 32],
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Applies to surrender, and sets the units aside until the province decides.
    ApplySurrender {
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// The quantity, which must be positive.
        quantity: Quantity,
    },
    /// Approves a surrender, which retires its units permanently.
    ApproveSurrender {
        /// The province that received the application.
        province: ProvinceCode,
        /// The application's number.
        surrender: u64,
    },
    /// Declines a surrender, and returns its units to their holder.
    DeclineSurrender {
        /// The province that received the application.
        province: ProvinceCode,
        /// The application's number.
        surrender: u64,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// Asks another holder to surrender allowances on a firm's behalf.
    AskHelp {
        account: AccountId,
        helper: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// The quantity, which must be positive.
        quantity: Quantity,
    },
    /// Accepts a request for help, and sets the helper's allowances aside until the firm's province
    /// decides.
    GiveHelp {
        helper: AccountId,
        /// The application's number.
        surrender: u64,
    },
    /// Ends a request for help to which the helper has not yet agreed.
    DeclineHelp {
        /// The account that ends the request: the helper or the firm.
        party: AccountId,
        /// The application's number.
        surrender: u64,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// Surrenders a firm's withheld allocation from its province's account. Needs a checker.
    EntrustSurrender {
        /// The province whose account is debited.
        province: ProvinceCode,
        /// The firm that has the obligation.
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// The quantity withheld, which must be positive.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Converts allowances of an old vintage into a later vintage. Needs a checker.
    CarryOver {
        account: AccountId,
        /// The old vintage, which is retired.
        from: InstrumentCode,
        /// The later vintage, which is issued.
        to: InstrumentCode,
        /// The quantity, which must be positive.
        quantity: Quantity,
        /// First day whose trades count.
        sold_from: Date,
        /// Last day whose trades count. It must have passed, and every day up to it must be final.
        sold_to: Date,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Cancels units voluntarily and permanently.
    Cancel {
        account: AccountId,
        instrument: InstrumentCode,
        /// The quantity, which must be positive.
        quantity: Quantity,
        /// The party on whose behalf the units are cancelled, 1 to 200 bytes.
        beneficiary: String,
        /// The purpose of the cancellation, 1 to 200 bytes.
        reason: String,
    },
    /// Transfers units to another holder without a trade. Needs a checker.
    Transfer {
        cause: TransferCause,
        /// The account that is debited.
        from: AccountId,
        /// The account that is credited.
        to: AccountId,
        /// The instrument and a positive quantity, or `None` to transfer all registered units.
        part: Option<(InstrumentCode, Quantity)>,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
        /// Hash of the document.
        document_sha256: [u8; 32],
        succession: Succession,
    },
}

impl ComplianceCommand {
    /// Returns whether the command takes effect only through a checker's approval.
    ///
    /// The list follows the section "Control" of the market's rules. A carry-over is included
    /// because it issues units.
    #[must_use]
    pub fn needs_checker(&self) -> bool {
        match self {
            Self::Allocate { .. }
            | Self::Recall { .. }
            | Self::CorrectEmissions { .. }
            | Self::EntrustSurrender { .. }
            | Self::CarryOver { .. }
            | Self::Transfer { .. } => true,
            Self::AssignProvince { .. }
            | Self::RecordEmissions { .. }
            | Self::ApplySurrender { .. }
            | Self::ApproveSurrender { .. }
            | Self::DeclineSurrender { .. }
            | Self::AskHelp { .. }
            | Self::GiveHelp { .. }
            | Self::DeclineHelp { .. }
            | Self::Cancel { .. } => false,
        }
    }
}
