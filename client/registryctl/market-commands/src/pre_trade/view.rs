//! Formats pre-trade data: the day's limits, and what accounts may sell and spend.

use registry_client::proto::{
    InstrumentLimits, PreTradeAccount, PreTradeMarket, Reservation, SellableAllowances,
    SpendableMoney,
};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::message::columns;

pub(crate) fn page(market: &PreTradeMarket, accounts: &[PreTradeAccount]) -> Page {
    let limited: Vec<_> = accounts.iter().filter(|it| is_limited(it)).cloned().collect();
    let (mut sales, mut purchases) = (Vec::new(), Vec::new());
    for account in accounts {
        sales.extend(account.allowances.iter().map(|line| (account.account_id, line.clone())));
        purchases.extend(account.money.iter().map(|line| (account.account_id, line.clone())));
    }
    Page::default()
        .one(columns(market, &["date", "state", "trading_fee_percent"]))
        .list("instruments", &market.instruments, limits)
        .list("allowances", &sales, allowances)
        .list("money", &purchases, money)
        .list("restrictions", &limited, restrictions)
}

fn is_limited(account: &PreTradeAccount) -> bool {
    account.frozen || account.restricted || account.closed || account.sells_only_by_auction
}

fn limits(limits: &InstrumentLimits) -> Record {
    columns(
        limits,
        &[
            "instrument",
            "previous_close_yuan",
            "listed_lower_limit_yuan",
            "listed_upper_limit_yuan",
            "block_lower_limit_yuan",
            "block_upper_limit_yuan",
            "block_threshold_tco2e",
        ],
    )
}

fn allowances((account, line): &(u64, SellableAllowances)) -> Record {
    let figures =
        columns(line, &["instrument", "tradable_tco2e", "reserved_tco2e", "sellable_tco2e"]);
    Record::default().with("account_id", *account).and(figures)
}

fn money((account, line): &(u64, SpendableMoney)) -> Record {
    let figures = columns(
        line,
        &["bank_id", "available_yuan", "reserved_yuan", "spendable_yuan", "expected_proceeds_yuan"],
    );
    Record::default().with("account_id", *account).and(figures)
}

fn restrictions(account: &PreTradeAccount) -> Record {
    columns(account, &["account_id", "frozen", "restricted", "closed", "sells_only_by_auction"])
}

/// Formats reserved allowances or money. The fields of the other asset stay empty.
pub(crate) fn reservation(of: &Reservation) -> Record {
    let is_money = of.bank_id != 0;
    Record::default()
        .with("instrument", (!is_money).then_some(of.instrument.as_str()))
        .with("quantity_tco2e", (!is_money).then(|| of.quantity_tco2e.to_string()))
        .with("bank_id", is_money.then_some(of.bank_id))
        .with("amount_yuan", is_money.then_some(of.amount_yuan.as_str()))
}

pub(super) fn order(of: &Reservation) -> Record {
    Record::default().with("order_id", of.order_id.as_str()).and(reservation(of))
}
