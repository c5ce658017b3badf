//! The previous close of an instrument that returns after a gap.

use registry_ledger::{Date, DayState, InstrumentCode, Price, Reason, TradeKind};

use super::calendar::{date_of, day_number};
use super::registration::check_positive;
use super::{Model, Outcome, Planted, check_text, refuse};

impl Model {
    /// Whether it had listed trades on the last settlement day, and no trading day lies between.
    fn has_no_gap(&self, instrument: InstrumentCode, date: Date) -> bool {
        let Some((_, last)) = self.days.range(..date).next_back() else { return false };
        let mut between = (day_number(last.date) + 1..day_number(date)).filter_map(date_of);
        last.counted().iter().any(|it| (it.instrument, it.kind) == (instrument, TradeKind::Listed))
            && !between.any(|day| self.is_trading_day(day))
    }

    pub(super) fn set_previous_close(
        &mut self,
        date: Date,
        instrument: InstrumentCode,
        price: Price,
        document: &str,
    ) -> Outcome {
        let day = self.live_day(date, "date")?;
        if day.state != DayState::Open {
            return refuse(Reason::DayClosed, "date");
        }
        self.check_instrument(instrument, "instrument")?;
        check_positive(price.0, "price_yuan")?;
        check_text(document, 200, "document")?;
        let traded = day.deals.iter().any(|deal| deal.trade.instrument == instrument);
        if traded
            || (self.has_no_gap(instrument, date) && !self.plants(Planted::CloseSetWithoutGap))
        {
            return refuse(Reason::NoGap, "instrument");
        }
        self.day_mut(date).previous_closes.insert(instrument, price);
        self.set_delivered_price(instrument, price);
        self.day_receipt(date)
    }
}
