//! Parses an account argument: an account number, or the holder's credit code or name.

use std::error::Error;
use std::fmt;
use std::str::FromStr;

use anyhow::{Result, bail};
use registry_client::proto::{Account, FindAccountsRequest};
use registry_client::{ClientError, Holder, RejectedError};
use registry_market_files::sample::uscc::{self, UsccError};
use registry_presentation::say;
use registry_support::errors::{Malformed, Usage};
use registry_support::text::narrow;

use crate::global::Global;

/// The length of a credit code. No account number is this long.
const CODE_LENGTH: usize = 18;

/// The brackets that occur in names. Each opening bracket is followed by its closing bracket.
const BRACKETS: [char; 14] =
    ['(', ')', '（', '）', '[', ']', '［', '］', '【', '】', '〔', '〕', '﹙', '﹚'];

/// An account, as given on the command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AccountArg {
    Number(u64),
    /// A complete unified social credit code, in upper case.
    Code(String),
    /// The holder's full name. It must match only one account.
    Name(String),
}

impl Default for AccountArg {
    /// Returns account 0, which means "no account" for an optional argument.
    fn default() -> Self {
        Self::Number(0)
    }
}

impl FromStr for AccountArg {
    type Err = Box<dyn Error + Send + Sync>;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let typed: String =
            text.chars().map(narrow).filter(|letter| !letter.is_whitespace()).collect();
        let typed = typed.to_ascii_uppercase();
        if is_name(text) && uscc::validate(&typed).is_err() {
            return Ok(Self::Name(text.trim().to_owned()));
        }
        if typed.chars().count() != CODE_LENGTH {
            let number = typed.parse().map(Self::Number);
            return number.map_err(|_| {
                let refused = say!(
                    "{text} is neither an account number nor an 18-character credit code; use \
                     `account find` to search by name"
                );
                refused.into()
            });
        }
        match uscc::validate(&typed) {
            Ok(()) => Ok(Self::Code(typed)),
            Err(error) => {
                let reason = match error {
                    UsccError::Check { .. } => "CHECK_CHARACTER",
                    _ => "BAD_CHARACTER",
                };
                Err(Malformed { reason, text: error.to_string() }.into())
            }
        }
    }
}

/// Returns whether the text is Chinese or has several words, so that it cannot be a mistyped number
/// or credit code.
fn is_name(text: &str) -> bool {
    let is_foreign = |letter: char| letter.is_alphabetic() && !narrow(letter).is_ascii();
    let first_word = text.trim().split_once(char::is_whitespace).map(|(word, _)| word);
    text.contains(is_foreign)
        || first_word.is_some_and(|word| word.chars().all(char::is_alphabetic))
}

impl fmt::Display for AccountArg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Code(text) | Self::Name(text) => f.write_str(text),
        }
    }
}

impl AccountArg {
    /// Returns the account number. A credit code or a name is looked up in the registry.
    pub async fn number(&self, global: &Global) -> Result<u64> {
        match self {
            Self::Number(number) => Ok(*number),
            Self::Code(code) => Ok(of_code(global, code).await?.account_id),
            Self::Name(name) => Box::pin(of_name(global, name)).await,
        }
    }
}

/// Returns the account number in the TLS certificate of a firm or a clearing house. For example, it
/// is 17 both for `firm/17` and for that firm's representative `firm/17-a`.
pub fn own_account(holder: &Holder) -> Option<u64> {
    let has_one = matches!(holder.role.as_str(), "firm" | "clearing");
    let number = holder.name.split('-').next().filter(|_| has_one)?;
    number.parse().ok()
}

async fn of_code(global: &Global, code: &str) -> Result<Account> {
    // Always use a linearizable read. Credit codes can change, and a stale result could send a
    // write to the account that had this code before.
    let request = FindAccountsRequest { text: code.to_owned(), ..Default::default() };
    let reply = global.reads()?.find_accounts(request).await?;
    let found = reply.accounts.into_iter().find(|account| account.uscc == code);
    Ok(found.ok_or_else(|| unknown(code))?)
}

/// Returns the only account with this name. Searches all accounts, because two holders can have the
/// same name.
async fn of_name(global: &Global, name: &str) -> Result<u64> {
    let mut found = namesakes(global, name, name).await?;
    // A node's search treats ( and （ alike, but not 【 or 〔. Search for a part without brackets.
    let part = name.split(BRACKETS).map(str::trim).max_by_key(|part| part.len()).unwrap_or(name);
    if found.is_empty() && part != name && !part.is_empty() {
        found = namesakes(global, part, name).await?;
    }
    only_account(&found, name)
}

/// Searches for `text`, and returns the accounts whose name is a spelling of `name`.
async fn namesakes(global: &Global, text: &str, name: &str) -> Result<Vec<Account>> {
    let (reads, name) = (global.reads()?, comparable(name));
    let (mut found, mut after_account_id) = (Vec::new(), 0);
    loop {
        let (text, page_size) = (text.to_owned(), 1_000);
        let request =
            FindAccountsRequest { text, after_account_id, page_size, ..Default::default() };
        let reply = reads.find_accounts(request).await?;
        found.extend(reply.accounts.into_iter().filter(|of| comparable(&of.name) == name));
        after_account_id = reply.next_after_account_id;
        if after_account_id == 0 {
            return Ok(found);
        }
    }
}

/// Normalizes a name, so that the style of its brackets, character width, case and spaces do not
/// matter.
pub fn comparable(name: &str) -> String {
    let letters = name.chars().filter(|letter| !letter.is_whitespace());
    let plain = letters.map(|letter| match BRACKETS.iter().position(|it| *it == letter) {
        Some(index) => BRACKETS[index % 2],
        None => narrow(letter),
    });
    plain.flat_map(char::to_lowercase).collect()
}

/// Selects the account that `name` means. An exact spelling takes precedence over other spellings.
fn only_account(namesakes: &[Account], name: &str) -> Result<u64> {
    let has_exact = namesakes.iter().any(|of| of.name == name);
    let mut numbers =
        namesakes.iter().filter(|of| !has_exact || of.name == name).map(|of| of.account_id);
    match (numbers.next(), numbers.next()) {
        (Some(only), None) => Ok(only),
        (None, _) => bail!(Usage(say!(
            "no account that you may see has the exact name {name}: use `account find` to search \
             by part of the name"
        ))),
        (Some(one), Some(other)) => bail!(Usage(say!(
            "accounts {one} and {other} both have the name {name}: give the account number instead"
        ))),
    }
}

/// Builds the rejection that a node returns for an unknown account.
fn unknown(code: &str) -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: "UNKNOWN_ACCOUNT".to_owned(),
        field: "account_id".to_owned(),
        message: say!("no account that you may see has the credit code {code}"),
        code: tonic::Code::NotFound,
        metadata: Default::default(),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_credit_code_stands_for_a_number_in_any_width_and_case() {
        let code = AccountArg::Code("9144030071526726XG".to_owned());
        let read = |text: &str| text.parse::<AccountArg>().expect(text);
        for text in ["9144030071526726XG", "9144030071526726xg", " ９１４４0300 71526726ＸＧ "]
        {
            assert_eq!(read(text), code, "{text}");
        }
        assert_eq!(read("17"), AccountArg::Number(17));
        assert_eq!(read("１７"), AccountArg::Number(17));
        // A credit code that consists only of digits must not be mistaken for an account number.
        let digits = "914403001922038216";
        assert_eq!(read(digits), AccountArg::Code(digits.to_owned()));
    }

    #[test]
    fn a_name_is_chinese_or_has_several_words() {
        for name in ["武汉示例电力", "Example Power No. 1", "Example Power Wuhan1"] {
            let read = format!(" {name} ").parse::<AccountArg>().expect(name);
            assert_eq!(read, AccountArg::Name(name.to_owned()));
        }
    }

    #[test]
    fn a_name_matches_in_any_style_of_brackets_unless_that_is_ambiguous() {
        let wide = "示例（武汉）发电";
        for typed in ["示例(武汉)发电", "示例 (武汉） 发电", "示例【武汉】发电", "示例〔武汉〕发电"]
        {
            assert_eq!(comparable(typed), comparable(wide), "{typed}");
        }
        assert_ne!(comparable("示例武汉发电"), comparable(wide));
        let both = [(1, wide), (2, "示例(武汉)发电")].map(|(account_id, name)| Account {
            account_id,
            name: name.to_owned(),
            ..Default::default()
        });
        assert_eq!(only_account(&both[..1], "示例(武汉)发电").expect("the only one"), 1);
        assert_eq!(only_account(&both, "示例(武汉)发电").expect("the exact one"), 2);
        let refused = only_account(&both, "示例[武汉]发电").expect_err("ambiguous");
        assert!(refused.to_string().starts_with("accounts 1 and 2"), "{refused}");
    }

    #[test]
    fn what_is_neither_is_refused_with_a_remedy() {
        let refused = |text: &str| text.parse::<AccountArg>().expect_err(text).to_string();
        assert!(refused("one").contains("`account find`"));
        assert!(refused("-5").contains("`account find`"));
        assert!(refused("914403001922038217").contains("check character"));
    }
}
