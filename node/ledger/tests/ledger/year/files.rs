//! Uploading, approving and applying files, and the steps that allocate nothing.

use registry_ledger::ComplianceStep::{
    Certificates, Deductions, Emitters, Notices, PreAllocation, SurrenderDecisions,
    VerifiedEmissions,
};
use registry_ledger::journal::{ComplianceEvent, EventKind};
use registry_ledger::{
    AccountId, Command, EmissionsCommand, EmissionsFlag, FileCommand, FileState, FirmRow,
    Installation, Measure, OPEN_FILES_LIMIT, Quantity, Reason, Receipt, Sector, SurrenderState,
};

use super::{
    FIRM, ISSUED, activity, coal_unit, deduction, emitter, kiln, market, market_with, refusal, row,
    verified,
};
use crate::compliance::{self, apply};
use crate::fixture::*;

/// Returns a market with a begun pre-allocation of two rows, and the file's id.
fn begun() -> (World, u64) {
    let mut world = market();
    let file = event_of(world.ok(begin_file(world.new_header(PreAllocation, 2025, 2))));
    (world, file)
}

fn uploading(part: u32, rows: &[FirmRow]) -> (World, Command) {
    let (world, file) = begun();
    (world, upload_part(file, part, rows))
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::UnknownFile, "file_id", || {
        let (world, file) = begun();
        (world, Command::File(FileCommand::Discard { province: shanghai(), file }))
    }),
    (Reason::FileState, "part", || uploading(2, &[row(1, 1)])),
    (Reason::FileState, "file_id", || {
        let (world, file) = begun();
        let approval = world.file_approval(file);
        (world, approval)
    }),
    (Reason::Malformed, "rows[1].uscc", || uploading(1, &[row(1, 1), row(1, 2)])),
    (Reason::Malformed, "rows[0].uscc", || uploading(1, &[deduction(1, 1)])),
    (Reason::OutOfRange, "rows[0].quantity_tco2e", || uploading(1, &[row(1, -1)])),
    (Reason::TooLong, "rows", || uploading(1, &[row(1, 1), row(2, 1), row(3, 1)])),
    (Reason::TooManyFiles, "province", || {
        let mut world = market();
        (0..OPEN_FILES_LIMIT)
            .for_each(|_| drop(world.ok(begin_file(world.new_header(Notices, 2025, 1)))));
        let next = begin_file(world.new_header(Notices, 2025, 1));
        (world, next)
    }),
    (Reason::DeductionRemains, "account_id", || {
        let mut world = market();
        world.apply_row(Deductions, 2025, deduction(1, 5));
        (world, compliance::allocate(FIRM, 100))
    }),
    (Reason::UnknownInstallation, "installation", || {
        let text = || "2号机组".to_owned();
        let measure = Measure {
            installation: text(),
            description: text(),
            patent: text(),
            start: date("2025-01-01"),
            base_year: year(2024),
        };
        (market(), Command::Emissions(EmissionsCommand::RecordMeasure { account: FIRM, measure }))
    }),
];

/// Returns a market with 450 more firms, and the rows that give each of them 10 t.
fn many_firms() -> (World, Vec<FirmRow>) {
    let mut world = market();
    let listed: Vec<_> = (100..550).map(|firm| emitter(firm, &[kiln()])).collect();
    world.apply_file(Emitters, 2025, &listed);
    (world, (100..550).map(|firm| row(firm, 10)).collect())
}

#[test]
fn an_upload_has_no_effect_and_one_approval_applies_one_part_per_entry() {
    let (mut world, rows) = many_firms();
    let header = world.new_header(PreAllocation, 2025, rows.len());
    let file = world.upload_file(&header, &rows);
    world.ok(Command::ExpireDue);
    assert_eq!((world.registered_2025(OWN), world.ledger.next_due()), (ISSUED, None));

    world.ok(world.file_approval(file));
    for allocated in [2_000, 4_000, 4_500] {
        assert_eq!(world.ledger.next_due(), Some(world.now));
        world = restarted(&mut world).after([Command::ExpireDue]);
        assert_eq!(world.registered_2025(OWN), ISSUED - allocated);
    }
    assert_eq!(world.ledger.compliance_file(hubei(), file).unwrap().state, FileState::Applied);
    assert_eq!(world.refused(world.file_approval(file)).reason, Reason::FileState);
    assert_eq!(world.upload_file(&header, &rows), file, "the same file is recognised");
    assert!(
        world.apply_file(PreAllocation, 2025, &rows).iter().all(|it| !it.changes),
        "even under another document"
    );
    assert_eq!((world.registered_2025(OWN), world.ledger.next_due()), (ISSUED - 4_500, None));
}

#[test]
fn an_interrupted_upload_continues_and_a_stored_part_never_changes() {
    let mut world = market();
    let header = world.new_header(PreAllocation, 2025, 2);
    let file = event_of(world.ok(begin_file(header.clone())));
    world.ok(upload_part(file, 1, &[row(1, 5)]));
    assert_eq!(event_of(world.ok(begin_file(header.clone()))), file);
    world.ok(upload_part(file, 1, &[row(1, 5)]));
    assert_eq!(world.refused(upload_part(file, 1, &[row(1, 6)])).reason, Reason::FileState);
    assert_eq!(
        world.refused(upload_part(file, 2, &[row(1, 6)])).reason,
        Reason::Malformed,
        "the firm is in part 1"
    );
    world.ok(upload_part(file, 2, &[row(2, 7)]));

    let forged = FileCommand::Approve { file, header, rows_sha256: [0; 32] };
    assert_eq!(world.refused(Command::File(forged)).reason, Reason::ContentMismatch);
    let records = world.market_records().len();
    world.ok(Command::File(FileCommand::Discard { province: hubei(), file }));
    assert_eq!(world.market_records().len(), records - 3);
}

#[test]
fn rows_that_become_impossible_are_refused_and_the_file_can_be_sent_again() {
    let (mut world, rows) = many_firms();
    let header = world.new_header(PreAllocation, 2025, rows.len());
    let file = world.upload_file(&header, &rows);
    let mut world = world.clone().after([world.file_approval(file), Command::ExpireDue]);
    world.ok(compliance::recall(OWN, code("CEA-2025"), ISSUED - 2_500));
    world = world.after([Command::ExpireDue, Command::ExpireDue]);
    let results = world.file_results(file);
    assert_eq!(
        [refusal(&results[249]), refusal(&results[250])],
        [None, Some("INSUFFICIENT_HOLDING")]
    );
    assert_eq!(world.ledger.compliance_file(hubei(), file).unwrap().refused_rows, 200);

    world.ok(issue_of(OWN, code("CEA-2025"), 2_000));
    let again = world.upload_file(&header, &rows);
    assert_eq!(world.finish_file(again).iter().filter(|it| it.changes).count(), 200);
    assert_eq!(world.registered_2025(OWN), 0);
}

#[test]
fn the_check_before_an_approval_finds_refused_rows_and_adds_up_the_parts() {
    let mut world = market();
    let mut check = |rows: &[FirmRow], needed| {
        let file = world.upload_file(&world.new_header(PreAllocation, 2025, rows.len()), rows);
        world
            .ledger
            .check_part_for_approval(hubei(), file, 1, Quantity(needed))
            .map_err(|it| it.reason)
    };
    assert_eq!(check(&[row(1, 5), row(2, 7)], ISSUED - 12), Ok(Quantity(ISSUED)));
    assert_eq!(check(&[row(1, 5), row(2, 7)], ISSUED - 11), Err(Reason::InsufficientHolding));
    assert_eq!(check(&[row(1, 5), row(3, 7)], 0), Err(Reason::RowsRefused), "firm 3 is Shanghai's");
    world.ok(freeze(OWN));
    assert_eq!(refusal(&world.apply_row(PreAllocation, 2025, row(1, 5))), Some("ACCOUNT_FROZEN"));
}

#[test]
fn the_list_of_emitters_opens_accounts_and_registers_installations_in_several_sectors() {
    let mut world = market();
    let new = FirmRow {
        signing_key: Some([8; 32]),
        representative: "li".to_owned(),
        ..emitter(20, &[coal_unit(), kiln()])
    };
    let renamed = FirmRow { name: "另一家".to_owned(), ..emitter(2, &[]) };
    let stolen_key = FirmRow { signing_key: Some(super::FIRM_KEY), ..emitter(21, &[]) };
    let results =
        world.apply_file(Emitters, 2025, &[renamed, emitter(3, &[]), new.clone(), stolen_key]);
    let refusals: Vec<_> = results.iter().map(refusal).collect();
    assert_eq!(refusals, [Some("ACCOUNT_EXISTS"), Some("OTHER_PROVINCE"), None, Some("KEY_USED")]);
    let opened = AccountId(6);
    assert_eq!(
        (world.ledger.account_count(), world.ledger.province_of(opened)),
        (6, Some(hubei()))
    );
    assert_eq!(world.ledger.sectors_of(opened), [Sector::Power, Sector::Cement]);
    assert_eq!(world.ledger.signing_keys_after(Some("firm/6-li"), None).count(), 1);
    assert!(!world.apply_row(Emitters, 2025, new).changes);

    let larger =
        Installation { name: "ｋｉｌｎa".to_owned(), capacity: figure("2000000"), ..kiln() };
    world.apply_row(Emitters, 2026, emitter(20, std::slice::from_ref(&larger)));
    assert_eq!(
        world.ledger.installations_of(opened),
        [coal_unit(), Installation { name: kiln().name, ..larger }]
    );
}

#[test]
fn verified_emissions_are_recomputed_but_the_provinces_figure_is_booked() {
    let mut world = market_with(&[kiln()]);
    let figures = |output| [("Kiln A", activity(["815788.98", output, "", ""]))];
    let result =
        world.apply_row(VerifiedEmissions, 2025, verified(1, 815_000, &figures("1000000")));
    assert_eq!(
        (result.recomputed, result.corrects, &result.flags[..]),
        (Some(Quantity(815_789)), false, &[][..])
    );
    assert_eq!(
        world.ledger.obligation(FIRM, year(2025), None).unwrap().verified,
        Quantity(815_000)
    );
    assert!(
        !world
            .apply_row(VerifiedEmissions, 2025, verified(1, 815_000, &figures("1000000")))
            .changes
    );

    let result = world.apply_row(VerifiedEmissions, 2025, verified(1, 815_789, &figures("100")));
    assert_eq!((result.corrects, &result.flags[..]), (true, &[EmissionsFlag::Intensity][..]));
    assert_eq!(
        world.ledger.obligation(FIRM, year(2025), None).unwrap().emissions,
        2,
        "a new entry"
    );
    assert_eq!(
        refusal(&world.apply_row(VerifiedEmissions, 2027, verified(1, 1, &[]))),
        Some("FUTURE_DAY")
    );
}

#[test]
fn notices_decisions_and_certificates_follow_the_books() {
    let mut world = market();
    world.apply_row(PreAllocation, 2025, row(1, 1_000));
    world.apply_row(VerifiedEmissions, 2025, verified(1, 900, &[]));
    assert_eq!(refusal(&world.apply_row(Notices, 2025, row(1, 901))), Some("FIGURES_DIFFER"));
    assert_eq!([0, 1].map(|_| world.apply_row(Notices, 2025, row(1, 900)).changes), [true, false]);

    let mut world =
        world.after([300, 600].map(|tonnes| apply(FIRM, 2025, code("CEA-2025"), tonnes)));
    let decision = |surrender, tonnes, reason: &str| FirmRow {
        surrender,
        reason: reason.to_owned(),
        ..row(1, tonnes)
    };
    world.apply_file(
        SurrenderDecisions,
        2025,
        &[decision(1, 300, "wrong year"), decision(2, 600, "")],
    );
    let states: Vec<_> =
        world.ledger.surrenders_after(Default::default(), 0, 9).iter().map(|it| it.state).collect();
    assert_eq!(states, [SurrenderState::Declined, SurrenderState::Approved]);
    let again =
        world.apply_file(SurrenderDecisions, 2025, &[decision(1, 300, ""), decision(2, 600, "")]);
    assert_eq!(
        (refusal(&again[0]), refusal(&again[1]), again[1].changes),
        (Some("SURRENDER_CLOSED"), None, false)
    );
    assert_eq!(refusal(&world.apply_row(Certificates, 2025, row(1, 900))), Some("OBLIGATION_OPEN"));

    let mut world =
        world.after([apply(FIRM, 2025, code("CEA-2025"), 300), compliance::approve(hubei(), 3)]);
    let file = world.upload_file(&world.new_header(Certificates, 2025, 1), &[row(1, 900)]);
    let mut world = world.clone().after([world.file_approval(file), Command::ExpireDue]);
    let is_certificate = |bytes: &[u8]| {
        let what = decoded(bytes).what;
        matches!(
            what,
            EventKind::Compliance(ComplianceEvent::ComplianceCertificateIssued {
                account: FIRM,
                in_time: Quantity(900),
                ..
            })
        )
    };
    assert!(world.ledger.take_events().iter().any(|it| is_certificate(&it.bytes)));
}

#[test]
fn two_officers_cannot_decide_surrenders_for_a_province() {
    for (maker, outcome) in [(CHECKER, Err(Reason::WrongDeciders)), ("province/42", Ok(()))] {
        let mut world = market();
        let rows = [FirmRow { surrender: 1, ..row(1, 5) }];
        let file = world.upload_file(&world.new_header(SurrenderDecisions, 2025, 1), &rows);
        let command = world.file_approval(file);
        let Ok(Receipt::Proposed { proposal, .. }) =
            world.apply_as(maker, propose(&command)).outcome
        else {
            panic!("not proposed")
        };
        let approved = world.apply_as(OFFICER, Command::Approve(approval(proposal, command)));
        assert_eq!(approved.outcome.map(drop).map_err(|it| it.reason), outcome);
    }
}
