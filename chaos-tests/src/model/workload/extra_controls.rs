//! Switches the extra controls on, and sends commands at their limits.

use registry_ledger::{
    CarryOverCommand, Command, ControlsCommand, Grams, InclusiveCommand, OwnerId, ParameterName,
    Quantity,
};

use super::parameters::switch;
use super::rules_v9::by_firm;
use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    pub(super) fn extra_controls_call(&mut self, model: &Model) -> Option<Asked> {
        if !model.is_on(ParameterName::ExtraControls) {
            return self
                .rng
                .chance(60)
                .then(|| (self.officer(), switch(ParameterName::ExtraControls, "on")));
        }
        match self.rng.below(10) {
            0..3 => self.recall_of_tradable_allowances(model),
            3..6 if model.is_strict() => self.small_platform(model),
            _ => None,
        }
    }

    /// Claims more than a firm has in `registered`. The firm then applies for a carry-over.
    fn recall_of_tradable_allowances(&mut self, model: &Model) -> Option<Asked> {
        let (account, instrument) = (self.some_emitter(model)?, self.some_instrument(model)?);
        let held = model.positions.holding(account, instrument);
        let more = self.up_to(held.trading.0 + held.pending_in.0);
        let (quantity, document) =
            (Quantity(held.registered.0.checked_add(more.0)?), self.document());
        let claim = ControlsCommand::SetPendingRecall { account, instrument, quantity, document };
        let (from, to) = (instrument, self.some_instrument(model)?);
        let application = CarryOverCommand::Apply { account, from, to, quantity: Quantity(1) };
        let calls = vec![self.decided(claim), by_firm(account, Command::CarryOver(application))];
        self.in_a_row(calls)
    }

    /// A new platform opens two accounts with a quota of two kilograms, or of one gram less.
    fn small_platform(&mut self, model: &Model) -> Option<Asked> {
        let platform = format!("small-{}", model.platform_names().len());
        let (grams, document) = (Grams(self.rng.between(1_999, 2_000)), self.document());
        let grant = InclusiveCommand::GrantQuota { platform: platform.clone(), grams, document };
        let owners = [1, 2].map(|byte| OwnerId(std::array::from_fn(|_| byte))).to_vec();
        let actor = format!("platform/{platform}");
        let opening = InclusiveCommand::OpenAccounts { platform, owners };
        let calls =
            vec![(self.officer(), Command::Inclusive(grant)), (actor, Command::Inclusive(opening))];
        self.in_a_row(calls)
    }
}
