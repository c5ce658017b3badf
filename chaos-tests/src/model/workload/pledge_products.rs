//! Undertakings with the allocations that make them due, and insurers through a pledge's default.

use registry_ledger::{
    AccountId, AccountKind, AllocationKind, Authority, Command, ComplianceCommand, Fen,
    HolderCommand, PledgeCommand, PledgeId, PledgeProductCommand as Product, PledgeState, Quantity,
    Restricted, UndertakingTerms,
};

use super::calls::by_firm;
use super::files::{expire_due, firms_of};
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{DAY_MS, beijing_day, beijing_midnight_ms, date_of};
use crate::model::compliance::vintage;
use crate::model::pledges::{Contract, pledgee_of};
use crate::model::positions::fits;

fn is_overdue(model: &Model, contract: &Contract) -> bool {
    let matured = beijing_midnight_ms(contract.terms.maturity) + DAY_MS;
    model.now.0 >= matured + contract.terms.cure_period_ms
}

impl Workload {
    pub(super) fn undertaking_call(&mut self, model: &Model) -> Option<Asked> {
        if model.next_undertaking_due().is_some_and(|due| due <= model.now) {
            return Some(expire_due());
        }
        if let Some(open) = self.rng.pick(&model.undertakings).filter(|_| self.rng.chance(25)) {
            let actors = [format!("firm/{}", open.account.0), open.bank_actor(), "bank/1".into()];
            let end = Product::EndUndertaking { account: open.account, undertaking: open.id };
            return Some((self.rng.pick(&actors)?.clone(), Command::PledgeProduct(end)));
        }
        let province = self.filing_province(model)?;
        let firm = *self.rng.pick(&firms_of(model, province))?;
        let (account, terms) = (self.or_stranger(model, firm), self.undertaking_terms(model)?);
        let (instrument, quantity) = (terms.instrument, Quantity(terms.quantity.0.max(1)));
        let make = Product::MakeUndertaking { account, terms: Box::new(terms) };
        let mut calls =
            vec![by_firm(self.or_stranger(model, account), Command::PledgeProduct(make))];
        if self.rng.chance(10) {
            let (by, scope, reason) = (Authority::Registry, Restricted::Units, "fraud".to_owned());
            let document = self.document();
            calls.push(self.by_officer(HolderCommand::Restrict {
                account,
                by,
                scope,
                reason,
                document,
            }));
        }
        if self.rng.chance(70) {
            let (kind, document) = (AllocationKind::TrueUp, self.document());
            let allocate = ComplianceCommand::Allocate {
                province,
                account,
                instrument,
                kind,
                quantity,
                document,
            };
            calls.extend([(self.officer(), Command::Compliance(allocate)), expire_due()]);
        }
        self.in_a_row(calls)
    }

    fn undertaking_terms(&mut self, model: &Model) -> Option<UndertakingTerms> {
        let codes = model.instruments.keys().copied();
        let vintages: Vec<_> = codes.filter(|it| vintage(*it).is_some()).collect();
        let (instrument, tonnes) = (*self.rng.pick(&vintages)?, self.rng.between(1, 3_000));
        let principal = tonnes * model.last_close(instrument).0.0 * self.rng.between(10, 55) / 100;
        let mut terms = UndertakingTerms {
            bank: self.some_bank(model)?,
            instrument,
            quantity: Quantity(tonnes),
            contract: self.document(),
            principal: Fen(principal),
            ceiling: Fen(2 * principal),
            maturity: date_of(beijing_day(model.now) + self.rng.between(1, 6))?,
            loan_to_value_bp: 5_000,
            warning_bp: self.rng.between(9_000, 10_000) as u32,
            disposal_bp: self.rng.between(1, 9_000) as u32,
            cure_period_ms: DAY_MS,
        };
        match self.rng.below(50) {
            0 => terms.quantity = Quantity(0),
            1 => terms.ceiling = Fen(principal - 1),
            2 => terms.disposal_bp = terms.warning_bp + 1,
            3 => terms.cure_period_ms -= 1,
            4 => terms.maturity = date_of(beijing_day(model.now))?,
            _ => {}
        }
        Some(terms)
    }

    pub(super) fn insurer_call(&mut self, model: &Model) -> Option<Asked> {
        let open = self.open_contracts(model);
        let is_insured = |it: &&Contract| model.insurers.contains_key(&it.id);
        let in_default: Vec<_> = open.iter().filter(is_insured).filter(|it| it.claim > 0).collect();
        if let Some(contract) = self.rng.pick(&in_default).filter(|_| self.rng.chance(80)) {
            return self.during_insured_default(model, contract);
        }
        let mut running =
            open.iter().filter(is_insured).filter(|it| it.recognised() && it.claim == 0);
        if let Some(overdue) = running.clone().find(|it| is_overdue(model, it)) {
            let (pledge, version, claim) = (overdue.id, overdue.version, overdue.terms.principal);
            let default =
                PledgeCommand::Default { pledge, version, claim, evidence_sha256: [9; 32] };
            return Some((pledgee_of(overdue), Command::Pledge(default)));
        }
        if running.nth(1).is_none() && self.rng.chance(60) {
            return self.insured_short_loan(model);
        }
        let contract = self.rng.pick(&open)?;
        if is_insured(&contract) && self.rng.chance(80) {
            let (actor, command) = self.next_step(model, contract)?;
            return Some((actor, Command::Pledge(command)));
        }
        let institution = self.some_account_of_kind(model, AccountKind::Institution, false)?;
        let (pledge, insurer) = (contract.id, self.or_stranger(model, institution));
        // Only a pledge that has an insurer can lose it.
        let removals = if is_insured(&contract) { 8 } else { 1 };
        Some(match self.rng.below(12) {
            choice if choice < removals => {
                (pledgee_of(contract), Command::PledgeProduct(Product::RemoveInsurer { pledge }))
            }
            choice if choice == removals => {
                by_firm(insurer, Command::PledgeProduct(Product::WaiveClaim { insurer, pledge }))
            }
            _ => {
                let name = Product::NameInsurer { pledge, insurer, policy: self.document() };
                by_firm(self.or_stranger(model, contract.pledgor), Command::PledgeProduct(name))
            }
        })
    }

    /// Offers, accepts, insures and activates a pledge that matures tomorrow.
    fn insured_short_loan(&mut self, model: &Model) -> Option<Asked> {
        let insurer = self.some_account_of_kind(model, AccountKind::Institution, false)?;
        let (firm, Command::Pledge(PledgeCommand::Propose(mut offer))) =
            self.offer_pledge(model)?
        else {
            return None;
        };
        offer.terms.maturity = date_of(beijing_day(model.now) + 1)?;
        offer.terms.cure_period_ms = DAY_MS;
        offer.time_to_live_ms = DAY_MS;
        let (pledge, bank) = (PledgeId(model.pledges.contracts.len() as u64 + 1), offer.pledgee);
        let name = Product::NameInsurer { pledge, insurer, policy: self.document() };
        let filing_reference = self.document();
        let activate = PledgeCommand::Activate { pledge, version: 2, filing_reference };
        let calls = vec![
            (firm.clone(), Command::Pledge(PledgeCommand::Propose(offer))),
            (
                format!("bank/{}", bank.0),
                Command::Pledge(PledgeCommand::Accept { pledge, version: 1 }),
            ),
            (firm, Command::PledgeProduct(name)),
            (self.officer(), Command::Pledge(activate)),
        ];
        self.in_a_row(calls)
    }

    fn during_insured_default(&mut self, model: &Model, contract: &Contract) -> Option<Asked> {
        let (pledge, version, bank) = (contract.id, contract.version, contract.pledgee);
        let insurer = self.or_stranger(model, model.insurers.get(&pledge)?.0);
        let (due, banker) = (fits(contract.due()), pledgee_of(contract));
        let deposit = |account: AccountId| {
            (banker.clone(), Command::Deposit { account, bank, amount: Fen(due) })
        };
        let has_paid = model.paying_insurer(pledge).is_some();
        let calls = match self.rng.below(if has_paid { 12 } else { 40 }) {
            0..3 => vec![by_firm(
                insurer,
                Command::PledgeProduct(Product::WaiveClaim { insurer, pledge }),
            )],
            3..6 => {
                let pay =
                    PledgeCommand::PayClaim { pledge, version, amount: Fen(self.up_to(due).0) };
                vec![deposit(contract.pledgor), by_firm(contract.pledgor, Command::Pledge(pay))]
            }
            6 => {
                let release = PledgeCommand::Release { pledge, version, quantity: None };
                vec![(banker.clone(), Command::Pledge(release))]
            }
            7 => vec![(banker.clone(), Command::PledgeProduct(Product::RemoveInsurer { pledge }))],
            8..11 if contract.state == PledgeState::Enforcing => {
                vec![("exchange/sh".to_owned(), Command::Pledge(self.sale(model, contract)?))]
            }
            8..11 => {
                let enforce = PledgeCommand::Enforce { pledge, version, document: self.document() };
                vec![(self.officer(), Command::Pledge(enforce))]
            }
            _ => {
                let amount = Fen(due - i64::from(self.rng.chance(8)));
                let take_over = Product::TakeOverClaim { insurer, pledge, amount };
                let mut calls = Vec::from_iter(self.rng.chance(85).then(|| deposit(insurer)));
                if !has_paid && self.rng.chance(50) {
                    let too_early = Product::WaiveClaim { insurer, pledge };
                    calls.push(by_firm(insurer, Command::PledgeProduct(too_early)));
                }
                calls.push(by_firm(insurer, Command::PledgeProduct(take_over)));
                calls
            }
        };
        self.in_a_row(calls)
    }
}
