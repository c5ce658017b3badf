//! The top-up window and the dispute of a suspended day.

use registry_ledger::{Command, DayState, Price, Quantity, Reason, Trade, TradeStatus};

use crate::fixture::*;
use crate::pledge::{offer, offered, settled};

#[test]
fn the_top_up_window_restarts_when_a_suspended_day_is_resumed() {
    let sale = Trade { seller: POOR, ..trade(1) };
    let mut held = World::with_trades(&[sale, trade(2)], DayState::Delivered);
    held.ok(issue(POOR, Quantity(100)));
    held.ok(to_trading(POOR, Quantity(100)));
    let ends = held.ledger.day(today()).unwrap().topup_deadline;
    let mut world = after_a_suspension(held.clone(), 1);
    let deadline = world.ledger.day(today()).unwrap().topup_deadline.unwrap();
    assert_eq!(deadline.0, world.now.0 + WINDOW_MS, "all the time again");
    assert_eq!(world.refused(fail(&[1])).reason, Reason::TopupOpen);

    world.ok(retry(&[1]));
    let status = world.ledger.trade(today(), trade(1).number).unwrap().status;
    assert_eq!(status, TradeStatus::Delivered);

    // What was over before the day was suspended stays so.
    let mut world = after_a_suspension(held, WINDOW_MS + 1);
    assert_eq!(world.ledger.day(today()).unwrap().topup_deadline, ends);
    world.ok(fail(&[1]));

    // Nothing waits: the deadline is what it was.
    let paid = World::with_trades(&[trade(1)], DayState::Delivered);
    let ends = paid.ledger.day(today()).unwrap().topup_deadline;
    assert_eq!(after_a_suspension(paid, 1).ledger.day(today()).unwrap().topup_deadline, ends);
}

#[test]
fn a_disputed_close_stays_disputed_while_its_day_is_suspended() {
    let rise = Trade { price: Price(4_700), ..trade(1) };
    let world = settled().day("2021-12-17", &[rise], DayState::Disputed);
    let mut world = world.after([Command::SuspendDay(date("2021-12-17"))]);
    let mut offer = offer();
    (offer.terms.reference_price, offer.terms.reference_date) = (rise.price, date("2021-12-17"));
    assert_eq!(world.refused_as(PLEDGOR, offered(offer)).reason, Reason::PriceStale);
}

/// A trade waits for the seller's tonnes; the day is suspended for longer than top-ups take.
pub(crate) fn after_a_suspension(mut world: World, suspended_after_ms: i64) -> World {
    world.now.0 += suspended_after_ms;
    world.ok(Command::SuspendDay(today()));
    world.now.0 += 2 * WINDOW_MS;
    world.ok(Command::ResumeDay(today()));
    world
}
