//! A market's focus: one subject that gets a large share of its commands. The last steps of a long
//! procedure, such as the sale of collateral after a default, would otherwise hardly ever occur.

use registry_ledger::{
    AccountId, AccountKind, Command, ComplianceCommand, DailyTotals, Fen, PledgeState, Quantity,
    RepoCommand, TradeKind,
};

use super::calls::by_firm;
use super::restrictions::trade_in;
use super::{Asked, Topic, Workload};
use crate::model::Model;
use crate::model::pledges::Contract;
use crate::model::positions::{Position, fits};

/// The seeds take turns with these subjects.
pub(super) const FOCUSES: [Topic; 11] = [
    Workload::focus_on_pledges,
    Workload::focus_on_faults,
    Workload::focus_on_insurers,
    Workload::focus_on_carry_overs,
    Workload::focus_on_closures,
    Workload::focus_on_pledges,
    Workload::focus_on_platforms,
    Workload::focus_on_insurers,
    Workload::focus_on_repos,
    Workload::focus_on_files,
    Workload::side_business_call,
];

impl Workload {
    pub(super) fn focus_call(&mut self, model: &Model) -> Option<Asked> {
        let focus = self.focus?;
        match self.rng.below(100) {
            0..30 => focus(self, model),
            30 | 31 => self.generous_limits(model),
            _ => None,
        }
    }

    /// Lets one representative act for an account, which needs two representatives without limits.
    fn generous_limits(&mut self, model: &Model) -> Option<Asked> {
        let account = self.some_account(model).filter(|it| model.own_limits(*it).is_none())?;
        let limits = DailyTotals { quantity: Quantity(i64::MAX), amount: Fen(i64::MAX) };
        Some(self.set_limits(model, account, Some(limits)))
    }

    fn focus_on_pledges(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(20) {
            0..3 => self.pledge_fault(model),
            3 => self.claim_call(model),
            4 => self.contest_trade(model),
            5 => self.cheap_enforcement(model),
            6 if self.rng.chance(30) => self.recall_during_offer(model),
            7 => self.sale_of_pledged_allowances(model),
            8..11 => {
                let contract = self.some_of_kind(model, |it| it.recognised() && it.claim > 0)?;
                let (actor, step) = self.next_step(model, &contract)?;
                Some((actor, Command::Pledge(step)))
            }
            _ => self.pledge_call(model),
        }
    }

    /// A pledgor sells one tonne more than it has in `trading`.
    fn sale_of_pledged_allowances(&mut self, model: &Model) -> Option<Asked> {
        let Contract { pledgor, instrument, .. } =
            self.some_of_kind(model, |it| it.state == PledgeState::Active)?;
        let (actor, mut command) = self.one_trade(model)?;
        let trade = trade_in(&mut command).filter(|it| {
            (it.instrument, it.kind) == (instrument, TradeKind::Listed) && it.buyer != pledgor
        })?;
        let free = fits(model.positions.goods(pledgor, instrument, Position::Trading));
        (trade.seller, trade.quantity) = (pledgor, Quantity(free + 1));
        Some((actor, command))
    }

    fn focus_on_insurers(&mut self, model: &Model) -> Option<Asked> {
        if self.rng.chance(15) { self.contest_trade(model) } else { self.insurer_call(model) }
    }

    fn focus_on_faults(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(20) {
            0 => {
                let (date, account) = (self.some_date(model)?, self.some_account(model)?);
                Some(by_firm(
                    account,
                    Command::RaiseObjection { date, account, text: self.letter() },
                ))
            }
            1..4 => self.previous_close(model),
            _ => self.fault(model),
        }
    }

    fn focus_on_carry_overs(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(10) {
            0..3 => self.compliance_call(model),
            3 => Some((self.officer(), Command::Compliance(self.carry_over(model, 1)?))),
            _ => self.carry_over_call(model),
        }
    }

    fn focus_on_closures(&mut self, model: &Model) -> Option<Asked> {
        let mut accounts = (1..=model.last_account().0).map(AccountId);
        let idle = accounts.find(|id| !model.is_closed(*id) && model.obstacle(*id).is_none());
        let Some(account) = idle else {
            let is_due = model.accounts.len() < 60 && self.rng.chance(30);
            return is_due.then(|| (self.officer(), self.open_account()));
        };
        let mut calls = match self.rng.below(10) {
            0 => self.repo_offer_by(model, account)?,
            1 | 2 => self.help_request_by(model, account)?,
            3 => return self.offset_call(model),
            _ => return self.close_idle(model, account),
        };
        calls.push(self.close(model, account));
        self.in_a_row(calls)
    }

    fn repo_offer_by(&mut self, model: &Model, seller: AccountId) -> Option<Vec<Asked>> {
        let (_, mut command) = self.repo_call(model)?;
        let Command::Repo(RepoCommand::Propose { terms, .. }) = &mut command else { return None };
        terms.seller = seller;
        Some(vec![by_firm(seller, command)])
    }

    /// Gives a new firm the obligation of another firm, and lets it ask for help.
    fn help_request_by(&mut self, model: &Model, account: AccountId) -> Option<Vec<Asked>> {
        model.kind_of(account).filter(|kind| *kind == AccountKind::Emitter)?;
        let ComplianceCommand::AskHelp { helper, year, instrument, quantity, .. } =
            self.ask_help(model)?
        else {
            return None;
        };
        let (province, document) = (self.some_province()?, self.document());
        let (verified, report_sha256) = (quantity, self.hash());
        let commands = [
            ComplianceCommand::AssignProvince { account, province, document },
            ComplianceCommand::RecordEmissions { by: None, account, year, verified, report_sha256 },
            ComplianceCommand::AskHelp { account, helper, year, instrument, quantity },
        ];
        Some(commands.map(|it| (self.officer(), Command::Compliance(it))).to_vec())
    }

    fn focus_on_platforms(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(10) {
            0 => Some((self.officer(), self.quota())),
            1..4 => Some((self.officer(), self.inclusive_fault(model)?)),
            _ => self.inclusive_call(model),
        }
    }

    fn focus_on_repos(&mut self, model: &Model) -> Option<Asked> {
        if self.rng.chance(20) { self.parameter_or_help_call(model) } else { self.repo_call(model) }
    }

    fn focus_on_files(&mut self, model: &Model) -> Option<Asked> {
        if self.rng.chance(20) { self.undertaking_call(model) } else { self.file_call(model) }
    }
}
