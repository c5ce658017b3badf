//! The financial controls, one topic in each file.

mod allowance_reversals;
mod balances;
mod bank_orders;
mod ceilings;
mod collateral_sales;
mod delivered_prices;
mod documents;
mod excess;
mod identities;
mod loans;
mod locked_proceeds;
mod margin_prices;
mod pending_recalls;
mod plausibility;
mod procedure;
mod punctuality;
mod reversals;
mod sectors;
mod security;
mod time_setback;
mod topups;
mod trade_corrections;
mod trade_reversals;

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, BankId, ControlsCommand, Date, Fen, InstrumentCode, Ledger, MarketReceipt, PledgeId,
    Price, Quantity, Sector, Trade, TradeNumber,
};

use super::compare::{Difference, same};
use super::{Model, Outcome};

pub(super) use bank_orders::risks_collateral;
pub(super) use documents::is_same_document;
use locked_proceeds::ProceedsLock;
pub(super) use procedure::{bank_of_receipt, needs_second_officer};
pub(super) use reversals::Booking;
use security::Collateral;

/// Everything that the financial controls have recorded.
#[derive(Clone, Debug, Default)]
pub(super) struct ControlsBook {
    /// Every booking of money and every issuance, the oldest first.
    pub(super) bookings: Vec<Booking>,
    /// The other bookings that can be reversed. The default workload does not choose from them.
    pub(super) allowance_bookings: Vec<Booking>,
    /// The numbers of the reversed allocations and recalls, and of their negative entries.
    cancelled_allocations: Vec<u64>,
    /// The part of a pending recall that each recall has collected.
    collected_recalls: BTreeMap<u64, Quantity>,
    /// The number of events in the ledger's journal after the last command.
    events: u64,
    pub(super) collateral: Vec<Collateral>,
    pub(super) ceilings: BTreeMap<PledgeId, Fen>,
    margin_prices: Vec<(InstrumentCode, Date, Price)>,
    sectors: Vec<(AccountId, Vec<Sector>)>,
    /// The identities of each person.
    pub(super) persons: BTreeMap<String, Vec<String>>,
    /// What each bank had to hold at the end of a day, by the day's number.
    balances: Vec<(i64, BTreeMap<BankId, i128>)>,
    pub(super) reporters: BTreeMap<BankId, String>,
    reversed_trades: Vec<(Date, TradeNumber)>,
    /// The trades that corrections have booked, and that are not reversed.
    corrected_trades: Vec<(Date, super::day::Deal)>,
    /// The reserve's loans of money, each with its trade, until the buyer's debt is zero.
    pub(super) money_loans: Vec<(Trade, i128)>,
    /// The reserve's loans of allowances, each with its trade, until the seller's debt is zero.
    pub(super) allowance_loans: Vec<(Trade, i128)>,
    pub(super) collateral_sales: Vec<collateral_sales::CollateralSale>,
    delivered_prices: BTreeMap<InstrumentCode, Price>,
    /// The tonnes that are still to be recalled. A claim that has ended is zero.
    pub(super) recalls: BTreeMap<(AccountId, InstrumentCode), Quantity>,
    pub(super) proceeds: Vec<ProceedsLock>,
    /// The helpers' surrenders that a province has declined.
    pub(super) refused_help: Vec<u64>,
    /// Whether a bank requires a second person, by the name of its shared identity.
    second_person: BTreeMap<String, bool>,
}

/// The model writes no events, so the receipt's event number is not compared.
pub(super) fn recorded() -> Outcome {
    Ok(MarketReceipt::Recorded { event: 0 }.into())
}

impl Model {
    pub(super) fn decide_controls(&mut self, actor: &str, command: &ControlsCommand) -> Outcome {
        match command {
            ControlsCommand::Order(command) => self.execute_officers_order(actor, command),
            ControlsCommand::Reverse { event, original, document, .. } => {
                self.reverse(*event, *original, document)
            }
            ControlsCommand::ReverseTrade { date, number, document } => {
                self.reverse_trade(*date, *number, document)
            }
            ControlsCommand::CorrectTrade { date, trade, document } => {
                self.correct_trade(*date, trade.number, Some(**trade), document)
            }
            ControlsCommand::CarryEntitlements { lines, document } => {
                self.carry_entitlements(lines, document)
            }
            ControlsCommand::SetPendingRecall { account, instrument, quantity, document } => {
                self.set_pending_recall(*account, *instrument, *quantity, document)
            }
            ControlsCommand::TakeLockedProceeds { account, bank, instrument, document } => {
                self.take_locked_proceeds(*account, *instrument, *bank, document)
            }
            ControlsCommand::ReturnExcess { surrender, quantity, document } => {
                self.return_excess(*surrender, *quantity, document)
            }
            ControlsCommand::TakeSecurity { account, bank, document } => {
                self.take_security(*account, *bank, document)
            }
            ControlsCommand::ShortenTopups { date, deadline, document } => {
                self.shorten_topups(*date, *deadline, document)
            }
            ControlsCommand::SetPledgeCeiling { pledge, .. } => self.refuse_new_ceiling(*pledge),
            ControlsCommand::SetSectors { account, sectors, document } => {
                self.set_sectors(*account, sectors, document)
            }
            ControlsCommand::RegisterPerson { person, identities, document } => {
                self.register_person(person, identities, document)
            }
            ControlsCommand::BankOrder { command, .. } => self.execute_bank_order(actor, command),
            ControlsCommand::SetBankSecondPerson { bank, required, document } => {
                self.set_second_person(*bank, *required, document)
            }
            ControlsCommand::SetTimeBack { stated, document } => {
                self.set_time_back(*stated, document)
            }
        }
    }
}

/// Compares each account's sectors, security, pending recalls and locked proceeds.
pub(super) fn compare_controls(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for account in (1..=model.last_account().0).map(AccountId) {
        let found = ledger.sectors_of(account).to_vec();
        same(|| format!("sectors of {}", account.0), &model.sectors_of(account), &found)?;
        let found: Vec<_> = ledger.pending_recalls_of(account).collect();
        same(
            || format!("pending recalls of {}", account.0),
            &model.pending_recalls(account),
            &found,
        )?;
        for code in model.instruments.keys().copied() {
            let at = |bank: &BankId| Some((*bank, model.locked_proceeds(account, code, *bank)?));
            let expected: Vec<_> = model.banks.keys().filter_map(at).collect();
            let found: Vec<_> = ledger.locked_proceeds_of(account, code).collect();
            same(|| format!("locked proceeds of {} for {code}", account.0), &expected, &found)?;
        }
        for bank in model.banks.keys().copied() {
            let (expected, found) = (model.security(account, bank), ledger.security(account, bank));
            same(
                || format!("security of {} at {}", account.0, bank.0),
                &expected.as_ref(),
                &found,
            )?;
        }
    }
    Ok(())
}
