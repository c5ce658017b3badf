//! Reverses a settled trade by order of two officers. The trade keeps its status, and the
//! day's clearing, prices and payment instructions do not change.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::{ControlsEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, Fen, InstrumentCode, Quantity, Trade, TradeNumber};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::{OldRule, RepoPayment};
use crate::topics::cash::{
    cash_credit_posting, cash_debit_posting, into_control_account, minus, out_of_control_account,
};
use crate::topics::compliance::{less_of, more_of};
use crate::topics::holder::account::insufficient_holding;
use crate::topics::outflow::{Outflow, Purpose};

pub(super) const TRADE: &str = "trade_number";

/// The parties, quantity and amount of a reversed trade. They are subtracted from the day's sums
/// when trading fees and carry-over limits are computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReversedTrade {
    /// The number of the reversal event.
    event: u64,
    buyer: AccountId,
    seller: AccountId,
    pub(super) instrument: InstrumentCode,
    quantity: Quantity,
    amount: Fen,
}

stored_struct!(ReversedTrade: event, buyer, seller, instrument, quantity, amount);

impl ReversedTrade {
    pub(super) fn of(trade: &Trade, event: u64) -> Self {
        let Trade { buyer, seller, instrument, quantity, .. } = *trade;
        Self {
            event,
            buyer,
            seller,
            instrument,
            quantity,
            amount: trade.amount().unwrap_or_default(),
        }
    }

    /// Returns a reversal that adds the trade to the day's sums.
    fn negated(self) -> Self {
        let (quantity, amount) = (self.quantity.0.saturating_neg(), self.amount.0.saturating_neg());
        Self { quantity: Quantity(quantity), amount: Fen(amount), ..self }
    }
}

impl Ledger {
    /// Returns the number of the event that reversed a trade, if any.
    #[must_use]
    pub fn trade_reversal(&self, date: Date, number: TradeNumber) -> Option<u64> {
        self.controls.reversed_trades.get(&(date, number.0)).map(|reversed| reversed.event)
    }

    /// Returns the reversed trades of a day, each with the event that reversed it.
    #[must_use]
    pub fn trade_reversals_on(&self, date: Date) -> BTreeMap<TradeNumber, u64> {
        let reversed = self.controls.reversed_trades.range((date, 0)..=(date, u64::MAX));
        reversed.map(|((_, number), it)| (TradeNumber(*number), it.event)).collect()
    }

    pub(super) fn reverse_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;
        if self.controls.corrected_trades.get(&(date, number.0)).is_some_and(|it| !it.is_reversed) {
            return self.correct_trade(date, number, None, document);
        }
        let trade = self.reversible_trade(date, number)?;
        let Trade { buyer, seller, buyer_bank, seller_bank, quantity, .. } = trade;
        let amount = trade.amount().unwrap_or_default();
        let (loans, sale) =
            (self.outstanding_loans(date, &trade), self.collateral_sale(date, &trade));
        // The allowances that go on to the reserve or into a pledge pass through `registered`.
        let passed_on = if sale.is_some() { quantity } else { loans.seller_owes };
        let mut postings = self.returned_allowances(&trade, loans.locked_allowances, passed_on)?;
        let share = sale.map_or(Fen(0), |sale| sale.share);
        postings.extend(self.returned_proceeds(
            &trade,
            minus(amount, share)?,
            loans.locked_proceeds,
        )?);
        postings.extend(sale.map(|sale| self.check_sale_reversal(date, sale, &trade)).transpose()?);
        postings.push(cash_credit_posting(buyer, buyer_bank, CashPosition::Available, amount));
        if buyer_bank != seller_bank {
            postings.push(into_control_account(seller_bank, CashControl::Interbank, amount));
            postings.push(out_of_control_account(buyer_bank, CashControl::Interbank, amount));
        }
        let lender = (loans.seller_owes.0 > 0).then(|| self.open_reserve_account()).transpose()?;

        self.post_money(&postings);
        let (payer, payee) = ((seller, seller_bank), (buyer, buyer_bank));
        self.note_repo_payment(RepoPayment { payer, payee, amount });
        self.keep_purchases(date, &trade);
        self.put(
            record::ReversedTrade(date, number.0),
            ReversedTrade::of(&trade, self.next_event()),
        );
        let what =
            ControlsEvent::TradeReversed { date, trade: number, document: document.to_owned() };
        let receipt = self.record_decision(what, postings);
        if !self.replays(OldRule::IncompleteReversals) {
            self.unwind_loans(date, &trade, loans, lender);
            if let Some(sale) = sale {
                self.restore_pledge(date, &trade, sale);
            }
            for party in [buyer, seller] {
                self.refund_trading_fee(party, date, amount);
            }
        }
        Ok(receipt)
    }

    fn reversible_trade(&self, date: Date, number: TradeNumber) -> Result<Trade, Rejection> {
        let (day, trade_number) = (self.known_day(date)?, number.0);
        let refuse = |reason, message| Err(Rejection::new(reason, TRADE, message));
        let Some(found) = self.trade(date, number) else {
            return refuse(Reason::UnknownTrade, messages::unknown_trade(trade_number, date));
        };
        if !found.status.is_settled() {
            let message = messages::trade_not_delivered(trade_number, date);
            return refuse(Reason::NotReversible, message);
        }
        if let Some(event) = self.trade_reversal(date, number) {
            let message = messages::trade_already_reversed(event, trade_number, date);
            return refuse(Reason::AlreadyReversed, message);
        }
        let has_objected = |party| day.objections.contains_key(&(party, 1));
        if !has_objected(found.trade.buyer) && !has_objected(found.trade.seller) {
            if self.replays(OldRule::CorrectionsNeedDisputes) {
                return refuse(
                    Reason::UnknownObjection,
                    messages::no_objection(trade_number, date),
                );
            }
            self.require_correctable(date)?;
        }
        Ok(found.trade)
    }

    /// Returns the postings that give a trade's allowances back to the seller. The seller gets
    /// `registered` in that position, and the rest in `trading`.
    fn returned_allowances(
        &self,
        trade: &Trade,
        locked: Quantity,
        registered: Quantity,
    ) -> Result<Vec<Posting>, Rejection> {
        let Trade { buyer, seller, instrument, quantity, .. } = *trade;
        let mut postings = self.taken_allowances(buyer, instrument, quantity, locked)?;
        let trading = Quantity(quantity.0.saturating_sub(registered.0));
        let given = [(Position::Trading, trading), (Position::Registered, registered)].into_iter();
        let given = given.filter(|(_, part)| part.0 > 0);
        postings.extend(given.map(|(position, part)| more_of(seller, instrument, position, part)));
        Ok(postings)
    }

    /// Returns the postings that take allowances from an account's `pending_in`, `trading` and
    /// `registered` positions, in that order. The part `locked` comes from its security instead.
    pub(super) fn taken_allowances(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        locked: Quantity,
    ) -> Result<Vec<Posting>, Rejection> {
        let mut held = self.known_balances(account, TRADE)?.holding(instrument);
        let mut missing = quantity.0.saturating_sub(locked.0);
        let parts =
            [Position::PendingIn, Position::Trading, Position::Registered].map(|position| {
                let part = held.position_mut(position).0.min(missing);
                missing = missing.saturating_sub(part);
                (position, Quantity(part))
            });
        let [_, (_, from_trading), _] = parts;
        let outflow = Outflow::new(account, Purpose::TradeReversal);
        self.check_outflow(outflow.of_trading(instrument, from_trading), TRADE)?;
        if missing > 0 {
            let free = Quantity(quantity.0.saturating_sub(missing));
            return Err(insufficient_holding(account, instrument, free, quantity));
        }
        let taken =
            parts.into_iter().chain([(Position::Pledged, locked)]).filter(|(_, part)| part.0 > 0);
        Ok(taken.map(|(position, part)| less_of(account, instrument, position, part)).collect())
    }

    /// Returns the postings that take `amount` back from a trade's seller. The part `locked` comes
    /// from the seller's security.
    fn returned_proceeds(
        &self,
        trade: &Trade,
        amount: Fen,
        locked: Fen,
    ) -> Result<Vec<Posting>, Rejection> {
        let (seller, bank, available) = (trade.seller, trade.seller_bank, minus(amount, locked)?);
        if available.0 > 0 {
            self.available_cash(Purpose::TradeReversal, seller, bank, available)?;
        } else {
            self.known_balances(seller, "account_id")?;
            self.check_outflow(Outflow::new(seller, Purpose::TradeReversal), "account_id")?;
        }
        let parts = [(CashPosition::Available, available), (CashPosition::PendingOut, locked)];
        let parts = parts.into_iter().filter(|(_, part)| part.0 > 0);
        Ok(parts.map(|(position, part)| cash_debit_posting(seller, bank, position, part)).collect())
    }

    /// Iterates over the reversed trades of some days. A trade that a correction has booked counts
    /// as a negative reversal.
    fn reversed_on(&self, dates: RangeInclusive<Date>) -> impl Iterator<Item = ReversedTrade> {
        let (first, last) = ((*dates.start(), 0), *dates.end());
        let reversed = self.controls.reversed_trades.range(first..);
        let reversed = reversed.take_while(move |((date, _), _)| *date <= last).map(|(_, it)| *it);
        let added = self.controls.corrected_trades.range(first..);
        let added = added.take_while(move |((date, _), _)| *date <= last).map(|(_, it)| it);
        let added = added.filter(|it| !it.is_reversed);
        reversed.chain(added.map(|it| ReversedTrade::of(&it.trade, it.event).negated()))
    }

    /// Returns an account's net sales, in tonnes, in the trades of `dates` that were later
    /// reversed. Only vintages earlier than `before` count.
    pub(crate) fn reversed_net_sales(
        &self,
        account: AccountId,
        before: u16,
        dates: RangeInclusive<Date>,
    ) -> i128 {
        let counts = |it: &ReversedTrade| it.instrument.vintage().is_some_and(|of| of < before);
        self.reversed_on(dates).filter(counts).fold(0_i128, |net, it| {
            let tonnes_of = |party| if party == account { it.quantity.0.into() } else { 0 };
            net.saturating_add(tonnes_of(it.seller)).saturating_sub(tonnes_of(it.buyer))
        })
    }

    /// Returns the total value in fen of an account's reversed trades of one day.
    pub(crate) fn reversed_turnover(&self, account: AccountId, date: Date) -> i128 {
        let own =
            self.reversed_on(date..=date).filter(|it| [it.buyer, it.seller].contains(&account));
        own.fold(0, |sum, it| sum.saturating_add(it.amount.0.into()))
    }
}
