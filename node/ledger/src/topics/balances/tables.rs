//! The state of the topic `balances`, and the records that store it.

use super::Balances;
use crate::base::collections::numbered::Numbered;
use crate::base::collections::shared::{Share as _, Shared};
use crate::base::types::AccountId;
use crate::claims::{ClaimCheck, Claimant};
use crate::store::{Marked, Opens, Recorded, tables};
use crate::topics::query::totals::PositionTotals;

tables! {
    pub(super) BalancesTables in balances;

    /// An account's holdings and cash.
    Balances(account: AccountId), by hand;

    + {
        /// The accounts' balances. They are stored separately from the holders, because every
        /// trade reads and writes them.
        accounts: Recorded<Numbered<Balances>>,
        /// Index of the accounts whose balances must be rewritten when the next day opens. It may
        /// contain duplicates.
        pending_in: Shared<Vec<AccountId>>,
        /// Index of the total holdings of all accounts, by instrument and position.
        totals: Shared<PositionTotals>,
    }
}

impl Claimant for BalancesTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

// A trade updates two entries in place, and each entry caches its hash.
impl Opens<Numbered<Balances>> for record::Balances {}

impl BalancesTables {
    /// Lets a fork that changes a few balances copy only their segments.
    pub(crate) fn share_segments(&mut self) {
        self.accounts.open(&Marked::NOTHING).share();
    }
}
