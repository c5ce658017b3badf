//! Amendments, agreed sales and drafts, mostly as their parties would send them.

use registry_ledger::{
    AgreedSale, Amendment, AmendmentStep, CertificateSubject, Command, Fen, FreePosition,
    LoanParty, PledgeCommand, Price, ProofCommand, Quantity,
};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of};
use crate::model::pledge_steps::RUNNING;
use crate::model::pledges::{Contract, pledgee_of, pledgor_of};
use crate::model::positions::fits;

impl Workload {
    /// A workload with all topics, in which loans are also drafted, amended and assigned.
    pub fn with_amendments(seed: u64) -> Self {
        Self { loan_percent: Some(20), ..Self::with_all_topics(seed) }
    }

    pub(super) fn loan_call(&mut self, model: &Model) -> Option<Asked> {
        if !self.rng.chance(self.loan_percent?) {
            return None;
        }
        let is_waiting = |it: &Contract| it.loan.pending.is_some() || it.loan.sale.is_some();
        let waiting = self.some_of_kind(model, is_waiting).filter(|_| self.rng.chance(75));
        let running = self
            .some_of_kind(model, |it| RUNNING.contains(&it.state))
            .filter(|_| self.rng.chance(80));
        let (actor, command) = match (waiting, running) {
            (None, Some(it)) if it.loan.amendment_count > 0 && self.rng.chance(20) => {
                let certify = ProofCommand::Certify(CertificateSubject::Pledge(it.id));
                return Some((pledgee_of(&it), Command::Proof(certify)));
            }
            (_, Some(it)) if !it.loan.debt_documents.is_empty() && self.rng.chance(20) => {
                let document = self.rng.pick(&it.loan.debt_documents)?.to_lowercase();
                let step = AmendmentStep::Repay { amount: Fen(1), document };
                (pledgee_of(&it), PledgeCommand::Amend { pledge: it.id, version: it.version, step })
            }
            (Some(contract), _) => self.answer_amendment(model, &contract)?,
            (None, Some(contract)) => self.propose_amendment(model, &contract)?,
            (None, None) => self.draft_step(model)?,
        };
        Some((actor, Command::Pledge(command)))
    }

    fn answer_amendment(
        &mut self,
        model: &Model,
        contract: &Contract,
    ) -> Option<(String, PledgeCommand)> {
        let (pledge, version) = (contract.id, contract.version - u32::from(self.rng.chance(8)));
        let pending = contract.loan.pending.as_ref();
        let assignee = pending.and_then(|it| it.amendment.assignee).unwrap_or(contract.pledgee);
        let parties = [
            pledgor_of(contract),
            pledgee_of(contract),
            format!("bank/{}", assignee.0),
            self.officer(),
        ];
        if self.rng.chance(10) {
            return Some((
                self.rng.pick(&parties)?.clone(),
                PledgeCommand::DeclineAmendment { pledge, version },
            ));
        }
        let Some(pending) = pending else {
            return Some(("exchange/sh".to_owned(), self.sale(model, contract)?));
        };
        let order = [LoanParty::Firm, LoanParty::Lender, LoanParty::Assignee, LoanParty::Officers];
        let awaited = order.iter().position(|it| *it == pending.awaits)?;
        let place = if self.rng.chance(10) { self.rng.below(4) as usize } else { awaited };
        let command = match order[place] {
            LoanParty::Officers => {
                PledgeCommand::ConfirmAmendment { pledge, version, document: self.text(200) }
            }
            _ => PledgeCommand::Amend { pledge, version, step: AmendmentStep::Accept },
        };
        Some((parties[place].clone(), command))
    }

    fn propose_amendment(
        &mut self,
        model: &Model,
        contract: &Contract,
    ) -> Option<(String, PledgeCommand)> {
        let (debt, close) = (contract.terms.principal.0, model.last_close(contract.instrument).0.0);
        let mut of = Amendment { document: self.text(200), ..Default::default() };
        let amend =
            |step| PledgeCommand::Amend { pledge: contract.id, version: contract.version, step };
        if let Some(earlier) = contract.loan.before_repayment.filter(|_| self.rng.chance(40)) {
            of.principal = Some(Fen(self.rng.between(debt, earlier.principal.0 + 1)));
            return Some((pledgee_of(contract), amend(AmendmentStep::Propose(Box::new(of)))));
        }
        for _ in 0..=u8::from(self.rng.chance(25)) {
            match self.rng.below(12) {
                0 | 1 => {
                    let sold = contract.loan.sale_proceeds.first().copied();
                    let amount = sold.unwrap_or(Fen(self.rng.between(0, debt)));
                    let document = of.document;
                    return Some((
                        pledgee_of(contract),
                        amend(AmendmentStep::Repay { amount, document }),
                    ));
                }
                2 => of.principal = Some(Fen(self.rng.between(0, debt.saturating_add(debt / 2)))),
                3 => of.ceiling = Some(self.some_ceiling(contract.terms.principal)),
                4 => of.maturity = date_of(beijing_day(model.now) + self.rng.between(0, 20)),
                5 => of.warning_price = Some(Price(self.rng.between(close / 2, close + 1))),
                6 => of.disposal_price = Some(Price(self.rng.between(0, 1) * close / 2)),
                7 | 8 => of.assignee = Some(self.some_bank(model)?),
                9 => {
                    let claim = self.rng.between(1, debt).saturating_mul(8).min(debt);
                    of.early_default = Some((Fen(claim), self.hash()));
                }
                _ => {
                    let quantity = Quantity(fits(contract.tonnes) / self.rng.between(1, 2));
                    of.sale = Some(AgreedSale {
                        quantity,
                        lowest_price: Price(self.rng.between(1, close)),
                    });
                }
            }
        }
        let by_firm = self.rng.chance(if of.early_default.is_some() { 10 } else { 50 });
        let actor = if by_firm { pledgor_of(contract) } else { pledgee_of(contract) };
        Some((actor, amend(AmendmentStep::Propose(Box::new(of)))))
    }

    fn draft_step(&mut self, model: &Model) -> Option<(String, PledgeCommand)> {
        let open = model
            .pledges
            .drafts
            .iter()
            .filter(|(_, it)| it.expires_at > model.now || it.number % 16 == 0);
        let open: Vec<_> = open.map(|(parties, it)| (*parties, it.number)).collect();
        if let Some(((account, bank), number)) =
            self.rng.pick(&open).copied().filter(|_| self.rng.chance(60))
        {
            let from = *self.rng.pick(&[FreePosition::Registered, FreePosition::Trading])?;
            let draft = number + u64::from(self.rng.chance(5));
            return Some((
                format!("firm/{}", account.0),
                PledgeCommand::AcceptDraft { account, bank, draft, from },
            ));
        }
        let (_, Command::Pledge(PledgeCommand::Propose(mut offer))) = self.offer_pledge(model)?
        else {
            return None;
        };
        if self.rng.chance(50) {
            (offer.terms.reference_price, offer.terms.disposal_price) = (Price(0), Price(0));
        }
        Some((format!("bank/{}", offer.pledgee.0), PledgeCommand::Draft(offer)))
    }
}
