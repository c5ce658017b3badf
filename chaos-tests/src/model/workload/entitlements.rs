//! The additional commands of [`Workload::with_carried_entitlements`].

use registry_ledger::{AccountKind, CarriedSteps, ControlsCommand, Quantity};

use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    /// Returns a workload in which officers record earlier allocations.
    #[must_use]
    pub fn with_carried_entitlements(seed: u64) -> Self {
        Self { carried_percent: Some(4), ..Self::with_all_topics(seed) }
    }

    pub(super) fn carried_entitlement_call(&mut self, model: &Model) -> Option<Asked> {
        if !self.rng.chance(self.carried_percent?) {
            return None;
        }
        let tonnes = [-1, 0, 0, 70, 500, 500, 90_000].map(Quantity);
        let line = CarriedSteps {
            account: self.some_account_of_kind(model, AccountKind::Emitter, true)?,
            instrument: self.some_instrument(model)?,
            given: *self.rng.pick(&tonnes)?,
            withheld: *self.rng.pick(&tonnes)?,
            due: self.rng.chance(30).then_some(*self.rng.pick(&tonnes)?),
        };
        let document = "migration".to_owned();
        Some(self.decided(ControlsCommand::CarryEntitlements { lines: vec![line], document }))
    }
}
