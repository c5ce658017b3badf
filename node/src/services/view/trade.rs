//! A firm's view of its own trade.
//!
//! A firm does not choose the other party of a listed trade or an auction, so it does not learn who
//! that party is. No firm learns why the other party could not settle.

use registry_ledger::amount::format_price;
use registry_ledger::{AccountId, HeldReason, Trade, TradeKind, TradeRecord, TradeStatus};
use registry_proto::registry as proto;

use super::Audience;
use crate::services::encode;

/// The reason code of a held or failed trade whose cause is not the firm's own shortage.
const UNDISCLOSED: &str = "UNDISCLOSED";

/// Returns a trade's terms, or `None` for a bank, which sees only the money that a trade moves.
pub(in crate::services) fn terms(audience: Audience, trade: &Trade) -> Option<proto::Trade> {
    match audience {
        Audience::Registry => Some(encode::trade(trade)),
        Audience::Firm(firm) => Some(terms_for(firm, trade)),
        Audience::Bank(_) => None,
    }
}

/// Returns a trade's terms and status, or `None` for a bank.
pub(in crate::services) fn record(
    audience: Audience,
    record: &TradeRecord,
) -> Option<proto::TradeRecord> {
    let firm = match audience {
        Audience::Registry => return Some(encode::trade_record(record)),
        Audience::Firm(firm) => firm,
        Audience::Bank(_) => return None,
    };
    let (status, reason) = status_for(firm, record);
    Some(proto::TradeRecord {
        sequence: record.sequence,
        trade: Some(terms_for(firm, &record.trade)),
        status: status.into(),
        reason: reason.to_owned(),
        ..Default::default()
    })
}

/// Returns the rebooked and added trades that an audience may see.
pub(in crate::services) fn corrected(
    audience: Audience,
    all: &[registry_ledger::CorrectedTrade],
) -> Vec<proto::CorrectedTrade> {
    let shown = all.iter().filter_map(|it| {
        let trade = match audience {
            Audience::Registry => encode::trade(&it.trade),
            Audience::Firm(firm) if [it.trade.buyer, it.trade.seller].contains(&firm) => {
                terms_for(firm, &it.trade)
            }
            Audience::Firm(_) | Audience::Bank(_) => return None,
        };
        Some(proto::CorrectedTrade {
            trade: Some(trade),
            event: it.event,
            is_reversed: it.is_reversed,
        })
    });
    shown.collect()
}

/// Returns whether a step of a trade is hidden, given its log index and that of the trade's next
/// step. The reserve pays only after a further attempt in the same log entry, so that attempt would
/// tell a seller that its buyer had to borrow.
pub(in crate::services) fn is_hidden_step(
    audience: Audience,
    step: (&TradeRecord, u64),
    next: u64,
) -> bool {
    let (record, log_index) = step;
    audience != Audience::Registry
        && matches!(record.status, TradeStatus::Held(_))
        && log_index == next
}

fn terms_for(firm: AccountId, trade: &Trade) -> proto::Trade {
    // The parties of a block trade have agreed on it with each other.
    let is_agreed = trade.kind == TradeKind::Block;
    let side = |account: AccountId, bank: u16| match account == firm || is_agreed {
        true => (account.0.into(), bank.into()),
        false => (0, 0),
    };
    let (buyer_account, buyer_bank) = side(trade.buyer, trade.buyer_bank.0);
    let (seller_account, seller_bank) = side(trade.seller, trade.seller_bank.0);
    proto::Trade {
        trade_number: trade.number.0,
        kind: encode::trade_kind(trade.kind).into(),
        instrument: trade.instrument.to_string(),
        buyer_account,
        seller_account,
        buyer_bank,
        seller_bank,
        quantity_tco2e: trade.quantity.0,
        price_yuan: format_price(trade.price),
        traded_at_ms: trade.traded_at.0,
    }
}

fn status_for(firm: AccountId, record: &TradeRecord) -> (proto::TradeStatus, &'static str) {
    let (is_buyer, is_seller) = (record.trade.buyer == firm, record.trade.seller == firm);
    let cause = |held: HeldReason| match held {
        HeldReason::CashShort if is_buyer => held.reason().code(),
        HeldReason::GoodsShort | HeldReason::Pledged if is_seller => held.reason().code(),
        // This includes every freeze, because a trade's record does not say whose freeze it was.
        _ => UNDISCLOSED,
    };
    match record.status {
        TradeStatus::Accepted => (proto::TradeStatus::Accepted, ""),
        TradeStatus::Covered if is_buyer => (proto::TradeStatus::ReserveCovered, ""),
        // A seller must not learn that its buyer had to borrow from the reserve.
        TradeStatus::Covered | TradeStatus::Delivered => (proto::TradeStatus::Delivered, ""),
        TradeStatus::Held(held) => (proto::TradeStatus::Held, cause(held)),
        TradeStatus::Failed(held) => (proto::TradeStatus::Failed, cause(held)),
        TradeStatus::Voided => (proto::TradeStatus::Voided, ""),
    }
}

/// Shows a settlement day to a firm or a bank, without the figures of the market.
pub(in crate::services) fn day_for_participant(day: proto::Day) -> proto::Day {
    proto::Day {
        date: day.date,
        state: day.state,
        statements_issued: day.statements_issued,
        ..Default::default()
    }
}
