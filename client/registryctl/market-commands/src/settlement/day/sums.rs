//! Totals of trades per instrument and per bank.

use std::collections::BTreeMap;

use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::{Trade, TradeRecord, TradeStatus};
use registry_presentation::output::{Page, Record};

/// The totals of the trades that are not voided.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Sums {
    pub(super) trades: u64,
    /// The traded quantity of each instrument, in tonnes.
    instruments: BTreeMap<String, i64>,
    /// The receipts and payments of each bank, in fen.
    banks: BTreeMap<u32, (i64, i64)>,
}

impl Sums {
    pub(super) fn of(trades: &[Trade]) -> Self {
        let mut sums = Self::default();
        trades.iter().for_each(|trade| sums.add(trade));
        sums
    }

    pub(super) fn add_record(&mut self, record: &TradeRecord) {
        if let Some(trade) =
            record.trade.as_ref().filter(|_| record.status() != TradeStatus::Voided)
        {
            self.add(trade);
        }
    }

    /// Adds a trade. The arithmetic saturates, because the totals are only displayed and an
    /// overflow is rejected elsewhere.
    fn add(&mut self, trade: &Trade) {
        self.trades += 1;
        let tonnes = trade.quantity_tco2e;
        let fen = parse_fen(&trade.price_yuan).unwrap_or(0).saturating_mul(tonnes);
        match self.instruments.get_mut(&trade.instrument) {
            Some(sum) => *sum = sum.saturating_add(tonnes),
            None => drop(self.instruments.insert(trade.instrument.clone(), tonnes)),
        }
        let receives = &mut self.banks.entry(trade.seller_bank).or_default().0;
        *receives = receives.saturating_add(fen);
        let pays = &mut self.banks.entry(trade.buyer_bank).or_default().1;
        *pays = pays.saturating_add(fen);
    }

    /// Returns the manifest's totals, in the order in which a node compares them.
    pub(super) fn totals(&self) -> [(&'static str, String); 3] {
        let tonnes = self.instruments.values().copied().fold(0, i64::saturating_add);
        let fen = self.banks.values().map(|(receives, _)| *receives).fold(0, i64::saturating_add);
        [
            ("trade_count", self.trades.to_string()),
            ("quantity_tco2e", tonnes.to_string()),
            ("amount_yuan", format_fen(fen)),
        ]
    }

    /// Adds the instruments and banks whose totals differ from the registry's to the page.
    pub(super) fn beside(&self, registry: &Self, page: Page) -> Page {
        let instruments = differing(&self.instruments, &registry.instruments);
        let instruments = instruments.map(|(instrument, file, registry)| {
            Record::default()
                .with("instrument", instrument.as_str())
                .with("file_tco2e", file.to_string())
                .with("registry_tco2e", registry.to_string())
        });
        let banks = differing(&self.banks, &registry.banks).map(|(bank, file, registry)| {
            Record::default()
                .with("bank_id", *bank)
                .with("file_receives_yuan", format_fen(file.0))
                .with("registry_receives_yuan", format_fen(registry.0))
                .with("file_pays_yuan", format_fen(file.1))
                .with("registry_pays_yuan", format_fen(registry.1))
        });
        page.many("instruments_that_differ", instruments.collect())
            .many("banks_that_differ", banks.collect())
    }
}

/// Returns each key whose values differ, with both values. A missing key counts as the default
/// value.
fn differing<'a, K: Ord, V: Copy + Default + PartialEq>(
    file: &'a BTreeMap<K, V>,
    registry: &'a BTreeMap<K, V>,
) -> impl Iterator<Item = (&'a K, V, V)> {
    let value = |of: &BTreeMap<K, V>, key: &K| of.get(key).copied().unwrap_or_default();
    let only_there = registry.keys().filter(|key| !file.contains_key(key));
    let both = file.keys().chain(only_there);
    let values = both.map(move |key| (key, value(file, key), value(registry, key)));
    values.filter(|(_, file, registry)| file != registry)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trade(seller_bank: u32, quantity_tco2e: i64) -> Trade {
        Trade {
            instrument: "CEA-2020".to_owned(),
            buyer_bank: 102,
            seller_bank,
            quantity_tco2e,
            price_yuan: "40.50".to_owned(),
            ..Default::default()
        }
    }

    #[test]
    fn only_sums_that_differ_are_shown() {
        let file = Sums::of(&[trade(103, 10), trade(104, 2)]);
        let registry = Sums::of(&[trade(103, 10), trade(105, 2)]);
        let shown = file.beside(&registry, Page::default()).json();
        assert_eq!(shown["instruments_that_differ"].as_array().map(Vec::len), Some(0));
        let banks = shown["banks_that_differ"].as_array().expect("a list");
        let ids: Vec<_> = banks.iter().map(|bank| bank["bank_id"].as_u64()).collect();
        assert_eq!(ids, [Some(104), Some(105)]);
        assert_eq!(banks[0]["file_receives_yuan"], "81.00");
        assert_eq!(banks[0]["registry_receives_yuan"], "0.00");
    }

    #[test]
    fn a_trade_that_was_taken_out_adds_nothing() {
        let mut sums = Sums::default();
        let (trade, status) = (Some(trade(103, 10)), TradeStatus::Voided.into());
        sums.add_record(&TradeRecord { trade, status, ..Default::default() });
        assert_eq!(sums, Sums::default());
    }
}
