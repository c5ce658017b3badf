//! The lists of reversible bookings, and the reversal of payments and issuances.

use registry_ledger::journal::CashControl;
use registry_ledger::{
    AccountId, AllowanceBookingKind, BankId, BankReference, BookingDetails, Fen, Ledger, Reason,
    Reversible,
};

use super::recorded;
use crate::model::calendar::{beijing_day, date_of};
use crate::model::cash::ControlAccount;
use crate::model::payments::Paid;
use crate::model::pre_trade::Reservable;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

/// An entry that can be reversed.
#[derive(Clone, Debug)]
pub(in crate::model) struct Booking {
    /// The event's number. It is unknown until the command has ended.
    pub(in crate::model) event: Option<u64>,
    /// The events that the same command wrote after this one.
    events_after: u64,
    pub(in crate::model) figures: Reversible,
    /// The document of an issuance.
    pub(in crate::model) document: Option<String>,
    pub(in crate::model) details: BookingDetails,
    pub(in crate::model) is_reversed: bool,
}

impl Booking {
    /// The name under which a test counts the reversals of this kind of booking.
    pub(in crate::model) fn kind(&self) -> &'static str {
        match self.figures {
            Reversible::Deposit { .. } => "reversed: deposit",
            Reversible::Fee { .. } if self.details.is_trading_fee => "reversed: trading fees",
            Reversible::Fee { .. } => "reversed: fee",
            Reversible::Issuance { .. } => "reversed: issuance",
            Reversible::Withdrawal { .. } => "reversed: withdrawal",
            Reversible::SuspenseAllocation { .. } => "reversed: allocation from suspense",
            Reversible::Receipt { control: CashControl::Suspense, .. } => "reversed: suspense",
            Reversible::Receipt { .. } => "reversed: funding",
            Reversible::Payout { control: CashControl::Suspense, .. } => "reversed: return",
            Reversible::Payout { control: CashControl::Proceeds, .. } => "reversed: taken proceeds",
            Reversible::Payout { .. } => "reversed: payout",
            Reversible::Allowances(booking) => match booking.kind {
                AllowanceBookingKind::Allocation => "reversed: allocation",
                AllowanceBookingKind::Recall => "reversed: recall",
                AllowanceBookingKind::Surrender => "reversed: surrender",
                AllowanceBookingKind::EntrustedSurrender => "reversed: entrusted surrender",
                AllowanceBookingKind::LockTaking => "reversed: lock taking",
            },
        }
    }
}

impl Model {
    fn booking_list(&mut self, figures: Reversible) -> &mut Vec<Booking> {
        match figures {
            Reversible::Allowances(_) => &mut self.controls.allowance_bookings,
            _ => &mut self.controls.bookings,
        }
    }

    /// The booking that the current command has made.
    fn new_booking(&mut self) -> Option<&mut Booking> {
        let newest =
            [self.controls.bookings.last_mut(), self.controls.allowance_bookings.last_mut()];
        newest.into_iter().flatten().find(|it| it.event.is_none())
    }

    /// Adds a booking to its list. The caller can complete the returned details.
    pub(in crate::model) fn note_booking(
        &mut self,
        figures: Reversible,
        document: Option<&str>,
    ) -> &mut BookingDetails {
        let booking = Booking {
            event: None,
            events_after: 0,
            figures,
            document: document.map(str::to_owned),

            details: BookingDetails {
                date: date_of(beijing_day(self.now)),
                ..BookingDetails::default()
            },
            is_reversed: false,
        };
        let list = self.booking_list(figures);
        list.push(booking);
        &mut list.last_mut().expect("the booking was just added").details
    }

    /// The details of the booking that the current command has made.
    pub(super) fn new_booking_details(&mut self) -> Option<&mut BookingDetails> {
        self.new_booking().map(|it| &mut it.details)
    }

    /// Notes that the command ends with one more event: a bank's reference, or else an approval.
    pub(in crate::model) fn note_closing_event(&mut self, reference: Option<&BankReference>) {
        if let Some(booking) = self.new_booking() {
            booking.events_after += 1;
            booking.details.reference = reference.cloned().or(booking.details.reference.take());
        }
    }

    pub(in crate::model) fn learn_booking_event(&mut self, ledger: &Ledger) {
        self.controls.events = ledger.next_event() - 1;
        let last = self.controls.events;
        if let Some(booking) = self.new_booking() {
            booking.event = Some(last - booking.events_after);
        }
    }

    /// The figures come from the model's own list. A node refuses a command with other figures.
    pub(super) fn reverse(&mut self, event: u64, stated: Reversible, document: &str) -> Outcome {
        check_text(document, 200, "document")?;
        let Some(place) = self.booking_list(stated).iter().position(|it| it.event == Some(event))
        else {
            return refuse(Reason::NotReversible, "event");
        };
        let booking = self.booking_list(stated)[place].clone();
        if booking.is_reversed && !self.plants(Planted::ReversedTwice) {
            return refuse(Reason::AlreadyReversed, "event");
        }
        let before: Vec<_> = self.banks.keys().map(|bank| (*bank, self.must_hold(*bank))).collect();
        self.undo_booking(&booking)?;
        if let Some(date) = booking.details.date {
            let is_repaid_today = matches!(
                booking.figures,
                Reversible::Payout { control: CashControl::Proceeds, .. }
            );
            for (bank, held) in before {
                if !is_repaid_today && !self.plants(Planted::ReversalNotBackdated) {
                    self.backdate(bank, date, self.must_hold(bank) - held);
                }
            }
            if let Reversible::Fee { account, amount, .. } = booking.figures
                && booking.details.is_trading_fee
            {
                self.adjust_fees(account, amount.0.into());
            }
        }
        self.booking_list(stated)[place].is_reversed = true;
        self.note(booking.kind());
        recorded()
    }

    fn undo_booking(&mut self, booking: &Booking) -> Result<(), Refused> {
        let reference = booking.details.reference.as_ref();
        match booking.figures {
            Reversible::Deposit { account, bank, amount } => {
                self.take_back_money(account, bank, amount)?;
                self.undo_receipt(bank, amount, reference);
            }
            Reversible::Receipt { control, bank, amount } => {
                let left = self.referenced_payment(bank, reference).and_then(|paid| paid.waits());
                if left.is_some_and(|left| left < amount.0.into()) {
                    return refuse(Reason::SuspenseShort, "amount_yuan");
                }
                self.change_control(bank, control, -amount.0)?;
                self.undo_receipt(bank, amount, reference);
            }
            Reversible::SuspenseAllocation { account, bank, amount } => {
                self.take_back_money(account, bank, amount)?;
                self.change_control(bank, CashControl::Suspense, amount.0)?;
                self.refill_payment(bank, amount, reference);
            }
            Reversible::Payout { control, bank, amount } => {
                self.change_control(bank, control, amount.0)?;
                self.pay_out(bank, -i128::from(amount.0));
                self.refill_payment(bank, amount, reference);
            }
            Reversible::Withdrawal { account, bank, amount } => {
                self.check_open(account, "account_id")?;
                self.pay_out(bank, -i128::from(amount.0));
                match self.plants(Planted::ReversedWithdrawalIsAvailable) {
                    true => self.positions.post_cash(account, bank, amount.0.into()),
                    false => self.reopen_withdrawal(booking.details.withdrawal.expect("a number")),
                }
            }
            Reversible::Fee { account, bank, amount } => {
                self.check_open(account, "account_id")?;
                self.change_control(bank, CashControl::Fees, -amount.0)?;
                self.positions.post_cash(account, bank, amount.0.into());
            }
            Reversible::Issuance { account, instrument, quantity } => {
                self.take_back_allowances(account, instrument, quantity)?;
                self.issues.push((instrument, -i128::from(quantity.0)));
            }
            Reversible::Allowances(figures) => {
                self.undo_allowance_booking(
                    figures,
                    booking.details.records.expect("its records"),
                )?;
            }
        }
        Ok(())
    }

    fn take_back_money(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<(), Refused> {
        self.check_open(account, "account_id")?;
        self.refuse_frozen(account, "account_id")?;
        if self.positions.cash(account, bank) < amount.0.into() {
            return refuse(Reason::InsufficientCash, "amount_yuan");
        }
        self.check_reservation_stays(account, Reservable::Money(bank), amount.0.into())?;
        self.positions.post_cash(account, bank, -i128::from(amount.0));
        Ok(())
    }

    /// Adds an amount to a control account, unless the balance would become negative.
    fn change_control(
        &mut self,
        bank: BankId,
        control: CashControl,
        fen: i64,
    ) -> Result<(), Refused> {
        let which = match control {
            CashControl::Fees => ControlAccount::Fees,
            CashControl::Reserve => ControlAccount::Reserve,
            CashControl::Suspense => ControlAccount::Suspense,
            CashControl::Proceeds if fen > 0 => {
                self.pledges.proceeds.push((bank, fen.into()));
                return Ok(());
            }
            _ => unreachable!("no reversal adds {fen} to {control:?}"),
        };
        if self.control_account(bank, which) + i128::from(fen) < 0 {
            return refuse(Reason::InsufficientCash, "amount_yuan");
        }
        self.post_to(bank, which, fen.into());
        Ok(())
    }

    fn undo_receipt(&mut self, bank: BankId, amount: Fen, reference: Option<&BankReference>) {
        self.add_deposit(bank, Fen(-amount.0));
        let freed = reference.filter(|_| !self.plants(Planted::ReferenceStaysUsed));
        self.payments.retain(|it| (it.bank, Some(&it.reference)) != (bank, freed));
        self.payments
            .retain(|it| it.bank != bank || freed.is_none() || it.stands_for.as_ref() != freed);
    }

    fn refill_payment(&mut self, bank: BankId, amount: Fen, reference: Option<&BankReference>) {
        if let Some(paid) = self.referenced_payment(bank, reference) {
            paid.given.push(Fen(-amount.0));
        }
    }

    fn referenced_payment(
        &mut self,
        bank: BankId,
        reference: Option<&BankReference>,
    ) -> Option<&mut Paid> {
        self.payments.iter_mut().find(|it| (it.bank, Some(&it.reference)) == (bank, reference))
    }
}
