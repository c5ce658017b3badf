//! Formats the results of `query`: account overviews, statements, histories, lists of holders and
//! candlestick prices.

use registry_client::PeriodStatement;
use registry_client::proto::statement_entry::About;
use registry_client::proto::{
    AccountTrade, Balances, Candle, GetBalancesAtReply, GetOverviewReply, GoodsPot, Holder,
    InstrumentTotals, StatementEntry, TradeRecord, TradeStep,
};
use registry_presentation::language::{self, Language};
use registry_presentation::output::{Page, Record, grouped};
use registry_presentation::views::message::columns;
use registry_presentation::views::{event, event_chinese, stamp, word};
use serde_json::Value;

use crate::holder::account;
use crate::holder::view::with_standing;
use crate::settlement::day::view::STATUS;
use crate::{compliance, pledge, repo};

/// The columns that a list of holdings and their values keeps when the terminal is too narrow for
/// all columns.
const NARROW_HOLDING: [&str; 7] = [
    "instrument",
    "total_tco2e",
    "trading_tco2e",
    "pledged_tco2e",
    "frozen_tco2e",
    "close_yuan",
    "value_yuan",
];

/// The keys of a statement's opening and closing balances.
pub const STATEMENT_BALANCES: [[&str; 2]; 2] =
    [["opening_holdings", "opening_cash"], ["closing_holdings", "closing_cash"]];

pub(crate) fn overview(reply: &GetOverviewReply, sees: Visibility) -> Page {
    let found = reply.account.clone().unwrap_or_default();
    let holdings = found.holdings.iter().map(|holding| {
        let value = reply.values.iter().find(|value| value.instrument == holding.instrument);
        let value = value.cloned().unwrap_or_default();
        account::view::holding(holding)
            .with("close_yuan", value.close_yuan)
            .with("close_date", value.close_date)
            .with("value_yuan", value.value_yuan)
            .narrowed_to(&NARROW_HOLDING)
    });
    let claims = reply.claims.iter().map(|claim| columns(claim, &["bank_id", "claim_yuan"]));
    let withdrawals = reply.withdrawals.iter().map(|open| {
        let record = columns(open, &["withdrawal_id", "bank_id", "amount_yuan", "requested_at_ms"]);
        crate::cash::view::mark_reopened(
            record,
            reply.reopened_withdrawal_ids.contains(&open.withdrawal_id),
        )
    });
    let objections = reply.objections.iter().map(|open| columns(open, &["date", "text"]));
    let pledges = reply
        .pledges
        .iter()
        .filter_map(|open| Some(pledge::view::pledge(open.pledge.as_ref()?, open.value.as_ref())));
    let proposals = reply
        .proposals
        .iter()
        .map(|open| columns(open, &["proposal_id", "maker", "expires_at_ms", "content_sha256"]));
    let page = Page::default().one(account::view::account(&found));
    let page = match sees.account {
        true => page.many("holdings", holdings.collect()),
        false => page,
    };
    let page = page.list("cash", &found.cash, account::view::cash);
    let mut sums = Record::default();
    if sees.account {
        sums = sums
            .with("total_value_yuan", reply.total_value_yuan.as_str())
            .with("held_trade_count", reply.held_trade_count);
    }
    if sees.proposals {
        sums = sums.with("proposals_cut", reply.proposals_cut);
    }
    let sums = sums.with("pledges_cut", reply.pledges_cut);
    let page = page.one(sums).many("claims", claims.collect());
    let page = match sees.account {
        true => with_standing(page, &found)
            .list("held_trades", &reply.held_trades, dated_trade)
            .many("objections", objections.collect())
            .list("freezes", &reply.freezes, pledge::view::freeze)
            .list("obligations", &reply.obligations, compliance::view::obligation)
            .list("surrenders", &reply.surrenders, compliance::view::surrender)
            .list("repos", &reply.repos, repo::view::repo)
            .one(Record::default().with("fees_owed_yuan", reply.fees_owed_yuan.as_str()))
            .list("tonnes_owed", &reply.tonnes_owed, |owed| {
                columns(owed, &["instrument", "owed_tco2e"])
            })
            .list("locked_proceeds", &reply.locked_proceeds, |locked| {
                columns(locked, &["instrument", "bank_id", "amount_yuan", "repay_by_date"])
            })
            .list("pending_recalls", &reply.pending_recalls, |pending| {
                columns(pending, &["instrument", "quantity_tco2e"])
            })
            .list("reservations", &reply.reservations, crate::pre_trade::view::reservation),
        false => page,
    };
    let page = page.many("withdrawals", withdrawals.collect()).many("pledges", pledges.collect());
    let page = match sees.proposals {
        true => page.many("proposals", proposals.collect()),
        false => page,
    };
    let page = if reply.pledges.is_empty() { page } else { page.with_notice(pledge::view::NOTICE) };
    page.stamp(stamp(reply.stamp))
}

/// The parts of an account that the caller may see. Other parts are omitted, because an empty list
/// would wrongly suggest that nothing exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Visibility {
    /// Whether the caller sees the whole account, and not only one bank's part.
    account: bool,
    /// Whether the caller sees the proposals that await a checker.
    proposals: bool,
}

impl Visibility {
    /// Returns the parts of an account that a node shows to this role. If `bank` is not 0, only the
    /// part of the account that concerns that bank is shown.
    pub(crate) fn of(role: &str, bank: u32) -> Self {
        Self {
            account: bank == 0 && role != "bank",
            proposals: matches!(role, "registry" | "auditor"),
        }
    }
}

fn dated_trade(trade: &AccountTrade) -> Record {
    let record = trade.record.clone().unwrap_or_default();
    let dated = Record::default().with("date", trade.date.as_str()).and(trade_record(&record));
    dated.narrowed_to(&[
        "date",
        "trade_number",
        "buyer_account",
        "seller_account",
        "quantity_tco2e",
        "price_yuan",
        "status",
        "reason",
    ])
}

fn trade_record(record: &TradeRecord) -> Record {
    let trade = columns(
        &record.trade.clone().unwrap_or_default(),
        &[
            "trade_number",
            "instrument",
            "buyer_account",
            "seller_account",
            "quantity_tco2e",
            "price_yuan",
        ],
    );
    Record::default()
        .with("sequence", record.sequence)
        .and(trade)
        .with_state("status", record.status().as_str_name(), STATUS)
        .with("reason", record.reason.as_str())
}

pub(crate) fn statement(found: &PeriodStatement, sees: Visibility) -> Page {
    let page = Page::default().one(
        Record::default()
            .with("account_id", found.account_id)
            .with("after_event", found.after_event)
            .with("through_event", found.through_event),
    );
    let [opening, closing] = STATEMENT_BALANCES;
    let page = balances(page, &found.opening, sees, opening);
    let page = page.list("entries", &found.entries, entry);
    balances(page, &found.closing, sees, closing).stamp(stamp(Some(found.stamp)))
}

fn balances(
    page: Page,
    found: &Balances,
    sees: Visibility,
    [goods, money]: [&'static str; 2],
) -> Page {
    let page = match sees.account {
        true => page.list(goods, &found.holdings, account::view::holding),
        false => page,
    };
    page.list(money, &found.cash, account::view::cash)
}

fn entry(entry: &StatementEntry) -> Record {
    let (kind, content) = match &entry.about {
        Some(About::Details(details)) => event::what(details),
        Some(About::Trade(trade)) => ("trade".to_owned(), dated_trade(trade).into_json()),
        Some(About::Amended(amended)) => {
            let number = amended.before.as_ref().or(amended.after.as_ref());
            let content = Record::default()
                .with("date", amended.date.as_str())
                .with("trade_number", number.map_or(0, |trade| trade.trade_number))
                .with("voided", amended.after.is_none())
                .with("reason", amended.reason.as_str());
            ("trade_amended".to_owned(), content.into_json())
        }
        Some(About::OpenedDay(day)) => {
            ("day_opened".to_owned(), Record::default().with("date", day.date.as_str()).into_json())
        }
        None => ("trade".to_owned(), Default::default()),
    };
    let note = content.get("status").or(content.get("document")).cloned().unwrap_or(Value::Null);
    let moved = |amount: fn(&str) -> String| {
        let lines = entry.postings.iter().map(|posting| event::posting_line(posting, amount));
        lines.collect::<Vec<String>>().join("; ")
    };
    let movements = match language::chosen() {
        Language::En => moved(grouped),
        Language::Zh => {
            let lines = entry.postings.iter().map(|of| event_chinese::posting(of, false));
            lines.collect::<Vec<String>>().join("；")
        }
    };
    let record = columns(entry, &["event", "ledger_time_ms"])
        .with_field_name("kind", &kind)
        .with("settlement_day", content.get("date").cloned().unwrap_or(Value::Null))
        .with("trade_number", content.get("trade_number").cloned().unwrap_or(Value::Null));
    let record = match translated_status(entry) {
        Some(words) => record.with_words("note", note, words),
        None => record.with("note", note),
    };
    record
        .with_words("moved", moved(str::to_owned), movements)
        .with_detail("sequence", entry.sequence)
        .with_detail("log_index", entry.log_index)
        .with_detail("actor", entry.actor.as_str())
        .with_detail("content", Value::Object(content))
        .with_detail("postings", entry.postings.iter().map(event::posting).collect::<Vec<_>>())
        .narrowed_to(&["ledger_time_ms", "kind", "trade_number", "moved"])
}

/// Returns the status of an entry's trade or event in the user's language, if it has one.
fn translated_status(entry: &StatementEntry) -> Option<String> {
    match entry.about.as_ref()? {
        About::Trade(trade) => Some(dated_trade(trade).words("status")),
        About::Details(event) => {
            Some(event_chinese::content(event).get("status")?.as_str()?.into())
        }
        About::Amended(_) | About::OpenedDay(_) => None,
    }
}

pub(crate) fn balances_at(reply: &GetBalancesAtReply, sees: Visibility) -> Page {
    let found = reply.balances.clone().unwrap_or_default();
    let page = Page::default()
        .one(columns(reply, &["account_id", "event", "log_index", "ledger_time_ms"]));
    balances(page, &found, sees, ["holdings", "cash"]).stamp(stamp(reply.stamp))
}

pub(crate) fn step(step: &TradeStep) -> Record {
    let record = step.record.clone().unwrap_or_default();
    columns(step, &["event", "log_index", "ledger_time_ms", "actor"])
        .and(trade_record(&record))
        .narrowed_to(&["ledger_time_ms", "quantity_tco2e", "price_yuan", "status", "reason"])
}

pub(crate) fn holder(holder: &Holder) -> Record {
    let holding = holder.holding.clone().unwrap_or_default();
    Record::default().with("account_id", holder.account_id).and(account::view::holding(&holding))
}

pub(crate) fn totals(totals: &InstrumentTotals) -> Record {
    let positions = totals.positions.clone().unwrap_or_default();
    let pots = totals
        .pots
        .iter()
        .map(|pot| (word(GoodsPot::as_str_name(&pot.pot()), "GOODS_POT_"), pot.quantity_tco2e));
    let (pots, _) = account::view::pairs("pot", "quantity_tco2e", pots);
    let titled = totals.pots.iter().map(|pot| {
        let state = Record::default().with_state("pot", pot.pot().as_str_name(), "GOODS_POT_");
        (state.words("pot"), pot.quantity_tco2e)
    });
    let (_, pots_words) = account::view::pairs("pot", "quantity_tco2e", titled);
    account::view::holding(&positions)
        .with("issued_tco2e", totals.issued_tco2e.to_string())
        .with_words("pots_tco2e", pots, pots_words)
        .with("as_of_cut_off", totals.as_of_cut_off)
        .with("last_close_yuan", totals.last_close_yuan.as_str())
        .with("last_close_date", totals.last_close_date.as_str())
        .narrowed_to(&[
            "instrument",
            "total_tco2e",
            "trading_tco2e",
            "issued_tco2e",
            "last_close_yuan",
            "last_close_date",
        ])
}

pub(crate) fn candle(candle: &Candle) -> Record {
    columns(
        candle,
        &[
            "date",
            "open_yuan",
            "high_yuan",
            "low_yuan",
            "close_yuan",
            "vwap_yuan",
            "volume_tco2e",
            "turnover_yuan",
        ],
    )
    .compared_with("open_yuan", &["high_yuan", "low_yuan", "close_yuan"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_shown_to_the_caller_is_left_out() {
        let shown =
            |role, bank| overview(&GetOverviewReply::default(), Visibility::of(role, bank)).json();
        let (all, firm, bank) = (shown("registry", 0), shown("firm", 0), shown("bank", 102));
        for section in ["holdings", "held_trades", "objections", "freezes", "total_value_yuan"] {
            assert!(all.get(section).is_some() && firm.get(section).is_some(), "{section}");
            assert!(bank.get(section).is_none(), "{section}");
        }
        for section in ["cash", "claims", "withdrawals", "pledges"] {
            assert!(bank.get(section).is_some(), "{section}");
        }
        assert!(all.get("proposals").is_some() && firm.get("proposals").is_none());
    }

    #[test]
    fn a_chinese_statement_has_no_english_and_the_same_json() {
        use registry_client::proto::{GoodsPosting, PositionPart, Posting, TradeStatus, posting};
        let record = TradeRecord { status: TradeStatus::Delivered.into(), ..Default::default() };
        let trade = AccountTrade { record: Some(record), ..Default::default() };
        let goods = GoodsPosting {
            account_id: 1,
            instrument: "CEA-2020".to_owned(),
            position: PositionPart::Trading.into(),
            quantity_tco2e: -2_400,
        };
        let postings = vec![Posting { line: Some(posting::Line::Goods(goods)) }];
        let sale =
            StatementEntry { about: Some(About::Trade(trade)), postings, ..Default::default() };
        let english = entry(&sale).into_json();
        language::reading(Language::Zh, || {
            let shown = ["kind", "note", "moved"].map(|key| entry(&sale).words(key));
            assert_eq!(shown, ["成交", "已交收", "CEA-2020 交易可用 -2,400 吨"]);
            assert_eq!(entry(&sale).into_json(), english);
        });
    }

    #[test]
    fn a_statement_of_a_trade_has_its_settlement_day() {
        let trade = AccountTrade { date: "2021-12-16".to_owned(), ..Default::default() };
        let of_trade = StatementEntry { about: Some(About::Trade(trade)), ..Default::default() };
        assert_eq!(entry(&of_trade).into_json()["settlement_day"], "2021-12-16");
    }
}
