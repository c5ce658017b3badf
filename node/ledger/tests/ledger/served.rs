//! A compliance year: deadlines and arrears, and surrender for a firm that
//! cannot do it itself.

use registry_ledger::journal::{ComplianceEvent, EventKind, Subject};
use registry_ledger::{
    AccountId, Command, ComplianceCommand, ComplianceReceipt, EntryFilter, HELP_ASKED_LIMIT,
    Holding, ParameterName as Name, Quantity, Reason, Scope, calendar,
};

use crate::compliance::{apply, approve, carry, decline, record, sold};
use crate::fixture::*;
use crate::freeze::freeze_account;
use crate::holder::give_help;

pub(crate) const FIRM: AccountId = SELLER;
/// Of another province.
const HELPER: AccountId = POOR;
pub(crate) const VINTAGE: &str = "CEA-2025";

fn on(world: &mut World, day: &str) {
    world.now = calendar::beijing_midnight(date(day));
}

/// A week before the deadline of 2025. The firm owes 1,000,000 t for it and has nothing; its
/// province has 2,000,000 t, the helper 500.
pub(crate) fn owing() -> World {
    let mut world = with_provinces();
    on(&mut world, "2026-12-24");
    world.ok(record(FIRM, 2025, 1_000_000));
    world.ok(issue_of(OWN, code(VINTAGE), 2_000_000));
    world.ok(issue_of(HELPER, code(VINTAGE), 500));
    world
}

pub(crate) fn frozen(mut world: World, account: AccountId) -> World {
    freeze_account(&mut world, account);
    world
}

pub(crate) fn entrust_of(account: AccountId, of: u32, instrument: &str, tonnes: i64) -> Command {
    Command::Compliance(ComplianceCommand::EntrustSurrender {
        province: hubei(),
        account,
        year: year(of),
        instrument: code(instrument),
        quantity: Quantity(tonnes),
        document: "d".to_owned(),
    })
}

pub(crate) fn entrust(tonnes: i64) -> Command {
    entrust_of(FIRM, 2025, VINTAGE, tonnes)
}

fn ask_of(helper: AccountId, instrument: &str, tonnes: i64) -> Command {
    let (instrument, quantity) = (code(instrument), Quantity(tonnes));
    let (account, year) = (FIRM, year(2025));
    Command::Compliance(ComplianceCommand::AskHelp { account, helper, year, instrument, quantity })
}

fn ask(tonnes: i64) -> Command {
    ask_of(HELPER, VINTAGE, tonnes)
}

fn refuse(party: AccountId, surrender: u64) -> Command {
    Command::Compliance(ComplianceCommand::DeclineHelp {
        party,
        surrender,
        reason: "no".to_owned(),
    })
}

fn asked() -> World {
    owing().after([ask(300)])
}

pub(crate) fn pre_allocate(instrument: &str, tonnes: i64) -> Command {
    pre_allocation(BUYER, code(instrument), tonnes)
}

pub(crate) fn shortfall(world: &World) -> i64 {
    world.ledger.obligation(FIRM, year(2025), None).unwrap().shortfall().0
}

/// Registered, and pending out.
pub(crate) fn tonnes(world: &World, account: AccountId) -> (i64, i64) {
    let held = holding(world, account, code(VINTAGE));
    (held.registered.0, held.pending_out.0)
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::OtherProvince, "province", || (owing(), entrust_of(HELPER, 2025, VINTAGE, 1))),
    (Reason::AccountFrozen, "province", || (frozen(owing(), OWN), entrust(1))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (owing(), entrust(2_000_001))),
    (Reason::VintageNotAllowed, "instrument", || (owing(), entrust_of(FIRM, 2025, "CEA-2020", 1))),
    (Reason::VintageNotAllowed, "instrument", || {
        (owing().after([issue_of(OWN, ccer(), 1)]), entrust_of(FIRM, 2025, "CCER", 1))
    }),
    (Reason::NoObligation, "year", || (owing(), entrust_of(FIRM, 2026, VINTAGE, 1))),
    (Reason::OverSurrender, "quantity_tco2e", || (owing().after([entrust(1_000_000)]), entrust(1))),
    (Reason::UnknownAccount, "helper_account_id", || (owing(), ask_of(NOBODY, VINTAGE, 1))),
    (Reason::AccountKind, "helper_account_id", || (owing(), ask_of(OWN, VINTAGE, 1))),
    (Reason::SelfTransfer, "helper_account_id", || (owing(), ask_of(FIRM, VINTAGE, 1))),
    (Reason::NotPositive, "quantity_tco2e", || (owing(), ask(0))),
    (Reason::VintageNotAllowed, "instrument", || (owing(), ask_of(HELPER, "CCER", 1))),
    (Reason::OverSurrender, "quantity_tco2e", || (owing(), ask(1_000_001))),
    (Reason::TooManyRequests, "account_id", || {
        (owing().after(vec![ask(1); HELP_ASKED_LIMIT]), ask(1))
    }),
    (Reason::UnknownSurrender, "surrender_id", || (asked(), give_help(FUND, 1))),
    (Reason::UnknownSurrender, "surrender_id", || (asked(), refuse(FUND, 1))),
    (Reason::NotCounterparty, "account_id", || (asked(), give_help(FIRM, 1))),
    (Reason::AccountFrozen, "account_id", || (frozen(asked(), HELPER), give_help(HELPER, 1))),
    (Reason::InsufficientHolding, "quantity_tco2e", || {
        (owing().after([ask(501)]), give_help(HELPER, 1))
    }),
    (Reason::OverSurrender, "surrender_id", || {
        (asked().after([entrust(999_701)]), give_help(HELPER, 1))
    }),
    (Reason::SurrenderClosed, "surrender_id", || {
        (asked().after([give_help(HELPER, 1)]), give_help(HELPER, 1))
    }),
    (Reason::SurrenderClosed, "surrender_id", || {
        (asked().after([give_help(HELPER, 1)]), refuse(HELPER, 1))
    }),
    (Reason::SurrenderClosed, "surrender_id", || {
        (asked().after([refuse(FIRM, 1)]), give_help(HELPER, 1))
    }),
    (Reason::HelpNotGiven, "surrender_id", || (asked(), approve(hubei(), 1))),
    (Reason::UnknownSurrender, "surrender_id", || {
        (asked().after([give_help(HELPER, 1)]), approve(province(31), 1))
    }),
    (Reason::PreAllocationLimit, "quantity_tco2e", || {
        (owing().after([record(BUYER, 2024, 10)]), pre_allocate(VINTAGE, 6))
    }),
];

#[test]
fn an_entrusted_surrender_leaves_room_for_what_waits() {
    let mut world = asked().after([give_help(HELPER, 1), entrust(1_000_000)]);
    assert_eq!((tonnes(&world, FIRM).0, shortfall(&world)), (300, 300));
    world.ok(approve(hubei(), 1));
    assert_eq!(shortfall(&world), 0);
}

#[test]
fn a_helpers_tonnes_meet_a_frozen_firms_obligation_and_never_enter_its_account() {
    let mut world = frozen(owing(), FIRM);
    let waiting =
        |world: &World| [FIRM, HELPER].map(|of| world.ledger.surrenders_waiting(of, 9).len());
    let steps = [
        (ask(300), (500, 0), 1_000_000, [1, 1], Holding::default()),
        (
            give_help(HELPER, 1),
            (200, 300),
            1_000_000,
            [1, 1],
            Holding { registered: Quantity(200), pending_out: Quantity(300), ..Holding::default() },
        ),
        (approve(hubei(), 1), (200, 0), 999_700, [0, 0], Holding::default()),
    ];
    for (command, of_helper, owed, waits, told) in steps {
        let ComplianceReceipt::Surrender { holding, .. } = of_compliance(world.ok(command)) else {
            panic!("no surrender");
        };
        assert_eq!(holding, told, "nobody but the helper is told what it holds");
        assert_eq!((tonnes(&world, HELPER), tonnes(&world, FIRM)), (of_helper, (0, 0)));
        assert_eq!((shortfall(&world), waiting(&world)), (owed, waits));
        world.ledger.check_invariants().unwrap();
    }
}

#[test]
fn whoever_says_no_the_helper_keeps_its_tonnes_and_both_hear_of_it() {
    let ways = [
        vec![refuse(HELPER, 1)],
        vec![refuse(FIRM, 1)],
        vec![give_help(HELPER, 1), decline(hubei(), 1)],
    ];
    for way in ways {
        let mut world = asked().after(way);
        assert_eq!((tonnes(&world, HELPER), shortfall(&world)), ((500, 0), 1_000_000));
        let last = decoded(&world.ledger.take_events().pop().unwrap().bytes);
        assert!(matches!(last.what, EventKind::Compliance(ComplianceEvent::HelpDeclined { .. })));
        assert!(last.subjects().starts_with(&[FIRM, HELPER].map(Subject::Account)));
        world.ok(ask(1_000_000));
        world.ledger.check_invariants().unwrap();
    }
}

#[test]
fn arrears_take_a_vintage_after_its_last_day_and_a_later_vintage() {
    let mut world = with_provinces().after([record(FIRM, 2020, 100), issue_of(FIRM, cea(), 1)]);
    world.ok(issue_of(FIRM, code(VINTAGE), 1));
    world.ok(Command::SetUsableUntil { instrument: cea(), usable_until: Some(date("2025-12-31")) });
    on(&mut world, "2026-12-24");
    for instrument in [cea(), code(VINTAGE)] {
        world.ok(apply(FIRM, 2020, instrument, 1));
    }
}

#[test]
fn rows_move_a_years_deadline_and_vintages() {
    let mut world = owing().after([issue_of(FIRM, cea(), 9)]);
    let (old, of_2025) = (apply(FIRM, 2025, cea(), 1), Scope::Year(year(2025)));
    assert_eq!(world.refused(old.clone()).reason, Reason::VintageNotAllowed);
    world.ok(set_for(Name::Vintages, of_2025, "2020-2025", None));
    world.ok(old.clone());
    on(&mut world, "2027-01-05");
    assert_eq!(world.refused(old.clone()).reason, Reason::VintageNotAllowed);
    world.clone().after([set_for(Name::ArrearsVintages, of_2025, "2020", None), old.clone()]);
    world.after([set_for(Name::SurrenderDeadline, of_2025, "2027-01-15", None), old]);
}

#[test]
fn rows_give_base_and_share_of_a_carry_over() {
    let into = Scope::Year(year(2025));
    let rows = [
        set_for(Name::CarryOverBase, into, "7", None),
        set_for(Name::CarryOverShare, into, "50.5", None),
    ];
    let mut world = sold().after(rows);
    assert_eq!(world.refused(carry(FIRM, "CEA-2020", VINTAGE, 58)).reason, Reason::CarryOverLimit);
    world.ok(carry(FIRM, "CEA-2020", VINTAGE, 57));
}

#[test]
fn a_year_is_met_when_all_is_approved_and_in_time_as_far_as_it_was_applied_for() {
    let mut world = asked().after([give_help(HELPER, 1), ask(100), entrust(999_600)]);
    let standing = |world: &World| world.ledger.year_standing(FIRM, year(2025), None).unwrap();
    // The emissions were recorded on 24 December, so they are due after 30 days of grace.
    on(&mut world, "2027-01-24");
    world.ok(approve(hubei(), 1));
    world.ok(give_help(HELPER, 2));
    assert_eq!(standing(&world).require_met().unwrap_err().reason, Reason::ObligationOpen);
    world.ok(approve(hubei(), 2));
    let met = standing(&world);
    met.require_met().unwrap();
    assert_eq!(met.surrendered, [(code(VINTAGE), Quantity(1_000_000))]);
    assert_eq!((met.in_time, met.last_approved_at), (Quantity(999_900), Some(world.now)));

    world.ok(record(HELPER, 2025, 7));
    let of_helper = world.ledger.year_standing(HELPER, year(2025), None).unwrap();
    assert_eq!(of_helper.surrendered, [], "what it gave another is not its own");
}

#[test]
fn postings_give_the_balances_and_records_the_same_ledger_in_every_state() {
    let (mut world, mut replay) = (owing(), Replay::default());
    let steps = [
        ask(300),
        ask(100),
        ask(50),
        give_help(HELPER, 1),
        give_help(HELPER, 2),
        refuse(HELPER, 3),
        approve(hubei(), 1),
        decline(hubei(), 2),
        entrust(1_200_000),
    ];
    for command in steps {
        world.ok(command);
        replay.follow(&mut world.ledger);
        let loaded = reloaded(&mut world);
        let of_helper = EntryFilter { account: Some(HELPER), province: None };
        assert_eq!(
            loaded.surrenders_after(of_helper, 0, 9),
            world.ledger.surrenders_after(of_helper, 0, 9)
        );
    }
    // Number, account 1, Hubei, 2025, the instrument, tonnes; then 0, the giver, and the state.
    let records = world.ledger.records().into_iter().filter(|(key, _)| key[0] == 33);
    let records: Vec<_> = records.map(|(_, value)| hex(&value)).collect();
    assert!(records[0].starts_with("0101012ae90f4345412d32303235d80400010302"), "{records:?}");
    assert!(
        records[3].starts_with("0104012ae90f4345412d32303235a8847a000204016402"),
        "{records:?}"
    );
}
