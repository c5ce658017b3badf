//! While `sale-proceeds` is on, the proceeds of a fully reserved sale back the seller's orders. The
//! fee of 0.25 % is 1,077 fen for one trade, and 2,153 fen for two trades.

use registry_ledger::journal::{EventKind, PreTradeEvent};
use registry_ledger::{
    AccountId, Asset, BankId, Command, DayState, Fen, FreezeTarget, ParameterName as Name,
    Quantity, Reason, ReleaseScope, Trade,
};

use super::{fen, open, release, reserve, tonnes};
use crate::fixture::*;

pub(crate) const NET_FEN: i64 = TRADE_FEN - 1_077;

fn reservations(trades: i64) -> [Command; 2] {
    [reserve(SELLER, tonnes(100 * trades)), reserve(BUYER, fen(TRADE_FEN * trades))]
}

/// An open day on which firms 1 and 2 have reserved for some trades. Firm 3 can sell 100 t.
pub(crate) fn reserved_for(trades: i64) -> Checked {
    let world = market().after([
        set(Name::SaleProceeds, "on"),
        set(Name::TradingFee, "0.25"),
        issue_of(POOR, cea(), 100),
        to_trading(POOR, Quantity(100)),
        open_day(today()),
    ]);
    Checked::new(world.after(reservations(trades)))
}

fn expected(account: AccountId, bank: BankId, fen: i64) -> EventKind {
    EventKind::PreTrade(PreTradeEvent::ProceedsExpected {
        date: today(),
        account,
        bank,
        amount: Fen(fen),
    })
}

fn proceeds(it: &Checked) -> i64 {
    it.world.ledger.pre_trade_account(SELLER).unwrap().money.iter().map(|it| it.proceeds.0).sum()
}

#[test]
fn a_seller_without_money_buys_with_its_proceeds_but_cannot_withdraw_them() {
    let mut it = reserved_for(1).streamed(&[trade(1)]);
    // 4,284.52 yuan and their fee of 10.71 yuan use the whole 4,295.23 yuan.
    let line = it.world.ledger.pre_trade_account(SELLER).unwrap().money[0];
    assert_eq!([line.available.0, line.proceeds.0, line.spendable.0], [0, NET_FEN, 428_452]);
    let order = |fen| reserve(SELLER, Asset::Money(ABC, Fen(fen)));
    for command in [order(428_453), reserve(SELLER, fen(1)), withdraw(SELLER, ABC, Fen(1))] {
        assert_eq!(it.refused(command).reason, Reason::InsufficientCash);
    }
    let purchase = Trade { buyer: SELLER, buyer_bank: ABC, quantity: Quantity(99), ..sale(2) };
    let mut it = it.after([order(428_452), reserve(POOR, tonnes(99))]);
    assert_eq!(it.events_of(submit(2, &[purchase]))[1..], [expected(POOR, ABC, 426_294 - 1_066)]);
    let it = it.until(DayState::Final);
    assert_eq!(available(&it.world, SELLER), 4_306);
    assert!(!(103..=105).any(|kind| has_record(&it.world, kind)));
}

#[test]
fn a_chunk_has_one_event_for_each_seller_and_bank_with_one_rounded_fee() {
    let mut it = reserved_for(5).after([reserve(POOR, tonnes(100))]);
    let chunk = submit(1, &[sale(1), trade(2), Trade { seller_bank: ICBC, ..trade(3) }, trade(4)]);
    let both = 2 * TRADE_FEN - 2_153;
    let events = [
        expected(SELLER, ICBC, NET_FEN),
        expected(SELLER, ABC, both),
        expected(POOR, ABC, NET_FEN),
    ];
    assert_eq!(it.events_of(chunk.clone())[1..], events);
    assert_eq!(it.events_of(chunk), []);
    assert_eq!(proceeds(&it.streamed(&[trade(5)])), both + 2 * NET_FEN);
}

#[test]
fn a_sale_counts_only_if_both_parties_have_reserved_for_all_their_trades_and_are_not_frozen() {
    let obstacles = [
        release(ReleaseScope::Part(SELLER, tonnes(1))),
        release(ReleaseScope::Part(BUYER, fen(1))),
        submit(1, &[Trade { quantity: Quantity(1), ..sale(1) }]),
        submit(1, &[Trade { quantity: Quantity(1), ..purchase(1) }]),
        freeze(SELLER),
        freeze(BUYER),
        impose(tonnes_of(SELLER, GOODS.0 - 99)),
        impose(FreezeTarget::Money {
            account: BUYER,
            bank: ICBC,
            amount: Fen(MONEY.0 - TRADE_FEN + 1),
        }),
    ];
    for obstacle in obstacles {
        let it = reserved_for(1).after([obstacle.clone()]).streamed(&[trade(2)]);
        assert_eq!(proceeds(&it), 0, "{obstacle:?}");
    }
}

#[test]
fn no_sale_counts_without_the_parameter_or_on_a_disputed_day() {
    for it in
        [Checked::new(open()).after(reservations(1)), reserved_for(1).until(DayState::Disputed)]
    {
        let it = it.streamed(&[trade(1)]);
        assert!(!(103..=105).any(|kind| has_record(&it.world, kind)));
    }
}

#[test]
fn releasing_everything_ends_the_proceeds_but_not_the_sums_of_accepted_trades() {
    let mut it =
        reserved_for(1).streamed(&[trade(1)]).after([release(ReleaseScope::Account(SELLER))]);
    assert_eq!(proceeds(&it), NET_FEN);
    let ended = PreTradeEvent::ReservationsEnded {
        date: today(),
        expired: false,
        accounts: vec![SELLER, BUYER],
    };
    assert_eq!(it.events_of(release(ReleaseScope::AllAccounts)), [EventKind::PreTrade(ended)]);
    assert_eq!(proceeds(&it.after(reservations(1)).streamed(&[trade(2)])), 0);
}

#[test]
fn officers_can_end_proceeds_that_have_outlived_every_reservation() {
    let singly = [SELLER, BUYER].map(|account| release(ReleaseScope::Account(account)));
    let it = reserved_for(1).streamed(&[trade(1)]).after(singly);
    assert_eq!(proceeds(&it.after([release(ReleaseScope::AllAccounts)])), 0);
}
