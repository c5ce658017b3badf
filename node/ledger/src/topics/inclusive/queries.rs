//! Queries of platforms, personal accounts and vouchers.

use super::{
    InclusiveAccountId, InclusiveAccountView, OwnerId, PlatformId, PlatformView, Voucher,
    VoucherStatus, messages,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::BankId;
use crate::ledger::Ledger;
use crate::store::EntryPage;

/// A filter for listing vouchers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VoucherFilter {
    /// If set, only this bank's vouchers match.
    pub bank: Option<BankId>,
    /// If set, only this platform's vouchers match.
    pub platform: Option<PlatformId>,
    /// If set, only vouchers with this status match.
    pub status: Option<VoucherStatus>,
}

impl Ledger {
    pub(crate) fn inclusive_books(&self) -> &super::state::Inclusive {
        &self.inclusive.books
    }

    /// Returns the personal account of a platform's user.
    ///
    /// # Errors
    /// Rejects with `UNKNOWN_INCLUSIVE_ACCOUNT` if the person has no account.
    pub fn known_inclusive_account(
        &self,
        platform: PlatformId,
        owner: OwnerId,
    ) -> Result<InclusiveAccountId, Rejection> {
        self.inclusive.books.account_of(platform, owner).ok_or_else(|| {
            let message = messages::unknown_account();
            Rejection::new(Reason::UnknownInclusiveAccount, "owner_id", message)
        })
    }

    /// Returns one person's account.
    #[must_use]
    pub fn inclusive_account(&self, id: InclusiveAccountId) -> Option<InclusiveAccountView> {
        let account = self.inclusive.books.account(id)?;
        let platform_name = self.inclusive.books.platform(account.platform)?.name.clone();
        Some(InclusiveAccountView {
            id,
            platform: account.platform,
            platform_name,
            owner: account.owner,
            balance: account.balance,
        })
    }

    /// Returns a page of personal accounts with numbers greater than `after`.
    #[must_use]
    pub fn inclusive_accounts_after(&self, after: u32, limit: usize) -> Vec<InclusiveAccountView> {
        let numbers = self.inclusive.books.accounts.numbers_after(after);
        numbers
            .take(limit)
            .filter_map(|number| self.inclusive_account(InclusiveAccountId(number)))
            .collect()
    }

    /// Returns all platforms, in the order in which they were admitted.
    #[must_use]
    pub fn platforms(&self) -> Vec<PlatformView> {
        let all = self.inclusive.books.platform_ids();
        all.filter_map(|id| self.inclusive.books.view(id)).collect()
    }

    /// Makes a page of up to `limit` matching vouchers with numbers greater than `after`. It does
    /// not read the disk.
    #[must_use]
    pub fn voucher_page(
        &self,
        filter: VoucherFilter,
        after: u32,
        limit: usize,
    ) -> EntryPage<Voucher> {
        self.inclusive.books.vouchers.page(self.inclusive.books.matching(filter, after).take(limit))
    }

    /// Makes a page like [`Ledger::voucher_page`], and reads it.
    ///
    /// # Panics
    /// Panics if an evicted voucher cannot be read back intact.
    #[must_use]
    pub fn vouchers_after(&self, filter: VoucherFilter, after: u32, limit: usize) -> Vec<Voucher> {
        self.voucher_page(filter, after, limit).read_or_panic()
    }
}
