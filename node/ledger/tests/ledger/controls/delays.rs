//! A delay by officers or by a province does not make a firm late. The deadline
//! for 2020 is 31 December 2021, and the grace is 30 days.

use registry_ledger::ObligationStatus::{InArrears, Met, MetLate, Open};
use registry_ledger::{Command, ComplianceCommand, DayState, Quantity, Trade, TradeNumber};

use super::document;
use crate::compliance::{apply, approve, decline, record};
use crate::fixture::*;
use crate::holder::{ask_help, give_help};
use crate::served::entrust_of;

/// Firm 2 emitted `tonnes`, and bought 100 t on the deadline day. The day is not delivered yet.
pub(crate) fn undelivered(tonnes: i64) -> World {
    market_before_deadline().after([record(BUYER, 2020, tonnes)]).day(
        "2021-12-31",
        &[trade(1)],
        DayState::Closed,
    )
}

fn delivered_on(day: &str, world: World) -> Checked {
    Checked::new(world).on(day).until(DayState::Final)
}

#[test]
fn a_purchase_that_is_delivered_late_can_be_surrendered_until_the_end_of_its_grace() {
    for (delay_ms, expected) in [(0, Met), (1, MetLate)] {
        let it = Checked::new(undelivered(100)).on("2022-01-04").until(DayState::Final);
        let it = it.on("2022-02-03").later(8 * HOUR_MS - 1 + delay_ms);
        let found = obligation_status(
            &it.after([apply(BUYER, 2020, cea(), 100), approve(hubei(), 1)]),
            BUYER,
            "2022-03-01",
        );
        assert_eq!(found, expected);
    }
}

#[test]
fn nobody_is_late_while_the_deadline_day_awaits_its_delivery_within_the_grace() {
    let it = Checked::new(undelivered(100));
    let statuses = ["2022-01-30", "2022-01-31"].map(|on| obligation_status(&it, BUYER, on));
    assert_eq!(statuses, [Open, InArrears]);
}

#[test]
fn a_delivery_excuses_only_if_it_is_after_the_deadline_and_within_the_grace() {
    for (day, expected) in
        [("2021-12-31", InArrears), ("2022-01-30", Open), ("2022-01-31", InArrears)]
    {
        assert_eq!(
            obligation_status(&delivered_on(day, undelivered(100)), BUYER, "2022-01-31"),
            expected,
            "{day}"
        );
    }
}

#[test]
fn a_late_delivery_before_the_deadline_excuses_nothing() {
    let world = market_before_deadline().after([record(BUYER, 2020, 100)]).day(
        "2021-12-30",
        &[trade(1)],
        DayState::Closed,
    );
    for (day, expected) in [("2021-12-31", InArrears), ("2022-01-01", Open)] {
        let it = delivered_on(day, world.clone())
            .after([open_day(date("2021-12-31"))])
            .until(DayState::Final);
        assert_eq!(obligation_status(&it, BUYER, "2022-01-02"), expected, "{day}");
    }
}

#[test]
fn a_late_delivery_excuses_only_the_net_purchase() {
    let resale = Trade {
        buyer: SELLER,
        buyer_bank: ABC,
        seller: BUYER,
        seller_bank: ICBC,
        quantity: Quantity(30),
        ..trade(2)
    };
    for (emitted, expected) in [(70, Open), (71, InArrears)] {
        let stock = [issue_of(BUYER, cea(), 30), to_trading(BUYER, Quantity(30))];
        let world = market_before_deadline()
            .after(stock)
            .after([record(BUYER, 2020, emitted), record(SELLER, 2020, 1)]);
        let it = delivered_on(
            "2022-01-04",
            world.day("2021-12-31", &[trade(1), resale], DayState::Closed),
        );
        assert_eq!(
            [BUYER, SELLER].map(|of| obligation_status(&it, of, "2022-01-04")),
            [expected, InArrears]
        );
    }
}

/// Firm 2 emitted 100 t. Its purchase of the deadline day is held, because the seller has not moved
/// its allowances to trading.
fn held_purchase() -> World {
    let world =
        market_before_deadline().after([record(BUYER, 2020, 100), issue_of(POOR, cea(), 100)]);
    world.day("2021-12-31", &[sale(1)], DayState::Delivered)
}

#[test]
fn a_held_purchase_that_settles_after_the_deadline_has_days_of_grace() {
    let (date, numbers) = (date("2021-12-31"), vec![TradeNumber(1)]);
    let retry = [to_trading(POOR, Quantity(100)), Command::RetryHeld { date, numbers }];
    let it = Checked::new(held_purchase());
    let while_held = obligation_status(&it, BUYER, "2022-01-04");
    let it = it.on("2022-01-04").after(retry);
    let statuses = [
        while_held,
        obligation_status(&it, BUYER, "2022-02-03"),
        obligation_status(&it, BUYER, "2022-02-04"),
    ];
    assert_eq!(statuses, [Open, Open, InArrears]);
}

#[test]
fn a_held_purchase_that_officers_cover_after_the_deadline_has_days_of_grace() {
    let fail = Command::FailHeld { date: date("2021-12-31"), numbers: vec![TradeNumber(1)] };

    let it = Checked::new(held_purchase()).on("2022-01-04").after([fail]).until(DayState::Final);
    let it = it.after([apply(BUYER, 2020, cea(), 100), approve(hubei(), 1)]);
    let found = obligation_status(&it, BUYER, "2022-03-01");
    assert_eq!(found, Met);
}

/// Firm 1 emitted 100 t, and has asked firm 2 to surrender them.
pub(crate) fn asked_for_help() -> World {
    market_before_deadline().after([
        record(SELLER, 2020, 100),
        issue_of(BUYER, cea(), 100),
        ask_help(SELLER, BUYER),
    ])
}

#[test]
fn help_that_the_province_declines_counts_until_the_firm_could_replace_it() {
    let it = Checked::new(asked_for_help().after([give_help(BUYER, 1)]))
        .on("2022-01-10")
        .after([decline(hubei(), 1)]);
    let statuses = ["2022-02-09", "2022-02-10"].map(|on| obligation_status(&it, SELLER, on));
    assert_eq!(statuses, [Open, InArrears]);
}

#[test]
fn help_that_the_helper_declines_or_gives_after_the_deadline_excuses_nothing() {
    let refusal = ComplianceCommand::DeclineHelp { party: BUYER, surrender: 1, reason: document() };
    for commands in
        [vec![Command::Compliance(refusal)], vec![give_help(BUYER, 1), decline(hubei(), 1)]]
    {
        let it = Checked::new(asked_for_help()).on("2022-01-10").after(commands);
        assert_eq!(obligation_status(&it, SELLER, "2022-01-10"), InArrears);
    }
}

fn entrust(tonnes: i64) -> Command {
    entrust_of(SELLER, 2020, "CEA-2020", tonnes)
}

#[test]
fn an_entrusted_surrender_after_the_deadline_is_punctual_but_the_firms_own_part_is_not() {
    let world =
        market_before_deadline().after([record(SELLER, 2020, 100), issue_of(SELLER, cea(), 1)]);
    let own = [entrust(99), apply(SELLER, 2020, cea(), 1), approve(hubei(), 2)];
    for (commands, expected) in [(vec![entrust(100)], Met), (own.to_vec(), MetLate)] {
        let it = Checked::new(world.clone()).on("2022-01-10").after(commands);
        assert_eq!(obligation_status(&it, SELLER, "2022-01-10"), expected);
    }
}

#[test]
fn nobody_is_late_while_a_trading_day_up_to_the_deadline_awaits_its_opening() {
    let cases = [
        ("2021-12-30", "2022-01-30", Open),
        ("2021-12-30", "2022-01-31", InArrears),
        // The first trading day after this Friday is 27 December.
        ("2021-12-24", "2022-01-26", Open),
        ("2021-12-24", "2022-01-27", InArrears),
        ("2021-12-31", "2022-01-01", InArrears),
    ];
    for (latest, on, expected) in cases {
        let world = market_before_deadline().after([record(BUYER, 2020, 100)]).day(
            latest,
            &[],
            DayState::Final,
        );
        assert_eq!(obligation_status(&Checked::new(world), BUYER, on), expected, "{latest}, {on}");
    }
}
