//! Audits undertakings to pledge a future allocation. After the allocation, the leader turns an
//! undertaking into an offer with exactly the undertaken terms.

use super::{DAY_MS, holds};
use crate::auditor::Auditor;
use crate::cluster::COMPLETE_REVERSALS;
use crate::controls::actors::{by_firm, by_role, institution};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{AllocationKind, FreePart, HolderKind, Instrument, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::{PledgeParties, PledgeTerms, UndertakingTerms};
use crate::parameters::{WHOLE_BP, share_rounded_down};
use crate::state::stored_books::kept;

/// Maximum number of one firm's open undertakings.
const MAX_OPEN: usize = 16;
/// The time for which the offer of an undertaking is valid.
const OFFER_LIFE_MS: i64 = 30 * DAY_MS;

/// An open undertaking.
#[derive(Clone, Debug)]
pub(super) struct Undertaking {
    terms: UndertakingTerms,
    /// Whether the firm was allocated the vintage after it made the undertaking.
    is_allocated: bool,
}

kept!(Undertaking: terms, is_allocated);

impl super::Pledges {
    pub(crate) fn undertaking_count(&self, account: u64) -> usize {
        self.undertakings.range((account, 0)..=(account, u64::MAX)).count()
    }

    pub(crate) fn undertakings_of(&self, account: u64) -> impl Iterator<Item = &UndertakingTerms> {
        self.undertakings.range((account, 0)..=(account, u64::MAX)).map(|(_, open)| &open.terms)
    }

    /// Marks the undertakings that an allocation makes due. Other events are ignored.
    pub(crate) fn note_allocation(&mut self, event: &Event) {
        let is_allocation = match event.what {
            EventKind::Allocated { allocated, .. } => allocated != AllocationKind::Recall,
            EventKind::SurrenderEntrusted { .. } => true,
            _ => false,
        };
        for posting in event.postings.iter().filter(|_| is_allocation) {
            if let Posting::Goods { account, instrument, tonnes: 1.., .. } = *posting {
                for (_, open) in self.undertakings.range_mut((account, 0)..=(account, u64::MAX)) {
                    open.is_allocated |= open.terms.instrument == instrument;
                }
            }
        }
    }

    fn undertaking(&self, account: u64, number: u64) -> CheckResult<&Undertaking> {
        let what = label!("undertaking of account {account}");
        let none = || Violation::new(what, "an open undertaking", number);
        self.undertakings.get(&(account, number)).ok_or_else(none)
    }
}

impl Undertaking {
    /// Checks that the leader tries the offer after the allocation, and before the loan matures.
    fn check_due(&self, event: &Event) -> CheckResult {
        self.check_leader(event, false)?;
        holds("whether the vintage was allocated after the undertaking", self.is_allocated)
    }

    /// Checks that the leader acts, and that the loan's maturity date has or has not begun.
    fn check_leader(&self, event: &Event, has_matured: bool) -> CheckResult {
        by_role(event, "node")?;
        let is_ahead = self.terms.maturity.days() > beijing_days(event.ledger_time_ms);
        same("whether the loan's maturity date is after today", !has_matured, is_ahead)
    }
}

impl Auditor {
    /// Checks an event about an undertaking, and returns the events that must follow it.
    pub(crate) fn take_undertaking(&mut self, event: &Event) -> CheckResult<Vec<Awaited>> {
        match event.what {
            EventKind::UndertakingMade { account, ref terms } => {
                self.check_undertaking(event, account, terms)?;
                let open = Undertaking { terms: terms.clone(), is_allocated: false };
                let id = self.cluster.ids.id_of(event);
                self.pledges.undertakings.insert((account, id), open);
                if self.cluster.rules_version() >= COMPLETE_REVERSALS {
                    let last = self.compliance.last_allocation();
                    self.controls.allowances.before_undertakings.insert(id, last);
                }
            }
            EventKind::UndertakingPostponed { undertaking, account, .. } => {
                self.pledges.undertaking(account, undertaking)?.check_due(event)?;
            }
            EventKind::UndertakingEnded { undertaking, account, bank } => {
                let open = self.end_undertaking(account, undertaking, bank)?;
                if by_firm(event, account).is_err()
                    && institution(&event.actor) != format!("bank/{bank}")
                {
                    open.check_leader(event, true)?;
                }
            }
            EventKind::UndertakingFulfilled { undertaking, account, bank, pledge } => {
                let open = self.end_undertaking(account, undertaking, bank)?;
                open.check_due(event)?;
                let parties = PledgeParties { pledge, pledgor: account, pledgee: bank };
                return self.offer_of(event, parties, open.terms);
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// After a reversal, an undertaking stays due only if it precedes the `newest` allocation that
    /// remains of its vintage. `newest` is 0 if no allocation remains.
    pub(crate) fn review_undertakings(&mut self, (firm, vintage): (u64, Instrument), newest: u64) {
        let counts = &self.controls.allowances.before_undertakings;
        for ((_, number), open) in self.pledges.undertakings.range_mut((firm, 0)..=(firm, u64::MAX))
        {
            if open.terms.instrument == vintage {
                open.is_allocated &= newest > counts.get(number).copied().unwrap_or(0);
            }
        }
    }

    fn check_undertaking(
        &self,
        event: &Event,
        account: u64,
        terms: &UndertakingTerms,
    ) -> CheckResult {
        by_firm(event, account)?;
        self.books.must_be_of_kind(account, HolderKind::Emitter)?;
        self.compliance.province_of(account)?;
        self.books.must_not_be_frozen(account)?;
        self.compliance.entitlements.check_not_finalized(account, terms.instrument)?;
        let is_admitted = self.books.banks.contains_key(&terms.bank);
        holds("whether the pledgee is an admitted settlement bank", is_admitted)?;
        let is_valid = terms.instrument.vintage().is_some()
            && terms.tonnes > 0
            && (1..=terms.ceiling_fen).contains(&terms.principal_fen)
            && terms.maturity.days() > beijing_days(event.ledger_time_ms)
            && (1..=10_000).contains(&terms.loan_to_value_bp)
            && i64::from(terms.warning_bp) <= WHOLE_BP
            && (1..=terms.warning_bp).contains(&terms.disposal_bp)
            && (DAY_MS..=90 * DAY_MS).contains(&terms.cure_period_ms);
        holds("whether the terms of the undertaking are within their ranges", is_valid)?;
        let what = label!("number of open undertakings of account {account}");
        between(what, (1, MAX_OPEN), self.pledges.undertaking_count(account) + 1)
    }

    fn end_undertaking(
        &mut self,
        account: u64,
        number: u64,
        bank: u64,
    ) -> CheckResult<Undertaking> {
        let open = self.pledges.undertaking(account, number)?.clone();
        same(label!("bank of undertaking {number}"), open.terms.bank, bank)?;
        self.pledges.undertakings.remove(&(account, number));
        self.controls.allowances.before_undertakings.remove(&number);
        Ok(open)
    }

    /// Returns the two events of the offer that an undertaking becomes at the vintage's last close.
    fn offer_of(
        &self,
        event: &Event,
        parties: PledgeParties,
        terms: UndertakingTerms,
    ) -> CheckResult<Vec<Awaited>> {
        let UndertakingTerms { instrument, tonnes, ceiling_fen, .. } = terms;
        let close = self.books.instruments.get(&instrument).copied().unwrap_or_default();
        let Some(reference_date) = close.last_close_date else {
            let what = label!("day of the last close of {instrument}");
            return Err(Violation::new(what, "a settlement day", "none"));
        };
        let price_fen = |share_bp: u32| {
            let fen = share_rounded_down(close.last_close_fen.into(), share_bp.into());
            i64::try_from(fen).unwrap_or(i64::MAX)
        };
        let offer = EventKind::PledgeProposed {
            pledge: parties.pledge,
            pledgor: parties.pledgor,
            pledgee: parties.pledgee,
            instrument,
            tonnes,
            from: FreePart::Registered,
            terms: PledgeTerms {
                contract: terms.contract,
                principal_fen: terms.principal_fen,
                maturity: terms.maturity,
                reference_price_fen: close.last_close_fen,
                reference_date,
                loan_to_value_bp: terms.loan_to_value_bp,
                warning_price_fen: price_fen(terms.warning_bp),
                disposal_price_fen: price_fen(terms.disposal_bp),
                cure_period_ms: terms.cure_period_ms,
            },
            expires_at_ms: event.ledger_time_ms.saturating_add(OFFER_LIFE_MS),
        };
        let ceiling = EventKind::PledgeCeilingSet { parties, ceiling_fen, document: String::new() };
        Ok(vec![Awaited::consequence(offer, tonnes), Awaited::consequence(ceiling, 0)])
    }
}
