//! Under `strict`, the proceeds of lent allowances secure the seller's debt.

use super::*;
use crate::ParameterName::Controls;
use crate::TradeStatus::Delivered;
use crate::tests::rules_v9::defaults::{covered, result, undelivered};

/// The price of the 20 t that the reserve lends.
const LOCKED_FEN: i64 = 86_120;

fn held() -> Vec<Entry> {
    all![undelivered(1_020, BUYER), row(2, Controls, "", "strict")]
}

fn cover() -> Entry {
    covered(300, 20, 20).and(result(Delivered))
}

fn locked(fen: i64, repay_by: u32) -> Change {
    let (date, instrument, repay_by) = (date(OPEN_DAY), cea(), date(repay_by));
    let (account, bank) = (LOADED, 103);
    let what = EventKind::ProceedsLocked { date, trade: 21, account, bank, instrument, repay_by };
    (what, set_aside(account, bank, fen))
}

fn owing() -> Vec<Entry> {
    let issuance = officers(issue(LOADED, 30, "more"));
    all![held(), cover().and(locked(LOCKED_FEN, REPAY_BY)), issuance]
}

fn returned(tonnes: i64) -> Entry {
    let what = EventKind::TonnesReturned { account: LOADED, instrument: cea(), owed: 20 - tonnes };
    alone(OFFICER, (what, handed_over(LOADED, BUYER, tonnes)))
}

#[test]
fn the_proceeds_of_lent_allowances_are_locked_under_strict_only() {
    let lock = cover().and(locked(LOCKED_FEN, REPAY_BY));
    sound(&all![held(), lock]);
    forged(&all![held(), cover()], "ProceedsLocked");
    forged(&all![held(), cover().and(locked(LOCKED_FEN - 1, REPAY_BY))], "postings");
    forged(&all![held(), cover().and(locked(LOCKED_FEN, REPAY_BY + 1))], "20211221");
    forged(&all![undelivered(1_020, BUYER), lock], "cause of the event");
    judged(&story(12, &all![held(), cover()])).expect("earlier rules lock nothing");
}

#[test]
fn the_last_return_unlocks_the_proceeds() {
    let what = EventKind::ProceedsUnlocked { account: LOADED, bank: 103, instrument: cea() };
    let unlocked = |fen| (what.clone(), released(LOADED, 103, fen));
    sound(&all![owing(), returned(20).and(unlocked(LOCKED_FEN))]);
    forged(&all![owing(), returned(20)], "ProceedsUnlocked");
    forged(&all![owing(), returned(20).and(unlocked(1))], "postings");
    forged(&all![owing(), returned(19).and(unlocked(LOCKED_FEN))], "cause of the event");
}

#[test]
fn overdue_proceeds_pay_the_owed_tonnes_at_the_last_close() {
    let taken = |fen: i64, owed, days: i64| {
        let (account, bank, instrument, document) = (LOADED, 103, cea(), document());
        let what = EventKind::LockedProceedsTaken { account, bank, instrument, owed, document };
        let paid = vec![pending_out(account, bank, -fen), pot(bank, CashPot::Reserve, fen)];
        let rest = released(account, bank, LOCKED_FEN - fen);
        officers((what, [paid, rest].concat())).later(days * DAY_MS)
    };
    let (debt, fen) = (all![owing(), returned(5)], 15 * 4_306);
    assert!(!sound(&all![debt, taken(fen, 0, 6)]).dues.owes_reserve(LOADED));
    forged(&all![debt, taken(fen + 1, 0, 6)], "postings");
    forged(&all![debt, taken(fen, 1, 6)], "still owes");
    forged(&all![debt, taken(fen, 0, 5)], "time to repay the reserve is over");
    forged(&all![debt, taken(fen, 0, 6).by(OFFICER)], "Approval");
    forged(&all![debt, frozen(LOADED), taken(fen, 0, 6)], "account 4 is frozen");
    forged(&[taken(fen, 0, 6)], "locked proceeds of account 4");
}
