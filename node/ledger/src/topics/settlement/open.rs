//! Holidays, and the opening of a settlement day.

use super::{SettlementEvent, messages, record};
use crate::base::calendar::{beijing_day_number, day_number, is_weekend};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, InstrumentCode, Price};
use crate::base::validation::span;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::settlement::day::{DayHead, state_name};
use crate::topics::settlement::limits::TOPUP_WINDOW_LIMIT_MS;
use crate::topics::settlement::price::PriceLine;

impl Ledger {
    pub(crate) fn open_day(
        &mut self,
        date: Date,
        topup_window_ms: i64,
    ) -> Result<Receipt, Rejection> {
        if self.is_opened_automatically(date, topup_window_ms) {
            return self.day_receipt(date);
        }
        self.check_opening(date, topup_window_ms)?;

        let previous = self.all_days().last_key_value();
        if let Some((&last, _)) = previous.filter(|(_, day)| day.state != DayState::Final) {
            self.finish_day(last)?;
        }
        self.keep_delays();
        self.put(record::Day(date), DayHead::new(topup_window_ms));
        let closes = self.all_instruments().iter().map(|(code, known)| (*code, known.last_close));
        for (code, close) in closes.collect::<Vec<_>>() {
            self.put(record::Price(date, code), self.new_price_line(close));
        }
        self.release_pending_in();
        self.record(SettlementEvent::DayOpened { date, topup_window_ms }, Vec::new());
        self.secure_pending_recalls();
        self.day_receipt(date)
    }

    /// Returns whether the ledger may have opened this day just as an officer now asks.
    fn is_opened_automatically(&self, date: Date, topup_window_ms: i64) -> bool {
        let mut latest = self.all_days().values().rev();
        latest.next().is_some_and(|day| {
            (day.date, day.state, day.topup_window_ms) == (date, DayState::Open, topup_window_ms)
        }) && latest.next().is_some_and(|previous| self.automatic_day() == Some(previous.date))
    }

    pub(crate) fn new_price_line(&self, previous_close: Price) -> PriceLine {
        PriceLine::opening(previous_close, !self.replays(OldRule::OpeningPriceByArrival))
    }

    pub(super) fn check_opening(&self, date: Date, topup_window_ms: i64) -> Result<(), Rejection> {
        let refuse = |reason, message| Err(Rejection::new(reason, "date", message));
        span::check(topup_window_ms, TOPUP_WINDOW_LIMIT_MS, "topup_window_ms")?;
        if is_weekend(date) {
            return refuse(Reason::NotTradingDay, messages::weekend(date));
        }
        if self.is_holiday(date) {
            return refuse(Reason::NotTradingDay, messages::holiday(date));
        }
        if day_number(date) > beijing_day_number(self.now()) {
            return refuse(Reason::FutureDay, messages::future_day(date));
        }
        if let Some((last, previous)) = self.settlement.days.last_key_value() {
            if date <= *last {
                return refuse(Reason::DayOrder, messages::day_out_of_order(date, last));
            }
            if previous.state != DayState::Final && !self.can_finish(previous) {
                let state = state_name(previous.state);
                return refuse(
                    Reason::PreviousDayUnresolved,
                    messages::previous_day_not_final(last, state, date),
                );
            }
            // An objection can be raised even after the day is finalized.
            let open = previous.open_objections();
            if open > 0 && self.replays(OldRule::DaysWaitForOfficers) {
                let message = messages::previous_day_has_objections(last, open);
                return refuse(Reason::ObjectionOpen, message);
            }
        }
        Ok(())
    }

    /// Returns the first trading day that the opening of this date would skip. Such a day could
    /// never be settled.
    pub(crate) fn first_skipped_day(&self, date: Date) -> Option<Date> {
        let (last, _) = self.settlement.days.last_key_value()?;
        self.openable_day(*last, date).filter(|first| *first < date)
    }

    /// Returns the first date from `from` to `to` for which a settlement day can still be opened.
    /// Such a date is a trading day that is later than the latest settlement day.
    pub(crate) fn openable_day(&self, from: Date, to: Date) -> Option<Date> {
        let first = self.settlement.days.last_key_value().map_or(from, |(last, _)| from.max(*last));
        let numbers = first.yyyymmdd()..=to.yyyymmdd();
        let mut dates = numbers.filter_map(Date::from_yyyymmdd);
        dates.find(|date| self.is_trading_day(*date) && !self.settlement.days.contains_key(date))
    }

    /// Lets a day that is already open accept trades of a newly registered instrument.
    pub(crate) fn admit_to_open_day(&mut self, instrument: InstrumentCode, reference_price: Price) {
        let open = self.settlement.days.last_key_value().filter(|(_, day)| {
            day.state == DayState::Open || day.suspended_from == Some(DayState::Open)
        });
        if let Some((&date, _)) = open {
            self.put(record::Price(date, instrument), self.new_price_line(reference_price));
        }
    }
}
