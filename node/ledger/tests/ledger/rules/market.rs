//! Version 4, the market: disputes and top-ups outlive a suspension, a freeze binds
//! provinces, nobody takes all the room for proposals, and what comes too late or too
//! early for its contract is refused.

use registry_ledger::{
    Command, DayState, MAKERS_PROPOSALS_BYTES_LIMIT, MAKERS_PROPOSALS_LIMIT, PROPOSAL_BYTES_LIMIT,
    Price, ProposalId, Quantity, Reason, Trade, TradeStatus, calendar,
};

use crate::compliance::{allocate, carry_window, recall, sold};
use crate::fixture::*;
use crate::freeze::freeze_account;
use crate::pledge::{
    accept, activate as activate_pledge, active_with, close_at, default, done, offer, offered,
    settled,
};
use crate::repo::{accept as accept_repo, propose_for, terms};

/// A call at a close that is in dispute; its time to cure is over, and the day suspended.
fn called_at_a_suspended_close(price: i64) -> World {
    let mut offer = offer();
    offer.terms.cure_period_ms = HOUR_MS;
    let mut world = active_with(offer);
    close_at(&mut world, price);
    let day = date("2021-12-17");
    world.advance(DayState::Disputed);
    world.now.0 += 2 * HOUR_MS;
    world.ok(Command::SuspendDay(day));
    world
}

#[test]
fn a_suspension_hid_a_dispute_before_the_fourth_version() {
    let _rules = pin_rules(1);
    let [mut old, mut new] = before_and_under(4, called_at_a_suspended_close(3_990));
    done(&mut old, PLEDGEE, default(4));
    assert_eq!(new.refused_as(PLEDGEE, default(4)).reason, Reason::CurePeriodOpen);

    let mut at_the_close = offer();
    at_the_close.quantity = Quantity(1);
    at_the_close.terms.principal.0 = 1;
    at_the_close.terms.reference_price = Price(4_700);
    at_the_close.terms.reference_date = date("2021-12-17");
    let [mut old, mut new] =
        before_and_under(4, called_at_a_suspended_close(4_700)).map(|mut world| {
            world.ok(issue(SELLER, Quantity(1)));
            world
        });
    done(&mut old, PLEDGOR, offered(at_the_close.clone()));
    assert_eq!(new.refused_as(PLEDGOR, offered(at_the_close)).reason, Reason::PriceStale);
}

#[test]
fn a_frozen_province_allocates_nothing_since_the_fourth_version() {
    let _rules = pin_rules(1);
    let mut world = sold();
    freeze_account(&mut world, OWN);
    let [mut old, mut new] = before_and_under(4, world);
    old.ok(allocate(SELLER, 10));
    let refused = new.refused(allocate(SELLER, 10));
    assert_eq!(why(&refused), (Reason::AccountFrozen, "province"));
    // What it takes back is not its own.
    new.ok(recall(SELLER, cea(), 10));
}

/// A trade waits for the seller's tonnes; the day is suspended for longer than top-ups take.
fn after_a_suspension(mut world: World, suspended_after_ms: i64) -> World {
    world.now.0 += suspended_after_ms;
    world.ok(Command::SuspendDay(today()));
    world.now.0 += 2 * WINDOW_MS;
    world.ok(Command::ResumeDay(today()));
    world
}

#[test]
fn the_time_for_top_ups_waits_for_a_suspended_day_since_the_fourth_version() {
    let _rules = pin_rules(1);
    let sale = Trade { seller: POOR, ..trade(1) };
    let mut held = World::with_trades(&[sale, trade(2)], DayState::Delivered);
    held.ok(issue(POOR, Quantity(100)));
    held.ok(to_trading(POOR, Quantity(100)));
    let ends = held.ledger.day(today()).unwrap().topup_deadline;
    let [old, new] = before_and_under(4, held.clone()).map(|world| after_a_suspension(world, 1));
    assert_eq!(old.ledger.day(today()).unwrap().topup_deadline, ends);
    assert_eq!(old.clone().refused(retry(&[1])).reason, Reason::TopupDeadline);
    let deadline = new.ledger.day(today()).unwrap().topup_deadline.unwrap();
    assert_eq!(deadline.0, new.now.0 + WINDOW_MS, "all the time again");
    assert_eq!(new.clone().refused(fail(&[1])).reason, Reason::TopupOpen);
    let mut paid = new;
    paid.ok(retry(&[1]));
    let status = paid.ledger.trade(today(), trade(1).number).unwrap().status;
    assert_eq!(status, TradeStatus::Delivered);

    // What was over before the day was suspended stays so.
    let [old, new] =
        before_and_under(4, held).map(|world| after_a_suspension(world, WINDOW_MS + 1));
    for mut world in [old, new] {
        assert_eq!(world.ledger.day(today()).unwrap().topup_deadline, ends);
        world.ok(fail(&[1]));
    }

    // Nothing waits: the deadline is what it was.
    let paid = World::with_trades(&[trade(1)], DayState::Delivered);
    let ends = paid.ledger.day(today()).unwrap().topup_deadline;
    for world in before_and_under(4, paid).map(|world| after_a_suspension(world, 1)) {
        assert_eq!(world.ledger.day(today()).unwrap().topup_deadline, ends);
    }
}

#[test]
fn one_maker_leaves_room_for_proposals_of_others_since_the_fourth_version() {
    let _rules = pin_rules(1);
    let large = Command::Propose { content: vec![7; PROPOSAL_BYTES_LIMIT], time_to_live_ms: 1 };
    let small = Command::Propose { content: vec![7], time_to_live_ms: 1 };
    let fill = [
        (large, MAKERS_PROPOSALS_BYTES_LIMIT / PROPOSAL_BYTES_LIMIT),
        (small, MAKERS_PROPOSALS_LIMIT),
    ];
    for (proposal, most) in fill {
        let [mut old, mut new] = before_and_under(4, World::market());
        for _ in 0..most {
            old.ok(proposal.clone());
            new.ok(proposal.clone());
        }
        old.ok(proposal.clone());
        assert_eq!(new.refused(proposal.clone()).reason, Reason::TooManyProposals);
        let other = new.apply_as(CHECKER, propose(&issue(SELLER, Quantity(1))));
        other.outcome.expect("there is room for others");
        let last = new.ledger.proposals_after(ProposalId(0)).next().unwrap().id;
        new.ok(Command::WithdrawProposal(last));
        new.ok(proposal);
    }
}

#[test]
fn a_repo_opens_before_its_return_is_due_since_the_fourth_version() {
    let _rules = pin_rules(1);
    let mut world = World::market();
    world.ok(propose_for(terms(), 3 * DAY_MS));
    let [mut old, mut new] = before_and_under(4, world);
    let mut in_time = new.clone();
    in_time.now.0 = terms().due_at().0 - 1;
    in_time.ok(accept_repo(1, BUYER));

    (old.now, new.now) = (terms().due_at(), terms().due_at());
    old.ok(accept_repo(1, BUYER));
    let refused = new.refused(accept_repo(1, BUYER));
    assert_eq!(why(&refused), (Reason::ReturnDatePassed, "return_date"));
    // Both know that this one is due at once.
    new.ok(propose_for(terms(), HOUR_MS));
    new.ok(accept_repo(2, BUYER));
}

#[test]
fn no_pledge_begins_after_its_loans_maturity_since_the_fourth_version() {
    let _rules = pin_rules(1);
    let mut offer = offer();
    offer.terms.maturity = date("2021-12-17");
    offer.time_to_live_ms = 3 * DAY_MS;
    let mut proposed = settled();
    done(&mut proposed, PLEDGOR, offered(offer));
    let mut accepted = proposed.clone();
    done(&mut accepted, PLEDGEE, accept(1));
    let overdue = calendar::beijing_midnight(date("2021-12-18"));
    let too_late = (Reason::OutOfRange, "maturity_date");

    let [mut old, mut new] = before_and_under(4, proposed);
    let mut in_time = new.clone();
    in_time.now.0 = overdue.0 - 1;
    done(&mut in_time, PLEDGEE, accept(1));
    (old.now, new.now) = (overdue, overdue);
    done(&mut old, PLEDGEE, accept(1));
    let refused = new.refused_as(PLEDGEE, accept(1));
    assert_eq!(why(&refused), too_late);

    let [mut old, mut new] = before_and_under(4, accepted);
    let mut in_time = new.clone();
    in_time.now.0 = overdue.0 - 1;
    controlled(&mut in_time, activate_pledge(2, "filing 1")).unwrap();
    (old.now, new.now) = (overdue, overdue);
    controlled(&mut old, activate_pledge(2, "filing 1")).unwrap();
    let refused = controlled(&mut new, activate_pledge(2, "filing 1")).unwrap_err();
    assert_eq!(why(&refused), too_late);
}

#[test]
fn a_carry_over_counts_no_days_that_can_still_be_opened_since_the_fourth_version() {
    let _rules = pin_rules(1);
    // The last settlement day was a Thursday; it is the Monday after.
    let mut world = sold();
    world.now.0 += 3 * DAY_MS;
    let [mut old, mut new] = before_and_under(4, world);
    let with_friday = carry_window("2021-12-16", "2021-12-17");
    old.ok(with_friday.clone());
    old.ok(open_day(date("2021-12-17")));

    let refused = new.refused(with_friday.clone());
    assert_eq!(why(&refused), (Reason::PreviousDayUnresolved, "sold_to_date"));
    new.ok(carry_window("2021-12-01", "2021-12-16"));
    new.ok(carry_window("2021-12-18", "2021-12-19"));
    new.ok(Command::SetHolidays(vec![date("2021-12-17")]));
    new.ok(with_friday);
}
