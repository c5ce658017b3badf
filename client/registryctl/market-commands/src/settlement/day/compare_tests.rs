//! Files beside days that have something else.

use super::*;

fn trade(trade_number: u64) -> Trade {
    Trade {
        trade_number,
        kind: TradeKind::Listed.into(),
        instrument: "CEA-2020".to_owned(),
        buyer_account: 17,
        seller_account: 4,
        buyer_bank: 102,
        seller_bank: 308,
        quantity_tco2e: 500,
        price_yuan: "43.65".to_owned(),
        traded_at_ms: 1_639_618_200_000,
    }
}

fn trades(numbers: impl IntoIterator<Item = u64>) -> Vec<Trade> {
    numbers.into_iter().map(trade).collect()
}

fn compared(part: Part, file: &[Trade], day: &[(Trade, TradeStatus)]) -> Differences {
    let mut comparison = Comparison::new(file, part);
    for (trade, status) in day {
        let (trade, status) = (Some(trade.clone()), (*status).into());
        comparison.take(&TradeRecord { trade, status, ..Default::default() });
    }
    comparison.finish()
}

fn accepted(trades: &[Trade]) -> Vec<(Trade, TradeStatus)> {
    trades.iter().map(|trade| (trade.clone(), TradeStatus::Accepted)).collect()
}

#[test]
fn a_file_that_is_the_day_differs_nowhere() {
    let file = trades(1..=50);
    for part in [Part::Cleared, Part::Stream] {
        let found = compared(part, &file, &accepted(&file));
        assert_eq!((found.count, found.first.len()), (0, 0));
        assert!(found.other_order.is_none() && !found.day_has_only_the_beginning);
        assert!(!found.lacks_settled_at_once);
    }
}

#[test]
fn the_first_row_that_differs_is_named_with_both_values() {
    let file = trades(1..=9);
    let mut day = file.clone();
    day[6].quantity_tco2e = 400;
    day[3].price_yuan = "43.66".to_owned();
    let found = compared(Part::Cleared, &file, &accepted(&day));
    let kind = Kind::Changed {
        column: "price_yuan",
        in_file: "43.65".to_owned(),
        in_day: "43.66".to_owned(),
    };
    assert_eq!(found.first[0], Difference { row: Some(3), trade_number: 4, kind });
    assert_eq!((found.count, found.first.len()), (2, 2));
}

#[test]
fn only_what_is_cleared_counts_for_a_clearing() {
    let file = trades(1..=3);
    let mut day = file.clone();
    day.reverse();
    day[0].traded_at_ms += 1_000;
    day[1].kind = TradeKind::Block.into();
    let found = compared(Part::Cleared, &file, &accepted(&day));
    assert_eq!((found.count, &found.other_order), (0, &None));
    let found = compared(Part::Stream, &file, &accepted(&day));
    let columns = found.first.iter().map(|of| match &of.kind {
        Kind::Changed { column, .. } => *column,
        other => panic!("{other:?}"),
    });
    assert_eq!(columns.collect::<Vec<_>>(), ["kind", "traded_at"]);
}

#[test]
fn the_same_trades_in_another_order_are_no_difference_and_their_order_is_known() {
    let file = trades([1, 2, 3, 4]);
    let found = compared(Part::Stream, &file, &accepted(&trades([1, 3, 2, 4])));
    assert_eq!((found.count, found.other_order), (0, Some(vec![0, 2, 1, 3])));
}

#[test]
fn trades_settled_at_once_are_of_the_clearing_and_not_of_the_stream() {
    let at_once = [(trade(7), TradeStatus::Delivered), (trade(8), TradeStatus::Delivered)];
    let day = [&accepted(&trades([1, 2])), &at_once[..]].concat();
    let without = compared(Part::Cleared, &trades([1, 2]), &day);
    assert!(without.lacks_settled_at_once);
    assert_eq!(without.first[0].kind, Kind::OnlyInDay { settled_at_once: true });
    assert_eq!(compared(Part::Cleared, &trades([1, 2, 7, 8]), &day).count, 0);
    assert_eq!(compared(Part::Stream, &trades([1, 2]), &day).count, 0);
    let with = compared(Part::Stream, &trades([1, 2, 7]), &day);
    assert_eq!((with.count, &with.first[0].kind), (1, &Kind::SettledAtOnce));
}

#[test]
fn a_day_that_has_only_the_beginning_of_a_file_is_told_from_one_that_lacks_a_row() {
    let file = trades(1..=9);
    let begun = compared(Part::Stream, &file, &accepted(&trades(1..=5)));
    assert!(begun.day_has_only_the_beginning);
    assert_eq!((begun.count, begun.first[0].row), (4, Some(5)));
    let lacking = compared(Part::Stream, &file, &accepted(&trades((1..=9).filter(|of| *of != 4))));
    assert!(!lacking.day_has_only_the_beginning);
    assert_eq!(lacking.first[0].kind, Kind::OnlyInFile);
}

#[test]
fn a_trade_that_was_taken_out_of_the_day_is_told_as_such() {
    let day = [(trade(1), TradeStatus::Accepted), (trade(2), TradeStatus::Voided)];
    let found = compared(Part::Cleared, &trades([1, 2]), &day);
    assert_eq!((found.count, &found.first[0].kind), (1, &Kind::Voided));
    assert_eq!(compared(Part::Cleared, &trades([1]), &day).count, 0);
}

#[test]
fn of_many_differences_the_first_are_told_and_all_are_counted() {
    let file = trades(1..=100);
    let mut day = trades((1..=100).chain(200..300));
    day.iter_mut().for_each(|trade| trade.quantity_tco2e += 1);
    // Whatever the order in which the day has them.
    day.reverse();
    let found = compared(Part::Cleared, &file, &accepted(&day));
    assert_eq!((found.count, found.first.len()), (200, 2 * MAX_LISTED_DIFFERENCES));
    let rows: Vec<_> = found.first.iter().take(MAX_LISTED_DIFFERENCES).map(|of| of.row).collect();
    assert_eq!(rows, (0..MAX_LISTED_DIFFERENCES).map(Some).collect::<Vec<_>>());
}
