//! The prices against which pledges are checked.

use registry_ledger::{Date, ParameterName, PledgeState, Price, Scope, TradeKind};

use crate::model::calendar::{beijing_day, day_number};
use crate::model::day::volume;
use crate::model::pledges::Contract;
use crate::model::{Model, Planted, written};

impl Model {
    /// Averages a final day's delivered listed trades, and checks the pledges against the result.
    pub(in crate::model) fn set_margin_prices(&mut self, date: Date) {
        for code in self.days[&date].instruments.clone() {
            let delivered = self.days[&date].deals.iter().filter(|deal| {
                deal.was_delivered()
                    || (deal.counts() && self.plants(Planted::FailedTradeSetsMargin))
            });
            let mut trades: Vec<_> = delivered.map(|deal| &deal.trade).collect();
            trades.retain(|trade| (trade.instrument, trade.kind) == (code, TradeKind::Listed));
            let sum = volume(&trades);
            let least = self.parameter_today(ParameterName::MarginVolume, Scope::Instrument(code));
            if sum.quantity.0 < written::tonnes(&least) {
                continue;
            }
            let (tonnes, fen) = (sum.quantity.0, sum.amount.0);
            let price = Price(fen / tonnes + i64::from(fen % tonnes >= tonnes - fen % tonnes));
            self.controls.margin_prices.push((code, date, price));
            if self.plants(Planted::MarginCallMissed) {
                continue;
            }
            let pledged = self.pledges.contracts.iter().filter(|it| it.instrument == code);
            for id in pledged.map(|it| it.id).collect::<Vec<_>>() {
                self.watch_at(id, price);
            }
        }
    }

    /// The price for a pledge that has changed. A margin call can always be cured, so it needs no
    /// recent price.
    pub(in crate::model) fn price_to_watch(&self, contract: &Contract) -> Option<Price> {
        let close = self.last_close(contract.instrument).0;
        let latest = self.controls.margin_prices.iter().rfind(|it| it.0 == contract.instrument);
        if contract.state == PledgeState::MarginCall {
            return Some(latest.map_or(close, |(.., price)| *price));
        }
        let (_, date, price) = latest?;
        (beijing_day(self.now) - day_number(*date) <= 10).then_some(*price)
    }
}
