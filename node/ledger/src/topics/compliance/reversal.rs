//! Restores the records of a reversed allocation, recall or surrender.
//!
//! An allocation's entry never changes. Its reversal is a new entry of the same kind with a negative
//! quantity, so that reports about earlier dates keep their figures.

use super::{
    Allocation, AllocationKind, ComplianceEvent, ComplianceStep, Surrender, SurrenderState,
    into_control_account, messages, minus, more_of, negative, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::journal::{EventKind, GoodsControl, Position, Posting};
use crate::ledger::Ledger;
use crate::topics::cluster::Series;
use crate::topics::controls::{AllowanceBooking, AllowanceRecords, UndoneBooking};

impl Ledger {
    /// Returns an account's allocations and recalls of an instrument, without reversed entries and
    /// their reversals.
    pub(crate) fn allocations_in_force(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> impl Iterator<Item = Allocation> {
        let own = self.compliance.books.allocations.of_year(account, instrument.vintage_year());
        own.into_iter().filter(move |it| {
            it.instrument == instrument
                && it.quantity.0 > 0
                && !self.compliance.reversed_allocations.contains_key(&it.number)
        })
    }

    /// Returns the number of a firm's latest pre-allocation or true-up that is not reversed, or 0.
    pub(crate) fn latest_allocation(&self, account: AccountId, instrument: InstrumentCode) -> u64 {
        self.allocations_in_force(account, instrument)
            .filter(|it| it.kind != AllocationKind::Recall)
            .last()
            .map_or(0, |it| it.number)
    }

    pub(crate) fn undo_allocation(
        &mut self,
        booking: AllowanceBooking,
        records: AllowanceRecords,
    ) -> Result<UndoneBooking, Rejection> {
        self.require_not_inherited(booking)?;
        let (entry, debit) = self.returnable_allocation(booking, records.number)?;
        let credit =
            more_of(records.source, booking.instrument, Position::Registered, booking.quantity);
        Ok(UndoneBooking {
            postings: vec![credit, debit],
            consequences: vec![self.cancel_allocation(entry)],
        })
    }

    pub(crate) fn undo_recall(
        &mut self,
        booking: AllowanceBooking,
        records: AllowanceRecords,
    ) -> Result<UndoneBooking, Rejection> {
        let AllowanceBooking { account, instrument, quantity, .. } = booking;
        let entry = self
            .stated_allocation(booking, records.number)
            .filter(|it| it.kind == AllocationKind::Recall);
        let entry = entry.ok_or_else(UndoneBooking::mismatch)?;
        if let Some(collected) = self.compliance.collected_recalls.get(&entry.number) {
            let owed = plus(self.pending_recall(account, instrument), *collected)?;
            self.put(record::PendingRecall(account, instrument), owed);
            self.remove(record::CollectedRecall(entry.number));
        }
        let postings = vec![
            more_of(account, instrument, Position::Registered, quantity),
            self.return_to_circulation(instrument, GoodsControl::Recalled, quantity),
        ];
        Ok(UndoneBooking { postings, consequences: vec![self.cancel_allocation(entry)] })
    }

    /// Makes an approved surrender wait for its province's decision again. It keeps the date of its
    /// application, so the firm does not become late.
    pub(crate) fn undo_surrender(
        &mut self,
        booking: AllowanceBooking,
        records: AllowanceRecords,
    ) -> Result<UndoneBooking, Rejection> {
        let AllowanceBooking { account, instrument, quantity, .. } = booking;
        let approved = self.reversible_surrender(instrument, records)?;
        if approved.is_entrusted() || (approved.holder(), approved.quantity) != (account, quantity)
        {
            return Err(UndoneBooking::mismatch());
        }
        let postings = vec![
            more_of(account, instrument, Position::PendingOut, quantity),
            self.return_to_circulation(instrument, GoodsControl::Surrendered, quantity),
        ];
        let pending = Surrender { state: SurrenderState::Pending, decided_at: None, ..approved };
        Ok(UndoneBooking {
            postings,
            consequences: vec![self.replace_surrender(pending, quantity)],
        })
    }

    /// Returns everything that a province withheld to its account. The firm never applied for the
    /// surrender, so the surrender stays approved, with a quantity of zero.
    pub(crate) fn undo_entrusted_surrender(
        &mut self,
        booking: AllowanceBooking,
        records: AllowanceRecords,
    ) -> Result<UndoneBooking, Rejection> {
        let AllowanceBooking { account, instrument, quantity: withheld, .. } = booking;
        self.require_not_inherited(booking)?;
        let approved = self.reversible_surrender(instrument, records)?;
        let (quantity, surplus) = (approved.quantity, minus(withheld, approved.quantity)?);
        if !approved.is_entrusted()
            || approved.account != account
            || (surplus.0 != 0) != records.surplus_allocation.is_some()
        {
            return Err(UndoneBooking::mismatch());
        }
        let surplus = AllowanceBooking { quantity: surplus, ..booking };
        let allocation = records
            .surplus_allocation
            .map(|number| self.returnable_allocation(surplus, number))
            .transpose()?;
        if allocation.is_none() {
            // Without a true-up's number, only the times show which entry came first.
            self.require_no_recall(booking, |it| Some(it.decided_at) >= approved.decided_at)?;
        }

        let mut postings = vec![
            more_of(records.source, instrument, Position::Registered, withheld),
            self.return_to_circulation(instrument, GoodsControl::Surrendered, quantity),
        ];
        let mut consequences =
            vec![self.replace_surrender(Surrender { quantity: Quantity(0), ..approved }, quantity)];
        if let Some((entry, debit)) = allocation {
            postings.push(debit);
            consequences.push(self.cancel_allocation(entry));
        }
        Ok(UndoneBooking { postings, consequences })
    }

    /// Returns an entry that is in force and has the figures that the reversal states.
    fn stated_allocation(&self, booking: AllowanceBooking, number: u64) -> Option<Allocation> {
        self.allocations_in_force(booking.account, booking.instrument)
            .find(|it| (it.number, it.quantity) == (number, booking.quantity))
    }

    /// Checks that a firm can return an allocation. Returns its entry and the firm's debit.
    fn returnable_allocation(
        &self,
        booking: AllowanceBooking,
        number: u64,
    ) -> Result<(Allocation, Posting), Rejection> {
        let AllowanceBooking { account, instrument, quantity, .. } = booking;
        let entry =
            self.stated_allocation(booking, number).filter(|it| it.kind != AllocationKind::Recall);
        let entry = entry.ok_or_else(UndoneBooking::mismatch)?;
        self.require_no_recall(booking, |it| it.number > number)?;
        Ok((entry, self.take_back_allowances(account, instrument, quantity)?))
    }

    /// Rejects if a later or pending recall may already take back the booking's allowances.
    fn require_no_recall(
        &self,
        booking: AllowanceBooking,
        is_later: impl Fn(&Allocation) -> bool,
    ) -> Result<(), Rejection> {
        let AllowanceBooking { account, instrument, .. } = booking;
        let mut entries = self.allocations_in_force(account, instrument);
        if let Some(recall) = entries.find(|it| it.kind == AllocationKind::Recall && is_later(it)) {
            return Err(Rejection::new(
                Reason::NotReversible,
                "event",
                messages::allocation_recalled(recall.number),
            ));
        }
        if let Quantity(owed @ 1..) = self.pending_recall(account, instrument) {
            return Err(Rejection::new(
                Reason::RecallPending,
                "event",
                messages::allocation_being_recalled(owed),
            ));
        }
        Ok(())
    }

    /// Returns an approved surrender, unless its firm is closed or has its certificate for that year.
    fn reversible_surrender(
        &self,
        instrument: InstrumentCode,
        records: AllowanceRecords,
    ) -> Result<Surrender, Rejection> {
        let found = self.compliance.books.surrenders.get(records.number).filter(|it| {
            (it.state, it.instrument, it.holder())
                == (SurrenderState::Approved, instrument, records.source)
                && it.offset().is_none()
        });
        let surrender = found.ok_or_else(UndoneBooking::mismatch)?;
        let (account, year) = (surrender.account, u32::from(surrender.year));
        self.known_balances(account, "account_id")?;
        let certificate =
            record::IssuedDocument(account, year, ComplianceStep::Certificates as u32);
        if self.compliance.issued_documents.find(certificate).is_some() {
            return Err(Rejection::new(
                Reason::NotReversible,
                "event",
                messages::surrender_certified(account.0, year),
            ));
        }
        Ok(surrender)
    }

    /// Appends the negative entry for an allocation or a recall, and returns its event.
    fn cancel_allocation(&mut self, entry: Allocation) -> EventKind {
        let Allocation { number: reverses, account, instrument, .. } = entry;
        let (number, quantity) = (self.next_number(Series::Allocation), negative(entry.quantity));
        let opposite = Allocation { number, quantity, decided_at: self.now(), ..entry };
        self.change_entitlement(account, instrument, |it| it.count_entry(&opposite));
        self.limit_uncounted_recalls(account, instrument);
        self.put(record::Allocation(number), opposite);
        self.put(record::ReversedAllocation(reverses), number);
        self.suspend_undertakings(account, instrument);
        let pending_recall = self.pending_recall(account, instrument);
        ComplianceEvent::AllocationReversed {
            allocation: number,
            reverses,
            account,
            pending_recall,
        }
        .into()
    }

    /// Stores a surrender of which `quantity` was reversed, and returns its event.
    fn replace_surrender(&mut self, surrender: Surrender, quantity: Quantity) -> EventKind {
        let Surrender { number, account, year, .. } = surrender;
        let is_pending = surrender.state == SurrenderState::Pending;
        self.reduce_surrender(surrender, quantity);
        ComplianceEvent::SurrenderReversed {
            surrender: number,
            account,
            year,
            quantity,
            is_pending,
        }
        .into()
    }

    /// Counts retired allowances as held again, and returns the debit of their control account.
    pub(super) fn return_to_circulation(
        &mut self,
        instrument: InstrumentCode,
        control: GoodsControl,
        quantity: Quantity,
    ) -> Posting {
        self.retire(instrument, negative(quantity));
        into_control_account(instrument, control, negative(quantity))
    }
}
