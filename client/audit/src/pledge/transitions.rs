//! Audits the state transitions of a pledge, and the party that causes each transition.

use super::prices::{at_watched_price, margin};
use super::{
    Pledges, RUNNING, Stage, check_not_stayed, holds, is_party, is_undertaken_offer, moved,
    must_post, payment, unfrozen,
};
use crate::books::Books;
use crate::cluster::OUTFLOWS_GATED;
use crate::controls::actors::{is_officer, principal};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::code::{PositionPart, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::PledgeParties;

impl Pledges {
    /// Checks an event about a pledge, and returns the events that must follow it. `awaited` is set
    /// if an earlier event required this one.
    pub(crate) fn take(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
        rules_version: u32,
    ) -> CheckResult<Vec<Awaited>> {
        let before = changed(&event.what).and_then(|it| self.get(it.pledge).ok());
        let before = before.map(|it| (it.instrument, it.tonnes, it.terms.principal_fen));
        let follows = self.change(event, awaited, books, rules_version)?;
        // A sale and the payment of its proceeds are two events but one change, so only the payment
        // increments the pledge's version.
        if let Some((parties, (instrument, tonnes, principal_fen))) =
            changed(&event.what).zip(before)
        {
            let pledge = self.get_mut(parties.pledge)?;
            pledge.version = pledge.version.saturating_add(1);
            let has_ended = !RUNNING.contains(&pledge.stage) || pledge.instrument != instrument;
            let is_outdated = pledge.tonnes < tonnes || pledge.terms.principal_fen != principal_fen;
            pledge.amendments.sale.take_if(|(left, ..)| has_ended || *left == 0);
            pledge.amendments.pending.take_if(|_| has_ended || is_outdated);
        }
        Ok(follows)
    }

    /// Checks that a pledge is not accepted or activated after its loan's maturity date.
    pub(crate) fn check_maturity(&self, event: &Event) -> CheckResult {
        let (EventKind::PledgeAccepted { parties } | EventKind::PledgeActivated { parties, .. }) =
            &event.what
        else {
            return Ok(());
        };
        let maturity = self.get(parties.pledge)?.terms.maturity;
        holds(
            "whether the pledge is accepted or activated by the loan's maturity date",
            maturity.days() >= beijing_days(event.ledger_time_ms),
        )
    }

    fn change(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
        rules_version: u32,
    ) -> CheckResult<Vec<Awaited>> {
        let now_ms = event.ledger_time_ms;
        let principal = principal(event, rules_version);
        let by = |role: &str, id: u64| same("acting party", &*format!("{role}/{id}"), principal);
        let may_decline = |parties| {
            is_party(principal, parties)
                || (is_officer(principal) && rules_version >= OUTFLOWS_GATED)
        };
        match &event.what {
            EventKind::PledgeProposed { pledge, pledgor, .. } => {
                if !is_undertaken_offer(event, awaited) {
                    by("firm", *pledgor)?;
                }
                self.propose(event, books)?;
                if matches!(awaited, Some(Awaited::DraftedOffer { .. })) {
                    self.accept_draft(event, *pledge)?;
                }
            }
            EventKind::PledgeDrafted { account, bank, draft } => {
                by("bank", *bank)?;
                self.drafts.insert((*account, *bank), *draft.clone());
            }
            EventKind::DraftAccepted { account, bank, pledge } => {
                let parties = PledgeParties { pledge: *pledge, pledgor: *account, pledgee: *bank };
                return Ok(vec![Awaited::DraftedOffer { parties }]);
            }
            EventKind::PledgeAccepted { parties } => {
                by("bank", parties.pledgee)?;
                let pledge = self.in_stage(parties, &[Stage::Proposed])?;
                holds(
                    "whether the offer is accepted before it expires",
                    now_ms < pledge.expires_at_ms,
                )?;
                unfrozen(books, parties.pledgor)?;
                pledge.stage = Stage::Accepted;
                must_post(event, &[])?;
            }
            EventKind::PledgeDeclined { parties } | EventKind::PledgeExpired { parties } => {
                let expired = matches!(event.what, EventKind::PledgeExpired { .. });
                let stages = [Stage::Proposed, Stage::Accepted];
                let pledge = self.in_stage(parties, &stages[..2 - usize::from(expired)])?;
                holds(
                    "whether the offer has reached its expiry time",
                    !expired || now_ms >= pledge.expires_at_ms,
                )?;
                let tonnes = std::mem::take(&mut pledge.tonnes);
                let back = pledge.moved(PositionPart::Pledged, pledge.from.into(), tonnes);
                pledge.stage = if expired { Stage::Expired } else { Stage::Declined };
                let instrument = pledge.instrument;
                must_post(event, &back)?;
                self.hold(parties.pledgor, instrument, -tonnes);
                if !expired && !may_decline(parties) {
                    return Ok(vec![Awaited::Reason]);
                }
            }
            EventKind::PledgeActivated { parties, filing_reference } => {
                let pledge = self.in_stage(parties, &[Stage::Accepted])?;
                holds(
                    "whether the pledge has a filing reference",
                    !filing_reference.trim().is_empty(),
                )?;
                unfrozen(books, parties.pledgor)?;
                pledge.stage = Stage::Active;
                pledge.filing_reference.clone_from(filing_reference);
                pledge.activated_log_index = event.log_index;
                pledge.activated_at_ms = Some(event.ledger_time_ms);
                must_post(event, &[])?;
                return Ok(margin(pledge, books));
            }
            EventKind::PledgeAdded { parties, tonnes } => {
                by("firm", parties.pledgor)?;
                let pledge = self.in_stage(parties, &RUNNING)?;
                unfrozen(books, parties.pledgor)?;
                holds("whether the added quantity is positive", *tonnes > 0)?;
                pledge.tonnes = pledge.tonnes.saturating_add(*tonnes);
                let parts = [PositionPart::Registered, PositionPart::Trading];
                let ways = parts.map(|from| pledge.moved(from, PositionPart::Pledged, *tonnes));
                must_post(event, if event.postings == ways[1] { &ways[1] } else { &ways[0] })?;
                let (instrument, follows) = (pledge.instrument, margin(pledge, books));
                self.hold(parties.pledgor, instrument, *tonnes);
                return Ok(follows);
            }
            EventKind::PledgeReleased { parties, tonnes, left, document } => {
                let is_paid_for = matches!(awaited, Some(Awaited::Release { .. }));
                if let Some(waiver) = self.waiver(event, awaited) {
                    by("firm", waiver.insurer)?;
                    same("quantity that remains pledged", 0, *left)?;
                } else if document.is_empty() && !is_paid_for {
                    by("bank", parties.pledgee)?;
                }
                return self.release(event, parties, (*tonnes, *left), books, rules_version);
            }
            EventKind::MarginCalled { parties, price_fen, date, cure_deadline_ms } => {
                let pledge = self.in_stage(parties, &[Stage::Active])?;
                at_watched_price(books, pledge.instrument, *price_fen, *date)?;
                holds(
                    "whether the collateral's value is below the warning line",
                    pledge.needs_more(*price_fen, books),
                )?;
                let ends = now_ms.saturating_add(pledge.terms.cure_period_ms);
                same("deadline to cure the margin call, in ms", ends, *cure_deadline_ms)?;
                (pledge.stage, pledge.cure_deadline_ms) = (Stage::MarginCall, Some(ends));
                must_post(event, &[])?;
            }
            EventKind::MarginCured { parties, price_fen, date } => {
                let pledge = self.in_stage(parties, &[Stage::MarginCall])?;
                at_watched_price(books, pledge.instrument, *price_fen, *date)?;
                holds(
                    "whether the collateral's value is back at or above the warning line",
                    !pledge.needs_more(*price_fen, books),
                )?;
                (pledge.stage, pledge.cure_deadline_ms) = (Stage::Active, None);
                must_post(event, &[])?;
            }
            EventKind::PledgeDefaulted { parties, claim_fen, evidence_sha256 } => {
                let pledge = self.in_stage(parties, &RUNNING)?;
                if is_officer(principal) {
                    pledge.check_early_default(now_ms, (*claim_fen, *evidence_sha256))?;
                } else {
                    by("bank", parties.pledgee)?;
                    holds(
                        "whether the cure period has ended before the default is declared",
                        now_ms >= pledge.cure_ends_ms(),
                    )?;
                }
                holds(
                    "whether the pledge has no open offer of substitute collateral",
                    pledge.other.is_none(),
                )?;
                holds("whether the declared claim is positive", *claim_fen > 0)?;
                (pledge.stage, pledge.cure_deadline_ms) = (Stage::Defaulted, None);
                pledge.claim_fen = *claim_fen;
                must_post(event, &[])?;
                if is_officer(principal) {
                    return Ok(vec![Awaited::Approval { province: None, by_operators: false }]);
                }
            }
            EventKind::ClaimCorrected { parties, claim_fen, .. } => {
                by("bank", parties.pledgee)?;
                self.correct_claim(event, parties, *claim_fen)?;
            }
            EventKind::PledgeEnforcing { parties, .. } => {
                let pledge = self.in_stage(parties, &[Stage::Defaulted])?;
                check_not_stayed(pledge)?;
                pledge.stage = Stage::Enforcing;
                must_post(event, &[])?;
            }
            EventKind::PledgedSold { parties, date, trade, tonnes, left } => {
                self.current_sale = Some((*date, *trade));
                let is_agreed = self.get(parties.pledge)?.amendments.sale.is_some();
                let pledge =
                    self.in_stage(parties, if is_agreed { &RUNNING } else { &[Stage::Enforcing] })?;
                let is_contested = pledge.awaits_early_default();
                if let Some((allowed, _, ends_ms)) = &mut pledge.amendments.sale {
                    *allowed = allowed.saturating_sub(*tonnes);
                    holds(
                        "whether the sale keeps to the parties' agreement",
                        *allowed >= 0 && now_ms < *ends_ms && !is_contested,
                    )?;
                }
                check_not_stayed(pledge)?;
                holds("whether the quantity sold is positive", *tonnes > 0)?;
                same(
                    "quantity that remains pledged",
                    pledge.tonnes.saturating_sub(*tonnes),
                    *left,
                )?;
                holds("whether the quantity sold is at most the pledged quantity", *left >= 0)?;
                pledge.tonnes = *left;
                let way = pledge.moved(PositionPart::Pledged, PositionPart::Trading, *tonnes);
                let instrument = pledge.instrument;
                must_post(event, &way)?;
                self.hold(parties.pledgor, instrument, -*tonnes);
                return Ok(vec![Awaited::Sale { trade: *trade }]);
            }
            EventKind::ProceedsPaid { parties, fen, disposed } => {
                let pledge =
                    self.in_stage(parties, &[Stage::Active, Stage::MarginCall, Stage::Enforcing])?;
                let is_agreed = pledge.stage != Stage::Enforcing;
                pledge.proceeds_fen =
                    pledge.proceeds_fen.saturating_add(if is_agreed { 0 } else { *fen });
                let (account, mut paid) = (parties.pledgor, payment::to_pledgee(parties, *fen));
                if *disposed {
                    let rest = std::mem::take(&mut pledge.tonnes);
                    (pledge.stage, pledge.cure_deadline_ms) = (Stage::Disposed, None);
                    let back = (PositionPart::Pledged, PositionPart::Registered);
                    paid.extend(moved(account, pledge.instrument, back, rest));
                    let instrument = pledge.instrument;
                    self.hold(account, instrument, -rest);
                }
                must_post(event, &paid)?;
                if is_agreed {
                    self.repay_from_sale(parties.pledge, *fen)?;
                    return Ok(margin(self.get(parties.pledge)?, books));
                }
                return Ok(self.forwarding(*parties, *fen).into_iter().collect());
            }
            EventKind::ClaimPaid { parties, fen, left_fen } => {
                by("firm", parties.pledgor)?;
                return self.pay_claim(event, parties, (*fen, *left_fen), books);
            }
            EventKind::SubstitutionOffered { parties, other } => {
                by("firm", parties.pledgor)?;
                self.offer_substitute(event, parties, other, books)?;
            }
            EventKind::Substituted { parties, instrument, tonnes } => {
                by("bank", parties.pledgee)?;
                return self.substitute(event, parties, (*instrument, *tonnes), books);
            }
            EventKind::SubstitutionEnded { parties } => {
                let pledge = self.in_stage(parties, &RUNNING)?;
                let none = || {
                    Violation::new("open offer of substitute collateral", "at least one", "none")
                };
                let other = pledge.other.take().ok_or_else(none)?;
                let way = (PositionPart::Pledged, other.from.into());
                must_post(event, &moved(parties.pledgor, other.instrument, way, other.tonnes))?;
                self.hold(parties.pledgor, other.instrument, -other.tonnes);
                if now_ms < other.expires_at_ms && !may_decline(parties) {
                    return Ok(vec![Awaited::Reason]);
                }
            }
            EventKind::PledgeRestored { .. } => {
                return self.restore(event, awaited, books, rules_version);
            }
            EventKind::UsableUntilSet { instrument, usable_until } => {
                holds(
                    "whether the instrument is registered",
                    books.instruments.contains_key(instrument),
                )?;
                self.usable_until.remove(instrument);
                self.usable_until.extend(usable_until.map(|date| (*instrument, date)));
                must_post(event, &[])?;
            }
            _ => {}
        }
        Ok(Vec::new())
    }
}

/// Returns the parties of the pledge whose version this event increments.
fn changed(what: &EventKind) -> Option<&PledgeParties> {
    match what {
        EventKind::PledgeAccepted { parties }
        | EventKind::PledgeDeclined { parties }
        | EventKind::PledgeExpired { parties }
        | EventKind::PledgeActivated { parties, .. }
        | EventKind::PledgeAdded { parties, .. }
        | EventKind::PledgeReleased { parties, .. }
        | EventKind::MarginCalled { parties, .. }
        | EventKind::MarginCured { parties, .. }
        | EventKind::PledgeDefaulted { parties, .. }
        | EventKind::ClaimCorrected { parties, .. }
        | EventKind::PledgeEnforcing { parties, .. }
        | EventKind::ProceedsPaid { parties, .. }
        | EventKind::ClaimPaid { parties, .. }
        | EventKind::AmendmentProposed { parties, .. }
        | EventKind::PledgeAmended { parties, .. }
        | EventKind::AmendmentDeclined { parties, .. }
        | EventKind::PledgeRestored { parties, .. }
        | EventKind::SubstitutionOffered { parties, .. }
        | EventKind::Substituted { parties, .. }
        | EventKind::SubstitutionEnded { parties } => Some(parties),
        _ => None,
    }
}
