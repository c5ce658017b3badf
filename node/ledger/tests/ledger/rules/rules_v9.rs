//! Version 9 beside version 8: its commands are refused before it, and of what was there it
//! changes what decisions 4 and 10 say, and nothing else.

use registry_ledger::{
    Command, DayState, Fen, HeldReason, OBJECTIONS_LIMIT, ParameterName as Name, PledgeId,
    PledgeOffer, PledgeState, Price, RULES_V9, Reason, Request, TradeStatus,
};

use super::{from_every_position, records};
use crate::cash::{cover, fund};
use crate::compliance::{self, approve, carry, record, sold};
use crate::fixture::*;
use crate::holder::{at_once, deeds, firms};
use crate::pledge::{
    self, accept, accepted, called, close_at, default, done, offer, offered, settled,
};
use crate::prices::listed;
use crate::{auctions, committed, locks, offsets, repo};

fn old_and_new(world: World) -> [World; 2] {
    before_and_under(RULES_V9, world)
}

/// Version 8 takes it, and version 9 refuses it.
fn binds_now(world: World, actor: &str, command: Command, reason: Reason) -> World {
    let [mut old, mut new] = old_and_new(world);
    old.apply_as(actor, command.clone()).outcome.unwrap();
    assert_eq!(new.refused_as(actor, command).reason, reason);
    new
}

fn status(world: &World) -> TradeStatus {
    world.ledger.trade(today(), trade(1).number).unwrap().status
}

fn usable_until(day: &str) -> Command {
    super::usable_until(cea(), Some(day))
}

#[test]
fn all_else_is_answered_and_recorded_alike() {
    let _rules = pin_rules(1);
    let [old, new] = old_and_new(firms());
    let alike = |worlds: &mut [World; 2], actor: &str, command: &Command| {
        let [one, other] = worlds.each_mut().map(|it| it.apply_as(actor, command.clone()).outcome);
        assert_eq!(one, other, "{command:?}");
        assert_eq!(records(&worlds[0]), records(&worlds[1]), "{command:?}");
        one.is_ok()
    };
    for deed in deeds() {
        assert!(alike(&mut [old.clone(), new.clone()], ANNA, &deed.command));
    }
    let mut worlds = [old, new];
    let taken = [
        at_once(trade_at_noon(1)),
        at_once(traded_on(monday(), listed(2, 0, 4_400))),
        issue_of(SELLER, ccer(), 50),
        compliance::apply(SELLER, 2020, ccer(), 50),
        approve(hubei(), 2),
        carry(SELLER, "CEA-2020", "CEA-2025", 8_000),
        compliance::allocate(BUYER, 5),
        committed::take_out(5),
        crate::cash::fee(BUYER, ICBC, Fen(5)),
        close(EMPTY, None),
    ];
    let refused = [
        committed::take_out(GOODS.0),
        withdraw(POOR, ICBC, Fen(1)),
        crate::cash::fee(POOR, ICBC, Fen(5)),
        compliance::apply(SELLER, 2020, ccer(), 1),
        close(SELLER, None),
        open_day(date("2021-12-21")),
    ];
    for (commands, is_ok) in [(&taken[..], true), (&refused[..], false)] {
        for command in commands {
            assert_eq!(alike(&mut worlds, OFFICER, command), is_ok, "{command:?}");
        }
    }
    let worlds = worlds.map(|world| world.until(DayState::Final));
    assert_eq!(records(&worlds[0]), records(&worlds[1]));
}

#[test]
fn a_day_opens_with_its_earliest_trade_unless_it_was_opened_before() {
    let _rules = pin_rules(1);
    let trades = [listed(1, 5, 4_301), listed(2, 3, 4_302)];
    let [old, new] = old_and_new(World::market()).map(|it| it.after([open_day(today())]));
    let [_, opened_before] = old_and_new(World::open());
    let openings = [old, opened_before, new].map(|world| {
        let it = Checked::new(world).streamed(&trades);
        it.world.ledger.daily_price(cea(), today()).unwrap().open.unwrap().0
    });
    assert_eq!(openings, [4_301, 4_301, 4_302]);
}

#[test]
fn a_held_trade_is_tried_again_or_covered_after_the_time_for_top_ups() {
    let _rules = pin_rules(1);
    let held = World::with_trades(&[purchase(1)], DayState::Delivered).later(WINDOW_MS + 1);
    let [mut old, new] = old_and_new(held.clone().after([deposit(POOR, 430_600)]));
    assert_eq!(old.refused(retry(&[1])).reason, Reason::TopupDeadline);
    assert_eq!(status(&new.after([retry(&[1])])), TradeStatus::Delivered);

    let ended = |world| old_and_new(world).map(|it| status(&it.after([fail(&[1])])));
    let funded = held.after([fund(ICBC, Fen(430_600))]);
    let no_money = TradeStatus::Failed(HeldReason::CashShort);
    assert_eq!(ended(funded.clone()), [no_money, TradeStatus::Covered]);
    let unmoved = World::with_trades(&[sale(1)], DayState::Delivered).later(WINDOW_MS + 1);
    let no_tonnes = TradeStatus::Failed(HeldReason::GoodsShort);
    assert_eq!(
        ended(unmoved.after([issue_of(POOR, cea(), 100)])),
        [no_tonnes, TradeStatus::Delivered]
    );

    let owing = funded.after([cover(1), deposit(POOR, 1)]);
    binds_now(owing, OFFICER, withdraw(POOR, ICBC, Fen(1)), Reason::ReserveOwed);
}

#[test]
fn what_is_to_be_delivered_stays_and_2019_is_not_registered() {
    let _rules = pin_rules(1);
    let waiting = World::with_trades(&[trade(1)], DayState::Open);
    binds_now(waiting, OFFICER, committed::take_out(GOODS.0), Reason::OwedForTrades);
    let (instrument, reference_price) = (code("CEA-2019"), Price(1));
    let register = Command::RegisterInstrument { instrument, reference_price };
    binds_now(World::market(), OFFICER, register, Reason::NotIssuedHere);
}

#[test]
fn only_emitters_that_kept_their_deadlines_carry_over_by_order() {
    let _rules = pin_rules(1);
    let order = |account| carry(account, "CEA-2020", "CEA-2025", 10);
    binds_now(sold(), OFFICER, order(OWN), Reason::AccountKind);
    let late = sold().on("2026-01-10").after([record(SELLER, 2024, 1)]);
    binds_now(late, OFFICER, order(SELLER), Reason::DeadlineMissed);
}

#[test]
fn an_account_objects_three_times_until_the_next_day_opens() {
    let _rules = pin_rules(1);
    let [mut old, new] = old_and_new(World::with_trades(&[trade(1)], DayState::Final));
    assert_eq!(old.refused(object(SELLER)).reason, Reason::ObjectionLate);
    let mut it = Checked::new(new).on("2021-12-17").after([object(SELLER)]);
    assert_eq!(it.refused(open_day(date("2021-12-17"))).reason, Reason::ObjectionOpen);
    let mut it = it.after([resolve(SELLER), open_day(date("2021-12-17"))]);
    assert_eq!(it.refused(object(BUYER)).reason, Reason::ObjectionLate);
    assert_eq!(it.refused(resolve(SELLER)).reason, Reason::UnknownObjection);

    let rounds = (0..OBJECTIONS_LIMIT).flat_map(|_| [object(SELLER), resolve(SELLER)]);
    let issued = World::with_trades(&[trade(1)], DayState::Delivered);
    let issued = issued.after([Command::IssueStatements(today())]).after(rounds);
    binds_now(issued, OFFICER, object(SELLER), Reason::TooManyRequests).ok(object(BUYER));
}

#[test]
fn no_repo_returns_after_its_vintages_last_day() {
    let _rules = pin_rules(1);
    let offer = repo::propose_for(repo::terms(), HOUR_MS);
    let expiring = World::market().after([offer.clone(), usable_until("2021-12-17")]);
    binds_now(expiring.clone(), OFFICER, offer.clone(), Reason::VintageExpiring);
    let new = binds_now(expiring, OFFICER, repo::accept(1, BUYER), Reason::VintageExpiring);
    new.after([usable_until("2021-12-18"), offer, repo::accept(1, BUYER)]);
}

#[test]
fn a_margin_call_leads_to_a_default_only_at_a_close_that_is_confirmed() {
    let _rules = pin_rules(1);
    let uncured = called().later(4 * DAY_MS);
    let new = binds_now(uncured.clone(), PLEDGEE, default(4), Reason::CurePeriodOpen);
    done(&mut new.until(DayState::Confirmed), PLEDGEE, default(4));
    let suspend = Command::SuspendDay(date("2021-12-17"));
    let suspended = uncured.clone().until(DayState::Confirmed).after([suspend]);
    binds_now(suspended, PLEDGEE, default(4), Reason::CurePeriodOpen);
    // A loan that is overdue needs no close.
    let [_, mut overdue] = old_and_new(pledge::after_maturity(uncured));
    done(&mut overdue, PLEDGEE, default(4));
}

#[test]
fn no_pledge_is_recognised_at_a_disputed_close_or_too_late_for_its_vintage() {
    let _rules = pin_rules(1);
    let mut proposed = settled();
    let offer = PledgeOffer { time_to_live_ms: 3 * DAY_MS, ..offer() };
    done(&mut proposed, PLEDGOR, offered(offer));
    let steps = [(proposed, PLEDGEE, accept(1)), (accepted(), OFFICER, pledge::activate(2, "f"))];
    for (mut world, actor, step) in steps {
        let expiring = world.clone().after([usable_until("2022-06-29")]);
        binds_now(expiring, actor, step.clone(), Reason::VintageExpiring);
        close_at(&mut world, 4_400);
        let new =
            binds_now(world.until(DayState::Disputed), actor, step.clone(), Reason::PriceStale);
        done(&mut new.until(DayState::Closed), actor, step);
    }
}

#[test]
fn a_call_that_a_disputed_close_ended_stays_ended_and_a_new_one_gives_its_time_anew() {
    let _rules = pin_rules(1);
    let pledge = |world: &World| world.ledger.pledge(PledgeId(1)).unwrap().into_owned();
    let [_, new] = old_and_new(called().until(DayState::Final));
    let world = new.day("2021-12-20", &[trade(1)], DayState::Disputed);
    assert_eq!(pledge(&world).state, PledgeState::Active);

    let replacement = Some(traded_on(monday(), listed(1, 0, 3_900)));
    let (number, reason) = (trade(1).number, "price".to_owned());
    let amend = Command::AmendTrade { date: monday(), number, replacement, reason };
    let mut world = world.after([amend]).until(DayState::Confirmed).later(3 * DAY_MS - 1);
    let version = pledge(&world).version;
    assert_eq!(world.refused_as(PLEDGEE, default(version)).reason, Reason::CurePeriodOpen);
    done(&mut world.later(2), PLEDGEE, default(version));
}

#[test]
fn a_log_over_the_ninth_activation_gives_one_state_wherever_a_node_begins() {
    let _rules = pin_rules(1);
    let mut world = version_8(with_provinces()).after([open_day(today())]);
    let proposal = proposal_of(&mut world, &activation(RULES_V9));
    let commands = [
        submit(1, &[listed(1, 5, 4_301)]),
        Command::Approve(approval(proposal, activation(RULES_V9))),
        auctions::announce(auctions::notice()),
        submit(2, &[auctions::bid(2), listed(3, 0, 4_302)]),
        committed::take_out(GOODS.0),
        set(Name::CcerBridge, "on"),
        offsets::receive(offsets::item()),
        locks::offer(OWN, FUND, 1),
    ];
    let entries = commands.map(|command| {
        let mut entry = world.entry(CHECKER, command);
        entry.request = Some(Request::new(format!("t{}", entry.log_index), [9; 32]));
        entry
    });
    let (live, reasons) = from_every_position(&world.ledger, &entries);
    live.check_invariants().unwrap();
    let owed = Some(Reason::OwedForTrades);
    assert_eq!(reasons, [None, None, None, None, owed, None, None, None]);
}
