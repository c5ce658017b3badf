//! A firm is judged by what it did in time. The deadline for 2020 is 31 December 2021.

use registry_ledger::ObligationStatus::{self, InArrears, Met, MetLate, Open};
use registry_ledger::{DayState, ParameterName as Name, Quantity, Reason};

use super::{assert_rejected, both_modes, both_versions};
use crate::carry_over::{figures, fix};
use crate::compliance::{self, approve, correct, decline, record};
use crate::fixture::*;

pub(super) fn apply(tonnes: i64) -> registry_ledger::Command {
    compliance::apply(SELLER, 2020, cea(), tonnes)
}

/// Firm 1 emitted 1,000 t and has enough allowances.
pub(super) fn owing() -> World {
    market().after([issue_of(SELLER, cea(), 10_000), record(SELLER, 2020, 1_000)])
}

pub(super) fn surrendered() -> World {
    owing().after([apply(1_000), approve(hubei(), 1)])
}

pub(super) fn status(it: &Checked, on: &str) -> ObligationStatus {
    obligation_status(it, SELLER, on)
}

#[test]
fn an_increase_has_its_own_deadline() {
    let _rules = pin_rules(11);
    let corrected =
        || both_versions(surrendered()).map(|it| it.on("2022-01-10").after([correct(1, 1_001)]));
    assert_eq!(corrected().map(|it| status(&it, "2022-02-09")), [InArrears, Open]);
    assert_eq!(corrected().map(|it| status(&it, "2022-02-10")), [InArrears; 2]);
    for (delay_ms, expected, in_time) in [(0, Met, 1_001), (1, MetLate, 1_000)] {
        let [old, new] = corrected().map(|it| {
            let it = it.on("2022-02-09").later(8 * HOUR_MS - 1 + delay_ms);
            it.after([apply(1)]).on("2022-03-01").after([approve(hubei(), 2)])
        });
        assert_eq!([&old, &new].map(|it| status(it, "2022-03-01")), [MetLate, expected]);
        let standing = new.world.ledger.year_standing(SELLER, year(2020), None).unwrap();
        assert_eq!(standing.in_time, Quantity(in_time));
    }
}

#[test]
fn an_increase_does_not_excuse_what_was_due_before_it() {
    let it = Checked::new(basic(owing())).after([apply(999)]).on("2022-01-10");
    let it = it.after([correct(1, 1_001), apply(2)]);
    assert_eq!(status(&it, "2022-01-10"), InArrears);
    assert_eq!(status(&it.after([correct(2, 999)]), "2022-01-10"), Open);
}

#[test]
fn the_grace_is_the_parameter_of_the_corrections_day() {
    let it = Checked::new(basic(surrendered())).on("2022-01-10");
    let it = it.after([set(Name::GraceDays, "3"), correct(1, 1_001)]);
    let it = it.on("2022-01-11").after([set(Name::GraceDays, "60")]);
    assert_eq!(["2022-01-13", "2022-01-14"].map(|on| status(&it, on)), [Open, InArrears]);
}

#[test]
fn a_first_entry_after_the_deadline_has_grace_only_under_strict() {
    let statuses = both_modes(market()).map(|it| {
        let mut it = it.on("2022-01-10");
        it.outcome("province/42", record(SELLER, 2020, 1_000)).unwrap();
        ["2022-02-09", "2022-02-10"].map(|on| status(&it, on))
    });
    assert_eq!(statuses, [[InArrears; 2], [Open, InArrears]]);
}

#[test]
fn a_declined_application_counts_until_the_firm_could_replace_it() {
    let _rules = pin_rules(11);
    let declined = both_versions(owing().after([apply(1_000)]))
        .map(|it| it.on("2022-01-10").after([decline(hubei(), 1)]));
    assert_eq!(declined.each_ref().map(|it| status(it, "2022-02-09")), [InArrears, Open]);
    assert_eq!(status(&declined[1], "2022-02-10"), InArrears);
    let replaced =
        declined.map(|it| it.on("2022-02-09").after([apply(1_000), approve(hubei(), 2)]));
    assert_eq!(replaced.map(|it| status(&it, "2022-03-01")), [MetLate, Met]);
}

#[test]
fn an_application_and_its_replacement_do_not_meet_the_deadline_together() {
    let it = Checked::new(basic(owing())).after([apply(500)]);
    let it = it.on("2021-12-20").after([decline(hubei(), 1)]).on("2021-12-21").after([apply(500)]);
    assert_eq!(status(&it, "2022-01-01"), InArrears);
}

#[test]
fn a_corrected_punctual_firm_may_still_carry_over() {
    let _rules = pin_rules(11);
    let world = market().after([issue_of(SELLER, cea(), 10), record(SELLER, 2024, 5)]);
    let world = world.after([compliance::apply(SELLER, 2024, cea(), 5), approve(hubei(), 1)]);
    let world = world.day("2025-12-31", &[], DayState::Final).on("2026-01-10");
    let [mut old, mut new] = both_versions(world.after([correct(1, 6)]));
    assert_eq!(old.refused(fix(&[figures(SELLER, 5, 0)])).reason, Reason::DeadlineMissed);
    new.play(fix(&[figures(SELLER, 5, 0)]));
}

#[test]
fn todays_purchases_can_be_surrendered_once_the_day_accepts_no_more_trades() {
    let _rules = pin_rules(11);
    let world = market().after([issue_of(BUYER, cea(), 30), record(BUYER, 2020, 500)]);
    let world = world.day("2021-12-31", &[], DayState::Open);
    let purchase = traded_on(date("2021-12-31"), trade(1));
    let settle =
        registry_ledger::Command::SettleTrade { date: date("2021-12-31"), trade: purchase };
    let apply = |tonnes| compliance::apply(BUYER, 2020, cea(), tonnes);
    let too_few = (Reason::InsufficientHolding, "quantity_tco2e");
    let [old, mut new] = both_versions(world.after([settle]));
    assert_rejected(&mut new, OFFICER, apply(31), too_few);
    assert_rejected(&mut old.until(DayState::Final), OFFICER, apply(31), too_few);

    let mut new = new.until(DayState::Closed);
    assert_rejected(&mut new, OFFICER, apply(131), too_few);
    for (tonnes, expected) in [(31, [0, 99, 31]), (99, [0, 0, 130])] {
        new.play(apply(tonnes));
        let held = holding(&new.world, BUYER, cea());
        assert_eq!([held.registered.0, held.pending_in.0, held.pending_out.0], expected);
    }
    new.until(DayState::Final).day("2022-01-03", &[], DayState::Open).check_history();
}
