//! The credit code and the name that an account had at an earlier event.

use super::days::every;
use super::{End, Source};
use crate::base::types::AccountId;
use crate::journal::{EventKind, Subject};
use crate::topics::holder::HolderEvent;

/// Returns an account's credit code and name after `event`, if either has changed since.
///
/// # Errors
/// Fails if the history cannot be read.
pub fn former_code_and_name<S: Source>(
    source: &S,
    end: End,
    account: AccountId,
    event: u64,
) -> Result<Option<(String, String)>, S::Error> {
    for number in every(source, Subject::Account(account), event, end.event)? {
        if let EventKind::Holder(HolderEvent::AccountChanged { former_uscc, former_name, .. }) =
            source.event(number)?.what
        {
            return Ok(Some((former_uscc, former_name)));
        }
    }
    Ok(None)
}
