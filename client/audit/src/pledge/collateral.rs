//! Audits the offer, the release and the substitution of collateral.

use super::prices::{Lines, check_lines, fresh_close, margin};
use super::{
    DAY_MS, Pledge, Pledges, Stage, check_not_stayed, covers, holds, moved, must_post, unfrozen,
};
use crate::books::Books;
use crate::cluster::ACCOUNT_LIFECYCLE;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::code::{Date, Instrument, PositionPart, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::{OtherTonnes, PledgeParties, PledgeTerms};
use crate::numbering::follows;

/// First rules version in which a partial release after a default must leave cover for the claim.
const COLLATERAL_COVERS_CLAIM: u32 = 16;

impl Pledges {
    pub(super) fn propose(&mut self, event: &Event, books: &Books) -> CheckResult {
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
        follows("number of a new pledge", self.all.last_number(), *id)?;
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
        self.all.push(
            *id,
            Pledge {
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
                amendments: Default::default(),
            },
        );
        self.by_pledgor.entry(*pledgor).or_default().push(*id);
        self.hold(*pledgor, *instrument, *tonnes);
        Ok(())
    }

    /// Checks that a pledge which was just offered is the bank's draft, and marks it as accepted.
    pub(super) fn accept_draft(&mut self, event: &Event, number: u64) -> CheckResult {
        let parties = self.get(number)?.parties;
        let draft = self.drafts.remove(&(parties.pledgor, parties.pledgee));
        let pledge = self.get_mut(number)?;
        let PledgeTerms { reference_price_fen, reference_date, .. } = pledge.terms;
        let draft = draft.filter(|it| {
            let terms = PledgeTerms { reference_price_fen, reference_date, ..it.terms.clone() };
            (it.instrument, it.tonnes, &terms) == (pledge.instrument, pledge.tonnes, &pledge.terms)
                && event.ledger_time_ms < it.expires_at_ms
        });
        holds("whether the accepted contract is the bank's open draft", draft.is_some())?;
        pledge.stage = Stage::Accepted;
        self.drafted_ceiling_fen = draft.map(|it| it.ceiling_fen);
        Ok(())
    }

    pub(super) fn release(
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

    pub(super) fn offer_substitute(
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

    pub(super) fn substitute(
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

    /// Checks that the instrument is usable until the loan's maturity, or until the day of the
    /// event if the loan is overdue.
    pub(super) fn check_usable(
        &self,
        event: &Event,
        instrument: Instrument,
        maturity: Date,
    ) -> CheckResult {
        let needed = maturity.days().max(beijing_days(event.ledger_time_ms));
        let until = self.usable_until.get(&instrument);
        holds(
            "whether the collateral remains usable until the loan matures",
            until.is_none_or(|until| until.days() >= needed),
        )
    }
}

/// Checks that an offer is valid for between 1 ms and 30 days.
fn check_offer_lifetime(event: &Event, expires_at_ms: i64) -> CheckResult {
    let life = expires_at_ms.saturating_sub(event.ledger_time_ms);
    holds(
        "whether the offer expires in the future and within 30 days",
        (1..=30 * DAY_MS).contains(&life),
    )
}
