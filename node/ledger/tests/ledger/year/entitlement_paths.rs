//! Every path that gives allowances or changes their holder uses the firm's entitlement.

use registry_ledger::ComplianceStep::{FinalAllocation, PreAllocation};
use registry_ledger::history::{YearReportQuery, year_report};
use registry_ledger::{
    AccountId, AllocationKind, CarriedSteps, Command, ComplianceCommand, ControlsCommand,
    Entitlement, FindingKind, InstrumentCode, OpeningBooks, OpeningHolding, Quantity, Reason,
    Succession, TransferCause,
};

use super::{FIRM, row};
use crate::compliance::{recall, record};
use crate::fixture::*;
use crate::opening::{books, load};
use crate::served::entrust_of;
use crate::year::allocations::{moved, verified_market};
use crate::year::reversals::book_row;

fn vintage() -> InstrumentCode {
    code("CEA-2025")
}

pub(crate) fn entitlement(world: &World, account: AccountId) -> Entitlement {
    world.ledger.entitlement(account, vintage())
}

fn steps(account: AccountId, given: i64, withheld: i64, due: Option<i64>) -> CarriedSteps {
    let [given, withheld] = [given, withheld].map(Quantity);
    CarriedSteps { account, instrument: vintage(), given, withheld, due: due.map(Quantity) }
}

fn carry(lines: &[CarriedSteps]) -> Command {
    let (lines, document) = (lines.to_vec(), "d".to_owned());
    Command::Controls(ControlsCommand::CarryEntitlements { lines, document })
}

fn true_up(tonnes: i64) -> Command {
    Command::Compliance(ComplianceCommand::Allocate {
        province: hubei(),
        account: FIRM,
        instrument: vintage(),
        kind: AllocationKind::TrueUp,
        quantity: Quantity(tonnes),
        document: "d".to_owned(),
    })
}

pub(crate) fn entrust(tonnes: i64) -> Command {
    entrust_of(FIRM, 2025, "CEA-2025", tonnes)
}

/// Transfers some tonnes of the vintage, or everything, to `FIRM`.
fn pass_on(cause: TransferCause, from: AccountId, tonnes: Option<i64>) -> Command {
    let province = matches!(cause, TransferCause::Merger | TransferCause::Division).then(hubei);
    let liable = (cause != TransferCause::Court).then_some(FIRM);
    Command::Compliance(ComplianceCommand::Transfer {
        cause,
        from,
        to: FIRM,
        part: tonnes.map(|it| (vintage(), Quantity(it))),
        document: "d".to_owned(),
        document_sha256: [1; 32],
        succession: Succession { province, liable },
    })
}

/// Returns the market in which the account `EMPTY` was imported with 500 t.
pub(crate) fn imported_market() -> World {
    with_import(verified_market())
}

fn with_import(world: World) -> World {
    let held =
        OpeningHolding { instrument: vintage(), registered: Quantity(500), trading: Quantity(0) };
    let opening = OpeningBooks { holdings: vec![held], cash: Vec::new(), ..books(6) };
    world.after([load(vec![opening]), assign(EMPTY, hubei())])
}

#[test]
fn single_commands_respect_a_final_allocation() {
    let mut world = verified_market();
    world.apply_row(FinalAllocation, 2025, row(1, 500));

    for command in [true_up(1), entrust(1), pre_allocation(FIRM, vintage(), 1)] {
        assert_eq!(world.refused(command).reason, Reason::AlreadyAllocated);
    }
}

#[test]
fn single_commands_give_exactly_the_rest_of_a_carried_final_allocation() {
    for give in [true_up, entrust] {
        let mut world = verified_market().after([carry(&[steps(FIRM, 200, 100, Some(1_000))])]);
        assert_eq!(world.refused(give(701)).reason, Reason::AlreadyAllocated);
        world.ok(give(700));
        assert!(!world.apply_row(FinalAllocation, 2025, row(1, 1_000)).changes);
    }
}

#[test]
fn an_instruction_is_entrusted_once() {
    let mut world = verified_market().after([entrust(100)]);
    assert_eq!(world.refused_as(OFFICER, entrust(100)).reason, Reason::DocumentUsed);
}

#[test]
fn a_carried_advance_counts_towards_the_limit_on_pre_allocations() {
    let mut world =
        verified_market().after([record(FIRM, 2024, 1_000), carry(&[steps(FIRM, 400, 0, None)])]);
    let refusal = world.refused(pre_allocation(FIRM, vintage(), 101));
    assert_eq!(refusal.reason, Reason::PreAllocationLimit);
    world.ok(pre_allocation(FIRM, vintage(), 100));
}

#[test]
fn one_wrong_line_refuses_all_carried_steps() {
    let (mut world, good) = (verified_market(), steps(FIRM, 1, 0, None));
    for (line, reason, field) in [
        (good, Reason::OutOfRange, "lines"),
        (steps(FUND, 1, 0, None), Reason::AccountKind, "lines[1].account_id"),
        (
            CarriedSteps { instrument: code("CCER"), ..good },
            Reason::VintageNotAllowed,
            "lines[1].instrument",
        ),
        (steps(BUYER, -1, 0, None), Reason::OutOfRange, "lines[1].given_tco2e"),
        (steps(BUYER, 0, i64::MAX, None), Reason::OutOfRange, "lines[1].withheld_tco2e"),
        (steps(BUYER, 0, 0, Some(-1)), Reason::OutOfRange, "lines[1].final_allocation_tco2e"),
    ] {
        assert_eq!(why(&world.refused(carry(&[good, line]))), (reason, field));
    }
}

#[test]
fn a_successors_final_allocation_does_not_pay_an_inherited_advance_again() {
    use TransferCause::{Court, Division, Merger};
    let world = imported_market().after([carry(&[steps(EMPTY, 700, 40, None)])]);
    let merger = || pass_on(Merger, EMPTY, None);
    for (commands, allocated) in [
        (vec![merger()], 260),
        (vec![pass_on(TransferCause::Succession, EMPTY, None)], 260),
        (vec![pass_on(Merger, EMPTY, Some(200))], 800),
        (vec![pass_on(Division, EMPTY, None)], 500),
        (vec![pass_on(Court, EMPTY, None)], 1_000),
        (vec![pass_on(Court, EMPTY, None), close(EMPTY, Some(FIRM))], 260),
        (vec![record(EMPTY, 2025, 1), merger()], 1_000),
        (vec![merger(), carry(&[steps(FIRM, -700, -40, None)])], 1_000),
    ] {
        let result =
            world.clone().after(commands.clone()).apply_row(FinalAllocation, 2025, row(1, 1_000));
        assert_eq!(moved(&result), [allocated, 0, 0, 0, 0], "{commands:?}");
    }
}

#[test]
fn an_unexplained_holding_follows_a_division() {
    let world = imported_market().after([pass_on(TransferCause::Division, EMPTY, Some(200))]);
    assert_eq!([FIRM, EMPTY].map(|it| entitlement(&world, it).unexplained.0), [200, 300]);
}

#[test]
fn an_inherited_allocation_is_not_reversed() {
    let mut world = imported_market();
    let reversal = book_row(&mut world, PreAllocation, row(6, 100));
    world.clone().ok(reversal.clone());
    world.ok(pass_on(TransferCause::Division, EMPTY, Some(1)));
    assert_eq!(world.refused(reversal).reason, Reason::NotReversible);
}

#[test]
fn entitlements_and_their_events_have_the_same_bytes_in_every_release() {
    let (mut world, cea) = (imported_market(), hex(b"CEA-2025"));
    assert_record(&mut world, "72 00000000", &format!("01 06 {cea} e807 00"));
    let carried = format!("f2 06 {cea} 0a 04 00 0164 00");
    assert_events(&mut world, carry(&[steps(EMPTY, 5, 2, None)]), &[&carried]);
    let inherited = format!("f4 06 01 {cea} 0a 04 00");
    assert_events(&mut world, pass_on(TransferCause::Merger, EMPTY, None), &["", "", &inherited]);
    assert_record(&mut world, &format!("70 00000006 {cea}"), "0000 0a04 0903 00 00 00 00 00 00");
}

fn pending_recall(tonnes: i64) -> Command {
    let (instrument, quantity, document) = (vintage(), Quantity(tonnes), "d".to_owned());
    Command::Controls(ControlsCommand::SetPendingRecall {
        account: FIRM,
        instrument,
        quantity,
        document,
    })
}

#[test]
fn a_repeated_row_pays_nothing_after_a_recall_of_other_holdings() {
    for command in [recall(FIRM, vintage(), 100), pending_recall(100)] {
        for step in [PreAllocation, FinalAllocation] {
            let mut world =
                verified_market().after([issue_of(FIRM, vintage(), 100), command.clone()]);
            let paid =
                [500, 500].map(|tonnes| world.apply_row(step, 2025, row(1, tonnes)).allocated.0);
            assert_eq!(paid, [500, 0]);
        }
    }
}

#[test]
fn an_uncounted_recall_ends_when_it_is_withdrawn_or_explained() {
    for (command, expected) in
        [(pending_recall(0), 500), (carry(&[steps(FIRM, 300, 0, None)]), 700)]
    {
        let world = verified_market().after([pending_recall(100), true_up(500), command]);
        assert_eq!(world.ledger.allocated_so_far(FIRM, vintage()), Quantity(expected));
    }
}

/// Uploads a pre-allocation for the imported firm, and returns the kinds of its findings.
pub(crate) fn pre_allocation_findings(world: &mut World, tonnes: i64) -> Vec<FindingKind> {
    let file = world.upload_file(&world.new_header(PreAllocation, 2025, 1), &[row(6, tonnes)]);
    let part = world.ledger.file_part(hubei(), file, 1).unwrap();
    let reviews =
        world.ledger.review_part(world.ledger.compliance_file(hubei(), file).unwrap(), &part);
    reviews[0].findings.iter().map(|it| it.kind).collect()
}

#[test]
fn a_pre_allocation_that_repeats_a_passed_advance_stops_the_file() {
    let world = imported_market().after([carry(&[steps(EMPTY, 500, 0, None)])]);
    let division = || pass_on(TransferCause::Division, EMPTY, Some(200));
    for (transfer, tonnes, expected) in [
        (pass_on(TransferCause::Merger, EMPTY, None), 500, vec![FindingKind::Implausible]),
        (division(), 500, vec![FindingKind::Implausible]),
        (division(), 300, Vec::new()),
        (pass_on(TransferCause::Court, EMPTY, None), 600, Vec::new()),
    ] {
        let mut after = world.clone().after([transfer]);
        assert_eq!(pre_allocation_findings(&mut after, tonnes), expected);
    }
}

#[test]
fn a_known_import_stops_a_file() {
    assert_eq!(pre_allocation_findings(&mut imported_market(), 100), [FindingKind::Implausible]);
}

#[test]
fn a_report_shows_the_carried_and_inherited_tonnes_of_its_date() {
    let it = Checked::new(with_import(super::market()))
        .on("2027-01-02")
        .after([carry(&[steps(EMPTY, 70, 0, None)])]);
    let it = it.on("2027-01-03").after([
        carry(&[steps(EMPTY, 700, 0, None)]),
        pass_on(TransferCause::Division, EMPTY, Some(200)),
    ]);
    let figures = ["2027-01-01", "2027-01-02", "2027-01-03"].map(|day| {
        let query = YearReportQuery {
            year: year(2025),
            date: date(day),
            province: None,
            after: AccountId(0),
            limit: 9,
        };
        let rows = year_report(&it, query).unwrap().rows;
        let of = |account: AccountId| rows.iter().find(|row| row.firm.account == account).unwrap();
        [of(EMPTY).carried.0, of(EMPTY).inherited.0, of(FIRM).inherited.0]
    });
    assert_eq!(figures, [[0, 0, 0], [70, 0, 0], [700, -200, 200]]);
}
