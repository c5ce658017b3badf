//! Carry-over: allowances of an old vintage are retired, and the same quantity of a later vintage
//! is issued.
//!
//! How much an account may carry over depends on its net sales in a given period. They are computed
//! here from that period's trades, so that settling a trade need not update a running total.

use super::{
    CarryOver, Compliance, ComplianceCommand, ComplianceEvent, ComplianceReceipt, ComplianceYear,
    QUANTITY, Sector, into_control_account, less_of, messages, minus, more_of, plus, record,
};
use crate::base::calendar::{beijing_day_number, day_number};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, DayState, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{GoodsControl, Position};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::holder::account::{overflow, positive_quantity};
use crate::topics::instrument::from_issuance;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::settlement::day::state_name;

impl Ledger {
    pub(super) fn carry_over(&mut self, asked: &ComplianceCommand) -> Result<Receipt, Rejection> {
        let ComplianceCommand::CarryOver {
            account,
            from,
            to,
            quantity,
            sold_from,
            sold_to,
            document,
        } = asked
        else {
            return Err(Rejection::new(Reason::Malformed, "", messages::no_carry_over()));
        };
        let (account, from, to, quantity) = (*account, *from, *to, *quantity);
        let before = self.known_balances(account, "account_id")?;
        let outflow = Outflow::new(account, Purpose::CarryOver).of_registered(from, quantity);
        self.check_outflow(outflow, "account_id")?;
        let (old, new) = (before.holding(from), before.holding(to));
        self.known_instrument(from, "from_instrument")?;
        let mut minted = *self.known_instrument(to, "to_instrument")?;
        positive_quantity(quantity, QUANTITY)?;
        text::check_line(document, "document")?;
        let vintage = check_vintages(from, to)?;
        self.check_still_usable(from, "from_instrument")?;
        self.check_window(*sold_from, *sold_to)?;
        if old.registered < quantity {
            self.registered(account, from, quantity)?;
        }
        let net_sold = self.net_sold(account, vintage.year(), *sold_from, *sold_to);
        let carried = self.compliance.books.carried_into(account, to);
        let limit =
            self.firms_limit(account, Sector::Power, vintage, net_sold, (*sold_from, *sold_to));
        let all = plus(carried, quantity)?;
        if i128::from(all.0) > limit {
            let message =
                messages::carry_over_exceeds_net_sales(account.0, all.0, to, net_sold, limit);
            return Err(Rejection::new(Reason::CarryOverLimit, QUANTITY, message));
        }
        if !self.replays(OldRule::CarryOverIgnoresFixedLimits) {
            self.require_may_carry_over(account, vintage)?;
            if let Some(fixed) = self.compliance.carry_over_limits.get(&(account, to)) {
                Self::check_within_carry_over_limit(
                    fixed,
                    self.carry_over_used(account, to)?,
                    quantity,
                )?;
            }
        }
        minted.issued = plus(minted.issued, quantity)?;
        minted.held = plus(minted.held, quantity)?;
        let old = Holding { registered: minus(old.registered, quantity)?, ..old };
        let new = Holding { registered: plus(new.registered, quantity)?, ..new };
        let net_sold = i64::try_from(net_sold).map_err(|_| overflow("sold_to_date"))?;

        let carry_over = CarryOver {
            number: self.next_number(Series::CarryOver),
            account,
            from,
            to,
            quantity,
            sold_from: *sold_from,
            sold_to: *sold_to,
            net_sold: Quantity(net_sold),
            document: document.clone(),
            decided_at: self.now(),
        };
        self.set_holding(account, from, old);
        self.set_holding(account, to, new);
        self.retire(from, quantity);
        self.change_instrument(to, |totals| *totals = minted);
        let number = carry_over.number;
        self.put(record::CarryOver(number), carry_over.clone());
        let postings = vec![
            less_of(account, from, Position::Registered, quantity),
            into_control_account(from, GoodsControl::CarriedOut, quantity),
            more_of(account, to, Position::Registered, quantity),
            from_issuance(to, quantity),
        ];
        let what = ComplianceEvent::CarriedOver {
            carry_over: number,
            sold_from: *sold_from,
            sold_to: *sold_to,
            net_sold: carry_over.net_sold,
            document: document.clone(),
        };
        self.record(what, postings);
        Ok(ComplianceReceipt::CarriedOver { carry_over, from: old, to: new }.into())
    }

    /// Checks that all days from `from` to `to` have passed and that their trades can no longer
    /// change.
    pub(super) fn check_window(&self, from: Date, to: Date) -> Result<(), Rejection> {
        const FIELD: &str = "sold_to_date";
        let refuse = |reason, message| Err(Rejection::new(reason, FIELD, message));
        if from > to {
            return refuse(Reason::OutOfRange, messages::period_reversed(to, from));
        }
        if day_number(to) >= beijing_day_number(self.now()) {
            let message = messages::day_not_over(to);
            return refuse(Reason::FutureDay, message);
        }
        let mut days = self.all_days().range(from..=to);
        if let Some((date, day)) = days.find(|(_, day)| day.state != DayState::Final) {
            let state = state_name(day.state);
            let message = messages::day_not_final(date, state);
            return refuse(Reason::PreviousDayUnresolved, message);
        }
        if !self.replays(OldRule::CarryOverCountsOpenableDays)
            && let Some(date) = self.openable_day(from, to)
        {
            let message = messages::day_can_be_opened(date);
            return refuse(Reason::PreviousDayUnresolved, message);
        }
        Ok(())
    }

    /// Returns an account's sales minus its purchases on the finalized settlement days from `from`
    /// to `to`. Only vintages earlier than `before` count.
    pub(super) fn net_sold(&self, account: AccountId, before: u16, from: Date, to: Date) -> i128 {
        let days = self.all_days().range(from..).take_while(|(date, _)| **date <= to);
        days.fold(0_i128, |net, (_, day)| net.saturating_add(day.net_sold(account, before)))
            .saturating_sub(self.reversed_net_sales(account, before, from..=to))
    }
}

impl Compliance {
    /// Returns the quantity that an account has carried over into a vintage so far.
    pub(super) fn carried_into(&self, account: AccountId, to: InstrumentCode) -> Quantity {
        self.carried_into.get(&(account, to)).copied().unwrap_or_default()
    }
}

/// Checks that `from` is an allowance and `to` is an allowance of a later vintage. Returns the
/// later vintage.
pub(super) fn check_vintages(
    from: InstrumentCode,
    to: InstrumentCode,
) -> Result<ComplianceYear, Rejection> {
    let refuse =
        |field: &str, message| Err(Rejection::new(Reason::VintageNotAllowed, field, message));
    match (from.vintage_year(), to.vintage_year()) {
        (None, _) => refuse("from_instrument", messages::not_an_allowance(from)),
        (Some(old), Some(new)) if old < new => Ok(new),
        _ => refuse("to_instrument", messages::vintage_not_later(to, from)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_and_a_half_times_what_was_sold_is_rounded_down() {
        let rows = [
            (i128::MIN, 10_000),
            (-1, 10_000),
            (0, 10_000),
            (1, 10_001),
            (2, 10_003),
            (3, 10_004),
            (100_001, 160_001),
        ];
        let into = ComplianceYear::from_year(2025).unwrap();
        for (net_sold, expected) in rows {
            assert_eq!(
                Ledger::new().carry_over_limit(into, &[Sector::Power], net_sold),
                expected,
                "{net_sold} t sold"
            );
        }
    }
}
