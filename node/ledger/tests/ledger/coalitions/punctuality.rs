//! Property: a firm that surrendered in time is never late.
//!
//! One firm applies for every tonne by the last day that it was given, and often on that day. Its
//! province approves late or declines. Officers correct its emissions and return its excess. They
//! sometimes deliver its purchase of the deadline day after midnight.

use registry_ledger::{
    Command, ControlsCommand, DayState, EntryFilter, FreePosition, Obligation, ObligationStatus,
    Quantity, Surrender, SurrenderState,
};

use super::market::{DEADLINE_DAY, Market, OFFICERS, PUNCTUAL, YEAR};
use crate::compliance::{apply, approve, correct, decline};
use crate::controls::document;
use crate::fixture::*;

/// The days that a firm is given after an increase of its emissions or a declined application.
pub(super) const GRACE_DAYS: i64 = 5;

/// Tonnes that the firm has to apply for by a day of the run.
#[derive(Clone, Copy)]
pub(super) struct Duty {
    pub(super) tonnes: i64,
    pub(super) last_day: i64,
}

impl Market {
    fn obligation(&self) -> Obligation {
        self.world.ledger.obligation(PUNCTUAL, year(YEAR), None).unwrap()
    }

    fn applications(&self, state: SurrenderState) -> Vec<Surrender> {
        let filter = EntryFilter { account: Some(PUNCTUAL), province: None };
        let all = self.world.ledger.surrenders_after(filter, 0, usize::MAX);
        all.into_iter().filter(|it| it.state == state).collect()
    }

    pub(super) fn check_punctuality(&self) -> Result<(), String> {
        match self.world.ledger.obligation_status(&self.obligation(), self.date()) {
            ObligationStatus::Open | ObligationStatus::Met => Ok(()),
            late => Err(format!("the punctual firm is {late:?} on {}", self.date())),
        }
    }

    fn give_time_for(&mut self, tonnes: i64) {
        self.duties.push(Duty { tonnes, last_day: DEADLINE_DAY.max(self.day + GRACE_DAYS) });
    }

    pub(super) fn authorities_review_the_punctual_firm(&mut self) {
        for application in self.applications(SurrenderState::Pending) {
            if self.random.percent(20) {
                self.act("province/42", approve(hubei(), application.number));
            } else if self.random.percent(20)
                && self.act("province/42", decline(hubei(), application.number))
            {
                self.give_time_for(application.quantity.0);
            }
        }
        if self.random.percent(20) {
            let (line, change) = (self.obligation(), self.random.pick(&[-500, -1, 1, 500]));
            self.decide(correct(line.emissions, line.verified.0 + change));
            if change > 0 {
                self.give_time_for(change);
            }
        }
        let (approved, excess) = (self.applications(SurrenderState::Approved), self.obligation());
        if let Some(it) = self.random.one_of(&approved).filter(|_| excess.excess().0 > 0) {
            let (surrender, quantity) = (it.number, excess.excess().min(it.quantity));
            let command =
                ControlsCommand::ReturnExcess { surrender, quantity, document: document() };
            self.act_jointly(OFFICERS, Command::Controls(command));
        }
    }

    /// The firm has done its part once it has asked with enough allowances in its account.
    pub(super) fn the_punctual_firm_applies(&mut self) {
        let actor = format!("firm/{}-a", PUNCTUAL.0);
        // By the deadline, the firm must once have applied for everything.
        let is_urgent = self.day == DEADLINE_DAY && !self.has_applied_for_all;
        for duty in std::mem::take(&mut self.duties) {
            let holding = self.balances.of(PUNCTUAL).holding;
            let is_early = self.random.percent(15) && holding.registered.0 >= duty.tonnes;
            if self.day < duty.last_day && !is_early && !is_urgent {
                self.duties.push(duty);
                continue;
            }
            if holding.trading > Quantity(0) {
                let (instrument, from, quantity) = (cea(), FreePosition::Trading, holding.trading);
                self.act(
                    &actor,
                    Command::MoveHolding { account: PUNCTUAL, instrument, from, quantity },
                );
            }
            let pending = self.applications(SurrenderState::Pending);
            let missing = self.obligation().shortfall().0
                - pending.iter().map(|it| it.quantity.0).sum::<i64>();
            let is_accepted =
                self.act_for(PUNCTUAL, apply(PUNCTUAL, YEAR, cea(), duty.tonnes.min(missing)));
            if !is_accepted && self.world.ledger.last_day().unwrap().state == DayState::Closed {
                // The firm applies again once its purchase is delivered.
                self.duties.push(duty);
            }
        }
        self.has_applied_for_all |= self.duties.is_empty();
    }
}
