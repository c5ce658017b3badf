//! Before version 17, both ledgers of a split gave out the same numbers.

use registry_ledger::{ClusterCommand, Recovery};

use super::*;
use crate::cluster::{asked, recovery};
use crate::restoration::{cut_off, founding};

/// Records a failover twice, as a repeated command does. Returns the next two account numbers.
fn numbers_after(world: &World, lost: &str, with_override: bool, with_loss: bool) -> [u64; 2] {
    let mut world = world.clone();
    let survivors = if lost == "wuhan" { [11, 12] } else { [21, 22] };
    let ClusterCommand::RecordRecovery(plain) = recovery(1, lost, &survivors) else { panic!() };
    let failover = Recovery { with_override, with_possible_loss: with_loss, ..plain };
    [41, 42].map(|firm| {
        asked(&mut world, ClusterCommand::RecordRecovery(failover.clone())).unwrap();
        let Receipt::Account(account) = world.ok(open_account(firm)) else { panic!() };
        account.0.into()
    })
}

#[test]
fn only_a_failover_that_may_have_a_rival_skips_numbers_and_each_city_skips_to_its_own_block() {
    let [old, new] = before_and_under(17, built_under(16, World::market));
    let next = numbers_after(&old, "wuhan", false, false);
    assert_eq!(numbers_after(&new, "wuhan", false, false), next);
    assert_eq!(numbers_after(&old, "shanghai", true, false), next);
    assert_eq!(numbers_after(&old, "wuhan", false, true), next);
    assert_eq!(numbers_after(&new, "wuhan", false, true), [200_001, 200_002]);
    assert_eq!(numbers_after(&new, "shanghai", true, false), [300_001, 300_002]);
    assert_eq!(numbers_after(&new, "shanghai", true, true), [300_001, 300_002]);
}

#[test]
fn a_restored_ledger_does_not_reuse_the_numbers_of_lost_entries() {
    let [old, new] = before_and_under(17, built_under(16, World::market)).map(|mut world| {
        cut_off(&mut world, "restored").unwrap();
        world.ok(founding("restored"));
        let Receipt::Account(account) = world.ok(open_account(41)) else { panic!() };
        account.0
    });
    // A lost failover would have continued with 200,001 or 300,001.
    assert!(old < 100 && new > 400_000, "{old} and {new}");
}
