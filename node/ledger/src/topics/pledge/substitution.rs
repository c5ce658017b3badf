//! Substitution of collateral. The pledgor offers substitute collateral, which is held until the
//! pledgee accepts it in place of the original.
//!
//! This is also how a pledge moves from an old vintage to a new one.

use super::{PledgeEvent, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{LedgerTime, PledgeId};
use crate::base::validation::span;
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::pledge::check::{FIELD, require_no_stay, require_pledgee};
use crate::topics::pledge::command::SubstitutionOffer;
use crate::topics::pledge::cover::{PRICE_LIFE_DAYS, covers};
use crate::topics::pledge::goods::Goods;
use crate::topics::pledge::offer::{Lines, OFFER_LIFE_LIMIT_MS};
use crate::topics::pledge::state::{Pledge, RUNNING, Substitution};

impl Ledger {
    pub(super) fn offer_substitution(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        offer: &SubstitutionOffer,
    ) -> Result<Receipt, Rejection> {
        self.require_pledgor(actor, &*self.known_pledge(id)?)?;
        let pledge = &*self.pledge_in(id, version, &RUNNING)?;
        if pledge.substitution.is_some() {
            let message = messages::substitution_open(id.0);
            return Err(Rejection::new(Reason::SubstitutionOpen, FIELD, message));
        }
        require_no_stay(pledge)?;
        self.check_outflow(
            Outflow::of_collateral(pledge.pledgor, offer.instrument, offer.from, offer.quantity),
            FIELD,
        )?;
        let reference = (offer.reference_price, offer.reference_date);
        let (reference_price, reference_date) = self.current_reference(offer.instrument, reference);
        let offer = &SubstitutionOffer { reference_price, reference_date, ..offer.clone() };
        self.check_substitution(pledge, offer).map_err(|rejection| rejection.inside("offer"))?;
        let SubstitutionOffer { instrument, quantity, from, .. } = *offer;
        let goods = Goods { account: pledge.pledgor, instrument, quantity };
        let after = self.pledgeable(goods, from, FIELD).map_err(|r| r.inside("offer"))?;
        let of = pledge.to_ref();
        let substitution = Substitution {
            instrument,
            quantity,
            from,
            reference_price: offer.reference_price,
            reference_date: offer.reference_date,
            warning_price: offer.warning_price,
            disposal_price: offer.disposal_price,
            expires_at: LedgerTime(self.now().0.saturating_add(offer.time_to_live_ms)),
        };

        self.change_pledge(id, |pledge| pledge.substitution = Some(substitution));
        let postings = self.put_pledged(goods, after, from);
        let substitution = Box::new(substitution);
        self.record(PledgeEvent::SubstitutionOffered { pledge: of, substitution }, postings);
        self.pledge_receipt(id)
    }

    fn check_substitution(
        &self,
        pledge: &Pledge,
        offer: &SubstitutionOffer,
    ) -> Result<(), Rejection> {
        self.known_instrument(offer.instrument, "instrument")?;
        positive_quantity(offer.quantity, "quantity_tco2e")?;
        let lines = Lines {
            reference_price: offer.reference_price,
            reference_date: offer.reference_date,
            warning_price: offer.warning_price,
            disposal_price: offer.disposal_price,
        };
        self.check_lines(lines, offer.instrument)?;
        self.check_usable(offer.instrument, pledge.terms.maturity, "instrument")?;
        span::check(offer.time_to_live_ms, OFFER_LIFE_LIMIT_MS, "time_to_live_ms")?;
        if covers(&pledge.terms, offer.quantity, offer.reference_price) {
            return Ok(());
        }
        let message = messages::substitute_too_small(
            offer.quantity.0,
            offer.instrument,
            offer.reference_price,
        );
        Err(Rejection::new(Reason::CoverBelowContract, "quantity_tco2e", message))
    }

    pub(super) fn accept_substitution(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
    ) -> Result<Receipt, Rejection> {
        require_pledgee(actor, &*self.known_pledge(id)?)?;
        let pledge = &*self.pledge_in(id, version, &RUNNING)?;
        let offer = open_substitution(pledge)?;
        require_no_stay(pledge)?;
        self.check_outflow(Outflow::new(pledge.pledgor, Purpose::PledgeAcceptance), FIELD)?;
        if offer.expires_at <= self.now() {
            let message = messages::substitution_expired(id.0, offer.expires_at.0);
            return Err(Rejection::new(Reason::ProposalExpired, FIELD, message));
        }
        let known = self.known_instrument(offer.instrument, FIELD)?;
        if !self.has_fresh_close(known) {
            let message = messages::close_stale(offer.instrument, PRICE_LIFE_DAYS);
            return Err(Rejection::new(Reason::PriceStale, FIELD, message));
        }
        if !covers(&pledge.terms, offer.quantity, known.last_close) {
            let message = messages::substitute_too_small(
                offer.quantity.0,
                offer.instrument,
                known.last_close,
            );
            return Err(Rejection::new(Reason::CoverBelowContract, FIELD, message));
        }
        let (of, first) = (pledge.to_ref(), pledge.goods(pledge.quantity));

        self.change_pledge(id, |pledge| {
            pledge.instrument = offer.instrument;
            pledge.quantity = offer.quantity;
            pledge.contract_quantity = offer.quantity;
            pledge.terms.reference_price = offer.reference_price;
            pledge.terms.reference_date = offer.reference_date;
            pledge.terms.warning_price = offer.warning_price;
            pledge.terms.disposal_price = offer.disposal_price;
            pledge.substitution = None;
        });
        let postings = self.unpledge(first, Position::Registered);
        let (instrument, quantity) = (first.instrument, first.quantity);
        self.record(PledgeEvent::Substituted { pledge: of, instrument, quantity }, postings);
        self.watch_pledge_now(id);
        self.pledge_receipt(id)
    }

    pub(super) fn decline_substitution(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
    ) -> Result<Receipt, Rejection> {
        self.require_decliner(actor, &*self.known_pledge(id)?)?;
        open_substitution(&*self.pledge_in(id, version, &RUNNING)?)?;

        self.end_substitution(id);
        self.pledge_receipt(id)
    }

    /// Ends the offer of substitute collateral, if there is one, and returns its allowances to
    /// their original position.
    pub(crate) fn end_substitution(&mut self, id: PledgeId) {
        let Some(pledge) = self.pledge(id) else { return self.report_missing(id) };
        let Some(offer) = pledge.substitution else { return };
        let of = pledge.to_ref();
        let goods = Goods {
            account: pledge.pledgor,
            instrument: offer.instrument,
            quantity: offer.quantity,
        };
        self.change_pledge(id, |pledge| pledge.substitution = None);
        let postings = self.unpledge(goods, offer.from.into());
        self.record(PledgeEvent::SubstitutionEnded { pledge: of }, postings);
    }
}

fn open_substitution(pledge: &Pledge) -> Result<Substitution, Rejection> {
    pledge.substitution.ok_or_else(|| {
        let message = messages::no_substitution(pledge.id.0);
        Rejection::new(Reason::NoSubstitution, FIELD, message)
    })
}
