//! A registry that was made of another cluster's backup.

use super::super::*;
use crate::tests::fixture::*;

fn event(steps: &[Step], what: EventKind) -> Step {
    let last = last_event(steps);
    let event = Event {
        number: last.number + 1,
        log_index: last.log_index + 1,
        what,
        postings: vec![],
        ..last.clone()
    };
    Step { event, trades: vec![] }
}

fn founded(cluster_id: &str) -> EventKind {
    EventKind::Founded { cluster_id: cluster_id.to_owned(), layout: "dual-city".to_owned() }
}

/// The life, which goes on in another cluster.
fn restored(change: impl FnOnce(&mut EventKind)) -> Vec<Step> {
    restored_from(life(), change)
}

fn restored_from(mut steps: Vec<Step>, change: impl FnOnce(&mut EventKind)) -> Vec<Step> {
    let auditor = audit(&steps).expect("nothing is wrong");
    let mut what = EventKind::Restored {
        source_cluster_id: "test".to_owned(),
        source_recovery_epoch: 0,
        log_index: 70,
        term: 3,
        state_digest: [4; 32],
        root_sha256: auditor.root(),
        cluster_id: "restored".to_owned(),
    };
    change(&mut what);
    steps.push(event(&steps, what));
    steps
}

#[test]
fn a_life_that_goes_on_in_another_cluster_adds_up() {
    let mut steps = restored(|_| {});
    steps.push(event(&steps, founded("restored")));
    audit(&steps).expect("nothing is wrong");
}

#[test]
fn the_rules_in_force_are_restored_too() {
    let mut steps = restored_from(activated(life(), 2), |_| {});
    steps.push(event(&steps, founded("restored")));
    audit(&activated(steps.clone(), 3)).expect("the next version");
    caught("the same again", &activated(steps, 2), "version of the rules that is activated");
}

#[test]
fn a_restoration_of_something_else_is_caught() {
    type Change = fn(&mut EventKind);
    let cases: [(&str, Change, &str); 4] = [
        (
            "of another cluster",
            |what| {
                let EventKind::Restored { source_cluster_id, .. } = what else { return };
                *source_cluster_id = "other".to_owned();
            },
            "cluster whose backup was restored",
        ),
        (
            "of another epoch",
            |what| {
                let EventKind::Restored { source_recovery_epoch, .. } = what else { return };
                *source_recovery_epoch = 1;
            },
            "recovery epoch",
        ),
        (
            "of other events",
            |what| {
                let EventKind::Restored { root_sha256, .. } = what else { return };
                root_sha256[0] ^= 1;
            },
            "root of the restored events",
        ),
        (
            "under the same name",
            |what| {
                let EventKind::Restored { cluster_id, .. } = what else { return };
                *cluster_id = "test".to_owned();
            },
            "id of the restored cluster",
        ),
    ];
    for (case, change, what) in cases {
        caught(case, &restored(change), what);
    }
}

#[test]
fn what_follows_a_restoration_founds_its_cluster() {
    let mut steps = restored(|_| {});
    steps.push(event(&steps, founded("other")));
    caught("another cluster", &steps, "cluster that is bootstrapped");
    steps.pop();
    let (what, postings) = deposit(BUYER, 100);
    let mut paid = event(&steps, what);
    paid.event.postings = postings;
    steps.push(paid);
    caught("no cluster", &steps, "bootstraps the registry");
}
