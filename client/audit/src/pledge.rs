//! Audits pledges: the valid state transitions, and the collateral value that each step requires.

mod disclosure;
pub(crate) mod events;
mod insurers;
mod payment;
mod sales;
mod undertakings;

use std::collections::BTreeMap;

use self::insurers::Insurer;
pub(crate) use self::insurers::Waiver;
pub(crate) use self::sales::Sale;
use self::undertakings::Undertaking;
use super::books::Books;
use super::cluster::{ACCOUNT_LIFECYCLE, OUTFLOWS_GATED};
use super::controls::actors::{is_officer, principal};
use super::controls::awaited::Awaited;
use super::finding::{CheckResult, Violation, same};
use super::journal::code::{Date, FreePart, Instrument, PositionPart, beijing_days};
use super::journal::event::{Event, EventKind};
use super::journal::posting::Posting;
use super::journal::terms::{OtherTonnes, PledgeParties, PledgeTerms};
use super::journal::trade::TradeLine;
use super::state::stored_books::{kept, kept_variants};

const DAY_MS: i64 = 86_400_000;
/// Maximum age in days of a closing price that is used to value collateral.
const PRICE_LIFE_DAYS: i64 = 10;
/// First rules version in which a partial release after a default must leave cover for the claim.
const COLLATERAL_COVERS_CLAIM: u32 = 16;

/// The state of a pledge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Proposed,
    Accepted,
    Active,
    MarginCall,
    Defaulted,
    Enforcing,
    Disposed,
    Released,
    Declined,
    Expired,
}

kept_variants!(
    Stage: Proposed, Accepted, Active, MarginCall, Defaulted, Enforcing, Disposed, Released,
    Declined, Expired
);

/// A pledge, as derived from its events.
#[derive(Clone, Debug)]
pub(crate) struct Pledge {
    pub(crate) parties: PledgeParties,
    pub(crate) instrument: Instrument,
    pub(crate) tonnes: i64,
    pub(crate) agreed_tonnes: i64,
    pub(crate) from: FreePart,
    pub(crate) terms: PledgeTerms,
    pub(crate) stage: Stage,
    /// The pledge's version number, which starts at 1 and increases with every change to the
    /// pledge.
    pub(crate) version: u32,
    pub(crate) expires_at_ms: i64,
    pub(crate) filing_reference: String,
    pub(crate) activated_log_index: u64,
    /// `None` before the activation, and in books that an older release saved.
    pub(crate) activated_at_ms: Option<i64>,
    pub(crate) cure_deadline_ms: Option<i64>,
    /// Number of court freezes that block the pledge.
    pub(crate) stays: u64,
    pub(crate) claim_fen: i64,
    pub(crate) proceeds_fen: i64,
    pub(crate) other: Option<OtherTonnes>,
}

kept!(
    Pledge: parties, instrument, tonnes, agreed_tonnes, from, terms, stage, version,
    expires_at_ms, filing_reference, activated_log_index, cure_deadline_ms, stays, claim_fen,
    proceeds_fen, other; added activated_at_ms
);

/// All pledges. Pledge `n` is at index `n - 1` of `all`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pledges {
    pub(crate) all: Vec<Pledge>,
    /// The numbers of each pledgor's pledges.
    pub(crate) by_pledgor: BTreeMap<u64, Vec<u64>>,
    /// The pledged quantity by account and instrument. It includes offered collateral and security
    /// for debts to the reserve.
    held: BTreeMap<(u64, Instrument), i64>,
    pub(crate) usable_until: BTreeMap<Instrument, Date>,
    /// The open undertakings to pledge, by account and number.
    undertakings: BTreeMap<(u64, u64), Undertaking>,
    /// The insurer of each insured pledge.
    insurers: BTreeMap<u64, Insurer>,
    /// The sales of collateral since version 16 of the rules, by day and trade number.
    sales: BTreeMap<(Date, u64), Sale>,
    /// The last day of each search consent, by account and bank. `None` after a withdrawal.
    search_consents: BTreeMap<(u64, u64), Option<Date>>,
    /// The trade and the quantity of the sale whose proceeds this log entry is about to pay.
    unpaid_sale: Option<((Date, u64), i64)>,
}

kept!(
    Pledges: all, by_pledgor, held, usable_until;
    added undertakings, insurers;
    then sales, search_consents;
    without unpaid_sale
);

/// A pledge contract's warning price and disposal price, and the closing price on which they are
/// based.
struct Lines {
    reference_fen: i64,
    date: Date,
    warning_fen: i64,
    disposal_fen: i64,
}

impl Pledge {
    /// Returns whether the pledge is proposed or accepted, but not yet active.
    pub(crate) fn is_offer(&self) -> bool {
        matches!(self.stage, Stage::Proposed | Stage::Accepted)
    }

    pub(crate) fn is_active(&self) -> bool {
        matches!(
            self.stage,
            Stage::Active | Stage::MarginCall | Stage::Defaulted | Stage::Enforcing
        )
    }

    fn due_fen(&self) -> i64 {
        self.claim_fen - self.proceeds_fen
    }

    /// Returns whether the collateral's value at `close_fen` is below the warning line. That line
    /// is the quantity agreed in the contract times the warning price.
    fn needs_more(&self, close_fen: i64) -> bool {
        let worth = i128::from(self.tonnes) * i128::from(close_fen);
        worth < i128::from(self.agreed_tonnes) * i128::from(self.terms.warning_price_fen)
    }

    fn covered_by(&self, tonnes: i64, price_fen: i64) -> bool {
        covers(&self.terms, self.terms.principal_fen, tonnes, price_fen)
    }

    /// Returns the time from which the pledgee can declare a default because the loan is overdue:
    /// the end of the maturity date plus the cure period.
    pub(crate) fn matured_ms(&self) -> i64 {
        self.terms.maturity.midnight_ms() + DAY_MS + self.terms.cure_period_ms
    }

    /// Returns the time from which a default may be declared.
    fn cure_ends_ms(&self) -> i64 {
        let matured = self.matured_ms();
        self.cure_deadline_ms.map_or(matured, |deadline| deadline.min(matured))
    }

    fn moved(&self, from: PositionPart, to: PositionPart, tonnes: i64) -> Vec<Posting> {
        moved(self.parties.pledgor, self.instrument, (from, to), tonnes)
    }
}

fn covers(terms: &PledgeTerms, debt_fen: i64, tonnes: i64, price_fen: i64) -> bool {
    let value = i128::from(tonnes) * i128::from(price_fen);
    let share = value.saturating_mul(terms.loan_to_value_bp.into());
    i128::from(debt_fen) * 10_000 <= share
}

/// Returns the postings that move tonnes between two parts of an account's holding.
pub(crate) fn moved(
    account: u64,
    instrument: Instrument,
    (from, to): (PositionPart, PositionPart),
    tonnes: i64,
) -> Vec<Posting> {
    if tonnes == 0 {
        return Vec::new();
    }
    let line = |part, tonnes| Posting::Goods { account, instrument, part, tonnes };
    vec![line(from, -tonnes), line(to, tonnes)]
}

/// Checks that `holds` is true. `what` must begin with "whether", because the finding reads
/// "whether ...: expected true, found false".
fn holds(what: &str, holds: bool) -> CheckResult {
    same(what, true, holds)
}

pub(crate) fn must_post(event: &Event, expected: &[Posting]) -> CheckResult {
    match event.postings == expected {
        true => Ok(()),
        false => {
            let found = format!("{:?}", event.postings);
            Err(Violation::new("postings", format!("{expected:?}"), found))
        }
    }
}

impl Pledges {
    pub(crate) fn get(&self, pledge: u64) -> CheckResult<&Pledge> {
        let place = pledge.checked_sub(1).and_then(|place| usize::try_from(place).ok());
        let known = || Violation::new("pledge", "an existing pledge", pledge);
        place.and_then(|place| self.all.get(place)).ok_or_else(known)
    }

    pub(crate) fn get_mut(&mut self, pledge: u64) -> CheckResult<&mut Pledge> {
        self.get(pledge)?;
        let place = usize::try_from(pledge - 1).unwrap_or(usize::MAX);
        Ok(&mut self.all[place])
    }

    /// Returns the pledge, after checking that it has these parties and is in one of `stages`.
    fn in_stage(&mut self, parties: &PledgeParties, stages: &[Stage]) -> CheckResult<&mut Pledge> {
        let pledge = self.get_mut(parties.pledge)?;
        let what = format!("pledge {}", parties.pledge);
        if pledge.parties != *parties {
            let (is, said) = (format!("{:?}", pledge.parties), format!("{parties:?}"));
            return Err(Violation::new(format!("parties of {what}"), is, said));
        }
        match stages.contains(&pledge.stage) {
            true => Ok(pledge),
            false => {
                let (needed, is) = (format!("{stages:?}"), format!("{:?}", pledge.stage));
                Err(Violation::new(format!("state of {what}"), needed, is))
            }
        }
    }

    /// Checks an event about a pledge, and returns the events that must follow it. `awaited` is set
    /// if an earlier event required this one.
    pub(crate) fn take(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
        rules_version: u32,
    ) -> CheckResult<Vec<Awaited>> {
        let follows = self.change(event, awaited, books, rules_version)?;
        // An enforcement sale and the payment of its proceeds are two events but one change, so
        // only the payment increments the pledge's version.
        if let Some(parties) = changed(&event.what) {
            let pledge = self.get_mut(parties.pledge)?;
            pledge.version = pledge.version.saturating_add(1);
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
        const RUNNING: [Stage; 2] = [Stage::Active, Stage::MarginCall];
        let now_ms = event.ledger_time_ms;
        let principal = principal(event, rules_version);
        let by = |role: &str, id: u64| same("acting party", &*format!("{role}/{id}"), principal);
        let may_decline = |parties| {
            is_party(principal, parties)
                || (is_officer(principal) && rules_version >= OUTFLOWS_GATED)
        };
        match &event.what {
            EventKind::PledgeProposed { pledgor, .. } => {
                if !is_undertaken_offer(event, awaited) {
                    by("firm", *pledgor)?;
                }
                self.propose(event, books)?;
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
                    pledge.needs_more(*price_fen),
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
                    !pledge.needs_more(*price_fen),
                )?;
                (pledge.stage, pledge.cure_deadline_ms) = (Stage::Active, None);
                must_post(event, &[])?;
            }
            EventKind::PledgeDefaulted { parties, claim_fen, .. } => {
                by("bank", parties.pledgee)?;
                let pledge = self.in_stage(parties, &RUNNING)?;
                holds(
                    "whether the cure period has ended before the default is declared",
                    now_ms >= pledge.cure_ends_ms(),
                )?;
                holds(
                    "whether the pledge has no open offer of substitute collateral",
                    pledge.other.is_none(),
                )?;
                holds("whether the declared claim is positive", *claim_fen > 0)?;
                (pledge.stage, pledge.cure_deadline_ms) = (Stage::Defaulted, None);
                pledge.claim_fen = *claim_fen;
                must_post(event, &[])?;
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
            EventKind::PledgedSold { parties, trade, tonnes, left, .. } => {
                let pledge = self.in_stage(parties, &[Stage::Enforcing])?;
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
                let pledge = self.in_stage(parties, &[Stage::Enforcing])?;
                pledge.proceeds_fen = pledge.proceeds_fen.saturating_add(*fen);
                let (account, mut paid) = (parties.pledgor, payment::to_pledgee(parties, *fen));
                if *disposed {
                    let rest = std::mem::take(&mut pledge.tonnes);
                    pledge.stage = Stage::Disposed;
                    let back = (PositionPart::Pledged, PositionPart::Registered);
                    paid.extend(moved(account, pledge.instrument, back, rest));
                    let instrument = pledge.instrument;
                    self.hold(account, instrument, -rest);
                }
                must_post(event, &paid)?;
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
            EventKind::PledgeRestored { .. } => self.restore(event, awaited)?,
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

    fn propose(&mut self, event: &Event, books: &Books) -> CheckResult {
        let EventKind::PledgeProposed {
            pledge: id,
            pledgor,
            pledgee,
            instrument,
            tonnes,
            from,
            terms,
            expires_at_ms,
        } = &event.what
        else {
            return Ok(());
        };
        same("number of a new pledge", self.all.len() as u64 + 1, *id)?;
        holds(
            "whether the pledgee is an admitted settlement bank",
            books.banks.contains_key(pledgee),
        )?;
        unfrozen(books, *pledgor)?;
        holds("whether the pledged quantity is positive", *tonnes > 0)?;
        holds("whether the loan's principal is positive", terms.principal_fen > 0)?;
        holds(
            "whether the loan-to-value ratio is from 1 to 10,000 basis points",
            (1..=10_000).contains(&terms.loan_to_value_bp),
        )?;
        holds(
            "whether the cure period is positive and at most 90 days",
            (1..=90 * DAY_MS).contains(&terms.cure_period_ms),
        )?;
        let today = beijing_days(event.ledger_time_ms);
        holds("whether the loan's maturity date is after today", terms.maturity.days() > today)?;
        let lines = Lines {
            reference_fen: terms.reference_price_fen,
            date: terms.reference_date,
            warning_fen: terms.warning_price_fen,
            disposal_fen: terms.disposal_price_fen,
        };
        check_lines(event, books, *instrument, &lines)?;
        self.check_usable(event, *instrument, terms.maturity)?;
        let covered = covers(terms, terms.principal_fen, *tonnes, terms.reference_price_fen);
        holds("whether the loan is within the agreed loan-to-value ratio", covered)?;
        check_offer_lifetime(event, *expires_at_ms)?;
        let way = (PositionPart::from(*from), PositionPart::Pledged);
        must_post(event, &moved(*pledgor, *instrument, way, *tonnes))?;
        self.all.push(Pledge {
            parties: PledgeParties { pledge: *id, pledgor: *pledgor, pledgee: *pledgee },
            instrument: *instrument,
            tonnes: *tonnes,
            agreed_tonnes: *tonnes,
            from: *from,
            terms: terms.clone(),
            stage: Stage::Proposed,
            version: 1,
            expires_at_ms: *expires_at_ms,
            filing_reference: String::new(),
            activated_log_index: 0,
            activated_at_ms: None,
            cure_deadline_ms: None,
            stays: 0,
            claim_fen: 0,
            proceeds_fen: 0,
            other: None,
        });
        self.by_pledgor.entry(*pledgor).or_default().push(*id);
        self.hold(*pledgor, *instrument, *tonnes);
        Ok(())
    }

    fn release(
        &mut self,
        event: &Event,
        parties: &PledgeParties,
        (tonnes, left): (i64, i64),
        books: &Books,
        rules_version: u32,
    ) -> CheckResult<Vec<Awaited>> {
        let stages = [Stage::Active, Stage::MarginCall, Stage::Defaulted, Stage::Enforcing];
        let releasable =
            if rules_version >= ACCOUNT_LIFECYCLE { &stages[..] } else { &stages[..3] };
        let pledge = self.in_stage(parties, releasable)?;
        check_not_stayed(pledge)?;
        holds("whether the released quantity is positive", tonnes > 0)?;
        same("quantity that remains pledged", pledge.tonnes.saturating_sub(tonnes), left)?;
        holds("whether the released quantity is at most the pledged quantity", left >= 0)?;
        if left > 0 {
            let close_fen = fresh_close(event, books, pledge.instrument)?;
            let debt_fen = match pledge.stage {
                Stage::Defaulted | Stage::Enforcing if rules_version >= COLLATERAL_COVERS_CLAIM => {
                    pledge.due_fen()
                }
                _ => pledge.terms.principal_fen,
            };
            holds(
                "whether the collateral still covers the loan after the change",
                covers(&pledge.terms, debt_fen, left, close_fen),
            )?;
        } else {
            holds(
                "whether the pledge has no open offer of substitute collateral",
                pledge.other.is_none(),
            )?;
            (pledge.stage, pledge.cure_deadline_ms) = (Stage::Released, None);
        }
        pledge.tonnes = left;
        pledge.agreed_tonnes = pledge.agreed_tonnes.min(left);
        let way = pledge.moved(PositionPart::Pledged, PositionPart::Registered, tonnes);
        let (instrument, follows) = (pledge.instrument, margin(pledge, books));
        must_post(event, &way)?;
        self.hold(parties.pledgor, instrument, -tonnes);
        Ok(follows)
    }

    fn offer_substitute(
        &mut self,
        event: &Event,
        parties: &PledgeParties,
        other: &OtherTonnes,
        books: &Books,
    ) -> CheckResult {
        let maturity = self.get(parties.pledge)?.terms.maturity;
        self.check_usable(event, other.instrument, maturity)?;
        let pledge = self.in_stage(parties, &[Stage::Active, Stage::MarginCall])?;
        check_not_stayed(pledge)?;
        unfrozen(books, parties.pledgor)?;
        holds(
            "whether the pledge has no open offer of substitute collateral",
            pledge.other.is_none(),
        )?;
        holds("whether the quantity of substitute collateral is positive", other.tonnes > 0)?;
        let lines = Lines {
            reference_fen: other.reference_price_fen,
            date: other.reference_date,
            warning_fen: other.warning_price_fen,
            disposal_fen: other.disposal_price_fen,
        };
        check_lines(event, books, other.instrument, &lines)?;
        let covered = pledge.covered_by(other.tonnes, other.reference_price_fen);
        holds("whether the collateral still covers the loan after the change", covered)?;
        check_offer_lifetime(event, other.expires_at_ms)?;
        pledge.other = Some(*other);
        let way = (other.from.into(), PositionPart::Pledged);
        must_post(event, &moved(parties.pledgor, other.instrument, way, other.tonnes))?;
        self.hold(parties.pledgor, other.instrument, other.tonnes);
        Ok(())
    }

    fn substitute(
        &mut self,
        event: &Event,
        parties: &PledgeParties,
        (instrument, tonnes): (Instrument, i64),
        books: &Books,
    ) -> CheckResult<Vec<Awaited>> {
        let pledge = self.in_stage(parties, &[Stage::Active, Stage::MarginCall])?;
        check_not_stayed(pledge)?;
        unfrozen(books, parties.pledgor)?;
        let none = || Violation::new("open offer of substitute collateral", "at least one", "none");
        let other = pledge.other.take().ok_or_else(none)?;
        holds(
            "whether the offer is accepted before it expires",
            event.ledger_time_ms < other.expires_at_ms,
        )?;
        let close_fen = fresh_close(event, books, other.instrument)?;
        holds(
            "whether the collateral still covers the loan after the change",
            pledge.covered_by(other.tonnes, close_fen),
        )?;
        same("instrument that is returned to the pledgor", pledge.instrument, instrument)?;
        same("quantity that is returned to the pledgor", pledge.tonnes, tonnes)?;
        let way = pledge.moved(PositionPart::Pledged, PositionPart::Registered, tonnes);
        (pledge.instrument, pledge.tonnes) = (other.instrument, other.tonnes);
        pledge.agreed_tonnes = other.tonnes;
        pledge.terms.reference_price_fen = other.reference_price_fen;
        pledge.terms.reference_date = other.reference_date;
        pledge.terms.warning_price_fen = other.warning_price_fen;
        pledge.terms.disposal_price_fen = other.disposal_price_fen;
        let follows = margin(pledge, books);
        must_post(event, &way)?;
        self.hold(parties.pledgor, instrument, -tonnes);
        Ok(follows)
    }

    /// Checks the trade of an announced sale of `tonnes`, and returns the proceeds that the pledgee
    /// must receive.
    pub(crate) fn sold(
        &self,
        (parties, tonnes): (&PledgeParties, i64),
        trade: &TradeLine,
    ) -> CheckResult<Awaited> {
        let pledge = self.get(parties.pledge)?;
        same("seller of the pledged allowances", parties.pledgor, trade.seller)?;
        same(
            "bank that receives the proceeds of the sale",
            parties.pledgee,
            trade.seller_bank.into(),
        )?;
        same("instrument of the enforcement sale", pledge.instrument, trade.instrument)?;
        same("quantity of the enforcement sale", tonnes, trade.tonnes)?;
        let due = pledge.due_fen();
        let one_less = i128::from(trade.tonnes - 1) * i128::from(trade.price_fen);
        let needed = trade.tonnes == 1 || one_less < i128::from(due);
        holds("whether the sale is no larger than needed to pay the claim", needed)?;
        let fen = trade.amount_fen().unwrap_or(i64::MAX).min(due);
        let disposed = fen == due || pledge.tonnes == 0;
        Ok(Awaited::Proceeds { pledge: parties.pledge, fen, disposed })
    }

    /// Returns the margin calls and cures that a day's closes or margin prices require.
    pub(crate) fn watched(&self, prices: &[(Instrument, i64)]) -> Vec<Awaited> {
        let demanded = |pledge: &Pledge| {
            let (_, fen) =
                prices.iter().find(|(instrument, _)| *instrument == pledge.instrument)?;
            margin_at(pledge, *fen)
        };
        self.all.iter().filter_map(demanded).collect()
    }

    pub(crate) fn hold(&mut self, account: u64, instrument: Instrument, tonnes: i64) {
        let held = self.held.entry((account, instrument)).or_default();
        *held = held.saturating_add(tonnes);
    }

    /// Checks, after booking, that each changed pledged position equals the total held by pledges,
    /// offers and securities.
    pub(crate) fn check_held(&self, event: &Event, books: &Books) -> CheckResult {
        event.postings.iter().try_for_each(|posting| match *posting {
            Posting::Goods { account, instrument, part: PositionPart::Pledged, .. } => {
                let held = self.held.get(&(account, instrument)).copied().unwrap_or_default();
                let is = books.tonnes(account, instrument, PositionPart::Pledged);
                same(format!("quantity of {instrument} pledged by account {account}"), held, is)
            }
            _ => Ok(()),
        })
    }

    /// Checks that the instrument is usable until the loan's maturity, or until the day of the
    /// event if the loan is overdue.
    fn check_usable(&self, event: &Event, instrument: Instrument, maturity: Date) -> CheckResult {
        let needed = maturity.days().max(beijing_days(event.ledger_time_ms));
        let until = self.usable_until.get(&instrument);
        holds(
            "whether the collateral remains usable until the loan matures",
            until.is_none_or(|until| until.days() >= needed),
        )
    }
}

/// Returns the margin call, or the cure of a margin call, that must follow a change to a pledge.
///
/// Under basic controls, the latest closing price decides. Strict controls use the margin price
/// instead, and only a recent margin price can cause a call. A cure uses the latest margin price,
/// or the closing price if there is no margin price.
fn margin(pledge: &Pledge, books: &Books) -> Vec<Awaited> {
    let known = books.instruments.get(&pledge.instrument);
    let close_fen = known.filter(|it| it.last_close_date.is_some()).map(|it| it.last_close_fen);
    let price_fen = match (books.strict_day, books.margin_prices.get(&pledge.instrument)) {
        (None, _) => close_fen,
        (Some(_), None) => close_fen.filter(|_| pledge.stage == Stage::MarginCall),
        (Some(today), Some((date, fen))) => {
            let is_recent = today - date.days() <= PRICE_LIFE_DAYS;
            (is_recent || pledge.stage == Stage::MarginCall).then_some(*fen)
        }
    };
    price_fen.and_then(|fen| margin_at(pledge, fen)).into_iter().collect()
}

fn margin_at(pledge: &Pledge, price_fen: i64) -> Option<Awaited> {
    let called = pledge.needs_more(price_fen);
    matches!((pledge.stage, called), (Stage::Active, true) | (Stage::MarginCall, false))
        .then_some(Awaited::Margin { pledge: pledge.parties.pledge, called })
}

/// Checks the price stated in a margin call or a cure.
fn at_watched_price(
    books: &Books,
    instrument: Instrument,
    price_fen: i64,
    date: Date,
) -> CheckResult {
    let Some((day, fen)) = books.strict_day.and(books.margin_prices.get(&instrument)) else {
        return at_close(books, instrument, price_fen, date);
    };
    same(
        format!("margin price of {instrument}"),
        format!("{day} {fen}"),
        format!("{date} {price_fen}"),
    )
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
        | EventKind::PledgeRestored { parties, .. }
        | EventKind::SubstitutionOffered { parties, .. }
        | EventKind::Substituted { parties, .. }
        | EventKind::SubstitutionEnded { parties } => Some(parties),
        _ => None,
    }
}

/// Returns whether the event is the offer that an undertaking became. The leader makes such an
/// offer, and the firm's daily limits already covered the undertaking.
pub(crate) fn is_undertaken_offer(event: &Event, awaited: Option<&Awaited>) -> bool {
    matches!(
        (&event.what, awaited),
        (EventKind::PledgeProposed { .. }, Some(Awaited::Consequence { .. }))
    )
}

fn is_party(principal: &str, parties: &PledgeParties) -> bool {
    principal == format!("firm/{}", parties.pledgor)
        || principal == format!("bank/{}", parties.pledgee)
}

fn unfrozen(books: &Books, account: u64) -> CheckResult {
    same(format!("whether account {account} is frozen"), false, books.is_frozen(account))
}

fn check_not_stayed(pledge: &Pledge) -> CheckResult {
    same(
        format!("number of court freezes that block pledge {}", pledge.parties.pledge),
        0,
        pledge.stays,
    )
}

/// Checks that a price and its date are those of the instrument's latest closing price.
fn at_close(books: &Books, instrument: Instrument, price_fen: i64, date: Date) -> CheckResult {
    let known = books.instruments.get(&instrument).copied().unwrap_or_default();
    same(format!("last close of {instrument}, in fen"), known.last_close_fen, price_fen)?;
    let expected = known.last_close_date.map_or("none".to_owned(), |date| date.to_string());
    same(format!("day of the last close of {instrument}"), expected, date.to_string())
}

/// Returns the instrument's latest closing price, which must be at most `PRICE_LIFE_DAYS` days old.
fn fresh_close(event: &Event, books: &Books, instrument: Instrument) -> CheckResult<i64> {
    let known = books.instruments.get(&instrument).copied().unwrap_or_default();
    let today = beijing_days(event.ledger_time_ms);
    let fresh = known.last_close_date.is_some_and(|date| today - date.days() <= PRICE_LIFE_DAYS);
    holds("whether the instrument has a closing price from the last ten days", fresh)?;
    Ok(known.last_close_fen)
}

fn check_lines(event: &Event, books: &Books, instrument: Instrument, lines: &Lines) -> CheckResult {
    at_close(books, instrument, lines.reference_fen, lines.date)?;
    fresh_close(event, books, instrument)?;
    let in_order = 0 < lines.disposal_fen
        && lines.disposal_fen <= lines.warning_fen
        && lines.warning_fen <= lines.reference_fen;
    holds(
        "whether the disposal, warning and reference prices are positive and in ascending order",
        in_order,
    )
}

/// Checks that an offer is valid for between 1 ms and 30 days.
fn check_offer_lifetime(event: &Event, expires_at_ms: i64) -> CheckResult {
    let life = expires_at_ms.saturating_sub(event.ledger_time_ms);
    holds(
        "whether the offer expires in the future and within 30 days",
        (1..=30 * DAY_MS).contains(&life),
    )
}
