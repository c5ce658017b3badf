//! The figures of a report. Each free quantity is compared with the firm's largest valid offer.

use registry_ledger::journal::{EventKind, ProofEvent};
use registry_ledger::{
    AccountId, Command, DayState, EncumbranceReport, Fen, FreePosition, FreezeTarget,
    InstrumentEncumbrances as Line, PledgeOffer, PreTradeCommand, Quantity, Restricted,
};

use super::{PLEDGE, search};
use crate::compliance::{apply, approve, record};
use crate::controls::{impose_with, set_pending_recall};
use crate::fixture::*;
use crate::{cash, default, locks, pledge, pledge_products, pre_trade, repo};

/// Firm 2 has 100 t in `trading` and 50 t in `registered`. Friday's settlement day is open.
fn friday() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| {
        let world = market().after([issue(BUYER, Quantity(50))]);
        world.day("2021-12-16", &[trade(1)], DayState::Final).day("2021-12-17", &[], DayState::Open)
    });
    BUILT.get()
}

fn report(world: &World, account: AccountId) -> EncumbranceReport {
    match happened(&mut world.clone().after([search(account)])).pop() {
        Some(EventKind::Proof(ProofEvent::EncumbrancesCertified { report })) => *report,
        other => panic!("expected a report, found {other:?}"),
    }
}

/// Offers ever smaller quantities from both positions, and returns the total that was accepted.
fn offer_everything(mut world: World, pledgor: AccountId) -> Quantity {
    let (actor, mut total) = (format!("firm/{}", pledgor.0), 0);
    for from in [FreePosition::Registered, FreePosition::Trading] {
        for quantity in (0..24).rev().map(|bit| Quantity(1 << bit)) {
            let mut offer = PledgeOffer { pledgor, from, quantity, ..pledge::offer() };
            (offer.terms.principal, offer.ceiling) = (Fen(1), Some(Fen(1)));
            offer.terms.maturity = date("2021-12-18");
            if world.apply_as(&actor, pledge::offered(offer)).outcome.is_ok() {
                total += quantity.0;
            }
        }
    }
    Quantity(total)
}

/// Asserts an account's only line. The quantities that are not named must be 0.
macro_rules! assert_line {
    ($world:expr, $account:expr, $($field:ident = $tonnes:expr),+) => {{
        let world: &World = $world;
        let line = Line { $($field: Quantity($tonnes),)+ ..Line::default() };
        assert_eq!(report(world, $account).instruments, [(cea(), line)]);
        assert_eq!(offer_everything(world.clone(), $account), line.free);
    }};
}

#[test]
fn collateral_is_reported_from_its_offer_to_its_release() {
    let (all, rest) = (5_000_900, 4_999_900);
    for world in [pledge::on_offer(), pledge::accepted()] {
        assert_line!(&world, SELLER, held = all, free = rest, offered = 1_000);
    }
    let mut world = pledge::active();
    assert_line!(&world, SELLER, held = all, free = rest, pledged = 1_000);
    let stayed = world.clone().after([impose(FreezeTarget::Pledge { pledge: PLEDGE })]);
    assert_line!(&stayed, SELLER, held = all, free = rest, pledged = 1_000, stayed = 1_000);
    ok_as(&mut world, PLEDGOR, pledge::substitute(3, pledge::other_tonnes(950)));
    assert_line!(&world, SELLER, held = all, free = rest - 950, pledged = 1_000, offered = 950);
    ok_as(&mut world, PLEDGEE, pledge::release(4, None));
    assert_line!(&world, SELLER, held = all, free = all);
    for world in [pledge::called(), pledge::enforcing()] {
        assert_eq!(report(&world, SELLER).instruments[0].1.pledged, Quantity(1_000));
    }
}

#[test]
fn freezes_locks_applications_and_recalls_reduce_the_free_quantity() {
    let queued = impose_with(tonnes_of(BUYER, 40), true, None);
    let world = friday().after([impose(tonnes_of(BUYER, 150)), queued]);
    assert_line!(&world, BUYER, held = 150, frozen = 150, queued = 40);

    let world = friday().after([
        locks::offer(BUYER, FUND, 7),
        record(BUYER, 2020, 9),
        apply(BUYER, 2020, cea(), 9),
    ]);
    assert_line!(&world, BUYER, held = 150, free = 134, locked = 7, set_aside = 9);
    assert!(report(&world, FUND).instruments.is_empty(), "the clearing house holds nothing");

    for (tonnes, rest) in [(1, 149), (60, 90), (151, 0)] {
        let world = friday().after([set_pending_recall(BUYER, tonnes)]);
        assert_line!(&world, BUYER, held = 150, free = rest, recalled = tonnes);
    }
}

#[test]
fn sales_orders_and_purchases_of_the_day_are_not_free() {
    assert_line!(&pledge::settled(), BUYER, held = 100, bought_today = 100);
    let world = friday().streamed(&[trade(1)]);
    assert_line!(&world, SELLER, held = 4_999_900, free = 4_999_800, committed = 100);
    let (date, asset) = (date("2021-12-17"), pre_trade::tonnes(30));
    let order = Command::PreTrade(PreTradeCommand::Reserve { date, account: BUYER, asset });
    assert_line!(&friday().after([order]), BUYER, held = 150, free = 120, committed = 30);
}

#[test]
fn open_repos_and_undertakings_are_reported_although_they_hold_nothing() {
    let world = friday().after([repo::propose_for(repo::terms(), HOUR_MS)]);
    assert_line!(&world, BUYER, held = 150, free = 150);
    let mut world = world.after([repo::accept(1, BUYER)]);
    assert_line!(&world, BUYER, held = 250, free = 250, repo_bought = 100);
    assert_line!(&world, SELLER, held = 4_999_800, free = 4_999_800, repo_sold = 100);
    ok_as(&mut world, "firm/3", pledge_products::undertake(POOR, pledge_products::terms()));
    assert_line!(&world, POOR, undertaken = 1_000);
}

#[test]
fn nothing_is_free_in_a_blocked_account_or_on_the_last_usable_day() {
    let usable = |day| Command::SetUsableUntil { instrument: cea(), usable_until: Some(date(day)) };
    for (command, tonnes, flags) in [
        (freeze(BUYER), 0, [true, false]),
        (restrict(BUYER, Restricted::Units), 0, [false, true]),
        (restrict(BUYER, Restricted::All), 0, [false, true]),
        (restrict(BUYER, Restricted::Cash), 150, [false, false]),
        (usable("2021-12-17"), 0, [false, false]),
        (usable("2021-12-18"), 150, [false, false]),
    ] {
        let world = friday().after([command]);
        assert_line!(&world, BUYER, held = 150, free = tonnes);
        let found = report(&world, BUYER);
        assert_eq!([found.is_frozen, found.is_restricted], flags);
    }
    assert_line!(&friday(), OWN, held = ISSUED.0);
}

#[test]
fn a_debt_to_the_reserve_is_reported_with_its_security() {
    let world = default::overdue([cash::fund(ICBC, Fen(TRADE_FEN))], &[purchase(1)]);
    assert!(!report(&world, POOR).owes_reserve);
    let world = world.after([fail(&[1])]);
    assert!(report(&world, POOR).owes_reserve);
    assert_line!(&world, POOR, held = 100, reserve_security = 100);
}

#[test]
fn a_fulfilled_year_is_reported_only_while_it_is_the_latest_year() {
    let years = |world: &World| -> Vec<_> {
        let lines = report(world, BUYER).surrenders;
        lines.iter().map(|it| (it.year, it.verified.0, it.shortfall.0, it.deadline)).collect()
    };
    let first = |shortfall| (year(2020), 9, shortfall, date("2021-12-31"));
    let second = (year(2021), 5, 5, date("2023-12-31"));
    let applied = friday().after([record(BUYER, 2020, 9), apply(BUYER, 2020, cea(), 9)]);
    let approved = applied.clone().after([approve(hubei(), 1)]);
    assert_eq!(years(&approved), [first(0)]);
    assert_eq!(years(&approved.on("2022-04-01").after([record(BUYER, 2021, 5)])), [second]);
    assert_eq!(
        years(&applied.on("2022-04-01").after([record(BUYER, 2021, 5)])),
        [first(9), second]
    );
}
