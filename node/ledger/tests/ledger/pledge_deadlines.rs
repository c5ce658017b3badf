//! An offered pledge does not begin too late, or at a disputed price.

use registry_ledger::{DayState, PledgeOffer, Price, Reason, Trade, calendar};

use crate::fixture::*;
use crate::pledge::{
    self, accept, accepted, activate as activate_pledge, done, offer, offered, settled,
};
use crate::vintages::usable_until;

#[test]
fn no_pledge_is_recognised_at_a_disputed_close_or_too_late_for_its_vintage() {
    let mut proposed = settled();
    let offer = PledgeOffer { time_to_live_ms: 3 * DAY_MS, ..offer() };
    done(&mut proposed, PLEDGOR, offered(offer));
    let steps = [(proposed, PLEDGEE, accept(1)), (accepted(), OFFICER, pledge::activate(2, "f"))];
    for (world, actor, step) in steps {
        let mut expiring = world.clone().after([usable_until(cea(), Some("2022-06-29"))]);
        assert_eq!(expiring.refused_as(actor, step.clone()).reason, Reason::VintageExpiring);
        let rise = Trade { price: Price(4_400), ..trade(1) };
        let mut world = world.day("2021-12-17", &[rise], DayState::Disputed);
        assert_eq!(world.refused_as(actor, step.clone()).reason, Reason::PriceStale);
        done(&mut world.until(DayState::Closed), actor, step);
    }
}

#[test]
fn no_pledge_begins_after_its_loans_maturity() {
    let mut offer = offer();
    offer.terms.maturity = date("2021-12-17");
    offer.time_to_live_ms = 3 * DAY_MS;
    let mut proposed = settled();
    done(&mut proposed, PLEDGOR, offered(offer));
    let mut accepted = proposed.clone();
    done(&mut accepted, PLEDGEE, accept(1));
    let overdue = calendar::beijing_midnight(date("2021-12-18"));
    let too_late = (Reason::OutOfRange, "maturity_date");

    let mut world = proposed;
    let mut in_time = world.clone();
    in_time.now.0 = overdue.0 - 1;
    done(&mut in_time, PLEDGEE, accept(1));
    world.now = overdue;
    let refused = world.refused_as(PLEDGEE, accept(1));
    assert_eq!(why(&refused), too_late);

    let mut world = accepted;
    let mut in_time = world.clone();
    in_time.now.0 = overdue.0 - 1;
    controlled(&mut in_time, activate_pledge(2, "filing 1")).unwrap();
    world.now = overdue;
    let refused = controlled(&mut world, activate_pledge(2, "filing 1")).unwrap_err();
    assert_eq!(why(&refused), too_late);
}
