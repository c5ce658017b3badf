//! Describes the reversible bookings that move allowances, other than issuances and trades.

use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::journal::{ComplianceEvent, Event, EventKind, LockEvent, Posting};
use crate::topics::compliance::AllocationKind;

/// A booking of allowances, as a reversal states it for the checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AllowanceBooking {
    pub kind: AllowanceBookingKind,
    /// The account that each kind names.
    pub account: AccountId,
    pub instrument: InstrumentCode,
    /// The whole quantity that the booking debited.
    pub quantity: Quantity,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AllowanceBookingKind {
    /// A pre-allocation or a true-up. The account received the allowances.
    Allocation,
    /// The account gave the allowances back.
    Recall,
    /// The approval of a surrender. The account supplied the allowances.
    Surrender,
    /// A province's surrender for a firm. The account is that firm.
    EntrustedSurrender,
    /// A clearing house took locked allowances. The account received them.
    LockTaking,
}

/// The records that a booking of allowances created or changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AllowanceRecords {
    /// The number of the allocation, the surrender or the lock.
    pub number: u64,
    /// The account that the booking debited.
    pub source: AccountId,
    /// The allocation that gave the surplus of an entrusted surrender to the firm.
    pub surplus_allocation: Option<u64>,
}

impl AllowanceBooking {
    /// Reads a booking from its event. Returns `None` for every other event.
    #[expect(clippy::wildcard_enum_match_arm, reason = "other events are no such booking")]
    pub(super) fn of(event: &Event) -> Option<(Self, AllowanceRecords)> {
        use AllowanceBookingKind as Kind;
        use ComplianceEvent::{Allocated, HelpApproved, SurrenderApproved, SurrenderEntrusted};
        use EventKind::{Compliance, Lock};
        let &[Posting::Goods { account: source, instrument, quantity, .. }, credit, ..] =
            &*event.postings
        else {
            return None;
        };
        let mut account =
            if let Posting::Goods { account, .. } = credit { account } else { source };
        let mut surplus_allocation = None;
        let (kind, number) = match event.what {
            Compliance(Allocated { allocation, kind: AllocationKind::Recall, .. }) => {
                (Kind::Recall, allocation)
            }
            Compliance(Allocated { allocation, .. }) => (Kind::Allocation, allocation),
            Compliance(SurrenderApproved { surrender } | HelpApproved { surrender, .. }) => {
                (Kind::Surrender, surrender)
            }
            Compliance(SurrenderEntrusted { surrender, account: firm, allocation, .. }) => {
                (account, surplus_allocation) = (firm, (allocation != 0).then_some(allocation));
                (Kind::EntrustedSurrender, surrender)
            }
            Lock(LockEvent::LockTaken { lock, .. }) => (Kind::LockTaking, lock),
            _ => return None,
        };
        let quantity = Quantity(quantity.0.checked_neg()?);
        Some((
            Self { kind, account, instrument, quantity },
            AllowanceRecords { number, source, surplus_allocation },
        ))
    }
}
