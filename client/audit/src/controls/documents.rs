//! Under `strict`, a document may be used only once to issue or allocate an instrument to an
//! account.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest as _, Sha256};

use crate::cluster::{FINANCIAL_CONTROLS, FURTHER_CORRECTIONS};
use crate::finding::{CheckResult, Violation};
use crate::journal::bytes::Wire as _;
use crate::journal::code::AllocationKind;
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

/// The first bytes of a hash over the kind of entry, the account, the instrument and the document.
type Key = [u8; 16];

#[derive(Clone, Debug, Default)]
pub(super) struct Documents {
    /// The latest event that used each document.
    used_by: BTreeMap<Key, u64>,
    /// For each event that reused a document, the number of the previous event that used the same
    /// document. Issuances are recorded from version 13 of the rules on.
    previous_user: BTreeMap<u64, u64>,
}

kept!(Documents: used_by, previous_user);

impl Documents {
    pub(super) fn check_unused(&self, event: &Event) -> CheckResult {
        let is_bound = matches!(event.what, EventKind::Issued { .. } | EventKind::Allocated { .. });
        match key_of(event).filter(|_| is_bound).and_then(|key| self.used_by.get(&key)) {
            None => Ok(()),
            Some(earlier) => {
                Err(Violation::new("earlier event with this document", "none", earlier))
            }
        }
    }

    /// Records the event's document. Issuances before version 12 of the rules are skipped, because
    /// the ledger does not store their documents.
    pub(super) fn note(&mut self, event: &Event, rules_version: u32) {
        let is_issuance = matches!(event.what, EventKind::Issued { .. });
        if (rules_version >= FINANCIAL_CONTROLS || !is_issuance)
            && let Some(key) = key_of(event)
            && let Some(previous) = self.used_by.insert(key, event.number)
            && (rules_version >= FURTHER_CORRECTIONS || !is_issuance)
        {
            self.previous_user.insert(event.number, previous);
        }
    }

    /// Makes a document available again once all known events that used it are reversed.
    pub(super) fn free(&mut self, reversed: &BTreeSet<u64>) {
        self.used_by.retain(|_, user| {
            while reversed.contains(user) {
                let Some(previous) = self.previous_user.get(user) else { return false };
                *user = *previous;
            }
            true
        });
    }
}

fn key_of(event: &Event) -> Option<Key> {
    let (kind, document) = match &event.what {
        EventKind::Issued { document } => (None, document),
        EventKind::Allocated { allocated, document, .. } => (Some(*allocated), document),
        EventKind::SurrenderEntrusted { document, .. } => (Some(AllocationKind::TrueUp), document),
        _ => return None,
    };
    // Use the account that receives the allowances. For a recall, use the account that returns
    // them.
    let is_recall = kind == Some(AllocationKind::Recall);
    let subject = event.postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, instrument, tonnes, .. } if (tonnes < 0) == is_recall => {
            Some((account, instrument))
        }
        _ => None,
    })?;
    let mut bytes = Vec::new();
    (kind, subject).put(&mut bytes);
    bytes.extend(compared_text(document).into_bytes());
    Sha256::digest(bytes).first_chunk().copied()
}

/// Returns the form in which two documents or names are compared.
pub(crate) fn compared_text(text: &str) -> String {
    text.chars().filter_map(compared_form).collect()
}

/// Normalizes a character as in bank references: spaces are dropped, full-width forms become ASCII,
/// and letters become upper case.
fn compared_form(letter: char) -> Option<char> {
    match u32::from(letter) {
        0x09 | 0x0a | 0x0d | 0x20 | 0xa0 | 0x2000..=0x200a | 0x202f | 0x3000 => None,
        wide @ 0xff01..=0xff5e => compared_form(char::from_u32(wide - 0xff01 + 0x21)?),
        _ => Some(letter.to_ascii_uppercase()),
    }
}
