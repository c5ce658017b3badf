//! Restores amended trades to their form at acceptance.

use std::collections::HashMap;

use crate::journal::code::Date;
use crate::journal::event::{Event, EventKind};
use crate::journal::trade::{TradeLine, TradeRange};

/// The original form of each amended trade.
#[derive(Debug, Default)]
pub(crate) struct Originals {
    pub(crate) first_before: HashMap<(Date, u64), TradeLine>,
    /// For each day, the last event that was scanned for amendments.
    pub(crate) read_through: HashMap<Date, u64>,
}

impl Originals {
    pub(crate) fn note(&mut self, event: &Event) {
        if let EventKind::TradeAmended { date, before, .. } = &event.what {
            self.first_before.entry((*date, before.number)).or_insert(*before);
        }
    }

    pub(crate) fn restore(&self, range: TradeRange, trades: &mut [TradeLine]) {
        for trade in trades {
            if let Some(original) = self.first_before.get(&(range.date, trade.number)) {
                *trade = *original;
            }
        }
    }
}
