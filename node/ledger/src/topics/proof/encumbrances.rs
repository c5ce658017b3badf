//! The report of a search: a firm's allowances, and the claims of all topics on them.
//!
//! A search is a log entry and not a read. The report is therefore linearizable, both cities can
//! sign it, and the firm sees who searched.

use std::collections::BTreeMap;

use super::ProofEvent;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, Date, FreezeId, InstrumentCode, Quantity};
use crate::claims::Claim;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::ComplianceYear;
use crate::topics::freeze::FreezeTarget;
use crate::topics::holder::{Restricted, bank_of};

/// A firm's allowances and all claims on them. It names no lender, court or counterparty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncumbranceReport {
    pub account: AccountId,
    pub uscc: String,
    pub name: String,
    /// The body that certifies the report. Empty if none is set.
    pub issuer: String,
    /// Whether a court has frozen the whole account.
    pub is_frozen: bool,
    /// Whether a restriction forbids the firm to dispose of allowances.
    pub is_restricted: bool,
    pub owes_reserve: bool,
    /// Every instrument with a quantity other than 0, in order.
    pub instruments: Vec<(InstrumentCode, InstrumentEncumbrances)>,
    /// The latest year with verified emissions, and every earlier year with a shortfall.
    pub surrenders: Vec<ComingSurrender>,
}

/// The quantities of one instrument in a report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InstrumentEncumbrances {
    /// The allowances in all positions of the account.
    pub held: Quantity,
    /// The quantity that the firm could offer as collateral now.
    pub free: Quantity,
    /// Collateral of pledges that are in force.
    pub pledged: Quantity,
    /// Collateral of pledges that are not active yet, and substitute collateral on offer.
    pub offered: Quantity,
    /// Security for debts to the registry's reserve.
    pub reserve_security: Quantity,
    /// Allowances that court freezes hold.
    pub frozen: Quantity,
    /// The part of the pledged quantity whose release and sale a court has blocked.
    pub stayed: Quantity,
    /// The quantity for which further court freezes wait.
    pub queued: Quantity,
    /// Allowances that are locked for a clearing house, or offered to one.
    pub locked: Quantity,
    /// Allowances that await a decision on a surrender or a carry-over.
    pub set_aside: Quantity,
    /// Allowances that undelivered sales or orders at the exchange need.
    pub committed: Quantity,
    /// Purchases that become available when the next settlement day opens.
    pub bought_today: Quantity,
    /// Purchases under open repos, which the firm must sell back.
    pub repo_bought: Quantity,
    /// Sales under open repos, which the firm must buy back. The firm does not hold them.
    pub repo_sold: Quantity,
    /// The quantity that the firm has undertaken to pledge from a future allocation.
    pub undertaken: Quantity,
    /// The quantity that the firm must still give back under a pending recall.
    pub recalled: Quantity,
}

/// A firm's obligation to surrender allowances for one year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ComingSurrender {
    pub year: ComplianceYear,
    pub verified: Quantity,
    /// The verified emissions minus the approved surrenders.
    pub shortfall: Quantity,
    /// The year's deadline, or the firm's next due date during a grace period.
    pub deadline: Date,
}

stored_struct!(EncumbranceReport: account, uscc, name, issuer, is_frozen, is_restricted,
    owes_reserve, instruments, surrenders);
stored_struct!(InstrumentEncumbrances: held, free, pledged, offered, reserve_security, frozen,
    stayed, queued, locked, set_aside, committed, bought_today, repo_bought, repo_sold,
    undertaken, recalled);
stored_struct!(ComingSurrender: year, verified, shortfall, deadline);

type Lines = BTreeMap<InstrumentCode, InstrumentEncumbrances>;

/// Adds to a sum. Only claims that hold no allowances, such as undertakings, can reach the maximum.
fn add(sum: &mut Quantity, more: Quantity) {
    sum.0 = sum.0.saturating_add(more.0);
}

fn less(whole: Quantity, part: Quantity) -> Quantity {
    Quantity(whole.0.saturating_sub(part.0))
}

impl Ledger {
    pub(super) fn search_encumbrances(
        &mut self,
        actor: &str,
        account: AccountId,
    ) -> Result<EventKind, Rejection> {
        let bank = bank_of(actor);
        bank.map_or(Ok(()), |bank| self.require_search_consent(bank, account))?;
        let report = Box::new(self.encumbrance_report(account)?);

        if let Some(bank) = bank {
            self.count_search(actor, bank, account);
        }
        Ok(ProofEvent::EncumbrancesCertified { report }.into())
    }

    /// Returns the report that a search would record now. It checks no consent.
    ///
    /// # Errors
    /// Rejects with `UNKNOWN_ACCOUNT` if the account does not exist.
    pub fn encumbrance_report(&self, account: AccountId) -> Result<EncumbranceReport, Rejection> {
        let (uscc, name) = self.code_and_name(account)?;
        let mut lines = self.claimed_quantities(account);
        self.add_holdings(account, &mut lines);
        lines.retain(|_, line| *line != InstrumentEncumbrances::default());
        Ok(EncumbranceReport {
            account,
            uscc,
            name,
            issuer: self.issuer_name(),
            is_frozen: self.is_frozen(account),
            is_restricted: self.first_restriction(account, &[Restricted::Units]).is_some(),
            owes_reserve: self.has_claim(account, Claim::ReserveDebt),
            instruments: lines.into_iter().collect(),
            surrenders: self.coming_surrenders(account),
        })
    }

    /// Sums the quantities of an account's open contracts, freezes and recalls.
    fn claimed_quantities(&self, account: AccountId) -> Lines {
        let mut lines = Lines::new();
        for pledge in self.open_pledges_of(account) {
            let line = lines.entry(pledge.instrument).or_default();
            let sum = if pledge.state.is_offer() { &mut line.offered } else { &mut line.pledged };
            add(sum, pledge.quantity);
            if pledge.stays > 0 {
                add(&mut line.stayed, pledge.quantity);
            }
            if let Some(offer) = pledge.substitution {
                add(&mut lines.entry(offer.instrument).or_default().offered, offer.quantity);
            }
        }
        for freeze in self.freezes_after(Some(account), FreezeId(0)) {
            if let FreezeTarget::Tonnes { instrument, .. } = freeze.target {
                add(&mut lines.entry(instrument).or_default().queued, self.queued_for(freeze).0);
            }
        }
        for lock in self.open_locks_of(account) {
            if lock.account == account {
                add(&mut lines.entry(lock.instrument).or_default().locked, lock.quantity);
            }
        }
        for terms in self.open_repo_terms(account) {
            let line = lines.entry(terms.instrument).or_default();
            let sum =
                if terms.buyer == account { &mut line.repo_bought } else { &mut line.repo_sold };
            add(sum, terms.quantity);
        }
        for (_, terms) in self.undertakings_of(account) {
            add(&mut lines.entry(terms.instrument).or_default().undertaken, terms.quantity);
        }
        for (instrument, owed) in self.pending_recalls_of(account) {
            lines.entry(instrument).or_default().recalled = owed;
        }
        lines
    }

    /// Adds the account's positions. The part of a position that no contract explains is reported
    /// too, so that every tonne that is held appears in the report.
    fn add_holdings(&self, account: AccountId, lines: &mut Lines) {
        for &instrument in self.all_instruments().keys() {
            let held = self.holding_of(account, instrument);
            let line = lines.entry(instrument).or_default();
            line.held = held.total().unwrap_or_default();
            if self.usable_until(instrument).is_none_or(|last_day| last_day > self.today()) {
                line.free = self.free_to_pledge(account, instrument);
            }
            line.reserve_security = less(less(held.pledged, line.pledged), line.offered);
            line.frozen = held.frozen;
            line.set_aside = less(held.pending_out, line.locked);
            line.committed = less(held.trading, self.uncommitted_allowances(account, instrument));
            line.bought_today = held.pending_in;
        }
    }

    fn coming_surrenders(&self, account: AccountId) -> Vec<ComingSurrender> {
        let years = self.obligations_of(account);
        let latest = years.last().map(|it| it.year);
        let shown = years.iter().filter(|it| it.shortfall().0 > 0 || Some(it.year) == latest);
        shown
            .map(|it| ComingSurrender {
                year: it.year,
                verified: it.verified,
                shortfall: it.shortfall(),
                deadline: match self.replays(OldRule::SearchesIgnoreGrace) {
                    true => self.surrender_terms(it.year).deadline,
                    false => self.surrender_terms_of(it, self.today()).deadline,
                },
            })
            .collect()
    }
}
