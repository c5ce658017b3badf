//! Excess surrenders, punctuality, sectors and carry-over.

use super::*;
use crate::ParameterName::{GraceDays, SurrenderDeadline};
use crate::PositionPart::{PendingIn, PendingOut, Registered};
use crate::compliance::in_force;
use crate::tests::account_lifecycle::stories::{repo_offered, repo_opened, surrendered};
use crate::tests::compliance::{approved, corrected, declined};
use crate::tests::rules_v9::carry_over::{days, fixed, limit};
use crate::{CarryOverLimit, GoodsPot, Sector};

pub(super) fn met() -> Vec<Entry> {
    vec![surrendered(1, 1_000), alone(PROVINCE, approved(1, cea(), 1_000))]
}

fn returned(receiver: u64, tonnes: i64) -> Entry {
    let what = EventKind::ExcessReturned { surrender: 1, account: SELLER, document: document() };
    let lines =
        vec![goods(receiver, Registered, tonnes), goods_pot(cea(), GoodsPot::Surrendered, -tonnes)];
    officers((what, lines))
}

#[test]
fn only_the_excess_goes_back_and_only_to_its_giver() {
    let excess = all![met(), officers(corrected(2, 1, 100))];
    sound(&all![excess, returned(SELLER, 400), returned(SELLER, 500)]);
    forged(&all![excess, returned(SELLER, 400), returned(SELLER, 501)], "quantity returned");
    forged(&all![met(), returned(SELLER, 1)], "quantity returned");
    forged(&all![excess, returned(BUYER, 900)], "postings");
    forged(&all![excess, returned(SELLER, 900).by(OFFICER)], "Approval");
    forged(&all![surrendered(1, 1_000), returned(SELLER, 1)], "an approved surrender");
}

#[test]
fn an_increase_and_a_declined_application_each_give_time() {
    let is_late = |entries: &[Entry], days: i64| {
        let rows = [row(1, SurrenderDeadline, "2020", "2021-12-16"), row(2, GraceDays, "", "3")];
        let steps = story(12, &[&rows, entries].concat());
        let auditor = judged(&steps).expect("nothing is wrong");
        let then = &mut steps.last().expect("an event").event.clone();
        then.ledger_time_ms += days * DAY_MS;
        auditor.compliance.was_late(SELLER, 2020, in_force!(auditor, then))
    };
    let short = [surrendered(1, 999)];
    assert_eq!([is_late(&short, 0), is_late(&short, 1), is_late(&met(), 9)], [false, true, false]);
    let increased = all![met(), officers(corrected(2, 1, 1_001)).later(DAY_MS)];
    assert_eq!([is_late(&increased, 3), is_late(&increased, 4)], [false, true]);
    let refused = all![surrendered(1, 1_000), alone(PROVINCE, declined(1, 1_000)).later(DAY_MS)];
    assert_eq!([is_late(&refused, 3), is_late(&refused, 4)], [false, true]);
    assert!(!is_late(&all![refused, surrendered(2, 1_000).later(3 * DAY_MS)], 9));
}

#[test]
fn a_purchase_is_surrendered_after_the_close_and_after_the_registered_allowances() {
    let emptied = |left: i64| {
        let lines = vec![
            goods(SELLER, Registered, left - 20_500),
            goods(SELLER, PositionPart::Trading, 20_500 - left),
        ];
        alone(A, (EventKind::HoldingMoved {}, lines))
    };
    let what = EventKind::SurrenderApplied { surrender: 1, province: HUBEI, year: 2020 };
    let applied = alone(A, (what, moved(SELLER, PendingIn, PendingOut, 1)));
    let trade = crate::TradeLine { tonnes: 1, buyer_bank: 103, ..traded(BUYER, SELLER) };
    let bought = |left| all![emptied(left), delivered(trade, None), applied];
    sound(&bought(0));
    forged(&bought(1), "today's purchases");
    forged(&all![emptied(0), settled(trade), applied], "today's purchases");
    forged_under(11, &bought(0), "today's purchases");
}

pub(super) fn sectors(account: u64, sectors: &[Sector]) -> Entry {
    let (sectors, document) = (sectors.to_vec(), document());
    officers((EventKind::SectorsSet { account, sectors, document }, vec![]))
}

#[test]
fn an_emitter_has_each_sector_once() {
    sound(&[sectors(SELLER, &[Sector::Power, Sector::Steel])]);
    forged(&[sectors(SELLER, &[Sector::Steel, Sector::Steel])], "free of duplicates");
    forged(&[sectors(SELLER, &[])], "free of duplicates");
    forged(&[sectors(BUYER, &[Sector::Steel])], "account 2");
    forged(&[sectors(SELLER, &[Sector::Steel]).by(OFFICER)], "Approval");
}

#[test]
fn recorded_sectors_decide_the_limit_of_a_carry_over() {
    sound(&all![days(), sectors(SELLER, &[Sector::Power]), fixed(limit())]);
    let steel = all![days(), sectors(SELLER, &[Sector::Steel])];
    forged(&all![steel, fixed(limit())], "limit");
    let all_held = CarryOverLimit { sector: Sector::Steel, limit_tonnes: 21_100, ..limit() };
    sound(&all![steel, fixed(all_held)]);
}

#[test]
fn a_repo_counts_against_its_buyer_while_it_is_open_at_the_cut_off() {
    let repos = sound(&[repo_offered(BUYER), repo_opened()]).repos;
    let until = |last| (date(20_211_201), date(last));
    assert_eq!(repos.held_by(BUYER, 2025, until(DAY)), 10);
    assert_eq!(repos.held_by(BUYER, 2025, until(DAY - 1)), 0);
    assert_eq!(repos.held_by(BUYER, 2020, until(DAY)), 0);
    assert_eq!(repos.held_by(SELLER, 2025, until(DAY)), 0);
}
