//! Searches for accounts by part of the holder's name, or by credit code.

use super::messages;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::AccountId;
use crate::base::uscc;
use crate::base::validation::text::{self, is_space, narrow};
use crate::ledger::Ledger;

/// A search text, normalized for comparison with account names. Case, spaces and full-width
/// characters are ignored, because users rarely type a name exactly as on the business licence.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SearchText(String);

/// One page of search results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FoundAccounts {
    /// The matching accounts, in order of number.
    pub accounts: Vec<AccountId>,
    /// The last account that was scanned, after which the next page starts. `None` if there are no
    /// more accounts.
    pub next_after: Option<u32>,
}

impl SearchText {
    /// Validates and normalizes a search text.
    ///
    /// # Errors
    /// Rejects the field `text` with `FIELD_MISSING`, `TOO_LONG` or `BAD_CHARACTER`.
    pub fn parse(typed: &str) -> Result<Self, Rejection> {
        const FIELD: &str = "text";
        text::check_line(typed, FIELD)?;
        Self::of(typed)
            .ok_or_else(|| Rejection::new(Reason::FieldMissing, FIELD, messages::text_blank()))
    }

    /// Normalizes a text without validating it. Returns `None` if the text is blank.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        let mut compared = String::new();
        normalize_into(text, &mut compared);
        (!compared.is_empty()).then_some(Self(compared))
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    /// Returns the text as a credit code, if it is a complete and valid code.
    fn code(&self) -> Option<[u8; uscc::LENGTH]> {
        uscc::check(&self.0.to_ascii_uppercase()).ok()
    }
}

/// Writes the normalized form of `text` into `compared`.
fn normalize_into(text: &str, compared: &mut String) {
    compared.clear();
    for letter in text.chars().filter(|letter| !is_space(*letter)).map(narrow) {
        match letter {
            // Fast path for Chinese characters, which make up most names. They have no case, and
            // `to_lowercase` is slow.
            '\u{3400}'..='\u{9fff}' => compared.push(letter),
            _ if letter.is_ascii() => compared.push(letter.to_ascii_lowercase()),
            _ => compared.extend(letter.to_lowercase()),
        }
    }
}

impl Ledger {
    /// Returns the account whose complete credit code equals the text.
    #[must_use]
    pub fn account_of_code(&self, text: &SearchText) -> Option<AccountId> {
        self.holder.by_uscc.get(&text.code()?, &self.holder.accounts)
    }

    /// Returns whether the text is the account's complete credit code or a part of its name.
    #[must_use]
    pub fn is_account_named(&self, account: AccountId, text: &SearchText) -> bool {
        self.account_of_code(text) == Some(account)
            || !self
                .accounts_named(text, account.0.saturating_sub(1), 1, 1, |_| true)
                .accounts
                .is_empty()
    }

    /// Returns up to `limit` accounts whose holder's name contains the text, starting after account
    /// number `after`. Accounts for which `is_shown` returns false are skipped.
    ///
    /// One call scans at most `look_at` accounts, so that the ledger is not locked for long.
    #[must_use]
    pub fn accounts_named(
        &self,
        text: &SearchText,
        after: u32,
        limit: usize,
        look_at: u32,
        is_shown: impl Fn(AccountId) -> bool,
    ) -> FoundAccounts {
        let (last, mut end) = (self.last_account(), after);
        let (mut found, mut name) = (FoundAccounts::default(), String::new());
        for id in self.account_ids_after(after).take(look_at as usize) {
            end = id.0;
            let Some(account) = self.account_at(id) else { break };
            normalize_into(&account.name, &mut name);
            if !name.contains(&text.0) || !is_shown(id) {
                continue;
            }
            found.accounts.push(id);
            if found.accounts.len() >= limit {
                found.next_after = (end < last).then_some(end);
                return found;
            }
        }
        found.next_after = (end < last && end > after).then_some(end);
        found
    }
}
