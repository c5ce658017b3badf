//! The offer of a pledge by the pledgor, and its acceptance or refusal.

use super::{Loan, PledgeEvent, messages, record};
use crate::base::calendar::{DAY_MS, beijing_day_number, day_number};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, Fen, InstrumentCode, LedgerTime, PledgeId, Price, Quantity};
use crate::base::validation::{span, text};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::pledge::check::{FIELD, require_pledgee};
use crate::topics::pledge::command::PledgeOffer;
use crate::topics::pledge::cover::{PRICE_LIFE_DAYS, covers};
use crate::topics::pledge::goods::Goods;
use crate::topics::pledge::state::{Pledge, PledgeRef, PledgeState, PledgeTerms};

/// Maximum validity of an offer: 30 days.
pub const OFFER_LIFE_LIMIT_MS: i64 = 30 * DAY_MS;
/// Maximum cure period, which is the time that a pledgor has to meet a margin call or to repay
/// after maturity: 90 days.
pub const CURE_PERIOD_LIMIT_MS: i64 = 90 * DAY_MS;

/// A contract's reference, warning and disposal prices.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lines {
    pub(super) reference_price: Price,
    pub(super) reference_date: Date,
    pub(super) warning_price: Price,
    pub(super) disposal_price: Price,
}

impl From<&PledgeTerms> for Lines {
    fn from(terms: &PledgeTerms) -> Self {
        Self {
            reference_price: terms.reference_price,
            reference_date: terms.reference_date,
            warning_price: terms.warning_price,
            disposal_price: terms.disposal_price,
        }
    }
}

impl Ledger {
    pub(super) fn propose_pledge(
        &mut self,
        actor: &str,
        offer: &PledgeOffer,
    ) -> Result<Receipt, Rejection> {
        let PledgeOffer { pledgor, pledgee, instrument, quantity, from, .. } = *offer;
        self.known_balances(pledgor, "pledgor_account")?;
        self.require_firm(actor, pledgor)?;
        self.check_outflow(
            Outflow::of_collateral(pledgor, instrument, from, quantity),
            "pledgor_account",
        )?;
        let terms = self.checked_terms(offer)?;
        let goods = Goods { account: pledgor, instrument, quantity };
        let after = self.pledgeable(goods, from, "pledgor_account");
        #[cfg(feature = "planted")]
        let after = if crate::planted::is(crate::planted::Bug::PledgeUnchecked) {
            after.or_else(|_| Ok(self.known_balances(pledgor, "")?.holding(instrument)))
        } else {
            after
        };
        let after = after?;
        let number = self.next_number(Series::Pledge);
        let id = PledgeId(number);
        let expires_at = LedgerTime(self.now().0.saturating_add(offer.time_to_live_ms));
        let is_monitored = !self.replays(OldRule::OffersAreStrict);

        self.change(record::PledgeNumbers(), |last| last.pledges = number);
        let pledge = Pledge {
            id,
            pledgor,
            pledgee,
            instrument,
            quantity,
            contract_quantity: quantity,
            from,
            terms: terms.clone(),
            state: PledgeState::Proposed,
            version: 1,
            expires_at,
            filing_reference: String::new(),
            activated_log_index: 0,
            cure_deadline: None,
            stays: 0,
            claim: Fen(0),
            proceeds: Fen(0),
            substitution: None,
            loan: Loan { is_monitored, ..Loan::default() },
        };
        self.put(record::Pledge(id), pledge);
        let postings = self.put_pledged(goods, after, from);
        self.record(
            PledgeEvent::PledgeProposed {
                pledge: id,
                pledgor,
                pledgee,
                instrument,
                quantity,
                from,
                terms: Box::new(terms),
                expires_at,
            },
            postings,
        );
        if let Some(ceiling) = offer.ceiling {
            self.put(record::PledgeCeiling(id), ceiling);
            let (pledge, document) = (PledgeRef { id, pledgor, pledgee }, String::new());
            self.record(PledgeEvent::PledgeCeilingSet { pledge, ceiling, document }, Vec::new());
        }
        self.pledge_receipt(id)
    }

    /// Checks the contract of an offer or a draft, and returns its terms at the last close.
    pub(super) fn checked_terms(&self, offer: &PledgeOffer) -> Result<PledgeTerms, Rejection> {
        self.known_bank(offer.pledgee, "pledgee_bank")?;
        self.known_instrument(offer.instrument, "instrument")?;
        positive_quantity(offer.quantity, "quantity_tco2e")?;
        let reference = (offer.terms.reference_price, offer.terms.reference_date);
        let (reference_price, reference_date) = self.current_reference(offer.instrument, reference);
        let terms = PledgeTerms { reference_price, reference_date, ..offer.terms.clone() };
        self.check_terms(offer, &terms).map_err(|rejection| rejection.inside("terms"))?;
        self.check_offered_ceiling(offer)?;
        span::check(offer.time_to_live_ms, OFFER_LIFE_LIMIT_MS, "time_to_live_ms")?;
        Ok(terms)
    }

    /// Returns the last close in place of a reference price that is 0 or an earlier recent close. An
    /// offer therefore stays valid if a day closes while it waits for a second person.
    pub(super) fn current_reference(
        &self,
        instrument: InstrumentCode,
        stated: (Price, Date),
    ) -> (Price, Date) {
        let (price, date) = stated;
        let is_recent =
            day_number(self.today()).saturating_sub(day_number(date)) <= PRICE_LIFE_DAYS;
        let line = self.all_days().get(&date).and_then(|day| day.prices.get(&instrument));
        let was_close = is_recent && line.is_some_and(|it| it.settled && it.close() == price);
        match self.all_instruments().get(&instrument) {
            Some(known)
                if (price.0 == 0 || was_close) && !self.replays(OldRule::OffersAreStrict) =>
            {
                (known.last_close, known.last_close_date.unwrap_or(date))
            }
            _ => stated,
        }
    }

    /// Checks that a loan is due after today, and that the collateral is usable until then.
    pub(super) fn check_maturity(
        &self,
        instrument: InstrumentCode,
        maturity: Date,
    ) -> Result<(), Rejection> {
        self.check_due_later(maturity)?;
        self.check_usable(instrument, maturity, "maturity_date")
    }

    fn check_due_later(&self, maturity: Date) -> Result<(), Rejection> {
        if day_number(maturity) <= beijing_day_number(self.now()) {
            let message = messages::maturity_not_in_future(maturity);
            return Err(Rejection::new(Reason::OutOfRange, "maturity_date", message));
        }
        Ok(())
    }

    fn check_terms(&self, offer: &PledgeOffer, terms: &PledgeTerms) -> Result<(), Rejection> {
        text::check_line(&terms.contract, "contract")?;
        if terms.principal.0 <= 0 {
            let message = messages::principal_not_positive(terms.principal);
            return Err(Rejection::new(Reason::NotPositive, "principal_yuan", message));
        }
        self.check_due_later(terms.maturity)?;
        if !(1..=10_000).contains(&terms.loan_to_value_bp) {
            let message = messages::invalid_loan_to_value(terms.loan_to_value_bp);
            return Err(Rejection::new(Reason::OutOfRange, "loan_to_value_bp", message));
        }
        span::check(terms.cure_period_ms, CURE_PERIOD_LIMIT_MS, "cure_period_ms")?;
        self.check_lines(terms.into(), offer.instrument)?;
        self.check_usable(offer.instrument, terms.maturity, "maturity_date")?;
        if !covers(terms, offer.quantity, terms.reference_price) {
            let message = messages::loan_to_value_exceeded(
                terms.principal,
                terms.loan_to_value_bp,
                offer.quantity.0,
                terms.reference_price,
            );
            return Err(Rejection::new(Reason::LtvExceeded, "principal_yuan", message));
        }
        Ok(())
    }

    /// Checks a contract's prices. The disposal price must be at most the warning price, which must be
    /// positive and at most the reference price.
    ///
    /// The reference price must be the instrument's last settled close, and that close must be
    /// recent.
    pub(super) fn check_lines(
        &self,
        lines: Lines,
        instrument: InstrumentCode,
    ) -> Result<(), Rejection> {
        let Lines { reference_price, reference_date, warning_price, disposal_price } = lines;
        if disposal_price.0 <= 0 && self.replays(OldRule::OffersAreStrict) {
            let message = messages::invalid_disposal_price(disposal_price, warning_price);
            return Err(Rejection::new(Reason::OutOfRange, "disposal_price_yuan", message));
        }
        check_disposal_price(disposal_price, warning_price)?;
        if warning_price.0 <= 0 {
            let message = messages::warning_out_of_range(warning_price, reference_price);
            return Err(Rejection::new(Reason::OutOfRange, "warning_price_yuan", message));
        }
        if warning_price > reference_price {
            let message = messages::warning_above_reference(warning_price, reference_price);
            return Err(Rejection::new(Reason::OutOfRange, "warning_price_yuan", message));
        }
        let known = self.known_instrument(instrument, "instrument")?;
        let settled = (known.last_close_date, known.last_close);
        if settled == (Some(reference_date), reference_price) && self.has_fresh_close(known) {
            return Ok(());
        }
        let last = known
            .last_close_date
            .map_or_else(messages::no_close, |date| messages::last_close(known.last_close, date));
        let message = messages::reference_price_stale(PRICE_LIFE_DAYS, last);
        Err(Rejection::new(Reason::PriceStale, "reference_price_yuan", message))
    }

    /// Checks that the instrument is usable for compliance until the loan's maturity, or until
    /// today if the loan is overdue.
    pub(super) fn check_usable(
        &self,
        instrument: InstrumentCode,
        maturity: Date,
        field: &str,
    ) -> Result<(), Rejection> {
        let needed = day_number(maturity).max(beijing_day_number(self.now()));
        match self.usable_until(instrument).filter(|until| day_number(*until) < needed) {
            None => Ok(()),
            Some(until) => {
                let message = messages::vintage_expiring(instrument, until, maturity);
                Err(Rejection::new(Reason::VintageExpiring, field, message))
            }
        }
    }

    /// Rejects a pledge that is not yet active if its loan's maturity date has passed.
    pub(super) fn require_not_overdue(&self, pledge: &Pledge) -> Result<(), Rejection> {
        let maturity = pledge.terms.maturity;
        let overdue = day_number(maturity) < beijing_day_number(self.now());
        if !overdue || self.replays(OldRule::PledgesOpenAfterMaturity) {
            return Ok(());
        }
        let message = messages::loan_matured(pledge.id.0, maturity);
        Err(Rejection::new(Reason::OutOfRange, "maturity_date", message))
    }

    /// Checks the collateral of a pledge that is not yet active. Rejects the pledge if the
    /// instrument's closing price is in dispute, or if the instrument's last usable day is before
    /// the loan's maturity.
    pub(super) fn require_sound_collateral(&self, pledge: &Pledge) -> Result<(), Rejection> {
        if self.replays(OldRule::UnsoundCollateral) {
            return Ok(());
        }
        self.check_usable(pledge.instrument, pledge.terms.maturity, FIELD)?;
        let closed = self.known_instrument(pledge.instrument, FIELD)?.last_close_date;
        let Some(date) = closed.filter(|date| self.is_disputed(*date)) else { return Ok(()) };
        let message = messages::close_disputed(date);
        Err(Rejection::new(Reason::PriceStale, FIELD, message))
    }

    pub(super) fn accept_pledge(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
    ) -> Result<Receipt, Rejection> {
        require_pledgee(actor, &*self.known_pledge(id)?)?;
        let pledge = &*self.pledge_in(id, version, &[PledgeState::Proposed])?;
        if pledge.expires_at <= self.now() {
            let message = messages::offer_expired(id.0, pledge.expires_at.0);
            return Err(Rejection::new(Reason::ProposalExpired, FIELD, message));
        }
        self.require_not_overdue(pledge)?;
        self.require_sound_collateral(pledge)?;
        self.check_outflow(Outflow::new(pledge.pledgor, Purpose::PledgeAcceptance), FIELD)?;
        let pledge = pledge.to_ref();

        self.change_pledge(id, |pledge| pledge.state = PledgeState::Accepted);
        self.record(PledgeEvent::PledgeAccepted { pledge }, Vec::new());
        self.pledge_receipt(id)
    }

    pub(super) fn decline_pledge(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
    ) -> Result<Receipt, Rejection> {
        self.require_decliner(actor, &*self.known_pledge(id)?)?;
        self.pledge_in(id, version, &[PledgeState::Proposed, PledgeState::Accepted])?;

        self.end_offer(id, PledgeState::Declined);
        self.pledge_receipt(id)
    }

    /// Ends up to `most` offers that have expired. These can be offers of a pledge or of substitute
    /// collateral, amendments and agreed sales.
    pub(crate) fn expire_offers(&mut self, most: usize) {
        // A pledge stays due while another of its offers has expired too.
        for _ in 0..most {
            let Some(id) = self.pledge.pledges.first_ended_by(self.now()) else { return };
            let has_expired =
                |it: &Pledge| it.loan.next_expiry().is_some_and(|at| at <= self.now());
            match self.open_pledge(id) {
                Some(it) if it.state == PledgeState::Proposed => {
                    self.end_offer(id, PledgeState::Expired)
                }
                Some(it) if has_expired(it) => self.expire_agreements(&it.clone()),
                _ => self.end_substitution(id),
            }
        }
    }

    /// Ends a pledge offer, and returns its allowances to their original position.
    pub(crate) fn end_offer(&mut self, id: PledgeId, state: PledgeState) {
        let Some(pledge) = self.pledge(id) else { return self.report_missing(id) };
        let (of, from) = (pledge.to_ref(), pledge.from);
        let goods = pledge.goods(pledge.quantity);
        self.change_pledge(id, |pledge| {
            pledge.state = state;
            pledge.quantity = Quantity(0);
        });
        let postings = self.unpledge(goods, from.into());
        let what = if state == PledgeState::Expired {
            EventKind::Pledge(PledgeEvent::PledgeExpired { pledge: of })
        } else {
            EventKind::Pledge(PledgeEvent::PledgeDeclined { pledge: of })
        };
        self.record(what, postings);
    }

    pub(super) fn pledge_receipt(&self, id: PledgeId) -> Result<Receipt, Rejection> {
        let pledge = &*self.known_pledge(id)?;
        let (state, version) = (pledge.state, pledge.version);
        Ok(Receipt::Pledge { pledge: id, state, version, quantity: pledge.quantity })
    }
}

/// Checks a disposal line, which is 0 if the contract has none.
pub(super) fn check_disposal_price(
    disposal_price: Price,
    warning_price: Price,
) -> Result<(), Rejection> {
    if (0..=warning_price.0).contains(&disposal_price.0) {
        return Ok(());
    }
    let message = messages::invalid_disposal_price(disposal_price, warning_price);
    Err(Rejection::new(Reason::OutOfRange, "disposal_price_yuan", message))
}

impl Pledge {
    /// Returns `quantity` of the pledged instrument in the pledgor's account.
    pub(super) fn goods(&self, quantity: Quantity) -> Goods {
        Goods { account: self.pledgor, instrument: self.instrument, quantity }
    }
}
