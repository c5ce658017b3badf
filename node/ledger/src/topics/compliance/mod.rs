//! Yearly compliance: allocation, verified emissions, surrender, carry-over, voluntary
//! cancellation, and transfers without a trade.
//!
//! The entries and the entitlements are stored. Other sums are rebuilt on loading. Trades
//! never touch this state: a firm's net sales are computed from the days' trades when they are
//! needed.

mod allocation;
mod book;
mod cancellation;
mod carry_over;
mod carry_over_application;
mod carry_over_limit;
mod carry_over_types;
mod command;
mod deduction;
mod delays;
mod emissions;
mod entitlement;
mod entrusted;
mod events;
mod excess;
mod files;
mod help;
mod invariants;
mod late_delivery;
pub(crate) mod messages;
mod net_sales;
mod obligation_index;
mod offset;
mod offset_instruction;
mod offset_types;
mod pending_recall;
mod position;
mod province;
mod public_index;
mod public_totals;
mod punctuality;
mod queries;
mod receipt;
mod records;
mod reduction;
mod report;
mod reversal;
mod sectors;
mod standing;
mod surrender;
mod tables;
mod transfer;
mod types;

use std::collections::{BTreeMap, BTreeSet};

pub use self::events::ComplianceEvent;
pub(crate) use self::tables::{ComplianceTables, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, LedgerTime, Quantity};
use crate::journal::{GoodsControl, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::holder::account::{overflow, positive_quantity};
use book::Book;
pub use carry_over_limit::CarryOverStanding;
pub use carry_over_types::{
    CARRY_OVERS_PER_ORDER, CarryOverApplication, CarryOverCommand, CarryOverFigures,
    CarryOverLimit, CarryOverState, Sector,
};
pub use command::ComplianceCommand;
pub use deduction::Deduction;
pub use entitlement::{CarriedSteps, Entitlement, EntitlementPart};
pub(crate) use files::FilePart;
pub use files::{
    ChangeSubject, CheckedRow, ComplianceFile, ComplianceStep, FILE_LINES_LIMIT, FileCommand,
    FileHeader, FilePartView, FileState, FindingKind, FirmRow, OPEN_FILES_LIMIT,
    PART_INSTALLATIONS_LIMIT, PART_ROWS_LIMIT, RowChange, RowFinding, RowResult, RowReview,
};
pub use help::HELP_ASKED_LIMIT;
pub(crate) use net_sales::NetSales;
pub(crate) use obligation_index::ObligationTotals;
pub use offset_types::{
    InstructionKind, InstructionState, Offset, OffsetCommand, OffsetInstruction, OffsetItem,
    OffsetRefusal,
};
pub use position::YearPosition;
pub use public_totals::PublicFigures;
pub use receipt::ComplianceReceipt;
pub use report::{FirmIdentity, YearAsOf};
pub use standing::{ObligationStatus, YearStanding};
pub use types::{
    Allocation, AllocationKind, Cancellation, CarryOver, ComplianceYear, Emissions, EntryFilter,
    Giver, Obligation, ProvinceCode, ProvinceView, Retired, Surrender, SurrenderQuantities,
    SurrenderState, TransferCause,
};

/// The name of the request field that is reported when a quantity is rejected.
const QUANTITY: &str = "quantity_tco2e";

/// All compliance entries, and the indexes derived from them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Compliance {
    pub(crate) provinces: BTreeMap<AccountId, ProvinceCode>,
    pub(crate) allocations: Book<Allocation>,
    pub(crate) emissions: Book<Emissions>,
    pub(crate) surrenders: Book<Surrender>,
    pub(crate) cancellations: Book<Cancellation>,
    pub(crate) carry_overs: Book<CarryOver>,
    pub(crate) applications: Book<CarryOverApplication>,
    pub(crate) offsets: Book<Offset>,
    pub(crate) instructions: Book<OffsetInstruction>,

    /// Index of each province's own account.
    own_accounts: BTreeMap<ProvinceCode, AccountId>,
    /// Index of each province's firms.
    firms: BTreeMap<ProvinceCode, BTreeSet<AccountId>>,
    /// Index of obligations by year and firm. An obligation exists once the firm's emissions are
    /// recorded.
    years: BTreeMap<(ComplianceYear, AccountId), YearLine>,
    pub(crate) obligations: obligation_index::ObligationIndex,
    public: public_index::PublicIndex,
    /// Index of undecided surrender applications by account. If another holder provides the
    /// allowances, the application is listed under both accounts.
    waiting: BTreeSet<(AccountId, u64)>,
    /// Index of the permanently retired quantities, by instrument.
    retired: BTreeMap<InstrumentCode, Retired>,
    /// Index of the quantities carried over, by account and target vintage.
    carried_into: BTreeMap<(AccountId, InstrumentCode), Quantity>,
    /// Index of the quantities in pending carry-over applications, by account and target vintage.
    applied_into: BTreeMap<(AccountId, InstrumentCode), Quantity>,
    /// Index of offsets by the CCER registry's reference.
    offsets_by_reference: BTreeMap<String, u64>,
    /// Index of offsets by their normalized reference (see `text::comparable`). If several offsets
    /// share a normalized reference, the first offset is listed.
    offsets_by_comparable_reference: BTreeMap<String, u64>,
    /// The time and the number of the latest instruction to cancel that the CCER registry refused.
    last_refusal: Option<(LedgerTime, u64)>,
}

/// A firm's obligation for one year, and the quantities surrendered and pending against it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct YearLine {
    emissions: u64,
    verified: Quantity,
    surrendered: SurrenderQuantities,
    pending: SurrenderQuantities,
}

impl YearLine {
    fn shortfall(&self) -> Quantity {
        types::left_of(self.verified, self.surrendered.total())
    }

    /// Returns the surrendered and pending quantities together.
    fn asked(&self) -> Result<SurrenderQuantities, Rejection> {
        Ok(SurrenderQuantities {
            allowances: plus(self.surrendered.allowances, self.pending.allowances)?,
            reductions: plus(self.surrendered.reductions, self.pending.reductions)?,
        })
    }

    /// Returns the part of the obligation that is neither surrendered nor pending.
    fn not_applied_for(&self) -> Quantity {
        types::left_of(self.shortfall(), self.pending.total())
    }
}

impl Ledger {
    pub(crate) fn execute_compliance_command(
        &mut self,
        command: &ComplianceCommand,
    ) -> Result<Receipt, Rejection> {
        use ComplianceCommand as Command;
        match command {
            Command::AssignProvince { account, province, document } => {
                self.assign_province(*account, *province, document)
            }
            Command::Allocate { province, account, instrument, kind, quantity, document } => {
                self.require_no_deduction(*province, *account)?;
                self.allocate(*province, *account, *instrument, *kind, *quantity, document)
            }
            Command::Recall { account, instrument, quantity, document } => {
                self.recall_by_officers(*account, *instrument, *quantity, document)
            }
            Command::RecordEmissions { by, account, year, verified, report_sha256 } => {
                self.record_emissions(*by, *account, *year, *verified, report_sha256)
            }
            Command::CorrectEmissions { corrects, verified, report_sha256, document } => {
                self.correct_emissions(*corrects, *verified, report_sha256, document)
            }
            Command::ApplySurrender { account, year, instrument, quantity } => {
                self.apply_surrender(*account, *year, *instrument, *quantity)
            }
            Command::ApproveSurrender { province, surrender } => {
                self.approve_surrender(*province, *surrender)
            }
            Command::DeclineSurrender { province, surrender, reason } => {
                self.decline_surrender(*province, *surrender, reason)
            }
            Command::AskHelp { account, helper, year, instrument, quantity } => {
                self.ask_help(*account, *helper, *year, *instrument, *quantity)
            }
            Command::GiveHelp { helper, surrender } => self.give_help(*helper, *surrender),
            Command::DeclineHelp { party, surrender, reason } => {
                self.decline_help(*party, *surrender, reason)
            }
            Command::EntrustSurrender {
                province,
                account,
                year,
                instrument,
                quantity,
                document,
            } => {
                self.entrust_surrender(*province, *account, *year, *instrument, *quantity, document)
            }
            Command::CarryOver { .. } => self.carry_over(command),
            Command::Cancel { account, instrument, quantity, beneficiary, reason } => {
                self.cancel(*account, *instrument, *quantity, beneficiary, reason)
            }
            Command::Transfer { cause, from, to, part, document, document_sha256, succession } => {
                self.transfer(*cause, [*from, *to], *part, document, document_sha256, *succession)
            }
        }
    }

    /// Returns an account's holding of an instrument, after checking that its `registered` position
    /// holds at least `quantity`.
    pub(crate) fn registered(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Holding, Rejection> {
        let holding = self.known_balances(account, "account_id")?.holding(instrument);
        self.known_instrument(instrument, "instrument")?;
        positive_quantity(quantity, QUANTITY)?;
        if holding.registered < quantity {
            return Err(Rejection::new(
                Reason::InsufficientHolding,
                QUANTITY,
                messages::registered_short(account.0, holding.registered.0, instrument, quantity.0),
            ));
        }
        Ok(holding)
    }

    pub(crate) fn compliance_books(&self) -> &Compliance {
        &self.compliance.books
    }

    /// Checks that a reversal can take `quantity` from an account's registered position. A reversal
    /// has no quantity to lower, so a shortage has its own message.
    pub(crate) fn check_registered_for_reversal(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<(), Rejection> {
        let Err(mut rejection) = self.registered(account, instrument, quantity) else {
            return Ok(());
        };
        if rejection.reason == Reason::InsufficientHolding
            && !self.replays(OldRule::IncompleteReversals)
        {
            let free = self.known_balances(account, "account_id")?.holding(instrument).registered;
            rejection.message = messages::reversal_short(account.0, free.0, instrument, quantity.0);
        }
        Err(rejection)
    }

    /// Subtracts retired units from the total that all accounts hold of an instrument. The matching
    /// control account is credited separately, when the surrender or other entry is stored.
    fn retire(&mut self, instrument: InstrumentCode, quantity: Quantity) {
        self.change_instrument(instrument, |known| {
            // This cannot underflow, because the account's holding was part of the total.
            known.held = known.held.checked_sub(quantity).unwrap_or_default();
        });
    }
}

impl Compliance {
    fn note_retired(
        &mut self,
        instrument: InstrumentCode,
        control: GoodsControl,
        quantity: Quantity,
    ) {
        let retired = self.retired.entry(instrument).or_default();
        let sum = match control {
            GoodsControl::Surrendered => &mut retired.surrendered,
            GoodsControl::Cancelled => &mut retired.cancelled,
            GoodsControl::CarriedOut => &mut retired.carried_out,
            GoodsControl::Recalled => &mut retired.recalled,
            GoodsControl::Issued => return,
        };
        // This cannot overflow, because the sum is at most the quantity issued.
        *sum = sum.checked_add(quantity).unwrap_or_default();
        // A reversal must leave the same index as loading the records does.
        if *retired == Retired::default() {
            self.retired.remove(&instrument);
        }
    }

    pub(crate) fn retired(&self, instrument: InstrumentCode) -> Retired {
        self.retired.get(&instrument).copied().unwrap_or_default()
    }
}

/// Adds two quantities. An overflow cannot happen in practice, because all issued units of an
/// instrument together fit in a `Quantity`.
fn plus(quantity: Quantity, more: Quantity) -> Result<Quantity, Rejection> {
    quantity.checked_add(more).ok_or_else(|| overflow(QUANTITY))
}

fn minus(quantity: Quantity, less: Quantity) -> Result<Quantity, Rejection> {
    quantity.checked_sub(less).ok_or_else(|| overflow(QUANTITY))
}

fn negative(quantity: Quantity) -> Quantity {
    Quantity(quantity.0.saturating_neg())
}

/// Returns a posting that adds `quantity` to one position of an account's holding.
pub(crate) fn more_of(
    account: AccountId,
    instrument: InstrumentCode,
    position: Position,
    quantity: Quantity,
) -> Posting {
    Posting::Goods { account, instrument, position, quantity }
}

/// Returns a posting that subtracts `quantity` from one position of an account's holding.
pub(crate) fn less_of(
    account: AccountId,
    instrument: InstrumentCode,
    position: Position,
    quantity: Quantity,
) -> Posting {
    more_of(account, instrument, position, negative(quantity))
}

/// Returns a posting that credits a control account.
fn into_control_account(
    instrument: InstrumentCode,
    control: GoodsControl,
    quantity: Quantity,
) -> Posting {
    Posting::GoodsControl { instrument, control, quantity }
}
