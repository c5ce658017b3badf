//! Public totals change at a daily cut-off, and only when enough firms have changed.

use registry_ledger::{AccountId, Command, ComplianceGroup, ParameterName as Name, Quantity};

use crate::compliance::{apply, approve, correct, record};
use crate::fixture::*;

/// Firms 6 to 11 of Hubei emitted 100 t each. The minimum group is three firms.
fn firms() -> Checked {
    let mut world = market().after([set(Name::MinimumGroup, "3")]);
    for firm in (6..=11).map(AccountId) {
        let entries = [assign(firm, hubei()), issue_of(firm, cea(), 100), record(firm, 2020, 100)];
        world = world.after([open_account(firm.0)]).after(entries);
    }
    Checked::new(world)
}

fn surrender(firm: u32, tonnes: i64, number: u64) -> [Command; 2] {
    [apply(AccountId(firm), 2020, cea(), tonnes), approve(hubei(), number)]
}

/// Hubei's verified emissions and shortfall, if they are published.
fn published(it: &Checked, on: &str) -> Option<(i64, Option<i64>)> {
    let summary = it.world.ledger.public_figures(year(2020), date(on)).summary();
    let figures = |it: &ComplianceGroup| (it.verified.0, it.shortfall.map(|tonnes| tonnes.0));
    summary.groups.first().map(figures)
}

#[test]
fn entries_are_published_on_the_next_day() {
    let it = firms();
    assert_eq!(published(&it, "2021-12-16"), None);
    assert_eq!(
        it.world.ledger.public_figures(year(2020), date("2021-12-16")).summary().left_out,
        6
    );
    assert_eq!(published(&it, "2021-12-17"), Some((600, Some(600))));
}

#[test]
fn surrenders_are_published_once_three_different_firms_have_surrendered() {
    let it = firms().after(surrender(6, 1, 1)).after(surrender(6, 2, 2)).after(surrender(7, 10, 3));
    let unpublished = |it: &Checked, on| it.world.ledger.unpublished_surrenders(cea(), date(on));
    assert_eq!(published(&it, "2021-12-20"), Some((600, Some(600))));
    assert_eq!(unpublished(&it, "2021-12-20"), Quantity(13));

    let it =
        it.on("2021-12-20").after(surrender(8, 20, 4)).on("2021-12-21").after(surrender(9, 5, 5));
    assert_eq!(published(&it, "2021-12-20"), Some((600, Some(600))));
    assert_eq!(published(&it, "2021-12-22"), Some((600, Some(567))));
    assert_eq!(unpublished(&it, "2021-12-22"), Quantity(5));
}

#[test]
fn a_firm_that_moves_and_is_corrected_stays_in_its_group() {
    let it = firms().after([assign(AccountId(6), shanghai()), correct(1, 150)]);
    assert_eq!(published(&it, "2021-12-17"), Some((650, Some(650))));
}

#[test]
fn one_firms_correction_does_not_show() {
    let it = firms().on("2021-12-17").after([correct(1, 150), correct(2, 101)]);
    assert_eq!(published(&it, "2021-12-20"), Some((600, Some(600))));
    assert_eq!(published(&it.after([correct(3, 102)]), "2021-12-20"), Some((653, Some(653))));
}

#[test]
fn the_shortfall_of_fewer_than_three_firms_is_not_published() {
    let it =
        (1..=4).fold(firms(), |it, number| it.after(surrender(5 + number, 100, number.into())));
    assert_eq!(published(&it, "2021-12-17"), Some((600, None)));
}

#[test]
fn an_instruments_public_totals_do_not_move_with_one_surrender() {
    let totals = |it: &Checked| {
        let ledger = &it.world.ledger;
        let live = ledger.instrument_totals().into_iter().find(|it| it.code == cea()).unwrap();
        (live.clone(), ledger.published_totals(live, date("2021-12-20")))
    };
    let (before, after) = (totals(&firms()), totals(&firms().after(surrender(6, 7, 1))));
    assert_ne!(before.0, after.0);
    assert_eq!(before.1, after.1);
}
