//! The price that limits repos and the reserve's loans. Failed trades do not move it.

use registry_ledger::{Date, DayState, InstrumentCode, ParameterName, Price, Scope, TradeKind};

use crate::model::day::volume;
use crate::model::positions::fits;
use crate::model::{Model, Planted, written};

impl Model {
    /// Returns `None` before version 16 of the rules.
    pub(super) fn delivered_price(&self, of: InstrumentCode) -> Option<Price> {
        if !self.has_sixteenth_rules() || self.plants(Planted::CreditAtClosingPrice) {
            return None;
        }
        Some(match (self.controls.delivered_prices.get(&of), self.days.values().next_back()) {
            (Some(price), _) => *price,
            (None, Some(day)) if day.state != DayState::Final => self.close_before(of, day.date),
            (None, _) => self.last_close(of).0,
        })
    }

    /// The delivered price, or the last close under earlier rules.
    pub(in crate::model) fn credit_price(&self, of: InstrumentCode) -> Price {
        self.delivered_price(of).unwrap_or_else(|| self.last_close(of).0)
    }

    pub(in crate::model) fn set_delivered_price(&mut self, of: InstrumentCode, price: Price) {
        if self.has_sixteenth_rules() {
            self.controls.delivered_prices.insert(of, price);
        }
    }

    /// Averages the delivered listed trades of a day that is about to become final.
    pub(in crate::model) fn average_delivered_trades(&mut self, date: Date) {
        for code in self.days[&date].instruments.clone() {
            let delivered = self.days[&date].deals.iter().filter(|deal| deal.was_delivered());
            let mut trades: Vec<_> = delivered.map(|deal| &deal.trade).collect();
            trades.retain(|trade| (trade.instrument, trade.kind) == (code, TradeKind::Listed));
            let sum = volume(&trades);
            let least = self.parameter_today(ParameterName::MarginVolume, Scope::Instrument(code));
            if self.has_extra_controls() && sum.quantity.0 < written::tonnes(&least) {
                self.set_delivered_price(code, self.credit_price(code));
                continue;
            }
            let price = match (i128::from(sum.quantity.0), i128::from(sum.amount.0)) {
                (0, _) => self.credit_price(code),
                (tonnes, fen) => Price(fits((2 * fen + tonnes) / (2 * tonnes))),
            };
            self.set_delivered_price(code, price);
        }
    }
}
