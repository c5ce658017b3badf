use registry_client::proto::statement_entry::About;
use registry_client::proto::{
    AccountTrade, CashBalance, CashPosting, Event, FeeCharged, GoodsPosting, Holding, HoldingMoved,
    StatementEntry, Trade, TradeRecord, TradeStatus, event,
};
use registry_presentation::language::{self, Language};
use registry_tables::{Column, Holds};

use super::*;

/// 2021-12-16 07:30 in Beijing, which is still the previous day in UTC.
const MORNING_MS: i64 = 1_639_611_000_000;

fn goods(position: PositionPart, quantity_tco2e: i64) -> Line {
    let (instrument, position) = ("CEA-2020".to_owned(), position.into());
    Line::Goods(GoodsPosting { account_id: 1, instrument, position, quantity_tco2e })
}

fn cash(yuan: &str) -> Line {
    let (part, amount_yuan) = (CashPart::Available.into(), yuan.to_owned());
    Line::Cash(CashPosting { account_id: 1, bank_id: 102, part, amount_yuan })
}

fn entry(about: About, lines: Vec<Line>) -> StatementEntry {
    let postings = lines.into_iter().map(|line| Posting { line: Some(line) }).collect();
    StatementEntry {
        ledger_time_ms: MORNING_MS,
        postings,
        about: Some(about),
        ..Default::default()
    }
}

fn sale(status: TradeStatus) -> About {
    let trade = Trade {
        trade_number: 7,
        instrument: "CEA-2020".to_owned(),
        seller_account: 1,
        quantity_tco2e: 1_000,
        price_yuan: "43.65".to_owned(),
        ..Default::default()
    };
    let record = TradeRecord { trade: Some(trade), status: status.into(), ..Default::default() };
    About::Trade(AccountTrade { date: "2021-12-15".to_owned(), record: Some(record) })
}

fn held(registered_tco2e: i64, trading_tco2e: i64) -> Vec<Holding> {
    let instrument = "CEA-2020".to_owned();
    vec![Holding { instrument, registered_tco2e, trading_tco2e, ..Default::default() }]
}

/// A sale is held, the seller moves allowances, the sale is delivered, and a fee is charged.
fn found() -> PeriodStatement {
    let details = |what| About::Details(Event { what: Some(what), ..Default::default() });
    let fee = event::What::FeeCharged(FeeCharged { document: "=1+1".to_owned() });
    let moved = vec![goods(PositionPart::Registered, -1_200), goods(PositionPart::Trading, 1_200)];
    let (available_yuan, pending_out_yuan) = ("43649.50".to_owned(), "0.00".to_owned());
    let money = CashBalance { bank_id: 102, available_yuan, pending_out_yuan };
    PeriodStatement {
        account_id: 1,
        opening: Balances { holdings: held(5_000, 0), cash: vec![] },
        entries: vec![
            entry(sale(TradeStatus::Held), vec![]),
            entry(details(event::What::HoldingMoved(HoldingMoved {})), moved),
            entry(
                sale(TradeStatus::Delivered),
                vec![goods(PositionPart::Trading, -1_000), cash("43650.00")],
            ),
            entry(details(fee), vec![cash("-0.50")]),
        ],
        closing: Balances { holdings: held(3_800, 200), cash: vec![money] },
        ..Default::default()
    }
}

/// Returns each section's heading and rows, without their times.
fn lines() -> Vec<String> {
    let mut lines = Vec::new();
    for (asset, section) in sections(&found()).expect("sections") {
        lines.push(asset.heading());
        lines.extend(section.rows(&asset).iter().map(|row| {
            let record = row.record(&asset);
            ["description", "in", "out", "balance"].map(|key| record.words(key)).join("|")
        }));
    }
    lines
}

#[test]
fn each_asset_has_a_running_balance_between_its_opening_and_closing_balances() {
    let expected = [
        "allowances CEA-2020, in tonnes",
        "opening balance (registered 5,000)|||5,000",
        "sale of 1,000 t CEA-2020 at 43.65 yuan (trade no. 7 of 2021-12-15, held)|||5,000",
        "moved between positions: registered -1,200, trading +1,200|||5,000",
        "sale of 1,000 t CEA-2020 at 43.65 yuan (trade no. 7 of 2021-12-15)||1,000|4,000",
        "closing balance (registered 3,800, trading 200)|||4,000",
        "money at bank 102, in yuan",
        "opening balance|||0.00",
        "sale of 1,000 t CEA-2020 at 43.65 yuan (trade no. 7 of 2021-12-15)|43,650.00||43,650.00",
        "fee charged (document =1+1)||0.50|43,649.50",
        "closing balance (available 43,649.50)|||43,649.50",
    ];
    assert_eq!(lines(), expected);
    let (asset, section) = sections(&found()).expect("sections").pop_first().expect("a section");
    assert_eq!(section.rows(&asset)[1].record(&asset).words("booked_at_ms"), "2021-12-16");
}

#[test]
fn a_chinese_statement_has_no_english() {
    let lines = language::reading(Language::Zh, lines);
    assert!(!lines.concat().contains(|c: char| c.is_ascii_lowercase()), "{lines:#?}");
    assert_eq!(lines[3], "持仓划转：登记可用 -1,200，交易可用 +1,200|||5,000");
}

#[test]
fn a_workbook_has_beijing_times_and_plain_amounts_under_translated_titles() {
    const COLUMNS: &[Column] = &[
        Column::optional("记账时间", &[], Holds::Moment),
        Column::needed("说明", &[], Holds::Name),
        Column::optional("减少", &[], Holds::Yuan),
        Column::needed("余额", &[], Holds::Yuan),
    ];
    let mut found = found();
    (found.opening.holdings, found.closing.holdings) = (vec![], vec![]);
    found.opening.cash = found.closing.cash.clone();
    found.entries.drain(..3);
    let heading = Record::default().with("name", "=1+1");
    let book = language::reading(Language::Zh, || workbook(&found, &heading)).expect("a workbook");
    let mut rows = Vec::new();
    let read = registry_tables::read(&*book, COLUMNS, |row| {
        rows.push(COLUMNS.iter().map(|column| row.text(column.name)).collect::<Vec<_>>().join("|"));
        Ok(())
    });
    assert_eq!(rows[1], "2021-12-16T07:30:00.000+08:00|已收手续费（文件依据 =1+1）|0.5|43649");
    // The summary has amounts too, so the workbook cannot be mistaken for a file to import.
    assert_eq!(read.expect_err("a summary").place.sheet.as_deref(), Some("余额汇总"));
}
