//! One policy follows another, and none outlives events that may be lost.

use registry_ledger::{ClusterCommand, Command, ProofCommand, Reason, Recovery};

use super::{of_pledge, pledged, restored, set_policy};
use crate::cluster::{asked, recovery};
use crate::fixture::*;

pub(crate) fn hand_over(policy_event: u64, checkpoint: &str) -> Command {
    Command::Proof(ProofCommand::HandOver { policy_event, checkpoint: checkpoint.to_owned() })
}

fn awaited(world: &World) -> Vec<(u64, u64)> {
    world.ledger.awaited_handovers().map(|(event, before)| (event, before.0)).collect()
}

#[test]
fn each_policy_is_handed_over_once_by_the_one_before() {
    let mut world = Checked::new(pledged());
    let first = world.world.ledger.signing_policy().unwrap().0;
    assert_eq!(awaited(&world.world), []);
    let second = event_of(world.play(set_policy("ets/a")));
    let third = event_of(world.play(set_policy("ets/b")));
    assert_eq!(awaited(&world.world), [(second, first), (third, second)]);

    assert_eq!(world.events_of(hand_over(second, "signed\n")).len(), 1);
    for nothing in [hand_over(second, "another\n"), hand_over(first, "signed\n")] {
        assert_eq!(world.events_of(nothing), []);
    }
    assert_eq!(awaited(&world.world), [(third, second)]);
    let kept: Vec<_> = world.world.ledger.signing_policies().map(|it| &it.1.handover).collect();
    assert_eq!(kept, ["", "signed\n", ""]);
}

#[test]
fn a_recovery_ends_the_log_only_if_it_may_have_lost_events() {
    for with_possible_loss in [false, true] {
        let mut world = pledged();
        let ClusterCommand::RecordRecovery(of) = recovery(1, "shanghai", &[21, 23]) else {
            panic!("a recovery");
        };
        let command = ClusterCommand::RecordRecovery(Recovery { with_possible_loss, ..of });
        asked(&mut world, command).unwrap();
        let refused = world.ledger.signing_policy().err().map(|why| why.reason);
        assert_eq!(refused, with_possible_loss.then_some(Reason::NoPolicy));
    }
}

#[test]
fn a_restored_registry_certifies_under_a_new_origin_and_awaits_no_handover() {
    let mut world = restored().after([set_policy("ets/b")]);
    assert_eq!(awaited(&world), []);
    world.ok(of_pledge(1));
    assert_eq!(world.refused(set_policy("ets/a")).reason, Reason::OriginEnded);
}
