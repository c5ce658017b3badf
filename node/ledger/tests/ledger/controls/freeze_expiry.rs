//! A freeze ends after its last day, unless its court renews it.

use registry_ledger::journal::{EventKind, FreezeEvent};
use registry_ledger::{Command, FreezeCommand, FreezeId, FreezeTarget, PledgeId, Reason, calendar};

use super::court_queue::{defendant, impose_with, positions, queue, ranks, tonnes};
use super::frozen_money::money;
use super::{assert_accepted, assert_rejected, cash_at, document};
use crate::fixture::*;
use crate::freeze::lift;
use crate::pledge;

pub(crate) fn until(target: FreezeTarget, last_day: &str) -> Command {
    impose_with(target, false, Some(last_day))
}

pub(crate) fn renew(freeze: u64, last_day: &str) -> Command {
    let (freeze, expires_on) = (FreezeId(freeze), date(last_day));
    Command::Freeze(FreezeCommand::Renew { freeze, expires_on, document: document() })
}

#[test]
fn a_renewal_gives_a_last_day_to_a_freeze_without_one() {
    let it = Checked::new(defendant()).after([impose(tonnes(1)), renew(1, "2021-12-20")]);
    assert_eq!(it.world.ledger.freeze_expiry(FreezeId(1)), Some(date("2021-12-20")));
}

#[test]
fn a_freeze_ends_at_the_midnight_after_its_last_day() {
    let orders = [until(tonnes(700), "2021-12-20"), until(money(300), "2021-12-20")];
    let it = Checked::new(defendant()).after(orders);
    assert_eq!(it.world.ledger.next_due(), Some(calendar::beijing_midnight(date("2021-12-21"))));
    let it = it.on("2021-12-20").later(8 * HOUR_MS - 1).after([Command::ExpireDue]);
    assert_eq!((positions(&it), cash_at(&it, POOR, ICBC)), ([0, 300, 700], [700, 300]));
    let it = it.later(1).after([Command::ExpireDue]);
    assert_eq!((positions(&it), cash_at(&it, POOR, ICBC)), ([600, 400, 0], [1_000, 0]));
    assert_eq!(it.world.ledger.next_due(), None);
    it.check_history();
}

#[test]
fn freezes_expire_in_the_order_of_their_last_days_and_numbers() {
    let orders = ["2021-12-21", "2021-12-20", "2021-12-20"].map(|day| until(tonnes(1), day));
    let mut it = Checked::new(defendant()).after(orders).on("2021-12-22");
    let expired = |id| {
        EventKind::Freeze(FreezeEvent::FreezeExpired {
            freeze: FreezeId(id),
            account: POOR,
            stayed: vec![],
        })
    };
    assert_eq!(it.events_of(Command::ExpireDue), [2, 3, 1].map(expired));
}

#[test]
fn a_renewed_freeze_keeps_its_rank_until_its_new_last_day() {
    let orders = [until(tonnes(1_000), "2021-12-20"), queue(tonnes(400)), renew(1, "2022-06-30")];
    let it = Checked::new(defendant()).after(orders);
    let it = it.on("2022-06-30").after([Command::ExpireDue]);
    assert_eq!(ranks(&it), [Some((1_000, 0)), Some((0, 400)), None]);
    assert_eq!(
        ranks(&it.on("2022-07-01").after([Command::ExpireDue])),
        [None, Some((400, 0)), None]
    );
}

#[test]
fn a_last_day_is_from_today_to_1096_days_later() {
    let mut it = Checked::new(defendant()).after([impose(tonnes(1))]);
    for (wrong, right) in [("2021-12-15", "2021-12-16"), ("2024-12-17", "2024-12-16")] {
        for command in [until(tonnes(1), wrong), renew(1, wrong)] {
            assert_rejected(&mut it, OFFICER, command, (Reason::OutOfRange, "expires_on_date"));
        }
        assert_accepted(&mut it, OFFICER, until(tonnes(1), right));
        assert_accepted(&mut it, OFFICER, renew(1, right));
    }
}

#[test]
fn a_freeze_that_has_ended_is_neither_renewed_nor_due() {
    for end in [lift(1), Command::ExpireDue] {
        let it = Checked::new(defendant()).after([until(tonnes(1), "2021-12-16")]);
        let mut it = it.on("2021-12-17").after([end]);
        assert_eq!(it.world.ledger.next_due(), None);
        assert_rejected(
            &mut it,
            OFFICER,
            renew(1, "2022-06-30"),
            (Reason::UnknownFreeze, "freeze_id"),
        );
    }
}

#[test]
fn the_stay_of_a_pledge_ends_with_its_freeze() {
    let stay = until(FreezeTarget::Pledge { pledge: PledgeId(1) }, "2021-12-16");
    let it = Checked::new(pledge::active()).after([stay]);
    let stays = |it: &Checked| it.world.ledger.pledge(PledgeId(1)).unwrap().stays;
    assert_eq!(stays(&it), 1);
    assert_eq!(stays(&it.on("2021-12-17").after([Command::ExpireDue])), 0);
}
