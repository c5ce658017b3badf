//! Losses that the rules still permit under `strict`. Closing each one is a decision about the
//! market's design. The random runs avoid them or list them by name, and each test here shows one
//! with its numbers. When a rule closes a hole, move its test to `controls/`.

use registry_ledger::{
    AccountId, AuctionNotice, AuctionSide, Command, DayState, Fen, ObligationStatus, PledgeCommand,
    PledgeId, PledgeState, Price, Quantity, Reason, Reversible, Trade, TradeKind, TradeNumber,
    TradeStatus,
};

use crate::auctions::{announce, bid, notice};
use crate::cash::fund;
use crate::compliance::{apply, decline, holding, hubei, issue, record, year};
use crate::controls::{available, basic, order_of_officers, reverse, strict};
use crate::default::{overdue, purchase, sale, tonnes};
use crate::holder::{ask_help, deposit, give_help, ok_as};
use crate::real_market::{Plays, market, traded_on};
use crate::world::{
    ABC, BUYER, ICBC, POOR, SELLER, WINDOW_MS, World, cea, date, fail, open_day, settle, today,
    trade,
};
use crate::{opening, pledge};

fn auction_at_any_price(day: &str) -> AuctionNotice {
    let quantity = Quantity(1_000);
    AuctionNotice { date: date(day), quantity, lowest: Price(1), highest: None, ..notice() }
}

fn debt(world: &World) -> i64 {
    world.ledger.claims().map(|(.., claim)| claim.0).sum()
}

/// Lets the last day's only trade fail, and makes the day final.
fn failed(world: World) -> World {
    let date = world.ledger.last_day().unwrap().date;
    let fail = Command::FailHeld { date, numbers: vec![TradeNumber(1)] };
    world.later(WINDOW_MS + 1).after([fail]).until(DayState::Final)
}

#[test]
fn a_seller_in_default_passes_the_proceeds_of_lent_allowances_to_a_friend() {
    let sale = Trade { kind: TradeKind::Block, quantity: Quantity(230_000), ..sale(1) };
    let world = strict(overdue(tonnes(0, 230_000), &[sale])).after([fail(&[1])]);
    let gift = Trade {
        buyer: POOR,
        buyer_bank: ABC,
        quantity: Quantity(1),
        price: Price(990_380_000),
        ..bid(1)
    };
    let world = world.until(DayState::Final).after([announce(auction_at_any_price("2021-12-17"))]);
    let world = world.day("2021-12-17", &[gift], DayState::Final);
    assert_eq!([POOR, SELLER].map(|account| available(&world, account)), [0, 990_380_000]);
    assert_eq!(world.ledger.tonnes_owed_by(POOR).next(), Some((cea(), Quantity(230_000))));
}

#[test]
fn an_immediate_trade_takes_the_money_that_an_accepted_trade_needs() {
    let before = [fund(ICBC, Fen(430_600)), deposit(POOR, 430_600)];
    let world = strict(market().after(before)).day("2021-12-16", &[purchase(1)], DayState::Open);
    let gift = Trade { buyer: POOR, quantity: Quantity(1), price: Price(430_600), ..bid(2) };
    let world = world.after([announce(auction_at_any_price("2021-12-16")), settle(gift)]);
    assert_eq!(debt(&failed(world.until(DayState::Delivered))), 430_600);
}

#[test]
fn failed_trades_of_one_tonne_move_the_close_that_bounds_the_cover() {
    let mut world = strict(market().after([fund(ICBC, Fen(1_000_000_000))]));
    for day in ["2021-12-16", "2021-12-17", "2021-12-20", "2021-12-21", "2021-12-22"] {
        let close =
            world.ledger.instruments().iter().find(|it| it.code == cea()).unwrap().last_close;
        let rise = Trade { quantity: Quantity(1), price: Price(close.0 * 11 / 10), ..sale(1) };
        world = failed(world.day(day, &[rise], DayState::Delivered));
    }
    // Nothing was delivered since the close of 43.06, and the reserve pays 90.00 a tonne.
    let (kind, quantity, price) = (TradeKind::Block, Quantity(100_000), Price(9_000));
    let world = world.day(
        "2021-12-23",
        &[Trade { kind, quantity, price, ..purchase(1) }],
        DayState::Delivered,
    );
    assert_eq!(debt(&failed(world)), 900_000_000);
}

#[test]
fn one_delivered_trade_between_friends_triggers_another_firms_margin_call() {
    let wash = Trade { quantity: Quantity(1_000), price: Price(3_900), ..trade(1) };
    let world = strict(pledge::active()).day("2021-12-17", &[wash], DayState::Final);
    assert_eq!(world.ledger.pledge(PledgeId(1)).unwrap().state, PledgeState::MarginCall);
}

#[test]
fn an_enforcement_sells_all_collateral_for_a_fen_a_tonne_in_an_auction() {
    let mut world =
        strict(pledge::active()).day("2021-12-17", &[], DayState::Final).on("2022-07-05");
    ok_as(&mut world, pledge::PLEDGEE, pledge::default(3));
    let (pledge, day) = (PledgeId(1), date("2022-07-05"));
    let notice = AuctionNotice {
        side: AuctionSide::Buy,
        applicant: BUYER,
        ..auction_at_any_price("2022-07-05")
    };
    let sale = Trade { seller_bank: ICBC, quantity: Quantity(1_000), price: Price(1), ..bid(1) };
    let world = world.after([
        pledge::enforce(4),
        order_of_officers(open_day(day)),
        announce(notice),
        Command::Pledge(PledgeCommand::Sell { pledge, date: day, trade: traded_on(day, sale) }),
    ]);
    let disposed = world.ledger.pledge(pledge).unwrap();
    assert_eq!((disposed.state, disposed.proceeds), (PledgeState::Disposed, Fen(1_000)));
}

#[test]
fn one_officer_ends_a_pledge_that_the_bank_has_accepted() {
    let decline = PledgeCommand::Decline { pledge: PledgeId(1), version: 2 };
    let world = strict(pledge::accepted()).after([Command::Pledge(decline)]);
    assert_eq!(holding(&world, SELLER, cea()).pledged, Quantity(0));
}

#[test]
fn one_officer_leaves_a_firm_one_millisecond_to_top_up() {
    let open = Command::OpenDay { date: today(), topup_window_ms: 1 };
    let world = strict(market()).after([open]).streamed(&[purchase(1)]).until(DayState::Delivered);
    let world = world.later(2).after([fail(&[1])]);
    let status = world.ledger.trade(today(), TradeNumber(1)).unwrap().status;
    assert!(matches!(status, TradeStatus::Failed(_)));
}

fn status_in_january(world: &World, account: AccountId) -> ObligationStatus {
    let line = world.ledger.obligation(account, year(2020), None).unwrap();
    world.ledger.obligation_status(&line, date("2022-01-10"))
}

#[test]
fn a_firm_is_late_if_officers_deliver_its_purchase_after_the_deadline() {
    let world = strict(market().after([record(BUYER, 2020, 100)]).on("2021-12-17"));
    let mut world = world.day("2021-12-31", &[trade(1)], DayState::Closed);
    let application = apply(BUYER, 2020, cea(), 100);
    assert_eq!(world.refused_as("firm/2", application.clone()).reason, Reason::InsufficientHolding);
    let mut world = world.on("2022-01-01").until(DayState::Final);
    ok_as(&mut world, "firm/2", application);
    assert_eq!(status_in_january(&world, BUYER), ObligationStatus::InArrears);
}

#[test]
fn a_firm_is_late_at_once_if_its_province_declines_a_helpers_punctual_surrender() {
    let before = [record(SELLER, 2020, 100), issue(BUYER, cea(), 100)];
    let world = market().after(before).after([ask_help(SELLER, BUYER), give_help(BUYER, 1)]);
    let world = strict(world.on("2022-01-10"));
    assert_eq!(status_in_january(&world, SELLER), ObligationStatus::Open);
    let world = world.after([decline(hubei(), 1)]);
    assert_eq!(status_in_january(&world, SELLER), ObligationStatus::InArrears);
}

#[test]
fn the_reversal_of_a_duplicate_issuance_frees_the_document_although_the_first_remains() {
    let issuance = issue(POOR, cea(), 5);
    let world = basic(market()).after([issuance.clone(), issuance.clone()]);
    let original = Reversible::Issuance { account: POOR, instrument: cea(), quantity: Quantity(5) };
    let reversal = reverse(world.ledger.journal().leaves(), original);
    let world = strict(world).after([reversal, issuance]);
    assert_eq!(holding(&world, POOR, cea()).registered, Quantity(10));
}

#[test]
fn two_officers_load_accounts_with_money_that_no_bank_confirmed() {
    let world = strict(market()).after([opening::load(vec![opening::books(20)])]);
    assert_eq!(available(&world, AccountId(6)), 1_000_005);
}
