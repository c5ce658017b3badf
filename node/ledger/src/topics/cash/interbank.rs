//! The payments between banks. Each is a numbered instruction whose amount never changes, and which
//! the bank confirms by its number.

use std::fmt;

use super::{AMOUNT, BankReference, BookedAs, CashEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{BankId, Date, Fen, TradeNumber};
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// The most instructions in one list.
const LIST_LIMIT: usize = 1_000;

/// Identifies a bank's instruction by its cause, so that the paying and the receiving bank have the
/// same number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InstructionNumber {
    pub date: Date,
    /// The held trade that has settled, or 0 for the day's delivery.
    pub trade: TradeNumber,
}

impl InstructionNumber {
    /// Parses a number such as `PAY-20211216-0`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (date, trade) = text.strip_prefix("PAY-")?.split_once('-')?;
        let date = Date::from_yyyymmdd(date.parse().ok()?)?;
        let number = Self { date, trade: TradeNumber(trade.parse().ok()?) };
        // A number has one spelling, so that a retry is recognised.
        (number.to_string() == text).then_some(number)
    }
}

impl fmt::Display for InstructionNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PAY-{}-{}", self.date.yyyymmdd(), self.trade.0)
    }
}

/// One payment between a bank and the other banks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Instruction {
    /// Negative if the bank pays.
    pub amount: Fen,
    /// The payment's date and reference in the bank's books, once the bank has confirmed it.
    pub paid: Option<(Date, String)>,
}

stored_struct!(Instruction: amount, paid);

/// A bank's statement that it has executed an instruction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Confirmation {
    pub bank: BankId,
    pub number: InstructionNumber,
    pub amount: Fen,
    pub reference: BankReference,
    pub bank_date: Date,
}

impl Ledger {
    /// Returns a bank's first 1,000 instructions for a settlement day.
    #[must_use]
    pub fn instructions_on(
        &self,
        date: Date,
        bank: BankId,
    ) -> Vec<(InstructionNumber, Instruction)> {
        let own = self.cash.instructions.range((bank, date, 0)..=(bank, date, u64::MAX));
        own.take(LIST_LIMIT).map(listed).collect()
    }

    /// Returns the newest 1,000 instructions that a bank has not confirmed, oldest first.
    #[must_use]
    pub fn unconfirmed_instructions(&self, bank: BankId) -> Vec<(InstructionNumber, Instruction)> {
        let Some((last, _)) = self.all_days().last_key_value() else { return Vec::new() };
        let own = self.cash.instructions.range(..=(bank, *last, u64::MAX)).rev();
        let open = own.take_while(|((of, ..), _)| *of == bank).filter(|(_, it)| it.paid.is_none());
        let mut open: Vec<_> = open.take(LIST_LIMIT).map(listed).collect();
        open.reverse();
        open
    }

    /// A bank corrects a mistaken confirmation by confirming again.
    pub(crate) fn confirm_instruction(&mut self, of: &Confirmation) -> Result<Receipt, Rejection> {
        let Confirmation { bank, number, amount, ref reference, bank_date } = *of;
        let InstructionNumber { date, trade } = number;
        let Some(before) = self.cash.instructions.get(&(bank, date, trade.0)).cloned() else {
            let message = messages::unknown_instruction(bank.0, number.to_string());
            return Err(Rejection::new(Reason::UnknownPayment, "instruction_number", message));
        };
        if before.amount != amount {
            let message = messages::instruction_differs(number.to_string(), before.amount, amount);
            return Err(Rejection::new(Reason::ContentMismatch, AMOUNT, message));
        }
        if bank_date > self.today() {
            let message = messages::bank_date_ahead(bank_date);
            return Err(Rejection::new(Reason::FutureDay, "bank_date", message));
        }
        if bank_date < date {
            let message = messages::paid_before_day(bank_date, date);
            return Err(Rejection::new(Reason::OutOfRange, "bank_date", message));
        }
        let paid = Some((bank_date, reference.as_str().to_owned()));
        if paid == before.paid {
            return Ok(Receipt::Done);
        }
        // Only a received payment could be booked again as new money, so only its reference is used up.
        let earlier = before.paid.map(|(_, it)| BankReference::parse(&it)).transpose()?;
        if amount.0 > 0 && earlier.as_ref() != Some(reference) {
            let payment = self.new_payment(bank, reference, BookedAs::Settlement {})?;
            earlier.iter().for_each(|earlier| self.free_reference(bank, earlier));
            self.store_payment(bank, reference, payment);
        }

        self.put(record::Instruction(bank, date, trade.0), Instruction { amount, paid });
        let reference = reference.as_str().to_owned();
        let what =
            CashEvent::InstructionConfirmed { bank, date, trade, amount, reference, bank_date };
        self.record(what, Vec::new());
        Ok(Receipt::Done)
    }
}

fn listed(
    (&(_, date, trade), instruction): (&(BankId, Date, u64), &Instruction),
) -> (InstructionNumber, Instruction) {
    (InstructionNumber { date, trade: TradeNumber(trade) }, instruction.clone())
}
