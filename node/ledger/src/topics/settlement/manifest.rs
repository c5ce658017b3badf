//! The manifest, in which the exchange states the count, totals and hash of a day's trades. Once it
//! matches, the day accepts no more trades.

use super::{SettlementEvent, messages, record};
use crate::Digest;
use crate::base::amount::format_yuan;
use crate::base::formats::TradesHasher;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState};
use crate::entry::Manifest;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::settlement::day::Day;

impl Ledger {
    pub(crate) fn submit_manifest(
        &mut self,
        date: Date,
        manifest: &Manifest,
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?;
        if !matches!(day.state, DayState::Open | DayState::Disputed) {
            return day.wrong_state(Reason::DayState, messages::open_or_disputed());
        }
        let hasher = day.current_hasher();
        compare(day, manifest, &hasher)?;
        let closes: Vec<_> = day.prices.iter().map(|(code, line)| (*code, line.close())).collect();

        self.change(record::Day(date), |day| {
            day.state = DayState::Closed;
            day.dispute_reason.clear();
        });
        if let Some(trades) = self.trades_mut(date, None, 0..0) {
            trades.hasher = Some(hasher);
        }
        for (code, close) in closes.iter().copied() {
            self.change(record::Price(date, code), |line| line.settled = true);
            self.change_instrument(code, |instrument| {
                instrument.last_close = close;
                instrument.last_close_date = Some(date);
            });
        }
        let Manifest { trade_count, quantity, amount, trades_sha256 } = *manifest;
        let settled = closes.clone();
        self.record(
            SettlementEvent::DayClosed {
                date,
                trade_count,
                quantity,
                amount,
                trades_sha256,
                closes,
            },
            Vec::new(),
        );
        if self.replays(OldRule::MarginCallsUseClose) {
            self.watch_pledges(date, &settled);
        }
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::MarginNeedsVolume) {
            self.watch_pledges(date, &settled);
        }
        self.day_receipt(date)
    }
}

impl Day {
    /// Returns the running hash of the trades that arrived in chunks. It is recomputed from the
    /// trades if an amendment has invalidated it.
    pub(super) fn current_hasher(&self) -> TradesHasher {
        self.trades.hasher.clone().unwrap_or_else(|| {
            let mut hasher = TradesHasher::new(self.date);
            self.stream_trades().for_each(|trade| hasher.add(trade));
            hasher
        })
    }
}

fn compare(day: &Day, manifest: &Manifest, hasher: &TradesHasher) -> Result<(), Rejection> {
    let stream = day.stream;
    let differs = |field: &str, sent: String, received: String| {
        Err(Rejection::new(
            Reason::ManifestMismatch,
            field,
            messages::manifest_differs(day.date, field, sent, received),
        ))
    };
    if manifest.trade_count != stream.count {
        return differs("trade_count", manifest.trade_count.to_string(), stream.count.to_string());
    }
    if manifest.quantity != stream.quantity {
        return differs(
            "quantity_tco2e",
            manifest.quantity.0.to_string(),
            stream.quantity.0.to_string(),
        );
    }
    if manifest.amount != stream.amount {
        return differs("amount_yuan", format_yuan(manifest.amount), format_yuan(stream.amount));
    }
    let received = hasher.clone().finish();
    if manifest.trades_sha256 != received {
        return differs(
            "trades_sha256",
            Digest(manifest.trades_sha256).to_string(),
            Digest(received).to_string(),
        );
    }
    Ok(())
}
