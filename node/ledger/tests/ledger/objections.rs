//! Objections to the statements of a settlement day.

use registry_ledger::{Command, DayState, OBJECTIONS_LIMIT, Reason};

use crate::fixture::*;

#[test]
fn an_account_objects_three_times_until_the_next_day_opens() {
    let it = Checked::new(World::with_trades(&[trade(1)], DayState::Final))
        .on("2021-12-17")
        .after([object(SELLER)]);
    // The open objection does not stop the next day, and can still be resolved.
    let mut it = it.after([open_day(date("2021-12-17")), resolve(SELLER)]);
    assert_eq!(it.refused(object(BUYER)).reason, Reason::ObjectionLate);
    assert_eq!(it.refused(resolve(SELLER)).reason, Reason::UnknownObjection);

    let rounds = (0..OBJECTIONS_LIMIT).flat_map(|_| [object(SELLER), resolve(SELLER)]);
    let issued = World::with_trades(&[trade(1)], DayState::Delivered);
    let mut issued = issued.after([Command::IssueStatements(today())]).after(rounds);
    assert_eq!(issued.refused(object(SELLER)).reason, Reason::TooManyRequests);
    issued.ok(object(BUYER));
}
