//! Records a failover in the cluster topology.

use std::collections::BTreeSet;

use super::messages;
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::ledger::Ledger;
use crate::topics::cluster::command::Recovery;
use crate::topics::cluster::rules::{ChangeDescription, TopologyUpdate, require_main_city};
use crate::topics::cluster::topology::{ClusterChange, OneCity, Standing, Topology};

fn note(recovery: &Recovery) -> Message {
    let approvers = recovery.approved_by.join(" and ");
    let mut note =
        messages::note_survivors(&recovery.survivors, recovery.last_log_index, approvers);
    if recovery.with_override {
        note = messages::note_override(note);
    }
    if recovery.with_possible_loss { messages::note_possible_loss(note) } else { note }
}

impl Ledger {
    /// Returns the topology after a failover, in which every node except the survivors is retired.
    /// If the failover is already recorded, the topology is returned unchanged.
    pub(super) fn recovered(&self, now: &Topology, recovery: &Recovery) -> TopologyUpdate {
        let lost = &recovery.lost_city;
        require_main_city(now, lost)
            .map_err(|refused| Rejection { field: "lost_city".to_owned(), ..refused })?;
        let told = ChangeDescription {
            change: ClusterChange::Recovered,
            node_id: 0,
            city: lost.clone(),
            note: note(recovery).to_string(),
        };
        if recovery.recovery_epoch == now.recovery_epoch && now.recovery_epoch > 0 {
            return Ok((now.clone(), told));
        }
        if now.recovery_epoch.checked_add(1) != Some(recovery.recovery_epoch) {
            let message = messages::epoch_out_of_order(now.recovery_epoch, recovery.recovery_epoch);
            return Err(Rejection::new(Reason::RecoveryEpoch, "recovery_epoch", message));
        }
        let mut after = now.clone();
        for member in after.members.values_mut() {
            if member.city == *lost || !recovery.survivors.contains(&member.node_id) {
                member.standing = Standing::Retired;
            }
        }
        after.recovery_epoch = recovery.recovery_epoch;
        let survived = now.seats.keys().find(|city| *city != lost && !now.is_witness(city));
        after.recovery_city = survived.cloned().unwrap_or_default();
        after.overrides.clear();
        after.preferred_city = after.preferred_city.filter(|city| city != lost);
        after.one_city = Some(OneCity {
            city_out: lost.clone(),
            since: self.now(),
            document: messages::note_epoch(recovery.recovery_epoch).to_string(),
            returning: false,
        });
        if after.voters().iter().all(BTreeSet::is_empty) {
            let message = messages::no_surviving_voter(&recovery.survivors, lost);
            return Err(Rejection::new(Reason::UnknownNode, "survivors", message));
        }
        after.in_force = after.voters();
        Ok((after, told))
    }
}
