//! Issuances, provinces, emissions and closures.

use super::journal::*;
use crate::exceptions::Kind;
use crate::{
    AllocationKind, ComplianceStep, EventKind as E, FileHeader, FirmRow, HolderKind, ParameterName,
    TradeWay, TransferCause,
};

const PROVINCE: &str = "province/42";

/// Account 2 must surrender 100 t for 2025.
fn verified(actor: &str) -> Journal {
    let report_sha256 = [0; 32];
    let mut journal = Journal::new();
    journal.add(
        actor,
        E::EmissionsRecorded { emissions: 1, account: 2, year: 2025, tonnes: 100, report_sha256 },
    );
    journal
}

fn apply(journal: &mut Journal, surrender: u64, tonnes: i64) -> &mut Journal {
    let applied = E::SurrenderApplied { surrender, province: 42, year: 2025 };
    journal.post("firm/2", applied, vec![goods(2, -tonnes), goods(2, tonnes)])
}

fn correct(journal: &mut Journal, tonnes: i64) -> &mut Journal {
    let (report_sha256, document) = Default::default();
    let corrected = E::EmissionsCorrected {
        emissions: 2,
        corrects: 1,
        account: 2,
        tonnes,
        report_sha256,
        document,
    };
    journal.by_two(corrected, vec![])
}

fn close(journal: &mut Journal, account: u64) -> &mut Journal {
    journal.by_two(E::AccountClosed { account, successor: None, document: String::new() }, vec![])
}

#[test]
fn emissions_are_listed_when_an_officer_enters_them() {
    assert_eq!(verified(OFFICER).listed(), ["emissions_by_officer 100 t"]);
    assert_eq!(verified(PROVINCE).listed(), NOTHING);
}

#[test]
fn a_downward_correction_lists_the_excess_without_declined_surrenders() {
    let mut journal = verified(PROVINCE);
    apply(&mut journal, 1, 60).add(PROVINCE, E::SurrenderApproved { surrender: 1 });
    let declined = E::SurrenderDeclined { surrender: 2, reason: String::new() };
    apply(&mut journal, 2, 40).add(PROVINCE, declined);
    assert_eq!(correct(&mut journal, 10).listed(), ["reversal -90 t", "excess_surrender 50 t"]);
}

#[test]
fn an_upward_correction_is_late_only_after_the_deadline() {
    assert_eq!(correct(verified(PROVINCE).on(20_261_231), 101).listed(), ["reversal 1 t"]);
    let late = correct(verified(PROVINCE).on(20_270_101), 101).listed();
    assert_eq!(late, ["reversal 1 t", "late_correction 1 t"]);
}

#[test]
fn a_firm_that_buys_on_the_deadline_is_listed_while_it_is_short() {
    let cases = [
        (20_261_231, 99, &["bought_on_deadline 5 t"][..]),
        (20_261_231, 100, &[]),
        (20_261_230, 99, &[]),
    ];
    for (day, applied, expected) in cases {
        let mut journal = verified(PROVINCE);
        apply(&mut journal, 1, applied).on(day).open_day();
        journal.settle(&[trade(1, TradeWay::Listed, 5, CLOSE_FEN)]).finalize();
        assert_eq!(journal.listed(), expected, "{day}, {applied}");
    }
}

#[test]
fn a_closure_lists_the_fees_that_were_not_charged() {
    let mut journal = Journal::new();
    journal.set(ParameterName::TradingFee, None, "0.6").open_day();
    journal.settle(&[trade(1, TradeWay::Listed, 100, CLOSE_FEN)]).finalize().on(WEDNESDAY + 1);
    journal
        .add(OFFICER, E::TradingFeesCharged { account: 1, through: date(WEDNESDAY), fen: 4_800 });
    assert_eq!(close(&mut journal, 1).listed(), NOTHING);
    assert_eq!(close(&mut journal, 2).listed(), ["closed_with_fees 4800 fen"]);
}

#[test]
fn a_closure_is_listed_for_an_emitter_whose_emissions_are_missing() {
    let closed = |holder| close(Journal::new().open_account(2, holder), 2).listed();
    assert_eq!(closed(HolderKind::Emitter), ["closed_without_emissions"]);
    assert_eq!(closed(HolderKind::Institution), NOTHING);
    assert_eq!(close(&mut verified(PROVINCE), 2).listed(), ["closed_without_emissions"]);
}

#[test]
fn an_issuance_is_a_duplicate_for_the_same_account_and_document_however_it_is_typed() {
    let mut journal = Journal::new();
    for (day, account, document, tonnes) in [
        (0, 1, "Plan 17", 1),
        (1, 2, "Plan 17", 2),
        (1, 1, "Plan 18", 3),
        (1, 1, "plan（１７）", 4),
    ] {
        let issued = E::Issued { document: document.into() };
        journal.on(WEDNESDAY + day).by_two(issued, vec![goods(account, tonnes)]);
    }
    assert_eq!(journal.listed(), ["duplicate_issuance 4 t"]);
}

#[test]
fn only_a_change_of_province_is_a_reassignment() {
    let assigned = |province| E::ProvinceAssigned { account: 2, province, document: String::new() };
    let mut journal = Journal::new();
    assert_eq!(journal.add(OFFICER, assigned(42)).add(OFFICER, assigned(42)).listed(), NOTHING);
    assert_eq!(journal.add(OFFICER, assigned(31)).listed(), ["province_reassigned"]);
}

#[test]
fn the_effects_of_a_file_are_listed_with_its_maker_and_checker() {
    const LEADER: &str = "node/11";
    let mut journal = verified(PROVINCE);
    journal.add(OFFICER, E::FilePartUploaded { file: 7, part: 1, rows: vec![] });
    journal.by_two(E::FileApproved { file: 7 }, vec![]).on(20_261_231);
    let (reason, document) = Default::default();
    let effects = [
        E::FilePartStarted { file: 7, part: 1 },
        E::EmissionsRecorded {
            emissions: 2,
            account: 3,
            year: 2025,
            tonnes: 5,
            report_sha256: [0; 32],
        },
        E::DeductionOrdered { account: 2, tonnes: -40, reason, document },
        E::FilePartApplied { file: 7, part: 1, refused: vec![] },
    ];
    for effect in effects {
        journal.add(LEADER, effect);
    }
    let [line] = &journal.report(20_261_231).lines[..] else { panic!("one line") };
    assert_eq!((line.kind.code(), line.account, line.tonnes), ("reversal", Some(2), Some(-40)));
    assert_eq!((&*line.maker, line.checker.as_deref()), (OFFICER, Some(CHECKER)));
}

#[test]
fn an_upload_is_not_listed_because_it_has_no_effect() {
    let mut journal = Journal::new();
    journal.add(OFFICER, E::FilePartUploaded { file: 7, part: 1, rows: vec![] });
    assert_eq!(journal.add(OFFICER, E::FileDiscarded { file: 7 }).listed(), NOTHING);
}

#[test]
fn a_reversed_surrender_counts_as_submitted_only_while_it_is_pending() {
    for (is_pending, is_declined) in [(true, false), (true, true), (false, false)] {
        let (mut journal, surrender) = (verified(PROVINCE), 1);
        apply(&mut journal, surrender, 60).add(PROVINCE, E::SurrenderApproved { surrender });
        let what =
            E::SurrenderReversed { surrender, account: 2, year: 2025, tonnes: 60, is_pending };
        journal.by_two(what, vec![]);
        if is_declined {
            journal.add(PROVINCE, E::SurrenderDeclined { surrender, reason: String::new() });
        }
        let mut expected = vec!["reversal -90 t"];
        expected.extend((is_pending && !is_declined).then_some("excess_surrender 50 t"));
        assert_eq!(correct(&mut journal, 10).listed(), expected);
    }
}

#[test]
fn a_secured_recall_belongs_to_the_opening_of_its_day() {
    let opening = E::DayOpened { date: date(WEDNESDAY), topup_window_ms: 7_200_000 };
    let mut journal = Journal::new();
    journal.add(CHECKER, opening).add(CHECKER, E::RecallSecured { account: 2 }).in_same_entry();
    assert_eq!(journal.report(WEDNESDAY).lines.len(), 1);
    assert_eq!(journal.approve().report(WEDNESDAY).lines.len(), 0);
}

/// Pays account 2 its whole final allocation of 100 t.
fn allocate(journal: &mut Journal) -> &mut Journal {
    let (allocated, document) = (AllocationKind::TrueUp, String::new);
    let paid = E::Allocated { allocation: 1, province: 42, allocated, document: document() };
    let due =
        E::AllocationFinalized { account: 2, instrument: cea(), tonnes: 100, document: document() };
    journal.by_two(paid, vec![goods(1, -100), goods(2, 100)]).by_two(due, vec![])
}

fn imported(first: u64) -> Journal {
    let (mut journal, (accounts_sha256, document)) = (Journal::new(), Default::default());
    journal.by_two(
        E::AccountsLoaded { first, count: 1, accounts_sha256, document },
        vec![goods(first, 50)],
    );
    journal
}

#[test]
fn an_imported_advance_that_was_paid_again_is_listed_daily_until_it_is_explained() {
    let mut journal = imported(2);
    assert_eq!(allocate(&mut journal).listed(), ["over_allocation 50 t"]);
    assert_eq!(journal.on(WEDNESDAY + 1).only(Kind::OverAllocation).account, Some(2));
    let carried = |account, given| {
        let (instrument, document) = (cea(), String::new());
        E::EntitlementCarried { account, instrument, given, withheld: 0, due: None, document }
    };
    assert_eq!(
        journal.by_two(carried(2, 30), vec![]).listed(),
        ["over_allocation 30 t", "override 30 t"]
    );
    journal.on(WEDNESDAY + 2).add(CHECKER, carried(2, 0));
    journal.add(CHECKER, carried(3, 7)).in_same_entry().approve();
    assert_eq!(journal.listed(), ["override 0 t", "override 7 t"]);
    assert!(journal.report(WEDNESDAY + 2).lines.iter().all(|line| line.checker.is_some()));
}

#[test]
fn an_unexplained_opening_balance_follows_a_merger_but_no_court_order() {
    for (cause, expected) in
        [(TransferCause::Merger, &["over_allocation 20 t"][..]), (TransferCause::Court, &[])]
    {
        let (mut journal, (document, document_sha256)) = (imported(3), Default::default());
        journal.by_two(
            E::Transferred { cause, document, document_sha256 },
            vec![goods(3, -20), goods(2, 20)],
        );
        assert_eq!(allocate(&mut journal).listed(), expected);
    }
}

#[test]
fn a_correction_after_the_final_allocation_is_listed() {
    let listed = correct(allocate(&mut verified(PROVINCE)), 80).listed();
    assert_eq!(listed, ["reversal -20 t", "outdated_allocation -20 t"]);
}

#[test]
fn a_refused_row_is_listed_with_its_firm_even_if_it_was_uploaded_on_an_earlier_day() {
    let (mut journal, step, document) =
        (Journal::new(), ComplianceStep::PreAllocation, "plan".into());
    let header =
        FileHeader { province: 42, step, year: 2025, document, file_sha256: [0; 32], row_count: 2 };
    let file = journal.add(PROVINCE, E::FileBegun { header }).event_count();
    let row = |line, code: &str, tonnes| FirmRow {
        line,
        uscc: code.into(),
        tonnes,
        ..FirmRow::default()
    };
    journal.add(
        PROVINCE,
        E::FilePartUploaded { file, part: 1, rows: vec![row(9, "A", 10), row(4, "B", 20)] },
    );
    journal.on(WEDNESDAY + 1).by_two(E::FileApproved { file }, vec![]);
    journal.add("node/11", E::FilePartStarted { file, part: 1 });
    journal.add("node/11", E::FilePartApplied { file, part: 1, refused: vec![1] });
    let line = journal.only(Kind::RefusedRow);
    assert_eq!(line.description, "line 4 of file 5 was not applied to the firm B");
    assert_eq!(
        (line.tonnes, &*line.document, line.checker.as_deref()),
        (Some(20), "plan", Some(CHECKER))
    );
}
