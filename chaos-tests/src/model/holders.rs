//! What maker and checker decide about an account, and whether the ledger's records say the same.

use std::collections::BTreeSet;

use registry_ledger::{AccountId, HolderCommand, Ledger};

use super::calendar::{beijing_day, date_of};
use super::compare::{Difference, same};
use super::{Model, Outcome};

impl Model {
    pub(super) fn decide_holder(&mut self, actor: &str, command: &HolderCommand) -> Outcome {
        match command {
            HolderCommand::Restrict { account, by, scope, reason, document } => {
                self.restrict(*account, *by, *scope, reason, document)
            }
            HolderCommand::Lift { account, restriction, by, document } => {
                self.lift_restriction(*account, *restriction, *by, document)
            }
            HolderCommand::SetLimits { account, limits, document } => {
                self.set_limits(*account, *limits, document)
            }
            HolderCommand::Close { account, successor, document } => {
                self.close_account(*account, *successor, document)
            }
            HolderCommand::Order { account, command } => self.order(actor, *account, command),
        }
    }
}

/// Restrictions, limits and closure of every account, and the public register.
pub(super) fn compare_holders(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for account in (1..=model.last_account().0).map(AccountId) {
        compare_holder(model, ledger, account)?;
    }
    let numbers: BTreeSet<_> = model.restrictions.iter().map(|(_, it)| it.number).collect();
    same(|| "numbers of restrictions".to_owned(), &model.restrictions.len(), &numbers.len())?;
    for after in [0, model.reorganisations.len() / 2] {
        let expected: Vec<_> = model.reorganisations[after..].iter().collect();
        let found: Vec<_> = ledger.reorganisations_after(after as u64).collect();
        same(|| format!("reorganisations after {after}"), &expected, &found)?;
    }
    Ok(())
}

fn compare_holder(model: &Model, ledger: &Ledger, account: AccountId) -> Result<(), Difference> {
    let what = |part: &'static str| move || format!("{part} of account {}", account.0);
    let found = ledger.holder(account).cloned().unwrap_or_default();
    let restrictions: Vec<_> = model.restrictions_of(account).cloned().collect();
    same(what("restrictions"), &restrictions, &found.restrictions)?;
    same(what("closure"), &model.closures.get(&account), &found.closure.as_ref())?;
    same(what("own limits"), &model.own_limits(account), &found.limits)?;
    same(what("limits"), &Some(model.limits_of(account)), &ledger.limits_of(account))?;
    let used = date_of(beijing_day(model.now)).map(|today| found.used_on(today));
    same(what("use of the limits"), &model.used_today(account), &used.unwrap_or_default())
}
