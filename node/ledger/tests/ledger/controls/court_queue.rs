//! Courts queue behind each other for allowances and for money.

use registry_ledger::journal::{EventKind, FreezeEvent};
use registry_ledger::{
    Command, Fen, FreezeId, FreezeTarget, FreezeTerms, PledgeId, Quantity, Reason,
};

use super::frozen_money::{money, pay};
use super::{assert_rejected, cash_at};
use crate::fixture::*;
use crate::freeze::{execute, lift};

pub(crate) fn impose_with(target: FreezeTarget, queues: bool, last_day: Option<&str>) -> Command {
    court_order(target, ["court", "order"], FreezeTerms { expires_on: last_day.map(date), queues })
}

pub(crate) fn queue(target: FreezeTarget) -> Command {
    impose_with(target, true, None)
}

pub(crate) fn tonnes(tonnes: i64) -> FreezeTarget {
    tonnes_of(POOR, tonnes)
}

/// Firm 3 has 600 t registered, 400 t in trading and 1,000 fen.
pub(crate) fn defendant() -> World {
    market().after([
        issue_of(POOR, cea(), 1_000),
        to_trading(POOR, Quantity(400)),
        deposit(POOR, 1_000),
    ])
}

/// What each of the freezes 1 to 3 holds and queues for, in tonnes or fen.
pub(super) fn ranks(it: &Checked) -> [Option<(i64, i64)>; 3] {
    let ledger = &it.world.ledger;
    [1, 2, 3].map(|id| {
        let freeze = ledger.freeze(FreezeId(id))?;
        let (quantity, amount) = ledger.queued_for(freeze);
        Some((freeze.frozen().0 + ledger.frozen_money(freeze.id).0, quantity.0 + amount.0))
    })
}

/// Firm 3's registered, trading and frozen tonnes.
pub(super) fn positions(it: &Checked) -> [i64; 3] {
    let held = holding(&it.world, POOR, cea());
    [held.registered.0, held.trading.0, held.frozen.0]
}

/// Three courts order 700, 500 and 900 of the 1,000 tonnes or fen.
fn three_courts(target: fn(i64) -> FreezeTarget) -> Checked {
    let orders = [impose(target(700)), queue(target(500)), queue(target(900))];
    let it = Checked::new(defendant()).after(orders);
    assert_eq!(ranks(&it), [Some((700, 0)), Some((300, 200)), Some((0, 900))]);
    it
}

#[test]
fn a_second_court_can_queue() {
    let mut it = Checked::new(defendant()).after([impose(tonnes(700)), queue(tonnes(500))]);
    let events = it.events_of(queue(tonnes(1)));
    let (freeze, quantity, amount) = (FreezeId(3), Quantity(1), Fen(0));
    assert_eq!(
        events[1..],
        [EventKind::Freeze(FreezeEvent::FreezeQueued { freeze, account: POOR, quantity, amount })]
    );
}

#[test]
fn an_order_without_a_queue_or_beyond_all_that_the_account_has_is_rejected() {
    type Target = fn(i64) -> FreezeTarget;
    let cases: [(Target, _); 2] = [
        (tonnes, (Reason::InsufficientHolding, "quantity_tco2e")),
        (money, (Reason::InsufficientCash, "amount_yuan")),
    ];
    for (target, expected) in cases {
        let mut it = Checked::new(defendant()).after([impose(target(700))]);
        assert_rejected(&mut it, OFFICER, impose(target(301)), expected);
        assert_rejected(&mut it, OFFICER, queue(target(1_001)), expected);
        assert_eq!(ranks(&it.after([queue(target(1_000))]))[1], Some((300, 700)));
    }
}

#[test]
fn released_assets_go_to_the_queued_courts_in_order() {
    for target in [tonnes, money] {
        let mut it = three_courts(target);
        let advanced = [2, 3].map(|id| {
            EventKind::Freeze(FreezeEvent::FreezeAdvanced { freeze: FreezeId(id), account: POOR })
        });
        assert_eq!(it.events_of(lift(1))[1..], advanced);
        assert_eq!(ranks(&it), [None, Some((500, 0)), Some((500, 400))]);
        it.play(lift(2));
        assert_eq!(ranks(&it), [None, None, Some((900, 0))]);
        it.check_history();
    }
}

#[test]
fn the_holder_gets_only_what_no_court_queues_for_and_in_its_old_positions() {
    let it = three_courts(tonnes).after([lift(1)]);
    assert_eq!(positions(&it), [0, 0, 1_000]);
    let it = it.after([lift(2)]);
    assert_eq!(positions(&it), [0, 100, 900]);
    assert_eq!(positions(&it.after([lift(3)])), [600, 400, 0]);

    let it = three_courts(money).after([lift(1), lift(2)]);
    assert_eq!(cash_at(&it, POOR, ICBC), [100, 900]);
}

#[test]
fn a_lifted_freeze_leaves_the_queue_and_passes_on_its_part() {
    for target in [tonnes, money] {
        let it = three_courts(target).after([lift(2)]);
        assert_eq!(ranks(&it), [Some((700, 0)), None, Some((300, 600))]);
    }
}

#[test]
fn what_the_first_court_takes_never_reaches_the_queue() {
    let cases =
        [(three_courts(tonnes), execute(1, BUYER, 650)), (three_courts(money), pay(1, 650))];
    for (it, taking) in cases {
        let it = it.after([taking]);
        assert_eq!(ranks(&it), [Some((50, 0)), Some((300, 200)), Some((0, 900))]);
        assert_eq!(ranks(&it.after([lift(1)])), [None, Some((350, 150)), Some((0, 900))]);
    }
}

#[test]
fn a_court_cannot_take_what_it_only_queues_for() {
    let expected = (Reason::InsufficientHolding, "quantity_tco2e");
    assert_rejected(&mut three_courts(tonnes), OFFICER, execute(2, BUYER, 301), expected);
    let expected = (Reason::InsufficientCash, "amount_yuan");
    assert_rejected(&mut three_courts(money), OFFICER, pay(2, 301), expected);
}

#[test]
fn a_queue_ignores_freezes_of_other_assets() {
    let elsewhere = FreezeTarget::Money { account: POOR, bank: ABC, amount: Fen(50) };
    let of_other_firm = FreezeTarget::Money { account: BUYER, bank: ICBC, amount: Fen(50) };
    let paid_in = Command::Deposit { account: POOR, bank: ABC, amount: Fen(50) };
    for other in [tonnes(50), elsewhere, of_other_firm] {
        let orders = [paid_in.clone(), impose(money(1_000)), queue(money(200)), impose(other)];
        let mut it = Checked::new(defendant()).after(orders);
        let expected = (Reason::InsufficientCash, "amount_yuan");
        assert_rejected(&mut it, OFFICER, queue(money(1_001)), expected);
        assert_eq!(ranks(&it.after([lift(3)])), [Some((1_000, 0)), Some((0, 200)), None]);
    }
}

#[test]
fn courts_queue_before_they_stay_a_pledge() {
    let it = Checked::new(crate::pledge::active());
    let free = holding(&it.world, SELLER, cea()).trading.0;
    let it = it.after([free, 600, free + 1].map(|ordered| queue(tonnes_of(SELLER, ordered))));
    assert_eq!(it.world.ledger.pledge(PledgeId(1)).unwrap().stays, 1);
    // The first court seizes all but 700 t.
    let it = it.after([execute(1, BUYER, free - 700), lift(1)]);
    assert_eq!(ranks(&it), [None, Some((600, 0)), Some((100, free - 100))]);
}
