//! Converts pre-trade figures to proto messages.

use registry_ledger::{Asset, InstrumentLimits, PreTradeAccount, PreTradeMarket, Price};
use registry_proto::registry as proto;

use crate::services::encode::day_state;
use crate::services::encode::wire_field::OnWire as _;

pub(super) fn market(market: &PreTradeMarket) -> proto::PreTradeMarket {
    let basis_points = market.trading_fee.0;
    proto::PreTradeMarket {
        date: market.day.map(|(date, _)| date).on_wire(),
        state: market.day.map_or(proto::DayState::Unspecified, |(_, it)| day_state(it)).into(),
        trading_fee_percent: format!("{}.{:02}", basis_points / 100, basis_points % 100),
        instruments: market.instruments.iter().map(limits).collect(),
    }
}

fn limits(limits: &InstrumentLimits) -> proto::InstrumentLimits {
    let band = |band: Option<(Price, Price)>| -> (String, String) {
        band.map(|(lower, upper)| (lower.on_wire(), upper.on_wire())).unwrap_or_default()
    };
    let (listed_lower_limit_yuan, listed_upper_limit_yuan) = band(limits.prices.listed);
    let (block_lower_limit_yuan, block_upper_limit_yuan) = band(limits.prices.block);
    proto::InstrumentLimits {
        instrument: limits.instrument.on_wire(),
        previous_close_yuan: limits.previous_close.on_wire(),
        listed_lower_limit_yuan,
        listed_upper_limit_yuan,
        block_lower_limit_yuan,
        block_upper_limit_yuan,
        block_threshold_tco2e: limits.block_threshold.0,
    }
}

pub(super) fn account(account: &PreTradeAccount) -> proto::PreTradeAccount {
    let allowances = account.allowances.iter().map(|line| proto::SellableAllowances {
        instrument: line.instrument.on_wire(),
        tradable_tco2e: line.tradable.0,
        reserved_tco2e: line.reserved.0,
        sellable_tco2e: line.sellable.0,
    });
    let money = account.money.iter().map(|line| proto::SpendableMoney {
        bank_id: line.bank.on_wire(),
        available_yuan: line.available.on_wire(),
        expected_proceeds_yuan: line.proceeds.on_wire(),
        reserved_yuan: line.reserved.on_wire(),
        spendable_yuan: line.spendable.on_wire(),
    });
    proto::PreTradeAccount {
        account_id: account.account.on_wire(),
        frozen: account.is_frozen,
        restricted: account.is_restricted,
        closed: account.is_closed,
        sells_only_by_auction: account.sells_only_by_auction,
        allowances: allowances.collect(),
        money: money.collect(),
    }
}

pub(in crate::services) fn reservation(asset: Asset) -> proto::Reservation {
    match asset {
        Asset::TradingAllowances(instrument, quantity) => proto::Reservation {
            instrument: instrument.on_wire(),
            quantity_tco2e: quantity.0,
            ..Default::default()
        },
        Asset::Money(bank, amount) => proto::Reservation {
            bank_id: bank.on_wire(),
            amount_yuan: amount.on_wire(),
            ..Default::default()
        },
    }
}
