//! Reversals of bookings, and of trades that involve loans, collateral or charged fees.

use std::collections::BTreeMap;

use registry_ledger::{Command, ControlsCommand, DayState, Fen, Reversible, Trade};

use super::calls::last_day;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::controls::Booking;
use crate::model::day::Day;

/// A day's sales of collateral and trades with loans, unless they are reversed.
fn financed_trades(model: &Model, day: &Day) -> Vec<Trade> {
    let book = &model.controls;
    let loans = book.money_loans.iter().chain(&book.allowance_loans).map(|it| it.0);
    let all = loans.chain(book.collateral_sales.iter().map(|it| it.trade));
    all.filter(|it| day.deal(it.number).is_some() && !model.is_reversed(day.date, it.number))
        .collect()
}

impl Workload {
    pub(super) fn reversal_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(600) {
            0..4 => self.time_setback(model),
            4..12 => self.reversal_of_any_kind(model, &model.controls.bookings),
            12..72 => self.contest_trade(model),
            72..75 => self.late_trade_reversal(model),
            75..78 => self.release_after_default(model),
            78..80 => self.reversal_of_used_suspense(model),
            80 => self.withdrawal_at_short_bank(model),
            _ => None,
        }
    }

    /// Usually reverses a recent booking.
    pub(super) fn reversal(&mut self, model: &Model) -> Option<Asked> {
        let all = &model.controls.bookings;
        let recent = &all[all.len().saturating_sub(if self.rng.chance(80) { 8 } else { 999 })..];
        let booking = self.rng.pick(recent)?;
        self.reverse_and_repeat(model, booking)
    }

    /// Gives each kind of booking the same chance, so that rare kinds are reversed too.
    pub(super) fn reversal_of_any_kind(
        &mut self,
        model: &Model,
        bookings: &[Booking],
    ) -> Option<Asked> {
        let lasting = bookings.iter().filter(|it| !it.is_reversed);
        let newest: BTreeMap<_, _> = lasting.map(|it| (it.kind(), it)).collect();
        let booking = *self.rng.pick(&Vec::from_iter(newest.into_values()))?;
        self.reverse_and_repeat(model, booking)
    }

    /// Uses the true figures and details, because a node takes them from its journal.
    pub(super) fn reversal_command(&mut self, event: u64, booking: &Booking) -> ControlsCommand {
        let (original, details) = (booking.figures, Box::new(booking.details.clone()));
        ControlsCommand::Reverse { event, original, details, document: self.document() }
    }

    /// Reverses a booking. The reversal or the booking is then often sent again.
    pub(super) fn reverse_and_repeat(&mut self, model: &Model, booking: &Booking) -> Option<Asked> {
        let event = self.or_unknown(booking.event?);
        let reverse = self.reversal_command(event, booking);
        let mut calls = vec![self.decided(reverse.clone())];
        match (booking.figures, booking.details.reference.clone()) {
            _ if self.rng.chance(15) => calls.push(self.decided(reverse)),
            (Reversible::Deposit { account, bank, amount }, Some(reference)) => {
                let booking = Box::new(Command::Deposit { account, bank, amount });
                calls.push((self.officer(), Command::Payment { reference, booking }));
            }
            (Reversible::Fee { account, bank, .. }, _) if booking.details.is_trading_fee => {
                let through = self.some_date(model)?;
                calls.push((self.officer(), Command::ChargeTradingFees { account, bank, through }));
            }
            _ => {}
        }
        self.in_a_row(calls)
    }

    /// The seller objects to a trade of the last day. Officers usually reverse the trade at once.
    pub(super) fn contest_trade(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day(model).filter(|day| day.statements_issued)?;
        let mut trades = financed_trades(model, day);
        trades.retain(|it| !day.objected.contains(&it.seller));
        let is_final = day.state == DayState::Final;
        if trades.is_empty() && is_final && self.rng.chance(20) {
            trades.extend(model.lasting_deals(day).map(|deal| deal.trade));
        }
        let Trade { number, seller: account, seller_bank: bank, .. } = *self.rng.pick(&trades)?;
        let (date, document) = (day.date, self.document());
        let mut commands = vec![Command::RaiseObjection { date, account, text: self.letter() }];
        if is_final {
            commands.push(Command::ChargeTradingFees { account, bank, through: date });
        }
        if self.rng.chance(60) {
            commands.push(Command::Controls(ControlsCommand::ReverseTrade {
                date,
                number,
                document,
            }));
        }
        commands.push(Command::ResolveObjection { date, account, resolution: self.letter() });
        let calls = commands.into_iter().map(|command| (self.officer(), command)).collect();
        self.in_a_row(calls)
    }

    /// Reverses a contested trade of any day, whose debt or pledge may have changed since.
    pub(super) fn late_trade_reversal(&mut self, model: &Model) -> Option<Asked> {
        let mut contested = Vec::new();
        for day in model.days.values() {
            let trades = financed_trades(model, day).into_iter();
            let objected = trades.filter(|it| day.objected.contains(&it.seller));
            contested.extend(objected.map(|it| (day.date, it.number)));
        }
        let ((date, number), document) = (*self.rng.pick(&contested)?, self.document());
        Some(self.decided(ControlsCommand::ReverseTrade { date, number, document }))
    }

    /// Returns one fen of a payment in suspense, and then tries to reverse the whole payment.
    pub(super) fn reversal_of_used_suspense(&mut self, model: &Model) -> Option<Asked> {
        let paid = model.payments.iter().rfind(|it| it.waits().is_some_and(|left| left > 0))?;
        let (bank, reference) = (paid.bank, paid.reference.clone());
        let mut all = model.controls.bookings.iter();
        let receipt = all.find(|it| it.details.reference.as_ref() == Some(&reference))?;
        let reversal = self.reversal_command(receipt.event?, receipt);
        let booking =
            Box::new(Command::ReturnSuspense { bank, amount: Fen(1), document: self.document() });
        let calls =
            vec![(self.officer(), Command::Payment { reference, booking }), self.decided(reversal)];
        self.in_a_row(calls)
    }
}
