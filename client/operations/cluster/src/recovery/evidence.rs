//! Determines whether the survivors of a recovery have every acknowledged log entry.
//!
//! A node whose disk was restored from an older copy cannot detect that itself. The check therefore
//! uses each survivor's record of the entries that the other nodes have acknowledged.

use std::collections::BTreeMap;

use registry_client::proto::{Evidence, InspectReply, RecoveryPlan, Survivor};
use registry_proto::LogPosition;

use super::plan::{Survey, sufficient};
use super::sick::sickness;

/// The evidence on whether a recovery loses acknowledged log entries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proof {
    /// Index of the last entry in the log that the cluster continues with.
    pub kept_through: u64,
    /// The highest index after `kept_through` that is known to have been acknowledged, if there is
    /// one.
    pub acknowledged_through: Option<u64>,
    /// Names of the survivors whose logs are missing entries that they had acknowledged.
    pub lacking: Vec<String>,
    /// Names of the survivors whose logs cannot be confirmed as complete. Either they restarted
    /// after the other nodes were lost, or no node recorded which entries they had acknowledged.
    pub doubtful: Vec<String>,
    /// Whether enough survivors have a confirmed complete log to prove that no acknowledged entry
    /// is lost.
    pub is_proven: bool,
}

impl Survey {
    /// Evaluates whether a recovery plan is certain to lose no acknowledged log entry. `archived`
    /// is the end of a log archive, which contains only committed entries.
    #[must_use]
    pub fn proof(&self, plan: &RecoveryPlan, archived: Option<LogPosition>) -> Proof {
        let before = |reply: &InspectReply| reply.recovery_epoch < plan.recovery_epoch;
        let evidence: Vec<(&InspectReply, &Evidence)> = self
            .replies()
            .filter_map(|reply| {
                let kept = if before(reply) { &reply.evidence } else { &reply.kept_evidence };
                Some((reply, kept.as_ref()?))
            })
            .collect();
        let held = held(evidence.iter().map(|(_, evidence)| *evidence));
        let ends = plan.survivors.iter().map(Survivor::position).max().unwrap_or_default();
        let lacks = |of: &&Survivor| Some(&of.position()) < held.get(&of.node_id);
        // A survivor's log is confirmed by a node that ran without a restart: either the survivor
        // itself, or a node that recorded the survivor's acknowledgements. The records of a sick
        // node can reveal a loss, but they confirm nothing.
        let is_vouched_for = |of: &&Survivor| {
            let mut confirmed = evidence
                .iter()
                .filter(|(by, evidence)| evidence.confirmed && sickness(by).is_none());
            confirmed.any(|(by, evidence)| {
                by.node_id == of.node_id
                    || evidence.held.iter().any(|held| held.node_id == of.node_id)
            })
        };
        let name = |of: &Survivor| of.node_name.clone();
        let (lacking, whole): (Vec<&Survivor>, Vec<&Survivor>) =
            plan.survivors.iter().partition(lacks);
        let (sure, doubtful): (Vec<&Survivor>, Vec<&Survivor>) =
            whole.into_iter().partition(is_vouched_for);
        let topology = self.fit_replies().filter(|reply| before(reply));
        let topology = topology.max_by_key(|reply| reply.position());
        let are_enough = match topology.and_then(|reply| reply.topology.as_ref()) {
            Some(topology) => {
                let sure: Vec<Survivor> = sure.into_iter().cloned().collect();
                let (whole, _, needed) = sufficient(topology, &sure);
                whole >= needed
            }
            // Without the topology from before the recovery, the voter sets are unknown, so every
            // survivor must be confirmed.
            None => sure.len() == plan.survivors.len(),
        };
        let behind = held.into_values().chain(archived).filter(|position| *position > ends);
        let acknowledged_through = behind.map(|(_, _, index)| index).max();
        Proof {
            kept_through: ends.2,
            acknowledged_through,
            lacking: lacking.into_iter().map(name).collect(),
            doubtful: doubtful.into_iter().map(name).collect(),
            is_proven: are_enough && acknowledged_through.is_none() && !plan.with_possible_loss,
        }
    }

    /// Returns the highest log position that each node is known to have acknowledged. This
    /// knowledge comes from the survivors that have not started a new recovery epoch.
    pub(super) fn held(&self) -> BTreeMap<u64, LogPosition> {
        held(self.replies().filter_map(|reply| reply.evidence.as_ref()))
    }

    /// Returns the responses in order of node id.
    pub(super) fn replies(&self) -> impl Iterator<Item = &InspectReply> {
        let mut replies: Vec<&InspectReply> = self.survivors.iter().map(|(_, of)| of).collect();
        replies.sort_by_key(|reply| reply.node_id);
        replies.into_iter()
    }
}

fn held<'a>(evidence: impl Iterator<Item = &'a Evidence>) -> BTreeMap<u64, LogPosition> {
    let mut greatest = BTreeMap::new();
    for held in evidence.flat_map(|evidence| &evidence.held) {
        let position = (held.term, held.leader_node_id, held.log_index);
        let known = greatest.entry(held.node_id).or_insert(position);
        *known = position.max(*known);
    }
    greatest
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{HeldLog, Topology, VoterSet};

    use super::*;

    /// Node id, last log index, whether the node ran continuously, and its records of other nodes'
    /// logs.
    type Survivor<'a> = (u64, u64, bool, &'a [(u64, u64)]);

    /// Builds a survey of the given survivors in Wuhan.
    fn survey(of: &[Survivor]) -> Survey {
        let set = |ids: [u64; 3]| VoterSet { node_ids: ids.to_vec() };
        let in_force = vec![set([11, 12, 13]), set([21, 22, 23])];
        let commanded = in_force.clone();
        let topology = Topology { in_force, commanded, ..Default::default() };
        let replies = of.iter().map(|(node_id, last_log_index, confirmed, known)| {
            let held = known.iter().map(|(node_id, log_index)| HeldLog {
                node_id: *node_id,
                term: 4,
                leader_node_id: 11,
                log_index: *log_index,
            });
            let evidence = Evidence { confirmed: *confirmed, held: held.collect() };
            let reply = InspectReply {
                node_id: *node_id,
                node_name: format!("n-{node_id}"),
                city: "wuhan".to_owned(),
                vote_term: 4,
                last_term: 4,
                last_leader_node_id: 11,
                last_log_index: *last_log_index,
                topology: Some(topology.clone()),
                evidence: Some(evidence),
                ..Default::default()
            };
            (format!("n:{node_id}"), reply)
        });
        Survey { survivors: replies.collect() }
    }

    const ALL: &[(u64, u64)] = &[(11, 80), (21, 80), (22, 80), (23, 80)];

    fn proof(survey: &Survey, accept_loss: bool) -> Proof {
        let plan = survey.plan("shanghai", false, accept_loss).expect("a plan");
        survey.proof(&plan, None)
    }

    #[test]
    fn who_ran_all_the_time_proves_that_nothing_is_lost() {
        let ran = survey(&[(21, 80, true, ALL), (22, 81, true, ALL), (23, 80, true, ALL)]);
        let proven = proof(&ran, false);
        assert!(proven.is_proven && proven.doubtful.is_empty(), "{proven:?}");
        assert_eq!((proven.kept_through, proven.acknowledged_through), (81, None));
        // One node restarted, but another node knows how far its log reached.
        let one = survey(&[(21, 80, true, ALL), (22, 80, false, ALL)]);
        assert!(proof(&one, false).is_proven);
        // All nodes restarted, so all their disks may have been rolled back together.
        let all = survey(&[(21, 80, false, ALL), (22, 80, false, ALL), (23, 80, false, ALL)]);
        let unknown = proof(&all, false);
        assert!(!unknown.is_proven);
        assert_eq!(unknown.doubtful, ["n-21", "n-22", "n-23"]);
        // No node knows which entries the other nodes have acknowledged.
        assert!(!proof(&survey(&[(21, 80, false, &[]), (22, 80, false, &[])]), false).is_proven);
    }

    #[test]
    fn who_lacks_what_it_had_is_no_proof_and_names_what_is_lost() {
        let one = survey(&[(21, 80, true, ALL), (22, 80, true, ALL), (23, 47, false, &[])]);
        let proven = proof(&one, false);
        assert!(proven.is_proven, "two hold everything: {proven:?}");
        assert_eq!(proven.lacking, ["n-23"]);

        let two = survey(&[(21, 60, true, ALL), (22, 47, false, &[]), (23, 47, false, &[])]);
        let refused = two.plan("shanghai", false, false).expect_err("nobody is whole").to_string();
        for told in ["n-21, n-22, n-23", "61 to 80", "--accept-loss"] {
            assert!(refused.contains(told), "{told}: {refused}");
        }
        let lost = proof(&two, true);
        assert!(!lost.is_proven);
        assert_eq!((lost.kept_through, lost.acknowledged_through), (60, Some(80)));
    }

    #[test]
    fn an_archive_that_reaches_further_is_heard() {
        let ran = survey(&[(21, 80, true, ALL), (22, 80, true, ALL)]);
        let plan = ran.plan("shanghai", false, false).expect("two survived");
        assert!(ran.proof(&plan, Some((4, 11, 80))).is_proven);
        let further = ran.proof(&plan, Some((4, 11, 95)));
        assert_eq!((further.is_proven, further.acknowledged_through), (false, Some(95)));
    }

    #[test]
    fn what_was_proven_when_the_recovery_began_is_still_known_afterwards() {
        let mut after = survey(&[(21, 80, true, ALL), (22, 80, true, ALL)]);
        let plan = after.plan("shanghai", false, false).expect("two survived");
        for (_, reply) in &mut after.survivors {
            reply.recovery_epoch = 1;
            reply.kept_evidence = reply.evidence.take();
        }
        assert!(after.proof(&plan, None).is_proven);
        after.survivors[0].1.kept_evidence = None;
        assert!(after.proof(&plan, None).is_proven, "the other one knows what it had");
        after.survivors[1].1.kept_evidence = None;
        assert!(!after.proof(&plan, None).is_proven);
    }
}
