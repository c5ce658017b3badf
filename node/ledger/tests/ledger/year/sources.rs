//! Derived figures follow their source, and the review shows what a row replaces.

use registry_ledger::ComplianceStep::{
    Emitters, FinalAllocation, PreAllocation, VerifiedEmissions,
};
use registry_ledger::{
    CarriedSteps, ChangeSubject, ComplianceCommand, ControlsCommand, FindingKind, RowReview,
};

use super::*;

pub(crate) fn upload(world: &mut World, step: ComplianceStep, rows: &[FirmRow]) -> u64 {
    world.upload_file(&world.new_header(step, 2025, rows.len()), rows)
}

fn review(world: &World, file: u64) -> RowReview {
    let part = world.ledger.file_part(hubei(), file, 1).unwrap();
    world.ledger.review_part(world.ledger.compliance_file(hubei(), file).unwrap(), &part).remove(0)
}

pub(crate) fn kinds(world: &World, file: u64) -> Vec<FindingKind> {
    review(world, file).findings.iter().map(|it| it.kind).collect()
}

pub(crate) fn kiln_row(tonnes: i64, exemption: &str) -> FirmRow {
    let figures = activity([&tonnes.to_string(), "1000000", "0", "0"]);
    verified(1, tonnes, &[("Kiln A", Activity { exemption: exemption.to_owned(), ..figures })])
}

/// Returns a market in which the plan gives the firm 97 % of its 1,000,000 t.
pub(crate) fn cement(exemption: &str) -> World {
    let mut world = market_with(&[kiln()]).after([set_factor("balance/cement", 2025, "0.8")]);
    world.apply_row(VerifiedEmissions, 2025, kiln_row(1_000_000, exemption));
    world
}

/// Corrects only the total, to 600,000 t. The plan gives 103 % of that.
pub(crate) fn correct_total(world: &mut World) {
    world.ok(Command::Compliance(ComplianceCommand::CorrectEmissions {
        corrects: world.ledger.obligations_of(FIRM).last().unwrap().emissions,
        verified: Quantity(600_000),
        report_sha256: [6; 32],
        document: "review".to_owned(),
    }));
}

pub(crate) fn expected_allocation(world: &World) -> i64 {
    let plan = world.ledger.allocation_plan(year(2025));
    world.ledger.forecast_input(FIRM, year(2025)).forecast(&plan).allocation.expected.0
}

#[test]
fn a_correction_stops_the_files_that_were_uploaded_before_it() {
    let mut world = cement("");
    let emissions = upload(&mut world, VerifiedEmissions, &[kiln_row(900_000, "")]);
    let allocation = upload(&mut world, FinalAllocation, &[row(1, 970_000)]);
    correct_total(&mut world);
    assert_eq!(refusal(&world.finish_file(emissions)[0]), Some("FILE_STATE"));
    assert_eq!(kinds(&world, emissions), []);
    assert_eq!(refusal(&world.finish_file(allocation)[0]), Some("EMISSIONS_SUPERSEDED"));
    assert_eq!(kinds(&world, allocation), [FindingKind::Unresolved]);

    world.apply_row(FinalAllocation, 2025, row(1, 618_000));
    assert_eq!(kinds(&world, allocation), []);
}

#[test]
fn a_paid_allocation_is_unresolved_after_a_correction_until_it_is_confirmed() {
    let mut world = cement("");
    let paid = upload(&mut world, FinalAllocation, &[row(1, 970_000)]);
    world.finish_file(paid);
    assert_eq!(kinds(&world, paid), []);
    world.apply_row(VerifiedEmissions, 2025, kiln_row(600_000, ""));
    assert_eq!(kinds(&world, paid), [FindingKind::Unresolved]);
    assert_eq!(expected_allocation(&world), 618_000);

    let confirmation = upload(&mut world, FinalAllocation, &[row(1, 970_000)]);
    assert_eq!(kinds(&world, confirmation), [FindingKind::Confirmation]);
    world.finish_file(confirmation);
    assert_eq!((kinds(&world, paid), expected_allocation(&world)), (vec![], 970_000));
}

#[test]
fn a_row_that_a_newer_file_has_superseded_is_skipped() {
    let mut world = market();
    let older = upload(&mut world, PreAllocation, &[row(1, 900)]);
    let newer = upload(&mut world, PreAllocation, &[row(1, 500)]);
    assert_eq!(kinds(&world, older), [FindingKind::Notice]);
    world.finish_file(newer);
    world.finish_file(older);
    assert_eq!(world.registered_2025(FIRM), 500);
    assert!(!review(&world, newer).books_differ);
}

#[test]
fn an_older_list_may_add_installations_but_not_change_them_back() {
    let mut world = market();
    let other = upload(&mut world, Emitters, &[emitter(1, &[kiln()])]);
    let older = upload(&mut world, Emitters, &[emitter(1, &[coal_unit()])]);
    world.apply_row(
        Emitters,
        2026,
        emitter(1, &[Installation { is_retired: true, ..coal_unit() }]),
    );
    assert_eq!(refusal(&world.finish_file(older)[0]), Some("FIGURES_DIFFER"));
    assert!(world.finish_file(other)[0].changes);
}

#[test]
fn a_word_for_none_grants_no_exemption() {
    for word in ["无", "不涉及。", "/", "——", "0", "Ｎ/Ａ", "无豁免情形", "不豁免", "not exempt"]
    {
        assert_eq!(expected_allocation(&cement(word)), 970_000, "{word}");
    }
    for reason in ["新投产", "不足2.6万吨", "豁免", "new"] {
        assert_eq!(expected_allocation(&cement(reason)), 1_000_000, "{reason}");
    }
}

#[test]
fn a_review_has_the_old_and_new_values_with_their_tonnes() {
    let mut world = cement("");
    let file = upload(&mut world, VerifiedEmissions, &[kiln_row(600_000, "new")]);
    let RowReview { changes, findings, .. } = review(&world, file);
    let changes = changes.iter().map(|it| (it.subject, &*it.old, &*it.new, it.at_stake.unwrap().0));
    let expected = [
        (ChangeSubject::Emissions, "1000000", "600000", -400_000),
        (ChangeSubject::Emissions, "1000000", "600000", 618_000 - 970_000),
        (ChangeSubject::Exemption, "", "new", 600_000 - 618_000),
    ];
    assert_eq!(changes.collect::<Vec<_>>(), expected);
    assert_eq!(kinds(&world, file), [FindingKind::Exemption]);
    assert!(findings[0].message.to_string().contains("-18000 t"), "{findings:?}");
}

#[test]
fn a_review_finds_similar_names_and_implausible_capacities() {
    use InstallationClass::{Clinker, CoalLarge, CoalSmall};
    for (name, class, capacity, expected) in [
        ("1#机组", CoalLarge, "600", Some("installation_similar")),
        ("一号机", CoalSmall, "300", Some("installation_similar")),
        ("Unit 01", CoalLarge, "600", Some("installation_similar")),
        ("十一号机组", CoalLarge, "600", None),
        ("二期1号机组", CoalLarge, "600", None),
        ("1号线", Clinker, "900000", None),
        ("1号机组", CoalLarge, "630", None),
        ("1号机组", CoalSmall, "60", Some("capacity_jumps")),
        ("1号机组", Clinker, "900000", Some("installation_changes_sector")),
        ("2号机组", CoalSmall, "660000", Some("capacity_unusual")),
    ] {
        let mut world = market_with(&[coal_unit()]);
        let file =
            upload(&mut world, Emitters, &[emitter(1, &[installation(name, class, capacity)])]);
        let findings = review(&world, file).findings;
        let ids = findings.iter().filter_map(|it| it.message.id()?.strip_prefix("compliance."));
        assert_eq!(ids.collect::<Vec<_>>(), expected.as_slice(), "{name} {capacity}");
    }
}

#[test]
fn a_waiting_file_that_confirms_the_books_stops_an_older_proposal() {
    let mut world = cement("");
    let older = upload(&mut world, VerifiedEmissions, &[kiln_row(900_000, "")]);
    let refused = |world: &World| {
        world
            .ledger
            .check_part_for_approval(hubei(), older, 1, Quantity(0))
            .err()
            .map(|it| it.reason.code())
    };
    assert_eq!(refused(&world), None);
    let newer = upload(&mut world, VerifiedEmissions, &[kiln_row(1_000_000, "")]);
    assert!(kinds(&world, newer).contains(&FindingKind::Confirmation));
    assert_eq!(refused(&world), Some("ROWS_REFUSED"));
    world.finish_file(newer);
    assert_eq!(refused(&world), None);
    assert_eq!(refusal(&world.finish_file(older)[0]), Some("FILE_STATE"));
}

#[test]
fn a_carried_allocation_is_outdated_after_a_correction_until_it_is_confirmed() {
    let (mut world, given) = (cement(""), Quantity(970_000));
    let lines = vec![CarriedSteps {
        account: FIRM,
        instrument: code("CEA-2025"),
        given,
        withheld: Quantity(0),
        due: Some(given),
    }];
    world.ok(Command::Controls(ControlsCommand::CarryEntitlements {
        lines,
        document: "handover".to_owned(),
    }));
    assert_eq!(world.ledger.outdated_allocations(FIRM), []);
    correct_total(&mut world);
    assert_eq!(world.ledger.outdated_allocations(FIRM), [year(2025)]);

    let confirmation = upload(&mut world, FinalAllocation, &[row(1, 970_000)]);
    assert_eq!(kinds(&world, confirmation), [FindingKind::Confirmation]);
    world.finish_file(confirmation);
    assert_eq!(world.ledger.outdated_allocations(FIRM), []);
}

#[test]
fn nothing_is_computed_from_superseded_figures() {
    let mut world = cement("");
    correct_total(&mut world);
    let file = upload(&mut world, FinalAllocation, &[row(1, 970_000)]);
    assert_eq!(world.file_results(file)[0].recomputed, None);
    assert_eq!(kinds(&world, file), [FindingKind::Implausible]);
    assert_eq!(expected_allocation(&world), 618_000);
}
