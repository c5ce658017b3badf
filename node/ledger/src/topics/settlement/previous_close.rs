//! Sets an instrument's previous close by hand when it resumes trading after a break. The day's
//! price limits are computed from that price.

use super::{SettlementEvent, messages, record};
use crate::base::calendar::day_after;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, InstrumentCode, Price};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

impl Ledger {
    pub(crate) fn set_previous_close(
        &mut self,
        date: Date,
        instrument: InstrumentCode,
        price: Price,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "instrument";
        let day = self.day_for_trades(date)?;
        self.known_instrument(instrument, FIELD)?;
        if price.0 <= 0 {
            let message = messages::price_not_positive(price);
            return Err(Rejection::new(Reason::NotPositive, "price_yuan", message));
        }
        text::check_line(document, "document")?;
        if day.prices.get(&instrument).is_none_or(|line| line.is_traded()) {
            let message = messages::instrument_already_traded(instrument, date);
            return Err(Rejection::new(Reason::NoGap, FIELD, message));
        }
        if let Some(last) = self.listed_without_gap(instrument, date) {
            let message = messages::close_stands(instrument, last);
            return Err(Rejection::new(Reason::NoGap, FIELD, message));
        }

        self.change(record::Price(date, instrument), |line| line.previous_close = price);
        if self.delivered_price(instrument).is_some() {
            self.put(record::DeliveredPrice(instrument), price);
        }
        let document = document.to_owned();
        self.record(
            SettlementEvent::PreviousCloseSet { date, instrument, price, document },
            Vec::new(),
        );
        self.day_receipt(date)
    }

    /// Returns the last settlement day before `date`. Returns `None` if the instrument had no
    /// listed trades on that day, or if a trading day lies between the two dates.
    fn listed_without_gap(&self, instrument: InstrumentCode, date: Date) -> Option<Date> {
        let (last, day) = self.settlement.days.range(..date).next_back()?;
        day.prices.get(&instrument)?.range?;
        let between = day_after(*last).yyyymmdd()..date.yyyymmdd();
        let mut between = between.filter_map(Date::from_yyyymmdd);
        (!between.any(|skipped| self.is_trading_day(skipped))).then_some(*last)
    }
}
