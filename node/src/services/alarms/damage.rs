//! Alarms about damaged files and their repair.

use registry_ledger::Message;

use super::{Alarm, Code, messages};
use crate::raft::DataCondition;

/// Returns one text for each damage that is not repaired yet.
fn texts(condition: &DataCondition) -> impl Iterator<Item = Message> {
    condition.damage.iter().map(|cause| match &condition.obstacle {
        None => messages::repair_begun(cause),
        Some(why) => messages::repair_waiting(cause, why),
    })
}

pub(super) fn of(condition: &DataCondition) -> Vec<Alarm> {
    let mut alarms: Vec<_> =
        texts(condition).map(|text| Alarm::new(Code::DataDamaged, text)).collect();
    if condition.is_repairing {
        alarms.push(Alarm::new(Code::NodeRepairing, messages::node_repairing()));
    }
    alarms
}
