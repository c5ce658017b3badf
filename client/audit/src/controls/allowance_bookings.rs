//! Audits the postings that reverse an allocation, a recall, a surrender or the taking of a lock.
//!
//! The events that follow such a reversal name the restored records. `compliance/reversal.rs` and
//! `lock.rs` check those records.

use std::collections::{BTreeMap, BTreeSet};

use super::awaited::{Awaited, without_cause};
use crate::auditor::Auditor;
use crate::cluster::COMPLETE_REVERSALS;
use crate::compliance::goods::in_account;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{AllocationKind, GoodsPot, Instrument, PositionPart};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct AllowanceBookings {
    by_event: BTreeMap<u64, AllowanceBooking>,
    /// The numbers of the reversed allocations and recalls, and of their negative entries.
    pub(crate) void_allocations: BTreeSet<u64>,
    /// For each open undertaking made since version 16, the number of allocations before it.
    pub(crate) before_undertakings: BTreeMap<u64, u64>,
}

kept!(AllowanceBookings: by_event, void_allocations, before_undertakings);

#[derive(Clone, Debug)]
struct AllowanceBooking {
    /// The postings that reverse the booking.
    opposite: Vec<Posting>,
    /// The numbers of the booking's records, in the order of the events that restore them.
    numbers: Vec<u64>,
    /// The tonnes of a recall that become a pending recall again if the recall is reversed.
    collected: i64,
}

kept!(AllowanceBooking: opposite, numbers, collected);

/// A record that an event must restore after a reversal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Restoration {
    pub(crate) record: Record,
    number: u64,
    /// The firm of an allocation. For other records, the account that gets the allowances back.
    pub(crate) account: u64,
    pub(crate) instrument: Instrument,
    pub(crate) tonnes: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Record {
    Allocation,
    Recall { collected: i64 },
    Surrender,
    EntrustedSurrender { true_up_for: Option<u64> },
    Lock,
}

impl Restoration {
    /// Returns the records that a reversal restores, without their numbers, or `None` if its
    /// postings have another form.
    fn all_of(postings: &[Posting], collected: i64) -> Option<Vec<Self>> {
        use GoodsPot::{Recalled, Surrendered};
        use PositionPart::{PendingOut, Registered};
        use Posting::{Goods, GoodsPot as Pot};
        let (credit, debits) = postings.split_first()?;
        let Goods { account, instrument, part, tonnes: tonnes @ 1.. } = *credit else {
            return None;
        };
        let of = |record| Self { record, number: 0, account, instrument, tonnes };
        Some(match (part, debits) {
            (Registered, &[Goods { account, part: Registered, .. }]) => {
                vec![Self { account, ..of(Record::Allocation) }]
            }
            (Registered, &[Pot { pot: Recalled, .. }]) => vec![of(Record::Recall { collected })],
            (PendingOut, &[Pot { pot: Surrendered, .. }]) => vec![of(Record::Surrender)],
            (PendingOut, &[Goods { part: Registered, .. }]) => vec![of(Record::Lock)],
            (Registered, &[Pot { pot: Surrendered, .. }]) => {
                vec![of(Record::EntrustedSurrender { true_up_for: None })]
            }
            (
                Registered,
                &[
                    Pot { pot: Surrendered, tonnes: ..0, .. },
                    Goods { account, part: Registered, tonnes: debit @ ..=-1, .. },
                ],
            ) => {
                let surrender = of(Record::EntrustedSurrender { true_up_for: Some(account) });
                vec![
                    Self { tonnes: tonnes + debit, ..surrender },
                    Self { account, tonnes: debit.saturating_neg(), ..of(Record::Allocation) },
                ]
            }
            _ => return None,
        })
    }

    pub(super) fn is_made_by(&self, what: &EventKind) -> bool {
        let number = match (self.record, what) {
            (
                Record::Allocation | Record::Recall { .. },
                EventKind::AllocationReversed { reversed, account, .. },
            ) if *account == self.account => *reversed,
            (
                Record::Surrender | Record::EntrustedSurrender { .. },
                EventKind::SurrenderReversed { surrender, tonnes, .. },
            ) if *tonnes == self.tonnes => *surrender,
            (Record::Lock, EventKind::LockRestored { parties, .. })
                if parties.holder == self.account =>
            {
                parties.lock
            }
            _ => return false,
        };
        self.number == number
    }
}

impl Auditor {
    /// Records a reversible booking of allowances. Called before the event changes the books.
    pub(crate) fn note_allowance_booking(&mut self, event: &Event) {
        let numbers = match event.what {
            EventKind::Allocated { allocation: number, .. }
            | EventKind::SurrenderApproved { surrender: number }
            | EventKind::HelpApproved { surrender: number, .. }
            | EventKind::SurrenderEntrusted { surrender: number, allocation: 0, .. } => {
                vec![number]
            }
            EventKind::SurrenderEntrusted { surrender, allocation, .. } => {
                vec![surrender, allocation]
            }
            EventKind::LockTaken { parties, .. } => vec![parties.lock],
            _ => return,
        };
        let mut opposite = event.postings.clone();
        for posting in &mut opposite {
            if let Posting::Goods { tonnes, .. } | Posting::GoodsPot { tonnes, .. } = posting {
                *tonnes = tonnes.saturating_neg();
            }
        }
        let collects =
            matches!(event.what, EventKind::Allocated { allocated: AllocationKind::Recall, .. })
                && self.cluster.rules_version() >= COMPLETE_REVERSALS
                && self.compliance.files.applying_for().is_none();
        let recalled = in_account(&opposite).filter(|_| collects);
        let collected = recalled.map_or(0, |(account, instrument, tonnes)| {
            self.compliance.pending_recall((account, instrument)).min(tonnes)
        });
        let booking = AllowanceBooking { opposite, numbers, collected };
        self.controls.allowances.by_event.insert(event.number, booking);
    }

    /// Checks the reversal of a booking of allowances, and returns the events that must follow.
    /// Returns `None` if another kind of event is reversed.
    pub(super) fn reverse_allowances(
        &mut self,
        event: &Event,
        reversed: u64,
    ) -> CheckResult<Option<Vec<Awaited>>> {
        let Some(booking) = self.controls.allowances.by_event.remove(&reversed) else {
            return Ok(None);
        };
        let (expected, found) =
            (format!("{:?}", booking.opposite), format!("{:?}", event.postings));
        same(label!("postings that reverse event {reversed}"), expected, found)?;
        let Some(records) = Restoration::all_of(&event.postings, booking.collected) else {
            return Ok(None);
        };
        let mut givers = event.postings.iter().filter_map(Posting::giver);
        givers.try_for_each(|account| self.books.must_not_be_frozen(account))?;
        let numbered = records.into_iter().zip(booking.numbers);
        Ok(Some(
            numbered
                .map(|(it, number)| Awaited::Restoration(Restoration { number, ..it }))
                .collect(),
        ))
    }

    /// Checks an event that restores a record after a reversal, and updates the books.
    pub(super) fn restore_record(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult {
        let Some(&Awaited::Restoration(restored)) = awaited else { return Err(without_cause()) };
        match event.what {
            EventKind::AllocationReversed { allocation, reversed, pending_recall, .. } => {
                self.reverse_allocation(restored, (reversed, allocation), pending_recall)
            }
            EventKind::SurrenderReversed { surrender, account, year, is_pending, .. } => {
                self.check_entrusted_reversible(restored, surrender, account)?;
                self.compliance.reverse_surrender(restored, surrender, (account, year), is_pending)
            }
            EventKind::LockRestored { parties, left } => {
                self.locks.restore(restored, parties, left, self.lists.lock(parties.lock))
            }
            _ => Err(without_cause()),
        }
    }
}
