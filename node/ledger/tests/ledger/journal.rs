//! The events alone, with the trades they name, give every balance: replayed
//! by plain sums that know nothing of the rules.

use registry_ledger::journal::{Event, EventKind, SettlementEvent};
use registry_ledger::{AccountId, Command, DayState, Receipt, Trade};

use crate::fixture::*;
use crate::opening::{books, load};

/// A market's life with one of every event.
pub(crate) fn lived_through() -> (World, Vec<Event>) {
    let mut world = World::plain_market();
    world.ok(Command::SetHolidays(vec![date("2021-10-01")]));
    world.ok(load(vec![books(7), books(8)]));
    world.ok(open_day(today()));
    world.ok(submit(1, &[trade(1), trade(2), Trade { buyer: POOR, ..trade(3) }]));
    // Two single trades in one log entry are one event.
    for number in [11, 12] {
        let entry = registry_ledger::Entry {
            log_index: 1_000,
            ..world.entry("exchange/sh", settle(trade(number)))
        };
        world.ledger.apply(&entry).outcome.unwrap();
    }
    world.ledger.seal();
    world.advance(DayState::Disputed);
    world.ok(amend(1, None));
    world.advance(DayState::Confirmed);
    for command in [Command::SuspendDay(today()), Command::ResumeDay(today())] {
        let Receipt::Proposed { proposal, .. } = world.ok(propose(&command)) else { panic!() };
        let approve = Command::Approve(approval(proposal, command));
        world.apply_as(CHECKER, approve).outcome.unwrap();
        world.ledger.seal();
    }
    for actor in ["registry/officer-1", "registry/officer-2"] {
        let Receipt::Proposed { proposal, .. } = world.ok(propose(&deliver(1, 1))) else {
            panic!()
        };
        let end = match actor {
            "registry/officer-1" => Command::WithdrawProposal(proposal),
            _ => Command::Decline { proposal, reason: "not needed".to_owned() },
        };
        world.apply_as(actor, end).outcome.unwrap();
    }
    world.ok(propose(&deliver(1, 1)));
    world.now.0 += HOUR_MS;
    world.ok(Command::ExpireDue);
    world.ok(deliver(1, 2));
    world.ok(deliver(1, 8_192));
    world.ok(retry(&[3]));
    world.now.0 += WINDOW_MS + 1;
    world.ok(fail(&[3]));
    world.ok(Command::IssueStatements(today()));
    world.ok(object(BUYER));
    world.ok(resolve(BUYER));
    world.ok(Command::FinalizeDay(today()));
    let events = take_events(&mut world.ledger);
    (world, events)
}

#[test]
fn every_change_is_one_event_and_only_changes_are() {
    let (mut world, events) = lived_through();
    let names: Vec<_> = events
        .iter()
        .map(|event| {
            let shown = format!("{:?}", event.what);
            shown.split([' ', '{']).next().unwrap().to_owned()
        })
        .collect();
    let activations = " ClusterChanged".repeat(world.ledger.rules_version() as usize - 1);
    assert_eq!(names.join(" "), LIFE.replace("Founded", &format!("Founded{activations}")));
    let settled = events.iter().find_map(|event| match event.what {
        EventKind::Settlement(SettlementEvent::TradesSettled { first_sequence, count, .. }) => {
            Some((first_sequence, count))
        }
        _ => None,
    });
    assert_eq!(settled, Some((4, 2)));
    // The second delivery begins where the first one ended.
    let delivered: Vec<_> = events
        .iter()
        .filter_map(|event| match &event.what {
            EventKind::Settlement(SettlementEvent::TradesDelivered {
                first_sequence,
                count,
                held,
                ..
            }) => Some((*first_sequence, *count, held.len())),
            _ => None,
        })
        .collect();
    assert_eq!(delivered, [(1, 2, 0), (3, 3, 1)]);
    // What is repeated, or refused, is no event.
    let root = world.ledger.journal().root();
    world.ok(deliver(1, 8_192));
    world.refused(Command::FinalizeDay(today()));
    assert_eq!(world.ledger.journal().root(), root);
    assert_eq!(world.ledger.take_events(), []);
    assert!(events.iter().map(|event| event.ordinal).eq(1..=events.len() as u64));
}

#[test]
fn damaged_events_are_refused() {
    let (_, events) = lived_through();
    assert_truncated_events_fail(&events);
    for event in &events {
        let bytes = event.to_bytes();
        let longer = [&bytes[..], &[0]].concat();
        assert!(Event::from_bytes(&longer).is_err());
        let newer = [&[bytes[0] + 2], &bytes[1..]].concat();
        assert!(Event::from_bytes(&newer).unwrap_err().problem.contains("format"));
    }
}

#[test]
fn histories_name_whom_an_event_is_about() {
    use registry_ledger::journal::Subject;
    let (_, events) = lived_through();
    let of = |name: &str| {
        let found = events.iter().find(|event| format!("{:?}", event.what).starts_with(name));
        found.unwrap().subjects()
    };
    assert_eq!(of("Issued"), [Subject::Account(SELLER), Subject::Instrument(cea())]);
    assert_eq!(of("AccountsLoaded"), [Subject::Accounts(AccountId(4), 2)]);
    assert_eq!(of("ObjectionRaised"), [Subject::Account(BUYER), Subject::Day(today())]);
    assert_eq!(of("TradesSettled"), [Subject::Day(today())]);
}

const LIFE: &str = "Founded BankOpened BankOpened InstrumentRegistered AccountOpened AccountOpened \
    AccountOpened Issued HoldingMoved Deposited PaymentReferenced HolidaysSet AccountsLoaded \
    DayOpened TradesAccepted TradesSettled DayClosed DayCleared ClearingDisputed TradeAmended \
    DayClosed DayCleared ClearingConfirmed Proposed DaySuspended Approved Proposed DayResumed \
    Approved Proposed ProposalWithdrawn Proposed Declined Proposed ProposalExpired TradesDelivered \
    TradesDelivered HeldTradesTried HeldTradesTried StatementsIssued ObjectionRaised \
    ObjectionResolved DayFinal";
