//! Two officers reverse a settled trade after an objection. The trade is 100 t for 4,306 yuan.

use registry_ledger::{
    AccountId, Command, ControlsCommand, DayState, Fen, ParameterName as Name, Quantity, Reason,
    Trade, TradeNumber, history,
};

use super::banks::difference;
use super::repos::instructed;
use super::{assert_rejected, document, next_event};
use crate::carry_over::later_vintage;
use crate::compliance::recall;
use crate::default::overdue;
use crate::fees;
use crate::fixture::*;

pub(crate) fn reverse_trade(day: &str, number: u64) -> Command {
    let (date, number) = (date(day), TradeNumber(number));
    Command::Controls(ControlsCommand::ReverseTrade { date, number, document: document() })
}

pub(crate) fn reversal() -> Command {
    reverse_trade("2021-12-16", 1)
}

pub(super) fn objected_to(world: World, trades: &[Trade]) -> World {
    world.day("2021-12-16", trades, DayState::Final).after([object(BUYER), resolve(BUYER)])
}

pub(crate) fn objected() -> World {
    objected_to(market(), &[trade(1)])
}

/// An account's pending, trading and registered tonnes.
fn positions(it: &Checked, account: AccountId) -> [i64; 3] {
    let held = holding(&it.world, account, cea());
    [held.pending_in.0, held.trading.0, held.registered.0]
}

#[test]
fn both_legs_go_back_once_and_the_trade_keeps_its_status() {
    let event = next_event(&objected());
    let mut it = Checked::new(objected()).after([reversal()]);
    assert_eq!([BUYER, SELLER].map(|of| available(&it.world, of)), [MONEY.0, 0]);
    assert_eq!([BUYER, SELLER].map(|of| positions(&it, of)), [[0; 3], [0, GOODS.0, 0]]);
    assert_eq!(it.world.ledger.trade_reversal(today(), TradeNumber(1)), Some(event));
    assert!(it.world.ledger.trade(today(), TradeNumber(1)).unwrap().status.is_settled());
    assert_rejected(&mut it, OFFICER, reversal(), (Reason::AlreadyReversed, "trade_number"));

    let it = it.day("2021-12-17", &[], DayState::Final);
    assert_eq!(positions(&it, BUYER), [0; 3]);
    it.check_history();
}

#[test]
fn the_allowances_come_from_pending_in_then_trading_then_registered() {
    for (in_trading, expected) in [(90, [0, 20, 60]), (50, [0, 0, 80])] {
        let small = Trade { quantity: Quantity(30), ..trade(1) };
        let it = Checked::new(objected()).day("2021-12-17", &[small], DayState::Final);
        let it = it.after([issue_of(BUYER, cea(), 50), to_registered(BUYER, 100 - in_trading)]);
        assert_eq!(positions(&it, BUYER), [30, in_trading, 150 - in_trading]);
        let it = it.after([reversal()]);
        assert_eq!(positions(&it, BUYER), expected);
        it.day("2021-12-20", &[], DayState::Final).check_history();
    }
}

#[test]
fn a_trade_is_reversed_after_its_day_was_evicted_to_disk() {
    let it = Checked::new(market()).day("2021-12-16", &[trade(1)], DayState::Final);
    let it = it.after([object(SELLER)]).after([resolve(SELLER)]);
    let it = it.day("2021-12-17", &[], DayState::Final).day("2021-12-20", &[], DayState::Final);
    let is_evictable = |ledger: &registry_ledger::Ledger| !ledger.finished_days().is_empty();
    assert_eq!([&it.world.ledger, &it.lean].map(is_evictable), [true, false]);
    let it = it.after([reversal()]);
    assert_eq!(positions(&it, BUYER), [0; 3]);
    it.check_history();
}

#[test]
fn a_refund_between_two_banks_is_instructed_on_the_next_settlement_day() {
    // The seller's bank holds the money until the refund is instructed.

    let mut it = Checked::new(objected()).on("2021-12-17").after([reversal()]);
    for as_of in ["2021-12-16", "2021-12-17"] {
        assert_eq!(difference(&mut it, ICBC, as_of, MONEY.0 - TRADE_FEN), 0, "{as_of}");
        assert_eq!(difference(&mut it, ABC, as_of, TRADE_FEN), 0, "{as_of}");
    }
    let mut it = it.day("2021-12-17", &[], DayState::Final);
    assert_eq!(difference(&mut it, ABC, "2021-12-17", 0), 0);
    let at = |bank| ["2021-12-16", "2021-12-17"].map(|day| instructed(&it, day, bank));
    assert_eq!(at(ICBC), [[(2, -TRADE_FEN)], [(2, TRADE_FEN)]]);
    assert_eq!(at(ABC), [[(1, TRADE_FEN)], [(1, -TRADE_FEN)]]);
}

#[test]
fn a_refund_within_one_bank_leaves_its_balance_unchanged() {
    let world = objected_to(market(), &[Trade { seller_bank: ICBC, ..trade(1) }]);
    let it = Checked::new(world).after([reversal()]).day("2021-12-17", &[], DayState::Final);
    assert_eq!(it.world.ledger.banks()[0].balance, MONEY);
    assert_eq!(instructed(&it, "2021-12-17", ICBC), [(1, -TRADE_FEN), (2, TRADE_FEN)]);
}

#[test]
fn a_reversed_trade_costs_no_fee_unless_the_fee_was_already_charged() {
    // 0.25 % are 2,153 fen for both trades, and 1,077 fen for one.
    let world = objected_to(market().after([set(Name::TradingFee, "0.25")]), &[trade(1), trade(2)]);
    let charge = fees::charge(BUYER, ICBC, "2021-12-16");
    for (commands, fee) in [([reversal(), charge.clone()], 1_077), ([charge, reversal()], 2_153)] {
        let it = Checked::new(world.clone()).after(commands);
        assert_eq!(available(&it.world, BUYER), MONEY.0 - TRADE_FEN - fee);
    }
}

#[test]
fn a_reversed_trade_is_not_a_sale_or_a_purchase_for_the_carry_over() {
    let it = Checked::new(market()).day("2025-12-30", &[trade(1), trade(2)], DayState::Final);
    let objection =
        Command::RaiseObjection { date: date("2025-12-30"), account: BUYER, text: document() };
    let net_sales = |it: &Checked| {
        [SELLER, BUYER]
            .map(|of| history::carry_over_standing(it, of, later_vintage()).unwrap().net_sold.0)
    };
    assert_eq!(net_sales(&it), [200, -200]);
    assert_eq!(net_sales(&it.after([objection, reverse_trade("2025-12-30", 2)])), [100, -100]);
}

#[test]
fn only_a_settled_trade_is_reversed() {
    let world = overdue([], &[trade(1), purchase(2)]).after([fail(&[2])]).until(DayState::Final);
    let mut it = Checked::new(world).after([object(POOR)]);
    let cases = [
        (reverse_trade("2021-12-16", 2), (Reason::NotReversible, "trade_number")),
        (reverse_trade("2021-12-16", 3), (Reason::UnknownTrade, "trade_number")),
        (reverse_trade("2021-12-15", 1), (Reason::UnknownDay, "date")),
    ];
    for (command, expected) in cases {
        assert_rejected(&mut it, OFFICER, command, expected);
    }
}

#[test]
fn a_trade_is_not_reversed_once_a_tonne_or_a_fen_is_gone_or_a_party_is_frozen() {
    let cases = [
        (
            vec![to_registered(BUYER, 1), recall(BUYER, cea(), 1)],
            (Reason::InsufficientHolding, "quantity_tco2e"),
        ),
        (vec![withdraw(SELLER, ABC, Fen(1))], (Reason::InsufficientCash, "amount_yuan")),
        (vec![freeze(BUYER)], (Reason::AccountFrozen, "trade_number")),
        (vec![freeze(SELLER)], (Reason::AccountFrozen, "account_id")),
    ];
    for (obstacle, expected) in cases {
        let world = objected().day("2021-12-17", &[], DayState::Open).after(obstacle);
        assert_rejected(&mut Checked::new(world), OFFICER, reversal(), expected);
    }
}

#[test]
fn a_reversal_leaves_what_accepted_trades_need() {
    let one_tonne = Trade { quantity: Quantity(1), ..trade(1) };
    let spare_tonne = vec![issue_of(BUYER, cea(), 1), to_trading(BUYER, Quantity(1))];
    let spare_money = vec![Command::Deposit { account: SELLER, bank: ABC, amount: Fen(4_306) }];
    let cases = [
        (Trade { seller: BUYER, buyer: POOR, ..one_tonne }, spare_tonne),
        (Trade { buyer: SELLER, buyer_bank: ABC, seller: POOR, ..one_tonne }, spare_money),
    ];
    for (accepted, spare) in cases {
        let mut it = Checked::new(objected()).day("2021-12-17", &[accepted], DayState::Open);
        assert_eq!(it.refused(reversal()).reason, Reason::OwedForTrades);
        it.after(spare).after([reversal()]);
    }
}
