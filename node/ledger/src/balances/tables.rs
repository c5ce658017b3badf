//! The state of the topic `balances`, and the records that store it.

use super::Balances;
use crate::claims::{ClaimCheck, Claimant};
use crate::collections::segmented::Segmented;
use crate::query::totals::PositionTotals;
use crate::records::{Opens, Recorded, tables};
use crate::types::AccountId;

tables! {
    BalancesTables in balances;

    /// An account's holdings and cash.
    Balances(account: AccountId), by hand;

    + {
        /// The accounts' balances, indexed like `accounts`. They are stored separately, because every
        /// trade reads and writes them.
        accounts: Recorded<Segmented<Balances>>,
        /// Index of the accounts whose balances must be rewritten when the next day opens. It may
        /// contain duplicates.
        pending_in: Vec<AccountId>,
        /// Index of the total holdings of all accounts, by instrument and position.
        totals: PositionTotals,
    }
}

impl Claimant for BalancesTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

// A trade updates two entries in place, and each entry caches its hash.
impl Opens<Segmented<Balances>> for record::Balances {}
