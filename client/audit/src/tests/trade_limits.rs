//! Trades keep to the prices, sizes and hours of their day.

use ParameterName::*;

use super::super::*;
use crate::tests::fixture::*;

/// The day is open; the previous close is 43.06.
fn opened(version: u32, rows: &[Change]) -> Vec<Step> {
    let open = (EventKind::DayOpened { date: date(DAY), topup_window_ms: 1 }, vec![]);
    after_changes(life_before("DayOpened", version), &[rows, &[open]].concat())
}

fn naming(steps: Vec<Step>, what: EventKind, trades: &[TradeLine]) -> Vec<Step> {
    let mut steps = after(steps, &[officer((what, vec![]))]);
    steps.last_mut().expect("an event").trades = trades.to_vec();
    steps
}

fn streamed(steps: Vec<Step>, trades: &[TradeLine]) -> Vec<Step> {
    let trades: Vec<_> =
        (1..).zip(trades).map(|(number, of)| TradeLine { number, ..*of }).collect();
    let (count, trades_sha256) = (trades.len() as u64, trades_sha256(DAY, &trades));
    let what =
        EventKind::TradesAccepted { date: date(DAY), chunk: 1, first: 1, count, trades_sha256 };
    naming(steps, what, &trades)
}

fn listed(tonnes: i64, price_fen: i64) -> TradeLine {
    TradeLine { tonnes, price_fen, ..trade(1, BUYER) }
}

fn block(tonnes: i64, price_fen: i64) -> TradeLine {
    TradeLine { way: TradeWay::Block, ..listed(tonnes, price_fen) }
}

fn at(since_midnight_ms: i64, trade: TradeLine) -> TradeLine {
    TradeLine { traded_at_ms: date(DAY).midnight_ms() + since_midnight_ms, ..trade }
}

fn assert_judged(rows: &[Change], right: &[TradeLine], wrong: &[(TradeLine, &str)]) {
    audit(&streamed(opened(7, rows), right)).expect("all are within the limits");
    for (trade, what) in wrong {
        let trades = [right, &[*trade]].concat();
        caught(&format!("{trade:?}"), &streamed(opened(7, rows), &trades), what);
    }
}

#[test]
fn without_rows_the_defaults_bind() {
    let right = [
        at(0, listed(1, 3_875)),
        at(24 * HOUR_MS - 1, listed(99_999, 4_737)),
        block(100_000, 3_014),
        block(100_000, 5_598),
    ];
    let wrong = [
        (listed(1, 3_874), "price of listed trade 5: expected 3875 to 4737"),
        (listed(1, 4_738), "price of listed"),
        (block(100_000, 3_013), "price of block"),
        (block(100_000, 5_599), "price of block"),
        (listed(100_000, 4_306), "quantity of listed"),
        (block(99_999, 4_306), "quantity of block"),
        (at(-1, listed(1, 4_306)), "time of listed"),
        (at(24 * HOUR_MS, listed(1, 4_306)), "time of listed"),
    ];
    assert_judged(&[], &right, &wrong);
    audit(&streamed(opened(6, &[]), &[wrong[0].0])).expect("not looked at under earlier rules");
}

#[test]
fn rows_bind_from_their_trade_date_on() {
    let rows = [
        // 32.295 and 53.825 are rounded up.
        set(1, ListedBand, "CEA-2020", "25", DAY),
        set(2, BlockBand, "", "1", DAY),
        set(3, BlockThreshold, "", "50", DAY),
        set(4, ListedHours, "", "09:00-11:00,13:00-15:00", DAY),
        set(5, BlockHours, "", "10:00-10:30", DAY),
        set(6, BlockThreshold, "", "5", DAY + 1),
    ];
    let small = listed(49, 4_306);
    let right = [
        listed(49, 3_230),
        listed(49, 5_383),
        block(50, 4_349),
        at(11 * HOUR_MS + 999, small),
        at(13 * HOUR_MS, small),
    ];
    let wrong = [
        (listed(49, 3_229), "expected 3230 to 5383"),
        (block(50, 4_350), "price of block"),
        (listed(50, 4_306), "quantity of listed"),
        (at(11 * HOUR_MS + 1_000, small), "time of listed"),
        (at(13 * HOUR_MS - 1, small), "time of listed"),
        (at(14 * HOUR_MS, block(50, 4_306)), "time of block"),
    ];
    assert_judged(&rows, &right, &wrong);
}

#[test]
fn single_and_amended_trades_are_bound_too() {
    let settled = |trade: TradeLine| {
        let trades_sha256 = trades_sha256(DAY, &[trade]);
        let what = EventKind::TradesSettled { date: date(DAY), first: 1, count: 1, trades_sha256 };
        naming(opened(7, &[]), what, &[trade])
    };
    let amended = |to| {
        let (before, reason) = (trade(1, BUYER), "price".to_owned());
        let what = EventKind::TradeAmended { date: date(DAY), before, after: Some(to), reason };
        naming(life_before("TradeAmended", 7), what, &[])
    };
    for story in [&settled as &dyn Fn(TradeLine) -> Vec<Step>, &amended] {
        audit(&story(listed(100, 4_737))).expect("at the limit");
        caught("over it", &story(listed(100, 4_738)), "price of listed trade 1");
    }
}
