//! The effects of restricting, limiting and closing an account.

use registry_client::proto::{
    Account, AccountClosure, AccountLimits, AccountRestriction, RestrictionLifting,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::entitlement::or_notice;
use super::{EffectLookup, named};
use crate::holder::view::restricted;

impl EffectLookup<'_> {
    pub(super) async fn restriction(&self, order: &AccountRestriction) -> Effects {
        let who = named(&self.account(order.account_id).await?);
        let what = restricted(order.scope());
        Ok(vec![sentence!(
            "{who} will have a restriction on {what}, but can still receive and surrender \
             allowances"
        )])
    }

    pub(super) async fn restriction_lifting(&self, order: &RestrictionLifting) -> Effects {
        Ok(lifted(order, &self.account(order.account_id).await?))
    }

    pub(super) async fn limits(&self, order: &AccountLimits) -> Effects {
        let account = self.account(order.account_id).await?;
        let who = named(&account);
        Ok(vec![match &account.limits {
            None => sentence!("{who} currently has no daily limits"),
            Some(now) => {
                let (tonnes, yuan) = (grouped(now.daily_tco2e), grouped(&now.daily_yuan));
                sentence!("{who} currently has daily limits of {tonnes} t and {yuan} yuan")
            }
        }])
    }

    pub(super) async fn closure(&self, order: &AccountClosure) -> Effects {
        let account = self.account(order.account_id).await?;
        let mut effects = closed(&account);
        if order.successor_account_id != 0 {
            let heir = self.account(order.successor_account_id).await?;
            let successor = named(&heir);
            effects.push(sentence!(
                "{successor} is recorded as the closed account's successor, but receives no \
                 assets from it"
            ));
            effects.extend(or_notice(self.passed_advances([&account, &heir], |_| i64::MAX).await));
        }
        Ok(effects)
    }
}

fn lifted(order: &RestrictionLifting, account: &Account) -> Vec<String> {
    let (who, id) = (named(account), order.restriction_id);
    let mut standing = account.restrictions.iter();
    let found = standing.find(|of| (of.restriction_id, of.by_exchange) == (id, order.by_exchange));
    let Some(found) = found else {
        let why = sentence!(
            "{who} has no restriction {id} from the institution that would lift it (the \
             registry or the exchange)"
        );
        return vec![sentence!("as things stand this would be refused: {why}")];
    };
    let (what, reason) = (restricted(found.scope()), &found.reason);
    let mut effects =
        vec![sentence!("{who} had a restriction on {what}, for this reason: {reason}")];
    if let others @ 1.. = account.restrictions.len().saturating_sub(1) {
        effects.push(sentence!("other restrictions that remain in force: {others}"));
    }
    effects
}

fn closed(account: &Account) -> Vec<String> {
    let (who, uscc) = (named(account), &account.uscc);
    let mut effects = vec![sentence!(
        "{who} can no longer receive anything, and the credit code {uscc} can never be used for \
         another account"
    )];
    let is_money = |yuan: &String| yuan.contains(|digit| matches!(digit, '1'..='9'));
    let mut money = account.cash.iter().flat_map(|of| [&of.available_yuan, &of.pending_out_yuan]);
    if account.holdings.iter().any(|held| held.total_tco2e > 0) || money.any(is_money) {
        let why = sentence!("{who} still has allowances or money");
        effects.push(sentence!("as things stand this would be refused: {why}"));
    }
    effects
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{CashBalance, Restriction};

    use super::*;

    #[test]
    fn the_registry_is_told_that_a_restriction_is_not_its_own() {
        let of = |restriction_id| Restriction {
            restriction_id,
            by_exchange: true,
            ..Default::default()
        };
        let account = Account { restrictions: vec![of(7), of(9)], ..Default::default() };
        let order = RestrictionLifting { restriction_id: 7, ..Default::default() };
        assert!(lifted(&order, &account)[0].contains("would be refused"));
        let order = RestrictionLifting { by_exchange: true, ..order };
        assert_eq!(lifted(&order, &account)[1], "other restrictions that remain in force: 1");
    }

    #[test]
    fn one_fen_speaks_against_a_closure() {
        for (yuan, effects) in [("0.00", 1), ("0.01", 2)] {
            let cash = CashBalance { available_yuan: yuan.to_owned(), ..Default::default() };
            assert_eq!(closed(&Account { cash: vec![cash], ..Default::default() }).len(), effects);
        }
    }
}
