//! Tracks closing prices, and the turnover and held trades of the settlement day in progress.

use std::collections::{BTreeMap, BTreeSet};

use crate::controls::ReversedTrade;
use crate::finding::{CheckResult, Violation};
use crate::journal::code::{Instrument, TradeWay};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::trade::{TradeLine, TradeRange};
use crate::parameters::WHOLE_BP;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Settlement {
    /// The latest close of each instrument, or its reference price.
    pub(crate) closes_fen: BTreeMap<Instrument, i64>,
    /// The closes before the day in progress.
    pub(crate) previous_closes_fen: BTreeMap<Instrument, i64>,
    /// The sequence numbers of the trades that the exchange submitted in chunks, as half-open
    /// ranges. The gaps between the ranges are trades that were settled immediately.
    streamed: Vec<(u64, u64)>,
    voided: BTreeSet<u64>,
    /// The trades whose delivery is on hold, by trade number. The report retains no other trades.
    held: BTreeMap<u64, TradeLine>,
    /// By instrument, the total amount in fen and the total quantity of the day's listed trades
    /// that have not failed.
    listed: BTreeMap<Instrument, (i128, i128)>,
    /// By account: the value in fen of its delivered purchases and sales, and the tonnes that it
    /// bought.
    turnover: BTreeMap<u64, (i128, i64)>,
    /// The sequence number after the last trade that was settled immediately, or 0.
    settled_end: u64,
}

kept!(
    Settlement: closes_fen, previous_closes_fen, streamed, voided, held, listed, turnover,
    settled_end
);

impl Settlement {
    pub(super) fn record(&mut self, event: &Event) {
        match &event.what {
            E::InstrumentRegistered { instrument, reference_price_fen: price_fen }
            | E::PreviousCloseSet { instrument, price_fen, .. } => {
                self.closes_fen.insert(*instrument, *price_fen);
                self.previous_closes_fen.insert(*instrument, *price_fen);
            }
            E::DayOpened { .. } => {
                let closes_fen = std::mem::take(&mut self.closes_fen);
                let previous_closes_fen = closes_fen.clone();
                *self = Self { closes_fen, previous_closes_fen, ..Self::default() };
            }
            E::TradesAccepted { first, count, .. } => {
                let end = first.saturating_add(*count);
                match self.streamed.last_mut() {
                    Some((_, run_end)) if run_end == first => *run_end = end,
                    _ => self.streamed.push((*first, end)),
                }
            }
            E::TradesSettled { first, count, .. } => {
                self.settled_end = first.saturating_add(*count)
            }
            E::TradeAmended { before, after: None, .. } => {
                self.voided.insert(before.number);
            }
            E::DayClosed { closes, .. } => self.closes_fen.extend(closes.iter().copied()),
            _ => {}
        }
    }

    /// Returns the ranges of trades that an event attempts to deliver for the first time.
    pub(crate) fn trades_tried(&self, event: &Event) -> Vec<TradeRange> {
        match event.what {
            E::TradesSettled { date, first, count, .. } => vec![TradeRange { date, first, count }],
            E::TradesDelivered { date, first, count, .. } => {
                let end = first.saturating_add(count);
                let runs = self.streamed.iter().map(|run| (run.0.max(first), run.1.min(end)));
                runs.filter(|(first, end)| first < end)
                    .map(|(first, end)| TradeRange { date, first, count: end - first })
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns whether the day becomes `DELIVERED` with this event.
    pub(super) fn ends_delivery(&self, event: &Event) -> bool {
        let end = self.streamed.last().map_or(0, |run| run.1).max(self.settled_end);
        match event.what {
            E::ClearingConfirmed { .. } => end == 0,
            E::TradesDelivered { first, count, .. } => first.saturating_add(count) >= end,
            _ => false,
        }
    }

    pub(crate) fn is_voided(&self, trade: &TradeLine) -> bool {
        self.voided.contains(&trade.number)
    }

    pub(crate) fn held_trade(&self, number: u64) -> Option<&TradeLine> {
        self.held.get(&number)
    }

    pub(super) fn hold(&mut self, trade: &TradeLine) {
        self.held.insert(trade.number, *trade);
    }

    pub(super) fn release(&mut self, number: u64) -> CheckResult<TradeLine> {
        self.held.remove(&number).ok_or_else(|| Violation::new("trade", "held", number))
    }

    /// Adds a trade to the sums for the closing price, or removes it if `sign` is -1.
    pub(super) fn count_in_close(&mut self, trade: &TradeLine, sign: i128) {
        if trade.way == TradeWay::Listed {
            let (fen, tonnes) = self.listed.entry(trade.instrument).or_default();
            *fen += sign * amount_fen(trade);
            *tonnes += sign * i128::from(trade.tonnes);
        }
    }

    /// Returns an instrument's closing price, recomputed without `trades` and without the trades
    /// that failed earlier. It is rounded half up, like the published closing price.
    pub(crate) fn close_without(
        &self,
        instrument: Instrument,
        trades: &[&TradeLine],
    ) -> Option<i64> {
        let (mut fen, mut tonnes) = self.listed.get(&instrument).copied().unwrap_or_default();
        for trade in trades {
            fen -= amount_fen(trade);
            tonnes -= i128::from(trade.tonnes);
        }
        match tonnes {
            1.. => i64::try_from((2 * fen + tonnes) / (2 * tonnes)).ok(),
            _ => self.previous_closes_fen.get(&instrument).copied(),
        }
    }

    pub(super) fn add_turnover(&mut self, trade: &TradeLine) {
        for (account, bought) in [(trade.buyer, trade.tonnes), (trade.seller, 0)] {
            let (fen, tonnes) = self.turnover.entry(account).or_default();
            (*fen, *tonnes) = (*fen + amount_fen(trade), tonnes.saturating_add(bought));
        }
    }

    /// Returns the accounts that bought on the day in progress, with the tonnes that they received.
    pub(crate) fn purchases(&self) -> impl Iterator<Item = (u64, i64)> {
        let bought = self.turnover.iter().map(|(account, (_, tonnes))| (*account, *tonnes));
        bought.filter(|(_, tonnes)| *tonnes > 0)
    }

    /// Returns an account's trading fee for the day in progress.
    pub(crate) fn fee_fen(&self, account: u64, fee_bp: i64) -> i64 {
        self.turnover.get(&account).map_or(0, |(fen, _)| fee_fen(*fen, fee_bp))
    }

    /// Subtracts a reversed trade from its buyer's and seller's turnover on the settlement day in
    /// progress.
    pub(super) fn reverse_turnover(&mut self, trade: &ReversedTrade) {
        for (account, bought) in [(trade.buyer, trade.tonnes), (trade.seller, 0)] {
            if let Some((fen, tonnes)) = self.turnover.get_mut(&account) {
                (*fen, *tonnes) = (*fen - i128::from(trade.fen), tonnes.saturating_sub(bought));
            }
        }
    }

    /// Ends the day, and returns each account's turnover in fen.
    pub(super) fn take_turnover(&mut self) -> impl Iterator<Item = (u64, i128)> + use<> {
        std::mem::take(&mut self.turnover).into_iter().map(|(account, (fen, _))| (account, fen))
    }
}

/// Returns a trade's amount. A valid amount fits in 64 bits, so 128-bit sums cannot overflow.
fn amount_fen(trade: &TradeLine) -> i128 {
    trade.price_fen.saturating_mul(trade.tonnes).into()
}

/// Returns the fee on a turnover, rounded half up to the fen.
pub(super) fn fee_fen(turnover_fen: i128, fee_bp: i64) -> i64 {
    let whole = i128::from(WHOLE_BP);
    i64::try_from((turnover_fen * i128::from(fee_bp) + whole / 2) / whole).unwrap_or(i64::MAX)
}
