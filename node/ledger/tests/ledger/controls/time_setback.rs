//! Two officers set ledger time back, and no booking is lost.

use registry_ledger::history::{self, Edge, Moment};
use registry_ledger::journal::{ControlsEvent, EventKind};
use registry_ledger::{
    Command, ControlsCommand, DayState, Entry, Fen, LedgerTime, ObligationStatus, PledgeId, Reason,
    Request, Restricted,
};

use super::banks::difference;
use super::cover::short_buyer;
use super::punctuality::{apply, owing, status};
use super::{assert_rejected, document};
use crate::compliance::{approve, recall, record};
use crate::fixture::*;
use crate::pledge;

const MINUTE_MS: i64 = 60_000;
const JUMP_MS: i64 = 300 * 24 * HOUR_MS;
const WRONG_TIME: (Reason, &str) = (Reason::OutOfRange, "now_ms");

pub(super) fn set_back(stated_ms: i64) -> Command {
    let (stated, document) = (LedgerTime(stated_ms), document());
    Command::Controls(ControlsCommand::SetTimeBack { stated, document })
}

/// Corrects the clock after a jump, and sets ledger time back.
fn repaired(it: Checked) -> Checked {
    let it = it.later(-JUMP_MS);
    let now_ms = it.world.now.0;
    it.after([set_back(now_ms)])
}

/// A market with one deposit that was booked 300 days ahead. The clock is correct again.
fn ahead() -> Checked {
    Checked::new(market()).later(JUMP_MS).after([deposit(POOR, 7)]).later(-JUMP_MS)
}

#[test]
fn a_setback_keeps_the_bookings_and_records_the_wrong_time() {
    let mut it = ahead();
    let now = it.world.now;
    let event = EventKind::Controls(ControlsEvent::TimeSetBack {
        from: LedgerTime(now.0 + JUMP_MS),
        document: document(),
    });
    assert_eq!(it.events_of(set_back(now.0)), [event]);
    assert_eq!((it.world.ledger.ledger_time(), available(&it.world, POOR)), (now, 7));
}

#[test]
fn the_leaders_clock_must_agree_with_the_stated_time() {
    let now_ms = ahead().world.now.0;
    for stated_ms in [now_ms + 5 * MINUTE_MS + 1, now_ms - HOUR_MS - 1, i64::MIN] {
        assert_rejected(&mut ahead(), OFFICER, set_back(stated_ms), WRONG_TIME);
    }
    for stated_ms in [now_ms + 5 * MINUTE_MS, now_ms - HOUR_MS] {
        assert_eq!(ahead().after([set_back(stated_ms)]).world.ledger.ledger_time().0, now_ms);
    }
}

#[test]
fn a_setback_needs_a_lead_of_a_minute_and_no_settlement_day_in_the_future() {
    let mut it = Checked::new(market()).later(-MINUTE_MS);
    let command = set_back(it.world.now.0);
    assert_rejected(&mut it, OFFICER, command.clone(), WRONG_TIME);
    it.later(-1).after([command.clone()]);

    let mut opened = Checked::new(market().day("2021-12-17", &[], DayState::Open)).on("2021-12-16");
    assert_rejected(&mut opened, OFFICER, command, (Reason::FutureDay, "now_ms"));
}

#[test]
fn bookings_from_the_future_count_on_the_day_of_the_setback() {
    let it = Checked::new(market()).on("2021-12-17").later(JUMP_MS);
    let it = repaired(it.after((0..8).map(|_| deposit(POOR, 1))));
    let last_of_the_day = it.end().event;
    let mut it = it.on("2021-12-18").after([deposit(POOR, 100)]);
    let moment = Moment::Date(date("2021-12-17"));
    let through = |edge| history::through(&it, it.end(), moment, edge, "date").unwrap();
    let day = [through(Edge::Opening), through(Edge::Closing)];
    // Each deposit has a second event for its reference.
    assert_eq!(day, [last_of_the_day - 17, last_of_the_day]);
    for (as_of, paid_in) in [("2021-12-16", 0), ("2021-12-17", 8), ("2021-12-18", 108)] {
        assert_eq!(difference(&mut it, ICBC, as_of, MONEY.0 + paid_in), 0, "{as_of}");
    }
}

#[test]
fn a_report_for_a_day_in_the_future_does_not_block_the_banks_reports() {
    let mut it = Checked::new(market()).later(JUMP_MS);
    difference(&mut it, ICBC, "2022-10-01", MONEY.0);
    assert_eq!(difference(&mut repaired(it), ICBC, "2021-12-16", MONEY.0), 0);
}

#[test]
fn a_topup_window_from_the_future_ends_after_its_normal_length() {
    let it = Checked::new(market().day("2021-12-16", &[sale(1), trade(2)], DayState::Confirmed));
    let mut it = repaired(it.later(JUMP_MS).until(DayState::Delivered)).later(WINDOW_MS);
    assert_rejected(&mut it, OFFICER, fail(&[1]), (Reason::TopupOpen, "date"));
    it.later(1).after([fail(&[1])]);
}

#[test]
fn a_margin_call_and_a_debt_from_the_future_get_their_normal_periods() {
    let mut world = pledge::active().later(JUMP_MS);
    pledge::close_at(&mut world, 3_990);
    let it = repaired(Checked::new(world));
    let called = it.world.ledger.pledge(PledgeId(1)).unwrap();
    let deadline = LedgerTime(it.world.now.0 + called.terms.cure_period_ms);
    assert_eq!(called.cure_deadline, Some(deadline));

    let it = repaired(Checked::new(short_buyer(0)).later(JUMP_MS).after([fail(&[1])]));
    assert_eq!(it.world.ledger.security(POOR, ICBC).unwrap().repay_by, date("2021-12-21"));
}

#[test]
fn a_restriction_and_a_surrender_from_the_future_count_from_the_setback() {
    let commands = [apply(1_000), approve(hubei(), 1), restrict(SELLER, Restricted::Trading)];
    let it = Checked::new(owing()).later(JUMP_MS).after(commands);
    assert_eq!(status(&it, "2022-11-01"), ObligationStatus::MetLate);
    let it = repaired(it);
    assert_eq!(status(&it, "2022-11-01"), ObligationStatus::Met);
    assert_eq!(it.world.ledger.holder(SELLER).unwrap().restrictions[0].imposed_at, it.world.now);
}

#[test]
fn a_setback_does_not_renew_a_daily_limit_that_was_used_in_the_future() {
    let take_out = || withdraw(POOR, ICBC, Fen(4));
    let limits = set_limits(POOR, Some(allowance(0, 4)));
    let mut it = Checked::new(market()).later(JUMP_MS).after([deposit(POOR, 8), limits]);
    let firm = format!("firm/{}", POOR.0);
    it.outcome(&firm, take_out()).unwrap();
    let mut it = repaired(it);
    assert_rejected(&mut it, &firm, take_out(), (Reason::SecondPersonNeeded, "account_id"));
}

#[test]
fn the_record_of_a_jump_is_golden_and_a_setback_removes_it() {
    let jump_records = |world: &World| {
        let records = world.ledger.records().into_iter().filter(|(key, _)| key[0] == 126);
        records.map(|(key, value)| (hex(&key), hex(&value))).collect::<Vec<_>>()
    };
    let world = market().on("2021-12-17").after([Command::ExpireDue]);
    let world = world.later(JUMP_MS).after([Command::ExpireDue]);
    // The format, and the times 1,639,728,000,000 and 1,665,648,000,000 as signed varints.
    assert_eq!(jump_records(&world), [("7e".to_owned(), "0180b0bdf6b85f80f0db85fa60".to_owned())]);
    let world = world.later(-JUMP_MS);
    let now_ms = world.now.0;
    assert_eq!(jump_records(&world.after([set_back(now_ms)])), []);
}

#[test]
fn a_retry_from_before_the_jump_is_recognized_during_the_jump_and_after_the_setback() {
    let mut world = market();
    let retry = |world: &mut World| {
        let request = Some(Request::new("once", [1; 32]));
        let entry = Entry { request, ..world.entry(OFFICER, open_account(7)) };
        world.ledger.apply(&entry)
    };
    let first = retry(&mut world);
    // Each command removes only a few expired responses.
    let mut world = world.later(JUMP_MS).after(vec![Command::ExpireDue; 20]);
    assert_eq!(retry(&mut world), first);
    let world = world.later(-JUMP_MS);
    let now_ms = world.now.0;
    let mut world = world.after([set_back(now_ms)]).later_by_days(30);
    assert_eq!(retry(&mut world), first);
}

#[test]
fn a_response_from_the_future_is_stored_for_thirty_days_after_the_setback() {
    let mut world = market().later(JUMP_MS);
    let request = Some(Request::new("once", [1; 32]));
    let entry = Entry { request, ..world.entry(OFFICER, open_account(7)) };
    world.ledger.apply(&entry).outcome.unwrap();
    let world = world.later(-JUMP_MS);
    let now_ms = world.now.0;
    let world = world.after([set_back(now_ms)]).later_by_days(30);
    // Each command removes only a few expired responses.
    let commands = vec![Command::ExpireDue; 20];
    let world = world.after(commands.clone());
    assert!(world.ledger.has_answered(OFFICER, "once"));
    assert!(!world.later(1).after(commands).ledger.has_answered(OFFICER, "once"));
}

#[test]
fn a_surrender_that_was_reversed_in_the_future_leaves_the_reports_at_the_setback() {
    let mut it = Checked::new(owing().after([apply(1_000)]));
    let reversal = super::reversal_of(&it.recorded(approve(hubei(), 1)));
    let it = repaired(it.later(JUMP_MS).after([reversal]));
    let report = it.world.ledger.year_as_of(SELLER, year(2020), date("2021-12-31"));
    assert_eq!(report.surrendered.total(), 0);
}

#[test]
fn recalls_reversals_and_emissions_from_the_future_count_from_the_setback() {
    let mut it = Checked::new(market().after([issue_of(SELLER, cea(), 100)]));
    let reversal = super::reversal_of(&it.recorded(recall(SELLER, cea(), 30)));
    let future = [reversal, recall(SELLER, cea(), 7), record(SELLER, 2020, 50)];
    let it = repaired(it.later(JUMP_MS).after(future));
    let report = it.world.ledger.year_as_of(SELLER, year(2020), date("2021-12-31"));
    assert_eq!((report.recalled.0, report.obligation.map(|owed| owed.0)), (7, Some(50)));
}
