//! The price that limits repos and the reserve's loans. Failed trades do not move it.

use registry_ledger::{Date, DayState, InstrumentCode, ParameterName, Price, Scope, TradeKind};

use crate::model::day::volume;
use crate::model::positions::fits;
use crate::model::{Model, Planted, written};

impl Model {
    /// The delivered price. The close takes its place until a day is final.
    pub(in crate::model) fn credit_price(&self, of: InstrumentCode) -> Price {
        let delivered = self.controls.delivered_prices.get(&of);
        let delivered = delivered.filter(|_| !self.plants(Planted::CreditAtClosingPrice));
        match (delivered, self.days.values().next_back()) {
            (Some(price), _) => *price,
            (None, Some(day)) if day.state != DayState::Final => self.close_before(of, day.date),
            (None, _) => self.last_close(of).0,
        }
    }

    pub(in crate::model) fn set_delivered_price(&mut self, of: InstrumentCode, price: Price) {
        self.controls.delivered_prices.insert(of, price);
    }

    /// Averages the delivered listed trades of a day that is about to become final.
    pub(in crate::model) fn average_delivered_trades(&mut self, date: Date) {
        for code in self.days[&date].instruments.clone() {
            let delivered = self.days[&date].deals.iter().filter(|deal| deal.was_delivered());
            let mut trades: Vec<_> = delivered.map(|deal| &deal.trade).collect();
            trades.retain(|trade| (trade.instrument, trade.kind) == (code, TradeKind::Listed));
            let sum = volume(&trades);
            let least = self.parameter_today(ParameterName::MarginVolume, Scope::Instrument(code));
            let (tonnes, fen) = (i128::from(sum.quantity.0), i128::from(sum.amount.0));
            let price = match sum.quantity.0 < written::tonnes(&least).max(1) {
                true => self.credit_price(code),
                false => Price(fits((2 * fen + tonnes) / (2 * tonnes))),
            };
            self.set_delivered_price(code, price);
        }
    }
}
