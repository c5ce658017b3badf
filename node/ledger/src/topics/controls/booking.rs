//! Describes a booking that can be reversed. The ledger stores no past events, so a reversal brings
//! this description with it.

use super::{AllowanceBooking, AllowanceRecords};
use crate::base::calendar::beijing_date;
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity};
use crate::journal::{
    CashControl, CashEvent, Event, EventKind, InstrumentEvent, PledgeEvent, Posting,
};
use crate::topics::cash::BankReference;

/// The postings of an event that can be reversed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reversible {
    Deposit {
        account: AccountId,
        bank: BankId,
        amount: Fen,
    },
    Fee {
        account: AccountId,
        bank: BankId,
        amount: Fen,
    },
    Issuance {
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    },
    Allowances(AllowanceBooking),
    /// A bank's confirmation that it has paid a withdrawal.
    Withdrawal {
        account: AccountId,
        bank: BankId,
        amount: Fen,
    },
    /// Money from suspense that was credited to an account.
    SuspenseAllocation {
        account: AccountId,
        bank: BankId,
        amount: Fen,
    },
    /// Money that entered the market, into suspense or into the reserve.
    Receipt {
        control: CashControl,
        bank: BankId,
        amount: Fen,
    },
    /// Money that left the market from suspense, the reserve, the fees or a pledgee's proceeds.
    Payout {
        control: CashControl,
        bank: BankId,
        amount: Fen,
    },
}

impl Reversible {
    /// Extracts the reversible postings of an event. Returns `None` for an event that cannot be
    /// reversed.
    #[must_use]
    pub fn of(event: &Event) -> Option<Self> {
        use CashEvent::{
            Deposited, FeeCharged, PaidOut, ReserveFunded, SuspenseAllocated, SuspenseDeposited,
            SuspenseReturned, TradingFeesCharged, WithdrawalConfirmed,
        };
        use EventKind::{Cash, Instrument, Pledge};
        let taken = |amount: Fen| amount.0.checked_neg().map(Fen);
        Some(match (&event.what, &*event.postings) {
            (Cash(Deposited {}), &[Posting::Cash { account, bank, amount, .. }, _]) => {
                Self::Deposit { account, bank, amount }
            }
            (
                Cash(FeeCharged { .. } | TradingFeesCharged { .. }),
                &[Posting::Cash { account, bank, amount, .. }, _],
            ) => Self::Fee { account, bank, amount: taken(amount)? },
            (
                Cash(WithdrawalConfirmed { .. }),
                &[Posting::Cash { account, bank, amount, .. }, _],
            ) => Self::Withdrawal { account, bank, amount: taken(amount)? },
            (Cash(SuspenseAllocated { .. }), &[_, Posting::Cash { account, bank, amount, .. }]) => {
                Self::SuspenseAllocation { account, bank, amount }
            }
            (
                Cash(SuspenseDeposited { .. } | ReserveFunded { .. }),
                &[Posting::CashControl { control, bank, amount }, _],
            ) => Self::Receipt { control, bank, amount },
            (
                Cash(SuspenseReturned { .. } | PaidOut { .. })
                | Pledge(PledgeEvent::ProceedsTaken {}),
                &[Posting::CashControl { control, bank, amount }, _],
            ) => Self::Payout { control, bank, amount: taken(amount)? },
            (
                Instrument(InstrumentEvent::Issued { .. }),
                &[Posting::Goods { account, instrument, quantity, .. }, ..],
            ) => Self::Issuance { account, instrument, quantity },
            _ => Self::Allowances(AllowanceBooking::of(event)?.0),
        })
    }
}

/// The effects of a booking apart from its postings. From version 16 of the rules, the node reads
/// them from its journal when a reversal is approved.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BookingDetails {
    /// The date from which the booking counts in its bank's balance. `None` if the details are
    /// unknown.
    pub date: Option<Date>,
    pub reference: Option<BankReference>,
    /// The withdrawal that the booking confirmed.
    pub withdrawal: Option<u64>,
    pub is_trading_fee: bool,
    pub records: Option<AllowanceRecords>,
}

impl BookingDetails {
    /// Returns whether an event adds a bank reference or a bank date to the booking before it.
    #[must_use]
    pub fn continues_booking(event: &Event) -> bool {
        matches!(
            event.what,
            EventKind::Cash(CashEvent::PaymentReferenced { .. } | CashEvent::PaymentDated { .. })
        )
    }

    /// Reads the details of the booking with which `events` begin.
    #[must_use]
    pub fn of(events: &[Event]) -> Self {
        let Some((booking, later)) = events.split_first() else { return Self::default() };
        let mut details = Self {
            date: beijing_date(booking.ledger_time),
            is_trading_fee: matches!(
                booking.what,
                EventKind::Cash(CashEvent::TradingFeesCharged { .. })
            ),
            records: AllowanceBooking::of(booking).map(|(_, records)| records),
            ..Self::default()
        };
        if let EventKind::Cash(CashEvent::WithdrawalConfirmed { withdrawal }) = booking.what {
            details.withdrawal = Some(withdrawal);
        }
        for event in later.iter().take_while(|event| Self::continues_booking(event)) {
            if let EventKind::Cash(CashEvent::PaymentReferenced { reference, .. }) = &event.what {
                details.reference = BankReference::parse(reference).ok();
            } else if let EventKind::Cash(CashEvent::PaymentDated { date, .. }) = event.what {
                details.date = Some(date);
            }
        }
        details
    }
}
