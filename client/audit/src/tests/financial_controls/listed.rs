//! The new fields that a node lists are compared with the events.

use registry_core::amount::format_fen;
use registry_proto::registry::{Account, Obligation, Reconciliation, ReserveClaim};

use super::compliance::{met, sectors};
use super::cover::covered;
use super::*;
use crate::Sector;
use crate::tests::compliance::corrected;

#[test]
fn a_report_is_compared_with_the_balance_at_the_end_of_its_date() {
    let held_fen = sound(&[]).books.banks[&102].balance_fen();
    let report = EventKind::BalanceReported { bank: 102, as_of: date(DAY), balance_fen: held_fen };
    let auditor = sound(&[received(BUYER, 500, "R1").later(DAY_MS), alone(BANK, (report, vec![]))]);
    let right = Reconciliation {
        reported_by: BANK.to_owned(),
        expected_as_reported_yuan: format_fen(held_fen),
        difference_yuan: "0.00".to_owned(),
        ..Default::default()
    };
    auditor.compare_dated_report(102, &right).expect("the later deposit does not count");
    for wrong in [
        Reconciliation { reported_by: OFFICER.to_owned(), ..right.clone() },
        Reconciliation { expected_as_reported_yuan: format_fen(held_fen + 500), ..right.clone() },
        Reconciliation { difference_yuan: "-5.00".to_owned(), ..right.clone() },
    ] {
        assert!(auditor.compare_dated_report(102, &wrong).is_err(), "{wrong:?}");
    }
}

#[test]
fn a_claim_of_the_reserve_shows_its_security() {
    let auditor = sound(&covered());
    let agrees = |security_tco2e, repay_by_date: &str| {
        let claim = ReserveClaim {
            account_id: POOR,
            bank_id: 102,
            claim_yuan: "3612.00".to_owned(),
            security_tco2e,
            repay_by_date: repay_by_date.to_owned(),
        };
        auditor.dues.compare_claims(&auditor.controls.securities, (0, 0), &[claim], true).is_ok()
    };
    assert!(agrees(100, "2021-12-21"));
    assert!(!agrees(0, "2021-12-21") && !agrees(100, "2021-12-22"));
}

#[test]
fn an_obligation_shows_its_excess() {
    let auditor = sound(&all![met(), officers(corrected(2, 1, 100))]);
    let agrees = |excess_tco2e| {
        let line = Obligation { account_id: SELLER, excess_tco2e, ..Default::default() };
        auditor.compliance.compare_excess(2020, &[line]).is_ok()
    };
    assert_eq!([900, 0].map(agrees), [true, false]);
}

#[test]
fn an_account_shows_its_sectors() {
    let auditor = sound(&[sectors(SELLER, &[Sector::Steel])]);
    let agrees = |account_id, names: &[&str]| {
        let sectors = names.iter().map(|name| (*name).to_owned()).collect();
        let account = Account { account_id, sectors, ..Default::default() };
        auditor.compliance.compare_sectors(&account).is_ok()
    };
    assert!(agrees(SELLER, &["steel"]) && agrees(BUYER, &[]));
    assert!(!agrees(SELLER, &[]) && !agrees(BUYER, &["steel"]));
}
