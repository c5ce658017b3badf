//! Financial controls: the procedures that keep one person from acting alone, and the corrections
//! that two officers can make. `docs/controls.md` explains them to an auditor.

mod allowance_booking;
mod bank_orders;
mod booking;
mod events;
pub(crate) mod maker_checker;
pub(crate) mod messages;
pub(crate) mod outcomes;
mod persons;
mod procedure;
pub(crate) mod proposals;
mod records;
mod references;
mod reversal;
mod tables;
mod time_jump;
mod time_setback;
mod trade_correction;
mod trade_reversal;

pub use self::events::ControlsEvent;
pub(crate) use self::tables::{ControlsTables, record};
pub use self::trade_correction::CorrectedTrade;
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::{
    AccountId, BankId, Date, Fen, InstrumentCode, LedgerTime, PledgeId, Quantity, TradeNumber,
};
use crate::command::Command;
use crate::entry::Entry;
use crate::facts::Facts;
use crate::journal::{EventKind, Posting};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::{CarriedSteps, Sector};
use crate::topics::outflow::Purpose;
pub use allowance_booking::{AllowanceBooking, AllowanceBookingKind, AllowanceRecords};
pub use booking::{BookingDetails, Reversible};
pub use persons::IDENTITIES_PER_PERSON_LIMIT;
pub(crate) use persons::PersonOf;
pub use procedure::SOLO_TOPUP_WINDOW_LIMIT_MS;
pub(crate) use reversal::UndoneBooking;
pub(crate) use trade_reversal::ReversedTrade;

/// A command of the financial controls. Each one needs a checker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ControlsCommand {
    /// Executes a command that one officer may not submit alone. One officer proposes this order
    /// and a second officer approves it.
    Order(Box<Command>),
    /// Reverses an earlier event by booking the opposite postings.
    Reverse {
        event: u64,
        /// The postings of the event to reverse. The ledger cannot check them, because it does not
        /// store past events. The node that appends the approval to the log compares them with its
        /// journal.
        original: Reversible,
        details: Box<BookingDetails>,
        document: String,
    },
    /// Reverses a settled trade after one of its parties has objected. The seller gets the
    /// allowances back, and the buyer gets the money back.
    ReverseTrade { date: Date, number: TradeNumber, document: String },
    /// Books a trade of a finalized day, in place of the settled trade with its number, if any.
    CorrectTrade { date: Date, trade: Box<crate::base::types::Trade>, document: String },
    /// Sets the quantity that is still to be recalled from an account. A quantity of zero cancels
    /// the pending recall.
    SetPendingRecall {
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: String,
    },
    /// Seizes a seller's locked sale proceeds, because the seller has not returned borrowed
    /// allowances to the reserve in time.
    TakeLockedProceeds {
        account: AccountId,
        bank: BankId,
        instrument: InstrumentCode,
        document: String,
    },
    /// Returns allowances that a firm surrendered beyond its corrected emissions.
    ReturnExcess { surrender: u64, quantity: Quantity, document: String },
    /// Seizes the allowances that secure an account's overdue debt to the reserve.
    TakeSecurity { account: AccountId, bank: BankId, document: String },
    /// Moves a day's top-up deadline to an earlier time.
    ShortenTopups { date: Date, deadline: LedgerTime, document: String },
    /// Sets, on a court's ruling, the maximum amount that a pledge secures. It applies only to a
    /// pledge that was filed without such a maximum.
    SetPledgeCeiling { pledge: PledgeId, ceiling: Fen, document: String },
    /// Replaces the previous system's figures in firms' entitlements.
    CarryEntitlements { lines: Vec<CarriedSteps>, document: String },
    /// Replaces the sectors of a firm.
    SetSectors { account: AccountId, sectors: Vec<Sector>, document: String },
    /// Replaces the list of identities that belong to one person.
    RegisterPerson { person: String, identities: Vec<String>, document: String },
    /// Executes a release, a default, a correction of a claim or the acceptance of a substitution
    /// that two staff members of the pledgee have decided.
    BankOrder { bank: BankId, command: Box<Command> },
    /// Sets whether a bank can submit the operations of a `BankOrder` only as such orders.
    SetBankSecondPerson { bank: BankId, required: bool, document: String },
    /// Sets ledger time back to the timestamp of the log entry that approves this command.
    SetTimeBack {
        /// The true time when the command was proposed, according to an independent clock.
        stated: LedgerTime,
        document: String,
    },
}

impl ControlsCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Reverse { .. } => Facts::CHECKER.checked_by_rule(&[Purpose::Reversal]),
            Self::ReverseTrade { .. } | Self::CorrectTrade { .. } => {
                Facts::CHECKER.checked_by_rule(&[Purpose::TradeReversal])
            }
            Self::TakeSecurity { .. } | Self::TakeLockedProceeds { .. } => {
                Facts::CHECKER.checked_by_rule(&[Purpose::SecurityTaking])
            }
            Self::Order(_)
            | Self::SetPendingRecall { .. }
            | Self::CarryEntitlements { .. }
            | Self::ReturnExcess { .. }
            | Self::ShortenTopups { .. }
            | Self::SetPledgeCeiling { .. }
            | Self::SetSectors { .. }
            | Self::RegisterPerson { .. }
            | Self::BankOrder { .. }
            | Self::SetBankSecondPerson { .. }
            | Self::SetTimeBack { .. } => Facts::CHECKER,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Order(command) | Self::BankOrder { command, .. } => command.correction(),
            Self::CorrectTrade { .. } => Correction::TradeReversal,
            Self::Reverse { .. } | Self::ReverseTrade { .. } | Self::ReturnExcess { .. } => {
                Correction::Final(
                    "It is a correction. If it was wrong, the original is booked again.",
                )
            }
            Self::SetPendingRecall { .. } => Correction::UndoneBy("PendingRecall"),
            Self::TakeSecurity { .. } | Self::TakeLockedProceeds { .. } => {
                Correction::SEIZES_SECURITY
            }
            Self::ShortenTopups { .. }
            | Self::CarryEntitlements { .. }
            | Self::SetPledgeCeiling { .. }
            | Self::SetSectors { .. }
            | Self::RegisterPerson { .. }
            | Self::SetBankSecondPerson { .. }
            | Self::SetTimeBack { .. } => Correction::MovesNoValue,
        }
    }
}

impl Ledger {
    pub(crate) fn execute_controls_command(
        &mut self,
        entry: &Entry,
        command: &ControlsCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            ControlsCommand::Order(command) => self.execute_officers_order(entry, command),
            ControlsCommand::Reverse { event, original, details, document } => {
                self.reverse(*event, *original, details, document)
            }
            ControlsCommand::CorrectTrade { date, trade, document } => {
                self.correct_trade(*date, trade.number, Some(**trade), document)
            }
            ControlsCommand::ReverseTrade { date, number, document } => {
                self.reverse_trade(*date, *number, document)
            }
            ControlsCommand::CarryEntitlements { lines, document } => {
                self.carry_entitlements(lines, document)
            }
            ControlsCommand::SetPendingRecall { account, instrument, quantity, document } => {
                self.set_pending_recall(*account, *instrument, *quantity, document)
            }
            ControlsCommand::TakeLockedProceeds { account, bank, instrument, document } => {
                self.take_locked_proceeds((*account, *bank), *instrument, document)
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
            ControlsCommand::SetPledgeCeiling { pledge, ceiling, document } => {
                self.set_pledge_ceiling(*pledge, *ceiling, document)
            }
            ControlsCommand::SetSectors { account, sectors, document } => {
                self.set_sectors(*account, sectors, document)
            }
            ControlsCommand::RegisterPerson { person, identities, document } => {
                self.register_person(person, identities, document)
            }
            ControlsCommand::BankOrder { command, .. } => self.execute_bank_order(entry, command),
            ControlsCommand::SetBankSecondPerson { bank, required, document } => {
                self.set_bank_second_person(*bank, *required, document)
            }
            ControlsCommand::SetTimeBack { stated, document } => {
                self.set_time_back(entry.proposed_at, *stated, document)
            }
        }
    }

    /// Applies the allowance postings, records the event, and returns a receipt with the event's
    /// number.
    pub(crate) fn record_decision(
        &mut self,
        what: impl Into<EventKind>,
        postings: Vec<Posting>,
    ) -> Receipt {
        let event = self.next_event();
        self.post_and_record(what, postings);
        MarketReceipt::Recorded { event }.into()
    }

    /// Records the event that creates a thing, and returns the thing's id as the receipt.
    pub(crate) fn record_creation(&mut self, what: impl Into<EventKind>) -> Receipt {
        let id = self.next_id();
        self.record(what, Vec::new());
        MarketReceipt::Recorded { event: id }.into()
    }
}
