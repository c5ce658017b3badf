//! Two officers order a carry-over for a period that they name.

use registry_ledger::{Command, Reason};

use crate::compliance::{carry, carry_window, record, sold};
use crate::fixture::*;

#[test]
fn only_emitters_that_kept_their_deadlines_carry_over_by_order() {
    let order = |account| carry(account, "CEA-2020", "CEA-2025", 10);
    assert_eq!(sold().refused(order(OWN)).reason, Reason::AccountKind);
    let mut late = sold().on("2026-01-10").after([record(SELLER, 2024, 1)]).on("2026-03-01");
    assert_eq!(late.refused(order(SELLER)).reason, Reason::DeadlineMissed);
}

#[test]
fn a_carry_over_counts_no_days_that_can_still_be_opened() {
    // The last settlement day was a Thursday; it is the Monday after.
    let mut world = sold();
    world.now.0 += 3 * DAY_MS;

    let with_friday = carry_window("2021-12-16", "2021-12-17");

    let refused = world.refused(with_friday.clone());
    assert_eq!(why(&refused), (Reason::PreviousDayUnresolved, "sold_to_date"));
    world.ok(carry_window("2021-12-01", "2021-12-16"));
    world.ok(carry_window("2021-12-18", "2021-12-19"));
    world.ok(Command::SetHolidays(vec![date("2021-12-17")]));
    world.ok(with_friday);
}
