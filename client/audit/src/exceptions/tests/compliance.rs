//! Issuances, provinces, emissions and closures.

use super::journal::*;
use crate::{EventKind as E, HolderKind, ParameterName, TradeWay};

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
