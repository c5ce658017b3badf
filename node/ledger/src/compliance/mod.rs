//! Yearly compliance: provinces allocate, emissions are verified, firms
//! surrender, old vintages are carried over, holders cancel, tonnes change
//! hands without a trade.
//!
//! The state is the entries; sums over them are indexes that loading rebuilds.
//! Nothing here is touched by a trade: what a firm has sold is added up from
//! the days' trades when it matters.

mod allocation;
mod book;
mod cancellation;
mod carry_over;
mod carry_over_application;
mod carry_over_limit;
mod carry_over_types;
mod command;
mod emissions;
mod entrusted;
mod excess;
mod help;
mod invariants;
mod late_delivery;
mod net_sales;
mod offset;
mod offset_instruction;
mod offset_types;
mod pending_recall;
mod province;
mod public_totals;
mod punctuality;
mod queries;
mod receipt;
mod records;
mod sectors;
mod standing;
mod surrender;
mod transfer;
mod types;

use std::collections::{BTreeMap, BTreeSet};

use crate::account::{overflow, positive_quantity};
use crate::journal::{GoodsControl, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::types::{AccountId, InstrumentCode, Quantity};

pub(crate) use book::{Book, Entry};
pub use carry_over_limit::CarryOverStanding;
pub use carry_over_types::{
    CARRY_OVERS_PER_ORDER, CarryOverApplication, CarryOverCommand, CarryOverFigures,
    CarryOverLimit, CarryOverState, Sector,
};
pub use command::ComplianceCommand;
pub use help::HELP_ASKED_LIMIT;
pub(crate) use net_sales::NetSales;
pub use offset_types::{
    InstructionKind, InstructionState, Offset, OffsetCommand, OffsetInstruction, OffsetItem,
    OffsetRefusal,
};
pub use receipt::ComplianceReceipt;
pub use standing::{ObligationStatus, YearStanding};
pub use types::{
    Allocation, AllocationKind, Cancellation, CarryOver, ComplianceYear, Emissions, EntryFilter,
    Giver, Means, Obligation, ProvinceCode, ProvinceView, Retired, Surrender, SurrenderState,
    TransferCause,
};

/// Where every number of tonnes is refused.
const QUANTITY: &str = "quantity_tco2e";

/// All entries, and what they add up to.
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

    /// Index: the accounts that are the provinces' own.
    own_accounts: BTreeMap<ProvinceCode, AccountId>,
    /// Index: the provinces' firms.
    firms: BTreeMap<ProvinceCode, BTreeSet<AccountId>>,
    /// Index: what each firm owes for a year; none before its emissions.
    years: BTreeMap<(ComplianceYear, AccountId), YearLine>,
    /// Index: applications that wait for a helper or a province, by firm and by helper.
    waiting: BTreeSet<(AccountId, u64)>,
    /// Index: where tonnes went for good.
    retired: BTreeMap<InstrumentCode, Retired>,
    /// Index: what accounts have carried over into a vintage.
    carried_into: BTreeMap<(AccountId, InstrumentCode), Quantity>,
    /// Index: the same of applications that wait.
    applied_into: BTreeMap<(AccountId, InstrumentCode), Quantity>,
    /// Index: offsets by what the other registry calls them.
    offsets_by_reference: BTreeMap<String, u64>,
    /// The first offset under each reference, in the form of `text::comparable`.
    offsets_by_comparable_reference: BTreeMap<String, u64>,
    /// Index: instructions that wait for the other registry.
    open_instructions: BTreeSet<u64>,
}

/// What a firm owes for a year.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct YearLine {
    emissions: u64,
    verified: Quantity,
    surrendered: Means,
    pending: Means,
}

impl YearLine {
    fn shortfall(&self) -> Quantity {
        types::left_of(self.verified, self.surrendered.total())
    }

    /// What is surrendered and what waits, together.
    fn asked(&self) -> Result<Means, Rejection> {
        Ok(Means {
            allowances: plus(self.surrendered.allowances, self.pending.allowances)?,
            reductions: plus(self.surrendered.reductions, self.pending.reductions)?,
        })
    }

    /// What is neither surrendered nor waits for a province.
    fn not_asked_yet(&self) -> Quantity {
        types::left_of(self.shortfall(), self.pending.total())
    }
}

impl Ledger {
    pub(crate) fn carry_out_compliance(
        &mut self,
        command: &ComplianceCommand,
    ) -> Result<Receipt, Rejection> {
        use ComplianceCommand as Command;
        match command {
            Command::AssignProvince { account, province, document } => {
                self.assign_province(*account, *province, document)
            }
            Command::Allocate { province, account, instrument, kind, quantity, document } => {
                self.allocate(*province, *account, *instrument, *kind, *quantity, document)
            }
            Command::Recall { account, instrument, quantity, document } => {
                self.recall(*account, *instrument, *quantity, document)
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

    /// What an account holds of an instrument, and that so much of it is registered.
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
                format!(
                    "account {} has {} t of {instrument} registered and free, {} t were asked; \
                     move them there from trading, or ask for less",
                    account.0, holding.registered.0, quantity.0
                ),
            ));
        }
        Ok(holding)
    }

    /// Takes tonnes that an account no longer holds out of the instrument's sum. Where they
    /// went the entry's record says.
    fn retire(&mut self, instrument: InstrumentCode, quantity: Quantity) {
        self.change(record::Instrument(instrument), |known| {
            // What an account held is a part of it.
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
        // At most what was issued.
        *sum = sum.checked_add(quantity).unwrap_or_default();
    }

    pub(crate) fn retired(&self, instrument: InstrumentCode) -> Retired {
        self.retired.get(&instrument).copied().unwrap_or_default()
    }
}

/// An instrument's tonnes fit one number, so neither of these is ever refused.
fn plus(quantity: Quantity, more: Quantity) -> Result<Quantity, Rejection> {
    quantity.checked_add(more).ok_or_else(|| overflow(QUANTITY))
}

fn minus(quantity: Quantity, less: Quantity) -> Result<Quantity, Rejection> {
    quantity.checked_sub(less).ok_or_else(|| overflow(QUANTITY))
}

fn negative(quantity: Quantity) -> Quantity {
    Quantity(quantity.0.saturating_neg())
}

/// More tonnes in a part of an account's holding.
pub(crate) fn more_of(
    account: AccountId,
    instrument: InstrumentCode,
    position: Position,
    quantity: Quantity,
) -> Posting {
    Posting::Goods { account, instrument, position, quantity }
}

/// Less of them.
pub(crate) fn less_of(
    account: AccountId,
    instrument: InstrumentCode,
    position: Position,
    quantity: Quantity,
) -> Posting {
    more_of(account, instrument, position, negative(quantity))
}

/// More tonnes in a control account.
fn into_control_account(
    instrument: InstrumentCode,
    control: GoodsControl,
    quantity: Quantity,
) -> Posting {
    Posting::GoodsControl { instrument, control, quantity }
}
