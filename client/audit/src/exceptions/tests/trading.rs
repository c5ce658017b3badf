//! Settlement days, prices, and the size of the report.

use super::journal::*;
use crate::exceptions::report::LINES_PER_KIND_LIMIT;
use crate::exceptions::{Kind, Level, ReportState};
use crate::{EventKind as E, HolderKind, ParameterName, TradeLine, TradeStatus, TradeWay};

#[test]
fn a_trade_is_far_when_it_is_more_than_a_fifth_from_the_previous_close() {
    let trades = [(1, 6_399), (2, 6_400), (3, 9_600), (4, 9_601)]
        .map(|(number, price_fen)| trade(number, TradeWay::Block, 1, price_fen));
    let listed = Journal::new().open_day().accept(&trades).deliver(6_399, &[]).listed();
    assert_eq!(listed, ["trade_far_from_close 6399 fen 1 t", "trade_far_from_close 9601 fen 1 t"]);
}

#[test]
fn a_provincial_account_is_listed_when_it_sells_outside_an_auction() {
    let trades =
        [trade(1, TradeWay::Auction, 1, CLOSE_FEN), trade(2, TradeWay::Block, 2, CLOSE_FEN)];
    let mut journal = Journal::new();
    journal.open_account(1, HolderKind::Province).open_day().settle(&trades);
    assert_eq!(journal.listed(), ["province_sale 16000 fen 2 t"]);
    assert_eq!(journal.only(Kind::ProvinceSale).account, Some(1));
}

#[test]
fn a_failed_trade_is_the_basis_of_a_close_only_if_it_moved_the_close() {
    let failing = trade(1, TradeWay::Listed, 1, 7_200);
    let mut alone = Journal::new();
    alone.open_day().accept(&[failing]).deliver(7_200, &[1]).retry(1, TradeStatus::FailedForCash);
    let text = "the close is 72.00 yuan, but would be 80.00 yuan without failed trades";
    assert_eq!(alone.only(Kind::CloseOnFailedTrades).description, text);

    let mut among_others = Journal::new();
    among_others.open_day().accept(&[failing, trade(2, TradeWay::Listed, 999, 7_500)]);
    among_others.deliver(7_500, &[1]).retry(1, TradeStatus::FailedForCash);
    assert_eq!(among_others.listed(), ["failed_trade 7200 fen 1 t"]);
}

#[test]
fn weekends_holidays_and_closed_days_are_not_skipped_days() {
    let mut journal = Journal::new();
    journal.set(ParameterName::ClosedDays, Some(2026), "10-15");
    journal.add(OFFICER, E::HolidaysSet { dates: vec![date(20_261_016)] }).open_day();
    assert_eq!(journal.on(20_261_019).open_day().listed(), NOTHING);
    let line = journal.on(20_261_022).open_day().only(Kind::SkippedDay);
    assert!(line.description.ends_with("from 2026-10-20 on were skipped (2 in total)"), "{line:?}");
}

#[test]
fn a_top_up_window_above_the_default_is_listed() {
    let opened = E::DayOpened { date: date(WEDNESDAY), topup_window_ms: 7_200_001 };
    assert_eq!(Journal::new().add(OFFICER, opened).listed(), ["long_topup_window"]);
    assert_eq!(Journal::new().open_day().listed(), NOTHING);
}

fn day_of(count: u64, price_fen: i64) -> Journal {
    let trades: Vec<TradeLine> =
        (1..=count).map(|number| trade(number, TradeWay::Listed, 1, price_fen)).collect();
    let mut journal = Journal::new();
    journal.open_day().accept(&trades).deliver(CLOSE_FEN, &[]);
    journal
}

#[test]
fn the_state_does_not_grow_with_the_trades_of_an_open_day() {
    let size = |count| {
        let (_, state) = day_of(count, CLOSE_FEN).run(WEDNESDAY + 1, ReportState::default());
        state.to_bytes().len()
    };
    let (few, many) = (size(10), size(50_000));
    assert!(many < few + 32, "{few} bytes grew to {many}");
}

#[test]
fn lines_beyond_the_limit_are_summed_up_and_still_counted() {
    let report = day_of(LINES_PER_KIND_LIMIT + 3, 100).report(WEDNESDAY);
    let far: Vec<_> =
        report.lines.iter().filter(|line| line.kind == Kind::TradeFarFromClose).collect();
    assert_eq!(far.len() as u64, LINES_PER_KIND_LIMIT + 1);
    assert_eq!(report.count(Level::Value), LINES_PER_KIND_LIMIT + 3);
    let rest = far[far.len() - 1];
    assert_eq!((rest.fen, rest.tonnes), (Some(300), Some(3)));
    assert_eq!(rest.description, "this line sums up 3 further exceptions of this kind");
}
