//! Who acted: makers, checkers, single persons, and the controls in force.

use super::journal::*;
use crate::exceptions::{Controls, Kind, ReportState};
use crate::{CashPot, ClusterChange, EventKind as E, ParameterName};

fn allocation() -> E {
    E::SuspenseAllocated { document: "letter".into() }
}

#[test]
fn an_operation_is_the_act_of_one_person_unless_it_is_approved() {
    let postings = || paid(CashPot::Suspense, 2, 9);
    assert_eq!(Journal::new().by_two(allocation(), postings()).listed(), NOTHING);
    let line = Journal::new().post(OFFICER, allocation(), postings()).only(Kind::OfficerAlone);
    assert_eq!(
        (&*line.maker, line.checker, &*line.operation),
        (OFFICER, None, "suspense_allocated")
    );
    assert_eq!((line.account, line.bank, line.fen), (Some(2), Some(102), Some(9)));
    assert_eq!((line.event, &*line.document), (5, "letter"));
}

#[test]
fn an_approval_does_not_cover_another_command_of_the_same_log_entry() {
    let mut journal = Journal::new();
    journal.post(CHECKER, allocation(), paid(CashPot::Suspense, 2, 9));
    journal.add(CHECKER, E::DaySuspended { date: date(WEDNESDAY) }).in_same_entry().approve();
    assert_eq!(journal.only(Kind::OfficerAlone).checker, None);
    let line = journal.only(Kind::Override);
    assert_eq!((&*line.maker, line.checker.as_deref()), (OFFICER, Some(CHECKER)));
}

#[test]
fn an_approved_deposit_has_its_checker_and_its_bank_reference() {
    let mut journal = Journal::new();
    journal.post(CHECKER, E::Deposited {}, paid(CashPot::Deposited, 2, 9));
    journal.add(CHECKER, E::PaymentReferenced { bank: 102, reference: "R1".into() });
    let line = journal.in_same_entry().approve().only(Kind::UnconfirmedDeposit);
    assert_eq!((line.checker.as_deref(), &*line.document), (Some(CHECKER), "R1"));
}

#[test]
fn persons_are_listed_by_role_and_systems_are_not() {
    let cases = [
        ("firm/2-a", Some(Kind::ParticipantAlone)),
        ("province/42", Some(Kind::ParticipantAlone)),
        ("operator/1", Some(Kind::OperatorAlone)),
        (OFFICER, Some(Kind::OfficerAlone)),
        (EXCHANGE, None),
        ("node/11", None),
    ];
    for (actor, expected) in cases {
        let report = Journal::new().add(actor, E::HoldingMoved {}).report(WEDNESDAY);
        assert_eq!(report.lines.first().map(|line| line.kind), expected, "{actor}");
    }
}

#[test]
fn parameter_changes_and_overrides_are_listed_although_two_persons_agreed() {
    let mut journal = Journal::new();
    journal.set(ParameterName::SurrenderDeadline, Some(2025), "2016-12-31");
    let (change, (city, note)) = (ClusterChange::OverrideIssued, Default::default());
    journal.by_two(E::ClusterChanged { change, node_id: 0, city, recovery_epoch: 0, note }, vec![]);
    assert_eq!(journal.listed(), ["parameter_change", "override"]);
    assert_eq!(
        journal.only(Kind::ParameterChange).description,
        "the parameter surrender-deadline for 2025 was set to 2016-12-31, with effect from 2026-10-14"
    );
}

#[test]
fn only_a_row_that_ends_strict_controls_relaxes_them() {
    use crate::ParameterName::{Controls, Repos};
    let mut journal = Journal::new();
    journal.set(Controls, None, "basic").set(Controls, None, "strict");
    journal.set(Controls, None, "strict").set(Repos, None, "off");
    assert_eq!(journal.listed(), ["parameter_change"; 4]);
    assert_eq!(
        journal.on(WEDNESDAY + 1).set(Controls, None, "basic").listed(),
        ["controls_relaxed"]
    );
}

#[test]
fn the_report_names_the_controls_of_its_own_day() {
    let (mut journal, name) = (Journal::new(), crate::ParameterName::Controls);
    journal.set(name, None, "strict").on(WEDNESDAY + 2).set(name, None, "basic");
    let controls = [WEDNESDAY - 1, WEDNESDAY, WEDNESDAY + 1, WEDNESDAY + 2]
        .map(|day| journal.run(day, ReportState::default()).0.controls);
    assert_eq!(controls, [Controls::Basic, Controls::Strict, Controls::Strict, Controls::Basic]);
}
