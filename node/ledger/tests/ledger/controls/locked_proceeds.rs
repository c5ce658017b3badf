//! The proceeds of allowances that the reserve lent secure the seller's debt.

use registry_ledger::{
    AuctionNotice, BankId, Command, ControlsCommand, DayState, Fen, FreezeTarget, Price, Quantity,
    Reason, Trade, TradeKind,
};

use super::{assert_rejected, cash_at, document};
use crate::auctions::{announce, bid, notice};
use crate::cash::fund;
use crate::default::{give_back, overdue, tonnes};
use crate::fixture::*;

pub(crate) fn take_proceeds(bank: BankId) -> Command {
    let (account, instrument, document) = (POOR, cea(), document());
    Command::Controls(ControlsCommand::TakeLockedProceeds { account, bank, instrument, document })
}

/// Firm 3 has sold 100 t at 43.06, and has only `own` registered tonnes.
pub(crate) fn short_seller(own: i64) -> World {
    overdue(tonnes(own, 1_000), &[sale(1)])
}

fn debtor() -> Checked {
    Checked::new(short_seller(0)).after([fail(&[1])]).until(DayState::Final)
}

fn owed(it: &Checked) -> i64 {
    it.world.ledger.tonnes_owed_by(POOR).map(|(_, tonnes)| tonnes.0).sum()
}

#[test]
fn only_the_proceeds_of_the_lent_tonnes_are_locked() {
    for (own, locked) in [(0, TRADE_FEN), (30, 301_420), (100, 0)] {
        let it = Checked::new(short_seller(own)).after([fail(&[1])]);
        assert_eq!(cash_at(&it, POOR, ABC), [TRADE_FEN - locked, locked], "{own} t");
    }
}

#[test]
fn the_proceeds_are_locked_when_the_reserve_also_pays_for_the_buyer() {
    let before = tonnes(0, 1_000).into_iter().chain([fund(ICBC, Fen(TRADE_FEN))]);
    let world = overdue(before, &[Trade { buyer: SELLER, ..sale(1) }]);
    let it = Checked::new(world).after([fail(&[1])]);
    assert_eq!(cash_at(&it, POOR, ABC), [0, TRADE_FEN]);
    it.check_history();
}

#[test]
fn a_seller_in_default_cannot_pass_the_proceeds_to_a_friend() {
    let sale = Trade { kind: TradeKind::Block, quantity: Quantity(230_000), ..sale(1) };
    let (quantity, price) = (Quantity(1), Price(990_380_000));
    let gift = Trade { buyer: POOR, buyer_bank: ABC, quantity, price, ..bid(1) };
    let auction = AuctionNotice { date: date("2021-12-17"), highest: None, ..notice() };

    let it = Checked::new(overdue(tonnes(0, 230_000), &[sale]))
        .after([fail(&[1])])
        .until(DayState::Final)
        .after([announce(auction)]);
    let received = cash_at(&it.day("2021-12-17", &[gift], DayState::Delivered), SELLER, ABC)[0];
    assert_eq!(received, 0);
}

#[test]
fn the_proceeds_at_all_banks_are_unlocked_with_the_last_returned_tonne() {
    let elsewhere = Trade { seller_bank: ICBC, ..sale(2) };
    let world = overdue(tonnes(0, 1_000), &[sale(1), elsewhere]);
    let it = Checked::new(world).after([
        fail(&[1, 2]),
        issue_of(POOR, cea(), 200),
        give_back(POOR, 199),
    ]);
    assert_eq!([ICBC, ABC].map(|bank| cash_at(&it, POOR, bank)), [[0, TRADE_FEN]; 2]);
    let it = it.after([give_back(POOR, 1)]);
    assert_eq!([ICBC, ABC].map(|bank| cash_at(&it, POOR, bank)), [[TRADE_FEN, 0]; 2]);
    it.check_history();
}

#[test]
fn a_further_loan_adds_to_the_lock_and_keeps_its_deadline() {
    let it = debtor().day("2021-12-17", &[sale(1)], DayState::Delivered).with_first_trade_failed();
    let locks = it.world.ledger.locked_proceeds_of(POOR, cea());
    let locks: Vec<_> = locks.map(|(bank, it)| (bank, it.repay_by, it.amount.0)).collect();
    assert_eq!(locks, [(ABC, date("2021-12-21"), 2 * TRADE_FEN)]);
}

#[test]
fn the_reserve_takes_whole_tonnes_at_the_delivered_price_after_the_last_day_to_repay() {
    // At 47.00 the 4,306 yuan buy 91 t, and 29 yuan are left.
    for (close, taken, still_owed) in
        [(4_306, TRADE_FEN, 0), (4_000, 400_000, 0), (4_700, 427_700, 9)]
    {
        let it = debtor().day(
            "2021-12-17",
            &[Trade { price: Price(close), quantity: Quantity(1_000), ..trade(1) }],
            DayState::Final,
        );
        let mut it = it.on("2021-12-21").later(8 * HOUR_MS - 1);
        assert_rejected(
            &mut it,
            OFFICER,
            take_proceeds(ABC),
            (Reason::CurePeriodOpen, "account_id"),
        );
        let mut it = it.later(1).after([take_proceeds(ABC)]);
        assert_eq!((cash_at(&it, POOR, ABC), owed(&it)), ([TRADE_FEN - taken, 0], still_owed));
        assert_eq!(it.world.ledger.banks()[1].control_accounts.reserve, Fen(taken));
        assert_rejected(&mut it, OFFICER, take_proceeds(ABC), (Reason::UnknownClaim, "account_id"));
        it.check_history();
    }
}

#[test]
fn a_taking_that_ends_the_debt_unlocks_the_proceeds_at_other_banks() {
    let elsewhere = Trade { seller_bank: ICBC, ..sale(2) };
    let world = overdue(tonnes(0, 1_000), &[sale(1), elsewhere]);
    let it = Checked::new(world).after([
        fail(&[1, 2]),
        issue_of(POOR, cea(), 150),
        give_back(POOR, 150),
    ]);
    let it = it.on("2021-12-22").after([take_proceeds(ABC)]);
    assert_eq!(
        [ICBC, ABC].map(|bank| cash_at(&it, POOR, bank)),
        [[TRADE_FEN, 0], [TRADE_FEN / 2, 0]]
    );
}

#[test]
fn proceeds_are_not_taken_from_a_frozen_account_or_at_another_bank() {
    let mut it = debtor().on("2021-12-22").after([freeze(POOR)]);
    assert_rejected(&mut it, OFFICER, take_proceeds(ABC), (Reason::AccountFrozen, "account_id"));
    assert_rejected(&mut it, OFFICER, take_proceeds(ICBC), (Reason::UnknownClaim, "account_id"));
}

#[test]
fn a_courts_freeze_of_money_leaves_the_locked_proceeds_intact() {
    let order = impose(FreezeTarget::Money { account: POOR, bank: ABC, amount: Fen(1) });
    assert_rejected(&mut debtor(), OFFICER, order, (Reason::InsufficientCash, "amount_yuan"));
}
