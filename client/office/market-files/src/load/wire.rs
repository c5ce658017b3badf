//! Converts sample trades to the messages that the exchange sends.

use registry_client::amount::format_fen;
use registry_client::proto::{Trade, TradeKind};
use registry_client::workflow::WorkflowError;
use registry_wording::text;

use super::AccountNumbers;
use crate::sample::{DayTrade, Method};

/// Replaces the file's account numbers in trades with the registry's numbers.
///
/// # Errors
/// Fails if a trade uses an account that is not in `accounts`.
pub fn renumber_day(
    trades: &[DayTrade],
    accounts: &AccountNumbers,
) -> Result<Vec<DayTrade>, WorkflowError> {
    let assigned = |trade: &DayTrade, account_id: u64| {
        accounts.assigned(account_id).ok_or_else(|| {
            WorkflowError::Plan(text!(
                "trade {}: account {account_id} is not in the population file",
                trade.trade_number
            ))
        })
    };
    trades
        .iter()
        .map(|trade| {
            Ok(DayTrade {
                buyer_account: assigned(trade, trade.buyer_account)?,
                seller_account: assigned(trade, trade.seller_account)?,
                ..trade.clone()
            })
        })
        .collect()
}

/// Converts a file's trades to wire messages with the registry's account numbers.
///
/// # Errors
/// Same as [`renumber_day`].
pub fn wire_day_trades(
    trades: &[DayTrade],
    accounts: &AccountNumbers,
) -> Result<Vec<Trade>, WorkflowError> {
    Ok(renumber_day(trades, accounts)?.iter().map(wire_day_trade).collect())
}

/// Converts one trade to its wire message. Its account numbers must already be the registry's.
#[must_use]
pub fn wire_day_trade(trade: &DayTrade) -> Trade {
    Trade {
        trade_number: trade.trade_number,
        kind: match trade.kind {
            Method::Listed => TradeKind::Listed,
            Method::Block => TradeKind::Block,
            Method::Auction => TradeKind::Auction,
        }
        .into(),
        instrument: trade.instrument.clone(),
        buyer_account: trade.buyer_account,
        seller_account: trade.seller_account,
        buyer_bank: trade.buyer_bank,
        seller_bank: trade.seller_bank,
        quantity_tco2e: trade.quantity_tco2e,
        price_yuan: format_fen(trade.price_fen),
        traded_at_ms: trade.traded_at_ms,
    }
}
