//! Audits payments by their bank references. Each payment is booked only once, and no more of it
//! may leave the suspense account than was booked there.

use std::collections::BTreeMap;

use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::controls::actors::institution;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::CashPot;
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

/// The tag of a deposit that has no reference.
pub(crate) const NO_REFERENCE: [u8; 8] = [0; 8];

/// A short hash by which a reversal finds its deposit's reference.
pub(crate) fn reference_tag(reference: &str) -> [u8; 8] {
    Sha256::digest(reference).first_chunk().copied().unwrap_or(NO_REFERENCE)
}

/// An event's effect on the money of a payment.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Done {
    /// The payment arrived, and `suspense_fen` of it awaits an owner.
    Came { suspense_fen: i64 },
    /// `fen` left the suspense account, for its owner or back to the sender.
    Left { fen: i64 },
}

/// The last event that moved a payment's money: its log index, actor, bank and effect.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Last {
    log_index: u64,
    actor: String,
    bank: u64,
    done: Done,
}

/// All payments that have a bank reference.
#[derive(Clone, Debug, Default)]
pub(crate) struct Payments {
    /// The amount of each payment that remains in suspense, by bank and reference.
    waiting_fen: BTreeMap<(u64, String), i64>,
    /// The bank and the statement's reference of each booking that has a different reference, by the
    /// booking's event.
    matched: BTreeMap<u64, (u64, String)>,
    /// The payment in the previous event. The next event may give its bank reference.
    last: Option<Last>,
}

// `last` need not be saved, because a reference always follows its payment in the same log entry.
kept!(Payments: waiting_fen, matched; without last);

impl Payments {
    /// Records the event's payment, in case the next event gives its reference.
    pub(crate) fn note(&mut self, event: &Event) {
        self.last = done(event).map(|(bank, done)| {
            let (log_index, actor) = (event.log_index, event.actor.clone());
            Last { log_index, actor, bank, done }
        });
    }

    /// Allows the bank reference of a reversed deposit to be booked again. `tag` is the reference's
    /// short hash.
    pub(crate) fn free(&mut self, bank: u64, tag: [u8; 8]) {
        if tag != NO_REFERENCE {
            self.waiting_fen.retain(|(at, it), _| *at != bank || reference_tag(it) != tag);
        }
    }

    /// Frees the reference of a reversed payment, which must still have `suspense_fen` in suspense.
    pub(crate) fn cancel(
        &mut self,
        bank: u64,
        reference: String,
        suspense_fen: i64,
    ) -> CheckResult {
        let what = label!("payment {reference} of bank {bank}");
        let waiting = self.waiting_fen.remove(&(bank, reference.clone())).unwrap_or_default();
        same(label!("amount of {what} that is in suspense, in fen"), suspense_fen, waiting)
    }

    /// Uses up the reference of a payment from other banks, and frees the reference that the bank
    /// had confirmed before.
    pub(crate) fn replace_reference(
        &mut self,
        bank: u64,
        earlier: String,
        reference: &str,
    ) -> CheckResult {
        self.waiting_fen.remove(&(bank, earlier));
        match self.waiting_fen.insert((bank, reference.to_owned()), 0) {
            None => Ok(()),
            Some(_) => Err(Violation::new(
                label!("payment {reference} of bank {bank}"),
                "booked once",
                "booked again",
            )),
        }
    }

    /// Audits the match of a booking with a statement entry, which uses up the entry's reference.
    pub(crate) fn match_entry(&mut self, event: &Event) -> CheckResult {
        let EventKind::PaymentMatched { bank, event: booking, booked_reference, reference, .. } =
            &event.what
        else {
            return Ok(());
        };
        same("actor", format!("bank/{bank}").as_str(), institution(&event.actor))?;
        let is_unmatched = self.waiting_fen.contains_key(&(*bank, booked_reference.clone()))
            && !self.matched.contains_key(booking);
        same("whether the matched payment is booked and unmatched", true, is_unmatched)?;
        if reference == booked_reference {
            return Ok(());
        }
        self.matched.insert(*booking, (*bank, reference.clone()));
        self.replace_reference(*bank, String::new(), reference)
    }

    /// Frees the reference that a reversed booking was matched with.
    pub(crate) fn end_match(&mut self, reversed: u64) {
        if let Some(payment) = self.matched.remove(&reversed) {
            self.waiting_fen.remove(&payment);
        }
    }

    /// Returns money to a payment in suspense.
    pub(crate) fn refill(&mut self, bank: u64, reference: String, fen: i64) {
        let waiting = self.waiting_fen.entry((bank, reference)).or_default();
        *waiting = waiting.saturating_add(fen);
    }

    /// Audits the reference of the payment in the previous event.
    pub(crate) fn refer(&mut self, event: &Event, bank: u64, reference: &str) -> CheckResult {
        let what = label!("payment {reference} of bank {bank}");
        let Some(last) = self.last.take() else {
            return Err(Violation::new(
                what,
                "a bank reference directly after the event that booked the payment",
                "a bank reference after a different event",
            ));
        };
        same(
            "log index of the event that records the payment's reference",
            last.log_index,
            event.log_index,
        )?;
        same("actor that records the payment's reference", &last.actor, &event.actor)?;
        same("bank named in the payment's reference", last.bank, bank)?;
        let payment = (bank, reference.to_owned());
        match (last.done, self.waiting_fen.get(&payment)) {
            (Done::Came { suspense_fen }, None) => {
                self.waiting_fen.insert(payment, suspense_fen);
                Ok(())
            }
            (Done::Came { .. }, Some(_)) => {
                Err(Violation::new(what, "booked once", "booked again"))
            }
            (Done::Left { fen }, Some(waiting)) if *waiting >= fen => {
                let left = waiting - fen;
                self.waiting_fen.insert(payment, left);
                Ok(())
            }
            (Done::Left { fen }, waiting) => {
                let waiting = waiting.copied().unwrap_or_default();
                Err(Violation::new(
                    text!("amount of {what} that is in suspense, in fen"),
                    text!("{fen} or more"),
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
