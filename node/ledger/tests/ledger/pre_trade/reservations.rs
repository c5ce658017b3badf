//! How reservations are made, used, released and expired.

use registry_ledger::journal::{EventKind, PreTradeEvent};
use registry_ledger::{
    AccountId, Asset, BankId, Command, DayState, Fen, MarketReceipt, ParameterName, Percent,
    PreTradeCommand, Price, Quantity, Reason, ReleaseScope, Restricted, Trade,
};

use super::{fen, open, release, reserve, tonnes};
use crate::fixture::*;
use crate::pledge;

fn reserved(it: &Checked, account: AccountId) -> Vec<Asset> {
    it.world.ledger.reservations_of(account)
}

#[test]
fn reservations_add_up_to_the_balance_and_move_nothing() {
    let before = open();
    let mut it = Checked::new(before.clone()).after([reserve(SELLER, tonnes(GOODS.0 - 7))]);
    let line = it.world.ledger.pre_trade_account(SELLER).unwrap().allowances[0];
    assert_eq!((line.tradable, line.reserved.0, line.sellable.0), (GOODS, GOODS.0 - 7, 7));
    let refused = it.refused(reserve(SELLER, tonnes(8)));
    assert_eq!(why(&refused), (Reason::InsufficientHolding, "quantity_tco2e"));

    let receipt = of_market(it.play(reserve(SELLER, tonnes(7))));
    assert_eq!(receipt, MarketReceipt::Recorded { event: it.end().event });
    assert_eq!(reserved(&it, SELLER), [tonnes(GOODS.0)]);
    assert_eq!(it.world.ledger.account(SELLER), before.ledger.account(SELLER));
}

#[test]
fn a_wrong_reservation_is_rejected() {
    let rows = [
        (NOBODY, tonnes(1), (Reason::UnknownAccount, "account_id")),
        (SELLER, tonnes(0), (Reason::NotPositive, "quantity_tco2e")),
        (SELLER, tonnes(i64::MAX), (Reason::InsufficientHolding, "quantity_tco2e")),
        // The province's allowances are registered, and not tradable.
        (OWN, tonnes(1), (Reason::InsufficientHolding, "quantity_tco2e")),
        (BUYER, fen(-1), (Reason::NotPositive, "amount_yuan")),
        (BUYER, fen(i64::MAX), (Reason::InsufficientCash, "amount_yuan")),
        (BUYER, Asset::Money(BankId(999), Fen(1)), (Reason::UnknownBank, "bank_id")),
        (
            SELLER,
            Asset::TradingAllowances(code("CEA-2030"), Quantity(1)),
            (Reason::WrongInstrument, "instrument"),
        ),
    ];
    let mut it = Checked::new(open());
    for (account, asset, expected) in rows {
        assert_eq!(why(&it.refused(reserve(account, asset))), expected, "{asset:?}");
    }
    for (mut world, reason) in [
        (market(), Reason::UnknownDay),
        (open().until(DayState::Closed), Reason::DayClosed),
        (open().after([Command::SuspendDay(today())]), Reason::DayState),
    ] {
        assert_eq!(why(&world.refused(reserve(SELLER, tonnes(1)))), (reason, "date"));
    }
}

#[test]
fn an_account_that_may_not_trade_has_nothing_to_sell_or_reserve() {
    for (claim, reason) in [
        (freeze(SELLER), Reason::AccountFrozen),
        (restrict(SELLER, Restricted::Trading), Reason::AccountRestricted),
        (restrict(SELLER, Restricted::All), Reason::AccountRestricted),
    ] {
        let mut world = open().after([deposit(SELLER, 5), claim]);
        let view = world.ledger.pre_trade_account(SELLER).unwrap();
        assert_eq!(view.is_frozen, reason == Reason::AccountFrozen);
        assert_eq!(view.is_restricted, reason == Reason::AccountRestricted);
        assert_eq!((view.allowances[0].sellable.0, view.money[0].spendable.0), (0, 0));
        assert_eq!(why(&world.refused(reserve(SELLER, tonnes(1)))), (reason, "account_id"));
    }
    // These scopes do not prevent trading, so the exchange does not learn of them.
    let others = open().after([Restricted::Units, Restricted::Cash].map(|it| restrict(SELLER, it)));
    assert_eq!(others.ledger.pre_trade_account(SELLER), open().ledger.pre_trade_account(SELLER));
    others.after([reserve(SELLER, tonnes(1))]);
}

#[test]
fn the_market_has_the_limits_that_trades_are_checked_against() {
    assert_eq!(World::market().ledger.pre_trade_market().day, None);
    let mut world = World::open();
    let market = world.ledger.pre_trade_market();
    assert_eq!((market.day, market.trading_fee), (Some((today(), DayState::Open)), Percent(0)));
    let limits = market.instruments[0];
    assert_eq!((limits.instrument, limits.block_threshold), (cea(), Quantity(100_000)));
    let (_, highest) = limits.prices.listed.unwrap();
    world.ok(settle(Trade { price: highest, ..trade(1) }));
    let above = settle(Trade { price: Price(highest.0 + 1), ..trade(2) });
    assert_eq!(world.refused(above).reason, Reason::PriceLimit);
}

#[test]
fn money_is_reserved_and_spendable_only_together_with_its_fee() {
    let world = market().after([set(ParameterName::TradingFee, "0.05")]);
    let mut world = world.after([deposit(POOR, 1_000_000)]).day("2021-12-16", &[], DayState::Open);
    let spendable = |it: &World| it.ledger.pre_trade_account(POOR).unwrap().money[0].spendable.0;
    // 9,995.00 yuan and a fee of 5.00 yuan use the whole 10,000.00 yuan.
    assert_eq!(spendable(&world), 999_500);
    assert_eq!(world.refused(reserve(POOR, fen(999_501))).reason, Reason::InsufficientCash);

    world.ok(reserve(POOR, fen(800_000)));
    assert_eq!(spendable(&world), 199_500);
    let refused = world.refused(withdraw(POOR, ICBC, Fen(199_601)));
    assert_eq!(refused.reason, Reason::ReservedForOrders);
    assert!(refused.to_string().contains("8004.00 yuan at bank 102"), "{refused}");
    world.ok(withdraw(POOR, ICBC, Fen(199_600)));
    assert_eq!(spendable(&world), 0);
}

#[test]
fn an_immediate_trade_uses_up_the_reservations_of_its_parties() {
    let it =
        Checked::new(open()).after([reserve(SELLER, tonnes(130)), reserve(BUYER, fen(TRADE_FEN))]);
    let it = it.after([settle(trade(1))]);
    assert_eq!((reserved(&it, SELLER), reserved(&it, BUYER)), (vec![tonnes(30)], vec![]));
    assert_eq!(reserved(&it.after([settle(trade(2))]), SELLER), []);
}

#[test]
fn a_sale_of_collateral_leaves_the_pledgors_reservation() {
    let date = date("2022-10-12");
    let reserve =
        |account, asset| Command::PreTrade(PreTradeCommand::Reserve { date, account, asset });
    let world = pledge::enforcing().after([
        reserve(SELLER, tonnes(130)),
        reserve(BUYER, fen(TRADE_FEN + 9)),
        pledge::sell(pledge::sale(7, 100)),
    ]);
    assert_eq!(world.ledger.reservations_of(SELLER), [tonnes(130)]);
    assert_eq!(world.ledger.reservations_of(BUYER), [fen(9)]);
}

#[test]
fn reservations_last_until_the_last_trade_is_delivered() {
    let it =
        Checked::new(open()).after([reserve(SELLER, tonnes(500)), reserve(BUYER, fen(MONEY.0))]);
    let mut it =
        it.streamed(&[trade(1), trade(2)]).until(DayState::Confirmed).after([deliver(1, 1)]);
    assert_eq!(reserved(&it, SELLER), [tonnes(500)]);

    let accounts = vec![SELLER, BUYER];
    let ended = EventKind::PreTrade(PreTradeEvent::ReservationsEnded {
        date: today(),
        expired: true,
        accounts,
    });
    assert_eq!(it.events_of(deliver(2, 1)).last(), Some(&ended));
    assert_eq!(it.events_of(deliver(1, 2)), []);
    it.after([withdraw(BUYER, ICBC, Fen(MONEY.0 - 2 * TRADE_FEN))]).check_history();
}

#[test]
fn reservations_expire_on_a_day_without_trades_and_survive_a_repeated_earlier_delivery() {
    let it = Checked::new(open()).after([reserve(SELLER, tonnes(5))]).until(DayState::Final);
    assert_eq!(reserved(&it, SELLER), []);

    let (date, account, asset) = (date("2021-12-17"), SELLER, tonnes(6));
    let mut it = (it.day("2021-12-17", &[], DayState::Open)).after([
        Command::PreTrade(PreTradeCommand::Reserve { date, account, asset }),
        deliver(1, 1),
    ]);
    let refused = it.refused(release(ReleaseScope::AllAccounts));
    assert_eq!(
        (why(&refused), reserved(&it, SELLER)),
        ((Reason::NotReserved, "date"), vec![asset])
    );
}

#[test]
fn a_release_applies_to_a_part_to_an_account_or_to_all_accounts() {
    let all = [reserve(SELLER, tonnes(10)), reserve(SELLER, fen(4)), reserve(BUYER, fen(20))];
    let mut it = Checked::new(open().after([deposit(SELLER, 4)])).after(all);
    for (scope, field) in [
        (ReleaseScope::Part(SELLER, tonnes(11)), "quantity_tco2e"),
        (ReleaseScope::Part(BUYER, fen(21)), "amount_yuan"),
        (ReleaseScope::Account(POOR), "account_id"),
    ] {
        assert_eq!(why(&it.refused(release(scope))), (Reason::NotReserved, field));
    }
    let negative = it.refused(release(ReleaseScope::Part(SELLER, tonnes(-1))));
    assert_eq!(negative.reason, Reason::NotPositive);

    it.play(release(ReleaseScope::Part(SELLER, tonnes(3))));
    assert_eq!(reserved(&it, SELLER), [tonnes(7), fen(4)]);
    assert_eq!(it.events_of(release(ReleaseScope::Account(SELLER))).len(), 2);
    assert_eq!((reserved(&it, SELLER), reserved(&it, BUYER)), (vec![], vec![fen(20)]));
    it.play(release(ReleaseScope::AllAccounts));
    assert_eq!(reserved(&it, BUYER), []);
}

#[test]
fn officers_stop_an_exchange_that_reserves_everything() {
    let everything = || [reserve(SELLER, tonnes(GOODS.0)), reserve(BUYER, fen(MONEY.0))];
    let remedy = [Command::SuspendDay(today()), release(ReleaseScope::AllAccounts)];
    let mut it = Checked::new(open()).after(everything()).after(remedy);
    for again in everything() {
        assert_eq!(it.outcome("exchange/sh", again).unwrap_err().reason, Reason::DayState);
    }
    let view = it.world.ledger.pre_trade_account(BUYER).unwrap();
    assert_eq!((view.money[0].available, view.money[0].reserved), (MONEY, Fen(0)));
}
