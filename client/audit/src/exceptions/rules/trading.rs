//! Exceptions about the settlement day and its trades.

use std::collections::BTreeMap;

use registry_core::amount::format_fen;
use registry_wording::text;

use super::{FAR_FROM_CLOSE_BP, differs};
use crate::controls::ReversedTrade;
use crate::exceptions::history::History;
use crate::exceptions::{Exception, Kind};
use crate::journal::code::{Date, Instrument, TradeStatus, TradeWay};
use crate::journal::event::Event;
use crate::journal::trade::TradeLine;

const MINUTE_MS: i64 = 60_000;
/// A top-up window is reported as long if it exceeds this duration, which is the default. A single
/// held trade can block the next settlement day for the whole window.
const LONG_TOPUP_WINDOW_MS: i64 = 120 * MINUTE_MS;
/// A close is listed as distorted if failed trades moved it by more than this share.
const CLOSE_DISTORTION_BP: i64 = 100;

pub(super) fn opening(
    event: &Event,
    history: &History,
    date: Date,
    topup_window_ms: i64,
) -> Vec<Exception> {
    let mut lines = Vec::new();
    let calendar = &history.calendar;
    let after_last = calendar.last_opened.map_or(date.days(), |last| last.days() + 1);
    let mut skipped = calendar.trading_days(after_last..date.days());
    if let Some(first) = skipped.next() {
        let count = 1 + skipped.count();
        let text = text!(
            "when {date} was opened, trading days from {first} on were skipped ({count} in \
                 total)"
        );
        lines.push(Exception::new(Kind::SkippedDay, event, text));
    }
    if topup_window_ms > LONG_TOPUP_WINDOW_MS {
        let minutes = topup_window_ms.unsigned_abs().div_ceil(MINUTE_MS.unsigned_abs());
        let text = text!(
            "the top-up window of {date} is long, so one held trade can delay the next day by \
             {minutes} minutes"
        );
        lines.push(Exception::new(Kind::LongTopUpWindow, event, text));
    }
    lines
}

/// Returns the exceptions of a trade that an event attempts to deliver for the first time.
pub(crate) fn check_trade(event: &Event, trade: &TradeLine, history: &History) -> Vec<Exception> {
    let mut lines = Vec::new();
    let TradeLine { number, seller, .. } = *trade;
    if let Some(&close_fen) = history.settlement.previous_closes_fen.get(&trade.instrument)
        && differs(trade.price_fen, close_fen, FAR_FROM_CLOSE_BP)
    {
        let (price, close) = (format_fen(trade.price_fen), format_fen(close_fen));
        let text = text!(
            "account {seller} sold at {price} yuan in trade {number}, and the previous close is \
             {close} yuan"
        );
        lines.push(Exception::new(Kind::TradeFarFromClose, event, text).trade(trade));
    }
    if trade.way != TradeWay::Auction && history.accounts.is_provincial(seller) {
        let text = text!("a provincial account sold outside an auction in trade {number}");
        let line = Exception::new(Kind::ProvinceSale, event, text).trade(trade);
        lines.push(line.account(seller).bank(trade.seller_bank.into()));
    }
    lines
}

pub(super) fn amendment(
    event: &Event,
    date: Date,
    before: &TradeLine,
    after: Option<&TradeLine>,
) -> Exception {
    let number = before.number;
    let text = match after {
        None => text!("trade {number} of {date} was voided during a dispute"),
        Some(after) => {
            let (tonnes, price) = (after.tonnes, format_fen(after.price_fen));
            text!("trade {number} of {date} was amended, and is now {tonnes} t at {price} yuan")
        }
    };
    Exception::new(Kind::Reversal, event, text).trade(before)
}

pub(super) fn reversal(event: &Event, date: Date, number: u64) -> Exception {
    let trade = ReversedTrade::of(&event.postings);
    let text = match trade.filter(|trade| trade.buyer_bank != trade.seller_bank) {
        Some(ReversedTrade { seller_bank, buyer_bank, .. }) => text!(
            "trade {number} of {date} was reversed, and bank {seller_bank} must pay the refund to \
             bank {buyer_bank}"
        ),
        None => text!("trade {number} of {date} was reversed"),
    };
    Exception { bank: trade.map(|it| it.buyer_bank), ..Exception::new(Kind::Reversal, event, text) }
}

/// Lists the trades that fail in an event, and each close that they distorted.
pub(super) fn failures(
    event: &Event,
    history: &History,
    results: &[(u64, TradeStatus)],
) -> Vec<Exception> {
    let settlement = &history.settlement;
    let mut lines = Vec::new();
    let mut listed: BTreeMap<Instrument, Vec<&TradeLine>> = BTreeMap::new();
    let failed = results.iter().filter(|(_, status)| status.is_failed());
    for trade in failed.filter_map(|(number, _)| settlement.held_trade(*number)) {
        let TradeLine { number, seller, .. } = *trade;
        let text = text!("trade {number} with the seller {seller} failed and was not delivered");
        lines.push(Exception::new(Kind::FailedTrade, event, text).trade(trade));
        if trade.way == TradeWay::Listed {
            listed.entry(trade.instrument).or_default().push(trade);
        }
    }
    for (instrument, trades) in listed {
        if let Some(&close_fen) = settlement.closes_fen.get(&instrument)
            && let Some(sound_fen) = settlement.close_without(instrument, &trades)
            && differs(close_fen, sound_fen, CLOSE_DISTORTION_BP)
        {
            let (close, sound) = (format_fen(close_fen), format_fen(sound_fen));
            let text =
                text!("the close is {close} yuan, but would be {sound} yuan without failed trades");
            let tonnes = trades.iter().map(|trade| trade.tonnes).fold(0, i64::saturating_add);
            let line = Exception::new(Kind::CloseOnFailedTrades, event, text);
            lines.push(line.goods(instrument, tonnes));
        }
    }
    lines
}
