//! Carry-over by application: limits, who is excluded, applications, and their processing.

use registry_ledger::{
    AccountId, CARRY_OVERS_PER_ORDER, CarryOverCommand, CarryOverFigures, Command, DayState,
    FreezeTarget, InstrumentCode, MarketReceipt, ParameterName, Quantity, Reason, Sector, Trade,
    history,
};

use crate::compliance::{self, approve, cancel, carry, record};
use crate::fixture::*;
use crate::freeze::lift;
use crate::holder::{firms, repo_offer};
use crate::{locks, repo};

pub(crate) fn later_vintage() -> InstrumentCode {
    code("CEA-2025")
}

pub(crate) fn figures(account: AccountId, held: i64, net_sold: i64) -> CarryOverFigures {
    CarryOverFigures {
        account,
        sector: Sector::Power,
        held: Quantity(held),
        net_sold: Quantity(net_sold),
        is_taken_over: false,
        apply_until: None,
    }
}

fn of_seller() -> CarryOverFigures {
    figures(SELLER, 5_000_000, 20_001)
}

fn fix_into(to: &str, cut_off: &str, firms: &[CarryOverFigures]) -> Command {
    let (to, cut_off, firms, document) = (code(to), date(cut_off), firms.to_vec(), "list".into());
    Command::CarryOver(CarryOverCommand::FixLimits { to, cut_off, firms, document })
}

pub(crate) fn fix(firms: &[CarryOverFigures]) -> Command {
    fix_into("CEA-2025", "2025-12-31", firms)
}

pub(crate) fn apply_of(account: AccountId, from: &str, to: &str, tonnes: i64) -> Command {
    let (from, to, quantity) = (code(from), code(to), Quantity(tonnes));
    Command::CarryOver(CarryOverCommand::Apply { account, from, to, quantity })
}

pub(crate) fn apply(account: AccountId, tonnes: i64) -> Command {
    apply_of(account, "CEA-2020", "CEA-2025", tonnes)
}

pub(crate) fn decline(account: AccountId, application: u64) -> Command {
    Command::CarryOver(CarryOverCommand::Decline { account, application, reason: "no".to_owned() })
}

pub(crate) fn process(applications: &[u64]) -> Command {
    let (applications, document) = (applications.to_vec(), "batch".to_owned());
    Command::CarryOver(CarryOverCommand::Process { applications, document })
}

pub(crate) fn limit(it: &mut impl Plays, firm: CarryOverFigures) -> i64 {
    let MarketReceipt::Limits { limits } = of_market(it.play(fix(&[firm]))) else {
        panic!("no limits")
    };
    limits[0].limit.0
}

/// Firm 1 has 300,000 t registered, and sells 20,001 t on the last day.
fn last_day(world: World, to: DayState) -> World {
    let world =
        world.after([issue_of(SELLER, cea(), 300_000), issue_of(SELLER, code("CEA-2021"), 50)]);
    world.day("2025-12-31", &[Trade { quantity: Quantity(20_001), ..trade(1) }], to)
}

/// After the cut-off, in a registry that settled a sale before the days that count.
pub(crate) fn cut_off() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| {
        let early = market().day("2023-12-29", &[trade(1)], DayState::Final);
        last_day(early, DayState::Final).on("2026-01-10")
    });
    BUILT.get()
}

/// Firm 1 may carry 40,001 t over.
fn fixed() -> World {
    cut_off().after([fix(&[of_seller()])])
}

pub(crate) fn applied() -> World {
    fixed().after([apply(SELLER, 30_000)])
}

/// Records emissions, and lets their grace end.
fn missed(world: World, of: u32) -> World {
    world.after([record(SELLER, of, 1)]).on("2026-02-10")
}

/// Firm 1 applied for its surrender of 2024 in the last moment, and nobody has decided.
fn just_in_time() -> World {
    let world = last_day(market(), DayState::Final).later(8 * HOUR_MS - 1);
    let world = world.after([record(SELLER, 2024, 5), compliance::apply(SELLER, 2024, cea(), 5)]);
    world.on("2026-01-10").after([fix(&[of_seller()]), apply(SELLER, 9)])
}

/// Registered and pending out of the old vintage, registered of the new.
fn tonnes(world: &World) -> [i64; 3] {
    let old = holding(world, SELLER, cea());
    [old.registered.0, old.pending_out.0, holding(world, SELLER, later_vintage()).registered.0]
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::FieldMissing, "firms", || (cut_off(), fix(&[]))),
    (Reason::TooLong, "firms", || (cut_off(), fix(&vec![of_seller(); CARRY_OVERS_PER_ORDER + 1]))),
    (Reason::Malformed, "firms[1].account_id", || (cut_off(), fix(&[of_seller(); 2]))),
    (Reason::VintageNotAllowed, "to_instrument", || {
        (cut_off(), fix_into("CCER", "2025-12-31", &[of_seller()]))
    }),
    (Reason::OutOfRange, "cut_off_date", || {
        (cut_off(), fix_into("CEA-2025", "2025-12-30", &[of_seller()]))
    }),
    (Reason::FutureDay, "cut_off_date", || {
        (last_day(market(), DayState::Final), fix(&[of_seller()]))
    }),
    (Reason::PreviousDayUnresolved, "cut_off_date", || {
        (last_day(market(), DayState::Delivered).on("2026-01-10"), fix(&[of_seller()]))
    }),
    (Reason::PreviousDayUnresolved, "cut_off_date", || {
        (market().on("2026-01-10"), fix(&[figures(SELLER, 1, 0)]))
    }),
    (Reason::UnknownAccount, "firms[1].account_id", || {
        (cut_off(), fix(&[of_seller(), figures(NOBODY, 1, 0)]))
    }),
    (Reason::AccountKind, "firms[0].account_id", || (cut_off(), fix(&[figures(FUND, 1, 0)]))),
    (Reason::AccountKind, "firms[0].account_id", || (cut_off(), fix(&[figures(OWN, 1, 0)]))),
    (Reason::OutOfRange, "firms[0].held_tco2e", || (cut_off(), fix(&[figures(POOR, -1, 0)]))),
    (Reason::FiguresDiffer, "firms[0].net_sold_tco2e", || {
        (cut_off(), fix(&[figures(SELLER, 1, 20_101)]))
    }),
    (Reason::FiguresDiffer, "firms[0].taken_over", || {
        (cut_off(), fix(&[CarryOverFigures { is_taken_over: true, ..of_seller() }]))
    }),
    (Reason::DeadlineMissed, "firms[0].account_id", || {
        (missed(cut_off(), 2023), fix(&[of_seller()]))
    }),
    (Reason::DeadlineMissed, "account_id", || (missed(fixed(), 2024), apply(SELLER, 1))),
    (Reason::DeadlineMissed, "to_instrument", || (fixed().on("2026-06-11"), apply(SELLER, 1))),
    (Reason::CarryOverLimit, "to_instrument", || (cut_off(), apply(SELLER, 1))),
    (Reason::CarryOverLimit, "quantity_tco2e", || (applied(), apply(SELLER, 10_002))),
    (Reason::CarryOverLimit, "quantity_tco2e", || {
        (applied().after([process(&[1])]), apply(SELLER, 10_002))
    }),
    (Reason::CarryOverLimit, "quantity_tco2e", || {
        (applied().after([apply(SELLER, 10_000)]), carry(SELLER, "CEA-2020", "CEA-2025", 2))
    }),
    (Reason::CarryOverLimit, "application_ids[1]", || {
        let lowered = [apply(SELLER, 1), fix(&[figures(SELLER, 30_000, 20_001)])];
        (applied().after(lowered), process(&[1, 2]))
    }),
    (Reason::AccountKind, "account_id", || (fixed(), apply(OWN, 1))),
    (Reason::NotPositive, "quantity_tco2e", || (fixed(), apply(SELLER, 0))),
    (Reason::InsufficientHolding, "quantity_tco2e", || {
        (fixed(), apply_of(SELLER, "CEA-2021", "CEA-2025", 51))
    }),
    (Reason::VintageNotAllowed, "to_instrument", || {
        (fixed(), apply_of(SELLER, "CEA-2020", "CEA-2020", 1))
    }),
    (Reason::AccountFrozen, "account_id", || (fixed().after([freeze(SELLER)]), apply(SELLER, 1))),
    (Reason::AccountFrozen, "application_ids[0]", || {
        (applied().after([freeze(SELLER)]), process(&[1]))
    }),
    (Reason::UnknownApplication, "application_id", || (applied(), decline(BUYER, 1))),
    (Reason::UnknownApplication, "application_ids[1]", || (applied(), process(&[1, 2]))),
    (Reason::Malformed, "application_ids[1]", || (applied(), process(&[1, 1]))),
    (Reason::FieldMissing, "application_ids", || (applied(), process(&[]))),
    (Reason::ApplicationClosed, "application_id", || {
        (applied().after([process(&[1])]), decline(SELLER, 1))
    }),
    (Reason::ApplicationClosed, "application_ids[0]", || {
        (applied().after([decline(SELLER, 1)]), process(&[1]))
    }),
];

#[test]
fn a_limit_is_the_least_of_what_was_held_and_the_base_of_the_sector_with_net_sales() {
    let of = |sector| CarryOverFigures { sector, ..of_seller() };
    let rows = [
        (of_seller(), 40_001),
        (of(Sector::Steel), 130_001),
        (of(Sector::Cement), 130_001),
        (of(Sector::Aluminium), 130_001),
        (figures(SELLER, 40_000, 20_001), 40_000),
        (figures(BUYER, 20_101, -20_001), 10_000),
        (figures(POOR, 0, 0), 0),
    ];
    let mut it = Checked::new(cut_off()).day("2026-01-12", &[trade(1)], DayState::Final);
    for (firm, expected) in rows {
        assert_eq!(limit(&mut it, firm), expected, "{firm:?}");
    }
}

#[test]
fn a_registry_that_began_late_takes_the_documents_figures() {
    let mut it = Checked::new(last_day(market(), DayState::Final)).on("2026-01-10");
    let taken_over =
        |held, sold| CarryOverFigures { is_taken_over: true, ..figures(SELLER, held, sold) };
    assert_eq!(limit(&mut it, taken_over(90_000, 1_001)), 11_501);
    assert_eq!(limit(&mut it, taken_over(i64::MAX, i64::MAX)), i64::MAX);
    assert_eq!(limit(&mut it, taken_over(90_000, i64::MIN)), 10_000);
}

#[test]
fn a_firm_applies_as_often_as_it_likes_also_after_the_old_vintages_last_day() {
    let usable_until = Some(date("2025-12-31"));
    let mut it = Checked::new(fixed());
    it.play(Command::SetUsableUntil { instrument: cea(), usable_until });
    let steps = [
        (apply(SELLER, 30_000), [270_000, 30_000, 0], 30_000),
        (apply(SELLER, 10_001), [259_999, 40_001, 0], 40_001),
        (decline(SELLER, 2), [270_000, 30_000, 0], 30_000),
        (apply_of(SELLER, "CEA-2021", "CEA-2025", 50), [270_000, 30_000, 0], 30_050),
        (process(&[3, 1]), [270_000, 0, 30_050], 30_050),
        (apply(SELLER, 9_951), [260_049, 9_951, 30_050], 40_001),
    ];
    for (command, has, used) in steps {
        it.play(command);
        let standing = it.world.ledger.carry_over_standing(SELLER, later_vintage()).unwrap();
        assert_eq!((tonnes(&it.world), standing.used.0), (has, used));
    }
    let it = it.on("2026-06-26").after([process(&[4])]);
    let retired = it.world.ledger.instruments().into_iter().map(|view| view.retired.carried_out.0);
    assert_eq!(retired.collect::<Vec<_>>(), [0, 39_951, 50, 0]);
    it.check_history();
}

#[test]
fn the_deadline_is_a_whole_day_and_a_firms_own_only_lengthens_it() {
    let until = |day| CarryOverFigures { apply_until: Some(date(day)), ..of_seller() };
    let rows = [
        (of_seller(), "2026-06-10"),
        (until("2026-02-01"), "2026-06-10"),
        (until("2026-09-01"), "2026-09-01"),
    ];
    for (firm, last) in rows {
        let world = cut_off().after([freeze(SELLER), fix(&[firm]), lift(1)]);
        let mut world = world.on(last).later(8 * HOUR_MS - 1).after([apply(SELLER, 1)]).later(1);
        assert_eq!(world.refused(apply(SELLER, 1)).reason, Reason::DeadlineMissed);
    }
}

#[test]
fn only_a_firms_own_delay_in_the_years_that_count_excludes_it() {
    just_in_time().after([record(SELLER, 2022, 1), record(SELLER, 2025, 1), process(&[1])]);

    let late = [compliance::apply(SELLER, 2024, cea(), 1), approve(hubei(), 1)];
    let mut world = missed(fixed(), 2024).after(late);
    let standing = world.ledger.carry_over_standing(SELLER, later_vintage()).unwrap();
    assert_eq!((standing.missed_years, standing.net_sold.0), (vec![year(2024)], 20_001));
    assert_eq!(world.refused(apply(SELLER, 1)).reason, Reason::DeadlineMissed);
}

#[test]
fn held_are_pledged_frozen_locked_and_repo_tonnes_at_the_cut_off_and_none_applied_for() {
    let held = |it: &Checked, account, cut_off| {
        history::held_for_carry_over(it, it.end(), account, later_vintage(), date(cut_off))
            .unwrap()
            .0
    };
    // Firm 1 has pledged 2,000 t, and firm 2 has bought 100 t.
    let (mut it, all) = (Checked::new(firms()), GOODS.0 - 100 + 10_000);
    let frozen = FreezeTarget::Tonnes { account: SELLER, instrument: cea(), quantity: Quantity(9) };
    let steps = [
        (impose(frozen), all),
        (issue_of(SELLER, code("CEA-2021"), 7), all + 7),
        (issue_of(SELLER, later_vintage(), 50), all + 7),
        (issue_of(SELLER, ccer(), 50), all + 7),
        (locks::offer(SELLER, FUND, 500), all + 7),
        (locks::accept(FUND), all + 7),
        (locks::release(FUND, 100), all + 7),
        (locks::take(FUND, 30, FUND), all - 23),
        (compliance::apply(SELLER, 2020, cea(), 200), all - 223),
        (repo_offer(SELLER, BUYER), all - 223),
        (repo::accept(2, BUYER), all - 323),
    ];
    for (command, expected) in steps {
        it.play(command);
        assert_eq!(held(&it, SELLER, "2021-12-20"), expected);
    }
    let afterwards = [locks::take(FUND, 370, FUND), order(SELLER, cancel(SELLER, cea(), 1))];
    let it = it.later(12 * HOUR_MS).after(afterwards);
    assert_eq!([SELLER, BUYER, FUND].map(|of| held(&it, of, "2021-12-20")), [all - 323, 200, 30]);
    assert_eq!(held(&it, SELLER, "2021-12-21"), all - 694);
    assert_eq!(held(&it, SELLER, "2021-12-15"), 0, "before the registry began");
    let standing = it.world.ledger.carry_over_standing(BUYER, code("CEA-2021")).unwrap();
    assert_eq!(standing.net_sold, Quantity(-100), "a repo is no trade");
}

#[test]
fn an_application_is_not_processed_for_a_firm_that_has_become_late() {
    let mut world = just_in_time()
        .after([set(ParameterName::GraceDays, "1"), compliance::decline(hubei(), 1)])
        .on("2026-02-01");
    assert_eq!(why(&world.refused(process(&[1]))), (Reason::DeadlineMissed, "application_ids[0]"));
}
