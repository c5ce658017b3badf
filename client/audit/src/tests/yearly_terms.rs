//! Surrenders, pre-allocations and carry-overs are judged by the parameters of their day.

use ParameterName::*;

use super::super::*;
use super::compliance::{allocated, applied, approved, carried, declined, recalled};
use super::dated_parameters::expired;
use crate::tests::fixture::*;

fn row(number: u64, name: ParameterName, scope: &str, value: &str) -> Deed {
    officer(set(number, name, scope, value, DAY))
}

#[test]
fn reductions_keep_to_their_share_when_they_are_asked_and_approved() {
    let asks = |tonnes| officer(applied(1, 2020, code("CCER"), tonnes));
    let approves = |tonnes| officer(approved(1, code("CCER"), tonnes));
    let share = |year, value| row(1, CcerShare, year, value);
    audit(&under(7, &[share("2020", "7.59"), asks(75), approves(75)])).expect("75.9 t");
    caught(
        "rounded up",
        &under(7, &[share("2020", "7.59"), asks(76)]),
        "at most 75 t, because the obligation is 1000",
    );
    caught(
        "of another year",
        &under(7, &[share("2021", "9"), asks(51)]),
        "at most 50 t, because the obligation is",
    );
    caught(
        "smaller since",
        &under(7, &[asks(50), share("", "4"), approves(50)]),
        "at most 40 t, because the obligation is",
    );
}

#[test]
fn a_year_takes_its_vintages_until_its_deadline_and_others_afterwards() {
    let asks = || officer(applied(1, 2020, cea(), 10));
    let due_today = || row(1, SurrenderDeadline, "2020", "2021-12-16");
    let not_2020 = |name| row(2, name, "2020", "2021-2022");
    audit(&under(7, &[due_today(), not_2020(ArrearsVintages), asks()])).expect("in time");
    caught("in time", &under(7, &[due_today(), not_2020(Vintages), asks()]), "vintage for 2020");
    audit(&under(7, &[due_today(), not_2020(Vintages), next_day(asks())])).expect("arrears");
    let late = [due_today(), not_2020(ArrearsVintages), next_day(asks())];
    caught("late", &under(7, &late), "vintage for arrears of 2020");
    let decided_late = next_day(officer(approved(1, cea(), 10)));
    audit(&under(7, &[due_today(), not_2020(ArrearsVintages), asks(), decided_late]))
        .expect("the day of the application decides");
}

#[test]
fn eras_end_with_the_seventh_version() {
    let later_vintage = || officer(applied(1, 2020, code("CEA-2025"), 10));
    let has_some = || officer(carried(1, 10, 400));
    let overdue = row(1, SurrenderDeadline, "2020", "2021-12-15");
    caught("before", &under(6, &[has_some(), later_vintage()]), "can be surrendered for");
    caught("in time", &under(7, &[has_some(), later_vintage()]), "expected 2019 to 2020");
    audit(&under(7, &[has_some(), overdue, later_vintage()])).expect("arrears take it");
}

#[test]
fn a_last_usable_day_binds_all_but_arrears_in_allowances() {
    let overdue = || row(1, SurrenderDeadline, "2020", "2021-12-15");
    let asks = |of| officer(applied(1, 2020, of, 10));
    let (ccer, over) = (code("CCER"), "last usable day");
    audit(&under(7, &[overdue(), expired(cea()), asks(cea()), officer(declined(1, 10))]))
        .expect("arrears");
    caught("in time", &under(7, &[expired(cea()), asks(cea())]), over);
    caught("reductions", &under(7, &[overdue(), expired(ccer), asks(ccer)]), over);
    caught("carried", &under(7, &[overdue(), expired(cea()), officer(carried(1, 1, 400))]), over);
}

/// To `SELLER`, of 2020.
fn gets(allocation: u64, kind: AllocationKind, tonnes: i64) -> Deed {
    let (mut what, _) = allocated(allocation, HUBEI, tonnes);
    let EventKind::Allocated { allocated, .. } = &mut what else { unreachable!() };
    *allocated = kind;
    let part = PositionPart::Registered;
    officer((what, vec![goods(POOR, part, -tonnes), goods(SELLER, part, tonnes)]))
}

#[test]
fn a_pre_allocation_is_a_share_of_the_latest_earlier_emissions() {
    let pre = |number, tonnes| gets(number, AllocationKind::PreAllocation, tonnes);
    let back = |number, tonnes| officer(recalled(number, tonnes));
    // 70 % of 2019's are 70.7 t.
    let story = |version, deeds: &[Deed]| {
        let emissions = [emitted(2, 2019, 101), emitted(3, 2018, 9)].map(officer);
        after(under(version, &emissions), deeds)
    };
    audit(&under(7, &[pre(1, 1_000)])).expect("no earlier emissions, no limit");
    audit(&story(6, &[pre(1, 71)])).expect("no limit yet");
    audit(&story(7, &[gets(1, AllocationKind::TrueUp, 500), pre(2, 70)])).expect("a true-up");
    audit(&story(7, &[pre(1, 70), back(2, 5), pre(3, 5)])).expect("a recall makes room");
    audit(&story(7, &[row(1, PreAllocationShare, "2020", "100"), pre(1, 101)])).expect("a row");
    let limit = "pre-allocated to account 1: expected at most 70, found 71";
    caught("in two steps", &story(7, &[pre(1, 70), pre(2, 1)]), limit);
    caught("recalled before", &story(7, &[back(1, 5), pre(2, 71)]), limit);
    caught("recalled more", &story(7, &[pre(1, 1), back(2, 5), pre(3, 71)]), limit);
    let earlier = activated(story(6, &[pre(1, 70)]), 7);
    caught("with one under earlier rules", &after(earlier, &[pre(2, 1)]), limit);
    let today = date(DAY).days();
    let share = |vintage| {
        crate::parameters::Parameters::default().pre_allocation_share_bp(
            vintage,
            crate::journal::code::Sector::Power,
            today,
        )
    };
    assert_eq!([2024, 2025].map(share), [7_000, 5_000]);
}

#[test]
fn a_carry_over_keeps_to_base_and_share_of_its_new_vintage() {
    let story = |vintage, change: Change| {
        let (base, share) =
            (row(1, CarryOverBase, vintage, "7"), row(2, CarryOverShare, "", "10.2"));
        under(7, &[base, share, officer(change)])
    };
    // 10.2 % of 400 t are 40.8 t.
    audit(&story("2025", carried(1, 47, 400))).expect("at the limit");
    caught("over it", &story("2025", carried(1, 48, 400)), "at most 47");
    caught("the old vintage's base", &story("2020", carried(1, 10_041, 400)), "at most 10040");
}
