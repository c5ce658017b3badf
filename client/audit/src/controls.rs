//! Audits the financial controls added in version 12 of the rules: the requirements of `strict`,
//! and corrections.

pub(crate) mod actors;
pub(crate) mod awaited;
mod balances;
mod ceilings;
pub(crate) mod documents;
pub(crate) mod events;
mod identities;
mod immediate_trades;
mod locked_proceeds;
mod margins;
pub(crate) mod outflows;
mod procedure;
pub(crate) mod proposals;
mod reversals;
mod security;
mod time_setback;
mod trade_reversals;

use std::collections::BTreeMap;

use self::balances::DatedBalances;
use self::documents::Documents;
use self::identities::Identities;
use self::locked_proceeds::LockedProceeds;
use self::reversals::Reversals;
pub(crate) use self::security::{CreditTerms, Security};
pub(crate) use self::trade_reversals::ReversedTrade;
use self::trade_reversals::TradeReversals;
use crate::auditor::Auditor;
use crate::cluster::FURTHER_CONTROLS;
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
    /// Sale proceeds that are locked as security for allowances owed to the reserve, by account,
    /// instrument and bank.
    locked_proceeds: BTreeMap<(u64, Instrument, u64), LockedProceeds>,
    pub(crate) reservations: Reservations,
}

kept!(
    Controls: reversals, documents, identities, securities, ceilings, balances;
    added trade_reversals, locked_proceeds;
    then reservations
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

    /// Checks an event of the financial controls (event kinds 170 to 179 and 187 to 190), and
    /// returns the events that must follow it.
    pub(crate) fn take_control(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        match &event.what {
            EventKind::Reversed { reversed, .. } => self.reverse(event, *reversed)?,
            EventKind::ExcessReturned { surrender, account, .. } => {
                self.compliance.return_excess(event, *surrender, *account)?;
            }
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
                self.reverse_trade(event, *date, *trade)?;
            }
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
        self.controls.trade_reversals.note(event);
        self.controls.documents.note(event, self.cluster.rules_version());
        self.controls.balances.note_payment(event);
        self.controls.balances.note_reporter(event, self.cluster.rules_version());
    }
}
