//! The conditions of an account that block an undertaking, its offer, a take-over or a waiver.

use registry_ledger::{
    AccountId, Asset, Command, DayState, Fen, PreTradeCommand, Quantity, Reason, Restricted, Trade,
};

use super::fulfilment::postponements;
use super::{
    BORROWER, DEFAULTED, INSURER, assert_rejected, end_undertaking, insured, market, take_over,
    taken_over, terms, undertake, undertaken, waive,
};
use crate::cash::fund;
use crate::compliance::allocate;
use crate::controls::set_pending_recall;
use crate::fixture::*;
use crate::holder::{first_chunk, pay};
use crate::pledge::CLAIM;

/// The conditions that block an undertaking and its offer in both modes.
fn blocks_of_allowances() -> [(Command, Reason); 4] {
    [
        (freeze(EMPTY), Reason::AccountFrozen),
        (restrict(EMPTY, Restricted::Units), Reason::AccountRestricted),
        (restrict(EMPTY, Restricted::All), Reason::AccountRestricted),
        (set_pending_recall(EMPTY, 2_000), Reason::RecallPending),
    ]
}

fn insurers_commands() -> [(World, Command); 2] {
    [(insured(), take_over(FUND, DEFAULTED, CLAIM)), (taken_over(), waive(FUND, DEFAULTED))]
}

/// The reserve pays for a purchase that the account cannot pay.
fn in_debt(world: World, account: AccountId) -> World {
    let purchase = Trade { buyer: account, quantity: Quantity(1_000), ..trade_at_noon(1) };
    let fail = Command::FailHeld { date: monday(), numbers: vec![purchase.number] };
    let world = world.after([fund(ICBC, Fen(5_000_000)), first_chunk(&[purchase])]);
    let world = world.until(DayState::Delivered).later(WINDOW_MS + 1).after([fail]);
    assert_eq!(world.ledger.claims().count(), 1);
    world
}

/// Asserts that neither one representative nor two can send the command, and that a stranger does
/// not learn the reason.
#[track_caller]
fn assert_blocked(world: &mut World, account: AccountId, command: &Command, reason: Reason) {
    let [maker, checker] = representatives(account);
    assert_eq!(world.refused_as(&maker, command.clone()).reason, reason, "{command:?}");
    let approval = proposed_by(world, &maker, order(account, command.clone()));
    assert_eq!(world.refused_as(&checker, approval).reason, reason, "{command:?}");
    assert_eq!(world.refused_as("firm/2", command.clone()).reason, Reason::NotCounterparty);
}

#[test]
fn a_blocked_firm_makes_no_undertaking_but_can_end_one() {
    for (block, reason) in blocks_of_allowances() {
        let (world, id) = undertaken(terms());
        let mut world = world.after([block]);
        assert_blocked(&mut world, EMPTY, &undertake(EMPTY, terms()), reason);
        ok_as(&mut world, BORROWER, end_undertaking(EMPTY, id));
    }
    for scope in [Restricted::Trading, Restricted::Cash] {
        ok_as(&mut market().after([restrict(EMPTY, scope)]), BORROWER, undertake(EMPTY, terms()));
    }
}

#[test]
fn an_earlier_undertaking_does_not_take_allowances_past_a_block() {
    for (block, reason) in blocks_of_allowances() {
        let mut world = undertaken(terms()).0.after([allocate(EMPTY, 2_000), block]);
        assert_eq!(postponements(&mut world), [reason.code()]);
        assert_eq!(holding(&world, EMPTY, cea()).pledged, Quantity(0));
    }
}

#[test]
fn a_debt_to_the_reserve_blocks_the_firm_and_the_insurer() {
    let mut world = in_debt(undertaken(terms()).0, EMPTY).after([allocate(EMPTY, 2_000)]);
    assert_blocked(&mut world, EMPTY, &undertake(EMPTY, terms()), Reason::ReserveOwed);
    assert_eq!(postponements(&mut world), [Reason::ReserveOwed.code()]);

    for (world, command) in insurers_commands() {
        let mut world = in_debt(world, FUND).after([deposit(FUND, CLAIM)]);
        assert_blocked(&mut world, FUND, &command, Reason::ReserveOwed);
    }
}

#[test]
fn a_frozen_or_restricted_insurer_neither_pays_nor_waives() {
    for (world, command) in insurers_commands() {
        for (block, reason) in [
            (freeze(FUND), Reason::AccountFrozen),
            (restrict(FUND, Restricted::Cash), Reason::AccountRestricted),
            (restrict(FUND, Restricted::All), Reason::AccountRestricted),
        ] {
            assert_blocked(&mut world.clone().after([block]), FUND, &command, reason);
        }
        let others = [restrict(FUND, Restricted::Trading), restrict(FUND, Restricted::Units)];
        ok_as(&mut world.after(others), INSURER, command);
    }
}

#[test]
fn a_take_over_leaves_the_money_that_trades_and_orders_need() {
    let purchase = Trade { buyer: FUND, quantity: Quantity(1), ..trade_at_noon(1) };
    let asset = Asset::Money(ICBC, Fen(1));
    let reserve = PreTradeCommand::Reserve { date: monday(), account: FUND, asset };
    for (block, reason) in [
        (first_chunk(&[purchase]), Reason::OwedForTrades),
        (Command::PreTrade(reserve), Reason::ReservedForOrders),
    ] {
        let (mut world, command) = (insured().after([block]), take_over(FUND, DEFAULTED, CLAIM));
        assert_rejected(&mut world, INSURER, command.clone(), (reason, "amount_yuan"));
        assert_blocked(&mut world, FUND, &command, reason);
    }
}

#[test]
fn a_frozen_insurer_still_receives_the_pledgors_payment() {
    let mut world = taken_over().after([freeze(FUND)]);
    ok_as(&mut world, PLEDGOR, pay(2, 4, 7));
    assert_eq!(available(&world, FUND), 7);
}
