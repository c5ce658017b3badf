//! Restrictions, each followed by something that it may forbid, and their lifting.

use registry_ledger::{
    AccountId, Authority, Command, ComplianceCommand, HolderCommand, LedgerTime, PledgeCommand,
    PledgeState, RepoCommand, Restricted, Trade,
};

use super::calls::last_day;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, day_number};

const SCOPES: [Restricted; 4] =
    [Restricted::Trading, Restricted::Units, Restricted::Cash, Restricted::All];
/// Restricted accounts, after which restrictions are rather lifted.
const ENOUGH: usize = 3;

pub(super) fn trade_in(command: &mut Command) -> Option<&mut Trade> {
    match command {
        Command::SubmitTrades(chunk) => chunk.trades.first_mut(),
        Command::SettleTrade { trade, .. } | Command::Pledge(PledgeCommand::Sell { trade, .. }) => {
            Some(trade)
        }
        _ => None,
    }
}

/// Whose restriction could be in the way.
fn parties(model: &Model, command: &mut Command) -> Vec<AccountId> {
    if let Some(trade) = trade_in(command) {
        return vec![trade.seller, trade.buyer];
    }
    match &*command {
        Command::MoveHolding { account, .. } => vec![*account],
        Command::Compliance(ComplianceCommand::Transfer { from, .. }) => vec![*from],
        Command::Repo(RepoCommand::Propose { terms, .. }) => vec![terms.seller, terms.buyer],
        Command::Repo(RepoCommand::Accept { repo, .. }) => {
            let known = model.repos.iter().filter(|known| known.id == *repo);
            known.flat_map(|repo| [repo.terms.seller, repo.terms.buyer]).collect()
        }
        Command::Pledge(
            PledgeCommand::Accept { pledge, .. } | PledgeCommand::Activate { pledge, .. },
        ) => model.contract(*pledge).map(|contract| contract.pledgor).into_iter().collect(),
        other => model.deed(other).map(|deed| deed.account).into_iter().collect(),
    }
}

impl Workload {
    pub(super) fn restriction_call(&mut self, model: &Model) -> Option<Asked> {
        let all = (1..=model.last_account().0).map(AccountId);
        let restricted: Vec<_> =
            all.filter(|id| model.restrictions_of(*id).next().is_some()).collect();
        if let Some(account) = self.rng.pick(&restricted).copied() {
            match self.rng.below(100) {
                0..20 => return self.lift(model, account),
                20..70 if restricted.len() >= ENOUGH => return self.lift(model, account),
                70..80 => return self.trade_at_the_edge(model, account),
                80 if model.restrictions.len() < 8 => return self.too_many(model, account),
                _ => {}
            }
        }
        let (actor, mut command) = self.forbiddable(model).or_else(|| self.some_deed(model))?;
        let account = *self.rng.pick(&parties(model, &mut command))?;
        let scope = *self.rng.pick(&SCOPES)?;
        self.queued.push((actor, command));
        let account = self.or_nobody(model, account);
        Some(self.restrict(model, account, scope))
    }

    /// What a restriction is about beside deeds.
    fn forbiddable(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(12) {
            0..3 => self.one_trade(model),
            3 => self.move_holding(model),
            4 => Some((self.officer(), Command::Compliance(self.transfer(model)?))),
            5..7 => {
                let enforced = self.some_of_kind(model, |it| it.state == PledgeState::Enforcing)?;
                Some(("exchange/sh".to_owned(), Command::Pledge(self.sale(model, &enforced)?)))
            }
            7 => {
                let offered = self.some_of_kind(model, |it| it.offered())?;
                let (actor, command) = self.next_step(model, &offered)?;
                Some((actor, Command::Pledge(command)))
            }
            _ => None,
        }
    }

    pub(super) fn restrict(
        &mut self,
        model: &Model,
        account: AccountId,
        scope: Restricted,
    ) -> Asked {
        let by = if self.rng.chance(30) { Authority::Exchange } else { Authority::Registry };
        let (reason, document) = (self.document(), self.document());
        let restriction = HolderCommand::Restrict { account, by, scope, reason, document };
        self.by_authority(model, by, restriction)
    }

    fn by_authority(&mut self, model: &Model, by: Authority, command: HolderCommand) -> Asked {
        if by == Authority::Registry || self.rng.chance(50) {
            return self.by_officer(command);
        }
        let two = ["exchange/sh".to_owned(), self.officer()];
        self.by_two(model, two, Command::Holder(command))
    }

    fn lift(&mut self, model: &Model, mut account: AccountId) -> Option<Asked> {
        let standing: Vec<_> = model.restrictions_of(account).collect();
        let (mut restriction, mut by) = self.rng.pick(&standing).map(|it| (it.number, it.by))?;
        match self.rng.below(24) {
            0 => restriction += 1,
            1 => by = Authority::Exchange,
            2 => by = Authority::Registry,
            3 => account = self.some_account(model)?,
            _ => account = self.or_nobody(model, account),
        }
        let lifting = HolderCommand::Lift { account, restriction, by, document: self.document() };
        Some(self.by_authority(model, by, lifting))
    }

    /// Made in the millisecond of a restriction, or in the one before.
    fn trade_at_the_edge(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let imposed_at = model.restrictions_of(account).last()?.imposed_at;
        let (actor, mut command) = self.about(account, |this| this.one_trade(model))?;
        if day_number(last_day(model)?.date) == beijing_day(imposed_at) {
            trade_in(&mut command)?.traded_at = LedgerTime(imposed_at.0 - self.rng.between(0, 1));
        }
        Some((actor, command))
    }

    /// So many that the last is one too many.
    fn too_many(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let (by, scope) = (Authority::Registry, Restricted::Cash);
        let (reason, document) = ("again".to_owned(), "no. 1".to_owned());
        let one = self.by_officer(HolderCommand::Restrict { account, by, scope, reason, document });
        self.in_a_row(vec![one; 17 - model.restrictions_of(account).count()])
    }
}
