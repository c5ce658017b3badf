//! Delays that officers or provinces cause do not count against a firm.

use super::*;
use crate::CarryOverLimit;
use crate::ParameterName::{CarryOverCutOff, CarryOverSalesFrom, GraceDays, SurrenderDeadline};
use crate::compliance::in_force;
use crate::tests::account_lifecycle::stories::surrendered;
use crate::tests::entrusted::entrusted;
use crate::tests::help;
use crate::tests::rules_v9::carry_over::{fixed, limit};

/// Whether `SELLER` is late `days` after the last entry. Its 1,000 t are due on the open day,
/// which is the day after the story begins, and the grace is three days.
fn is_late(version: u32, entries: &[Entry], days: i64) -> bool {
    let rows = [row(1, SurrenderDeadline, "2020", "2021-12-17"), row(2, GraceDays, "", "3")];
    let steps = story(version, &[&rows, entries].concat());
    let auditor = judged(&steps).expect("nothing is wrong");
    let then = &mut steps.last().expect("an event").event.clone();
    then.ledger_time_ms += days * DAY_MS;
    auditor.compliance.was_late(SELLER, 2020, in_force!(auditor, then))
}

/// The open day's trade is delivered `days` after the story begins.
fn delivered_after(trade: TradeLine, days: i64) -> Vec<Entry> {
    let mut entries = delivered(trade, None);
    let delivery = entries.pop().expect("a delivery");
    all![entries, delivery.later(days * DAY_MS)]
}

fn purchase(days: i64) -> Vec<Entry> {
    delivered_after(TradeLine { tonnes: 1, buyer_bank: 103, ..traded(BUYER, SELLER) }, days)
}

#[test]
fn a_purchase_that_is_delivered_late_is_due_after_the_grace() {
    let bought = all![surrendered(1, 999), purchase(2)];
    assert_eq!([is_late(13, &bought, 3), is_late(13, &bought, 4)], [false, true]);
    assert!(!is_late(13, &all![bought, surrendered(2, 1).later(3 * DAY_MS)], 9));
    assert!(is_late(12, &bought, 0));
    assert!(is_late(13, &all![surrendered(1, 998), purchase(2)], 0));
    assert!(is_late(13, &all![surrendered(1, 999), purchase(1)], 1));
    assert!(is_late(13, &all![surrendered(1, 999), purchase(5)], 0));
}

#[test]
fn no_firm_is_late_while_a_recent_day_is_undelivered() {
    assert_eq!(
        [is_late(13, &[], 4), is_late(13, &[], 5), is_late(12, &[], 2)],
        [false, true, true]
    );
}

#[test]
fn help_that_the_province_declines_counts_like_a_declined_application() {
    let [given, declined] =
        [help::given(1), help::given_back(1)].map(|(actor, change, _)| alone(actor, change));
    let refused = all![help_asked(LOADED), given, surrendered(2, 800), declined.later(9 * DAY_MS)];
    assert_eq!([is_late(13, &refused, 3), is_late(13, &refused, 4)], [false, true]);
    assert!(is_late(12, &refused, 0));
}

#[test]
fn an_allocation_after_the_due_day_is_due_after_the_grace() {
    let allocated = |tonnes| {
        let allocation = officers(crate::tests::rules_v15::pre_allocated(1, tonnes));
        [surrendered(1, 900), allocation.later(9 * DAY_MS)]
    };
    assert_eq!([3, 4].map(|days| is_late(16, &allocated(100), days)), [false, true]);
    assert!(is_late(16, &allocated(99), 0));
    assert!(is_late(15, &allocated(100), 0));
}

#[test]
fn an_entrusted_surrender_counts_as_punctual() {
    let entrusted = officers(entrusted(2, [600, 600], 0).1).later(9 * DAY_MS);
    let met = [surrendered(1, 400), entrusted];
    assert_eq!([is_late(13, &met, 0), is_late(12, &met, 0)], [false, true]);
}

#[test]
fn a_sale_by_the_cut_off_leaves_the_holding_even_if_it_is_delivered_later() {
    let held = |held_tonnes| {
        let (cut_off, net_sold_tonnes, limit_tonnes) = (date(OPEN_DAY), 500, 10_750);
        all![
            row(1, CarryOverSalesFrom, "2025", "2021-12-01"),
            row(2, CarryOverCutOff, "2025", "2021-12-17"),
            delivered_after(traded(SELLER, BUYER), 2),
            finished(),
            fixed(CarryOverLimit {
                held_tonnes,
                net_sold_tonnes,
                cut_off,
                limit_tonnes,
                ..limit()
            }),
        ]
    };
    sound(&held(21_000));
    forged(&held(21_100), "holding of account 1");
    for tonnes in [21_000, 21_100] {
        judged(&story(12, &held(tonnes))).expect("a node of either release computed it");
    }
    forged_under(12, &held(21_050), "holding of account 1");
}

#[test]
fn no_firm_is_late_while_a_recent_trading_day_is_unopened() {
    let due = |day| all![row(3, SurrenderDeadline, "2020", day), final_day()];
    let (monday, sunday) = (due("2021-12-20"), due("2021-12-19"));
    assert_eq!([is_late(16, &monday, 7), is_late(16, &monday, 8)], [false, true]);
    assert_eq!([is_late(15, &monday, 7), is_late(16, &sunday, 7)], [true, true]);
}
