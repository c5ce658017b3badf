//! How an account stands with yearly compliance, for those who would end or divide it.

use super::Compliance;
use super::surrender::Stage;
use crate::books::Books;
use crate::code::HolderKind;

impl Compliance {
    /// What is only applied for meets none.
    pub(crate) fn has_unmet_obligation(&self, account: u64) -> bool {
        let mut of_account = self.owed.iter().filter(|((_, of), _)| *of == account);
        of_account.any(|(_, owed)| owed.surrendered.iter().sum::<i128>() < owed.tonnes.into())
    }

    /// One of its own, or one that it helps with or is asked to.
    pub(crate) fn has_surrender_waiting(&self, account: u64) -> bool {
        let mut waiting = self.surrenders.iter().filter(|one| one.stage != Stage::Decided);
        waiting.any(|one| one.account == account || one.helper == Some(account))
    }

    /// The kind of a loaded account is known only once it has acted as a province's.
    pub(crate) fn is_provinces_own(&self, account: u64, books: &Books) -> bool {
        self.provinces.contains_key(&account)
            && (books.kind(account) == Some(HolderKind::Province)
                || self.allocators.contains(&account))
    }
}
