//! A firm's representatives and their daily limits.
//!
//! An operation is limit-controlled if it removes or ties up a firm's allowances or money without a
//! trade. Examples are a withdrawal, a pledge and a surrender.
//!
//! One person may perform such operations up to the account's daily limits. A maker and a checker
//! together may perform them without limit.

use super::{DailyTotals, HolderCommand, HolderEvent, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Fen, Quantity};
use crate::base::validation::text;
use crate::command::Command;
use crate::entry::Entry;
use crate::facts::Commitment;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceCommand, OffsetCommand};

const ACCOUNT: &str = "account_id";

/// Returns whether an actor is the account's firm, such as `firm/17`, or one of its
/// representatives, such as `firm/17-a`.
pub(crate) fn is_of_firm(actor: &str, account: AccountId) -> bool {
    firm_of(actor) == Some(&account.0.to_string())
}

/// Returns whether `actor` belongs to a firm and `other` does not belong to the same firm.
pub(crate) fn is_of_another_firm(actor: &str, other: &str) -> bool {
    firm_of(actor).is_some_and(|firm| firm_of(other) != Some(firm))
}

/// Extracts the account number, as text, from a firm's actor name. For example, `firm/12-alice`
/// gives `12`.
pub(crate) fn firm_of(actor: &str) -> Option<&str> {
    let name = actor.strip_prefix("firm/")?;
    Some(name.split_once('-').map_or(name, |(number, _)| number))
}

pub(crate) fn is_officer(actor: &str) -> bool {
    actor.starts_with("registry/")
}

fn is_cancellation(command: &Command) -> bool {
    matches!(command, Command::Compliance(ComplianceCommand::Cancel { .. }))
}

fn is_surrender(command: &Command) -> bool {
    matches!(
        command,
        Command::Compliance(ComplianceCommand::ApplySurrender { .. })
            | Command::Offset(OffsetCommand::Surrender { .. })
    )
}

/// Returns whether registry officers may submit the command on a firm's written request. Other
/// operations that commit a firm's assets, such as pledges, can come only from the firm.
fn is_open_to_officers(command: &Command) -> bool {
    is_cancellation(command)
        || is_surrender(command)
        || matches!(command, Command::RequestWithdrawal { .. })
}

impl DailyTotals {
    /// Checks that these totals can be daily limits.
    pub(crate) fn check(self) -> Result<(), Rejection> {
        let DailyTotals { quantity, amount } = self;
        for (limit, field) in [(quantity.0, "limits.daily_tco2e"), (amount.0, "limits.daily_yuan")]
        {
            if limit < 0 {
                let message = messages::limit_negative();
                return Err(Rejection::new(Reason::OutOfRange, field, message));
            }
        }
        Ok(())
    }
}

impl Ledger {
    /// Executes a command that one person submitted, subject to the daily limits of its account.
    pub(crate) fn execute_within_limits(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        if self.replays(OldRule::NoDailyLimits) {
            return self.dispatch(entry, command);
        }
        let facts = command.facts(self, &entry.actor);
        self.check_requested_outflows(&facts)?;
        // Skip the limits for a closed or unknown account. The command's own handler gives the
        // right rejection, whereas asking for a checker would not help.
        let is_open =
            |commitment: &Commitment| self.known_balances(commitment.account, ACCOUNT).is_ok();
        let Some(commitment) = facts.commitment().filter(is_open) else {
            return self.dispatch(entry, command);
        };
        if is_cancellation(command) && !is_of_firm(&entry.actor, commitment.account) {
            let message = messages::second_officer_needed();
            return Err(Rejection::new(Reason::SecondPersonNeeded, ACCOUNT, message));
        }
        self.check_second_person(&entry.actor, command, commitment.account)?;
        let used = self.usage_including(&commitment)?;

        let receipt = self.dispatch(entry, command)?;
        if self.holder(commitment.account).is_some_and(|holder| holder.limits.is_some()) {
            let today = self.today();
            self.change_holder(commitment.account, |holder| holder.used = Some((today, used)));
        }
        Ok(receipt)
    }

    /// Rejects an operation that commits a firm's assets unless this person may perform it alone.
    ///
    /// A registry officer never may. A firm's representative may if the firm has set daily limits,
    /// or if the operation is a surrender, which the province must still approve.
    fn check_second_person(
        &self,
        actor: &str,
        command: &Command,
        account: AccountId,
    ) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::SecondRepresentative) {
            return Ok(());
        }
        let has_limits = self.holder(account).is_some_and(|holder| holder.limits.is_some());
        let may_act_alone = is_of_firm(actor, account) && (has_limits || is_surrender(command));
        if may_act_alone || self.replays(OldRule::OnePersonCommitsFirm) {
            return Ok(());
        }
        let message = messages::second_person_needed(account.0);
        Err(Rejection::new(Reason::SecondPersonNeeded, ACCOUNT, message))
    }

    /// Executes an operation that a maker and a checker have approved. It does not count towards
    /// the daily limits.
    pub(super) fn carry_out_order(
        &mut self,
        entry: &Entry,
        account: AccountId,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        let facts = command.facts(self, &entry.actor);
        if facts.commitment().is_none_or(|commitment| commitment.account != account) {
            let message = messages::order_of_other_account(account.0);
            return Err(Rejection::new(Reason::NotCounterparty, ACCOUNT, message));
        }
        self.check_requested_outflows(&facts)?;
        self.dispatch(entry, command)
    }

    /// Checks that this maker and this checker are allowed to propose and approve the command.
    ///
    /// An order for an account needs two of the firm's representatives. Two registry officers may
    /// order only a surrender, a cancellation or a withdrawal.
    pub(crate) fn check_deciders(
        &self,
        maker: &str,
        checker: &str,
        command: &Command,
    ) -> Result<(), Rejection> {
        let Command::Holder(HolderCommand::Order { account, command }) = command else {
            return self.check_province_proposed(maker, command);
        };
        let both = |is: &dyn Fn(&str) -> bool| is(maker) && is(checker);
        if both(&|actor| is_of_firm(actor, *account))
            || (both(&is_officer) && is_open_to_officers(command))
        {
            return Ok(());
        }
        let message = messages::wrong_deciders(maker, checker, account.0);
        Err(Rejection::new(Reason::WrongDeciders, "proposal_id", message))
    }

    pub(crate) fn set_limits(
        &mut self,
        account: AccountId,
        limits: Option<DailyTotals>,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, ACCOUNT)?;
        limits.unwrap_or_default().check()?;
        text::check_line(document, "document")?;

        self.change_holder(account, |holder| {
            holder.limits = limits;
            holder.used = limits.and(holder.used);
        });
        let document = document.to_owned();
        self.record(HolderEvent::LimitsSet { account, limits, document }, Vec::new());
        Ok(Receipt::Account(account))
    }

    /// Returns how much one person may commit from an account per day without a checker, or `None`
    /// if there is no limit.
    #[must_use]
    pub fn limits_of(&self, account: AccountId) -> Option<DailyTotals> {
        let own = self.holder(account).and_then(|holder| holder.limits);
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::SecondRepresentative) {
            return own;
        }
        own.or_else(|| self.needs_second_person().then(DailyTotals::default))
    }

    /// Counts the usage of daily limits on a later day as today's usage, after a setback of time.
    pub(crate) fn redate_daily_usage(&mut self) {
        let today = self.today();
        let late = self.holder.holders.iter().filter_map(|(account, holder)| {
            holder.used.filter(|(date, _)| *date > today).map(|(_, used)| (account, used))
        });
        for (account, used) in late.collect::<Vec<_>>() {
            self.change_holder(account, |holder| holder.used = Some((today, used)));
        }
    }

    /// Returns today's usage of the account's daily limits, including this operation. Rejects the
    /// operation if a total would exceed its daily limit.
    fn usage_including(&self, commits: &Commitment) -> Result<DailyTotals, Rejection> {
        let account = commits.account;
        let before = self.holder(account).map(|it| it.used_on(self.today())).unwrap_or_default();
        let used = DailyTotals {
            quantity: Quantity(before.quantity.0.saturating_add(commits.quantity.0)),
            amount: Fen(before.amount.0.saturating_add(commits.amount.0)),
        };
        let is_over = |limits: &DailyTotals| {
            (commits.quantity.0 > 0 && used.quantity > limits.quantity)
                || (commits.amount.0 > 0 && used.amount > limits.amount)
        };
        let Some(limits) = self.limits_of(account).filter(is_over) else { return Ok(used) };
        let message = messages::daily_limit(
            limits.quantity.0,
            limits.amount,
            account.0,
            used.quantity.0,
            used.amount,
        );
        Err(Rejection::new(Reason::SecondPersonNeeded, ACCOUNT, message))
    }
}
