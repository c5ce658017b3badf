//! Property: the coalition's value at the close grows at the expense of others or of the reserve by
//! at most the cover limit and the price band.
//!
//! The band is checked for each step, so that the tolerance of large fair trades cannot hide a
//! small theft. A coalition's value does not subtract its debts, because it may never repay them.

use registry_ledger::{AccountId, Command, ControlsCommand, PledgeCommand};

use super::Coalition;
use super::market::{BORROWER, EMISSIONS, FIRST, RESERVE, SECOND};
use super::step::{Snapshot, Step, accounts};

/// The most that the reserve may lend one account: 10,000,000 yuan.
const COVER_LIMIT_FEN: i64 = 1_000_000_000;
/// How far from a close a price may be.
const BAND_PERCENT: i64 = 30;

pub(super) struct Values {
    lowest_close: i64,
    highest_close: i64,
    /// What the reserve has given and not received back.
    money_lent: i64,
    tonnes_lent: i64,
    /// The allowances that left or entered the reserve's account.
    tonnes_moved: i64,
    /// What the borrower's contract lets the bank take by now.
    pub(super) due_from_borrower: i64,
}

/// Money and allowances, less the allowances to surrender. The coalition's firms owe allowances for
/// their real emissions even before anybody has recorded them.
fn worth(all: &Snapshot, account: AccountId, close: i64) -> i64 {
    let it = all.of(account);
    let has_emitted = [FIRST, SECOND].contains(&account) && !it.is_closed;
    let owed = it.to_surrender.unwrap_or(if has_emitted { EMISSIONS } else { 0 });
    it.money() + (it.tonnes() - owed) * close
}

impl Values {
    pub(super) fn new(start: &Snapshot) -> Self {
        let (lowest_close, highest_close) = (start.close, start.close);
        Self {
            lowest_close,
            highest_close,
            money_lent: 0,
            tonnes_lent: 0,
            tonnes_moved: 0,
            due_from_borrower: 0,
        }
    }

    /// Counts the loans that the reversal of a trade has repaid, and the claim that it has revived.
    pub(super) fn count_reversal(&mut self, step: &Step) {
        self.money_lent -= step.after.reserve - step.before.reserve;
        self.tonnes_lent -= step.tonnes_gained(RESERVE);
        if step.tonnes_gained(BORROWER) > 0 {
            self.due_from_borrower += step.before.recovered - step.after.recovered;
        }
    }

    /// `inflow` is the money that banks confirmed in this step.
    pub(super) fn check(
        &mut self,
        coalition: Coalition,
        step: &Step,
        inflow: i64,
    ) -> Result<(), String> {
        let Step { before, after, .. } = *step;
        let close = after.close;
        self.lowest_close = self.lowest_close.min(close);
        self.highest_close = self.highest_close.max(close);
        // A price may have been agreed at an earlier close. One fen is for the rounding of a limit.
        let highest = self.highest_close * (100 + BAND_PERCENT) / 100 + 1;
        let lowest = self.lowest_close * (100 - BAND_PERCENT) / 100;
        let band = (highest - close).max(close - lowest);
        let gain = |account| worth(after, account, close) - worth(before, account, close);

        let members = coalition.accounts();
        let mut permitted = inflow.max(0);
        for other in accounts().filter(|it| !members.contains(it) && *it != RESERVE) {
            let mut most = band * step.tonnes_gained(other).abs();
            if let Command::Pledge(PledgeCommand::Sell { trade, .. }) = step.command
                && [other, trade.seller] == [BORROWER; 2]
            {
                let repaid = (after.recovered - before.recovered).min(self.due_from_borrower);
                self.due_from_borrower -= repaid;
                most += repaid;
            }
            if -gain(other) > most {
                return Err(format!("{other:?} lost {} fen; {most} are permitted", -gain(other)));
            }
            permitted += most;
        }
        if after.suspense < before.suspense {
            return Err(format!("unknown payers lost {} fen", before.suspense - after.suspense));
        }

        let (money, tonnes) = (before.reserve - after.reserve, -step.tonnes_gained(RESERVE));
        let delivered: i64 = accounts().map(|it| step.tonnes_gained(it).max(0)).sum();
        if money > highest * delivered {
            return Err(format!("the reserve paid {money} fen for {delivered} t"));
        }
        // Locked proceeds that the reserve takes at the close repay tonnes.
        let paid_off = match *step.command {
            Command::Controls(ControlsCommand::TakeLockedProceeds { account, .. }) => {
                before.of(account).tonnes_owed_to_reserve - after.of(account).tonnes_owed_to_reserve
            }
            _ => 0,
        };
        self.money_lent += money + paid_off * close;
        self.tonnes_lent += tonnes - paid_off;
        let lent = self.money_lent + self.tonnes_lent * close;
        // Allowances that the reserve lent or took as security were valued at another close. That
        // difference is tolerated, but never beyond the band.
        self.tonnes_moved += tonnes.abs();
        let limit = COVER_LIMIT_FEN * i64::try_from(members.len()).unwrap();
        let revaluation = self.tonnes_moved * (self.highest_close - self.lowest_close);
        if lent > limit + revaluation.min(limit * BAND_PERCENT / 100) {
            return Err(format!("the reserve has lost {lent} fen; the limit is {limit}"));
        }

        permitted += money + tonnes * close;
        let gained = members.iter().copied().map(gain).sum::<i64>() + after.proceeds;
        match gained - before.proceeds {
            gained if gained <= permitted.max(0) => Ok(()),
            gained => Err(format!("the coalition gained {gained} fen; {permitted} are permitted")),
        }
    }
}
