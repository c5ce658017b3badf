//! Imposes and lifts restrictions (限制使用). `outflow/table.rs` defines the outflows that each scope
//! blocks.

use super::{Authority, HolderEvent, Restricted, Restriction, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, LedgerTime};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// Maximum number of active restrictions on one account.
pub const RESTRICTIONS_LIMIT: usize = 16;

const ACCOUNT: &str = "account_id";

impl Ledger {
    pub(super) fn restrict(
        &mut self,
        account: AccountId,
        by: Authority,
        scope: Restricted,
        reason: &str,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, ACCOUNT)?;
        text::check_line(reason, "reason")?;
        text::check_line(document, "document")?;
        if self.restrictions(account).len() >= RESTRICTIONS_LIMIT {
            let message = messages::too_many_restrictions(account.0, RESTRICTIONS_LIMIT);
            return Err(Rejection::new(Reason::TooLong, ACCOUNT, message));
        }

        let (reason, document) = (reason.to_owned(), document.to_owned());
        let restriction = Restriction {
            number: self.next_id(),
            by,
            scope,
            reason: reason.clone(),
            document: document.clone(),
            imposed_at: self.now(),
        };
        self.change_holder(account, |holder| holder.restrictions.push(restriction));
        let what = HolderEvent::AccountRestricted { account, by, scope, reason, document };
        self.record(what, Vec::new());
        Ok(Receipt::Account(account))
    }

    /// Lifts a restriction. The registry and the exchange can each lift only their own
    /// restrictions.
    pub(super) fn lift_restriction(
        &mut self,
        account: AccountId,
        restriction: u64,
        by: Authority,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, ACCOUNT)?;
        text::check_line(document, "document")?;
        if !self.restrictions(account).iter().any(|it| (it.number, it.by) == (restriction, by)) {
            let message = messages::unknown_restriction(account.0, restriction);
            return Err(Rejection::new(Reason::UnknownRestriction, "restriction_id", message));
        }

        self.change_holder(account, |holder| {
            holder.restrictions.retain(|it| it.number != restriction);
        });
        let document = document.to_owned();
        self.record(HolderEvent::RestrictionLifted { account, restriction, document }, Vec::new());
        Ok(Receipt::Account(account))
    }

    pub(crate) fn restrictions(&self, account: AccountId) -> &[Restriction] {
        self.holder(account).map_or(&[], |holder| &holder.restrictions)
    }

    /// Returns the number of the account's oldest restriction that blocks any of `scopes`.
    pub(crate) fn first_restriction(
        &self,
        account: AccountId,
        scopes: &[Restricted],
    ) -> Option<u64> {
        let covers = |it: &&Restriction| scopes.iter().any(|scope| it.scope.covers(*scope));
        self.restrictions(account).iter().find(covers).map(|restriction| restriction.number)
    }

    /// Lets restrictions from the future begin now, after ledger time was set back. A restriction
    /// of trading blocks only trades that were made after it began.
    pub(crate) fn redate_restrictions(&mut self) {
        let now = self.now();
        let late = self.holder.holders.iter().filter_map(|(account, holder)| {
            holder.restrictions.iter().any(|it| it.imposed_at > now).then_some(account)
        });
        for account in late.collect::<Vec<_>>() {
            self.change_holder(account, |holder| {
                for restriction in &mut holder.restrictions {
                    restriction.imposed_at = restriction.imposed_at.min(now);
                }
            });
        }
    }

    /// Returns whether the account is closed, or was barred from trading at the time of a trade.
    pub(crate) fn is_barred(&self, account: AccountId, traded_at: LedgerTime) -> bool {
        self.holder.holders.bars(account, traded_at)
    }
}
