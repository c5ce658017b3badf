//! The prices against which pledges are checked.

use registry_ledger::{
    Date, Fen, ParameterName, PledgeCover, PledgeState, Price, Quantity, Scope, TradeKind,
};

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

impl Model {
    /// Finds the quantities by searching, with the conditions that adding and releasing must meet.
    pub(in crate::model) fn margin_cover(&self, contract: &Contract) -> Option<PledgeCover> {
        (contract.offered()
            || [PledgeState::Active, PledgeState::MarginCall].contains(&contract.state))
        .then_some(())?;
        let (close, close_date) = self.last_close(contract.instrument);
        let latest = self.controls.margin_prices.iter().rfind(|it| it.0 == contract.instrument);
        let (price_date, price) = latest.map_or((close_date, close), |it| (Some(it.1), it.2));
        let (required, per_tonne) = (contract.required_fen(), i128::from(price.0));
        let cure = least(|more| (contract.tonnes + more).saturating_mul(per_tonne) >= required);
        let share = i128::from(close.0) * i128::from(contract.terms.loan_to_value_bp);
        let kept = least(|left| {
            let line =
                contract.agreed_tonnes.min(left) * i128::from(contract.terms.warning_price.0);
            let required = line.max(contract.terms.principal.0.into());
            left.saturating_mul(share) >= i128::from(contract.terms.principal.0) * 10_000
                && left.saturating_mul(per_tonne) >= required
        });
        let is_free = !contract.offered()
            && self.shown(contract).stays == 0
            && self.fresh_close(contract.instrument).is_some();
        let shown = |figure: i128| i64::try_from(figure.max(0)).unwrap_or(i64::MAX);
        Some(PledgeCover {
            price,
            price_date: price_date?,
            value: Fen(shown(contract.tonnes * per_tonne)),
            required: Fen(shown(required)),
            shortfall: Fen(shown(required - contract.tonnes * per_tonne)),
            cure_quantity: Quantity(shown(cure)),
            releasable: Quantity(if is_free { shown(contract.tonnes - kept) } else { 0 }),
        })
    }
}

/// Returns the least quantity that is enough.
fn least(is_enough: impl Fn(i128) -> bool) -> i128 {
    let (mut low, mut high) = (0, 1_i128 << 80);
    while low < high {
        let middle = low.midpoint(high);
        if is_enough(middle) { high = middle } else { low = middle + 1 }
    }
    low
}
