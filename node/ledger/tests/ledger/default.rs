//! Default: what a held trade lacks after its deadline is covered whole or not at all.

use registry_ledger::journal::{CashEvent, EventKind, SettlementEvent};
use registry_ledger::{
    AccountId, Command, DayState, Fen, HeldReason, ParameterName as Name, Price, Quantity, Reason,
    Receipt, Trade, TradeNumber, TradeStatus, history,
};

use crate::cash::{cover, fee, fund, repay};
use crate::controls::locked_proceeds::take_proceeds;
use crate::fixture::*;

const NO_TONNES: TradeStatus = TradeStatus::Failed(HeldReason::GoodsShort);
const NO_MONEY: TradeStatus = TradeStatus::Failed(HeldReason::CashShort);

/// Right after the day's window for top-ups.
pub(crate) fn overdue(before: impl IntoIterator<Item = Command>, trades: &[Trade]) -> World {
    market().after(before).day("2021-12-16", trades, DayState::Delivered).later(WINDOW_MS + 1)
}

/// Registered tonnes of firm 3 and of the reserve's account.
pub(crate) fn tonnes(own: i64, in_reserve: i64) -> Vec<Command> {
    let given = [(POOR, own), (FUND, in_reserve)].into_iter().filter(|it| it.1 > 0);
    let given = given.map(|(account, tonnes)| issue_of(account, cea(), tonnes));
    given.chain([set(Name::ReserveAccount, "5")]).collect()
}

/// The reserve and the registry's own money at the buyer's bank.
pub(crate) fn money(reserve: i64, fees: i64) -> Vec<Command> {
    vec![fund(ICBC, Fen(reserve)), fee(BUYER, ICBC, Fen(fees))]
}

fn and(mut commands: Vec<Command>, more: Command) -> Vec<Command> {
    commands.push(more);
    commands
}

pub(crate) fn give_back(account: AccountId, tonnes: i64) -> Command {
    Command::ReturnTonnes { account, instrument: cea(), quantity: Quantity(tonnes) }
}

fn ended(it: &mut Checked, numbers: &[u64]) -> Vec<TradeStatus> {
    let Receipt::Trades(results) = it.play(fail(numbers)) else { panic!("no results") };
    let kept = |number| it.world.ledger.trade(today(), number).unwrap().status;
    assert!(results.iter().all(|result| kept(result.number) == result.status));
    results.iter().map(|result| result.status).collect()
}

/// Registered of firm 3 and of the reserve's account, and what firm 3 owes.
fn tonnes_now(world: &World) -> [i64; 3] {
    let registered = |account| holding(world, account, cea()).registered.0;
    let owed = world.ledger.tonnes_owed_by(POOR).map(|(_, owed)| owed.0).sum();
    [registered(POOR), registered(FUND), owed]
}

/// Reserve, fees, and what accounts owe.
fn money_now(world: &World) -> [i64; 3] {
    let controls = world.ledger.banks()[0].control_accounts;
    [controls.reserve.0, controls.fees.0, reserve_debt(world)]
}

/// Firm 3 owes 100 t, and has 150 t again.
fn owing_tonnes() -> World {
    overdue(tonnes(0, 100), &[sale(1)]).after([fail(&[1]), issue_of(POOR, cea(), 150)])
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::TopupOpen, "date", || (overdue([], &[sale(1)]).later(-1), fail(&[1]))),
    (Reason::TradeNotHeld, "trade_numbers[1]", || {
        (overdue(tonnes(100, 0), &[sale(1), trade(2)]), fail(&[1, 2]))
    }),
    (Reason::AccountKind, "value", || (market(), set(Name::ReserveAccount, "1"))),
    (Reason::AccountKind, "value", || (market(), set(Name::ReserveAccount, &OWN.0.to_string()))),
    (Reason::UnknownAccount, "value", || (market(), set(Name::ReserveAccount, "9"))),
    (Reason::ReserveOwed, "account_id", || (owing_tonnes(), withdraw(POOR, ABC, Fen(1)))),
    (Reason::ReserveOwed, "account_id", || {
        let world =
            overdue(money(TRADE_FEN, 1), &[purchase(1)]).after([fail(&[1]), deposit(POOR, 9)]);
        (world, withdraw(POOR, ICBC, Fen(1)))
    }),
    (Reason::ClaimExceeded, "quantity_tco2e", || (owing_tonnes(), give_back(POOR, 101))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (owing_tonnes(), give_back(POOR, 151))),
    (Reason::NotPositive, "quantity_tco2e", || (owing_tonnes(), give_back(POOR, -1))),
    (Reason::UnknownAccount, "account_id", || (owing_tonnes(), give_back(NOBODY, 1))),
    (Reason::AccountFrozen, "account_id", || {
        (owing_tonnes().after([freeze(POOR)]), give_back(POOR, 1))
    }),
    (Reason::SwitchedOff, "", || {
        (owing_tonnes().after([set(Name::ReserveAccount, "0")]), give_back(POOR, 1))
    }),
];

#[test]
fn a_sellers_tonnes_come_from_each_source_in_its_turn_or_from_none() {
    let cover = |order| set(Name::SellerCover, order);
    let rows = [
        (tonnes(130, 80), TradeStatus::Delivered, [30, 80, 0]),
        (tonnes(30, 80), TradeStatus::Delivered, [0, 10, 70]),
        (and(tonnes(30, 80), to_trading(POOR, Quantity(25))), TradeStatus::Delivered, [0, 10, 70]),
        (and(tonnes(30, 80), cover("reserve,registered")), TradeStatus::Delivered, [10, 0, 80]),
        (tonnes(30, 69), NO_TONNES, [30, 69, 0]),
        (and(tonnes(30, 69), set(Name::MustCover, "on")), NO_TONNES, [30, 69, 0]),
        (and(tonnes(30, 80), cover("reserve")), NO_TONNES, [30, 80, 0]),
        (and(tonnes(30, 80), cover("registered")), NO_TONNES, [30, 80, 0]),
        (and(tonnes(130, 180), cover("none")), NO_TONNES, [130, 180, 0]),
        (and(tonnes(30, 80), freeze(FUND)), NO_TONNES, [30, 80, 0]),
        (and(tonnes(30, 80), set(Name::ReserveAccount, "0")), NO_TONNES, [30, 80, 0]),
    ];
    for (row, (before, status, left)) in rows.into_iter().enumerate() {
        let mut it = Checked::new(overdue(before, &[sale(1)]));
        assert_eq!((ended(&mut it, &[1]), tonnes_now(&it.world)), (vec![status], left), "{row}");
        let bought = holding(&it.world, BUYER, cea()).pending_in.0;
        assert_eq!(bought, if status.is_settled() { 100 } else { 0 }, "{row}");
    }
}

#[test]
fn the_reserve_lends_nothing_to_its_own_account() {
    let mut it = Checked::new(overdue(tonnes(0, 60), &[Trade { seller: FUND, ..trade(1) }]));
    assert_eq!(ended(&mut it, &[1]), [NO_TONNES]);
}

#[test]
fn a_buyers_money_comes_from_each_source_in_its_turn_or_from_none() {
    let cover = |order| set(Name::BuyerCover, order);
    let (covered, held) = (TradeStatus::Covered, TradeStatus::Held(HeldReason::CashShort));
    let rows = [
        (money(500_000, 9), covered, [69_400, 9, TRADE_FEN]),
        (money(400_000, 40_000), covered, [0, 9_400, TRADE_FEN]),
        (and(money(400_000, 9), deposit(POOR, 30_600)), covered, [0, 9, 400_000]),
        (and(money(400_000, 40_000), cover("fees,reserve")), covered, [9_400, 0, TRADE_FEN]),
        (and(money(9, TRADE_FEN), cover("fees")), covered, [9, 0, TRADE_FEN]),
        (money(400_000, 30_599), NO_MONEY, [400_000, 30_599, 0]),
        (and(money(400_000, 40_000), cover("reserve")), NO_MONEY, [400_000, 40_000, 0]),
        (and(money(TRADE_FEN, TRADE_FEN), cover("none")), NO_MONEY, [TRADE_FEN, TRADE_FEN, 0]),
        (and(money(9, 9), fund(ABC, Fen(TRADE_FEN))), NO_MONEY, [9, 9, 0]),
        (and(money(9, 9), set(Name::MustCover, "on")), held, [9, 9, 0]),
    ];
    for (row, (before, status, left)) in rows.into_iter().enumerate() {
        let mut it = Checked::new(overdue(before, &[purchase(1)]));
        assert_eq!((ended(&mut it, &[1]), money_now(&it.world)), (vec![status], left), "{row}");
    }
}

#[test]
fn with_the_duty_to_cover_a_day_waits_until_the_reserve_is_funded() {
    let mut it = Checked::new(overdue([set(Name::MustCover, "on")], &[purchase(1)]));
    it.play(fail(&[1]));
    assert_eq!(it.refused(Command::FinalizeDay(today())).reason, Reason::TradesHeld);
    it.play(fund(ICBC, Fen(TRADE_FEN)));
    assert_eq!(ended(&mut it, &[1]), [TradeStatus::Covered]);
    it.until(DayState::Final);
}

#[test]
fn what_a_trade_lacks_now_decides_and_a_frozen_account_fails_it() {
    let mut paid = Checked::new(overdue(money(TRADE_FEN, 9), &[purchase(1), purchase(2)]));
    paid.play(deposit(POOR, 2 * TRADE_FEN));
    assert_eq!(ended(&mut paid, &[1]), [TradeStatus::Delivered]);
    paid.play(retry(&[2]));
    assert_eq!(money_now(&paid.world), [TRADE_FEN, 9, 0]);
    assert_eq!(paid.world.ledger.day(today()).unwrap().held_count, 0);

    for account in [POOR, SELLER] {
        let before = and(money(TRADE_FEN, 9), set(Name::BuyerDeadline, "999"));
        let mut it = Checked::new(overdue(before, &[purchase(1)])).after([freeze(account)]);
        assert_eq!(ended(&mut it, &[1]), [TradeStatus::Failed(HeldReason::AccountFrozen)]);
        assert_eq!(money_now(&it.world), [TRADE_FEN, 9, 0]);
    }
}

#[test]
fn each_party_has_its_own_deadline_from_the_end_of_delivery() {
    let deadlines = [set(Name::BuyerDeadline, "180"), set(Name::SellerDeadline, "240")];
    let trades = [purchase(1), Trade { seller_bank: ABC, ..sale(2) }];
    let mut it = Checked::new(overdue(deadlines, &trades)).later(HOUR_MS - 1);
    let held = [HeldReason::CashShort, HeldReason::GoodsShort].map(TradeStatus::Held);
    assert_eq!(ended(&mut it, &[1, 2]), held);
    let mut it = it.later(1);
    assert_eq!(ended(&mut it, &[1, 2]), [NO_MONEY, held[1]]);
    let mut it = it.later(HOUR_MS - 1);
    assert_eq!(ended(&mut it, &[2]), [held[1]]);
    assert_eq!(ended(&mut it.later(1), &[2]), [NO_TONNES]);
}

#[test]
fn a_trade_that_lacks_both_draws_on_neither_unless_both_are_there() {
    let of_two = Trade { seller: POOR, buyer: OWN, ..trade(1) };
    let rows = [
        (100, TRADE_FEN - 10, NO_TONNES, [0, 100, 0], [TRADE_FEN - 10, 9, 0]),
        (99, TRADE_FEN, NO_TONNES, [0, 99, 0], [TRADE_FEN, 9, 0]),
        (100, TRADE_FEN - 9, TradeStatus::Covered, [0, 0, 100], [0, 0, TRADE_FEN]),
    ];
    for (lent, reserve, status, tonnes_left, money_left) in rows {
        let before = tonnes(0, lent).into_iter().chain(money(reserve, 9));
        let mut it = Checked::new(overdue(before, &[of_two]));
        assert_eq!(ended(&mut it, &[1]), [status]);
        assert_eq!((tonnes_now(&it.world), money_now(&it.world)), (tonnes_left, money_left));
        it.check_history();
    }
}

#[test]
fn trades_of_one_call_draw_in_the_order_named_and_events_tell_that_order() {
    let before = tonnes(0, 150).into_iter().chain(money(TRADE_FEN - 9, 9));
    let mut it = Checked::new(overdue(before, &[sale(1), sale(2), purchase(3), purchase(4)]));
    let told = it.events_of(fail(&[2, 1, 4, 3]));
    // The tests of the controls cover the security of the loans.
    let told = told
        .into_iter()
        .filter(|what| {
            !matches!(
                what,
                EventKind::Cash(CashEvent::CoverSecured { .. } | CashEvent::ProceedsLocked { .. })
            )
        })
        .map(|what| match what {
            EventKind::Settlement(SettlementEvent::TonnesCovered { trade, .. }) => {
                format!("tonnes {}", trade.0)
            }
            EventKind::Settlement(SettlementEvent::ReserveToppedUp { trade, .. }) => {
                format!("fees {}", trade.0)
            }
            EventKind::Cash(CashEvent::ReserveUsed { trade, document, .. }) => {
                format!("{document} {}", trade.0)
            }
            EventKind::Settlement(SettlementEvent::HeldTradesTried { results, .. }) => {
                let each =
                    results.iter().map(|(number, status)| format!("{} {status:?}", number.0));
                each.collect::<Vec<_>>().join(", ")
            }
            other => panic!("{other:?}"),
        });
    let tried = "1 Failed(GoodsShort), 4 Held(CashShort)";
    let expected = ["tonnes 2", "2 Delivered", tried, "fees 4", "default 4", "3 Failed(CashShort)"];
    assert_eq!(told.collect::<Vec<_>>(), expected);

    let it = it.until(DayState::Final).day("2021-12-17", &[], DayState::Open);
    let steps = |number| {
        let steps = history::trade_steps(&it, today(), TradeNumber(number)).unwrap();
        steps.iter().map(|step| step.trade.status).collect::<Vec<_>>()
    };
    let [cash, goods] = [HeldReason::CashShort, HeldReason::GoodsShort].map(TradeStatus::Held);
    assert_eq!(steps(2), [TradeStatus::Accepted, goods, TradeStatus::Delivered]);
    assert_eq!(steps(4), [TradeStatus::Accepted, cash, cash, TradeStatus::Covered]);
    assert_eq!(steps(3), [TradeStatus::Accepted, cash, NO_MONEY]);
    it.check_history();
}

#[test]
fn who_has_repaid_withdraws_again() {
    let mut it = Checked::new(owing_tonnes()).after([give_back(POOR, 99)]);
    assert_eq!(it.refused(withdraw(POOR, ABC, Fen(1))).reason, Reason::ReserveOwed);
    let it = it.after([give_back(POOR, 1), withdraw(POOR, ABC, Fen(TRADE_FEN))]);
    assert_eq!(tonnes_now(&it.world), [50, 100, 0]);

    let world = overdue(money(TRADE_FEN - 9, 9), &[purchase(1)]).after([fail(&[1])]);
    let repaid = [deposit(POOR, TRADE_FEN + 1), repay(POOR, ICBC, Fen(TRADE_FEN))];
    let it = Checked::new(world).after(repaid).after([withdraw(POOR, ICBC, Fen(1))]);
    assert_eq!(money_now(&it.world), [TRADE_FEN, 0, 0]);
}

#[test]
fn an_account_that_has_nothing_but_a_debt_of_tonnes_is_not_closed() {
    let world = overdue(tonnes(0, 100), &[sale(1)]).after([fail(&[1])]).until(DayState::Final);
    // The locked proceeds pay for only 91 t at this price, and a fee takes the remaining 29 yuan.
    let rise = Trade { price: Price(4_700), quantity: Quantity(1_000), ..trade(1) };
    let world = world.day("2021-12-17", &[rise], DayState::Final).on("2021-12-22");
    let refused =
        world.after([take_proceeds(ABC), fee(POOR, ABC, Fen(2_900))]).refused(close(POOR, None));
    assert_eq!(refused.reason, Reason::AccountInUse);
    assert!(refused.to_string().contains("owes the reserve"), "{refused}");
}

fn status(world: &World) -> TradeStatus {
    world.ledger.trade(today(), trade(1).number).unwrap().status
}

#[test]
fn a_held_trade_is_tried_again_or_covered_after_the_time_for_top_ups() {
    let held = World::with_trades(&[purchase(1)], DayState::Delivered).later(WINDOW_MS + 1);
    let retried = held.clone().after([deposit(POOR, TRADE_FEN), retry(&[1])]);
    assert_eq!(status(&retried), TradeStatus::Delivered);

    let funded = held.after([fund(ICBC, Fen(TRADE_FEN))]);
    assert_eq!(status(&funded.clone().after([fail(&[1])])), TradeStatus::Covered);
    let unmoved = World::with_trades(&[sale(1)], DayState::Delivered).later(WINDOW_MS + 1);
    assert_eq!(
        status(&unmoved.after([issue_of(POOR, cea(), 100), fail(&[1])])),
        TradeStatus::Delivered
    );

    let mut owing = funded.after([cover(1), deposit(POOR, 1)]);
    assert_eq!(owing.refused(withdraw(POOR, ICBC, Fen(1))).reason, Reason::ReserveOwed);
}
