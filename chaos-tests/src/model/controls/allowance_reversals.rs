//! The reversal of allocations, recalls, surrenders and taken locks.
//!
//! The model does not know the event numbers of a compliance file's bookings, so it cannot reverse
//! those bookings.

use registry_ledger::{
    AccountId, Allocation, AllocationKind, AllowanceBooking, AllowanceBookingKind as Kind,
    AllowanceRecords, InstrumentCode, Lock, LockState, Quantity, Reason, Reversible, Surrender,
    SurrenderState,
};

use crate::model::compliance::QUANTITY;
use crate::model::offsets::offset_of;
use crate::model::positions::Position;
use crate::model::surrender::source;
use crate::model::{Model, Planted, Refused, refuse};

impl Model {
    /// Lists the newest allocation or recall as a booking that can be reversed.
    pub(in crate::model) fn note_allocation(&mut self) {
        let &Allocation { number, province, account, instrument, kind, quantity, .. } =
            self.compliance.allocations.last().expect("the entry was just added");
        let (kind, source) = match kind {
            AllocationKind::Recall => (Kind::Recall, account),
            _ => {
                (Kind::Allocation, self.own_account(province).expect("the province has allocated"))
            }
        };
        self.note_allowance_booking(
            AllowanceBooking { kind, account, instrument, quantity },
            AllowanceRecords { number, source, surplus_allocation: None },
        );
    }

    /// The approval of an offset moves no allowances, so it is not listed.
    pub(in crate::model) fn note_approved_surrender(&mut self, number: u64) {
        let entry = &self.surrenders()[number as usize - 1];
        let (account, instrument, quantity) = (source(entry), entry.instrument, entry.quantity);
        if offset_of(entry).is_none() {
            self.note_allowance_booking(
                AllowanceBooking { kind: Kind::Surrender, account, instrument, quantity },
                AllowanceRecords { number, source: account, surplus_allocation: None },
            );
        }
    }

    /// If the surrender has a surplus, its true-up must be the newest allocation.
    pub(in crate::model) fn note_entrusted_surrender(
        &mut self,
        entry: &Surrender,
        withheld: Quantity,
    ) {
        let Surrender { number, account, instrument, .. } = *entry;
        let surplus_allocation =
            (withheld > entry.quantity).then_some(self.compliance.allocations.len() as u64);
        self.note_allowance_booking(
            AllowanceBooking {
                kind: Kind::EntrustedSurrender,
                account,
                instrument,
                quantity: withheld,
            },
            AllowanceRecords { number, source: source(entry), surplus_allocation },
        );
    }

    pub(in crate::model) fn note_lock_taking(
        &mut self,
        lock: &Lock,
        receiver: AccountId,
        quantity: Quantity,
    ) {
        let Lock { number, account: source, instrument, .. } = *lock;
        self.note_allowance_booking(
            AllowanceBooking { kind: Kind::LockTaking, account: receiver, instrument, quantity },
            AllowanceRecords { number, source, surplus_allocation: None },
        );
    }

    fn note_allowance_booking(&mut self, figures: AllowanceBooking, records: AllowanceRecords) {
        self.note_booking(Reversible::Allowances(figures), None).records = Some(records);
    }

    /// Returns the allocations and recalls, without reversed entries and their negative entries.
    pub(in crate::model) fn lasting_allocations(&self) -> impl Iterator<Item = &Allocation> {
        let all = self.compliance.allocations.iter();
        all.filter(|it| !self.controls.cancelled_allocations.contains(&it.number))
    }

    pub(super) fn undo_allowance_booking(
        &mut self,
        booking: AllowanceBooking,
        records: AllowanceRecords,
    ) -> Result<(), Refused> {
        self.check_open(booking.account, "account_id")?;
        self.check_open(records.source, "account_id")?;
        if matches!(booking.kind, Kind::Allocation | Kind::EntrustedSurrender) {
            self.check_not_passed_on(booking)?;
        }
        match booking.kind {
            Kind::Allocation => self.take_back_allocation(records.number),
            Kind::Recall => self.cancel_recall(booking, records.number),
            Kind::Surrender => self.reopen_surrender(records.number, booking.quantity),
            Kind::EntrustedSurrender => self.empty_entrusted_surrender(records, booking.quantity),
            Kind::LockTaking => self.restore_lock(booking, records.number),
        }?;
        let debited = match booking.kind {
            Kind::Allocation | Kind::Recall | Kind::EntrustedSurrender => Position::Registered,
            Kind::Surrender | Kind::LockTaking => Position::PendingOut,
        };
        self.post(records.source, booking.instrument, debited, booking.quantity.0.into());
        Ok(())
    }

    pub(super) fn take_back_allowances(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<(), Refused> {
        let tonnes = self.check_registered(account, instrument, quantity)?;
        self.refuse_frozen(account, "account_id")?;
        self.post(account, instrument, Position::Registered, -tonnes);
        Ok(())
    }

    fn take_back_allocation(&mut self, number: u64) -> Result<(), Refused> {
        let Allocation { account, instrument, quantity, .. } =
            self.compliance.allocations[number as usize - 1];
        self.refuse_recalled(account, instrument, |it| it.number > number)?;
        self.take_back_allowances(account, instrument, quantity)?;
        self.add_negative_entry(number);
        self.stop_unfounded_attempts();
        Ok(())
    }

    fn refuse_recalled(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        follows: impl Fn(&Allocation) -> bool,
    ) -> Result<(), Refused> {
        let recall = (account, instrument, AllocationKind::Recall);
        if self
            .lasting_allocations()
            .any(|it| follows(it) && (it.account, it.instrument, it.kind) == recall)
        {
            return refuse(Reason::NotReversible, "event");
        }
        if self.controls.recalls.get(&(account, instrument)).is_some_and(|owed| owed.0 > 0) {
            return refuse(Reason::RecallPending, "event");
        }
        Ok(())
    }

    fn cancel_recall(&mut self, booking: AllowanceBooking, number: u64) -> Result<(), Refused> {
        if let Some(collected) = self.controls.collected_recalls.get(&number) {
            let claim =
                self.controls.recalls.entry((booking.account, booking.instrument)).or_default();
            let Some(sum) = claim.0.checked_add(collected.0) else {
                return refuse(Reason::OutOfRange, QUANTITY);
            };
            claim.0 = sum;
        }
        self.add_negative_entry(number);
        self.cap_uncounted_recalls(booking.account, booking.instrument);
        Ok(())
    }

    fn add_negative_entry(&mut self, reversed: u64) {
        let entries = &mut self.compliance.allocations;
        let original = entries[reversed as usize - 1].clone();
        let (number, quantity) = (entries.len() as u64 + 1, Quantity(-original.quantity.0));
        entries.push(Allocation { number, quantity, decided_at: self.now, ..original });
        self.controls.cancelled_allocations.extend([reversed, number]);
    }

    /// A surrender has less than the `booked` quantity once an excess was returned from it.
    fn check_surrender_is_reversible(&self, number: u64, booked: Quantity) -> Result<(), Refused> {
        let entry = &self.surrenders()[number as usize - 1];
        self.check_open(entry.account, "account_id")?;
        if entry.quantity < booked || self.has_compliance_certificate(entry.account, entry.year) {
            return refuse(Reason::NotReversible, "event");
        }
        Ok(())
    }

    fn reopen_surrender(&mut self, number: u64, booked: Quantity) -> Result<(), Refused> {
        self.check_surrender_is_reversible(number, booked)?;
        let entry = &mut self.compliance.surrenders[number as usize - 1];
        (entry.state, entry.decided_at) = (SurrenderState::Pending, None);
        Ok(())
    }

    fn empty_entrusted_surrender(
        &mut self,
        records: AllowanceRecords,
        withheld: Quantity,
    ) -> Result<(), Refused> {
        let true_up = records.surplus_allocation;
        let surplus =
            true_up.map_or(0, |it| self.compliance.allocations[it as usize - 1].quantity.0);
        self.check_surrender_is_reversible(records.number, Quantity(withheld.0 - surplus))?;
        if let Some(number) = true_up {
            self.take_back_allocation(number)?;
        } else {
            let Surrender { account, instrument, applied_at, .. } =
                self.surrenders()[records.number as usize - 1];
            self.refuse_recalled(account, instrument, |it| it.decided_at >= applied_at)?;
        }
        self.compliance.surrenders[records.number as usize - 1].quantity = Quantity(0);
        Ok(())
    }

    fn restore_lock(&mut self, booking: AllowanceBooking, number: u64) -> Result<(), Refused> {
        let place = number as usize - 1;
        self.check_open(self.locks[place].house, "house_account_id")?;
        self.take_back_allowances(booking.account, booking.instrument, booking.quantity)?;
        self.locks[place].state = LockState::Locked;
        self.locks[place].quantity.0 += booking.quantity.0;
        if !self.plants(Planted::ReversedTakingStillCounts) {
            self.locks[place].taken.0 -= booking.quantity.0;
        }
        Ok(())
    }
}
