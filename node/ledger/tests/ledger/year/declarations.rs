//! Monthly declarations and their flags.

use registry_ledger::EmissionsFlag::{AboveCapacity, Intensity, Jump, Late};
use registry_ledger::{Command, EmissionsCommand, MonthFigures, Reason};

use super::{FIRM, activity, coal_unit, kiln, market_with, month};
use crate::fixture::*;

fn usual(of_year: u32) -> MonthFigures {
    month("1号机组", of_year, activity(["199650", "240000", "40000", "600"]))
}

#[test]
fn a_declaration_must_be_signed_and_changes_no_obligation() {
    let mut world = market_with(&[coal_unit()]);
    let months = vec![usual(1)];
    let unsigned = EmissionsCommand::Declare {
        account: FIRM,
        year: year(2026),
        file_sha256: [3; 32],
        months: months.clone(),
    };
    assert_eq!(
        world.refused_as("firm/1", Command::Emissions(unsigned)).reason,
        Reason::SignatureNeeded
    );
    let declared = world.declare_months(2026, months).unwrap();
    assert_eq!(
        (declared[0].number, declared[0].file_sha256, declared[0].flags.len()),
        (1, [3; 32], 0)
    );
    assert_eq!(world.ledger.obligations_of(FIRM), []);
}

#[test]
fn a_correction_is_a_new_entry_that_names_the_entry_in_force() {
    let mut world = market_with(&[coal_unit()]);
    let mut declare = |corrects| {
        let declared = world.declare_months(2026, vec![MonthFigures { corrects, ..usual(1) }]);
        declared.map(|it| it[0].number).map_err(|it| it.reason)
    };
    let refused = Err(Reason::MonthDeclared);
    assert_eq!(
        [1, 0, 0, 1, 1, 2].map(&mut declare),
        [refused, Ok(1), refused, Ok(2), refused, Ok(3)]
    );
    assert_eq!(world.ledger.declarations_after(FIRM, year(2026), 0).count(), 3);
}

#[test]
fn an_impossible_month_rejects_the_whole_request_and_names_the_field() {
    let mut world = market_with(&[coal_unit(), kiln()]);
    for (bad, reason, field) in [
        (usual(3), Reason::FutureDay, "month"),
        (usual(13), Reason::OutOfRange, "month"),
        (month("1 号机组", 1, usual(1).activity), Reason::Malformed, "month"),
        (month("2号机组", 2, usual(2).activity), Reason::UnknownInstallation, "installation"),
        (month("1号机组", 2, activity(["1", "1", "", "673"])), Reason::OutOfRange, "running_hours"),
        (month("1号机组", 2, activity(["1", "1", "", ""])), Reason::FieldMissing, "running_hours"),
        (month("Kiln A", 2, activity(["1", "1", "1", ""])), Reason::OutOfRange, "heat"),
    ] {
        let refused = world.declare_months(2026, vec![usual(1), bad]).unwrap_err();
        assert_eq!((refused.reason, refused.field), (reason, format!("months[1].{field}")));
    }
    assert_eq!(world.ledger.declarations_after(FIRM, year(2026), 0).count(), 0);
}

#[test]
fn wrong_units_and_jumps_are_flagged_but_an_outage_is_not() {
    let mut world = market_with(&[coal_unit()]);
    world.declare_months(2025, vec![usual(12)]).unwrap();
    let flags = |figures| {
        let months = vec![month("1号机组", 1, activity(figures))];
        world.clone().declare_months(2026, months).unwrap().remove(0).flags
    };
    assert_eq!(
        flags(["199650", "240000000", "", "600"]),
        [AboveCapacity, Intensity, Jump],
        "kWh instead of MWh"
    );
    assert_eq!(flags(["19.965", "240000", "", "600"]), [Intensity, Jump], "10,000 t instead of t");
    assert_eq!(flags(["19965", "24000", "", "600"]), [Jump], "a misplaced decimal point");
    assert_eq!(flags(["0", "0", "", "0"]), []);
    assert_eq!(flags(["99825", "120000", "", "300"]), []);
    let tenfold = month("1号机组", 2, activity(["1996500", "240000", "", "600"]));
    assert_eq!(
        world.declare_months(2026, vec![tenfold, usual(1)]).unwrap()[0].flags,
        [Intensity, Jump]
    );
}

#[test]
fn a_month_is_late_after_forty_days() {
    let flags = |day| {
        market_with(&[coal_unit()])
            .on(day)
            .declare_months(2026, vec![usual(1)])
            .unwrap()
            .remove(0)
            .flags
    };
    assert_eq!([flags("2026-03-12"), flags("2026-03-13")], [vec![], vec![Late]]);
}
