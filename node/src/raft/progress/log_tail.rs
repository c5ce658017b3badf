//! Inspects the unapplied entries at the end of the log before a recovery.
//!
//! A leader that this node cannot reach may have committed and applied any of those entries. For
//! example, a city may have left the quorum, or the right to recover may have moved, although the
//! local ledger does not show it.
//!
//! A recovery therefore cannot rely on the local topology if an unapplied entry lets the other city
//! commit without this city, or changes this city's voters. Other entries do not matter.

use std::collections::BTreeSet;

use openraft::EntryPayload;
use prost::Message as _;
use registry_ledger::{ClusterCommand, Command, Topology};
use registry_proto::storage::LogBatch;
use registry_wording::text;

use crate::consensus_types::Entry;
use crate::operations::decode_command;
use crate::raft::consensus::Consensus;

impl Consensus {
    /// Checks whether the other city may have continued to commit without this node knowing.
    /// Returns one sentence for each indication that it has.
    pub(crate) fn uncertain(&self) -> Vec<String> {
        // Read the applied index before the topology. An entry that is applied in between is then
        // seen twice instead of being missed.
        let applied = *self.inner.applied.index.borrow();
        let topology = self.directory().topology();
        let own_city = &self.inner.config.node.city;
        let out = topology.as_deref().and_then(|topology| out_of_quorum(topology, own_city));
        let own = RecoveringCity { city: own_city, topology: topology.as_deref() };
        let tail = match self.inner.log.entries_after_index(applied) {
            Ok(tail) => tail.iter().filter_map(|entry| own.changed_by(entry)).collect(),
            Err(error) => vec![text!("cannot read the log after entry {applied}: {error}")],
        };
        let unknown = |what: String| {
            text!("{what}, and this node does not know whether that entry was committed")
        };
        out.into_iter().chain(tail.into_iter().map(unknown)).collect()
    }
}

/// If `city` was taken out of the quorum, returns a sentence that says so. The other nodes commit
/// without that city until its return is recorded, so its nodes cannot know which entries they have
/// missed.
fn out_of_quorum(topology: &Topology, city: &str) -> Option<String> {
    let one = topology.one_city.as_ref().filter(|one| one.city_out == city)?;
    let (since_ms, document) = (one.since.0, &one.document);
    Some(text!(
        "{city} was taken out of the quorum ({document}, at {since_ms} ms), so the other nodes \
         commit without it"
    ))
}

/// The city that is to continue alone after a recovery, and the cluster topology that this node has
/// applied.
struct RecoveringCity<'a> {
    city: &'a str,
    topology: Option<&'a Topology>,
}

impl RecoveringCity<'_> {
    /// Returns whether, with the voter sets `sets`, every commit needs a majority of this city's
    /// voters. This may be a majority of either its current voters or its desired voters.
    fn is_needed_by(&self, sets: &[BTreeSet<u64>]) -> bool {
        let Some(topology) = self.topology else { return false };
        let is_own = |id: &u64| topology.members.get(id).is_some_and(|it| it.city == self.city);
        let commanded = topology.voters();
        let known = topology.in_force.iter().chain(&commanded);
        let mut own = known.filter(|set| set.iter().all(is_own));
        own.any(|set| sets.contains(set))
    }

    /// Returns a description of `entry` if it may let the other nodes commit without this city, or
    /// may change this city's voters. Otherwise returns `None`.
    fn changed_by(&self, entry: &Entry) -> Option<String> {
        let index = entry.log_id.index;
        let payload = match &entry.payload {
            EntryPayload::Blank => return None,
            EntryPayload::Membership(membership) => {
                let sets = membership.get_joint_config();
                let told = || text!("log entry {index} changes the voters to {sets:?}");
                return (!self.is_needed_by(sets)).then(told);
            }
            EntryPayload::Normal(payload) => payload,
        };
        let unreadable = || Some(text!("log entry {index} cannot be read"));
        let Ok(batch) = LogBatch::decode(payload.0.clone()) else { return unreadable() };
        for command in &batch.commands {
            match decode_command(command) {
                Ok((_, command)) if self.may_be_changed(&command) => {
                    return Some(text!(
                        "log entry {index} contains a command that changes the cluster topology"
                    ));
                }
                Ok(_) => {}
                Err(_) => return unreadable(),
            }
        }
        None
    }

    fn may_be_changed(&self, command: &Command) -> bool {
        match command {
            Command::Genesis(_) => true,
            Command::Cluster(command) => self.may_be_changed_by(command),
            Command::Approve(approval) => {
                // If the approval does not carry the command, assume that the command affects the
                // cluster.
                approval.content.as_ref().is_none_or(|content| self.may_be_changed(&content.1))
            }
            _ => false,
        }
    }

    fn may_be_changed_by(&self, command: &ClusterCommand) -> bool {
        let stands_here = |id: &u64| {
            let member = self.topology.and_then(|topology| topology.members.get(id));
            member.is_none_or(|member| member.city == self.city)
        };
        match command {
            ClusterCommand::LeaveCity { city, .. } | ClusterCommand::ReturnCity { city, .. } => {
                city == self.city
            }
            ClusterCommand::MoveRecoveryRight { city, .. } => city != self.city,
            ClusterCommand::PromoteToVoter { node_id, .. } => stands_here(node_id),
            ClusterCommand::ConfirmVoters { voters } => !self.is_needed_by(voters),
            ClusterCommand::RecordRecovery(_) => true,
            ClusterCommand::AddLearner(_)
            | ClusterCommand::RetireNode { .. }
            | ClusterCommand::MoveNode { .. }
            | ClusterCommand::PreferCity { .. }
            | ClusterCommand::IssueOverride { .. }
            | ClusterCommand::ActivateRules { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use openraft::impls::EmptyNode;
    use openraft::vote::RaftLeaderId as _;
    use registry_ledger::{Genesis, Member};
    use registry_proto::registry::{OpenBankRequest, PreferCityRequest, SeatNodeRequest};
    use registry_proto::storage::LogCommand;
    use registry_proto::storage::log_command::Command as Wire;

    use super::*;
    use crate::consensus_types::{EntryContent, LeaderId, LogId, Membership, Payload};

    fn entry(payload: EntryContent) -> Entry {
        Entry { log_id: LogId { leader_id: LeaderId::new(3, 11), index: 7 }, payload }
    }

    fn of_command(command: Wire) -> Entry {
        let actor = "operator/1".to_owned();
        let command = LogCommand { actor, command: Some(command), ..Default::default() };
        let batch = LogBatch { commands: vec![command], ..LogBatch::default() };
        entry(EntryPayload::Normal(Payload(batch.encode_to_vec().into())))
    }

    fn of_voters(sets: &[&[u64]]) -> Entry {
        let sets: Vec<BTreeSet<u64>> = sets.iter().map(|it| it.iter().copied().collect()).collect();
        let nodes: BTreeMap<u64, _> = sets.iter().flatten().map(|id| (*id, EmptyNode {})).collect();
        entry(EntryPayload::Membership(Membership::new(sets, nodes).expect("a membership")))
    }

    fn topology() -> Topology {
        let members = |ids: [u64; 3]| {
            ids.map(|node_id| Member { node_id, storage_id: [node_id as u8; 16] }).to_vec()
        };
        Topology::founded(&Genesis {
            cluster_id: "test".to_owned(),
            layout: "dual-city".to_owned(),
            cities: vec![
                ("shanghai".to_owned(), members([11, 12, 13])),
                ("wuhan".to_owned(), members([21, 22, 23])),
            ],
        })
    }

    #[test]
    fn only_what_lets_others_go_on_or_changes_who_votes_here_is_uncertain() {
        let topology = topology();
        let wuhan = RecoveringCity { city: "wuhan", topology: Some(&topology) };
        let request_id = "00000000-0000-4000-8000-000000000001".to_owned();
        let bank = OpenBankRequest {
            request_id: request_id.clone(),
            bank_id: 102,
            name: "a bank".to_owned(),
        };
        let prefer = PreferCityRequest { request_id: request_id.clone(), city: "wuhan".into() };
        let seat = |node_id| {
            let request_id = request_id.clone();
            of_command(Wire::SeatNode(SeatNodeRequest { request_id, node_id, replaces_node_id: 0 }))
        };
        let (two, moved): (&[u64], &[u64]) = (&[21, 22, 23], &[21, 22, 24]);
        for harmless in [
            entry(EntryPayload::Blank),
            of_command(Wire::OpenBank(bank)),
            of_command(Wire::PreferCity(prefer)),
            seat(12),
            of_voters(&[&[11, 12, 13], two]),
            of_voters(&[&[11, 12, 14], two]),
            of_voters(&[two]),
        ] {
            assert_eq!(wuhan.changed_by(&harmless), None, "{harmless:?}");
        }
        let torn = entry(EntryPayload::Normal(Payload(vec![0xff].into())));
        for (serious, told) in [
            (of_voters(&[&[11, 12, 13]]), "{11, 12, 13}"),
            (of_voters(&[&[11, 12, 13], moved]), "{21, 22, 24}"),
            (seat(22), "changes the cluster topology"),
            (seat(24), "changes the cluster topology"),
            (torn, "cannot be read"),
        ] {
            let found = wuhan.changed_by(&serious).unwrap_or_default();
            assert!(found.contains(told), "{serious:?}: {found}");
        }
    }

    #[test]
    fn leaving_and_the_right_count_by_whom_they_concern() {
        let topology = topology();
        let document = String::new;
        let leave =
            |city: &str| ClusterCommand::LeaveCity { city: city.into(), document: document() };
        let right = |city: &str| ClusterCommand::MoveRecoveryRight {
            city: city.into(),
            document: document(),
        };
        for (own, other) in [("wuhan", "shanghai"), ("shanghai", "wuhan")] {
            let of = RecoveringCity { city: own, topology: Some(&topology) };
            assert!(of.may_be_changed_by(&leave(own)) && !of.may_be_changed_by(&leave(other)));
            assert!(of.may_be_changed_by(&right(other)) && !of.may_be_changed_by(&right(own)));
        }
    }
}
