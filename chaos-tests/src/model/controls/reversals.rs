//! Deposits, fees and issuances as a list, and their reversal.

use registry_ledger::{BankReference, Fen, Ledger, Reason, Reversible};

use super::recorded;
use crate::model::cash::ControlAccount;
use crate::model::positions::Position;
use crate::model::pre_trade::Reservable;
use crate::model::{Model, Outcome, Planted, check_text, refuse};

/// An entry that can be reversed.
#[derive(Clone, Debug)]
pub(in crate::model) struct Booking {
    /// The event's number. It is unknown until the command has ended.
    pub(in crate::model) event: Option<u64>,
    /// The events that the same command wrote after this one.
    events_after: u64,
    pub(in crate::model) figures: Reversible,
    /// The document of an issuance since version 12 of the rules.
    pub(in crate::model) document: Option<String>,
    /// Whether a reversal leaves the document to an earlier issuance, as it does since version 13.
    pub(super) keeps_earlier_use: bool,
    pub(in crate::model) reference: Option<BankReference>,
    pub(in crate::model) is_reversed: bool,
}

impl Model {
    pub(in crate::model) fn note_booking(&mut self, figures: Reversible, document: Option<&str>) {
        self.controls.bookings.push(Booking {
            event: None,
            events_after: 0,
            figures,
            document: document.filter(|_| self.has_twelfth_rules()).map(str::to_owned),
            keeps_earlier_use: self.has_thirteenth_rules(),
            reference: None,
            is_reversed: false,
        });
    }

    /// Notes that the command ends with one more event: a bank's reference, or else an approval.
    pub(in crate::model) fn note_closing_event(&mut self, reference: Option<&BankReference>) {
        if let Some(booking) = self.controls.bookings.last_mut().filter(|it| it.event.is_none()) {
            booking.events_after += 1;
            booking.reference = reference.cloned().or(booking.reference.take());
        }
    }

    pub(in crate::model) fn learn_booking_event(&mut self, ledger: &Ledger) {
        self.controls.events = ledger.next_event() - 1;
        if let Some(booking) = self.controls.bookings.last_mut() {
            booking.event.get_or_insert_with(|| self.controls.events - booking.events_after);
        }
    }

    /// The figures come from the model's own list. A node refuses a command with other figures.
    pub(super) fn reverse(&mut self, event: u64, document: &str) -> Outcome {
        check_text(document, 200, "document")?;
        let Some(place) = self.controls.bookings.iter().position(|it| it.event == Some(event))
        else {
            return refuse(Reason::NotReversible, "event");
        };
        let booking = self.controls.bookings[place].clone();
        if booking.is_reversed && !self.plants(Planted::ReversedTwice) {
            return refuse(Reason::AlreadyReversed, "event");
        }
        match booking.figures {
            Reversible::Deposit { account, bank, amount } => {
                self.check_open(account, "account_id")?;
                self.refuse_frozen(account, "account_id")?;
                if self.positions.cash(account, bank) < amount.0.into() {
                    return refuse(Reason::InsufficientCash, "amount_yuan");
                }
                self.check_reservation_stays(account, Reservable::Money(bank), amount.0.into())?;
                self.positions.post_cash(account, bank, -i128::from(amount.0));
                self.add_deposit(bank, Fen(-amount.0));
                let freed = booking.reference.filter(|_| !self.plants(Planted::ReferenceStaysUsed));
                self.payments.retain(|it| (it.bank, Some(&it.reference)) != (bank, freed.as_ref()));
            }
            Reversible::Fee { account, bank, amount } => {
                self.check_open(account, "account_id")?;
                if self.control_account(bank, ControlAccount::Fees) < amount.0.into() {
                    return refuse(Reason::InsufficientCash, "amount_yuan");
                }
                self.post_to(bank, ControlAccount::Fees, -i128::from(amount.0));
                self.positions.post_cash(account, bank, amount.0.into());
            }
            Reversible::Issuance { account, instrument, quantity } => {
                let tonnes = self.check_registered(account, instrument, quantity)?;
                self.refuse_frozen(account, "account_id")?;
                self.post(account, instrument, Position::Registered, -tonnes);
                self.issues.push((instrument, -tonnes));
            }
        }
        self.controls.bookings[place].is_reversed = true;
        recorded()
    }
}
