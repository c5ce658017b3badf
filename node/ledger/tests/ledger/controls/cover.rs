//! Cover from the reserve is bounded and secured.

use registry_ledger::{
    AuctionNotice, BankId, Command, ControlsCommand, DayState, Fen, FreezeTarget,
    ParameterName as Name, Price, Quantity, Reason, Trade, TradeKind, TradeNumber,
};

use super::{assert_accepted, assert_rejected, assert_rejects, document};
use crate::auctions::{announce, bid, notice};
use crate::cash::{cover, fund, repay};
use crate::default::{overdue, tonnes};
use crate::fixture::*;

const BEYOND: (Reason, &str) = (Reason::CoverLimit, "trade_number");

fn reserves() -> Vec<Command> {
    let money = [ICBC, ABC].map(|bank| fund(bank, Fen(5_000_000_000)));
    tonnes(0, 1_000).into_iter().chain(money).collect()
}

/// Firm 3, which has nothing, is short in an auction trade of 100 t. The previous close is 43.06.
fn auction_default(is_buyer: bool, price: i64) -> World {
    let trade = Trade { price: Price(price), ..bid(1) };
    let trade =
        if is_buyer { Trade { buyer: POOR, ..trade } } else { Trade { seller: POOR, ..trade } };
    let notice =
        AuctionNotice { applicant: trade.seller, lowest: Price(1), highest: None, ..notice() };
    overdue(reserves().into_iter().chain([announce(notice)]), &[trade])
}

fn is_covered(it: &mut Checked, number: u64) -> bool {
    it.play(fail(&[number]));
    it.world.ledger.trade(today(), TradeNumber(number)).unwrap().status.is_settled()
}

#[test]
fn the_reserve_covers_prices_up_to_the_edge_of_the_block_band() {
    let cases =
        [(true, 5_598, true), (true, 5_599, false), (false, 3_014, true), (false, 3_013, false)];
    for (is_buyer, price, expected) in cases {
        let mut it = Checked::new(auction_default(is_buyer, price));
        assert_eq!(is_covered(&mut it, 1), expected, "{price}");
    }
    assert_rejects(auction_default(true, 5_599), OFFICER, cover(1), BEYOND);
}

#[test]
fn the_default_limit_is_ten_million_yuan() {
    for (own_fen, expected) in [(4_000, true), (3_999, false)] {
        let kind = TradeKind::Block;
        let trade = Trade { kind, quantity: Quantity(250_001), price: Price(4_000), ..purchase(1) };
        let world = overdue(reserves().into_iter().chain([deposit(POOR, own_fen)]), &[trade]);
        assert_eq!(is_covered(&mut Checked::new(world), 1), expected);
    }
}

#[test]
fn one_limit_counts_the_debts_at_all_banks_and_the_lent_allowances() {
    let at_other_bank = Trade { buyer_bank: ABC, ..purchase(2) };
    let trades = [purchase(1), at_other_bank, sale(3)];
    for (limit, expected) in [("12918", true), ("12917", false)] {
        for order in [[1, 2, 3], [3, 1, 2]] {
            // The seller's proceeds go to a bank at which it does not pay.
            let open_bank = Command::OpenBank { bank: BankId(104), name: "B".into() };
            let mut trades = trades;
            trades[2].seller_bank = BankId(104);
            let world = overdue(reserves().into_iter().chain([open_bank]), &trades);
            let mut it = Checked::new(world.after([set(Name::CoverLimit, limit)]));
            assert_eq!(order.map(|number| is_covered(&mut it, number)), [true, true, expected]);
        }
    }
}

/// Firm 3 is short of money for 100 t at 43.06. It has `own_fen`.
pub(crate) fn short_buyer(own_fen: i64) -> World {
    let own = (own_fen > 0).then(|| deposit(POOR, own_fen));
    overdue(reserves().into_iter().chain(own), &[purchase(1)])
}

pub(crate) fn take_security() -> Command {
    Command::Controls(ControlsCommand::TakeSecurity {
        account: POOR,
        bank: ICBC,
        document: document(),
    })
}

fn debtor(own_fen: i64) -> Checked {
    Checked::new(short_buyer(own_fen)).after([fail(&[1])])
}

/// The debtor's pledged, pending and trading tonnes, and its debt.
fn position(it: &Checked) -> [i64; 4] {
    let held = holding(&it.world, POOR, cea());
    [held.pledged.0, held.pending_in.0, held.trading.0, reserve_debt(&it.world)]
}

#[test]
fn what_the_reserve_paid_for_is_locked_until_the_last_fen_is_repaid() {
    for command in [fail(&[1]), cover(1)] {
        let it = Checked::new(short_buyer(0)).after([command]);
        assert_eq!(position(&it), [100, 0, 0, TRADE_FEN]);
    }
    let mut it = debtor(0).until(DayState::Final).day("2021-12-17", &[], DayState::Final);
    assert_accepted(&mut it, "bank/102", payment("P1", deposit(POOR, TRADE_FEN)));
    it.play(repay(POOR, ICBC, Fen(TRADE_FEN - 1)));
    assert_eq!(position(&it), [100, 0, 0, 1]);
    it.play(repay(POOR, ICBC, Fen(1)));
    assert_eq!(position(&it), [0, 100, 0, 0]);
    assert_eq!(it.world.ledger.security(POOR, ICBC), None);
    let it = it.day("2021-12-20", &[], DayState::Open);
    assert_eq!(position(&it), [0, 0, 100, 0]);
    it.check_history();
}

#[test]
fn a_further_cover_adds_to_the_security_and_keeps_its_deadline() {
    let it =
        debtor(0).until(DayState::Final).day("2021-12-17", &[purchase(1)], DayState::Delivered);
    let numbers = vec![TradeNumber(1)];
    let it = it.later(3 * HOUR_MS).after([Command::FailHeld { date: date("2021-12-17"), numbers }]);
    let security = it.world.ledger.security(POOR, ICBC).unwrap();
    assert_eq!(security.repay_by, date("2021-12-21"));
    assert_eq!(security.allowances, [(cea(), Quantity(200))]);
}

#[test]
fn the_security_is_taken_after_the_last_day_to_repay_and_only_as_far_as_needed() {
    // A debt of 430.61 yuan is one fen more than 10 t at 43.06.
    for (debt, taken) in [(TRADE_FEN, 100), (43_060, 10), (43_061, 11)] {
        let mut it = debtor(TRADE_FEN - debt).on("2021-12-21").later(8 * HOUR_MS - 1);
        assert_rejected(&mut it, OFFICER, take_security(), (Reason::CurePeriodOpen, "account_id"));
        let mut it = it.later(1).after([take_security()]);
        assert_eq!(position(&it), [0, 100 - taken, 0, 0]);
        assert_eq!(holding(&it.world, FUND, cea()).registered.0, 1_000 + taken);
        assert_rejected(&mut it, OFFICER, take_security(), (Reason::UnknownClaim, "account_id"));
    }
}

#[test]
fn a_debt_remains_if_the_security_has_lost_value() {
    let fall = Trade { price: Price(4_000), quantity: Quantity(1_000), ..trade(1) };
    let it = debtor(0).until(DayState::Final).day("2021-12-17", &[fall], DayState::Final);
    let it = it.on("2021-12-22").after([take_security()]);
    assert_eq!(position(&it), [0, 0, 0, 30_600]);
}

#[test]
fn the_security_is_not_taken_from_a_frozen_account_or_without_a_reserve_account() {
    let cases = [
        (freeze(POOR), (Reason::AccountFrozen, "account_id")),
        (set(Name::ReserveAccount, "0"), (Reason::SwitchedOff, "")),
    ];
    for (obstacle, expected) in cases {
        let mut it = debtor(0).on("2021-12-22").after([obstacle]);
        assert_rejected(&mut it, OFFICER, take_security(), expected);
    }
}

#[test]
fn a_courts_freeze_of_tonnes_leaves_the_security_intact() {
    let target = FreezeTarget::Tonnes { account: POOR, instrument: cea(), quantity: Quantity(1) };
    let mut it = debtor(0);
    assert_eq!(it.refused(impose(target)).reason, Reason::InsufficientHolding);
}
