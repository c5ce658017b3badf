//! The settlement day, its trades and its clearing.

use registry_client::proto::{
    BankClearing, ClearingReply, Day, DayReply, StatementLine, Trade, TradeRecord, TradeResult,
    TradeStatus,
};
use registry_client::workflow::HeldTrade;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::message::columns;
use registry_presentation::views::{stamp, word};
use registry_presentation::{say, sentence};

/// The fields of a settlement day that a node sends as 0 if the caller may not see market figures.
/// In that case `amount_yuan` is empty too.
const FIGURES: [&str; 8] = [
    "trade_count",
    "delivered_count",
    "held_count",
    "failed_count",
    "chunk_count",
    "quantity_tco2e",
    "topup_deadline_ms",
    "open_objections",
];

pub(crate) fn day(day: &Day) -> Record {
    let mut record = columns(
        day,
        &[
            "date",
            "state",
            "trade_count",
            "delivered_count",
            "held_count",
            "failed_count",
            "chunk_count",
            "quantity_tco2e",
            "amount_yuan",
            "clearing_sha256",
            "topup_deadline_ms",
            "open_objections",
            "statements_issued",
            "dispute_reason",
        ],
    );
    if day.amount_yuan.is_empty() {
        record = record.hiding(&FIGURES);
    }
    if day.suspended_from != 0 {
        record =
            record.with_state("suspended_from", day.suspended_from().as_str_name(), "DAY_STATE_");
    }
    record
}

/// The columns that a list of days shows without `--wide`.
const NARROW_DAY: [&str; 8] = [
    "date",
    "state",
    "trade_count",
    "delivered_count",
    "held_count",
    "failed_count",
    "amount_yuan",
    "topup_deadline_ms",
];

/// Returns a settlement day's list row. If the caller may not see market figures, those columns are
/// omitted instead of showing zeros.
pub(crate) fn line(found: &Day) -> Record {
    match found.amount_yuan.is_empty() {
        true => columns(found, &["date", "state", "statements_issued"]),
        false => day(found).narrowed_to(&NARROW_DAY),
    }
}

/// Builds the result that most `day` subcommands print: the settlement day, and the response's
/// metadata.
pub(crate) fn day_page(reply: &DayReply) -> Page {
    let page = Page::default();
    let page = match &reply.day {
        Some(found) => page.one(day(found)),
        None => page,
    };
    page.stamp(stamp(reply.stamp))
}

pub(crate) fn clearing_page(reply: &ClearingReply) -> Page {
    Page::default()
        .one(columns(reply, &["date", "clearing_sha256", "reconciliation_yuan"]))
        .list("banks", &reply.banks, bank)
        .stamp(stamp(reply.stamp))
}

pub(crate) fn bank(bank: &BankClearing) -> Record {
    columns(bank, &["bank_id", "receives_yuan", "pays_yuan", "net_yuan"])
}

/// The columns that a list of trades keeps when the terminal is too narrow for all columns.
const NARROW: [&str; 8] = [
    "trade_number",
    "instrument",
    "buyer_account",
    "seller_account",
    "quantity_tco2e",
    "price_yuan",
    "status",
    "reason",
];

pub(crate) fn trade(trade: &Trade) -> Record {
    columns(
        trade,
        &[
            "trade_number",
            "kind",
            "instrument",
            "buyer_account",
            "seller_account",
            "buyer_bank",
            "seller_bank",
            "quantity_tco2e",
            "price_yuan",
            "traded_at_ms",
        ],
    )
}

pub(crate) fn trade_record(record: &TradeRecord) -> Record {
    Record::default()
        .with("sequence", record.sequence)
        .and(trade(&record.trade.clone().unwrap_or_default()))
        .and(status(record.status(), record.reversal_event))
        .with("reason", record.reason.as_str())
        .narrowed_to(&NARROW)
}

/// Formats a trade's status. People see a reversal instead, with the number of its event.
fn status(status: TradeStatus, event: u64) -> Record {
    let name = status.as_str_name();
    let record = match event {
        0 => Record::default().with_state("status", name, STATUS),
        _ => Record::default().with_words("status", word(name, STATUS), say!("reversed ({event})")),
    };
    record.with_detail("reversal_event", event)
}

pub(crate) fn statement_line(line: &StatementLine) -> Record {
    trade(&line.trade.clone().unwrap_or_default())
        .with("amount_yuan", line.amount_yuan.as_str())
        .and(status(line.status(), line.reversal_event))
        .with("reason", line.reason.as_str())
        .narrowed_to(&[
            "trade_number",
            "instrument",
            "buyer_account",
            "seller_account",
            "quantity_tco2e",
            "price_yuan",
            "amount_yuan",
            "status",
            "reason",
        ])
}

pub(crate) fn correction(of: &registry_client::proto::CorrectedTrade) -> Record {
    trade(&of.trade.clone().unwrap_or_default())
        .with("event", of.event)
        .with("reversed", of.is_reversed)
}

pub(crate) fn held(held: &HeldTrade) -> Record {
    trade(&held.trade).with("reason", held.reason.as_str()).narrowed_to(&NARROW)
}

/// Returns the sentence that reports trades that were held during delivery.
pub(crate) fn held_back(trades: usize, date: &str) -> String {
    sentence!(
        "trades held, with nothing moved: {trades}. `day held --date {date}` says why; after a \
         top-up, retry them with `day retry-held`"
    )
}

pub(crate) fn result(result: &TradeResult) -> Record {
    columns(result, &["trade_number", "status", "reason"])
}

/// The prefix of the wire names of trade states.
pub(crate) const STATUS: &str = "TRADE_STATUS_";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_firm_that_objects_is_not_told_of_a_day_without_trades() {
        let mut found = Day { date: "2021-12-16".to_owned(), ..Default::default() };
        assert!(day(&found).into_json()["trade_count"].is_null());
        found.amount_yuan = "0.00".to_owned();
        assert_eq!(day(&found).into_json()["trade_count"], 0);
    }
}
