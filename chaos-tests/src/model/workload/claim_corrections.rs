//! The additional commands of [`Workload::with_claim_corrections`].

use registry_ledger::{Command, Fen, PledgeCommand};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::pledges::pledgee_of;
use crate::model::positions::fits;

impl Workload {
    /// Returns a workload in which banks also correct their claims.
    #[must_use]
    pub fn with_claim_corrections(seed: u64) -> Self {
        Self { claim_percent: Some(10), ..Self::with_all_topics(seed) }
    }

    /// Corrects a claim to an amount at or just above one of the rule's limits.
    pub(super) fn claim_correction_call(&mut self, model: &Model) -> Option<Asked> {
        if !self.rng.chance(self.claim_percent?) {
            return None;
        }
        let claimed: Vec<_> =
            model.pledges.contracts.iter().filter(|it| it.recognised() && it.claim > 0).collect();
        let contract = *self.rng.pick(&claimed)?;
        let principal = contract.terms.principal.0;
        let limits: [i64; 4] = [
            fits(contract.claim - contract.due()),
            fits(contract.claim),
            (principal - 1) / 10,
            model.controls.ceilings[&contract.id].0,
        ];
        let limit = *self.rng.pick(&limits)?;
        let claim = Fen(limit.saturating_add(self.rng.chance(50).into()));
        let (pledge, version, evidence_sha256) = (contract.id, contract.version, [9; 32]);
        let command = PledgeCommand::CorrectClaim { pledge, version, claim, evidence_sha256 };
        Some((pledgee_of(contract), Command::Pledge(command)))
    }
}
