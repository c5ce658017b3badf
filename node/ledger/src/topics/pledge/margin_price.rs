//! The prices that trigger margin calls.
//!
//! The published closing price also counts trades that later fail. A margin price is instead the
//! average price of a day's delivered listed trades. A day has one only if that volume reaches the
//! parameter `margin-volume`.

use super::cover::PRICE_LIFE_DAYS;
use super::state::{Pledge, PledgeState};
use super::{PledgeEvent, record};
use crate::base::calendar::days_after;
use crate::base::types::{Date, InstrumentCode, Price};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::settlement::delivered_price::delivered_volumes;
use crate::topics::settlement::price::divide_half_up;

impl Ledger {
    /// Returns the latest margin price of each instrument that has a margin price, with its date.
    pub fn latest_margin_prices(&self) -> impl Iterator<Item = (InstrumentCode, Date, Price)> {
        self.pledge.margin_prices.iter().map(|(code, (date, price))| (*code, *date, *price))
    }

    /// Computes the margin prices of a day that has just been finalized, and makes or ends margin
    /// calls on all pledges accordingly.
    pub(crate) fn watch_pledges_at_margin_prices(&mut self, date: Date) {
        let Some(day) =
            self.all_days().get(&date).filter(|_| !self.replays(OldRule::MarginCallsUseClose))
        else {
            return;
        };
        let prices = delivered_volumes(day).into_iter().filter_map(|(code, (tonnes, fen))| {
            let is_enough = tonnes >= self.margin_volume(code).0;
            Some((code, Price(divide_half_up(fen.into(), tonnes.into()).filter(|_| is_enough)?)))
        });
        let prices: Vec<_> = prices.collect();
        if prices.is_empty() {
            return;
        }
        for (code, price) in &prices {
            self.put(record::MarginPrice(*code), (date, *price));
        }
        self.record(PledgeEvent::MarginPricesSet { date, prices: prices.clone() }, Vec::new());
        self.watch_pledges(date, &prices);
    }

    /// Returns the price, with its date, that decides whether a pledge that has just changed is
    /// under a margin call.
    ///
    /// A new margin call needs a recent margin price, but any available price can end an existing
    /// call. Otherwise a pledgor could add enough collateral and still default, for example if the
    /// call was made under earlier rules and no margin price exists yet.
    pub(super) fn watched_price(&self, pledge: &Pledge) -> Option<(Date, Price)> {
        let known = self.all_instruments().get(&pledge.instrument)?;
        let close = known.last_close_date.map(|date| (date, known.last_close));
        if self.replays(OldRule::MarginCallsUseClose) {
            return close;
        }
        let latest = self.pledge.margin_prices.get(&pledge.instrument).copied();
        if pledge.state == PledgeState::MarginCall {
            return latest.or(close);
        }
        latest.filter(|(date, _)| self.today() <= days_after(*date, PRICE_LIFE_DAYS))
    }
}
