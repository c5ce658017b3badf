//! Undelivered trades, restrictions and the kind of an account block outflows.

use registry_ledger::{
    AccountId, AuctionNotice, AuctionSide, Command, DayState, Fen, HeldReason, PledgeCommand,
    PledgeId, Quantity, Reason, Receipt, RepoCommand, RepoId, RepoShortage, RepoState, RepoTerms,
    Restricted, Trade, TradeStatus,
};

use crate::auctions::{announce, bid, notice, of_hubei};
use crate::cash::{fee, fund, repay};
use crate::compliance::recall;
use crate::default::{overdue, tonnes};
use crate::fixture::*;
use crate::holder::{firms, repo_offer};
use crate::pledge::{self, offer, offered};
use crate::{committed, locks, repo};

/// The number of the next pledge in [`firms`].
const NEW_PLEDGE: PledgeId = PledgeId(3);

/// Asserts that a world rejects a command. Returns that world.
#[track_caller]
fn assert_rejects(
    mut world: World,
    actor: &str,
    command: Command,
    expected: (Reason, &str),
) -> World {
    let mut world = restarted(&mut world);
    let rejection =
        if actor == OFFICER { world.refused(command) } else { world.refused_as(actor, command) };
    assert_eq!(why(&rejection), expected);
    world
}

#[test]
fn a_fee_leaves_the_money_that_trades_need() {
    let world = market().day("2021-12-16", &[trade(1)], DayState::Open);
    let too_much = fee(BUYER, ICBC, Fen(MONEY.0 - TRADE_FEN + 1));
    let owed = (Reason::OwedForTrades, "amount_yuan");
    let world = assert_rejects(world, OFFICER, too_much, owed);
    let world = world.after([fee(BUYER, ICBC, Fen(MONEY.0 - TRADE_FEN))]).until(DayState::Final);
    assert_eq!(world.ledger.last_day().unwrap().delivered_count, 1);
}

#[test]
fn a_repayment_to_the_reserve_leaves_the_money_that_trades_need() {
    let world = overdue([fund(ICBC, Fen(TRADE_FEN))], &[purchase(1), purchase(2)]);
    let world = world.after([fail(&[1]), deposit(POOR, TRADE_FEN + 5)]);
    let owed = (Reason::OwedForTrades, "amount_yuan");
    assert_rejects(world, OFFICER, repay(POOR, ICBC, Fen(6)), owed).ok(repay(POOR, ICBC, Fen(5)));
}

/// A repo of 100 t is due today, and both parties have exactly what its return needs. Then the
/// exchange sends a trade.
fn due_repo_and(trade: Trade) -> World {
    let terms = RepoTerms { return_date: today(), grace_ms: 23 * HOUR_MS, ..repo::terms() };
    market().after([
        repo::propose_for(terms, HOUR_MS),
        repo::accept(1, BUYER),
        Command::Deposit { account: SELLER, bank: ABC, amount: Fen(10_000) },
        open_day(today()),
        submit(1, &[Trade { quantity: Quantity(1), ..trade }]),
    ])
}

#[test]
fn the_return_of_a_repo_leaves_what_trades_need() {
    let seller_buys = Trade { buyer: SELLER, buyer_bank: ABC, seller: POOR, ..trade(1) };
    let buyer_sells = Trade { seller: BUYER, buyer: POOR, ..trade(1) };
    for (trade, shortage) in [(seller_buys, RepoShortage::Cash), (buyer_sells, RepoShortage::Goods)]
    {
        let request = Command::Repo(RepoCommand::Return { repo: RepoId(1), account: None });
        let owed = (Reason::OwedForTrades, "repo_id");
        assert_rejects(due_repo_and(trade), OFFICER, request, owed);

        let world = due_repo_and(trade).after([Command::ExpireDue]);
        let repo = world.ledger.known_repo(RepoId(1)).unwrap();
        assert_eq!((repo.state, repo.shortage), (RepoState::Open, Some(shortage)));
    }
}

/// The status of an uncovered sale by firm 3 after `FailHeld`.
fn after_default(own: i64, in_reserve: i64, restriction: Command) -> TradeStatus {
    let mut world = overdue(tonnes(own, in_reserve), &[sale(1)]).after([restriction]);
    match world.ok(fail(&[1])) {
        Receipt::Trades(results) => results[0].status,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_default_is_not_covered_from_restricted_allowances() {
    let failed = TradeStatus::Failed(HeldReason::GoodsShort);
    for scope in [Restricted::Trading, Restricted::Units, Restricted::All] {
        assert_eq!(after_default(100, 0, restrict(POOR, scope)), failed, "{scope:?}");
    }
    assert_eq!(after_default(0, 100, restrict(FUND, Restricted::Units)), failed);

    let delivered = TradeStatus::Delivered;
    assert_eq!(after_default(100, 0, restrict(POOR, Restricted::Cash)), delivered);
    assert_eq!(after_default(100, 100, restrict(POOR, Restricted::Units)), delivered);
}

#[test]
fn a_provincial_account_sells_only_in_its_own_auction() {
    let world = || market().after([to_trading(OWN, Quantity(100)), open_day(today())]);
    let ordinary = Trade { seller: OWN, ..trade(1) };
    let in_auction = Trade { seller: OWN, ..bid(1) };
    let of_buyer = announce(AuctionNotice { side: AuctionSide::Buy, applicant: BUYER, ..notice() });
    let terms = RepoTerms { seller: OWN, ..repo::terms() };
    let repo_offer = repo::propose_for(terms, HOUR_MS);
    let cases = [
        (world(), submit(1, &[ordinary]), "chunk.trades[0].seller_account"),
        (world(), settle(ordinary), "trade.seller_account"),
        (world().after([of_buyer]), settle(in_auction), "trade.seller_account"),
        (world(), repo_offer, "account_id"),
    ];
    for (world, command, field) in cases {
        assert_rejects(world, OFFICER, command, (Reason::AccountKind, field));
    }
    world().after([of_hubei(|_| {}), settle(in_auction)]);
}

fn restricted(world: World, account: AccountId) -> World {
    world.after([restrict(account, Restricted::Units)])
}

fn with_pledge_offer() -> World {
    let mut world = firms();
    ok_as(&mut world, PLEDGOR, offered(offer()));
    world
}

fn with_substitute_offer() -> World {
    let mut world = firms();
    ok_as(&mut world, PLEDGOR, pledge::substitute(3, pledge::other_tonnes(990)));
    world
}

#[test]
fn a_restriction_blocks_each_step_of_a_pledge_that_was_offered_before_it() {
    let expected = (Reason::AccountRestricted, "pledge_id");
    let accept = Command::Pledge(PledgeCommand::Accept { pledge: NEW_PLEDGE, version: 1 });
    assert_rejects(restricted(with_pledge_offer(), SELLER), PLEDGEE, accept.clone(), expected);

    let mut accepted = with_pledge_offer();
    ok_as(&mut accepted, PLEDGEE, accept);
    let filing_reference = "filing 3".to_owned();
    let activation = PledgeCommand::Activate { pledge: NEW_PLEDGE, version: 2, filing_reference };
    assert_rejects(restricted(accepted, SELLER), OFFICER, Command::Pledge(activation), expected);

    let world = restricted(with_substitute_offer(), SELLER);
    assert_rejects(world, PLEDGEE, pledge::take_others(4), expected);
}

#[test]
fn a_restriction_blocks_an_offered_lock_but_not_an_accepted_lock() {
    let offered = || locks::holder().after([locks::offer(POOR, FUND, 100)]);
    let expected = (Reason::AccountRestricted, "lock_id");
    assert_rejects(restricted(offered(), POOR), OFFICER, locks::accept(FUND), expected);

    restricted(offered().after([locks::accept(FUND)]), POOR).ok(locks::take(FUND, 100, BUYER));
}

#[test]
fn a_cash_restriction_blocks_the_opening_of_a_repo_with_interest() {
    let world = firms().after([repo_offer(SELLER, BUYER), restrict(SELLER, Restricted::Cash)]);
    let expected = (Reason::AccountRestricted, "repo_id");
    assert_rejects(world, "firm/2", repo::accept(2, BUYER), expected);
}

#[test]
fn an_officer_declines_an_offer_that_shields_allowances_from_a_recall() {
    let decline = Command::Pledge(PledgeCommand::Decline { pledge: NEW_PLEDGE, version: 1 });
    let cases =
        [(with_pledge_offer(), decline), (with_substitute_offer(), pledge::leave_others(4))];
    for (mut world, decline) in cases {
        assert_eq!(world.refused_as("firm/2", decline.clone()).reason, Reason::NotCounterparty);
        world.ok(decline);
        let freed = holding(&world, SELLER, cea());
        assert_eq!(freed, holding(&firms(), SELLER, cea()));
        world.ok(recall(SELLER, cea(), freed.registered.0));
    }
}

#[test]
fn a_loaded_ledger_knows_its_provincial_accounts() {
    let world = market().after([open_day(today())]);

    let rejection = Checked::new(world).refused(submit(1, &[Trade { seller: OWN, ..trade(1) }]));
    assert_eq!(rejection.reason, Reason::AccountKind);
}

#[test]
fn allowances_that_await_delivery_stay_in_trading() {
    let mut world = World::with_trades(&[trade(1)], DayState::Open);
    assert_eq!(world.refused(committed::take_out(GOODS.0)).reason, Reason::OwedForTrades);
}
