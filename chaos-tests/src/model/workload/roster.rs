//! Suspends and reinstates persons, and accepts applications, in the middle of other business.

use registry_ledger::{
    AccountKind, Applicant, Application, Command, DailyTotals, Fen, NewPerson, ProvinceCode,
    Quantity, RosterCommand,
};
use sha2::{Digest as _, Sha256};

use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    /// Returns a workload in which the participants' persons change.
    #[must_use]
    pub fn with_roster(seed: u64) -> Self {
        Self { roster_percent: 8, ..Self::with_staff(seed) }
    }

    pub(super) fn roster_call(&mut self, model: &Model) -> Option<Asked> {
        // A workload without these commands must not draw a random number here.
        if self.roster_percent == 0 || self.rng.below(100) >= self.roster_percent {
            return None;
        }
        let participant = match self.rng.chance(75) {
            true => format!("firm/{}", self.some_account(model)?.0),
            false => format!("bank/{}", self.some_bank(model)?.0),
        };
        let document = "decision".to_owned();
        let command = match self.rng.below(10) {
            0..3 => return self.suspension(model, &participant),
            3..7 => {
                let suspended = self.rng.pick(&model.roster.suspended).cloned();
                RosterCommand::Reinstate { identity: suspended.unwrap_or(participant), document }
            }
            _ => RosterCommand::Accept(Box::new(self.application(model, participant, document)?)),
        };
        let officers = ["registry/officer-1", "registry/officer-2"].map(str::to_owned);
        Some(self.by_two(model, officers, Command::Roster(command)))
    }

    /// Prefers the maker of an open proposal, because the suspension must close that proposal.
    fn suspension(&mut self, model: &Model, participant: &str) -> Option<Asked> {
        let identity = match self.rng.pick(&model.waiting) {
            Some(open) if self.rng.chance(50) => open.maker.clone(),
            _ => format!("{participant}{}", self.rng.pick(&["", "-a", "-b"])?),
        };
        let actor = if self.rng.chance(50) { self.officer() } else { format!("{participant}-b") };
        Some((
            actor,
            Command::Roster(RosterCommand::Suspend { identity, reason: "lost".to_owned() }),
        ))
    }

    fn application(
        &mut self,
        model: &Model,
        known: String,
        document: String,
    ) -> Option<Application> {
        let new: [u8; 32] = Sha256::digest(self.requests.to_be_bytes()).into();
        let old = self.rng.pick(&model.roster.accepted).copied().unwrap_or(new);
        let applicant = match self.rng.chance(30) {
            false => Applicant::Known(known),
            true => {
                let (uscc, name, kind) = self.holder();
                let province = ProvinceCode::from_code(42).filter(|_| kind == AccountKind::Emitter);
                Applicant::New { uscc, name, kind, province }
            }
        };
        let person = NewPerson {
            name: (*self.rng.pick(&["a", "b", "c"])?).to_owned(),
            tls_key_sha256: new,
            signing_key: *self.rng.pick(&[None, Some(new), Some(new), Some(old)])?,
        };
        let limits = DailyTotals { quantity: Quantity(1_000), amount: Fen(100_000) };
        Some(Application {
            sha256: if self.rng.chance(15) { old } else { new },
            applicant,
            person: self.rng.chance(80).then_some(person),
            limits: self.rng.chance(30).then_some(limits),
            document,
        })
    }
}
