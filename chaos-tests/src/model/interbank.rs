//! The numbered payments between banks, and their confirmations.

use registry_ledger::{
    BankId, BankReference, Confirmation, Date, Fen, Instruction, InstructionNumber, Ledger, Reason,
    Receipt, TradeNumber,
};

use super::calendar::{beijing_day, day_number};
use super::compare::{Difference, same};
use super::positions::fits;
use super::{Model, Outcome, refuse};

#[derive(Clone, Debug)]
pub(super) struct InterbankPayment {
    pub(super) bank: BankId,
    pub(super) number: InstructionNumber,
    pub(super) amount: Fen,
    paid: Option<(Date, BankReference)>,
}

impl Model {
    pub(super) fn issue_instruction(
        &mut self,
        bank: BankId,
        date: Date,
        trade: TradeNumber,
        fen: i128,
    ) {
        *self.instructed_interbank.entry(bank).or_default() += fen;
        if fen != 0 {
            let (number, amount) = (InstructionNumber { date, trade }, Fen(fits(fen)));
            self.interbank_payments.push(InterbankPayment { bank, number, amount, paid: None });
        }
    }

    pub(super) fn confirm_instruction(&mut self, of: &Confirmation) -> Outcome {
        let is_it = |it: &InterbankPayment| (it.bank, it.number) == (of.bank, of.number);
        let Some(place) = self.interbank_payments.iter().position(is_it) else {
            return refuse(Reason::UnknownPayment, "instruction_number");
        };
        if self.interbank_payments[place].amount != of.amount {
            return refuse(Reason::ContentMismatch, "amount_yuan");
        }
        if day_number(of.bank_date) > beijing_day(self.now) {
            return refuse(Reason::FutureDay, "bank_date");
        }
        if of.bank_date < of.number.date {
            return refuse(Reason::OutOfRange, "bank_date");
        }
        let earlier = self.interbank_payments[place].paid.clone().map(|(_, reference)| reference);
        if of.amount.0 > 0 && earlier.as_ref() != Some(&of.reference) {
            self.use_reference(of.bank, &of.reference, earlier.as_ref())?;
        }
        self.interbank_payments[place].paid = Some((of.bank_date, of.reference.clone()));
        Ok(Receipt::Done)
    }
}

pub(super) fn compare(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for bank in model.banks.keys() {
        let own =
            model.interbank_payments.iter().filter(|it| it.bank == *bank && it.paid.is_none());
        let mut open: Vec<_> =
            own.map(|it| (it.number, Instruction { amount: it.amount, paid: None })).collect();
        open.sort_by_key(|(number, _)| (number.date, number.trade));
        same(
            || format!("open instructions of bank {}", bank.0),
            &open,
            &ledger.unconfirmed_instructions(*bank),
        )?;
    }
    Ok(())
}
