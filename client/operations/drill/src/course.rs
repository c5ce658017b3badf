//! Tracks the changes that drills have made to a target: the nodes that were replaced, and the
//! faults that must still be undone, even if a drill is interrupted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::target::Node;

/// The changes made to a target so far. All clones of the target share this state.
#[derive(Clone, Debug, Default)]
pub(crate) struct TargetChanges(Arc<Mutex<ChangeState>>);

#[derive(Debug, Default)]
struct ChangeState {
    faults: Vec<Fault>,
    /// The ids of the nodes that drills have replaced. The field `seated` has the ids of the spare
    /// nodes that took their place.
    gone: BTreeSet<u64>,
    seated: BTreeSet<u64>,
    /// The id and the name of each new node that has taken over a machine, by its endpoint.
    renewed: BTreeMap<String, (u64, String)>,
}

/// An injected fault that lasts until it is undone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The node's clock is wrong.
    Clock(Node),
    /// The node's TLS certificates expire within days.
    EndingCertificates(Node),
    /// The node's disk is full.
    FullDisk(Node),
    /// The node runs on a small disk that is not its own.
    SmallDisk(Node),
    /// The node was killed or stopped, and the drill has yet to start it again.
    Down(Node),
    /// This city was the preferred city until a recovery cleared that setting.
    PreferredCity(String),
    /// The operators have taken this city out of the quorum.
    CityOut(String),
}

impl TargetChanges {
    fn known(&self) -> MutexGuard<'_, ChangeState> {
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

    /// Returns the faults that must still be undone, newest first.
    pub(crate) fn faults(&self) -> Vec<Fault> {
        self.known().faults.iter().rev().cloned().collect()
    }

    /// Records that the spare nodes `seated` have permanently replaced the nodes `gone`.
    pub(super) fn replaced(&self, gone: &[Node], seated: &[Node]) {
        let mut known = self.known();
        known.gone.extend(gone.iter().map(|node| node.id));
        known.seated.extend(seated.iter().map(|node| node.id));
    }

    /// Records that a new node runs on the machine with this endpoint.
    pub(super) fn renewed(&self, endpoint: &str, id: u64, name: &str) {
        self.known().renewed.insert(endpoint.to_owned(), (id, name.to_owned()));
    }

    /// Returns the node that runs on the machine of `node` now, or `None` if a spare node has
    /// replaced it.
    pub(crate) fn now(&self, node: &Node) -> Option<Node> {
        let known = self.known();
        let mut now =
            Node { spare: node.spare && !known.seated.contains(&node.id), ..node.clone() };
        if let Some((id, name)) = known.renewed.get(&node.endpoint) {
            (now.id, now.name) = (*id, name.clone());
        }
        (!known.gone.contains(&now.id)).then_some(now)
    }
}
