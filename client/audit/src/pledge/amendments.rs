//! Audits the amendments of a pledge, and the parties that must agree to each.

use super::prices::{fresh_close, margin};
use super::{DAY_MS, Pledge, RUNNING, check_not_stayed, covers, holds, unfrozen};
use crate::auditor::Auditor;
use crate::controls::actors::{is_officer, principal};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, same};
use crate::journal::code::{Instrument, LoanParty, RestrictionScope, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::{Amendment, PledgeParties};
use crate::state::stored_books::kept;

/// How long an amendment waits for its parties, and how long an agreed sale is allowed.
const LIFETIME_MS: i64 = 30 * DAY_MS;

#[derive(Clone, Debug, Default)]
pub(crate) struct Amendments {
    /// The pending amendment, the party that must agree next, and the deadline.
    pub(crate) pending: Option<(Amendment, LoanParty, i64)>,
    /// The tonnes that may still be sold as agreed, their lowest price, and the deadline.
    pub(crate) sale: Option<(i64, i64, i64)>,
    pub(crate) count: u32,
    pub(crate) last_at_ms: i64,
    /// Each earlier pledgee, with the time of its assignment.
    pub(crate) former_pledgees: Vec<(u64, i64)>,
    /// The debt, the contract quantity and the collateral before a repayment that was the latest
    /// change of the debt.
    pub(crate) before_repayment: Option<(i64, i64, (Instrument, i64))>,
}

kept!(Amendments: pending, sale, count, last_at_ms, former_pledgees, before_repayment);

/// Returns the new debt of an amendment that has no other term.
fn only_debt(of: &Amendment) -> Option<i64> {
    let debt_only = Amendment {
        principal_fen: of.principal_fen,
        document: of.document.clone(),
        ..Default::default()
    };
    of.principal_fen.filter(|_| *of == debt_only)
}

impl Pledge {
    /// Returns the debt and the contract quantity before a repayment that this amendment corrects.
    fn corrected(&self, of: &Amendment) -> Option<(i64, i64)> {
        let (earlier_fen, agreed_tonnes, (instrument, tonnes)) = self.amendments.before_repayment?;
        let is_correction = (self.terms.principal_fen + 1..=earlier_fen).contains(&only_debt(of)?)
            && (instrument == self.instrument && tonnes <= self.tonnes);
        is_correction.then_some((earlier_fen, agreed_tonnes))
    }

    fn invited_assignee(&self) -> Option<u64> {
        let (amendment, awaits, _) = self.amendments.pending.as_ref()?;
        amendment.assignee.filter(|_| *awaits >= LoanParty::Assignee)
    }

    fn party(&self, principal: &str) -> Option<LoanParty> {
        let is_bank = |bank: u64| principal == format!("bank/{bank}");
        let parties = [
            (LoanParty::Firm, principal == format!("firm/{}", self.parties.pledgor)),
            (LoanParty::Lender, is_bank(self.parties.pledgee)),
            (LoanParty::Assignee, self.invited_assignee().is_some_and(is_bank)),
            (LoanParty::Officers, is_officer(principal)),
        ];
        parties.into_iter().find_map(|(party, is_it)| is_it.then_some(party))
    }

    pub(super) fn awaits_early_default(&self) -> bool {
        self.amendments.pending.as_ref().is_some_and(|it| it.0.early_default.is_some())
    }

    /// Changes the debt, and the contract quantity in proportion.
    pub(super) fn set_debt(&mut self, fen: i64) {
        let before = i128::from(self.terms.principal_fen);
        let scaled = (i128::from(self.agreed_tonnes) * i128::from(fen) + before - 1) / before;
        self.agreed_tonnes = i64::try_from(scaled).unwrap_or(i64::MAX).min(self.tonnes);
        (self.terms.principal_fen, self.amendments.before_repayment) = (fen, None);
    }

    /// Checks that the lender asked for this early default, which officers now confirm.
    pub(super) fn check_early_default(&self, now_ms: i64, stated: (i64, [u8; 32])) -> CheckResult {
        let pending = self.amendments.pending.as_ref();
        let is_asked =
            pending.is_some_and(|it| it.0.early_default == Some(stated) && now_ms < it.2);
        holds("whether the lender has asked for this early default", is_asked)
    }
}

impl Auditor {
    /// Checks and books an event about an amendment, and returns the events that must follow it.
    pub(crate) fn take_amendment(&mut self, event: &Event) -> CheckResult<Vec<Awaited>> {
        let acting = principal(event, self.cluster.rules_version());
        match &event.what {
            EventKind::AmendmentProposed { parties, tonnes, amendment, awaits } => {
                let ends_ms =
                    self.check_agreement(event, (parties, *tonnes), amendment, Some(*awaits))?;
                let pending = Some((Amendment::clone(amendment), *awaits, ends_ms));
                self.pledges.get_mut(parties.pledge)?.amendments.pending = pending;
            }
            EventKind::PledgeAmended { parties, tonnes, amendment, insurer, confirmation } => {
                self.check_agreement(event, (parties, *tonnes), amendment, None)?;
                let is_complete = is_officer(acting) != confirmation.is_empty()
                    && amendment.early_default.is_none()
                    && self.pledges.insurer_of(parties.pledge) == *insurer;
                holds("whether the amendment names its confirmation and its insurer", is_complete)?;
                return self.apply_amendment(event.ledger_time_ms, parties, amendment);
            }
            EventKind::AmendmentDeclined { parties, assignee, expired: true } => {
                let pledge = self.pledges.in_stage(parties, &RUNNING)?;
                let (invited, state) = (pledge.invited_assignee(), &mut pledge.amendments);
                let pending = state.pending.take_if(|it| it.2 <= event.ledger_time_ms);
                let sale = state.sale.take_if(|it| it.2 <= event.ledger_time_ms);
                let is_right =
                    (pending.is_some() || sale.is_some()) && pending.and(invited) == *assignee;
                holds("whether an amendment or an agreed sale has expired", is_right)?;
            }
            EventKind::AmendmentDeclined { parties, assignee, expired: false } => {
                let pledge = self.pledges.in_stage(parties, &RUNNING)?;
                let may_decline = pledge.party(acting).is_some_and(|party| {
                    party != LoanParty::Firm || !pledge.awaits_early_default()
                });
                let is_right = may_decline && pledge.invited_assignee() == *assignee;
                let state = &mut pledge.amendments;
                let was_open = state.pending.take().is_some() || state.sale.take().is_some();
                holds("whether a party declines an open amendment", is_right && was_open)?;
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Checks that the actor's agreement leaves exactly the party `next` to agree. Returns the
    /// amendment's deadline.
    fn check_agreement(
        &mut self,
        event: &Event,
        (parties, tonnes): (&PledgeParties, i64),
        of: &Amendment,
        next: Option<LoanParty>,
    ) -> CheckResult<i64> {
        use LoanParty::{Assignee, Firm, Lender, Officers};
        let pledge = self.pledges.in_stage(parties, &RUNNING)?.clone();
        same("quantity that remains pledged", pledge.tonnes, tonnes)?;
        self.check_amended_terms(event, &pledge, of)?;
        let party = pledge.party(principal(event, self.cluster.rules_version()));
        let raises_ceiling = of.ceiling_fen > self.controls.ceilings.get(&parties.pledge).copied();
        let after_acceptance = match party {
            Some(Officers) => None,
            Some(Assignee) => Some(Officers),
            _ if of.assignee.is_some() => Some(Assignee),
            _ if pledge.corrected(of).is_some() => {
                self.check_unblocked(event, &pledge).is_err().then_some(Officers)
            }
            _ => raises_ceiling.then_some(Officers),
        };
        if let Some((pending, awaits, ends_ms)) = &pledge.amendments.pending
            && (pending, Some(*awaits), next) == (of, party, after_acceptance)
            && event.ledger_time_ms < *ends_ms
        {
            return Ok(*ends_ms);
        }
        let is_proposal = match (party, of.early_default) {
            (Some(Lender), Some(_)) => next == Some(Officers),
            (Some(Lender), None)
                if only_debt(of).is_some_and(|fen| fen < pledge.terms.principal_fen) =>
            {
                next.is_none()
            }
            (Some(Lender), None) => next == Some(Firm),
            (Some(Firm), None) => next == Some(Lender) && !pledge.awaits_early_default(),
            _ => false,
        };
        holds("whether every party agrees to the amendment in its turn", is_proposal)?;
        Ok(event.ledger_time_ms.saturating_add(LIFETIME_MS))
    }

    fn check_amended_terms(&self, event: &Event, pledge: &Pledge, of: &Amendment) -> CheckResult {
        let (number, terms) = (pledge.parties.pledge, &pledge.terms);
        let (ceiling_fen, today) =
            (self.controls.ceilings.get(&number).copied(), beijing_days(event.ledger_time_ms));
        let debt_fen = of.principal_fen.unwrap_or(terms.principal_fen);
        let warning_fen = of.warning_price_fen.unwrap_or(terms.warning_price_fen);
        let is_valid = (1..=of.ceiling_fen.or(ceiling_fen).unwrap_or(terms.principal_fen))
            .contains(&debt_fen)
            && warning_fen > 0
            && of.early_default.is_none_or(|(claim_fen, _)| claim_fen >= debt_fen)
            && (0..=warning_fen)
                .contains(&of.disposal_price_fen.unwrap_or(terms.disposal_price_fen))
            && of.maturity.is_none_or(|it| it.days() > today)
            && of.assignee.is_none_or(|it| {
                it != pledge.parties.pledgee && self.books.banks.contains_key(&it)
            })
            && of.sale.is_none_or(|(tonnes, fen)| (1..=pledge.tonnes).contains(&tonnes) && fen > 0);
        holds("whether the amended terms are in their ranges", is_valid)?;
        of.maturity.map_or(Ok(()), |it| self.pledges.check_usable(event, pledge.instrument, it))?;
        let is_new_debt = debt_fen > terms.principal_fen && pledge.corrected(of).is_none();
        if is_new_debt {
            let close_fen = fresh_close(event, &self.books, pledge.instrument)?;
            let is_covered = covers(terms, debt_fen, pledge.tonnes, close_fen);
            holds("whether the loan is within the agreed loan-to-value ratio", is_covered)?;
        }
        if is_new_debt || of.ceiling_fen > ceiling_fen || of.sale.is_some() {
            self.check_unblocked(event, pledge)?;
        }
        Ok(())
    }

    fn check_unblocked(&self, event: &Event, pledge: &Pledge) -> CheckResult {
        let firm = pledge.parties.pledgor;
        check_not_stayed(pledge)?;
        unfrozen(&self.books, firm)?;
        self.check_no_debt(firm)?;
        self.check_recalls_stay(event, firm)?;
        self.holders.check_free(firm, &[RestrictionScope::Units], i64::MAX)
    }

    fn apply_amendment(
        &mut self,
        now_ms: i64,
        parties: &PledgeParties,
        of: &Amendment,
    ) -> CheckResult<Vec<Awaited>> {
        self.controls.ceilings.extend(of.ceiling_fen.map(|fen| (parties.pledge, fen)));
        let pledge = self.pledges.get_mut(parties.pledge)?;
        if let Some(fen) = of.principal_fen {
            let corrected = pledge.corrected(of);
            let (earlier_fen, agreed_tonnes) =
                corrected.unwrap_or((pledge.terms.principal_fen, pledge.agreed_tonnes));
            (pledge.terms.principal_fen, pledge.agreed_tonnes) = (earlier_fen, agreed_tonnes);
            pledge.set_debt(fen);
            if corrected.is_some() || only_debt(of).is_some_and(|_| fen < earlier_fen) {
                let collateral = (pledge.instrument, pledge.tonnes);
                pledge.amendments.before_repayment = Some((earlier_fen, agreed_tonnes, collateral));
            }
        }
        let (terms, state) = (&mut pledge.terms, &mut pledge.amendments);
        terms.maturity = of.maturity.unwrap_or(terms.maturity);
        terms.warning_price_fen = of.warning_price_fen.unwrap_or(terms.warning_price_fen);
        terms.disposal_price_fen = of.disposal_price_fen.unwrap_or(terms.disposal_price_fen);
        if let Some(assignee) = of.assignee {
            state.former_pledgees.push((parties.pledgee, now_ms));
            (pledge.parties.pledgee, state.sale) = (assignee, None);
            self.freezes.follow_assignment(pledge.parties);
        }
        if let Some((tonnes, fen)) = of.sale {
            state.sale = Some((tonnes, fen, now_ms.saturating_add(LIFETIME_MS)));
        }
        (state.pending, state.count, state.last_at_ms) =
            (None, state.count.saturating_add(1), now_ms);
        Ok(margin(pledge, &self.books))
    }
}
