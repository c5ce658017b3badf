//! Decides whether a recovery can continue without a voter that responds but is sick.
//!
//! A sick voter never survives a recovery, because the recovery rewrites and reopens its storage.
//! Its knowledge of acknowledged entries still counts against the plan.

use registry_client::proto::{InspectReply, RecoveryPlan, Survivor, Topology};
use registry_core::fitness::{Fitness, Sickness};

use super::plan::{PlanError, Survey, seated, voters};

pub(super) fn sickness(reply: &InspectReply) -> Option<Sickness> {
    Fitness::from_alarms(&reply.alarm_codes).sickness()
}

/// Returns whether the node votes, or will vote once its city rejoins the quorum.
pub(super) fn may_vote(topology: &Topology, node_id: u64) -> bool {
    voters(topology).contains(&node_id) || seated(topology).any(|id| id == node_id)
}

impl Survey {
    pub(super) fn fit_replies(&self) -> impl Iterator<Item = &InspectReply> {
        self.replies().filter(|reply| sickness(reply).is_none())
    }

    pub(super) fn is_fit(&self, survivor: &Survivor) -> bool {
        self.fit_replies().any(|reply| reply.node_id == survivor.node_id)
    }

    fn sick_voters(&self) -> impl Iterator<Item = (&InspectReply, Sickness)> {
        let is_voter = |reply: &&InspectReply| {
            let mut topologies = self.replies().filter_map(|of| of.topology.as_ref());
            topologies.any(|topology| may_vote(topology, reply.node_id))
        };
        self.replies().filter(is_voter).filter_map(|reply| Some((reply, sickness(reply)?)))
    }

    /// Returns the name and the sickness of each responding voter that the plan omits as sick.
    #[must_use]
    pub fn omitted_as_sick(&self, plan: &RecoveryPlan) -> Vec<(&str, Sickness)> {
        let is_omitted = |id: u64| plan.survivors.iter().all(|survivor| survivor.node_id != id);
        let omitted = self.sick_voters().filter(|(reply, _)| is_omitted(reply.node_id));
        omitted.map(|(reply, sickness)| (reply.node_name.as_str(), sickness)).collect()
    }

    /// Passes on the result of planning with the fit nodes, unless the sick voters are needed.
    ///
    /// Accepting a loss does not help here. The operator must stop the sick voters first, because
    /// they might otherwise form a quorum with the lost city.
    pub(super) fn check_sick_omitted(
        &self,
        planned: Result<RecoveryPlan, PlanError>,
    ) -> Result<RecoveryPlan, PlanError> {
        let describe = |(reply, sickness): (&InspectReply, Sickness)| {
            format!("{} ({})", reply.node_name, sickness.code())
        };
        let sick: Vec<String> = self.sick_voters().map(describe).collect();
        let are_needed = |planned: &Result<RecoveryPlan, PlanError>| match planned {
            Ok(plan) => !self.loses_nothing_of_sick(plan),
            Err(error) => matches!(
                error,
                PlanError::NobodyLeft(_) | PlanError::TooFew { .. } | PlanError::Lacking { .. }
            ),
        };
        match !sick.is_empty() && are_needed(&planned) {
            true => Err(PlanError::Sick(sick.join(", "))),
            false => planned,
        }
    }

    /// Returns whether the plan keeps every acknowledged entry that a sick voter may have.
    fn loses_nothing_of_sick(&self, plan: &RecoveryPlan) -> bool {
        let proof = self.proof(plan, None);
        let kept = plan.survivors.iter().map(Survivor::position).max().unwrap_or_default();
        // With a proof, later entries on a sick voter were never acknowledged.
        let has_nothing_more = |(reply, _): (&InspectReply, Sickness)| {
            reply.committed_log_index <= proof.kept_through
                && (proof.is_proven || reply.position() <= kept)
        };
        !plan.with_possible_loss
            && proof.acknowledged_through.is_none()
            && self.sick_voters().all(has_nothing_more)
    }
}

#[cfg(test)]
#[path = "sick_tests.rs"]
mod tests;
