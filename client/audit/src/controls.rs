//! Audits the financial controls added in version 12 of the rules: the requirements of `strict`,
//! and corrections.

pub(crate) mod actors;
pub(crate) mod allowance_bookings;
pub(crate) mod awaited;
mod balances;
mod bank_orders;
mod bookings;
mod ceilings;
mod delivered_prices;
pub(crate) mod documents;
pub(crate) mod events;
mod extra;
mod identities;
mod immediate_trades;
mod loans;
mod locked_proceeds;
mod margins;
pub(crate) mod outflows;
mod procedure;
pub(crate) mod proposals;
mod reversals;
mod reversed_trade;
mod security;
mod time_setback;
mod trade_corrections;
pub(crate) mod trade_reversals;

use std::collections::{BTreeMap, BTreeSet};

use self::balances::DatedBalances;
use self::documents::Documents;
use self::identities::Identities;
pub(crate) use self::loans::lent_tonnes;
use self::locked_proceeds::LockedProceeds;
use self::reversals::Reversals;
pub(crate) use self::reversed_trade::ReversedTrade;
pub(crate) use self::security::{CreditTerms, Security};
use self::trade_reversals::TradeReversals;
use crate::auditor::Auditor;
use crate::cluster::{COMPLETE_REVERSALS, FURTHER_CONTROLS};
use crate::controls::awaited::Awaited;
use crate::finding::CheckResult;
use crate::journal::code::{HolderKind, Instrument, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::pre_trade::Reservations;
use crate::state::stored_books::kept;

/// The state of the financial controls, derived from the events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Controls {
    reversals: Reversals,
    documents: Documents,
    pub(crate) identities: Identities,
    /// The security for debts to the reserve, by account and bank.
    pub(crate) securities: BTreeMap<(u64, u64), Security>,
    /// The maximum secured amount in fen, by pledge.
    pub(crate) ceilings: BTreeMap<u64, i64>,
    pub(crate) balances: DatedBalances,
    pub(crate) trade_reversals: TradeReversals,
    pub(crate) instructions: crate::cash::instructions::Instructions,
    /// Sale proceeds that are locked as security for allowances owed to the reserve, by account,
    /// instrument and bank.
    locked_proceeds: BTreeMap<(u64, Instrument, u64), LockedProceeds>,
    pub(crate) reservations: Reservations,
    bookings: bookings::Bookings,
    loans: loans::Loans,
    /// The delivered price of each instrument for which an event has set that price.
    delivered_prices_fen: BTreeMap<Instrument, i64>,
    pub(crate) allowances: allowance_bookings::AllowanceBookings,
    /// The banks that require a second person.
    second_person_banks: BTreeSet<u64>,
    pub(crate) roster: crate::roster::Roster,
}

kept!(
    Controls: instructions, reversals, documents, identities, securities, ceilings, balances, trade_reversals,
    locked_proceeds, reservations, bookings, loans, delivered_prices_fen, allowances,
    second_person_banks, roster
);

impl Auditor {
    pub(crate) fn is_strict(&self, event: &Event) -> bool {
        self.parameters.is_strict(beijing_days(event.ledger_time_ms))
    }

    /// Returns whether strict controls are in force, including the checks that version 13 of the
    /// rules added to them.
    fn has_further_controls(&self, event: &Event) -> bool {
        self.cluster.rules_version() >= FURTHER_CONTROLS && self.is_strict(event)
    }

    /// Checks an event of the financial controls (the topic `Corrections`), and
    /// returns the events that must follow it.
    pub(crate) fn take_control(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        match &event.what {
            EventKind::Reversed { reversed, .. } => return self.reverse(event, *reversed),
            EventKind::WithdrawalReopened { withdrawal, .. } => {
                return self.reopen_withdrawal(event, *withdrawal, awaited);
            }
            EventKind::TradingFeesAdjusted { account, fen } => {
                awaited.ok_or_else(awaited::without_cause)?;
                self.fees.adjust(*account, *fen);
            }
            EventKind::ExcessReturned { surrender, account, .. } => {
                self.compliance.return_excess(event, *surrender, *account)?;
            }
            EventKind::AllocationReversed { .. }
            | EventKind::SurrenderReversed { .. }
            | EventKind::LockRestored { .. } => self.restore_record(event, awaited)?,
            EventKind::CoverSecured { .. } => self.secure_cover(event, awaited)?,
            EventKind::SecurityReleased { account, bank } => {
                self.release_security(event, (*account, *bank), awaited)?;
            }
            EventKind::SecurityTaken { account, bank, claim_fen, .. } => {
                self.take_security(event, (*account, *bank), *claim_fen)?;
            }
            EventKind::TopupsShortened { date, deadline_ms, parties, .. } => {
                self.day(*date)?.shorten_topups(event.ledger_time_ms, *deadline_ms, parties)?;
            }
            EventKind::PledgeCeilingSet { .. } => self.set_ceiling(event, awaited)?,
            EventKind::MarginPricesSet { date, prices } => {
                return self.set_margin_prices(*date, prices, awaited);
            }
            EventKind::SectorsSet { account, sectors, .. } => {
                self.books.must_be_of_kind(*account, HolderKind::Emitter)?;
                self.compliance.set_sectors(*account, sectors)?;
            }
            EventKind::PersonRegistered { person, identities, .. } => {
                self.controls.identities.announce(person, identities)?;
            }
            EventKind::TradeReversed { date, trade, .. } => {
                return self.reverse_trade(event, *date, *trade);
            }
            EventKind::TradeCorrected { .. } => return self.correct_trade(event),
            EventKind::ProceedsLocked { .. }
            | EventKind::ProceedsUnlocked { .. }
            | EventKind::LockedProceedsTaken { .. } => {
                return self.take_proceeds_event(event, awaited);
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Records a valid event that a later event may reverse, repeat or be compared with.
    pub(crate) fn note_for_controls(&mut self, event: &Event) {
        self.controls.reversals.note(event);
        self.controls.bookings.note(event);
        if self.cluster.rules_version() >= COMPLETE_REVERSALS {
            self.controls.bookings.last_early_proposal.get_or_insert(self.proposals.latest());
            self.controls.loans.note(event);
            self.pledges.note_sale(event);
        }
        self.note_interbank(event);
        self.controls.trade_reversals.note(event);
        self.controls.documents.note(event, self.cluster.rules_version());
        self.controls.balances.note_payment(event);
        self.controls.balances.note_reporter(event, self.cluster.rules_version());
    }
}
