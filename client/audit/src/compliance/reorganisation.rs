//! Audits mergers, divisions and successions. Each must be entered in the public register.
//!
//! The entry names the approving province, and the account that becomes liable for the transferring
//! firm's unmet obligations.

use super::{Compliance, next};
use crate::books::Books;
use crate::cluster::ACCOUNT_LIFECYCLE;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::TransferCause;
use crate::journal::event::{Event, EventKind};

/// Returns the publication that must follow a transfer. The form of the transfer's postings has
/// already been checked.
pub(crate) fn publication_of(event: &Event, rules_version: u32) -> Option<Awaited> {
    match (&event.what, &event.postings[..]) {
        (EventKind::Transferred { cause, .. }, [gives, takes, ..])
            if is_published(*cause, rules_version) =>
        {
            let (giver, receiver) = (gives.account()?, takes.account()?);
            Some(Awaited::Publication { cause: *cause, giver, receiver })
        }
        _ => None,
    }
}

pub(crate) fn is_published(cause: TransferCause, rules_version: u32) -> bool {
    rules_version >= ACCOUNT_LIFECYCLE && cause != TransferCause::Court
}

impl Compliance {
    /// Checks the entry of a merger, division or succession in the public register. The entry must
    /// directly follow the transfer, which `awaited` describes.
    pub(crate) fn publish(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
        reviews_successions: bool,
    ) -> CheckResult {
        let EventKind::Reorganised { reorganisation, giver, receiver, province, liable } =
            event.what
        else {
            return Ok(());
        };
        let Some(Awaited::Publication { cause, .. }) = awaited else {
            return Err(Violation::new(
                "publication of a reorganisation",
                "a transfer directly before this event",
                "no such event",
            ));
        };
        next("reorganisation", &mut self.reorganisations, reorganisation)?;

        let leaves_province = self.provinces.get(&giver) != self.provinces.get(&receiver);
        let is_reviewed = matches!(cause, TransferCause::Merger | TransferCause::Division)
            || (reviews_successions && leaves_province);
        let is_firm = !self.is_provincial_account(giver, books);
        let decides = self.provinces.get(&giver).copied().filter(|_| is_reviewed && is_firm);
        if decides.is_some() && province.is_none() && books.kind(giver).is_none() {
            // The event names no approving province, which is valid only if the transferring
            // account is a province's own. This account was imported, so its kind is checked later
            // against the node.
            self.allocators.insert(giver);
        } else {
            same(
                label!("province of account {giver} in the {cause}"),
                or_none(decides),
                or_none(province),
            )?;
        }

        let is_answered_for = match liable {
            Some(liable) => [giver, receiver].contains(&liable),
            None => !self.has_unmet_obligation(giver),
        };
        match is_answered_for {
            true => Ok(()),
            false => Err(Violation::new(
                "account that is liable for the open obligations",
                crate::finding::one_of([giver, receiver]),
                or_none(liable),
            )),
        }
    }
}

fn or_none(value: Option<impl ToString>) -> String {
    value.map_or("none".to_owned(), |value| value.to_string())
}
