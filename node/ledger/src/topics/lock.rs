//! Allowances that a holder locks as security for a clearing house.
//!
//! Locked allowances are kept in the holder's `pending_out` position, separately from collateral
//! pledged to banks. Once the clearing house has accepted a lock, only the house can release or
//! take them.

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::base::collections::number_index::NumberIndex;
use crate::base::correction::Correction;
use crate::base::encoding::codec::Problem;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, InstrumentCode, LedgerTime, Quantity};
use crate::base::validation::text;
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::facts::{Commitment, Facts};
use crate::journal::{Position, Subject, topic_events};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::records::RecordKey;
use crate::store::{Entries, EntryPage, Evictable, Table, evicts_ended_entries, tables};
use crate::topics::cluster::Series;
use crate::topics::compliance::{less_of, more_of};
use crate::topics::controls::{AllowanceBooking, AllowanceRecords, UndoneBooking};
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};

const LOCK: &str = "lock_id";
const HOUSE: &str = "house_account_id";
const QUANTITY: &str = "quantity_tco2e";

/// A command about locked allowances, from their holder or from a clearing house. A clearing house
/// is identified by its account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LockCommand {
    /// The holder offers a lock, which reserves allowances from its registered position.
    Offer {
        account: AccountId,
        house: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        reference: String,
    },
    /// The holder withdraws an offer.
    Withdraw {
        account: AccountId,
        lock: u64,
    },
    Accept {
        house: AccountId,
        lock: u64,
    },
    Release {
        house: AccountId,
        lock: u64,
        quantity: Quantity,
    },
    Take {
        house: AccountId,
        lock: u64,
        quantity: Quantity,
        to: AccountId,
        document: String,
    },
}

impl LockCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Offer { account, instrument, quantity, .. } => {
                Facts::limited(Commitment::tonnes(*account, *quantity)).requests(
                    Outflow::new(*account, Purpose::LockOffer)
                        .of_registered(*instrument, *quantity),
                )
            }
            Self::Accept { .. } => Facts::ONE_PERSON.checked_by_rule(&[Purpose::LockAcceptance]),
            Self::Take { .. } => Facts::ONE_PERSON.checked_by_rule(&[Purpose::LockTaking]),
            Self::Withdraw { .. } | Self::Release { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Offer { .. } => Correction::UndoneBy("WithdrawLock"),
            Self::Withdraw { .. } => Correction::UndoneBy("OfferLock"),
            Self::Accept { .. } => Correction::MovesNoValue,
            Self::Release { .. } => Correction::FREES_COLLATERAL,
            Self::Take { .. } => Correction::Reversal,
        }
    }
}

/// The state of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockState {
    Offered,
    Locked,
    Ended,
}

/// Allowances that one holder has offered to, or locked for, a clearing house.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    /// The lock's number, counted from 1.
    pub number: u64,
    pub account: AccountId,
    pub house: AccountId,
    pub instrument: InstrumentCode,
    /// The quantity that the lock still holds.
    pub quantity: Quantity,
    pub taken: Quantity,
    pub state: LockState,
    /// Reference of the contract or margin account at the clearing house.
    pub reference: String,
    pub offered_at: LedgerTime,
}

stored_numbers!(LockState, "state of a lock": Offered = 1, Locked = 2, Ended = 3);
stored_struct!(Lock:
    number, account, house, instrument, quantity, taken, state, reference, offered_at);

topic_events! {
    LockEvent;

    /// A holder offered to lock allowances for a clearing house, and they are now reserved.
    LockOffered = 81 {
        lock: u64,
        account: AccountId,
        house: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        reference: String,
    }
    /// The clearing house accepted a lock. Only the house can now release or take the
    /// allowances.
    LockAccepted = 82 {
        lock: u64,
        account: AccountId,
        house: AccountId,
    }
    /// Locked or offered allowances were returned to the holder.
    LockReleased = 83 {
        lock: u64,
        account: AccountId,
        house: AccountId,
        left: Quantity,
    }
    /// The clearing house took locked allowances. The postings show the recipient.
    LockTaken = 84 {
        lock: u64,
        account: AccountId,
        house: AccountId,
        left: Quantity,
        document: String,
    }
    /// The allowances of a reversed taking are locked again.
    LockRestored = 236 {
        lock: u64,
        account: AccountId,
        house: AccountId,
        left: Quantity,
    }
}

impl LockEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::LockOffered { account, house, .. }
            | Self::LockAccepted { account, house, .. }
            | Self::LockReleased { account, house, .. }
            | Self::LockRestored { account, house, .. }
            | Self::LockTaken { account, house, .. } => {
                vec![Subject::Account(account), Subject::Account(house)]
            }
        }
    }
}

tables! {
    LockTables in lock;

    Lock(number: u64) in locks: Locks;
}

/// All locks, with their indexes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Locks {
    entries: Entries<Lock>,
    /// The numbers of all locks, by holder and by clearing house.
    by_party: NumberIndex<AccountId>,
    /// The numbers of the locks that hold allowances, by holder and by clearing house.
    open: BTreeSet<(AccountId, u64)>,
}

impl Claimant for LockTables {
    const CLAIMS: &[ClaimCheck] =
        &[(Claim::Lock, |ledger, account| ledger.open_locks_of(account).next().is_some())];
}

impl Ledger {
    pub(crate) fn last_lock_number(&self) -> u64 {
        self.lock.locks.entries.numbers().last()
    }

    pub(crate) fn execute_lock_command(
        &mut self,
        command: &LockCommand,
    ) -> Result<Receipt, Rejection> {
        let lock = match command {
            LockCommand::Offer { account, house, instrument, quantity, reference } => {
                self.offer_lock(*account, *house, *instrument, *quantity, reference)?
            }
            LockCommand::Withdraw { account, lock } => {
                let lock =
                    self.lock_in(*lock, |it| it.account == *account, &[LockState::Offered])?;
                self.release_lock(&lock, lock.quantity)?
            }
            LockCommand::Accept { house, lock } => {
                let lock = self.lock_in(*lock, |it| it.house == *house, &[LockState::Offered])?;
                self.accept_lock(lock)?
            }
            LockCommand::Release { house, lock, quantity } => {
                let open = [LockState::Offered, LockState::Locked];
                let lock = self.lock_in(*lock, |it| it.house == *house, &open)?;
                self.release_lock(&lock, *quantity)?
            }
            LockCommand::Take { house, lock, quantity, to, document } => {
                let lock = self.lock_in(*lock, |it| it.house == *house, &[LockState::Locked])?;
                self.take_lock(&lock, *quantity, *to, document)?
            }
        };
        self.put(record::Lock(lock.number), lock.clone());
        Ok(MarketReceipt::Lock { lock }.into())
    }

    fn offer_lock(
        &mut self,
        account: AccountId,
        house: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        reference: &str,
    ) -> Result<Lock, Rejection> {
        self.registered(account, instrument, quantity)?;
        self.check_outflow(Outflow::new(account, Purpose::LockOffer), "account_id")?;
        if self.known_account(house, HOUSE)?.kind != AccountKind::Institution || house == account {
            let message = messages::not_an_institution(house.0);
            return Err(Rejection::new(Reason::AccountKind, HOUSE, message));
        }
        text::check_line(reference, "reference")?;

        let (number, reference) = (self.next_number(Series::Lock), reference.to_owned());
        let postings = vec![
            less_of(account, instrument, Position::Registered, quantity),
            more_of(account, instrument, Position::PendingOut, quantity),
        ];
        let what = LockEvent::LockOffered {
            lock: number,
            account,
            house,
            instrument,
            quantity,
            reference: reference.clone(),
        };
        self.post_and_record(what, postings);
        let (taken, state, offered_at) = (Quantity(0), LockState::Offered, self.now());
        Ok(Lock {
            number,
            account,
            house,
            instrument,
            quantity,
            taken,
            state,
            reference,
            offered_at,
        })
    }

    fn accept_lock(&mut self, lock: Lock) -> Result<Lock, Rejection> {
        let Lock { number, account, house, .. } = lock;
        self.check_outflow(Outflow::new(account, Purpose::LockAcceptance), LOCK)?;

        self.record(LockEvent::LockAccepted { lock: number, account, house }, Vec::new());
        Ok(Lock { state: LockState::Locked, ..lock })
    }

    fn release_lock(&mut self, lock: &Lock, quantity: Quantity) -> Result<Lock, Rejection> {
        let Lock { number, account, house, instrument, .. } = *lock;
        let after = lock.less(quantity)?;

        let postings = vec![
            less_of(account, instrument, Position::PendingOut, quantity),
            more_of(account, instrument, Position::Registered, quantity),
        ];
        let what = LockEvent::LockReleased { lock: number, account, house, left: after.quantity };
        self.post_and_record(what, postings);
        Ok(after)
    }

    /// Transfers locked allowances to the account `to`.
    ///
    /// Nothing can be taken from a frozen account, because it is not legally established that a
    /// lock ranks ahead of a court freeze.
    fn take_lock(
        &mut self,
        lock: &Lock,
        quantity: Quantity,
        to: AccountId,
        document: &str,
    ) -> Result<Lock, Rejection> {
        const TO: &str = "to_account_id";
        let Lock { number, account, house, instrument, .. } = *lock;
        let after = lock.less(quantity)?;
        self.known_balances(to, TO)?;
        if to == account {
            let message = messages::self_transfer(account.0);
            return Err(Rejection::new(Reason::SelfTransfer, TO, message));
        }
        self.check_outflow(Outflow::new(account, Purpose::LockTaking), LOCK)?;
        text::check_line(document, "document")?;

        let postings = vec![
            less_of(account, instrument, Position::PendingOut, quantity),
            more_of(to, instrument, Position::Registered, quantity),
        ];
        let (left, document) = (after.quantity, document.to_owned());
        let what = LockEvent::LockTaken { lock: number, account, house, left, document };
        self.post_and_record(what, postings);
        // Cannot overflow: the total taken is at most the quantity that was originally offered.
        Ok(Lock { taken: lock.taken.checked_add(quantity).unwrap_or_default(), ..after })
    }

    /// Locks wrongly taken allowances again, even if the lock has ended since.
    pub(crate) fn undo_lock_taking(
        &mut self,
        booking: AllowanceBooking,
        records: AllowanceRecords,
    ) -> Result<UndoneBooking, Rejection> {
        let AllowanceBooking { account: receiver, instrument, quantity, .. } = booking;
        let found = self.lock.locks.entries.get(records.number).filter(|it| {
            (it.account, it.instrument) == (records.source, instrument) && it.taken >= quantity
        });
        let lock = found.map(Cow::into_owned).ok_or_else(UndoneBooking::mismatch)?;
        let Lock { number, account, house, .. } = lock;
        self.known_balances(house, HOUSE)?;
        let debit = self.take_back_allowances(receiver, instrument, quantity)?;
        // Cannot overflow: both parts add up to at most the quantity that was originally offered.
        let left = lock.quantity.checked_add(quantity).unwrap_or_default();
        let taken = lock.taken.checked_sub(quantity).unwrap_or_default();
        self.put(
            record::Lock(number),
            Lock { quantity: left, taken, state: LockState::Locked, ..lock },
        );
        Ok(UndoneBooking {
            postings: vec![more_of(account, instrument, Position::PendingOut, quantity), debit],
            consequences: vec![
                LockEvent::LockRestored { lock: number, account, house, left }.into(),
            ],
        })
    }

    /// Returns a lock that is in one of `states`. Another party's lock is reported as unknown.
    fn lock_in(
        &self,
        number: u64,
        is_own: impl Fn(&Lock) -> bool,
        states: &[LockState],
    ) -> Result<Lock, Rejection> {
        let Some(lock) = self.lock.locks.entries.get(number).filter(|lock| is_own(lock)) else {
            let message = messages::unknown_lock(number);
            return Err(Rejection::new(Reason::UnknownLock, LOCK, message));
        };
        let message = match lock.state {
            state if states.contains(&state) => {
                let (claim, of) = (|| messages::claim(number), (lock.account, lock.instrument));
                self.require_reserved(claim, of, Position::PendingOut, lock.quantity)?;
                return Ok(lock.into_owned());
            }
            LockState::Offered => messages::not_accepted(number),
            LockState::Locked => messages::already_accepted(number),
            LockState::Ended => messages::emptied(number),
        };
        Err(Rejection::new(Reason::LockState, LOCK, message))
    }

    /// Iterates over a holder's or a clearing house's locks that still hold allowances.
    pub(crate) fn open_locks_of(&self, account: AccountId) -> impl Iterator<Item = &Lock> {
        let open = self.lock.locks.open.range((account, 0)..=(account, u64::MAX));
        open.filter_map(move |(_, number)| self.lock.locks.entries.get_open(*number))
    }

    /// Makes a page of up to `limit` locks with numbers above `after`, in order. If `account` is
    /// set, the page has only the locks of that holder or clearing house.
    #[must_use]
    pub fn lock_page(
        &self,
        account: Option<AccountId>,
        after: u64,
        limit: usize,
    ) -> EntryPage<Lock> {
        let Locks { entries, by_party, .. } = &*self.lock.locks;
        match account {
            Some(account) => entries.page(by_party.after([account], after).take(limit)),
            None => entries.page(entries.numbers_after(after).take(limit)),
        }
    }

    /// Like [`Ledger::lock_page`], for the locks that still hold allowances.
    #[must_use]
    pub fn open_lock_page(
        &self,
        account: Option<AccountId>,
        after: u64,
        limit: usize,
    ) -> EntryPage<Lock> {
        let Locks { entries, open, .. } = &*self.lock.locks;
        let (first, last) = account.map_or((AccountId(0), AccountId(u32::MAX)), |it| (it, it));
        let numbers = open.range((first, 0)..=(last, u64::MAX)).map(|(_, number)| *number);
        let later: BTreeSet<u64> = numbers.filter(|number| *number > after).collect();
        entries.page(later.into_iter().take(limit))
    }

    /// Reads the locks of [`Ledger::lock_page`].
    ///
    /// # Panics
    /// Panics if an evicted lock cannot be read.
    #[must_use]
    pub fn locks_after(&self, account: Option<AccountId>, after: u64, limit: usize) -> Vec<Lock> {
        self.lock_page(account, after, limit).read_or_panic()
    }

    /// Returns whether the account was ever the holder or the clearing house of a lock.
    pub(crate) fn has_had_locks(&self, account: AccountId) -> bool {
        self.lock.locks.by_party.count(account) > 0
    }
}

impl Lock {
    fn less(&self, quantity: Quantity) -> Result<Self, Rejection> {
        positive_quantity(quantity, QUANTITY)?;
        let Some(left) = self.quantity.checked_sub(quantity).filter(|left| left.0 >= 0) else {
            let message = messages::quantity_exceeded(self.number, self.quantity.0, quantity.0);
            return Err(Rejection::new(Reason::InsufficientHolding, QUANTITY, message));
        };
        let state = if left.0 == 0 { LockState::Ended } else { self.state };
        Ok(Self { quantity: left, state, ..self.clone() })
    }
}

impl Evictable for Lock {
    fn key(number: u64) -> Vec<u8> {
        RecordKey::from(record::Lock(number)).to_bytes()
    }

    fn number(&self) -> u64 {
        self.number
    }

    fn has_ended(&self) -> bool {
        self.quantity.0 <= 0
    }
}

impl Table<record::Lock> for Locks {
    type Value = Lock;

    evicts_ended_entries!(entries, record::Lock, |key| key.0);

    fn get(&self, record::Lock(number): record::Lock) -> Option<&Lock> {
        self.entries.get_open(number)
    }

    fn fetch(&self, record::Lock(number): record::Lock) -> Option<Cow<'_, Lock>> {
        self.entries.get(number)
    }

    fn put(&mut self, record::Lock(number): record::Lock, lock: Lock) {
        for party in [lock.account, lock.house] {
            self.by_party.insert(party, number);
            if lock.has_ended() {
                self.open.remove(&(party, number));
            } else {
                self.open.insert((party, number));
            }
        }
        self.entries.put(lock);
    }

    fn keys(&self) -> impl Iterator<Item = record::Lock> {
        self.entries.numbers_after(0).map(record::Lock)
    }

    fn load(&mut self, record::Lock(number): record::Lock, lock: Lock) -> Result<(), Problem> {
        if lock.number != number {
            return Err(crate::diagnostic!("is lock {}", lock.number));
        }
        self.entries.numbers().check_next(number, "lock")?;
        self.put(record::Lock(number), lock);
        Ok(())
    }
}

pub(crate) mod messages {
    crate::messages! {
        "lock";
        not_an_institution(account: Integer) =
            "account {account} must belong to an institution other than the holder";
        self_transfer(account: Integer) = "account {account} cannot transfer to itself";
        unknown_lock(lock: Integer) = "you have no lock {lock}";
        claim(lock: Integer) = "lock {lock}";
        not_accepted(lock: Integer) = "lock {lock} is not accepted yet";
        already_accepted(lock: Integer) =
            "lock {lock} has been accepted, so only its clearing house can release it";
        emptied(lock: Integer) = "lock {lock} has no allowances left";
        quantity_exceeded(lock: Integer, held: Integer, quantity: Integer) =
            "lock {lock} holds {held} t, but {quantity} t were requested";
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_index_follows_a_lock_that_is_loaded_ended_and_restored() {
        let lock = Lock {
            number: 1,
            account: AccountId(1),
            house: AccountId(2),
            instrument: InstrumentCode::parse("CEA-2020").unwrap(),
            quantity: Quantity(5),
            taken: Quantity(0),
            state: LockState::Locked,
            reference: String::new(),
            offered_at: LedgerTime(0),
        };
        let both = BTreeSet::from([(lock.account, 1), (lock.house, 1)]);
        let mut locks = Locks::default();
        locks.load(record::Lock(1), lock.clone()).unwrap();
        assert_eq!(locks.open, both);
        locks.put(record::Lock(1), lock.less(Quantity(5)).unwrap());
        assert!(locks.open.is_empty());
        locks.put(record::Lock(1), lock);
        assert_eq!(locks.open, both);
    }
}
