//! Pagination. A result says where its next page starts in a value whose key begins with
//! `next_after`, `next_before` or `next_from`.

use std::ffi::OsString;

use serde_json::Value;

use super::record::Cell;
use super::shell;
use crate::language;
use crate::say;

/// The flag and value that select the next page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Next {
    flag: &'static str,
    from: String,
}

/// Returns the pagination flag for a cell, or `None` for an ordinary cell.
fn flag(cell: &Cell) -> Option<&'static str> {
    match &*cell.key {
        key if key.starts_with("next_after") => Some("--after"),
        key if key.starts_with("next_before") => Some("--before"),
        key if key.starts_with("next_from") => Some("--from"),
        _ => None,
    }
}

pub(super) fn is_about_pages(cell: &Cell) -> bool {
    flag(cell).is_some()
}

impl Next {
    /// Reads the start of the next page from a pagination cell. Returns `None` if there is no next
    /// page.
    pub fn of(cell: &Cell) -> Option<Self> {
        let from = match &cell.value {
            Value::String(from) if !from.is_empty() => from.clone(),
            Value::Number(from) if from.as_u64() != Some(0) => from.to_string(),
            _ => return None,
        };
        Some(Self { flag: flag(cell)?, from })
    }

    pub fn after(last: u64) -> Self {
        Self { flag: "--after", from: last.to_string() }
    }

    /// Returns the flag and value that select the next page. A script passes them instead of any
    /// previous value of that flag.
    pub fn argument(&self) -> String {
        format!("{} {}", self.flag, self.from)
    }

    /// Returns the line that shows the user the command for the next page.
    pub fn told(&self) -> String {
        let next = match self.command(std::env::args_os()) {
            Some(command) => say!("next: {command}"),
            None => say!("for the next page, repeat the command with {}", self.argument()),
        };
        language::say(&next).into_owned()
    }

    /// Returns the command line that the user entered, with the pagination flag set to the start of
    /// the next page.
    fn command(&self, typed: impl Iterator<Item = OsString>) -> Option<String> {
        let typed: Vec<String> = typed.map(OsString::into_string).collect::<Result<_, _>>().ok()?;
        let (mut words, mut is_value) = (Vec::new(), false);
        for word in &typed {
            let is_old = word.strip_prefix(self.flag).is_some_and(|rest| rest.starts_with('='));
            if !(is_value || is_old || word == self.flag) {
                words.push(word.as_str());
            }
            is_value = word == self.flag && !is_value;
        }
        words.extend([self.flag, &self.from]);
        shell::command(words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::Record;

    fn next(key: &'static str, value: impl Into<Value>) -> Option<Next> {
        Next::of(&Record::default().with(key, value).shown[0])
    }

    #[test]
    fn the_following_page_is_the_same_command_with_another_beginning() {
        let next = next("next_after_account_id", 200).expect("it goes on");
        let cases = [
            ("registryctl account list", "registryctl account list --after 200"),
            ("r --after 100 account list --wide", "r account list --wide --after 200"),
            (
                "r account list --after=100 --page-size 9",
                "r account list --page-size 9 --after 200",
            ),
        ];
        for (typed, expected) in cases {
            let typed = typed.split(' ').map(OsString::from);
            assert_eq!(next.command(typed).as_deref(), Some(expected));
        }
        let typed = ["r", "inclusive", "vouchers", "--platform", "a b"].map(OsString::from);
        let expected = "r inclusive vouchers --platform 'a b' --after 200";
        assert_eq!(next.command(typed.into_iter()).as_deref(), Some(expected));
    }

    #[test]
    fn a_list_that_ended_does_not_go_on() {
        assert_eq!(next("next_after", 0), None);
        assert_eq!(next("next_from_date", ""), None);
        let argument = next("next_from_date", "2021-12-16").map(|next| next.argument());
        assert_eq!(argument.as_deref(), Some("--from 2021-12-16"));
        let argument = next("next_before_date", "2021-12-16").map(|next| next.argument());
        assert_eq!(argument.as_deref(), Some("--before 2021-12-16"));
        assert_eq!(next("next_log_index", 7), None);
    }
}
