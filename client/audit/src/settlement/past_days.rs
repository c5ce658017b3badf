//! Tracks the facts about finalized days that later checks need: objections, and gaps in trading.

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use crate::auditor::Auditor;
use crate::cluster::RULES_V9;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{Date, Instrument, TradeStatus, TradeWay};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::EarlierTotals;
use crate::settlement::day::{Day, State};
use crate::state::stored_books::kept;

/// Maximum number of objections by one account to one day.
const MAX_OBJECTIONS: u64 = 3;

/// Facts about finalized settlement days.
#[derive(Clone, Debug, Default)]
pub(crate) struct PastDays {
    /// The first day that was opened.
    pub(crate) first: Option<Date>,
    finals: BTreeSet<Date>,
    /// The accounts that traded on the most recently finalized day.
    traders: BTreeSet<u64>,
    /// The instruments that had listed trades on the most recently finalized day.
    listed: BTreeSet<Instrument>,
    /// Number of objections to the last opened day, by account.
    objections: BTreeMap<u64, u64>,
    /// The unresolved objections to finalized days, by day and account.
    unanswered: BTreeSet<(Date, u64)>,
}

kept!(PastDays: first, finals, traders, listed, objections, unanswered);

impl PastDays {
    pub(crate) fn open(&mut self, date: Date, objections_wait: bool) -> CheckResult {
        let what = label!("number of unresolved objections when {date} opens");
        same(what, 0, if objections_wait { 0 } else { self.unanswered.len() })?;
        self.objections.clear();
        self.first.get_or_insert(date);
        Ok(())
    }

    pub(crate) fn finish(&mut self, day: &Day) {
        let mut traders = BTreeSet::new();
        self.listed.clear();
        for trade in day.trades(|mark| mark != TradeStatus::Voided) {
            traders.extend([trade.buyer, trade.seller]);
            if trade.way == TradeWay::Listed {
                self.listed.insert(trade.instrument);
            }
        }
        self.traders = traders;
        self.unanswered.extend(day.objections.iter().map(|account| (day.date, *account)));
        self.finals.insert(day.date);
    }

    /// Checks that earlier trading totals are not negative and end before the registry's first day.
    pub(crate) fn check_totals(&self, totals: &EarlierTotals) -> CheckResult {
        for (tonnes, fen) in [totals.listed, totals.block, totals.auction] {
            between(
                "trading totals from before the registry's first day",
                (0, i64::MAX),
                tonnes.min(fen),
            )?;
        }
        match self.first.filter(|first| *first <= totals.through) {
            None => Ok(()),
            Some(first) => Err(Violation::new(
                "last day covered by the trading totals from before the registry started",
                text!("a day before {first}"),
                totals.through,
            )),
        }
    }
}

impl Auditor {
    /// Audits an objection or its resolution.
    pub(crate) fn objection(&mut self, date: Date, account: u64, is_raised: bool) -> CheckResult {
        let goes_on = self.cluster.rules_version() >= RULES_V9;
        let what = label!("objections of account {account}");
        let is_last = self.day.is_none() && self.last_date == Some(date);
        if goes_on && (is_last || (!is_raised && self.past_days.finals.contains(&date))) {
            let past = &mut self.past_days;
            if !is_raised {
                return same(
                    label!("whether one of the {what} is unresolved"),
                    true,
                    past.unanswered.remove(&(date, account)),
                );
            }
            if !past.traders.contains(&account) {
                return Err(Violation::new(
                    "account that objects",
                    "an account that traded on that day",
                    account,
                ));
            }
            if !past.unanswered.insert((date, account)) {
                return Err(Violation::new(what, "at most one unresolved objection", "two"));
            }
        } else if is_raised {
            self.day(date)?.object(account)?;
        } else {
            return self.day(date)?.answer(account);
        }
        let raised = self.past_days.objections.entry(account).or_default();
        *raised += 1;
        if goes_on { between(what, (1, MAX_OBJECTIONS), *raised) } else { Ok(()) }
    }

    pub(crate) fn must_be_final(&self, date: Date) -> CheckResult {
        let is_final = self.past_days.finals.contains(&date);
        same(label!("whether {date} is a finalized settlement day"), true, is_final)
    }

    /// Returns whether any day from `first` to `last` is a trading day in the current calendar.
    pub(crate) fn has_trading_day(&self, first: i64, last: i64) -> bool {
        (first..=last).any(|day| self.parameters.is_trading_day(day, &self.holidays))
    }

    pub(crate) fn can_open_one_of(&self, from: Date, to: Date) -> bool {
        let first = self.last_date.map_or(from.days(), |last| from.days().max(last.days() + 1));
        self.has_trading_day(first, to.days())
    }

    /// Checks that no day from `from` to `to` can still be opened for settlement. Such a day could
    /// add to the sales that a carry-over is based on.
    pub(crate) fn check_sold_days(&self, from: Date, to: Date) -> CheckResult {
        same(
            label!("whether a settlement day on or before {to} can still be opened"),
            false,
            self.can_open_one_of(from, to),
        )
    }

    /// Sets the previous close, on which the price limits are based, for the open settlement day
    /// only. The latest closing price in the books does not change.
    pub(crate) fn set_previous_close(&mut self, event: &Event) -> CheckResult {
        let EventKind::PreviousCloseSet { date, instrument, price_fen, .. } = event.what else {
            return Ok(());
        };
        let past = &self.past_days;
        let has_gap = !past.listed.contains(&instrument)
            || past
                .finals
                .last()
                .is_none_or(|last| self.has_trading_day(last.days() + 1, date.days() - 1));
        let day = self.day(date)?;
        day.must_be(&[State::Open])?;
        let is_traded = day.trades(|_| true).any(|trade| trade.instrument == instrument);
        same(
            label!("whether {instrument} resumes trading after a gap"),
            true,
            has_gap && !is_traded,
        )?;
        between("previous close, in fen", (1, i64::MAX), price_fen)?;
        let unknown = || Violation::new("instrument", "a registered instrument", instrument);
        *day.last_closes_fen.get_mut(&instrument).ok_or_else(unknown)? = price_fen;
        self.set_delivered_price(instrument, price_fen);
        Ok(())
    }
}
