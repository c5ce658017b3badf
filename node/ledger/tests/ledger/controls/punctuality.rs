//! A firm is judged by what it did in time. The deadline for 2020 is 31 December 2021.

use registry_ledger::ObligationStatus::{InArrears, Met, MetLate, Open};
use registry_ledger::{DayState, ObligationStatus, ParameterName as Name, Quantity, Reason};

use super::assert_rejected;
use crate::carry_over::{figures, fix};
use crate::compliance::{self, approve, correct, decline, record};
use crate::fixture::*;

pub(super) fn apply(tonnes: i64) -> registry_ledger::Command {
    compliance::apply(SELLER, 2020, cea(), tonnes)
}

/// Firm 1 emitted 1,000 t and has enough allowances.
pub(crate) fn owing() -> World {
    market_before_deadline().after([issue_of(SELLER, cea(), 10_000), record(SELLER, 2020, 1_000)])
}

pub(crate) fn surrendered() -> World {
    owing().after([apply(1_000), approve(hubei(), 1)])
}

pub(super) fn status(it: &Checked, on: &str) -> ObligationStatus {
    obligation_status(it, SELLER, on)
}

#[test]
fn an_increase_has_its_own_deadline() {
    let corrected = || Checked::new(surrendered()).on("2022-01-10").after([correct(1, 1_001)]);
    assert_eq!(["2022-02-09", "2022-02-10"].map(|on| status(&corrected(), on)), [Open, InArrears]);
    for (delay_ms, expected, in_time) in [(0, Met, 1_001), (1, MetLate, 1_000)] {
        let it = corrected().on("2022-02-09").later(8 * HOUR_MS - 1 + delay_ms);
        let it = it.after([apply(1)]).on("2022-03-01").after([approve(hubei(), 2)]);
        assert_eq!(status(&it, "2022-03-01"), expected);
        let standing = it.world.ledger.year_standing(SELLER, year(2020), None).unwrap();
        assert_eq!(standing.in_time, Quantity(in_time));
    }
}

#[test]
fn an_increase_does_not_excuse_what_was_due_before_it() {
    let it = Checked::new(owing()).after([apply(999)]).on("2022-01-10");
    let it = it.after([correct(1, 1_001), apply(2)]);
    assert_eq!(status(&it, "2022-01-10"), InArrears);
    assert_eq!(status(&it.after([correct(2, 999)]), "2022-01-10"), Open);
}

#[test]
fn the_grace_is_the_parameter_of_the_corrections_day() {
    let it = Checked::new(surrendered()).on("2022-01-10");
    let it = it.after([set(Name::GraceDays, "3"), correct(1, 1_001)]);
    let it = it.on("2022-01-11").after([set(Name::GraceDays, "60")]);
    assert_eq!(["2022-01-13", "2022-01-14"].map(|on| status(&it, on)), [Open, InArrears]);
}

#[test]
fn a_first_entry_after_the_deadline_has_grace() {
    let mut it = Checked::new(market()).on("2022-01-10");
    it.outcome("province/42", record(SELLER, 2020, 1_000)).unwrap();
    let statuses = ["2022-02-09", "2022-02-10"].map(|on| status(&it, on));
    assert_eq!(statuses, [Open, InArrears]);
}

#[test]
fn a_declined_application_counts_until_the_firm_could_replace_it() {
    let it =
        Checked::new(owing()).after([apply(1_000)]).on("2022-01-10").after([decline(hubei(), 1)]);
    assert_eq!(["2022-02-09", "2022-02-10"].map(|on| status(&it, on)), [Open, InArrears]);
    let it = it.on("2022-02-09").after([apply(1_000), approve(hubei(), 2)]);
    assert_eq!(status(&it, "2022-03-01"), Met);
}

#[test]
fn an_application_and_its_replacement_do_not_meet_the_deadline_together() {
    let it = Checked::new(owing()).after([apply(500)]);
    let it = it.on("2021-12-20").after([decline(hubei(), 1)]).on("2021-12-21").after([apply(500)]);
    assert_eq!(status(&it, "2022-01-01"), InArrears);
}

#[test]
fn a_corrected_punctual_firm_may_still_carry_over() {
    let world =
        market().on("2025-12-01").after([issue_of(SELLER, cea(), 10), record(SELLER, 2024, 5)]);
    let world = world.after([compliance::apply(SELLER, 2024, cea(), 5), approve(hubei(), 1)]);
    let world = world.day("2025-12-31", &[], DayState::Final).on("2026-01-10");
    Checked::new(world).after([correct(1, 6)]).play(fix(&[figures(SELLER, 5, 0)]));
}

#[test]
fn todays_purchases_can_be_surrendered_once_the_day_accepts_no_more_trades() {
    let world = market().after([issue_of(BUYER, cea(), 30), record(BUYER, 2020, 500)]);
    let world = world.day("2021-12-31", &[], DayState::Open);
    let purchase = traded_on(date("2021-12-31"), trade(1));
    let settle =
        registry_ledger::Command::SettleTrade { date: date("2021-12-31"), trade: purchase };
    let apply = |tonnes| compliance::apply(BUYER, 2020, cea(), tonnes);
    let too_few = (Reason::InsufficientHolding, "quantity_tco2e");
    let mut it = Checked::new(world.after([settle]));
    assert_rejected(&mut it, "firm/2", apply(31), too_few);

    let mut it = it.until(DayState::Closed);
    assert_rejected(&mut it, "firm/2", apply(131), too_few);
    for (tonnes, expected) in [(31, [0, 99, 31]), (99, [0, 0, 130])] {
        it.play(apply(tonnes));
        let held = holding(&it.world, BUYER, cea());
        assert_eq!([held.registered.0, held.pending_in.0, held.pending_out.0], expected);
    }
    it.until(DayState::Final).day("2022-01-03", &[], DayState::Open).check_history();
}
