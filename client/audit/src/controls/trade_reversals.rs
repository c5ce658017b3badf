//! Audits trade reversals. Two officers can reverse a settled trade once. Before version 17 of the
//! rules, or after 366 days, its buyer or seller must have objected to that day's statement.
//!
//! The audit retains only a short hash of each trade of a finalized day. It rebuilds the trade from
//! the postings of the reversal, and compares the hashes.

use std::collections::{BTreeMap, BTreeSet};

use super::awaited::Awaited;
use super::reversed_trade::{Fingerprint, ReversedTrade};
use crate::auditor::Auditor;
use crate::cluster::{AUTOMATIC_DAYS, COMPLETE_REVERSALS};
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{Date, TradeStatus};
use crate::journal::event::{Event, EventKind};
use crate::journal::trade::TradeLine;
use crate::pledge::{Sale, must_post};
use crate::settlement::day::Day;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct TradeReversals {
    /// The accounts that have objected, by day.
    objectors: BTreeMap<Date, BTreeSet<u64>>,
    /// The short hashes of the settled trades, by finalized day. A day is retained while its trades
    /// can be reversed.
    settled: BTreeMap<Date, Vec<Fingerprint>>,
    /// The reversed trades, by day and trade number.
    pub(super) reversed: BTreeSet<(Date, u64)>,
    /// The trades that corrections have booked and not reversed, by day and trade number.
    pub(super) corrected: BTreeMap<(Date, u64), TradeLine>,
}

kept!(TradeReversals: objectors, settled, reversed, corrected);

/// Returns whether a day is recent enough for a correction without an objection.
pub(crate) fn is_correctable(date: Date, latest: Date) -> bool {
    latest.days() - date.days() <= 366
}

impl TradeReversals {
    pub(super) fn note(&mut self, event: &Event) {
        match event.what {
            EventKind::DayOpened { date, .. } => {
                let objectors = &self.objectors;
                self.settled
                    .retain(|day, _| is_correctable(*day, date) || objectors.contains_key(day));
            }
            EventKind::ObjectionRaised { date, account, .. } => {
                self.objectors.entry(date).or_default().insert(account);
            }
            _ => {}
        }
    }

    pub(crate) fn is_reversible(&self, date: Date, latest: Date) -> bool {
        is_correctable(date, latest) || self.objectors.contains_key(&date)
    }

    /// Returns whether the exchange's own trade of a finalized day was settled in this form.
    pub(super) fn was_settled(&self, date: Date, trade: &TradeLine) -> bool {
        self.settled.get(&date).is_some_and(|trades| trades.contains(&fingerprint(trade)))
    }

    pub(crate) fn finish(&mut self, day: &Day) {
        self.settled.insert(day.date, settled_trades(day).map(fingerprint).collect());
    }

    /// Checks that the trade was settled as stated, and that a party has objected if it had to.
    /// `open` is the trade's day, if that day is not yet finalized.
    fn check_reversible(
        &self,
        (date, number): (Date, u64),
        trade: &ReversedTrade,
        open: Option<&Day>,
        needs_objection: bool,
    ) -> CheckResult {
        let objectors = self.objectors.get(&date).into_iter().flatten();
        let has_objected = objectors.copied().any(|it| it == trade.buyer || it == trade.seller);
        same(
            label!("whether a party to trade {number} has raised an objection"),
            true,
            has_objected || !needs_objection,
        )?;
        let stated = trade.fingerprint(number);
        let is_settled = match open {
            Some(day) => {
                settled_trades(day).any(|it| it.number == number && fingerprint(it) == stated)
            }
            None => self.settled.get(&date).is_some_and(|trades| trades.contains(&stated)),
        };
        let what = label!("whether trade {number} was settled with these parties and amounts");
        same(what, true, is_settled)
    }
}

fn settled_trades(day: &Day) -> impl Iterator<Item = &TradeLine> {
    day.trades(|status| matches!(status, TradeStatus::Delivered | TradeStatus::Covered))
}

fn fingerprint(trade: &TradeLine) -> Fingerprint {
    ReversedTrade::from(trade).fingerprint(trade.number)
}

impl Auditor {
    /// Checks the reversal of a trade, and returns the events that must follow it.
    pub(super) fn reverse_trade(
        &mut self,
        event: &Event,
        date: Date,
        number: u64,
    ) -> CheckResult<Vec<Awaited>> {
        let trade = ReversedTrade::stated_by(event)?;
        let reversals = &mut self.controls.trade_reversals;
        let is_first = reversals.reversed.insert((date, number));
        same(label!("whether trade {number} was reversed before"), false, !is_first)?;
        let open = self.day.as_ref().filter(|day| day.date == date);
        let is_recent = self.last_date.is_some_and(|latest| is_correctable(date, latest));
        let needs_objection = !is_recent || self.cluster.rules_version() < AUTOMATIC_DAYS;
        reversals.check_reversible((date, number), &trade, open, needs_objection)?;
        let is_final = open.is_none();
        let loans = self.end_loans((date, number), &trade);
        let sale = self.pledges.take_sale((date, number))?;
        must_post(event, &trade.postings(&self.books, loans, sale.as_ref()))?;
        self.books.must_be_free(&event.postings)?;

        let mut follows = self.repayments(&trade, loans);
        follows.extend(sale.map(Sale::restoration));
        let fee_bp = self.parameters.trading_fee_bp(date);
        for (account, sold) in [(trade.buyer, -trade.tonnes), (trade.seller, trade.tonnes)] {
            self.books.forget_sale(account, (date, trade.instrument), sold)?;
            self.fees.reverse((account, date), trade.fen.into(), fee_bp, is_final);
            let credit = self.fees.credit((account, date), trade.fen.into(), fee_bp);
            follows.extend(credit.filter(|_| self.cluster.rules_version() >= COMPLETE_REVERSALS));
        }
        Ok(follows)
    }
}
