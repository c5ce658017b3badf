//! Accounts by what people know of a holder: a part of its name, or its credit code.

use crate::ledger::Ledger;
use crate::rejection::{Reason, Rejection};
use crate::text::{self, is_space, narrow};
use crate::types::AccountId;
use crate::uscc;

/// A text in the form in which names are compared: people type other widths, capitals and
/// spaces than a licence has.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SearchText(String);

/// Some accounts that were found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FoundAccounts {
    /// In order of number.
    pub accounts: Vec<AccountId>,
    /// The account up to which all were looked at; `None` when there are no more.
    pub next_after: Option<u32>,
}

impl SearchText {
    /// Reads what somebody typed.
    ///
    /// # Errors
    /// `FIELD_MISSING`, `TOO_LONG` or `BAD_CHARACTER` of the field `text`.
    pub fn parse(typed: &str) -> Result<Self, Rejection> {
        const FIELD: &str = "text";
        text::check_line(typed, FIELD)?;
        Self::of(typed).ok_or_else(|| Rejection::new(Reason::FieldMissing, FIELD, "text is blank"))
    }

    /// Any text that is not blank.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        let mut compared = String::new();
        compare_as(text, &mut compared);
        (!compared.is_empty()).then_some(Self(compared))
    }

    /// The credit code that it is, if it is a whole one.
    fn code(&self) -> Option<[u8; uscc::LENGTH]> {
        uscc::check(&self.0.to_ascii_uppercase()).ok()
    }
}

/// Puts a text into a buffer in the form in which it is compared.
fn compare_as(text: &str, compared: &mut String) {
    compared.clear();
    for letter in text.chars().filter(|letter| !is_space(*letter)).map(narrow) {
        match letter {
            // Most names: Chinese has no small letters, and the tables are slow.
            '\u{3400}'..='\u{9fff}' => compared.push(letter),
            _ if letter.is_ascii() => compared.push(letter.to_ascii_lowercase()),
            _ => compared.extend(letter.to_lowercase()),
        }
    }
}

impl Ledger {
    /// The account of a holder whose whole credit code the text is.
    #[must_use]
    pub fn account_of_code(&self, text: &SearchText) -> Option<AccountId> {
        self.by_uscc.get(&text.code()?, &self.accounts)
    }

    /// Accounts with the text in their holder's name, behind account `after`: `limit` at
    /// most, and among `look_at` accounts only, so that a look at the ledger stays short.
    /// What the caller is not to see is passed over.
    #[must_use]
    pub fn accounts_named(
        &self,
        text: &SearchText,
        after: u32,
        limit: usize,
        look_at: u32,
        is_shown: impl Fn(AccountId) -> bool,
    ) -> FoundAccounts {
        let last = self.account_count();
        let end = after.saturating_add(look_at).min(last);
        let (mut found, mut name) = (FoundAccounts::default(), String::new());
        for number in after.saturating_add(1)..=end {
            let id = AccountId(number);
            let Some(account) = self.account_at(id) else { break };
            compare_as(&account.name, &mut name);
            if !name.contains(&text.0) || !is_shown(id) {
                continue;
            }
            found.accounts.push(id);
            if found.accounts.len() >= limit {
                found.next_after = (number < last).then_some(number);
                return found;
            }
        }
        found.next_after = (end < last && end > after).then_some(end);
        found
    }
}
