//! One officer can neither lose a trading day nor stop the market, and two can shorten a window.

use registry_ledger::journal::{EventKind, SettlementEvent};
use registry_ledger::{
    Command, ControlsCommand, DayState, LedgerTime, Reason, SOLO_TOPUP_WINDOW_LIMIT_MS,
    TOPUP_NOTICE_MS,
};

use super::{assert_accepted, assert_rejected, assert_rejects, document};
use crate::fixture::*;

#[test]
fn skipping_a_trading_day_needs_two_officers_but_skipping_a_weekend_does_not() {
    let world = market().day("2021-12-16", &[], DayState::Final).on("2021-12-20");
    let monday = open_day(date("2021-12-20"));
    let it = assert_rejects(world.clone(), OFFICER, monday.clone(), SECOND_OFFICER);
    it.after([order_of_officers(monday.clone())]);
    let mut it = Checked::new(world);
    assert_accepted(&mut it, OFFICER, open_day(date("2021-12-17")));
    assert_accepted(&mut it.until(DayState::Final), OFFICER, monday);
}

#[test]
fn a_window_of_more_than_a_day_needs_two_officers() {
    let open = |topup_window_ms| Command::OpenDay { date: today(), topup_window_ms };
    let too_long = open(SOLO_TOPUP_WINDOW_LIMIT_MS + 1);
    let mut it = assert_rejects(market(), OFFICER, too_long.clone(), SECOND_OFFICER);
    assert_accepted(&mut it, OFFICER, open(24 * HOUR_MS));
    Checked::new(market()).after([order_of_officers(too_long)]);
}

/// A delivered day with one held sale by firm 3. Its window ends in two hours.
pub(crate) fn held() -> World {
    at_least(12, market()).day("2021-12-16", &[sale(1), trade(2)], DayState::Delivered)
}

pub(crate) fn shorten_to(deadline: i64) -> Command {
    let (date, deadline, document) = (today(), LedgerTime(deadline), document());
    Command::Controls(ControlsCommand::ShortenTopups { date, deadline, document })
}

#[test]
fn a_shortened_window_leaves_the_parties_thirty_minutes() {
    for (requested_ms, left_ms) in [(-HOUR_MS, TOPUP_NOTICE_MS), (HOUR_MS, HOUR_MS)] {
        let mut it = Checked::new(held());
        let now = it.world.now.0;
        let (deadline, parties) = (LedgerTime(now + left_ms), vec![BUYER, POOR]);
        let notice = EventKind::Settlement(SettlementEvent::TopupsShortened {
            date: today(),
            deadline,
            parties,
            document: document(),
        });
        assert_eq!(it.events_of(shorten_to(now + requested_ms)), [notice]);
        let mut it = it.later(left_ms);
        assert_rejected(&mut it, OFFICER, fail(&[1]), (Reason::TopupOpen, "date"));
        it.later(1).after([fail(&[1])]).until(DayState::Final);
    }
}

#[test]
fn a_window_is_never_lengthened() {
    let (mut it, expected) = (Checked::new(held()), (Reason::OutOfRange, "deadline_ms"));
    let end = it.world.now.0 + WINDOW_MS;
    assert_rejected(&mut it, OFFICER, shorten_to(end), expected);
    assert_rejected(&mut it.later(WINDOW_MS - TOPUP_NOTICE_MS), OFFICER, shorten_to(0), expected);

    let mut open = Checked::new(market()).after([open_day(today())]);
    assert_eq!(open.refused(shorten_to(0)).reason, Reason::DayState);
}
