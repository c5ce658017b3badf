//! Payments by their banks' references: each was booked once, and no more of it was given
//! away than had come.

use std::collections::BTreeMap;

use sha2::{Digest as _, Sha256};

use super::code::CashPot;
use super::event::{Event, EventKind};
use super::finding::{Checked, Wrong, same};
use super::kept::kept;
use super::posting::Posting;

/// The tag of a deposit that has no reference.
pub(crate) const NO_REFERENCE: [u8; 8] = [0; 8];

/// A short hash by which a reversal finds its deposit's reference.
pub(crate) fn reference_tag(reference: &str) -> [u8; 8] {
    Sha256::digest(reference).first_chunk().copied().unwrap_or(NO_REFERENCE)
}

/// What an event did with money that can be a payment's.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Done {
    /// It came, and so much of it waits for its owner.
    Came { suspense_fen: i64 },
    /// So much found its owner, or went back.
    Left { fen: i64 },
}

/// Where and by whom, in which log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Last {
    log_index: u64,
    actor: String,
    bank: u64,
    done: Done,
}

/// Every payment that a bank's reference was given for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Payments {
    /// What waits in suspense of each, by bank and reference.
    waiting_fen: BTreeMap<(u64, String), i64>,
    /// By bank: reversed deposits whose references the books of an older release do not know.
    /// Each allows one reference to be booked again.
    unknown_freed: BTreeMap<u64, u64>,
    /// The last event, if a reference may follow it.
    last: Option<Last>,
}

// What follows an event about a payment does so in the same log entry.
kept!(Payments: waiting_fen; added unknown_freed; without last);

impl Payments {
    /// Keeps in mind what the next event may be about.
    pub(crate) fn note(&mut self, event: &Event) {
        self.last = done(event).map(|(bank, done)| {
            let (log_index, actor) = (event.log_index, event.actor.clone());
            Last { log_index, actor, bank, done }
        });
    }

    /// Frees the reference of a reversed deposit. `tag` is `None` if the deposit is not known.
    pub(crate) fn free(&mut self, bank: u64, tag: Option<[u8; 8]>) {
        match tag {
            Some(NO_REFERENCE) => {}
            Some(tag) => {
                self.waiting_fen.retain(|(at, it), _| *at != bank || reference_tag(it) != tag)
            }
            None => *self.unknown_freed.entry(bank).or_default() += 1,
        }
    }

    /// Takes the reference of the payment that the event before was about.
    pub(crate) fn refer(&mut self, event: &Event, bank: u64, reference: &str) -> Checked {
        let what = format!("payment {reference} of bank {bank}");
        let Some(last) = self.last.take() else {
            return Err(Wrong::new(what, "behind the event that booked it", "behind another"));
        };
        same("log index of a payment's reference", last.log_index, event.log_index)?;
        same("actor of a payment's reference", &last.actor, &event.actor)?;
        same("bank of a payment's reference", last.bank, bank)?;
        let payment = (bank, reference.to_owned());
        if let Some(freed @ 1..) = self.unknown_freed.get_mut(&bank)
            && matches!(last.done, Done::Came { .. })
            && self.waiting_fen.remove(&payment).is_some()
        {
            *freed -= 1;
        }
        match (last.done, self.waiting_fen.get(&payment)) {
            (Done::Came { suspense_fen }, None) => {
                self.waiting_fen.insert(payment, suspense_fen);
                Ok(())
            }
            (Done::Came { .. }, Some(_)) => Err(Wrong::new(what, "booked once", "booked again")),
            (Done::Left { fen }, Some(waiting)) if *waiting >= fen => {
                let left = waiting - fen;
                self.waiting_fen.insert(payment, left);
                Ok(())
            }
            (Done::Left { fen }, waiting) => {
                let waiting = waiting.copied().unwrap_or_default();
                Err(Wrong::new(
                    format!("fen of {what} in suspense"),
                    format!("{fen} or more"),
                    waiting,
                ))
            }
        }
    }
}

fn done(event: &Event) -> Option<(u64, Done)> {
    let in_suspense = event.postings.iter().find_map(|posting| match *posting {
        Posting::CashPot { pot: CashPot::Suspense, fen, .. } => Some(fen),
        _ => None,
    });
    let bank = event.postings.iter().find_map(|posting| match *posting {
        Posting::CashPot { bank, .. } => Some(bank),
        _ => None,
    })?;
    let suspense_fen = in_suspense.unwrap_or_default();
    match event.what {
        EventKind::Deposited {}
        | EventKind::SuspenseDeposited { .. }
        | EventKind::ReserveFunded { .. } => Some((bank, Done::Came { suspense_fen })),
        EventKind::SuspenseAllocated { .. } | EventKind::SuspenseReturned { .. } => {
            Some((bank, Done::Left { fen: suspense_fen.saturating_neg() }))
        }
        _ => None,
    }
}
