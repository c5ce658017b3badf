//! Continues an interrupted recovery, or replaces its plan if that plan can no longer finish.
//!
//! A plan that has written to no majority of its survivors' logs has acknowledged nothing. A survivor
//! whose log has no entry of that plan can therefore take part in another plan for the same epoch.

use prost::Message as _;
use registry_client::proto::{InspectReply, RecoveryPlan};

use super::plan::{PlanError, Survey, TERM_STEP};

/// The plan that the survivors execute next.
#[derive(Clone, Debug, PartialEq)]
pub struct NextPlan {
    /// The plan.
    pub plan: RecoveryPlan,
    /// Whether a survivor has already begun the plan, which can then no longer be changed.
    pub is_begun: bool,
}

impl Survey {
    /// Returns the plan of the interrupted recovery if it can finish, and otherwise a new plan.
    /// Afterwards, this survey shows each survivor as if it had never begun a replaced plan.
    ///
    /// # Errors
    /// Those of [`Self::plan`], or of [`Self::unfinished`] if no other plan is possible.
    pub fn next_plan(
        &mut self,
        lost_city: &str,
        with_override: bool,
        accept_loss: bool,
    ) -> Result<NextPlan, PlanError> {
        let new = |survey: &Self| survey.plan(lost_city, with_override, accept_loss);
        let Some(latest) = self.latest_plan() else {
            return Ok(NextPlan { plan: new(self)?, is_begun: false });
        };
        // A survivor may still be in a plan that the latest plan has replaced.
        self.undo(latest.recovery_epoch, |begun| *begun != latest);
        let plan = match self.unfinished() {
            Ok(Some(plan)) => return Ok(NextPlan { plan, is_begun: true }),
            Ok(None) => new(self)?,
            // After a crash, only a survivor's log shows that the plan has had a leader.
            Err(obstacle) if self.replies().any(|it| it.last_term > latest.new_term) => {
                return Err(obstacle);
            }
            Err(obstacle) => {
                self.undo(latest.recovery_epoch, |_| true);
                let plan = new(self).or(Err(obstacle))?;
                RecoveryPlan { new_term: plan.new_term.max(latest.new_term + TERM_STEP), ..plan }
            }
        };
        Ok(NextPlan { plan, is_begun: false })
    }

    /// Returns the latest plan that a responding node has begun or heard of. Of two plans for one
    /// epoch, that is the recorded plan, or else the plan that replaces the other.
    pub(super) fn latest_plan(&self) -> Option<RecoveryPlan> {
        let known = self.replies().flat_map(|reply| [&reply.kept_plan, &reply.later_plan]);
        let known = known.filter_map(|bytes| decode(bytes));
        known.max_by_key(|plan| (plan.recovery_epoch, self.is_recorded(plan), plan.new_term))
    }

    /// Returns whether the ledger of one of the plan's survivors has recorded its recovery.
    pub(super) fn is_recorded(&self, plan: &RecoveryPlan) -> bool {
        self.replies().any(|reply| {
            decode(&reply.kept_plan).is_none_or(|begun| begun == *plan)
                && reply
                    .topology
                    .as_ref()
                    .is_some_and(|it| it.recovery_epoch >= plan.recovery_epoch)
        })
    }

    /// Puts the survivors of the abandoned plans for an epoch back into the previous epoch. A
    /// survivor whose log has an entry of such a plan is left out.
    fn undo(&mut self, epoch: u64, is_abandoned: impl Fn(&RecoveryPlan) -> bool) {
        self.survivors.retain_mut(|(_, reply)| {
            let begun = decode(&reply.kept_plan);
            let begun = begun.filter(|it| it.recovery_epoch == epoch && is_abandoned(it));
            let Some(begun) = begun else { return true };
            *reply = InspectReply {
                recovery_epoch: epoch.saturating_sub(1),
                failover_id: 0,
                evidence: reply.kept_evidence.take(),
                kept_plan: Default::default(),
                ..reply.clone()
            };
            reply.last_term < begun.new_term
        });
    }
}

/// Decodes a plan from a node's response, in which empty bytes mean that there is no plan.
pub(super) fn decode(bytes: &[u8]) -> Option<RecoveryPlan> {
    RecoveryPlan::decode(bytes).ok().filter(|_| !bytes.is_empty())
}
