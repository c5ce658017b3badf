//! Amendments of a loan, agreed sales, and the contracts that banks draft.

use registry_ledger::{
    AccountId, Amendment, AmendmentStep, BankId, Command, EarlierLoan, Fen, FreePosition,
    LedgerTime, LoanParty, PendingAmendment, PledgeCommand, PledgeDraft, PledgeId, PledgeOffer,
    PledgeState, PledgeTerms, Price, Quantity, Reason, Receipt, Trade,
};

use super::actors::{acts_for, institution, is_officer};
use super::calendar::{DAY_MS, beijing_day, day_number};
use super::pledge_steps::RUNNING;
use super::pledges::{Contract, covered, only, only_pledgor, pledgee_of};
use super::positions::fits;
use super::registration::check_positive;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

const LIFETIME_MS: i64 = 30 * DAY_MS;

fn has_only_debt(of: &Amendment) -> bool {
    Amendment { principal: None, document: String::new(), ..of.clone() } == Amendment::default()
}

impl Contract {
    /// The contract quantity follows the debt, rounded up, as far as the collateral goes.
    pub(super) fn owe(&mut self, fen: i64) {
        let before = i128::from(self.terms.principal.0);
        let scaled = (self.agreed_tonnes * i128::from(fen) + before - 1) / before;
        (self.agreed_tonnes, self.terms.principal) = (scaled.min(self.tonnes), Fen(fen));
    }

    /// Returns the earlier loan, if this amendment only takes back a part of the last repayment.
    fn corrected(&self, of: &Amendment) -> Option<EarlierLoan> {
        self.loan.before_repayment.filter(|earlier| {
            let possible = self.terms.principal.0 + 1..=earlier.principal.0;
            has_only_debt(of)
                && of.principal.is_some_and(|it| possible.contains(&it.0))
                && earlier.instrument == self.instrument
                && i128::from(earlier.quantity.0) <= self.tonnes
        })
    }

    /// Ends the pending amendment and the agreed sale.
    pub(super) fn end_agreements(&mut self) {
        (self.loan.pending, self.loan.sale) = (None, None);
    }

    fn party(&self, actor: &str) -> Result<LoanParty, Refused> {
        let invited = self
            .loan
            .pending
            .as_ref()
            .filter(|it| [LoanParty::Assignee, LoanParty::Officers].contains(&it.awaits));
        let assignee =
            invited.and_then(|it| it.amendment.assignee).map(|it| format!("bank/{}", it.0));
        match institution(actor) {
            _ if acts_for(actor, self.pledgor) => Ok(LoanParty::Firm),
            bank if bank == pledgee_of(self) => Ok(LoanParty::Lender),
            bank if Some(bank) == assignee.as_deref() => Ok(LoanParty::Assignee),
            _ => refuse(Reason::NotCounterparty, "pledge_id"),
        }
    }

    fn refuse_evasion(&self, party: LoanParty) -> Result<(), Refused> {
        let is_asked =
            self.loan.pending.as_ref().is_some_and(|it| it.amendment.early_default.is_some());
        if is_asked && party == LoanParty::Firm {
            refuse(Reason::NotCounterparty, "pledge_id")
        } else {
            Ok(())
        }
    }
}

impl Model {
    pub(super) fn amend(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        step: &AmendmentStep,
    ) -> Outcome {
        let contract = self.contract(id)?.clone();
        let party = contract.party(actor)?;
        let amendment = match step {
            AmendmentStep::Accept => return self.accept_amendment(party, id, version, None),
            AmendmentStep::Propose(amendment) => {
                let doubled = amendment.principal.map_or(0, |it| i128::from(it.0) * 2);
                if party != LoanParty::Firm
                    && (1..contract.terms.principal.0.into()).contains(&doubled)
                {
                    return refuse(Reason::OutOfRange, "amendment.principal_yuan");
                }
                Amendment::clone(amendment)
            }
            AmendmentStep::Repay { amount, document } => {
                only(actor, &pledgee_of(&contract))?;
                let left = self.seen_in(id, version, &RUNNING)?.terms.principal.0 - amount.0;
                check_positive(amount.0, "repayment.amount_yuan")?;
                let shares = &contract.loan.sale_proceeds;
                let mut runs = (1..=shares.len()).flat_map(|length| shares.windows(length));
                if left <= 0 || runs.any(|run| run.iter().map(|it| it.0).sum::<i64>() == amount.0) {
                    return refuse(Reason::OutOfRange, "repayment.amount_yuan");
                }
                Amendment {
                    principal: Some(Fen(left)),
                    document: document.clone(),
                    ..Default::default()
                }
            }
        };
        let is_default = amendment.early_default.is_some();
        if party == LoanParty::Assignee || (is_default && party != LoanParty::Lender) {
            return refuse(Reason::NotCounterparty, "pledge_id");
        }
        if is_default {
            self.seen_before(id, version, &RUNNING)?
        } else {
            self.seen_in(id, version, &RUNNING)?
        };
        contract.refuse_evasion(party)?;
        let is_lower = amendment.principal.is_some_and(|it| it < contract.terms.principal);
        let next = match party {
            _ if is_default => Some(LoanParty::Officers),
            LoanParty::Firm => Some(LoanParty::Lender),
            _ if is_lower && has_only_debt(&amendment) => None,
            _ => Some(LoanParty::Firm),
        };
        // The workload's texts have no full-width letters.
        let plain = |text: &String| text.replace(' ', "").to_uppercase();
        let mut documents = contract.loan.debt_documents.iter();
        if next.is_none() && documents.any(|it| plain(it) == plain(&amendment.document)) {
            self.note("amendment: repeated document");
            return refuse(Reason::DocumentUsed, "document");
        }
        let expires_at = LedgerTime(self.now.0 + LIFETIME_MS);
        self.pass_on(
            &contract,
            PendingAmendment {
                amendment,
                awaits: party,
                version: contract.version + 1,
                expires_at,
            },
            next,
        )
    }

    fn pending(&self, id: PledgeId, version: u32) -> Result<PendingAmendment, Refused> {
        let contract = self.contract_in(id, &RUNNING)?;
        match &contract.loan.pending {
            None => refuse(Reason::NoAmendment, "pledge_id"),
            Some(it) if version < it.version || version > contract.version => {
                refuse(Reason::StaleVersion, "version")
            }
            Some(it) => Ok(PendingAmendment::clone(it)),
        }
    }

    /// Officers accept with a document.
    pub(super) fn accept_amendment(
        &mut self,
        party: LoanParty,
        id: PledgeId,
        version: u32,
        document: Option<&str>,
    ) -> Outcome {
        let (pending, contract) = (self.pending(id, version)?, self.contract(id)?.clone());
        if pending.awaits != party {
            return refuse(Reason::NotCounterparty, "pledge_id");
        }
        if pending.expires_at <= self.now {
            return refuse(Reason::ProposalExpired, "pledge_id");
        }
        document.map_or(Ok(()), |it| check_text(it, 200, "document"))?;
        let is_assignment = pending.amendment.assignee.is_some();
        let is_blocked = self.refuse_stay(&contract).is_err()
            || self.check_offer_may_bind(contract.pledgor, "").is_err();
        let needs_officers = is_assignment
            || self.raises_ceiling(id, &pending.amendment)
            || (is_blocked && contract.corrected(&pending.amendment).is_some());
        let later = [
            (LoanParty::Assignee, is_assignment && !self.plants(Planted::AssigneeIsNotAsked)),
            (LoanParty::Officers, needs_officers),
        ];
        let done = later.iter().position(|(it, _)| *it == party).map_or(0, |place| place + 1);
        let next = later[done..].iter().find(|(_, is_needed)| *is_needed).map(|(it, _)| *it);
        self.pass_on(&contract, pending, next)
    }

    fn raises_ceiling(&self, id: PledgeId, of: &Amendment) -> bool {
        of.ceiling.is_some_and(|it| it > self.controls.ceilings[&id])
    }

    pub(super) fn decline_amendment(&mut self, actor: &str, id: PledgeId, version: u32) -> Outcome {
        let contract = self.contract(id)?;
        let party = if is_officer(actor) { LoanParty::Officers } else { contract.party(actor)? };
        let ends_sale = contract.loan.pending.is_none() && contract.loan.sale.is_some();
        if ends_sale {
            self.seen_in(id, version, &RUNNING).map(drop)?
        } else {
            self.pending(id, version).map(drop)?
        }
        contract.refuse_evasion(party)?;
        let loan = &mut self.change(id).loan;
        loan.pending = None;
        loan.sale.take_if(|_| ends_sale);
        self.step(id)
    }

    fn pass_on(
        &mut self,
        contract: &Contract,
        pending: PendingAmendment,
        next: Option<LoanParty>,
    ) -> Outcome {
        let (id, of, now) = (contract.id, pending.amendment.clone(), self.now);
        self.check_amendment(contract, &of)
            .map_err(|(reason, field)| (reason, format!("amendment.{field}")))?;
        let corrected = contract.corrected(&of);
        if of.principal.is_some_and(|it| it > contract.terms.principal && corrected.is_none())
            || self.raises_ceiling(id, &of)
            || of.sale.is_some()
        {
            self.refuse_stay(contract)?;
            self.check_offer_may_bind(contract.pledgor, "pledge_id")?;
        }
        if let Some(awaits) = next {
            self.change(id).loan.pending = Some(Box::new(PendingAmendment { awaits, ..pending }));
            return self.step(id);
        }
        if let Some((claim, _)) = of.early_default {
            self.note("early default");
            return self.put_in_default(id, claim);
        }
        self.controls.ceilings.extend(of.ceiling.map(|it| (id, it)));
        if corrected.is_some() {
            self.note("amendment: corrected repayment");
        }
        let changed = self.change(id);
        if let Some(debt) = of.principal {
            let (principal, agreed) = corrected
                .map_or((contract.terms.principal, contract.agreed_tonnes), |it| {
                    (it.principal, it.contract_quantity.0.into())
                });
            (changed.terms.principal, changed.agreed_tonnes) = (principal, agreed);
            changed.owe(debt.0);
            let is_correctable = corrected.is_some() || (has_only_debt(&of) && debt < principal);
            changed.loan.before_repayment = is_correctable.then(|| EarlierLoan {
                principal,
                contract_quantity: Quantity(fits(agreed)),
                instrument: contract.instrument,
                quantity: Quantity(fits(contract.tonnes)),
            });
            changed.loan.debt_documents.push(of.document.clone());
        }
        changed.terms.maturity = of.maturity.unwrap_or(contract.terms.maturity);
        changed.terms.warning_price = of.warning_price.unwrap_or(contract.terms.warning_price);
        changed.terms.disposal_price = of.disposal_price.unwrap_or(contract.terms.disposal_price);
        changed.loan.pending = None;
        if let Some(assignee) = of.assignee {
            changed.loan.former_pledgees.push((contract.pledgee, now));
            (changed.pledgee, changed.loan.sale) = (assignee, None);
        }
        if let Some(sale) = of.sale {
            changed.loan.sale = Some((sale, LedgerTime(now.0 + LIFETIME_MS)));
        }
        (changed.loan.amendment_count, changed.loan.amended_at) =
            (contract.loan.amendment_count + 1, now);
        self.watch(id);
        self.step(id)
    }

    fn check_amendment(&self, contract: &Contract, of: &Amendment) -> Result<(), Refused> {
        let (terms, (close, _)) = (&contract.terms, self.last_close(contract.instrument));
        check_text(&of.document, 200, "document")?;
        let is_empty = Amendment { early_default: None, document: String::new(), ..of.clone() }
            == Amendment::default();
        match of.early_default {
            None if is_empty => return refuse(Reason::FieldMissing, "principal_yuan"),
            Some(_) if !is_empty => return refuse(Reason::Malformed, "claim_yuan"),
            Some((claim, _)) if (1..terms.principal.0).contains(&claim.0) => {
                return refuse(Reason::OutOfRange, "claim_yuan");
            }
            Some((claim, _)) => return self.check_claim(contract, claim),
            None => {}
        }
        let principal = of.principal.unwrap_or(terms.principal);
        if principal.0 <= 0 {
            return refuse(Reason::NotPositive, "principal_yuan");
        }
        if of.ceiling.unwrap_or(self.controls.ceilings[&contract.id]) < principal {
            return refuse(Reason::OutOfRange, "max_secured_yuan");
        }
        let is_new_debt = principal > terms.principal && contract.corrected(of).is_none();
        if is_new_debt && self.fresh_close(contract.instrument).is_none() {
            return refuse(Reason::PriceStale, "principal_yuan");
        }
        if is_new_debt
            && !covered(&PledgeTerms { principal, ..terms.clone() }, contract.tonnes, close)
        {
            return refuse(Reason::LtvExceeded, "principal_yuan");
        }
        if let Some(maturity) = of.maturity {
            if day_number(maturity) <= beijing_day(self.now) {
                return refuse(Reason::OutOfRange, "maturity_date");
            }
            self.check_usable(contract.instrument, maturity, "maturity_date")?;
        }
        let warning = of.warning_price.unwrap_or(terms.warning_price);
        if warning.0 <= 0 || (warning > terms.warning_price && warning > close) {
            return refuse(Reason::OutOfRange, "warning_price_yuan");
        }
        let disposal = of.disposal_price.unwrap_or(terms.disposal_price);
        if disposal.0 < 0 || disposal > warning {
            return refuse(Reason::OutOfRange, "disposal_price_yuan");
        }
        match of.assignee {
            Some(bank) if !self.banks.contains_key(&bank) => {
                return refuse(Reason::UnknownBank, "assignee_bank");
            }
            Some(bank) if bank == contract.pledgee || contract.loan.former_pledgees.len() == 32 => {
                return refuse(Reason::OutOfRange, "assignee_bank");
            }
            _ => {}
        }
        if of.sale.is_some_and(|it| {
            it.quantity.0 <= 0
                || i128::from(it.quantity.0) > contract.tonnes
                || it.lowest_price.0 <= 0
        }) {
            return refuse(Reason::OutOfRange, "sale_tco2e");
        }
        Ok(())
    }

    pub(super) fn check_agreed_sale(
        &self,
        contract: &Contract,
        trade: &Trade,
    ) -> Result<(), Refused> {
        let Some((sale, _)) = contract.loan.sale else { return Ok(()) };
        if trade.quantity > sale.quantity {
            return refuse(Reason::OverDisposal, "trade.quantity_tco2e");
        }
        if trade.price < sale.lowest_price {
            return refuse(Reason::PriceLimit, "trade.price_yuan");
        }
        if contract.other.is_some() {
            return refuse(Reason::SubstitutionOpen, "pledge_id");
        }
        if contract.refuse_evasion(LoanParty::Firm).is_err() {
            return refuse(Reason::PledgeNotActive, "pledge_id");
        }
        self.check_offer_may_bind(contract.pledgor, "pledge_id")?;
        self.check_may_trade(contract.pledgor, "pledge_id")
    }

    pub(super) fn draft(&mut self, actor: &str, offer: &PledgeOffer) -> Outcome {
        only(actor, &format!("bank/{}", offer.pledgee.0))?;
        self.check_open(offer.pledgor, "pledgor_account")?;
        let draft = PledgeDraft {
            terms: self.checked_terms(offer)?,
            number: self.log_index,
            instrument: offer.instrument,
            quantity: offer.quantity,
            ceiling: offer.ceiling.unwrap_or_default(),
            expires_at: LedgerTime(self.now.0 + offer.time_to_live_ms),
        };
        self.pledges.drafts.insert((offer.pledgor, offer.pledgee), draft);
        Ok(Receipt::Done)
    }

    /// Returns the offer that the acceptance of a draft would make.
    pub(super) fn drafted_offer(&self, command: &PledgeCommand) -> Option<Command> {
        let PledgeCommand::AcceptDraft { account, bank, from, .. } = *command else { return None };
        Some(Command::Pledge(PledgeCommand::Propose(Box::new(
            self.offer_of_draft(account, bank, from)?,
        ))))
    }

    fn offer_of_draft(
        &self,
        pledgor: AccountId,
        pledgee: BankId,
        from: FreePosition,
    ) -> Option<PledgeOffer> {
        let PledgeDraft { instrument, quantity, terms, ceiling, .. } =
            self.pledges.drafts.get(&(pledgor, pledgee))?.clone();
        let terms = PledgeTerms { reference_price: Price(0), ..terms };
        Some(PledgeOffer {
            pledgor,
            pledgee,
            instrument,
            quantity,
            from,
            terms,
            ceiling: Some(ceiling),
            time_to_live_ms: 1,
        })
    }

    pub(super) fn accept_draft(
        &mut self,
        actor: &str,
        (account, bank): (AccountId, BankId),
        number: u64,
        from: FreePosition,
    ) -> Outcome {
        only_pledgor(actor, account)?;
        let is_open = self
            .pledges
            .drafts
            .get(&(account, bank))
            .is_some_and(|it| it.number == number && self.now < it.expires_at);
        let Some(offer) = self.offer_of_draft(account, bank, from).filter(|_| is_open) else {
            return refuse(Reason::UnknownDraft, "draft_id");
        };
        self.propose_pledge(actor, &offer)?;
        self.pledges.drafts.remove(&(account, bank));
        let contract = self.pledges.contracts.last_mut().expect("the offer was just made");
        contract.state = PledgeState::Accepted;
        let id = contract.id;
        self.step(id)
    }
}
