//! Audits locks: allowances that a holder sets aside for a clearing house. The holder can withdraw
//! a lock until the clearing house accepts it. After that, only the clearing house can release or
//! take it.

use std::collections::BTreeMap;

use registry_proto::registry as proto;

use crate::books::Books;
use crate::compliance::goods::passed;
use crate::controls::actors::{by_firm, is_of_firm, is_officer};
use crate::controls::allowance_bookings::Restoration;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{HolderKind, Instrument, PositionPart};
use crate::journal::event::{Event, EventKind, topic_events};
use crate::journal::posting::Posting;
use crate::journal::terms::LockParties;
use crate::lists::Rows;
use crate::numbering::follows;
use crate::postings::check_net_postings;
use crate::state::stored_books::kept;

topic_events! {
    /// A holder offered to lock allowances for a clearing house.
    81 LockOffered (Lock, since 9, Derived, Alone) {
        parties: LockParties, instrument: Instrument, tonnes: i64, reference: String,
    }
    /// The clearing house accepted a lock.
    82 LockAccepted (Lock, since 9, None, Alone) { parties: LockParties, }
    /// Locked allowances were returned to the holder.
    83 LockReleased (Lock, since 9, Derived, Alone) { parties: LockParties, left: i64, }
    /// The clearing house took locked allowances.
    84 LockTaken (Lock, since 9, Derived, Alone) {
        parties: LockParties, left: i64, document: String,
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Locks {
    offered: u64,
    /// The locks that still hold allowances, by number.
    standing: BTreeMap<u64, Lock>,
}

kept!(Locks: offered, standing);

#[derive(Clone, Copy, Debug)]
struct Lock {
    parties: LockParties,
    instrument: Instrument,
    tonnes: i64,
    is_accepted: bool,
}

kept!(Lock: parties, instrument, tonnes, is_accepted);

impl Locks {
    pub(crate) fn take(&mut self, event: &Event, books: &Books) -> CheckResult {
        match event.what {
            EventKind::LockOffered { parties, instrument, tonnes, .. } => {
                let LockParties { lock, holder, house } = parties;
                follows("number of a new lock", self.offered, lock)?;
                by_firm(event, holder)?;
                books.must_be_of_kind(house, HolderKind::Institution)?;
                books.must_not_be_frozen(holder)?;
                between("locked quantity, in tonnes", (1, i64::MAX), tonnes)?;
                self.offered = lock;
                self.standing
                    .insert(lock, Lock { parties, instrument, tonnes, is_accepted: false });
                let (from, to) =
                    ((holder, PositionPart::Registered), (holder, PositionPart::PendingOut));
                check_net_postings(event, &passed(instrument, from, to, tonnes))
            }
            EventKind::LockAccepted { parties } => {
                by_house(event, parties)?;
                books.must_not_be_frozen(parties.holder)?;
                let lock = self.get(parties)?;
                lock.must_be_accepted(false)?;
                lock.is_accepted = true;
                Ok(())
            }
            EventKind::LockReleased { parties, left } => {
                let is_offer = !self.get(parties)?.is_accepted;
                let may_take_back =
                    is_officer(&event.actor) || is_of_firm(&event.actor, parties.holder);
                if !(is_offer && left == 0 && may_take_back) {
                    by_house(event, parties)?;
                }
                self.give(event, parties, left, parties.holder)
            }
            EventKind::LockTaken { parties, left, .. } => {
                by_house(event, parties)?;
                books.must_not_be_frozen(parties.holder)?;
                self.get(parties)?.must_be_accepted(true)?;
                let mut accounts = event.postings.iter().filter_map(Posting::account);
                let none = || {
                    Violation::new(
                        "receiver of the locked allowances",
                        "an account other than the holder",
                        "none",
                    )
                };
                let receiver =
                    accounts.find(|account| *account != parties.holder).ok_or_else(none)?;
                self.give(event, parties, left, receiver)
            }
            _ => Ok(()),
        }
    }

    /// Locks the allowances of a reversed taking again. Only the lock's `row` describes an ended
    /// lock.
    pub(crate) fn restore(
        &mut self,
        restored: Restoration,
        parties: LockParties,
        left: i64,
        row: Option<&proto::Lock>,
    ) -> CheckResult {
        let (Restoration { instrument, tonnes, .. }, number) = (restored, parties.lock);
        let ended = Lock { parties, instrument, tonnes: 0, is_accepted: true };
        let lock = self.standing.entry(number).or_insert(ended);
        let fits = (1..=self.offered).contains(&number)
            && (lock.parties, lock.instrument, lock.is_accepted) == (parties, instrument, true)
            && row.is_none_or(|row| {
                (row.account_id, row.house_account_id) == (parties.holder, parties.house)
                    && row.instrument == instrument.to_string()
                    && row.taken_tco2e >= tonnes
            });
        same(label!("whether lock {number} matches the reversal"), true, fits)?;
        lock.tonnes = lock.tonnes.saturating_add(tonnes);
        same(label!("quantity that remains in lock {}", parties.lock), lock.tonnes, left)
    }

    /// Returns whether any lock holds allowances for this clearing house.
    pub(crate) fn has_for(&self, house: u64) -> bool {
        self.standing.values().any(|lock| lock.parties.house == house)
    }

    /// Returns the holder, instrument and tonnes of each lock.
    pub(crate) fn held(&self) -> impl Iterator<Item = (u64, Instrument, i64)> {
        self.standing.values().map(|lock| (lock.parties.holder, lock.instrument, lock.tonnes))
    }

    fn get(&mut self, parties: LockParties) -> CheckResult<&mut Lock> {
        let found = self.standing.get_mut(&parties.lock).filter(|lock| lock.parties == parties);
        found.ok_or_else(|| {
            Violation::new(
                "lock",
                "a lock between these parties that still holds allowances",
                format!("{parties:?}"),
            )
        })
    }

    /// Moves the locked allowances to the receiver's `registered` position, except for `left`
    /// tonnes, which stay locked.
    fn give(
        &mut self,
        event: &Event,
        parties: LockParties,
        left: i64,
        receiver: u64,
    ) -> CheckResult {
        let lock = self.get(parties)?;
        between(
            label!("quantity that remains in lock {}", parties.lock),
            (0, lock.tonnes - 1),
            left,
        )?;
        let (from, to) =
            ((parties.holder, PositionPart::PendingOut), (receiver, PositionPart::Registered));
        check_net_postings(event, &passed(lock.instrument, from, to, lock.tonnes - left))?;
        lock.tonnes = left;
        if left == 0 {
            self.standing.remove(&parties.lock);
        }
        Ok(())
    }
}

impl Lock {
    fn must_be_accepted(&self, expected: bool) -> CheckResult {
        same(label!("whether lock {} is accepted", self.parties.lock), expected, self.is_accepted)
    }
}

fn by_house(event: &Event, parties: LockParties) -> CheckResult {
    same("actor", &format!("clearing/{}", parties.house), &event.actor)
}

impl Rows<proto::Lock> {
    /// Updates the rows with which the audit compares the list of locks on a node.
    pub(crate) fn note(&mut self, event: &Event) {
        match event.what {
            EventKind::LockOffered { parties, instrument, tonnes, ref reference } => {
                self.add(proto::Lock {
                    lock_id: parties.lock,
                    account_id: parties.holder,
                    house_account_id: parties.house,
                    instrument: instrument.to_string(),
                    quantity_tco2e: tonnes,
                    taken_tco2e: 0,
                    state: proto::LockState::Offered.into(),
                    reference: reference.clone(),
                    offered_at_ms: event.ledger_time_ms,
                });
            }
            EventKind::LockAccepted { parties } => {
                self.change(parties.lock, |row| row.set_state(proto::LockState::Locked));
            }
            EventKind::LockReleased { parties, left } => {
                self.change(parties.lock, |row| leave(row, left));
            }
            EventKind::LockRestored { parties, left } => self.change(parties.lock, |row| {
                row.taken_tco2e -= left - row.quantity_tco2e;
                row.quantity_tco2e = left;
                row.set_state(proto::LockState::Locked);
            }),
            EventKind::LockTaken { parties, left, .. } => self.change(parties.lock, |row| {
                row.taken_tco2e += row.quantity_tco2e - left;
                leave(row, left);
            }),
            _ => {}
        }
    }
}

fn leave(lock: &mut proto::Lock, tonnes: i64) {
    lock.quantity_tco2e = tonnes;
    if tonnes == 0 {
        lock.set_state(proto::LockState::Ended);
    }
}
