//! Helpers for the stories under version 7 of the rules. They happen on 2021-12-16, when Hubei's
//! firm `SELLER` owes 1,000 t for 2020.

use registry_proto::registry::Obligation;

use super::super::*;
use crate::tests::fixture::*;

/// A court freezes all that leaves an account.
pub(super) fn frozen(account: u64) -> Deed {
    officer((account_freeze(account), vec![]))
}

/// Yesterday was its last usable day.
pub(super) fn expired(instrument: Instrument) -> Deed {
    officer((EventKind::UsableUntilSet { instrument, usable_until: Some(date(DAY - 1)) }, vec![]))
}

/// That all is right, and a node has to list these allowances for 2020.
pub(super) fn assert_listed(steps: &[Step], surrendered: i64, pending: i64) {
    let line = Obligation {
        account_id: SELLER,
        province: 42,
        emissions_id: 1,
        obligation_tco2e: 1_000,
        surrendered_allowances_tco2e: surrendered,
        pending_allowances_tco2e: pending,
        ..Default::default()
    };
    let auditor = audit(steps).expect("all of it is right");
    auditor.compliance.compare(2020, 0, &[line], true).expect("as the node lists it");
}
