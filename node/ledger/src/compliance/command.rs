//! Commands of yearly compliance.

use super::types::{AllocationKind, ComplianceYear, ProvinceCode, TransferCause};
use crate::holder::Succession;
use crate::types::{AccountId, Date, InstrumentCode, Quantity};

/// What is asked for around a year's obligations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ComplianceCommand {
    /// Says to which province an emitter's account belongs, or which account of
    /// the kind "province" is that province's own.
    AssignProvince {
        account: AccountId,
        province: ProvinceCode,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Gives tonnes of a province's account to one of its firms; needs a checker.
    Allocate {
        /// Whose account gives.
        province: ProvinceCode,
        /// Who receives.
        account: AccountId,
        instrument: InstrumentCode,
        /// Pre-allocation or true-up.
        kind: AllocationKind,
        /// How much, > 0.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Takes tonnes out of circulation that were too much; needs a checker.
    Recall {
        /// A firm, or a province's own account.
        account: AccountId,
        instrument: InstrumentCode,
        /// How much, > 0.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Enters a firm's verified emissions of a year for the first time.
    RecordEmissions {
        /// The province that enters them; `None` when the registry does.
        by: Option<ProvinceCode>,
        account: AccountId,
        year: ComplianceYear,
        /// How much, >= 0.
        verified: Quantity,
        /// Of the verification report.
        report_sha256: [u8; 32],
    },
    /// Replaces an entry of verified emissions by a new one; needs a checker.
    CorrectEmissions {
        /// Number of the entry that counts now.
        corrects: u64,
        /// How much, >= 0.
        verified: Quantity,
        /// Of the new verification report.
        report_sha256: [u8; 32],
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Sets tonnes aside for the province to approve.
    ApplySurrender {
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// How much, > 0.
        quantity: Quantity,
    },
    /// The province says yes: surrendered for good.
    ApproveSurrender {
        /// The province that was asked.
        province: ProvinceCode,
        /// The application's number.
        surrender: u64,
    },
    /// The province says no: the holder has the tonnes back.
    DeclineSurrender {
        /// The province that was asked.
        province: ProvinceCode,
        /// The application's number.
        surrender: u64,
        /// 1 to 200 bytes.
        reason: String,
    },
    /// A firm asks another holder for allowances to surrender.
    AskHelp {
        account: AccountId,
        helper: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// How much, > 0.
        quantity: Quantity,
    },
    /// The helper sets them aside for the firm's province to approve.
    GiveHelp {
        helper: AccountId,
        /// The application's number.
        surrender: u64,
    },
    /// Ends a request for help that its helper has not answered.
    DeclineHelp {
        /// The helper, or the firm.
        party: AccountId,
        /// The application's number.
        surrender: u64,
        /// 1 to 200 bytes.
        reason: String,
    },
    /// Surrenders a firm's withheld allocation from its province's account; needs a checker.
    EntrustSurrender {
        /// Whose account gives.
        province: ProvinceCode,
        /// Who owes.
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// What was withheld, > 0.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Turns tonnes of an old vintage into a later one; needs a checker.
    CarryOver {
        account: AccountId,
        /// What is burned.
        from: InstrumentCode,
        /// What is minted.
        to: InstrumentCode,
        /// How much, > 0.
        quantity: Quantity,
        /// First day whose trades count.
        sold_from: Date,
        /// Last day whose trades count: over, and every day up to it final.
        sold_to: Date,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Gives tonnes up for good.
    Cancel {
        account: AccountId,
        instrument: InstrumentCode,
        /// How much, > 0.
        quantity: Quantity,
        /// On whose behalf, 1 to 200 bytes.
        beneficiary: String,
        /// What for, 1 to 200 bytes.
        reason: String,
    },
    /// Moves tonnes to another holder without a trade; needs a checker.
    Transfer {
        cause: TransferCause,
        /// Who gives.
        from: AccountId,
        /// Who receives.
        to: AccountId,
        /// Of what and how much, > 0; `None` for all that is registered.
        part: Option<(InstrumentCode, Quantity)>,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
        /// Of the document.
        document_sha256: [u8; 32],
        succession: Succession,
    },
}

impl ComplianceCommand {
    /// Whether it takes effect by an approval alone.
    ///
    /// Source: "Control" of the market's rules; a carry-over mints units.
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
