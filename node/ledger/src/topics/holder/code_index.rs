//! The index from a legal entity's credit code to its account.

use std::hash::{DefaultHasher, Hasher as _};

use hashbrown::HashTable;

use crate::base::collections::numbered::Numbered;
use crate::base::types::AccountId;
use crate::base::uscc;
use crate::topics::holder::account::Account;

type Code = [u8; uscc::LENGTH];

/// A hash table that finds an account's number by its credit code.
///
/// It stores only the numbers and reads the codes from the accounts, so an entry costs a few bytes.
/// The table is never iterated, so its order cannot make the ledger non-deterministic.
#[derive(Clone, Debug, Default)]
pub(crate) struct CodeIndex {
    numbers: HashTable<u32>,
}

impl CodeIndex {
    pub(crate) fn get(&self, code: &Code, accounts: &Numbered<Account>) -> Option<AccountId> {
        let is_it = |number: &u32| code_of(*number, accounts) == Some(code);
        self.numbers.find(hash(code), is_it).copied().map(AccountId)
    }

    /// Indexes an account that is already in `accounts`.
    pub(crate) fn insert(&mut self, id: AccountId, accounts: &Numbered<Account>) {
        let Some(code) = code_of(id.0, accounts) else { return };
        let rehash = |number: &u32| code_of(*number, accounts).map_or(0, hash);
        self.numbers.insert_unique(hash(code), id.0, rehash);
    }
}

fn code_of(number: u32, accounts: &Numbered<Account>) -> Option<&Code> {
    accounts.get(number).map(|account| &account.uscc)
}

/// Hashes a credit code without a random seed, so the result is the same on every node.
fn hash(code: &Code) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(code);
    hasher.finish()
}
