//! Amendments of a loan's terms. The collateral stays pledged throughout, with its original date.
//!
//! The parties agree in this order: the proposer, the other party, an assignee, and the officers if
//! the filing changes. A pledge has one pending amendment, which a new amendment replaces.

use super::check::{FIELD, require_no_stay, require_party, require_pledgee, require_state};
use super::cover::{PRICE_LIFE_DAYS, covers_debt};
use super::loan::{Amendment, LoanParty, PendingAmendment};
use super::offer::{OFFER_LIFE_LIMIT_MS, check_disposal_price};
use super::state::{Pledge, RUNNING};
use super::{PledgeEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Fen, LedgerTime, PledgeId};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::holder::is_officer;
use crate::topics::outflow::{Outflow, Purpose};

/// The most assignments of one pledge. Its certificate lists them all.
const ASSIGNMENTS_LIMIT: usize = 32;

/// A party's step in amending a pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AmendmentStep {
    Propose(Box<Amendment>),
    /// The lender lowers the outstanding debt by this amount.
    Repay {
        amount: Fen,
        document: String,
    },
    /// The awaited party agrees to the pending amendment.
    Accept,
}

impl Ledger {
    pub(super) fn amend_pledge(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        step: &AmendmentStep,
    ) -> Result<Receipt, Rejection> {
        match step {
            AmendmentStep::Propose(amendment) => {
                let pledge = self.known_pledge(id)?;
                // The lender reviews a debt that the firm proposes.
                if self.party_of(actor, &pledge)? != LoanParty::Firm {
                    check_plausible_debt(amendment, pledge.terms.principal)?;
                }
                self.propose_amendment(actor, id, version, amendment)
            }
            AmendmentStep::Repay { amount, document } => {
                require_pledgee(actor, &*self.known_pledge(id)?)?;
                let debt = self.pledge_in(id, version, &RUNNING)?.debt_after(*amount)?;
                let (principal, document) = (Some(debt), document.clone());
                let amendment = Amendment { principal, document, ..Amendment::default() };
                self.propose_amendment(actor, id, version, &amendment)
            }
            AmendmentStep::Accept => {
                let pledge = self.known_pledge(id)?.into_owned();
                let party = self.party_of(actor, &pledge)?;
                let pending = self.pending_for(party, &pledge, version)?;
                self.agree(&pledge, pending, party, "")
            }
        }
    }

    /// Confirms an assignment, a higher maximum secured amount or an early default, on the decision
    /// of two officers.
    pub(super) fn confirm_amendment(
        &mut self,
        id: PledgeId,
        version: u32,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let pledge = self.known_pledge(id)?.into_owned();
        let pending = self.pending_for(LoanParty::Officers, &pledge, version)?;
        text::check_line(document, "document")?;
        self.agree(&pledge, pending, LoanParty::Officers, document)
    }

    /// Ends a pending amendment. Without one, withdraws the permission for an agreed sale.
    pub(super) fn decline_amendment(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
    ) -> Result<Receipt, Rejection> {
        let pledge = &*self.known_pledge(id)?;
        let party =
            if is_officer(actor) { LoanParty::Officers } else { self.party_of(actor, pledge)? };
        if pledge.loan.pending.is_some() || pledge.loan.sale.is_none() {
            pending_since(pledge, version)?;
        } else {
            self.pledge_in(id, version, &RUNNING)?;
        }
        require_no_early_default(party, pledge)?;
        let (assignee, pledge) = (pledge.invited_assignee(), pledge.to_ref());

        self.change_pledge(id, |pledge| {
            if pledge.loan.pending.take().is_none() {
                pledge.loan.sale = None;
            }
        });
        self.record(
            PledgeEvent::AmendmentDeclined { pledge, assignee, has_expired: false },
            Vec::new(),
        );
        self.pledge_receipt(id)
    }

    /// Ends a pledge's pending amendment and its agreed sale, as far as they have expired.
    pub(super) fn expire_agreements(&mut self, before: &Pledge) {
        let now = self.now();
        let has_expired = |it: &PendingAmendment| it.expires_at <= now;
        self.change_pledge(before.id, |pledge| {
            pledge.loan.pending.take_if(|it| has_expired(it));
            pledge.loan.sale.take_if(|(_, ends)| *ends <= now);
        });
        let assignee = before
            .invited_assignee()
            .filter(|_| before.loan.pending.as_deref().is_some_and(has_expired));
        let pledge = before.to_ref();
        self.record(
            PledgeEvent::AmendmentDeclined { pledge, assignee, has_expired: true },
            Vec::new(),
        );
    }

    fn party_of(&self, actor: &str, pledge: &Pledge) -> Result<LoanParty, Rejection> {
        let is_assignee =
            |bank: crate::base::types::BankId| require_party(actor, "bank", bank.0.into()).is_ok();
        if self.require_pledgor(actor, pledge).is_ok() {
            Ok(LoanParty::Firm)
        } else if require_pledgee(actor, pledge).is_ok() {
            Ok(LoanParty::Lender)
        } else if pledge.invited_assignee().is_some_and(is_assignee) {
            Ok(LoanParty::Assignee)
        } else {
            Err(Rejection::new(
                Reason::NotCounterparty,
                FIELD,
                messages::not_a_party(actor, pledge.id.0),
            ))
        }
    }

    fn pending_for(
        &self,
        party: LoanParty,
        pledge: &Pledge,
        version: u32,
    ) -> Result<PendingAmendment, Rejection> {
        let pending = pending_since(pledge, version)?;
        if pending.awaits != party {
            let message = messages::amendment_awaits_other(pledge.id.0);
            return Err(Rejection::new(Reason::NotCounterparty, FIELD, message));
        }
        if pending.expires_at <= self.now() {
            let message = messages::amendment_expired(pledge.id.0);
            return Err(Rejection::new(Reason::ProposalExpired, FIELD, message));
        }
        Ok(pending.clone())
    }

    fn propose_amendment(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        amendment: &Amendment,
    ) -> Result<Receipt, Rejection> {
        let known = self.known_pledge(id)?;
        let party = self.party_of(actor, &known)?;
        if party == LoanParty::Assignee || amendment.early_default.is_some() {
            require_pledgee(actor, &known)?;
        }
        // The pledgor must not delay a default by changing the pledge.
        let pledge = match amendment.early_default {
            Some(_) => self.pledge_at_or_after_version(id, version, &RUNNING)?.into_owned(),
            None => self.pledge_in(id, version, &RUNNING)?.into_owned(),
        };
        require_no_early_default(party, &pledge)?;
        let pending = PendingAmendment {
            amendment: amendment.clone(),
            awaits: party,
            version: pledge.version.saturating_add(1),
            expires_at: LedgerTime(self.now().0.saturating_add(OFFER_LIFE_LIMIT_MS)),
        };
        let next = match party {
            _ if amendment.early_default.is_some() => Some(LoanParty::Officers),
            LoanParty::Firm => Some(LoanParty::Lender),
            _ if pledge.is_repaid_by(amendment) => {
                pledge.require_new_document(&amendment.document)?;
                None
            }
            LoanParty::Lender | LoanParty::Assignee | LoanParty::Officers => Some(LoanParty::Firm),
        };
        self.advance(&pledge, pending, next, "")
    }

    /// Records the agreement of the awaited party.
    fn agree(
        &mut self,
        pledge: &Pledge,
        pending: PendingAmendment,
        party: LoanParty,
        confirmation: &str,
    ) -> Result<Receipt, Rejection> {
        let next = match party {
            LoanParty::Officers => None,
            LoanParty::Assignee => Some(LoanParty::Officers),
            _ if pending.amendment.assignee.is_some() => Some(LoanParty::Assignee),
            // A wrong repayment must be correctable under a freeze, but other creditors are affected.
            _ if pledge.corrected_by(&pending.amendment).is_some() => {
                self.check_may_add_debt(pledge).is_err().then_some(LoanParty::Officers)
            }
            LoanParty::Firm | LoanParty::Lender => (pending.amendment.ceiling
                > self.pledge_ceiling(pledge.id))
            .then_some(LoanParty::Officers),
        };
        self.advance(pledge, pending, next, confirmation)
    }

    /// Passes an amendment on to the `next` party, or puts it into effect. It is checked at every
    /// step, because prices and freezes change while it waits.
    fn advance(
        &mut self,
        pledge: &Pledge,
        pending: PendingAmendment,
        next: Option<LoanParty>,
        confirmation: &str,
    ) -> Result<Receipt, Rejection> {
        let (id, amendment) = (pledge.id, pending.amendment.clone());
        self.check_amendment(pledge, &amendment).map_err(|it| it.inside("amendment"))?;
        let adds_debt = amendment.principal > Some(pledge.terms.principal)
            || amendment.ceiling > self.pledge_ceiling(id);
        if (adds_debt && pledge.corrected_by(&amendment).is_none()) || amendment.sale.is_some() {
            self.check_may_add_debt(pledge)?;
        }

        match (next, amendment.early_default) {
            (Some(awaits), _) => {
                let pending = Some(Box::new(PendingAmendment { awaits, ..pending }));
                self.change_pledge(id, |pledge| pledge.loan.pending = pending);
                let (quantity, pledge, amendment) =
                    (pledge.quantity, pledge.to_ref(), Box::new(amendment));
                self.record(
                    PledgeEvent::AmendmentProposed { pledge, quantity, amendment, awaits },
                    Vec::new(),
                );
            }
            (None, Some((claim, evidence_sha256))) => {
                self.enter_default(pledge.to_ref(), claim, evidence_sha256)
            }
            (None, None) => self.apply_amendment(pledge, amendment, confirmation),
        }
        self.pledge_receipt(id)
    }

    fn check_may_add_debt(&self, pledge: &Pledge) -> Result<(), Rejection> {
        require_no_stay(pledge)?;
        self.check_outflow(Outflow::new(pledge.pledgor, Purpose::PledgeAcceptance), FIELD)
    }

    fn check_amendment(&self, pledge: &Pledge, of: &Amendment) -> Result<(), Rejection> {
        text::check_line(&of.document, "document")?;
        let has_terms = Amendment { early_default: None, document: String::new(), ..of.clone() }
            != Amendment::default();
        match (of.early_default, has_terms) {
            (None, false) => {
                return Err(Rejection::new(
                    Reason::FieldMissing,
                    "principal_yuan",
                    messages::amendment_empty(),
                ));
            }
            (Some(_), true) => {
                return Err(Rejection::new(
                    Reason::Malformed,
                    "claim_yuan",
                    messages::default_with_terms(),
                ));
            }
            (Some((claim, _)), false) => return self.check_early_claim(pledge, claim),
            (None, true) => {}
        }
        self.check_amended_debt(pledge, of)?;
        if let Some(maturity) = of.maturity {
            self.check_maturity(pledge.instrument, maturity)?;
        }
        let close = self.known_instrument(pledge.instrument, FIELD)?.last_close;
        let warning = of.warning_price.unwrap_or(pledge.terms.warning_price);
        // A higher line above the market would be a margin call at once, so it is a typing error.
        if warning.0 <= 0 || warning > close.max(pledge.terms.warning_price) {
            let message = messages::warning_out_of_range(warning, close);
            return Err(Rejection::new(Reason::OutOfRange, "warning_price_yuan", message));
        }
        check_disposal_price(of.disposal_price.unwrap_or(pledge.terms.disposal_price), warning)?;
        if let Some(assignee) = of.assignee {
            self.known_bank(assignee, "assignee_bank")?;
            if assignee == pledge.pledgee || pledge.loan.former_pledgees.len() >= ASSIGNMENTS_LIMIT
            {
                let message = messages::invalid_assignee(ASSIGNMENTS_LIMIT);
                return Err(Rejection::new(Reason::OutOfRange, "assignee_bank", message));
            }
        }
        if of.sale.is_some_and(|it| {
            !(1..=pledge.quantity.0).contains(&it.quantity.0) || it.lowest_price.0 <= 0
        }) {
            let message = messages::invalid_agreed_sale(pledge.quantity.0);
            return Err(Rejection::new(Reason::OutOfRange, "sale_tco2e", message));
        }
        Ok(())
    }

    /// Rejects a claim below the debt, because paying it would free all the collateral.
    fn check_early_claim(&self, pledge: &Pledge, claim: Fen) -> Result<(), Rejection> {
        self.check_claim(pledge, claim)?;
        if claim < pledge.terms.principal {
            let message = messages::claim_below_debt(claim, pledge.terms.principal);
            return Err(Rejection::new(Reason::OutOfRange, "claim_yuan", message));
        }
        Ok(())
    }

    /// Checks the debt against the maximum secured amount. A higher debt must also satisfy the
    /// contract's loan-to-value ratio at the last close, unless it corrects a repayment.
    fn check_amended_debt(&self, pledge: &Pledge, of: &Amendment) -> Result<(), Rejection> {
        let principal = of.principal.unwrap_or(pledge.terms.principal);
        if principal.0 <= 0 {
            let message = messages::repayment_out_of_range(pledge.terms.principal);
            return Err(Rejection::new(Reason::NotPositive, "principal_yuan", message));
        }
        let ceiling = of.ceiling.or(self.pledge_ceiling(pledge.id));
        super::ceiling::check_ceiling(ceiling.unwrap_or(pledge.terms.principal), principal)?;
        if principal <= pledge.terms.principal || pledge.corrected_by(of).is_some() {
            return Ok(());
        }
        let known = self.known_instrument(pledge.instrument, FIELD)?;
        if !self.has_fresh_close(known) {
            let message = messages::close_stale(pledge.instrument, PRICE_LIFE_DAYS);
            return Err(Rejection::new(Reason::PriceStale, "principal_yuan", message));
        }
        if !covers_debt(&pledge.terms, principal, pledge.quantity, known.last_close) {
            let (ratio, tonnes) = (pledge.terms.loan_to_value_bp, pledge.quantity.0);
            let message =
                messages::loan_to_value_exceeded(principal, ratio, tonnes, known.last_close);
            return Err(Rejection::new(Reason::LtvExceeded, "principal_yuan", message));
        }
        Ok(())
    }

    fn apply_amendment(&mut self, before: &Pledge, of: Amendment, confirmation: &str) {
        let (id, now) = (before.id, self.now());
        self.change_pledge(id, |pledge| {
            pledge.amend_debt(&of);
            let Pledge { terms, loan, pledgee, .. } = pledge;
            terms.maturity = of.maturity.unwrap_or(terms.maturity);
            terms.warning_price = of.warning_price.unwrap_or(terms.warning_price);
            terms.disposal_price = of.disposal_price.unwrap_or(terms.disposal_price);
            if let Some(assignee) = of.assignee {
                loan.former_pledgees.push((std::mem::replace(pledgee, assignee), now));
                loan.sale = None;
            }
            let sale_ends = LedgerTime(now.0.saturating_add(OFFER_LIFE_LIMIT_MS));
            loan.sale = of.sale.map(|sale| (sale, sale_ends)).or(loan.sale);
            (loan.pending, loan.amended_at) = (None, now);
            loan.amendment_count = loan.amendment_count.saturating_add(1);
        });
        if let Some(ceiling) = of.ceiling {
            self.put(record::PledgeCeiling(id), ceiling);
        }
        // The former lender must not follow the pledge with a code that it knows.
        if of.assignee.is_some() && self.pledge.verification_codes.contains_key(&id) {
            self.remove(record::VerificationCode(id));
        }
        let what = PledgeEvent::PledgeAmended {
            pledge: before.to_ref(),
            quantity: before.quantity,
            amendment: Box::new(of),
            insurer: self.pledge.insurers.get(&id).copied(),
            confirmation: confirmation.to_owned(),
        };
        self.record(what, Vec::new());
        self.watch_pledge_now(id);
    }
}

/// Rejects a new debt below half of the current debt. One missing zero would otherwise end all margin
/// calls, and make nearly all the collateral releasable.
fn check_plausible_debt(amendment: &Amendment, debt: Fen) -> Result<(), Rejection> {
    if amendment.principal.is_some_and(|it| it.0 > 0 && it.0.saturating_mul(2) < debt.0) {
        let message = messages::debt_probably_mistyped(debt);
        return Err(Rejection::new(Reason::OutOfRange, "amendment.principal_yuan", message));
    }
    Ok(())
}

/// Returns the pending amendment, if the caller's `version` of the pledge already had it. Changes
/// since then do not matter, because any change against the lender ends the amendment.
fn pending_since(pledge: &Pledge, version: u32) -> Result<&PendingAmendment, Rejection> {
    require_state(pledge, &RUNNING)?;
    let Some(pending) = &pledge.loan.pending else {
        return Err(Rejection::new(
            Reason::NoAmendment,
            FIELD,
            messages::no_amendment(pledge.id.0),
        ));
    };
    if !(pending.version..=pledge.version).contains(&version) {
        let message = messages::stale_version(pledge.id.0, pledge.version, version);
        return Err(Rejection::new(Reason::StaleVersion, "version", message));
    }
    Ok(pending)
}

/// Rejects a firm's attempt to decline or replace a pending early default.
fn require_no_early_default(party: LoanParty, pledge: &Pledge) -> Result<(), Rejection> {
    if party == LoanParty::Firm && pledge.awaits_early_default() {
        let message = messages::early_default_pending(pledge.id.0);
        return Err(Rejection::new(Reason::NotCounterparty, FIELD, message));
    }
    Ok(())
}
