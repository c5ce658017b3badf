//! What bridge, firms and provinces say about offsets; the bridge says much of it twice.

use registry_ledger::{
    AccountId, Command, ComplianceCommand, Date, InstructionState, OffsetCommand, OffsetItem,
    ParameterName, Quantity, SurrenderState,
};

use super::calls::by_firm;
use super::compliance::{reductions_left, still_owed};
use super::parameters::{DATES, switch};
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::offsets::offset_of;

fn by_bridge(command: OffsetCommand) -> Asked {
    ("bridge/ccer".to_owned(), Command::Offset(command))
}

impl Workload {
    pub(super) fn offset_call(&mut self, model: &Model) -> Option<Asked> {
        if !model.is_on(ParameterName::CcerBridge) && self.rng.chance(60) {
            return Some((self.officer(), switch(ParameterName::CcerBridge, "on")));
        }
        let asked = match self.rng.below(20) {
            0 | 1 => self.item_again(model),
            2..9 => self.apply_with_offset(model),
            9..13 => self.decide_offset(model),
            13 => self.give_offset_back(model),
            14..19 => self.answer(model),
            _ => None,
        };
        asked.or_else(|| match self.rng.pick(model.emissions()) {
            Some(owes) if self.rng.chance(60) => self.new_item(model, owes.account),
            Some(_) => None,
            None => self.compliance_call(model),
        })
    }

    /// Now and then one that can never be used, or that is none.
    pub(super) fn new_item(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let mut item = OffsetItem {
            reference: format!("frozen {}", self.requests),
            account,
            uscc: model.accounts.get(account.0 as usize - 1)?.uscc.clone(),
            project: "P-1".to_owned(),
            project_name: format!("林 {}", self.text(190)),
            project_type: "forest".to_owned(),
            owner_uscc: self.uscc(),
            registered_on: Date::parse(DATES[self.rng.below(9).min(5) as usize])?,
            quantity: Quantity(self.rng.between(1, 2_000)),
        };
        match self.rng.below(24) {
            0 => item.uscc = self.uscc(),
            1 => item.account = self.some_account(model)?,
            2 => item.account = self.nobody(model)?,
            3..6 => item.owner_uscc.clone_from(&self.rng.pick(&model.accounts)?.uscc),
            6 => item.quantity = self.not_positive()?,
            7 => item.project_name = self.bad_text(200),
            _ => {}
        }
        Some(by_bridge(OffsetCommand::Receive(Box::new(item))))
    }

    fn item_again(&mut self, model: &Model) -> Option<Asked> {
        let mut item = self.rng.pick(&model.offsets.received)?.item.clone();
        item.quantity.0 += i64::from(self.rng.chance(30));
        Some(by_bridge(OffsetCommand::Receive(Box::new(item))))
    }

    pub(super) fn apply_with_offset(&mut self, model: &Model) -> Option<Asked> {
        let lines = model.obligations();
        let pairs =
            lines.iter().flat_map(|line| model.offsets_of(line.account).map(move |it| (line, it)));
        let pairs = pairs.map(|(line, it)| {
            (line, it.number, it.left.0.min(still_owed(line)).min(reductions_left(model, line)))
        });
        let possible: Vec<_> = pairs.filter(|(.., most)| *most > 0).collect();
        let (line, offset, most) = *self.rng.pick(&possible)?;
        let (account, year) = (line.account, line.year);
        let (offset, quantity) = (self.or_unknown(offset), self.up_to(most));
        Some(by_firm(
            account,
            Command::Offset(OffsetCommand::Surrender { account, year, offset, quantity }),
        ))
    }

    fn decide_offset(&mut self, model: &Model) -> Option<Asked> {
        let state =
            if self.rng.chance(90) { SurrenderState::Pending } else { SurrenderState::Confirming };
        let mut all = model.surrenders().iter();
        let waits = all.rfind(|entry| entry.state == state && offset_of(entry).is_some())?;
        let (province, surrender) = (waits.province, waits.number);
        let command = match self.rng.chance(80) {
            true => ComplianceCommand::ApproveSurrender { province, surrender },
            false => {
                ComplianceCommand::DeclineSurrender { province, surrender, reason: self.document() }
            }
        };
        Some((format!("province/{province}"), Command::Compliance(command)))
    }

    fn give_offset_back(&mut self, model: &Model) -> Option<Asked> {
        let it = self.rng.pick(&model.offsets.received)?;
        let account = self.or_stranger(model, it.item.account);
        let (offset, quantity) = (self.or_unknown(it.number), self.up_to(it.left.0));
        let release = OffsetCommand::Release { account, offset, quantity };
        model.has_account(account).then(|| by_firm(account, Command::Offset(release)))
    }

    fn answer(&mut self, model: &Model) -> Option<Asked> {
        let again = self.rng.chance(25);
        let all = model.offsets.instructions.iter();
        let known: Vec<_> =
            all.filter(|it| again != (it.state == InstructionState::Open)).collect();
        let instruction = self.rng.pick(&known)?.number;
        let (instruction, is_refused) = (self.or_unknown(instruction), self.rng.chance(25));
        Some(by_bridge(OffsetCommand::Answer { instruction, is_refused, answer: self.document() }))
    }
}
