//! Queries on an account's compliance status, used for closures, reorganisations and carry-overs.

use super::Compliance;
use super::surrender::Stage;
use crate::books::Books;
use crate::journal::code::HolderKind;
use crate::journal::event::{Event, EventKind};
use crate::parameters::Parameters;

impl Compliance {
    /// Returns whether the account has an unmet obligation in any year. Pending applications do not
    /// count.
    pub(crate) fn has_unmet_obligation(&self, account: u64) -> bool {
        let mut of_account = self.owed.iter().filter(|((_, of), _)| *of == account);
        of_account.any(|(_, owed)| owed.surrendered.iter().sum::<i128>() < owed.tonnes.into())
    }

    /// Returns a firm's verified emissions for a year and the tonnes that it has surrendered.
    pub(crate) fn verified_and_surrendered(&self, account: u64, year: u64) -> Option<(i64, i128)> {
        self.owed.get(&(year, account)).map(|owed| (owed.tonnes, owed.surrendered.iter().sum()))
    }

    pub(crate) fn has_cancellation(&self, number: u64) -> bool {
        (1..=self.cancellations).contains(&number)
    }

    pub(crate) fn has_surrender(&self, number: u64) -> bool {
        self.surrenders.find(number).is_some()
    }

    /// Returns whether the account is the firm or the helper of an undecided surrender.
    pub(crate) fn has_surrender_waiting(&self, account: u64) -> bool {
        let mut waiting = self.surrenders.iter().filter(|one| one.stage != Stage::Decided);
        waiting.any(|one| one.account == account || one.helper == Some(account))
    }

    /// Records the day on which a surrender is applied for, and whether it is declined.
    pub(super) fn note_timing(&mut self, event: &Event, today: i64) {
        match event.what {
            EventKind::SurrenderApplied { surrender, .. }
            | EventKind::HelpGiven { surrender, .. }
            | EventKind::SurrenderEntrusted { surrender, .. } => {
                self.applied_on.insert(surrender, today);
            }
            EventKind::SurrenderDeclined { surrender, .. }
            | EventKind::HelpDeclined { surrender, .. } => {
                self.declined.insert(surrender);
            }
            _ => {}
        }
    }

    /// Returns whether the firm missed a year's surrender deadline: by that day, it had applied to
    /// surrender less than its verified emissions.
    pub(super) fn has_missed(
        &self,
        account: u64,
        year: u64,
        parameters: &Parameters,
        today: i64,
    ) -> bool {
        let deadline = parameters.surrender_deadline(year, today).filter(|last| *last < today);
        let Some((owed, deadline)) = self.owed.get(&(year, account)).zip(deadline) else {
            return false;
        };
        let in_time = self.surrenders.with_numbers().filter(|(number, one)| {
            (one.account, one.year) == (account, year)
                && one.stage != Stage::Asked
                && !self.declined.contains(number)
                && self.applied_on.get(number).is_none_or(|day| *day <= deadline)
        });
        in_time.map(|(_, one)| i128::from(one.tonnes)).sum::<i128>() < owed.tonnes.into()
    }

    /// Returns whether the account is a province's own. For an imported account, this is known only
    /// after it has acted as one.
    pub(crate) fn is_provincial_account(&self, account: u64, books: &Books) -> bool {
        self.provinces.contains_key(&account)
            && (books.kind(account) == Some(HolderKind::Province)
                || self.allocators.contains(&account))
    }
}
