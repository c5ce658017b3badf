//! What came with the ninth version of the rules, and choices that its parts share.

use registry_ledger::{AccountId, AccountKind, Command, Quantity};

use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    /// Seldom before that version, when all of it is refused; a market that has the eighth
    /// mostly gets it on its way.
    pub(super) fn rules_v9_call(&mut self, model: &Model) -> Option<Asked> {
        if !model.has_rules_v9() {
            return match self.rng.below(1_000) {
                0 if model.has_eighth_rules() => {
                    let two = [1, 2].map(|number| format!("registry/officer-{number}"));
                    let activation = self.activation(model);
                    Some(self.by_two(model, two, activation))
                }
                1..4 => self.publication_call(model),
                4 => self.own_money_call(model),
                _ => None,
            };
        }
        match self.rng.below(400) {
            0..20 => self.offset_call(model),
            20..34 => self.carry_over_call(model),
            34..44 => self.lock_call(model),
            44..58 => self.auction_call(model),
            58..62 => self.previous_close(model),
            62..66 => self.publication_call(model),
            66..72 => self.own_money_call(model),
            72..78 => self.debtor_call(model),
            78..83 => self.take_what_is_owed(model),
            83..87 => self.parameter_call(model),
            _ => None,
        }
    }

    /// Mostly all or a part; now and then a tonne too many, or none.
    pub(super) fn up_to(&mut self, most: i64) -> Quantity {
        Quantity(match self.rng.below(24) {
            0 => self.rng.between(-1, 0),
            1 | 2 => most.saturating_add(1),
            3..10 => most,
            _ => self.rng.between(1, (most / 2).max(1)),
        })
    }

    /// Now and then a number that nothing has.
    pub(super) fn or_unknown(&mut self, number: u64) -> u64 {
        if self.rng.chance(4) { [0, u64::MAX][self.rng.below(2) as usize] } else { number }
    }

    /// Now and then any other account.
    pub(super) fn or_stranger(&mut self, model: &Model, account: AccountId) -> AccountId {
        self.some_account(model).filter(|_| self.rng.chance(5)).unwrap_or(account)
    }

    pub(super) fn some_emitter(&mut self, model: &Model) -> Option<AccountId> {
        let assigned = self.some_account_of_kind(model, AccountKind::Emitter, true);
        assigned.or_else(|| self.some_account_of_kind(model, AccountKind::Emitter, false))
    }
}

pub(super) fn by_firm(account: AccountId, command: Command) -> Asked {
    (format!("firm/{}", account.0), command)
}
