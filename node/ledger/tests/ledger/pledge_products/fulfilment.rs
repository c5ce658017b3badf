//! An undertaking becomes an ordinary offer after its vintage is allocated.

use registry_ledger::journal::{EventKind, PledgeEvent};
use registry_ledger::{
    Command, ComplianceStep, DayState, Fen, FirmRow, FreePosition, LedgerTime, PledgeCommand,
    PledgeId, PledgeState, PledgeTerms, Price, Quantity, Reason, UndertakingTerms, calendar,
};

use super::{
    BORROWER, apply_file, end_undertaking, open_undertakings, pledge, row, terms, undertake,
    undertaken,
};
use crate::compliance::{allocate, recall};
use crate::controls::reversal_of;
use crate::fixture::*;

const OFFER: PledgeId = PledgeId(3);

/// Runs `ExpireDue`, and returns the reason of each offer that was postponed.
pub(super) fn postponements(world: &mut World) -> Vec<String> {
    happened(world);
    ok_as(world, "node/11", Command::ExpireDue);
    let reason = |event| match event {
        EventKind::Pledge(PledgeEvent::UndertakingPostponed { reason, .. }) => Some(reason),
        EventKind::Pledge(PledgeEvent::UndertakingFulfilled { .. }) => panic!("an offer was made"),
        _ => None,
    };
    happened(world).into_iter().filter_map(reason).collect()
}

#[test]
fn an_allocation_turns_the_undertaking_into_an_offer_at_the_last_close() {
    let (world, id) = undertaken(terms());
    let mut it = Checked::new(world).after([allocate(EMPTY, 1_500)]);
    assert_eq!(it.world.ledger.next_due(), Some(it.world.now));
    let events = it.events_of(Command::ExpireDue);
    let fulfilled = EventKind::Pledge(PledgeEvent::UndertakingFulfilled {
        undertaking: id,
        account: EMPTY,
        bank: ICBC,
        pledge: OFFER,
    });
    assert_eq!(events[0], fulfilled);
    assert!(matches!(
        events[1],
        EventKind::Pledge(PledgeEvent::PledgeProposed { pledge: OFFER, .. })
    ));

    let offer = pledge(&it.world, OFFER);
    let expected = PledgeTerms {
        contract: terms().contract,
        principal: Fen(2_000_000),
        maturity: date("2022-06-30"),
        reference_price: Price(4_306),
        reference_date: today(),
        loan_to_value_bp: 5_000,
        // 90 % and 75 % of 43.06 are 38.754 and 32.295.
        warning_price: Price(3_875),
        disposal_price: Price(3_229),
        cure_period_ms: 3 * DAY_MS,
    };
    assert_eq!(offer.terms, expected);
    assert_eq!(
        (offer.state, offer.pledgor, offer.pledgee, offer.from),
        (PledgeState::Proposed, EMPTY, ICBC, FreePosition::Registered)
    );
    assert_eq!(it.world.ledger.pledge_view(OFFER).unwrap().ceiling, Some(Fen(2_400_000)));
    let held = holding(&it.world, EMPTY, cea());
    assert_eq!((held.registered, held.pledged), (Quantity(500), Quantity(1_000)));
    assert_eq!(open_undertakings(&it.world), []);

    it = it.after([allocate(EMPTY, 1_000)]);
    assert_eq!(it.events_of(Command::ExpireDue), [], "a second allocation makes no second offer");
    it.outcome(PLEDGEE, Command::Pledge(PledgeCommand::Accept { pledge: OFFER, version: 1 }))
        .unwrap();
    it.check_history();
}

#[test]
fn an_offer_that_the_bank_ignores_returns_the_allowances_after_30_days() {
    let world = undertaken(terms()).0.after([allocate(EMPTY, 1_000), Command::ExpireDue]);
    let world = world.later(30 * DAY_MS).after([Command::ExpireDue]);
    assert_eq!(pledge(&world, OFFER).state, PledgeState::Expired);
    assert_eq!(holding(&world, EMPTY, cea()).registered, Quantity(1_000));
}

#[test]
fn a_file_makes_the_offer_from_what_its_deduction_leaves() {
    for (deducted, pledged) in [(200, 1_000), (201, 0)] {
        let (mut world, _) = undertaken(terms());
        let deduction = FirmRow { reason: "false data".to_owned(), ..row(EMPTY, deducted) };
        apply_file(&mut world, ComplianceStep::Deductions, 2020, deduction);
        apply_file(&mut world, ComplianceStep::PreAllocation, 2020, row(EMPTY, 1_200));
        assert_eq!(holding(&world, EMPTY, cea()).pledged, Quantity(pledged));
    }
}

#[test]
fn only_an_allocation_of_its_vintage_to_its_firm_makes_an_undertaking_due() {
    let (mut world, id) = undertaken(terms());
    let other_vintage = UndertakingTerms { instrument: code("CEA-2021"), ..terms() };
    ok_as(&mut world, "firm/1", undertake(SELLER, other_vintage));
    let mut world =
        world.after([issue_of(EMPTY, cea(), 5_000), recall(EMPTY, cea(), 1), allocate(SELLER, 1)]);
    assert!(postponements(&mut world).is_empty());
    assert_eq!(open_undertakings(&world).last(), Some(&id));
}

#[test]
fn a_rejected_offer_leaves_one_event_and_is_tried_again_a_day_later() {
    let (world, id) = undertaken(terms());
    let mut it = Checked::new(world).after([allocate(EMPTY, 999)]);
    let reason = Reason::InsufficientHolding.code().to_owned();
    let postponed = EventKind::Pledge(PledgeEvent::UndertakingPostponed {
        undertaking: id,
        account: EMPTY,
        reason,
    });
    assert_eq!(it.events_of(Command::ExpireDue), [postponed]);
    assert_eq!(it.world.ledger.next_due(), Some(LedgerTime(it.world.now.0 + DAY_MS)));

    let mut it = it.after([issue_of(EMPTY, cea(), 1)]).later(DAY_MS - 1);
    assert_eq!(it.events_of(Command::ExpireDue), []);
    let it = it.later(1).after([Command::ExpireDue]);
    assert_eq!(pledge(&it.world, OFFER).quantity, Quantity(1_000));
}

#[test]
fn an_offer_is_postponed_for_each_rule_of_an_ordinary_offer() {
    let allocated = |terms| undertaken(terms).0.after([allocate(EMPTY, 1_000)]);
    let expiring =
        Command::SetUsableUntil { instrument: cea(), usable_until: Some(date("2022-06-29")) };
    let huge = UndertakingTerms { quantity: Quantity(i64::MAX), ..terms() };
    for (mut world, reason) in [
        (allocated(UndertakingTerms { principal: Fen(2_153_001), ..terms() }), Reason::LtvExceeded),
        (allocated(terms()).on("2021-12-27"), Reason::PriceStale),
        (allocated(terms()).after([expiring]), Reason::VintageExpiring),
        (allocated(terms()).after([to_trading(EMPTY, Quantity(1))]), Reason::InsufficientHolding),
        (allocated(huge), Reason::InsufficientHolding),
        // One basis point of 43.06 is less than a fen.
        (
            allocated(UndertakingTerms { warning_bp: 1, disposal_bp: 1, ..terms() }),
            Reason::OutOfRange,
        ),
    ] {
        assert_eq!(postponements(&mut world), [reason.code()]);
        assert_eq!(holding(&world, EMPTY, cea()).pledged, Quantity(0));
    }
}

#[test]
fn a_postponed_offer_is_made_at_a_later_close() {
    let world = undertaken(terms()).0.until(DayState::Final).on("2022-01-10");
    let mut world = world.after([allocate(EMPTY, 1_000)]);
    assert_eq!(postponements(&mut world), [Reason::PriceStale.code()]);
    let dearer = registry_ledger::Trade { price: Price(4_500), ..trade(1) };
    let world = world.day("2022-01-11", &[dearer], DayState::Final).after([Command::ExpireDue]);
    assert_eq!(pledge(&world, OFFER).terms.reference_price, Price(4_500));
}

#[test]
fn the_attempts_stop_after_30_days_and_resume_with_the_next_allocation() {
    let mut world = undertaken(terms()).0.after([allocate(EMPTY, 1)]);
    let mut attempts = 0;
    for _ in 0..35 {
        attempts += postponements(&mut world).len();
        world = restarted(&mut world).later(DAY_MS);
    }
    assert_eq!(attempts, 30);
    assert_eq!(postponements(&mut world.after([allocate(EMPTY, 1)])).len(), 1);
}

#[test]
fn the_older_undertaking_is_served_first() {
    let (mut world, first) = undertaken(terms());
    ok_as(&mut world, BORROWER, undertake(EMPTY, terms()));
    let world = world.after([allocate(EMPTY, 1_999), Command::ExpireDue]);
    assert_eq!(open_undertakings(&world), [first + 1]);
    assert_eq!(holding(&world, EMPTY, cea()).pledged, Quantity(1_000));
}

#[test]
fn an_undertaking_that_is_ended_while_due_makes_no_offer() {
    let (world, id) = undertaken(terms());
    let mut it = Checked::new(world).after([allocate(EMPTY, 1_000)]);
    it.outcome(BORROWER, end_undertaking(EMPTY, id)).unwrap();
    assert_eq!(it.world.ledger.next_due(), None);
    assert_eq!(it.events_of(Command::ExpireDue), []);
}

#[test]
fn an_undertaking_whose_loan_has_matured_ends_without_an_offer() {
    let (world, id) = undertaken(UndertakingTerms { maturity: date("2021-12-21"), ..terms() });
    let midnight = calendar::beijing_midnight(date("2021-12-21"));
    let postponed = world.clone().after([allocate(EMPTY, 1), Command::ExpireDue]);
    let allocated_too_late = world.clone().on("2021-12-21").after([allocate(EMPTY, 1_000)]);
    for world in [&world, &postponed] {
        assert_eq!(world.ledger.next_due(), Some(midnight));
    }
    for world in [world, postponed, allocated_too_late] {
        let mut it = Checked::new(world.on("2021-12-21"));
        let ended = EventKind::Pledge(PledgeEvent::UndertakingEnded {
            undertaking: id,
            account: EMPTY,
            bank: ICBC,
        });
        assert_eq!(it.events_of(Command::ExpireDue), [ended]);
        assert_eq!((open_undertakings(&it.world), it.world.ledger.next_due()), (vec![], None));
    }
}

#[test]
fn an_undertaking_waits_again_once_every_allocation_after_it_is_reversed() {
    // The firm's earlier allocation would cover the offer.
    let mut world = super::market().after([allocate(EMPTY, 1_000)]);
    ok_as(&mut world, BORROWER, undertake(EMPTY, terms()));
    restarted(&mut world.clone());
    let mut it = Checked::new(world);
    let [first, second] = [5, 6].map(|tonnes| reversal_of(&it.recorded(allocate(EMPTY, tonnes))));
    let pledged = |it: &Checked| {
        holding(&it.world.clone().after([Command::ExpireDue]), EMPTY, cea()).pledged.0
    };
    for (command, expected) in [(second, 1_000), (first, 0), (allocate(EMPTY, 7), 1_000)] {
        it.play(command);
        assert_eq!(pledged(&it), expected);
    }
}
