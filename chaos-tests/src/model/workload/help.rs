//! Help with a surrender, right and with one fault.

use registry_ledger::{
    AccountId, AccountKind, Command, ComplianceCommand as Asking, InstrumentCode, Obligation,
    Quantity, SurrenderState,
};

use super::compliance::{registered, still_owed};
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::compliance::vintage;
use crate::model::help::helper_of;

/// The party that the command names asks.
pub(super) fn by_party(command: Asking) -> Asked {
    let actor = match &command {
        Asking::AskHelp { account, .. }
        | Asking::GiveHelp { helper: account, .. }
        | Asking::DeclineHelp { party: account, .. } => format!("firm/{}", account.0),
        Asking::ApproveSurrender { province, .. } | Asking::DeclineSurrender { province, .. } => {
            format!("province/{province}")
        }
        _ => unreachable!("a step of help"),
    };
    (actor, Command::Compliance(command))
}

impl Workload {
    pub(super) fn help_call(&mut self, model: &Model) -> Option<Asked> {
        let step = match self.rng.below(100) {
            0..28 => None,
            28..52 => self.give_help(model),
            52..59 => self.decline_help(model),
            59..74 => self.decide_help(model),
            74..85 => self.request_fault(model),
            85..99 => self.answer_fault(model),
            _ => self.too_many_requests(model),
        };
        step.or_else(|| self.ask_help(model)).map(by_party)
    }

    /// A firm that owes something, a frozen one by preference, and an allowance that its year takes.
    pub(super) fn some_debt(&mut self, model: &Model) -> Option<(Obligation, InstrumentCode)> {
        let mut lines = model.obligations();
        if self.rng.chance(90) {
            lines.retain(|line| still_owed(line) > 0);
        }
        if lines.iter().any(|line| model.is_frozen(line.account)) && self.rng.chance(50) {
            lines.retain(|line| model.is_frozen(line.account));
        }
        let line = *self.rng.pick(&lines)?;
        let mut taken: Vec<_> = model.instruments.keys().copied().collect();
        taken.retain(|of| vintage(*of).is_some() && model.year_takes(line.year, *of));
        Some((line, *self.rng.pick(&taken)?))
    }

    /// Now and then for more than the helper has: that shows only when it gives.
    pub(super) fn ask_help(&mut self, model: &Model) -> Option<Asking> {
        let (line, instrument) = self.some_debt(model)?;
        let (account, year) = (line.account, line.year);
        let mut helpers: Vec<_> = (1..=model.last_account().0).map(AccountId).collect();
        helpers.retain(|id| *id != account && model.kind_of(*id) != Some(AccountKind::Province));
        let has = |id: &AccountId| registered(model, *id, instrument);
        let helper = (0..6).find_map(|_| self.rng.pick(&helpers).copied().filter(|id| has(id) > 0));
        let helper = helper.or_else(|| self.rng.pick(&helpers).copied())?;
        let most = match self.rng.below(10) {
            0 => still_owed(&line),
            1..3 => still_owed(&line).min(has(&helper)),
            _ => self.rng.between(1, (still_owed(&line) / 4).min(has(&helper)).max(1)),
        };
        Some(Asking::AskHelp { account, helper, year, instrument, quantity: Quantity(most.max(1)) })
    }

    /// One request so often that the last is one too many; chance would never come so far.
    fn too_many_requests(&mut self, model: &Model) -> Option<Asking> {
        let request = self.ask_help(model)?;
        let Asking::AskHelp { account, .. } = request else { return None };
        let room = 16_usize.saturating_sub(model.help_asked_by(account));
        self.queued = vec![by_party(request.clone()); room];
        Some(request)
    }

    pub(super) fn give_help(&mut self, model: &Model) -> Option<Asking> {
        let asked = self.some_surrender(model, |state| state == SurrenderState::Asked)?;
        Some(Asking::GiveHelp { helper: helper_of(&asked)?, surrender: asked.number })
    }

    fn decline_help(&mut self, model: &Model) -> Option<Asking> {
        let asked = self.some_surrender(model, |state| state == SurrenderState::Asked)?;
        let party = *self.rng.pick(&[asked.account, helper_of(&asked)?])?;
        Some(Asking::DeclineHelp { party, surrender: asked.number, reason: self.text(200) })
    }

    fn decide_help(&mut self, model: &Model) -> Option<Asking> {
        let helped = model.surrenders().iter().filter(|entry| helper_of(entry).is_some());
        let given: Vec<_> = helped.filter(|it| it.state == SurrenderState::Pending).collect();
        let entry = self.rng.pick(&given)?;
        let (province, surrender) = (entry.province, entry.number);
        Some(match self.rng.chance(65) {
            true => Asking::ApproveSurrender { province, surrender },
            false => Asking::DeclineSurrender { province, surrender, reason: self.text(200) },
        })
    }

    fn request_fault(&mut self, model: &Model) -> Option<Asking> {
        let mut request = self.ask_help(model)?;
        let Asking::AskHelp { account, helper, year, instrument, quantity } = &mut request else {
            return None;
        };
        match self.rng.below(10) {
            0 => *account = self.nobody(model)?,
            1 => *account = self.some_account_of_kind(model, AccountKind::Institution, false)?,
            2 => *helper = self.nobody(model)?,
            3 => *helper = *account,
            4 => *helper = self.some_account_of_kind(model, AccountKind::Province, true)?,
            5 => *year = self.some_year()?,
            6 => *instrument = self.some_instrument(model)?,
            7 => *instrument = InstrumentCode::parse(self.rng.pick(&["CCER", "CEA-2098"])?)?,
            8 => *quantity = self.not_positive()?,
            _ => {
                let mut lines = model.obligations().into_iter();
                let line = lines.find(|line| (line.account, line.year) == (*account, *year))?;
                *quantity = Quantity(still_owed(&line).max(0) + 1);
            }
        }
        Some(request)
    }

    /// By the wrong party, too early, too late, or about a surrender without a helper.
    fn answer_fault(&mut self, model: &Model) -> Option<Asking> {
        let entry = match self.rng.chance(60) {
            true => self.some_surrender(model, |state| state == SurrenderState::Asked)?,
            false => self.some_surrender(model, |state| state != SurrenderState::Asked)?,
        };
        let (province, surrender, reason) = (entry.province, entry.number, self.text(200));
        let parties = [entry.account, helper_of(&entry).unwrap_or(entry.account)];
        let (party, stranger) = (*self.rng.pick(&parties)?, self.some_account(model)?);
        let beyond = *self.rng.pick(&[0, model.surrenders().len() as u64 + 1, u64::MAX])?;
        let asked = entry.state == SurrenderState::Asked;
        Some(match self.rng.below(8) {
            0 => Asking::GiveHelp { helper: stranger, surrender },
            1 => Asking::DeclineHelp { party: stranger, surrender, reason },
            2 => Asking::GiveHelp { helper: party, surrender: beyond },
            3 if asked => Asking::GiveHelp { helper: entry.account, surrender },
            4 if asked => Asking::DeclineHelp { party, surrender, reason: self.bad_text(200) },
            5 if asked => Asking::DeclineSurrender { province, surrender, reason },
            _ if asked => Asking::ApproveSurrender { province, surrender },
            3..6 => Asking::GiveHelp { helper: party, surrender },
            _ => Asking::DeclineHelp { party, surrender, reason },
        })
    }
}
