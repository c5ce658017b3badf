//! Commands of the yearly compliance cycle: allocation, verified emissions, surrender, carry-over
//! and transfers.

use super::types::{AllocationKind, ComplianceYear, ProvinceCode, TransferCause};
use crate::base::correction::Correction;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::facts::{Commitment, Facts};
use crate::ledger::Ledger;
use crate::topics::holder::Succession;
use crate::topics::outflow::{Outflow, Purpose};

/// A command of the yearly compliance cycle, such as an allocation or a surrender.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ComplianceCommand {
    /// Assigns an account to a province. An emitter's account becomes one of the province's firms.
    /// An account of the kind "province" becomes the province's own account.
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
        /// The province that records the emissions, or `None` if the registry records them.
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
        /// Number of the entry to correct. It must be the entry that is currently in force.
        corrects: u64,
        /// The verified emissions, which must not be negative.
        verified: Quantity,
        /// Hash of the new verification report.
        report_sha256: [u8; 32],
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Applies to the province to surrender allowances or CCER, and sets them aside until the
    /// province decides.
    ApplySurrender {
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        /// The quantity, which must be positive.
        quantity: Quantity,
    },
    /// Approves a surrender, which permanently retires its allowances or CCER.
    ApproveSurrender {
        /// The province that received the application.
        province: ProvinceCode,
        /// The application's number.
        surrender: u64,
    },
    /// Declines a surrender, and returns its allowances or CCER to their holder.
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
    /// Agrees to surrender the helper's allowances on a firm's behalf. They are set aside until the
    /// firm's province decides on the surrender.
    GiveHelp {
        helper: AccountId,
        /// The application's number.
        surrender: u64,
    },
    /// Declines or withdraws a firm's request that another holder (the helper) surrender on its
    /// behalf. This is possible only until the helper agrees.
    DeclineHelp {
        /// The account that ends the request: the helper or the firm.
        party: AccountId,
        /// The application's number.
        surrender: u64,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// Surrenders, on a firm's behalf, the allowances that its province withheld from its
    /// allocation. They are taken from the province's account. Needs a checker.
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
        /// First day whose trades count towards the account's net sales.
        sold_from: Date,
        /// Last day whose trades count towards the account's net sales. That day must have passed,
        /// and every settlement day in the period must be finalized.
        sold_to: Date,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Cancels allowances or CCER voluntarily and permanently.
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
    pub(crate) fn facts(&self, ledger: &Ledger) -> Facts {
        match self {
            Self::Cancel { account, instrument, quantity, .. } => {
                Facts::limited(Commitment::tonnes(*account, *quantity)).requests(
                    Outflow::new(*account, Purpose::Cancellation)
                        .of_registered(*instrument, *quantity),
                )
            }
            Self::ApplySurrender { account, quantity, .. } => {
                Facts::limited(Commitment::tonnes(*account, *quantity))
                    .checked_by_rule(&[Purpose::Surrender])
            }
            Self::GiveHelp { helper, surrender } => {
                let asked = ledger.compliance.books.surrenders.get(*surrender);
                asked.filter(|it| it.helper() == Some(*helper)).map_or(Facts::OTHER_PARTY, |it| {
                    Facts::limited(Commitment::tonnes(*helper, it.quantity)).requests(
                        Outflow::new(*helper, Purpose::Help)
                            .of_registered(it.instrument, it.quantity),
                    )
                })
            }
            Self::Transfer { cause, from, part, .. } => Facts::CHECKER
                .requests_for("from_account_id", Outflow::of_transfer(*from, *cause, *part)),
            Self::Allocate { .. } | Self::EntrustSurrender { .. } => {
                Facts::CHECKER.checked_by_rule(&[Purpose::Allocation])
            }
            Self::Recall { .. } => Facts::CHECKER.checked_by_rule(&[Purpose::Recall]),
            Self::CarryOver { .. } => Facts::CHECKER.checked_by_rule(&[Purpose::CarryOver]),
            Self::CorrectEmissions { .. } => Facts::CHECKER,
            Self::AssignProvince { .. } | Self::RecordEmissions { .. } => Facts::SECOND_OFFICER,
            Self::ApproveSurrender { .. } => {
                Facts::ONE_PERSON.checked_by_rule(&[Purpose::SurrenderApproval])
            }
            Self::DeclineSurrender { .. } | Self::AskHelp { .. } | Self::DeclineHelp { .. } => {
                Facts::ONE_PERSON
            }
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::AssignProvince { .. }
            | Self::RecordEmissions { .. }
            | Self::CorrectEmissions { .. }
            | Self::AskHelp { .. }
            | Self::DeclineHelp { .. } => Correction::MovesNoValue,
            // Approving an offset moves nothing here. It only instructs the CCER registry.
            Self::Allocate { .. }
            | Self::Recall { .. }
            | Self::ApproveSurrender { .. }
            | Self::EntrustSurrender { .. } => Correction::Reversal,
            Self::Transfer { .. } => Correction::CounterEntry("NonTradeTransfer"),
            Self::ApplySurrender { .. } | Self::GiveHelp { .. } => {
                Correction::UndoneBy("DeclineSurrender")
            }
            Self::DeclineSurrender { .. } => Correction::UndoneBy("ApplySurrender"),
            Self::CarryOver { .. } => Correction::RETIRES_VINTAGE,
            Self::Cancel { .. } => Correction::Final(
                "The cancellation is published, and its beneficiary relies on it.",
            ),
        }
    }
}
