//! The delays in settlement that can excuse a firm, now and on earlier dates.
//!
//! Settlement overwrites these facts, but a report about an earlier date must not change. The ledger
//! therefore stores them before their first change on each date.

use std::ops::Bound::{Excluded, Unbounded};

use super::record;
use crate::base::calendar::{beijing_midnight, day_after};
use crate::base::encoding::stored::stored_struct;
use crate::base::types::{AccountId, Date, DayState, Trade};
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// The facts about settlement at one moment that decide whether a firm is late.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Delays {
    pub(super) rules_version: u32,
    /// The trading days that are not completely delivered, or are next to be opened.
    pub(super) awaited: Vec<Date>,
    /// The last trading day that was delivered late, and the date of that delivery.
    pub(super) last_delivery: Option<(Date, Date)>,
    /// The former net purchases that have changed, by account and trading day, oldest first.
    purchases: Vec<((AccountId, Date), i64)>,
}

stored_struct!(Delays: rules_version, awaited, last_delivery, purchases);

impl Ledger {
    /// Returns the delays at the end of `date`, or the current delays if it has not ended.
    pub(super) fn delays_on(&self, date: Date) -> Delays {
        self.delays_after(date).next().cloned().unwrap_or_else(|| self.current_delays())
    }

    fn delays_after(&self, date: Date) -> impl Iterator<Item = &Delays> {
        self.compliance.former_delays.range((Excluded(date), Unbounded)).map(|(_, it)| it)
    }

    fn current_delays(&self) -> Delays {
        let (rules_version, mut awaited) = (self.rules_version(), Vec::new());
        if let Some((&date, day)) = self.all_days().last_key_value() {
            let is_delivered =
                matches!(day.underlying_state(), DayState::Delivered | DayState::Final);
            awaited.extend((!is_delivered || day.held > 0).then_some(date));
            // The ledger cannot know who has bought on a trading day that is not opened yet.
            if !self.replays(OldRule::UnopenedDaysAreNotAwaited) {
                awaited.extend(self.openable_day(day_after(date), Date::last_of_year(2199)));
            }
        }
        let last = self.compliance.late_deliveries.last_key_value();
        let last_delivery = last.map(|(traded_on, delivered_on)| (*traded_on, *delivered_on));
        Delays { rules_version, awaited, last_delivery, purchases: Vec::new() }
    }

    /// Returns an account's net purchase on a trading day, as it stood at the end of `date`.
    pub(super) fn net_purchase(&self, account: AccountId, traded_on: Date, date: Date) -> i64 {
        let mut former = self.delays_after(date).flat_map(|it| &it.purchases);
        if let Some((_, tonnes)) = former.find(|(of, _)| *of == (account, traded_on)) {
            return *tonnes;
        }
        let sold = self.net_sold(account, u16::MAX, traded_on, traded_on);
        i64::try_from(sold.saturating_neg()).unwrap_or(0)
    }

    /// Stores the delays before they change.
    pub(crate) fn keep_delays(&mut self) {
        self.keep_delays_under(self.rules_version());
    }

    /// Stores the delays before a change, after which `rules_version` is in force.
    pub(crate) fn keep_delays_under(&mut self, rules_version: u32) {
        let Some(first) = self.compliance.books.emissions.get(1) else { return };
        let today = self.today();
        // Without earlier emissions, no report about an ended date has an obligation.
        if !OldRule::UndatedReports.is_part_of(rules_version)
            && first.recorded_at < beijing_midnight(today)
            && !self.compliance.former_delays.contains_key(&today)
        {
            self.put(record::FormerDelays(today), self.current_delays());
        }
    }

    /// Stores the delays before the status of a trade that may be held changes.
    pub(crate) fn keep_delays_of_held_trade(&mut self, date: Date, place: u32) {
        let day = self.all_days().get(&date).filter(|day| day.held > 0);
        let Some(trade) = day.and_then(|day| day.slot(place)).map(|it| it.trade) else { return };
        self.keep_delays();
        // During the grace period, the held trade has excused every firm in any case.
        if self.today() > self.end_of_grace(date) {
            self.keep_purchases(date, &trade);
        }
    }

    /// Stores the net purchases of a trade's parties before the trade is reversed or settled.
    pub(crate) fn keep_purchases(&mut self, traded_on: Date, trade: &Trade) {
        if !self.compliance.late_deliveries.contains_key(&traded_on) {
            return;
        }
        self.keep_delays();
        let today = self.today();
        if self.compliance.former_delays.contains_key(&today) {
            let purchases = [trade.buyer, trade.seller]
                .map(|party| ((party, traded_on), self.net_purchase(party, traded_on, today)));
            self.change(record::FormerDelays(today), |it| it.purchases.extend(purchases));
        }
    }

    /// Merges the delays of future dates into today's record, after ledger time was set back.
    pub(crate) fn redate_delays(&mut self) {
        let today = self.today();
        let later = self.compliance.former_delays.range((Excluded(today), Unbounded));
        for (date, delays) in later.map(|(date, it)| (*date, it.clone())).collect::<Vec<_>>() {
            self.remove(record::FormerDelays(date));
            if self.compliance.former_delays.contains_key(&today) {
                self.change(record::FormerDelays(today), |it| {
                    it.purchases.extend(delays.purchases);
                });
            } else {
                self.put(record::FormerDelays(today), delays);
            }
        }
    }
}
