//! A recall that cannot be executed yet is a claim on the account.

use registry_ledger::{
    AccountId, Command, ControlsCommand, DayState, FreePosition, Quantity, Reason, RepoTerms,
    TradeNumber, TransferCause,
};

use super::{assert_accepted, assert_only_second_rejects, assert_rejected, document};
use crate::compliance::{apply, cancel, recall, record};
use crate::default::overdue;
use crate::fixture::*;
use crate::holder::{ask_help, give_help, transfer};
use crate::{locks, pledge, pre_trade, repo};

pub(crate) fn set_pending(account: AccountId, tonnes: i64) -> Command {
    let (instrument, quantity, document) = (cea(), Quantity(tonnes), document());
    Command::Controls(ControlsCommand::SetPendingRecall { account, instrument, quantity, document })
}

pub(crate) fn pending(it: &Checked) -> Vec<i64> {
    it.world.ledger.pending_recalls_of(SELLER).map(|(_, tonnes)| tonnes.0).collect()
}

/// Firm 1 has 5,000 t registered, and a close exists.
fn holder() -> World {
    market().after([issue_of(SELLER, cea(), 5_000)]).day("2021-12-16", &[trade(1)], DayState::Final)
}

/// The world without a pending recall of an account, and with one.
fn without_and_with(world: World, account: AccountId) -> [Checked; 2] {
    let world = world;
    [world.clone(), world.after([set_pending(account, 400)])].map(Checked::new)
}

#[test]
fn recalls_of_the_instrument_reduce_the_claim_down_to_zero() {
    let other = code("CEA-2021");
    let it = Checked::new(holder()).after([issue_of(SELLER, other, 9), set_pending(SELLER, 400)]);
    let it = it.after([recall(SELLER, other, 9), recall(SELLER, cea(), 399)]);
    assert_eq!(pending(&it), [1]);
    let mut it = it.after([recall(SELLER, cea(), 2)]);
    assert!(pending(&it).is_empty());
    assert_accepted(&mut it, OFFICER, to_trading(SELLER, Quantity(4_599)));
}

#[test]
fn a_new_quantity_replaces_the_claim_and_zero_ends_it() {
    let it = Checked::new(holder()).after([set_pending(SELLER, 400), set_pending(SELLER, 70)]);
    assert_eq!(pending(&it), [70]);
    assert!(pending(&it.after([set_pending(SELLER, 0)])).is_empty());
}

#[test]
fn a_claim_needs_a_firm_with_a_province_and_a_quantity() {
    let mut it = Checked::new(market());
    assert_rejected(
        &mut it,
        OFFICER,
        set_pending(SELLER, -1),
        (Reason::OutOfRange, "quantity_tco2e"),
    );
    assert_rejected(&mut it, OFFICER, set_pending(SELLER, 0), (Reason::UnknownClaim, "account_id"));
    assert_rejected(
        &mut it,
        OFFICER,
        set_pending(NOBODY, 1),
        (Reason::UnknownAccount, "account_id"),
    );
    assert_rejected(
        &mut it,
        OFFICER,
        set_pending(FUND, 1),
        (Reason::ProvinceMissing, "account_id"),
    );
}

#[test]
fn an_uncovered_claim_blocks_moves_to_trading_offers_gifts_and_repos() {
    let offer = repo::propose_for(repo::terms(), HOUR_MS);
    let at_one_price = RepoTerms { return_price: repo::terms().opening_price, ..repo::terms() };
    let world = holder().after([record(BUYER, 2020, 100), ask_help(BUYER, SELLER), offer.clone()]);
    let cases = [
        (OFFICER, to_trading(SELLER, Quantity(1)), "account_id"),
        ("firm/1", pledge::offered(pledge::offer()), "account_id"),
        ("firm/1", locks::offer(SELLER, FUND, 1), "account_id"),
        ("firm/1", cancel(SELLER, cea(), 1), "account_id"),
        ("firm/1", give_help(SELLER, 1), "account_id"),
        ("firm/1", offer, "account_id"),
        ("firm/1", repo::propose_for(at_one_price, HOUR_MS), "account_id"),
        ("firm/2", repo::accept(1, BUYER), "repo_id"),
        (
            OFFICER,
            transfer(TransferCause::Division, [SELLER, BUYER], Some(hubei()), Some(SELLER)),
            "from_account_id",
        ),
    ];
    for (actor, command, field) in cases {
        let worlds = [world.clone(), world.clone().after([set_pending(SELLER, 2 * GOODS.0)])]
            .map(Checked::new);
        assert_only_second_rejects(worlds, actor, command, (Reason::RecallPending, field));
    }
}

#[test]
fn an_earlier_offer_does_not_become_binding_while_a_recall_is_uncovered() {
    let mut offered = holder().after([locks::offer(SELLER, FUND, 1)]);
    ok_as(&mut offered, "firm/1", pledge::offered(pledge::offer()));
    let mut accepted = offered.clone();
    ok_as(&mut accepted, "bank/102", pledge::accept(1));
    let cases = [
        (offered.clone(), "clearing/5", locks::accept(FUND), "lock_id"),
        (offered, "bank/102", pledge::accept(1), "pledge_id"),
        (accepted, OFFICER, pledge::activate(2, "filing 1"), "pledge_id"),
    ];
    for (world, actor, command, field) in cases {
        let held = holding(&world, SELLER, cea());
        let free = held.registered.0 + held.trading.0;
        let worlds = [free, free + 1]
            .map(|owed| Checked::new(world.clone().after([set_pending(SELLER, owed)])));
        assert_only_second_rejects(worlds, actor, command, (Reason::RecallPending, field));
    }
}

#[test]
fn a_default_is_not_covered_from_allowances_that_are_to_be_recalled() {
    let is_settled =
        without_and_with(overdue([issue_of(POOR, cea(), 100)], &[sale(1)]), POOR).map(|it| {
            let it = it.after([fail(&[1])]);
            it.world.ledger.trade(today(), TradeNumber(1)).unwrap().status.is_settled()
        });
    assert_eq!(is_settled, [true, false]);
}

#[test]
fn the_firm_can_still_surrender_and_move_allowances_to_registered() {
    let [_, it] = without_and_with(holder().after([record(SELLER, 2020, 100)]), SELLER);
    let (from, quantity) = (FreePosition::Trading, Quantity(400));
    let back = Command::MoveHolding { account: SELLER, instrument: cea(), from, quantity };
    let it = it.after([back, apply(SELLER, 2020, cea(), 100)]);
    assert_eq!(holding(&it.world, SELLER, cea()).registered, Quantity(5_300));
}

#[test]
fn an_empty_account_with_a_claim_is_not_closed() {
    let expected = (Reason::AccountInUse, "account_id");
    assert_only_second_rejects(
        without_and_with(market().after([2020, 2021].map(|of| record(POOR, of, 0))), POOR),
        OFFICER,
        close(POOR, None),
        expected,
    );
}

#[test]
fn a_claim_blocks_only_its_own_quantity() {
    let cases = [
        (OFFICER, to_trading(SELLER, Quantity(1_000))),
        ("firm/1", pledge::offered(pledge::offer())),
        ("firm/1", locks::offer(SELLER, FUND, 1_000)),
        ("firm/1", cancel(SELLER, cea(), 1_000)),
    ];
    for (actor, command) in cases {
        let worlds =
            [4_000, 4_001].map(|owed| Checked::new(holder().after([set_pending(SELLER, owed)])));
        assert_only_second_rejects(worlds, actor, command, (Reason::RecallPending, "account_id"));
    }
}

#[test]
fn a_firm_adds_all_tradable_allowances_to_a_pledge_except_the_recalled_tonne() {
    let all = holding(&pledge::active(), SELLER, cea()).trading.0;
    let mut it =
        Checked::new(pledge::active().after([assign(SELLER, hubei()), set_pending(SELLER, 1)]));
    // The recalled tonne has left the trading position.
    let too_many = (Reason::InsufficientHolding, "quantity_tco2e");
    assert_rejected(&mut it, "firm/1", pledge::add(3, all), too_many);
    assert_accepted(&mut it, "firm/1", pledge::add(3, all - 1));
}

#[test]
fn a_default_is_covered_from_the_allowances_beyond_a_recall() {
    let is_settled = [499, 500].map(|tonnes| {
        let world = overdue([issue_of(POOR, cea(), tonnes)], &[sale(1)]);
        let world = world.after([set_pending(POOR, 400), fail(&[1])]);
        world.ledger.trade(today(), TradeNumber(1)).unwrap().status.is_settled()
    });
    assert_eq!(is_settled, [false, true]);
}

#[test]
fn a_recall_takes_the_unreserved_tradable_allowances_of_a_frozen_account() {
    let stock = [issue_of(BUYER, cea(), 100), to_trading(BUYER, Quantity(90))];
    let world = market().after(stock).day("2021-12-16", &[trade(1)], DayState::Open);
    let mut it = Checked::new(world.after([pre_trade::reserve(BUYER, pre_trade::tonnes(20))]));
    let short = (Reason::InsufficientHolding, "quantity_tco2e");
    assert_rejected(&mut it, OFFICER, recall(BUYER, cea(), 11), short);
    let mut it = it.after([freeze(BUYER)]);
    assert_rejected(&mut it, OFFICER, recall(BUYER, cea(), 81), short);
    let events = it.recorded(recall(BUYER, cea(), 80));
    assert_eq!(postings_text(&events[0]), "2 Trading -70, 2 Registered 70");
    let it = it.after([super::reversal_of(&events[1..])]);
    let held = holding(&it.world, BUYER, cea());
    assert_eq!((held.registered.0, held.trading.0), (80, 20));
    it.check_history();
}
