//! Closures of accounts with nothing or one thing in the way, and calls about closed ones.

use registry_ledger::{
    AccountId, AccountKind, Command, ComplianceCommand, FreezeCommand, FreezeTarget, FreezeTerms,
    HolderCommand, ProvinceCode, Quantity, RepoCommand, Restricted,
};

use super::restrictions::trade_in;
use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    pub(super) fn closure_call(&mut self, model: &Model) -> Option<Asked> {
        let closed: Vec<_> = model.closures.keys().copied().collect();
        if let Some(account) = self.rng.pick(&closed).copied()
            && self.rng.chance(50)
        {
            return self.about(account, |this| this.call_about(model, account));
        }
        let mut all = (1..=model.last_account().0).map(AccountId);
        let idle = all.find(|id| !model.is_closed(*id) && model.obstacle(*id).is_none());
        match idle {
            _ if self.rng.chance(10) => self.some_account(model).map(|it| self.close(model, it)),
            Some(account) => self.close_idle(model, account),
            None if model.accounts.len() < 40 => {
                self.closing = true;
                Some((self.officer(), self.open_account()))
            }
            None => None,
        }
    }

    /// As often as not something gets in the way at the last moment.
    pub(super) fn close_idle(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let closure = self.close(model, account);
        self.queued.push(closure);
        let hinders = self.rng.chance(60);
        let first = hinders.then(|| self.about(account, |this| this.hinder(model, account)));
        first.flatten().or_else(|| self.queued.pop())
    }

    pub(super) fn close(&mut self, model: &Model, account: AccountId) -> Asked {
        let successor = match self.rng.below(20) {
            0 => Some(account),
            1 => self.nobody(model),
            2 => model.closures.keys().next().copied(),
            3..10 => self.some_account(model),
            _ => None,
        };
        let (account, document) = (self.or_nobody(model, account), self.document());
        self.by_officer(HolderCommand::Close { account, successor, document })
    }

    /// Something other than tonnes, which most accounts have.
    fn hinder(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        if self.rng.chance(20) {
            return (0..20).find_map(|_| self.repo_offer_to(model, account));
        }
        if self.rng.chance(20) {
            let (province, document) = (self.some_province()?, self.document());
            let assignment = ComplianceCommand::AssignProvince { account, province, document };
            let claim = self.pending_recall(model, account)?;
            let calls = vec![(self.officer(), Command::Compliance(assignment)), claim];
            return self.in_a_row(calls);
        }
        match self.rng.below(12) {
            9.. if model.kind_of(account) == Some(AccountKind::Emitter) => {
                self.new_item(model, account)
            }
            9.. => self.offer_lock(model, account),
            0 => Some(self.freeze(account)),
            1 => Some(self.restrict(model, account, Restricted::Cash)),
            2 => self.repo_call(model),
            3 | 4 => {
                let (actor, mut command) = self.one_trade(model)?;
                trade_in(&mut command)?.buyer = account;
                Some((actor, command))
            }
            6 => self.deposit(model),
            5 => {
                let mut request = self.ask_help(model)?;
                if let ComplianceCommand::AskHelp { helper, .. } = &mut request {
                    *helper = account;
                }
                Some(super::help::by_party(request))
            }
            _ => self.put_in_province(model, account),
        }
    }

    fn repo_offer_to(&mut self, model: &Model, buyer: AccountId) -> Option<Asked> {
        let (actor, mut command) = self.repo_call(model)?;
        let Command::Repo(RepoCommand::Propose { terms, .. }) = &mut command else { return None };
        terms.buyer = buyer;
        (terms.seller != buyer).then_some((actor, command))
    }

    pub(super) fn freeze(&mut self, account: AccountId) -> Asked {
        let (court, document) = (self.document(), self.document());
        let target = FreezeTarget::Account { account };
        let terms = FreezeTerms::default();
        (self.officer(), Command::Freeze(FreezeCommand::Impose { target, court, document, terms }))
    }

    /// An emitter gets an obligation too, of one tonne or none.
    fn put_in_province(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        // The usual provinces have their accounts already.
        let province = match model.kind_of(account) {
            Some(AccountKind::Province) => ProvinceCode::from_code(61 + account.0 % 6)?,
            _ => self.some_province()?,
        };
        let document = self.document();
        let mut commands = vec![ComplianceCommand::AssignProvince { account, province, document }];
        if model.kind_of(account) == Some(AccountKind::Emitter) {
            commands.push(self.emissions_of(account)?);
        }
        let calls = commands.into_iter().map(|it| (self.officer(), Command::Compliance(it)));
        let calls = calls.collect();
        self.in_a_row(calls)
    }

    fn emissions_of(&mut self, account: AccountId) -> Option<ComplianceCommand> {
        let (year, verified) = (self.some_year()?, Quantity(self.rng.between(0, 1)));
        let report_sha256 = self.hash();
        Some(ComplianceCommand::RecordEmissions {
            by: None,
            account,
            year,
            verified,
            report_sha256,
        })
    }

    /// Anything that would bring a closed account something.
    fn call_about(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let command = match self.rng.below(16) {
            0..3 => return self.deposit(model),
            3 => return self.issue(model),
            4..8 => return self.hinder(model, account),
            8 => return Some(self.close(model, account)),
            9 => return Some(self.set_limits(model, account, None)),
            10 => return self.cash_call(model),
            11 => self.execution(model)?,
            12 => self.account_change(model)?,
            13 => Command::Compliance(self.transfer(model)?),
            14 => Command::Compliance(self.emissions_of(account)?),
            _ => {
                let holder = &model.accounts[account.0 as usize - 1];
                let (uscc, name) = (holder.uscc.clone(), holder.name.clone());
                Command::OpenAccount { uscc, name, kind: AccountKind::Institution }
            }
        };
        Some((self.officer(), command))
    }
}
