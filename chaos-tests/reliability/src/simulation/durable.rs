//! Whoever was answered can rely on it: at that moment the entry lies synced on a
//! majority of the disks of each city, or of all where the layout says so.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use registry_chaos_tests::cluster::Layout;
use registry_node::SimulatedDisk;

use super::plan::Node;
use crate::check::Broken;
use crate::history::{Answered, History, Question};
use crate::workload::{Load, Stage, Step};

/// Looks at every answer as it is given.
pub(super) struct Durable {
    history: Rc<History>,
    stage: Rc<Stage>,
    /// A majority of each is needed, but for a city that was given up.
    groups: BTreeMap<String, Vec<SimulatedDisk>>,
    /// The groups after the learner has replaced a voter. Without a replacement, they are `groups`.
    later_groups: BTreeMap<String, Vec<SimulatedDisk>>,
    /// The disks of the nodes with which the lost city returns.
    new_city: Vec<SimulatedDisk>,
    looked_at: Cell<usize>,
}

impl Durable {
    pub(super) fn new(
        layout: Layout,
        nodes: &[Node],
        disks: &[SimulatedDisk],
        new_city: Vec<SimulatedDisk>,
        load: &Load,
        history: Rc<History>,
        stage: Rc<Stage>,
    ) -> Self {
        let groups_without = |left_out: Option<u64>| {
            let mut groups: BTreeMap<String, Vec<SimulatedDisk>> = BTreeMap::new();
            let all = nodes.iter().map(|node| &node.config.node).zip(disks);
            for (node, disk) in all.filter(|(node, _)| Some(node.id) != left_out) {
                let group = if matches!(layout, Layout::DualCity) { &node.city } else { "all" };
                groups.entry(group.to_owned()).or_default().push(disk.clone());
            }
            groups
        };
        let learner = load.learner.as_ref().map(|learner| learner.node_id);
        let replaced = load.learner.as_ref().and_then(|learner| Some(learner.replaces.as_ref()?.0));
        let (groups, later_groups) =
            (groups_without(learner), groups_without(replaced.or(learner)));
        Self { history, stage, groups, later_groups, new_city, looked_at: Cell::new(0) }
    }

    /// Looks at the answers that came since it was last called.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        self.history.since(self.looked_at.get(), |operation| {
            self.looked_at.set(self.looked_at.get() + 1);
            let Answered::At(stamp, _) = &operation.answer else { return Ok(()) };
            // A read or a delivery may name an entry that others asked for.
            let (Question::Write { .. } | Question::Chunk { .. }) = operation.question else {
                return Ok(());
            };
            let has_it = |disk: &&SimulatedDisk| disk.has_synced(stamp.term, stamp.log_index);
            let is_majority =
                |group: &[SimulatedDisk]| group.iter().filter(has_it).count() * 2 > group.len();
            let is_safe = |(name, group): (&String, &Vec<SimulatedDisk>)| {
                match name == Step::LOST_CITY && stamp.recovery_epoch > 0 {
                    // One city alone is enough only while the response says so.
                    true => stamp.one_city || is_majority(&self.new_city) || is_majority(group),
                    false => is_majority(group),
                }
            };
            // A learner's copy counts only once an operator has asked to make it a voter.
            let is_durable = self.groups.iter().all(is_safe)
                || (self.stage.is_seating() && self.later_groups.iter().all(is_safe));
            Broken::Lost.unless(is_durable, || {
                format!("answered before a majority of each city had it on disk: {operation:?}")
            })
        })
    }
}
