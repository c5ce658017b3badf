//! Pledges from before an upgrade, which may state no maximum secured amount.

use registry_ledger::PledgeState::Disposed;
use registry_ledger::{RULES_KNOWN, Reason};

use super::*;
use crate::controls::pledges::{PRINCIPAL, TOO_HIGH, claim, set_ceiling};
use crate::controls::reversals::collateral::{reversal, sold, standing};
use crate::controls::{assert_accepted, assert_rejected, assert_rejects};
use crate::fixture::*;
use crate::pledge::{CLAIM, active, after_maturity, enforcing};

#[test]
fn an_older_pledge_secures_twice_its_principal() {
    let world = after_maturity(at_least(RULES_KNOWN, built_under(16, active)));
    let mut it = assert_rejects(world, PLEDGEE, claim(2 * PRINCIPAL + 1), TOO_HIGH);
    assert_accepted(&mut it, PLEDGEE, claim(2 * PRINCIPAL));
}

#[test]
fn two_officers_enter_a_courts_maximum_once() {
    let mut it = Checked::new(after_maturity(at_least(RULES_KNOWN, built_under(16, active))));
    let too_low = (Reason::OutOfRange, "max_secured_yuan");
    assert_rejected(&mut it, OFFICER, set_ceiling(PRINCIPAL - 1), too_low);
    it.play(set_ceiling(5_000_000));
    assert_rejected(&mut it, OFFICER, set_ceiling(6_000_000), (Reason::OutOfRange, "pledge_id"));
    assert_rejected(&mut it, PLEDGEE, claim(5_000_001), TOO_HIGH);
    assert_accepted(&mut it, PLEDGEE, claim(5_000_000));
}

#[test]
fn the_pledgor_alone_refunds_a_sale_from_before_version_16() {
    for mut it in versions_15_and_16(|| sold(enforcing(), 488)) {
        assert_eq!(it.refused(reversal()).reason, Reason::InsufficientCash);
        assert_eq!(standing(&it.after([deposit(SELLER, CLAIM), reversal()])), (Disposed, 0, 0));
    }
}
