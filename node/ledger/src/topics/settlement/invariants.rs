//! The invariants of settlement days.

use std::collections::BTreeMap;

use super::clearing::check_balance;
use super::day::{Day, Totals, state_name};
use super::price::PriceLine;
use crate::base::types::{DayState, TradeStatus};
use crate::invariants::{BrokenInvariant, InvariantReport, count, ensure};
use crate::ledger::Ledger;

impl Ledger {
    /// Checks every settlement day against its trades, and the order of the days.
    pub(crate) fn check_days(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        for day in self.settlement.days.values() {
            check_day(&day.whole())?;
            count(&mut report.days);
            report.trades = report.trades.saturating_add(day.last_sequence());
        }
        self.check_days_in_order()
    }

    /// Checks that every settlement day except the latest is finalized.
    fn check_days_in_order(&self) -> Result<(), BrokenInvariant> {
        let Some((last, _)) = self.settlement.days.last_key_value() else { return Ok(()) };
        for (date, day) in self.settlement.days.range(..last) {
            ensure(day.state == DayState::Final, || {
                format!("{date} is {} while {last} exists", state_name(day.state))
            })?;
        }
        Ok(())
    }
}

/// Checks that the day's counters, totals and price lines agree with its trades, and that delivery
/// was attempted in order.
fn check_day(day: &Day) -> Result<(), BrokenInvariant> {
    let date = day.date;
    let (mut stream, mut immediate) = (Totals::default(), Totals::default());
    let (mut delivered, mut held, mut failed) = (0_u64, 0_u64, 0_u64);
    let mut lines: BTreeMap<_, _> = day
        .prices
        .iter()
        .map(|(code, line)| (*code, PriceLine { settled: line.settled, ..line.emptied() }))
        .collect();
    for (place, slot) in (0_u32..).zip(day.trades.slots.iter()) {
        let number = slot.trade.number;
        ensure(day.place_of(number) == Some(place), || {
            format!("trade {} of {date} is not found by its number", number.0)
        })?;
        let tried = match slot.status {
            TradeStatus::Accepted => false,
            TradeStatus::Delivered | TradeStatus::Covered => count(&mut delivered),
            TradeStatus::Held(_) => count(&mut held),
            TradeStatus::Failed(_) => count(&mut failed),
            TradeStatus::Voided => continue,
        };
        let due = slot.immediate || u64::from(place) < day.cursor;
        ensure(tried == due, || {
            format!("trade {} of {date} is {:?} at cursor {}", number.0, slot.status, day.cursor)
        })?;
        let totals = if slot.immediate { &mut immediate } else { &mut stream };
        *totals = totals.with(&slot.trade).ok_or_else(|| too_large(day))?;
        let line = lines
            .get_mut(&slot.trade.instrument)
            .ok_or_else(|| BrokenInvariant(format!("trade {} has no price line", number.0)))?;
        *line = line.with(&slot.trade).ok_or_else(|| too_large(day))?;
    }
    ensure((stream, immediate) == (day.stream, day.immediate), || {
        format!(
            "totals of {date} are {:?} and {:?}, trades give {stream:?} and {immediate:?}",
            day.stream, day.immediate
        )
    })?;
    ensure((delivered, held, failed) == (day.delivered, day.held, day.failed), || {
        format!("counters of {date} differ from its trades: {delivered}, {held}, {failed}")
    })?;
    ensure(lines == day.prices, || format!("price lines of {date} differ from its trades"))?;
    ensure(day.trades.numbers.len() == day.trades.slots.len(), || {
        format!("trade numbers of {date} repeat")
    })?;
    if let Some(clearing) = &day.clearing {
        check_balance(&clearing.banks).map_err(|r| BrokenInvariant(r.to_string()))?;
        let pays: i128 = clearing.banks.iter().map(|line| i128::from(line.pays.0)).sum();
        let amount = i128::from(stream.amount.0).checked_add(i128::from(immediate.amount.0));
        ensure(Some(pays) == amount, || format!("clearing of {date} differs from its trades"))?;
    }
    let done = matches!(day.state, DayState::Delivered | DayState::Final);
    ensure(!done || day.cursor == day.last_sequence(), || {
        format!("{date} is {} at cursor {}", state_name(day.state), day.cursor)
    })?;
    ensure(day.state != DayState::Final || day.held == 0, || {
        format!("{date} is FINAL with held trades")
    })?;
    ensure((day.state == DayState::Suspended) == day.suspended_from.is_some(), || {
        format!("{date} is {} from {:?}", state_name(day.state), day.suspended_from)
    })
}

fn too_large(day: &Day) -> BrokenInvariant {
    BrokenInvariant(format!("totals of {} overflow", day.date))
}
