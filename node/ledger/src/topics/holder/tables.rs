//! The state of the topic `holder`, and the records that store it.

use std::collections::{BTreeMap, BTreeSet};

use super::account::Account;
use super::code_index::CodeIndex;
use super::{Holders, Reorganisation};
use crate::base::collections::numbered::Numbered;
use crate::base::collections::shared::Shared;
use crate::base::types::{AccountId, BankId, Date};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::store::by_account_and_bank::ByAccountAndBank;
use crate::store::{Opens, Recorded, tables};

tables! {
    pub(super) HolderTables in holder;

    /// An account holder's credit code, name and kind.
    Account(account: AccountId), by hand;
    /// An account's restrictions, daily limits and closure. An open account without restrictions or
    /// limits has no record.
    Holder(account: AccountId) in holders: Holders;
    Reorganisation(number: u64) in reorganisations: BTreeMap<u64, Reorganisation>;
    /// The last day on which a firm lets a bank see its emissions. The record is removed when the
    /// firm withdraws that consent.
    Consent(account: AccountId, bank: BankId) in consents: ByAccountAndBank<Date>;

    + {
        accounts: Recorded<Numbered<Account>>,
        /// Index from a legal entity's credit code to its account.
        by_uscc: Shared<CodeIndex>,
        /// Index of the accounts of provincial authorities. The seller of every trade is looked up in
        /// it, because a province may sell only by auction.
        provincial_accounts: Shared<BTreeSet<AccountId>>,
    }
}

impl Claimant for HolderTables {
    const CLAIMS: &[ClaimCheck] =
        &[(Claim::Restriction, |ledger, account| !ledger.restrictions(account).is_empty())];
}

impl Opens<Numbered<Account>> for record::Account {}
