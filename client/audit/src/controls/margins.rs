//! Audits the prices for margin calls. Under strict controls, they are computed from the listed
//! trades that were delivered on a finalized settlement day.

use super::delivered_prices::delivered_averages;
use crate::auditor::Auditor;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::code::{Date, Instrument, beijing_days};
use crate::journal::event::Event;
use crate::settlement::day::Day;

impl Auditor {
    /// Returns the margin prices that must follow the event that finalizes a day.
    pub(crate) fn margin_prices_of(&self, event: &Event, day: &Day) -> Option<Awaited> {
        if !self.is_strict(event) {
            return None;
        }
        let today = beijing_days(event.ledger_time_ms);
        let prices: Vec<_> = delivered_averages(day)
            .filter(|(of, tonnes, _)| *tonnes >= self.parameters.margin_tonnes(*of, today).into())
            .map(|(of, _, fen)| (of, fen))
            .collect();
        (!prices.is_empty()).then_some(Awaited::MarginPrices { date: day.date, prices })
    }

    pub(super) fn set_margin_prices(
        &mut self,
        date: Date,
        prices: &[(Instrument, i64)],
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        let Some(Awaited::MarginPrices { date: final_day, prices: expected }) = awaited else {
            return Err(Violation::new(
                "margin prices",
                "the finalization of a day directly before this event",
                "no such event",
            ));
        };
        same("margin prices", listed(*final_day, expected), listed(date, prices))?;
        self.books.margin_prices.extend(prices.iter().map(|(of, fen)| (*of, (date, *fen))));
        Ok(self.pledges.watched(prices, &self.books))
    }
}

fn listed(date: Date, prices: &[(Instrument, i64)]) -> String {
    prices.iter().fold(date.to_string(), |text, (of, fen)| format!("{text}, {of} {fen}"))
}
