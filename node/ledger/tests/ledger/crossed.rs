//! Parts of the registry against each other: what one party does while another
//! one's step is under way.

use registry_ledger::{
    Command, DayState, LedgerTime, PledgeState, Price, Quantity, Reason, SubstitutionOffer, Trade,
    calendar,
};

use crate::fixture::*;
use crate::pledge::{
    active, active_with, add, called, default, done, offer, offered, other_tonnes, pledge, release,
    release_by_court, settled, substitute,
};

#[test]
fn other_tonnes_for_an_overdue_loan_must_still_be_usable_today() {
    let mut offer = offer();
    offer.terms.maturity = date("2021-12-17");
    let mut world = active_with(offer);
    // Due on the 17th, usable until the 18th, and now it is the 20th.
    let usable_until = Some(date("2021-12-18"));
    world.ok(Command::SetUsableUntil { instrument: cea(), usable_until });
    world.now = LedgerTime(calendar::beijing_midnight(date("2021-12-20")).0 + HOUR_MS);
    let offer = SubstitutionOffer {
        warning_price: Price(4_000),
        disposal_price: Price(3_500),
        ..other_tonnes(1_000)
    };
    let version = pledge(&world).version;
    let refused = world.refused_as(PLEDGOR, substitute(version, offer));
    assert_eq!(refused.reason, Reason::VintageExpiring);
    assert_eq!(refused.field, "offer.instrument");
}

#[test]
fn a_loan_is_not_in_default_on_the_day_it_is_due() {
    let mut offer = offer();
    offer.terms.maturity = date("2021-12-17");

    let mut world = active_with(offer);
    // Three o'clock in the night before the bank opens.
    world.now = LedgerTime(calendar::beijing_midnight(date("2021-12-17")).0 + 3 * HOUR_MS);
    let refused = world.refused_as(PLEDGEE, default(3));
    assert_eq!(refused.reason, Reason::CurePeriodOpen);
}

#[test]
fn a_contract_is_not_made_at_a_disputed_close() {
    let rise = Trade { price: Price(4_700), ..trade(1) };
    let mut world = settled().day("2021-12-17", &[rise], DayState::Disputed);
    let day = date("2021-12-17");
    let mut offer = offer();
    offer.terms.reference_price = Price(4_700);
    offer.terms.reference_date = day;
    let refused = world.refused_as(PLEDGOR, offered(offer));
    assert_eq!(refused.reason, Reason::PriceStale);
}

#[test]
fn a_court_s_release_is_carried_out_although_the_parties_go_on() {
    let mut world = active();
    let approve = proposed_by(&mut world, OFFICER, release_by_court(3));
    // Before the second officer comes, the bank gives one tonne back.
    done(&mut world, PLEDGEE, release(3, Some(1)));
    let answer = world.apply_as(CHECKER, approve);
    assert!(answer.outcome.is_ok(), "{:?}", answer.outcome);
    assert_eq!(pledge(&world).state, PledgeState::Released);
}

#[test]
fn a_pledgor_cannot_put_a_default_off_by_changing_the_pledge() {
    let mut world = called();
    world.now.0 += 4 * DAY_MS;
    let seen = pledge(&world).version;
    // One tonne, far from enough to cure, just before the bank's declaration.
    done(&mut world, PLEDGOR, add(seen, 1));
    assert_eq!(pledge(&world).state, PledgeState::MarginCall);
    let answer = world.apply_as(PLEDGEE, default(seen));
    assert!(answer.outcome.is_ok(), "{:?}", answer.outcome);
}

#[test]
fn a_disputed_close_makes_no_margin_call() {
    let fall = Trade { price: Price(3_990), quantity: Quantity(1_000), ..trade(1) };
    let mut world = active().day("2021-12-17", &[fall], DayState::Disputed).later(4 * DAY_MS);
    assert_eq!(pledge(&world).state, PledgeState::Active);
    assert_eq!(world.refused_as(PLEDGEE, default(3)).reason, Reason::CurePeriodOpen);
}
