//! Tonnes locked for a clearing house, which alone releases or takes them.

use registry_ledger::{
    AccountId, Command, FreezeTarget, LockCommand, LockState, Quantity, Reason, Restricted,
};

use crate::compliance::cancel;
use crate::fixture::*;

pub(crate) fn offer(account: AccountId, house: AccountId, tonnes: i64) -> Command {
    let (instrument, quantity, reference) = (cea(), Quantity(tonnes), "M-1".to_owned());
    Command::Lock(LockCommand::Offer { account, house, instrument, quantity, reference })
}

pub(crate) fn take_back(account: AccountId) -> Command {
    Command::Lock(LockCommand::Withdraw { account, lock: 1 })
}

pub(crate) fn accept(house: AccountId) -> Command {
    Command::Lock(LockCommand::Accept { house, lock: 1 })
}

pub(crate) fn release(house: AccountId, tonnes: i64) -> Command {
    Command::Lock(LockCommand::Release { house, lock: 1, quantity: Quantity(tonnes) })
}

pub(crate) fn take(house: AccountId, tonnes: i64, to: AccountId) -> Command {
    let (quantity, document) = (Quantity(tonnes), "delivery".to_owned());
    Command::Lock(LockCommand::Take { house, lock: 1, quantity, to, document })
}

pub(crate) fn holder() -> World {
    market().after([issue_of(POOR, cea(), 100)])
}

fn offered() -> World {
    holder().after([offer(POOR, FUND, 100)])
}

fn locked() -> World {
    offered().after([accept(FUND)])
}

/// The lock, what its holder has registered and pending out, and what it says was taken.
fn stands(world: &World) -> (LockState, [i64; 3]) {
    let (lock, held) =
        (world.ledger.locks_after(None, 0, 1).remove(0), holding(world, POOR, cea()));
    assert_eq!(lock.quantity, held.pending_out);
    (lock.state, [held.registered.0, held.pending_out.0, lock.taken.0])
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::InsufficientHolding, "quantity_tco2e", || (holder(), offer(POOR, FUND, 101))),
    (Reason::NotPositive, "quantity_tco2e", || (holder(), offer(POOR, FUND, 0))),
    (Reason::UnknownAccount, "house_account_id", || (holder(), offer(POOR, NOBODY, 1))),
    (Reason::AccountKind, "house_account_id", || (holder(), offer(POOR, BUYER, 1))),
    (Reason::AccountKind, "house_account_id", || {
        (market().after([issue_of(FUND, cea(), 1)]), offer(FUND, FUND, 1))
    }),
    (Reason::AccountClosed, "house_account_id", || {
        (holder().after([close(FUND, None)]), offer(POOR, FUND, 1))
    }),
    (Reason::AccountFrozen, "account_id", || {
        (holder().after([freeze(POOR)]), offer(POOR, FUND, 1))
    }),
    (Reason::AccountRestricted, "account_id", || {
        (holder().after([restrict(POOR, Restricted::Units)]), offer(POOR, FUND, 1))
    }),
    (Reason::SecondPersonNeeded, "account_id", || {
        (holder().after([set_limits(POOR, Some(allowance(9, 0)))]), offer(POOR, FUND, 10))
    }),
    (Reason::UnknownLock, "lock_id", || (holder(), accept(FUND))),
    (Reason::UnknownLock, "lock_id", || (offered(), accept(POOR))),
    (Reason::UnknownLock, "lock_id", || (offered(), take_back(FUND))),
    (Reason::UnknownLock, "lock_id", || (locked(), release(POOR, 1))),
    (Reason::UnknownLock, "lock_id", || (locked(), take(BUYER, 1, BUYER))),
    (Reason::LockState, "lock_id", || (locked(), take_back(POOR))),
    (Reason::LockState, "lock_id", || (locked(), accept(FUND))),
    (Reason::LockState, "lock_id", || (offered(), take(FUND, 1, FUND))),
    (Reason::LockState, "lock_id", || (offered().after([take_back(POOR)]), accept(FUND))),
    (Reason::AccountFrozen, "lock_id", || (offered().after([freeze(POOR)]), accept(FUND))),
    (Reason::AccountFrozen, "lock_id", || (locked().after([freeze(POOR)]), take(FUND, 1, FUND))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (locked(), release(FUND, 101))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (locked(), take(FUND, 101, FUND))),
    (Reason::NotPositive, "quantity_tco2e", || (locked(), release(FUND, -1))),
    (Reason::NotPositive, "quantity_tco2e", || (locked(), take(FUND, i64::MIN, FUND))),
    (Reason::SelfTransfer, "to_account_id", || (locked(), take(FUND, 1, POOR))),
    (Reason::UnknownAccount, "to_account_id", || (locked(), take(FUND, 1, NOBODY))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (locked(), to_trading(POOR, Quantity(1)))),
    (Reason::InsufficientHolding, "quantity_tco2e", || {
        (locked(), order(POOR, cancel(POOR, cea(), 1)))
    }),
    (Reason::AccountInUse, "account_id", || (locked(), close(FUND, None))),
    (Reason::AccountInUse, "account_id", || (locked(), close(POOR, None))),
];

#[test]
fn the_house_releases_and_takes_in_parts_until_nothing_is_left() {
    let mut it = Checked::new(holder());
    let steps = [
        (offer(POOR, FUND, 100), LockState::Offered, [0, 100, 0]),
        (release(FUND, 10), LockState::Offered, [10, 90, 0]),
        (accept(FUND), LockState::Locked, [10, 90, 0]),
        (take(FUND, 20, FUND), LockState::Locked, [10, 70, 20]),
        (take(FUND, 30, BUYER), LockState::Locked, [10, 40, 50]),
        (freeze(POOR), LockState::Locked, [10, 40, 50]),
        (release(FUND, 40), LockState::Ended, [50, 0, 50]),
    ];
    for (command, state, tonnes) in steps {
        it.play(command);
        assert_eq!(stands(&it.world), (state, tonnes));
        for party in [None, Some(POOR), Some(FUND), Some(BUYER)] {
            let open = it.lean.open_lock_page(party, 0, 9).read().unwrap();
            assert_eq!(
                open.len(),
                usize::from(state != LockState::Ended && party != Some(BUYER)),
                "{party:?}"
            );
        }
    }
    assert_eq!([FUND, BUYER].map(|of| holding(&it.world, of, cea()).registered.0), [20, 30]);
    let listed = [POOR, FUND, BUYER].map(|of| it.world.ledger.locks_after(Some(of), 0, 9).len());
    assert_eq!(listed, [1, 1, 0]);
    it.check_history();
}

#[test]
fn an_offer_that_is_taken_back_keeps_no_account_open() {
    let it = Checked::new(offered()).after([take_back(POOR), close(FUND, None)]);
    assert_eq!(stands(&it.world), (LockState::Ended, [100, 0, 0]));
}

#[test]
fn a_freeze_of_tonnes_does_not_reach_what_is_locked() {
    let of = |quantity| impose(FreezeTarget::Tonnes { account: POOR, instrument: cea(), quantity });
    let mut it = Checked::new(locked()).after([release(FUND, 10)]);
    assert_eq!(it.refused(of(Quantity(11))).reason, Reason::InsufficientHolding);
    let it = it.after([of(Quantity(10)), take(FUND, 90, FUND)]);
    assert_eq!(stands(&it.world), (LockState::Ended, [0, 0, 90]));
}

#[test]
fn two_representatives_offer_beyond_the_limits_and_two_officers_do_not() {
    let mut world = holder().after([set_limits(POOR, Some(allowance(0, 0)))]);
    let ordered = order(POOR, offer(POOR, FUND, 100));
    let approve = proposed_by(&mut world, OFFICER, ordered.clone());
    assert_eq!(world.refused_as(CHECKER, approve).reason, Reason::WrongDeciders);
    let approve = proposed_by(&mut world, "firm/3-a", ordered);
    ok_as(&mut world, "firm/3-b", approve);
    assert_eq!(stands(&world), (LockState::Offered, [0, 100, 0]));
}
