//! The life of a pledge that both parties have agreed on: activation, added collateral and release.

use super::{PledgeEvent, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{FreePosition, PledgeId, Quantity};
use crate::base::validation::text;
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::cash::minus;
use crate::topics::holder::account::{overflow, positive_quantity};
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::pledge::check::{FIELD, require_no_stay, require_pledgee};
use crate::topics::pledge::cover::{PRICE_LIFE_DAYS, covers_debt};
use crate::topics::pledge::state::{Pledge, PledgeState};

impl Ledger {
    /// Activates an accepted pledge. This is the registry's step, under maker-checker.
    pub(super) fn activate_pledge(
        &mut self,
        id: PledgeId,
        version: u32,
        filing_reference: &str,
        log_index: u64,
    ) -> Result<Receipt, Rejection> {
        let pledge = &*self.pledge_in(id, version, &[PledgeState::Accepted])?;
        if filing_reference.trim().is_empty() {
            return Err(Rejection::new(
                Reason::FilingReferenceMissing,
                "filing_reference",
                messages::filing_reference_missing(),
            ));
        }
        text::check_line(filing_reference, "filing_reference")?;
        self.require_not_overdue(pledge)?;
        self.require_sound_collateral(pledge)?;
        self.check_outflow(Outflow::new(pledge.pledgor, Purpose::PledgeAcceptance), FIELD)?;
        let (pledge, filing_reference) = (pledge.to_ref(), filing_reference.to_owned());

        self.change_pledge(id, |pledge| {
            pledge.state = PledgeState::Active;
            pledge.filing_reference.clone_from(&filing_reference);
            pledge.activated_log_index = log_index;
        });
        self.record(PledgeEvent::PledgeActivated { pledge, filing_reference }, Vec::new());
        self.watch_pledge_now(id);
        self.pledge_receipt(id)
    }

    /// Adds collateral to a pledge. This ends a margin call if the collateral is then worth enough.
    pub(super) fn add_to_pledge(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        from: FreePosition,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        self.require_pledgor(actor, &*self.known_pledge(id)?)?;
        let needed = [PledgeState::Active, PledgeState::MarginCall];
        let pledge = &*self.pledge_in(id, version, &needed)?;
        positive_quantity(quantity, "quantity_tco2e")?;
        self.check_outflow(
            Outflow::of_collateral(pledge.pledgor, pledge.instrument, from, quantity),
            FIELD,
        )?;
        let (of, goods) = (pledge.to_ref(), pledge.goods(quantity));
        let after = self.pledgeable(goods, from, FIELD)?;
        let sum =
            pledge.quantity.checked_add(quantity).ok_or_else(|| overflow("quantity_tco2e"))?;

        self.change_pledge(id, |pledge| pledge.quantity = sum);
        let postings = self.put_pledged(goods, after, from);
        self.record(PledgeEvent::PledgeAdded { pledge: of, quantity }, postings);
        self.watch_pledge_now(id);
        self.pledge_receipt(id)
    }

    /// Releases part or all of the collateral at the pledgee's request. Releasing all of it ends
    /// the pledge.
    pub(super) fn release_pledge(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        part: Option<Quantity>,
    ) -> Result<Receipt, Rejection> {
        require_pledgee(actor, &*self.known_pledge(id)?)?;
        self.require_claim_with_pledgee(id)?;
        let pledge = &*self.pledge_in(id, version, self.releasable())?;
        require_no_stay(pledge)?;
        let quantity = part.unwrap_or(pledge.quantity);
        positive_quantity(quantity, "quantity_tco2e")?;
        let left = pledge.quantity.checked_sub(quantity).filter(|left| left.0 >= 0);
        let left = left.ok_or_else(|| {
            let message = messages::release_exceeds_pledged(id.0, pledge.quantity.0, quantity.0);
            Rejection::new(Reason::ReleaseExceedsPledged, "quantity_tco2e", message)
        })?;
        if left > Quantity(0) {
            self.check_cover(pledge, left)?;
        }

        self.release_collateral(id, quantity, left, String::new());
        self.pledge_receipt(id)
    }

    /// Releases all collateral on a court's order, which two officers have approved.
    pub(super) fn release_by_court(
        &mut self,
        id: PledgeId,
        version: u32,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        // Accept the command even if the pledge has changed since `version`, because changes by the
        // parties do not undo the court's order.
        let pledge = &*self.pledge_at_or_after_version(id, version, self.releasable())?;
        require_no_stay(pledge)?;
        text::check_line(document, "document")?;
        let quantity = pledge.quantity;

        self.release_collateral(id, quantity, Quantity(0), document.to_owned());
        self.pledge_receipt(id)
    }

    /// Returns the states in which collateral can be released.
    fn releasable(&self) -> &'static [PledgeState] {
        use PledgeState::{Active, Defaulted, Enforcing, MarginCall};
        if self.replays(OldRule::EnforcementIsFinal) {
            return &[Active, MarginCall, Defaulted];
        }
        &[Active, MarginCall, Defaulted, Enforcing]
    }

    /// Checks that the remaining collateral still covers the loan at a recent settled close.
    fn check_cover(&self, pledge: &Pledge, left: Quantity) -> Result<(), Rejection> {
        let known = self.known_instrument(pledge.instrument, FIELD)?;
        if !self.has_fresh_close(known) {
            let message = messages::release_close_stale(pledge.instrument, PRICE_LIFE_DAYS);
            return Err(Rejection::new(Reason::PriceStale, FIELD, message));
        }
        let claim =
            if self.has_unconfirmed_claim(pledge) { pledge.terms.principal } else { pledge.claim };
        let (price, unpaid) = (known.last_close, minus(claim, pledge.proceeds)?);
        let (debt, message) = match unpaid.0 > 0 && !self.replays(OldRule::RemainderCoversPrincipal)
        {
            true if claim != pledge.claim => (unpaid, messages::remainder_too_small(left.0, price)),
            true => (unpaid, messages::remainder_below_claim(left.0, price, unpaid)),
            false => (pledge.terms.principal, messages::remainder_too_small(left.0, price)),
        };
        if covers_debt(&pledge.terms, debt, left, price) {
            return Ok(());
        }
        Err(Rejection::new(Reason::CoverBelowContract, "quantity_tco2e", message))
    }

    pub(super) fn release_collateral(
        &mut self,
        id: PledgeId,
        quantity: Quantity,
        left: Quantity,
        document: String,
    ) {
        let Some(pledge) = self.pledge(id) else { return self.report_missing(id) };
        let (of, goods) = (pledge.to_ref(), pledge.goods(quantity));
        if left == Quantity(0) {
            self.end_substitution(id);
        }
        self.change_pledge(id, |pledge| {
            pledge.quantity = left;
            // Releasing collateral also lowers the warning line, but never below the principal.
            pledge.contract_quantity = pledge.contract_quantity.min(left);
            if left == Quantity(0) {
                pledge.state = PledgeState::Released;
                pledge.cure_deadline = None;
            }
        });
        let postings = self.unpledge(goods, Position::Registered);
        self.record(PledgeEvent::PledgeReleased { pledge: of, quantity, left, document }, postings);
        self.watch_pledge_now(id);
    }
}
