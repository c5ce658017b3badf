//! Before version 4, a suspension hid a dispute, and did not stop the top-up window.

use registry_ledger::{Command, DayState, Price, Quantity, Reason, Trade};

use super::*;
use crate::fixture::*;
use crate::pledge::{active_with, close_at, default, done, offer, offered};
use crate::suspension::after_a_suspension;

/// A call at a close that is in dispute; its time to cure is over, and the day suspended.
fn called_at_a_suspended_close(price: i64) -> World {
    let mut offer = offer();
    offer.terms.cure_period_ms = HOUR_MS;
    let mut world = active_with(offer);
    close_at(&mut world, price);
    let day = date("2021-12-17");
    world.advance(DayState::Disputed);
    world.now.0 += 2 * HOUR_MS;
    world.ok(Command::SuspendDay(day));
    world
}

#[test]
fn a_suspension_hid_a_dispute_before_the_fourth_version() {
    let _rules = pin_rules(1);
    let [mut old, mut new] = before_and_under(4, called_at_a_suspended_close(3_990));
    done(&mut old, PLEDGEE, default(4));
    assert_eq!(new.refused_as(PLEDGEE, default(4)).reason, Reason::CurePeriodOpen);

    let mut at_the_close = offer();
    at_the_close.quantity = Quantity(1);
    at_the_close.terms.principal.0 = 1;
    at_the_close.terms.reference_price = Price(4_700);
    at_the_close.terms.reference_date = date("2021-12-17");
    let [mut old, mut new] =
        before_and_under(4, called_at_a_suspended_close(4_700)).map(|mut world| {
            world.ok(issue(SELLER, Quantity(1)));
            world
        });
    done(&mut old, PLEDGOR, offered(at_the_close.clone()));
    assert_eq!(new.refused_as(PLEDGOR, offered(at_the_close)).reason, Reason::PriceStale);
}

#[test]
fn the_top_up_window_ran_during_a_suspension() {
    let _rules = pin_rules(1);
    let sale = Trade { seller: POOR, ..trade(1) };
    let mut held = World::with_trades(&[sale, trade(2)], DayState::Delivered);
    held.ok(issue(POOR, Quantity(100)));
    held.ok(to_trading(POOR, Quantity(100)));
    let ends = held.ledger.day(today()).unwrap().topup_deadline;
    let mut old = after_a_suspension(held, 1);
    assert_eq!(old.ledger.day(today()).unwrap().topup_deadline, ends);
    assert_eq!(old.refused(retry(&[1])).reason, Reason::TopupDeadline);
}
