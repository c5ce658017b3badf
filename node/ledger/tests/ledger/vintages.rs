//! The vintages that can be registered, and a vintage's last usable day.

use registry_ledger::{Command, InstrumentCode, Price, Reason, calendar};

use crate::compliance::{apply, carry, sold};
use crate::fixture::*;
use crate::repo;

#[test]
fn the_last_usable_day_is_the_whole_day_in_beijing() {
    let mut world = the_day_after();
    world.ok(usable_until(cea(), Some("2021-12-20")));
    let midnight = calendar::beijing_midnight(date("2021-12-20")).0;
    world.now.0 = midnight + 24 * HOUR_MS - 1;
    world.ok(apply(SELLER, 2020, cea(), 10));
    world.ok(carry(SELLER, "CEA-2020", "CEA-2025", 10));
    world.now.0 += 1;
    for (command, field) in [
        (apply(SELLER, 2020, cea(), 10), "instrument"),
        (carry(SELLER, "CEA-2020", "CEA-2025", 10), "from_instrument"),
    ] {
        assert_eq!(why(&world.refused(command)), (Reason::VintageExpiring, field));
    }
    // A day that is not fixed any more binds nobody.
    world.ok(usable_until(cea(), None));
    world.ok(apply(SELLER, 2020, cea(), 10));
}

pub(crate) fn usable_until(instrument: InstrumentCode, until: Option<&str>) -> Command {
    Command::SetUsableUntil { instrument, usable_until: until.map(date) }
}

/// The day after a trading day that was 2020's last usable one, with a surrender
/// that was applied for in time.
pub(crate) fn the_day_after() -> World {
    sold().after([apply(SELLER, 2020, cea(), 100), usable_until(cea(), Some("2021-12-16"))])
}

#[test]
fn vintage_2019_cannot_be_registered() {
    let (instrument, reference_price) = (code("CEA-2019"), Price(1));
    let register = Command::RegisterInstrument { instrument, reference_price };
    assert_eq!(World::market().refused(register).reason, Reason::NotIssuedHere);
}

#[test]
fn no_repo_returns_after_its_vintages_last_day() {
    let offer = repo::propose_for(repo::terms(), HOUR_MS);
    let mut expiring =
        World::market().after([offer.clone(), usable_until(cea(), Some("2021-12-17"))]);
    for step in [offer.clone(), repo::accept(1, BUYER)] {
        assert_eq!(expiring.refused(step).reason, Reason::VintageExpiring);
    }
    expiring.after([usable_until(cea(), Some("2021-12-18")), offer, repo::accept(1, BUYER)]);
}
