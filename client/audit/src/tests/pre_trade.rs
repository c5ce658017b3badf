//! Reservations for orders, which version 14 of the rules introduced.

use super::account_lifecycle::stories::frozen;
use crate::PositionPart::{Registered, Trading};
use crate::tests::fixture::*;
use crate::{Auditor, EventKind, RestrictionScope};

const UNCOVERED: &str = "has for its reservation";

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(14, entries)
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(14, entries, what);
}

/// The seller has 600 t for trading.
pub(super) fn sale(tonnes: i64) -> Entry {
    let (date, account, instrument) = (date(OPEN_DAY), SELLER, cea());
    alone(EXCHANGE, (EventKind::AllowancesReserved { date, account, instrument, tonnes }, vec![]))
}

/// The buyer has 37,062 yuan.
pub(super) fn purchase(fen: i64) -> Entry {
    let what = EventKind::MoneyReserved { date: date(OPEN_DAY), account: BUYER, bank: 102, fen };
    alone(EXCHANGE, (what, vec![]))
}

pub(super) fn released(tonnes: i64) -> Entry {
    let (date, account, instrument) = (date(OPEN_DAY), SELLER, cea());
    let what = EventKind::ReservedAllowancesReleased { date, account, instrument, tonnes };
    alone(EXCHANGE, (what, vec![]))
}

pub(super) fn ended(expired: bool, accounts: &[u64]) -> Entry {
    plain(EventKind::ReservationsEnded { date: date(OPEN_DAY), expired, accounts: accounts.into() })
}

fn moved_out(tonnes: i64) -> Entry {
    alone(A, (EventKind::HoldingMoved {}, moved(SELLER, Trading, Registered, tonnes)))
}

#[test]
fn only_the_exchange_reserves_and_only_what_the_account_may_trade() {
    sound(&[sale(599), sale(1), purchase(3_706_200)]);
    forged(&[sale(600), sale(1)], UNCOVERED);
    forged(&[purchase(3_706_201)], UNCOVERED);
    forged(&[sale(0)], "reserved quantity");
    forged(&[sale(1).by(OFFICER)], "the exchange");
    forged(&[frozen(SELLER), sale(1)], "frozen");
    forged(&[restricted(SELLER, RestrictionScope::Trading), sale(1)], "restrictions of account 1");
    forged(&all![delivered(traded(SELLER, BUYER), None), sale(1)], "OPEN");
    forged_under(13, &[sale(1)], "version 14");
}

#[test]
fn an_outflow_leaves_what_is_reserved() {
    sound(&[sale(500), moved_out(100), purchase(3_000_000), alone(OFFICER, fee(706_200))]);
    forged(&[sale(500), moved_out(101)], UNCOVERED);
    forged(&[purchase(3_000_000), alone(OFFICER, fee(706_201))], UNCOVERED);
}

#[test]
fn a_release_or_an_immediate_trade_frees_reserved_assets() {
    sound(&[sale(500), released(1).by(OFFICER), moved_out(101)]);
    forged(&[sale(500), released(501)], "released part");
    forged(&[sale(500), released(1).by(A)], "the registry");
    let before = [sale(500), settled(traded(SELLER, BUYER))];
    sound(&all![before.to_vec(), moved_out(100)]);
    forged(&all![before.to_vec(), moved_out(101)], UNCOVERED);
    sound(&[sale(600), purchase(1), ended(false, &[SELLER, BUYER]), moved_out(600)]);
    forged(&[sale(600), purchase(1), ended(false, &[BUYER])], "next accounts");
}

#[test]
fn reservations_expire_exactly_when_delivery_ends() {
    let day = || all![sale(100), delivered(traded(SELLER, BUYER), None)];
    sound(&all![day(), ended(true, &[SELLER]), finished()]);
    forged(&all![day(), finished()], "expired when delivery ended");
    forged(&[sale(100), ended(true, &[SELLER])], "DELIVERED");
}
