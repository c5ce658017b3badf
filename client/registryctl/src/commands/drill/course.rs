//! What drills have done to a target so far: which nodes took the places of others, and
//! which faults are still to be undone, also when a drill is interrupted.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::target::Node;

/// All copies of a target share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Course(Arc<Mutex<Known>>);

#[derive(Debug, Default)]
struct Known {
    faults: Vec<Fault>,
    /// Ids of nodes that were replaced, and of spare ones that have a vote since.
    gone: BTreeSet<u64>,
    seated: BTreeSet<u64>,
}

/// Something that stays until it is undone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The node's clock is wrong.
    Clock(Node),
    /// The node's certificates end within days.
    EndingCertificates(Node),
    /// The node's disk has no room.
    FullDisk(Node),
    /// The node runs on a small disk that is not its own.
    SmallDisk(Node),
    /// The node was killed or stopped, and the drill has yet to start it again.
    Down(Node),
    /// This city was the preferred city until a recovery cleared that setting.
    PreferredCity(String),
}

impl Course {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn begins(&self, fault: Fault) {
        let mut known = self.known();
        if !known.faults.contains(&fault) {
            known.faults.push(fault);
        }
    }

    pub(super) fn is_over(&self, fault: &Fault) {
        self.known().faults.retain(|of| of != fault);
    }

    /// What is to be undone, the last one first.
    pub(super) fn faults(&self) -> Vec<Fault> {
        self.known().faults.iter().rev().cloned().collect()
    }

    /// Spare nodes have the places of others for good.
    pub(super) fn replaced(&self, gone: &[Node], seated: &[Node]) {
        let mut known = self.known();
        known.gone.extend(gone.iter().map(|node| node.id));
        known.seated.extend(seated.iter().map(|node| node.id));
    }

    /// The node as it is by now; none when it was replaced.
    pub(super) fn now(&self, node: &Node) -> Option<Node> {
        let known = self.known();
        let spare = node.spare && !known.seated.contains(&node.id);
        (!known.gone.contains(&node.id)).then(|| Node { spare, ..node.clone() })
    }
}
