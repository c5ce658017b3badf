//! Periods of grace that overlap. Each application is judged by its own period.

use registry_ledger::ObligationStatus::{InArrears, Open};

use super::punctuality::{apply, owing, status};
use crate::compliance::{correct, decline};
use crate::fixture::*;

#[test]
fn two_declined_applications_can_each_be_replaced_in_their_own_time() {
    for (last_replacement, expected) in [("2022-02-19", Open), ("2022-02-20", InArrears)] {
        let it = Checked::new(owing()).after([apply(600), apply(400)]);
        let it = it.on("2022-01-10").after([decline(hubei(), 1)]);
        let it = it.on("2022-01-20").after([decline(hubei(), 2)]);
        let it = it.on("2022-02-09").after([apply(600)]).on(last_replacement).after([apply(400)]);
        assert_eq!(status(&it, "2022-03-01"), expected);
    }
}

#[test]
fn an_increase_can_fall_due_while_a_declined_application_still_counts() {
    let it = Checked::new(owing()).after([apply(1_000)]);
    let it = it.on("2022-01-05").after([correct(1, 1_001)]);
    let it = it.on("2022-01-10").after([decline(hubei(), 1)]);
    let it = it.on("2022-02-04").after([apply(1)]).on("2022-02-09").after([apply(1_000)]);
    assert_eq!(status(&it, "2022-03-01"), Open);
}
