//! Reverses a settled trade when two officers uphold an objection to it. The trade keeps its
//! status, and the day's clearing, prices and payment instructions do not change.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::{ControlsEvent, messages, record};
use crate::cash::{
    cash_credit_posting, cash_debit_posting, into_control_account, minus, out_of_control_account,
};
use crate::compliance::{less_of, more_of};
use crate::encoding::stored::stored_struct;
use crate::holder::account::insufficient_holding;
use crate::journal::{CashControl, CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::outflow::{Outflow, Purpose};
use crate::receipt::Receipt;
use crate::rejection::{Reason, Rejection};
use crate::replay::{OldRule, RepoPayment};
use crate::types::{AccountId, Date, Fen, InstrumentCode, Quantity, Trade, TradeNumber};
use crate::validation::text;

const TRADE: &str = "trade_number";

/// The parties, quantity and amount of a reversed trade. They are subtracted from the day's sums
/// when trading fees and carry-over limits are computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReversedTrade {
    /// The number of the reversal event.
    event: u64,
    buyer: AccountId,
    seller: AccountId,
    instrument: InstrumentCode,
    quantity: Quantity,
    amount: Fen,
}

stored_struct!(ReversedTrade: event, buyer, seller, instrument, quantity, amount);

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
        let trade = self.reversible_trade(date, number)?;
        let Trade { buyer, seller, buyer_bank, seller_bank, instrument, quantity, .. } = trade;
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
        postings.extend(sale.map(|sale| self.check_sale_reversal(sale, &trade)).transpose()?);
        postings.push(cash_credit_posting(buyer, buyer_bank, CashPosition::Available, amount));
        if buyer_bank != seller_bank {
            postings.push(into_control_account(seller_bank, CashControl::Interbank, amount));
            postings.push(out_of_control_account(buyer_bank, CashControl::Interbank, amount));
        }
        let lender = (loans.seller_owes.0 > 0).then(|| self.open_reserve_account()).transpose()?;

        self.post_money(&postings);
        let (payer, payee) = ((seller, seller_bank), (buyer, buyer_bank));
        self.note_repo_payment(RepoPayment { payer, payee, amount });
        let event = self.next_event();
        let reversed = ReversedTrade { event, buyer, seller, instrument, quantity, amount };
        self.keep_purchases(date, &trade);
        self.put(record::ReversedTrade(date, number.0), reversed);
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
            let message = messages::no_objection(trade_number, date);
            return refuse(Reason::UnknownObjection, message);
        }
        Ok(found.trade)
    }

    /// Returns the postings that give a trade's allowances back to the seller. The allowances are
    /// taken from the buyer's `pending_in`, `trading` and `registered` positions, in that order.
    ///
    /// The quantity `locked` comes from the buyer's security instead. The seller gets `registered` in
    /// that position, and the rest in `trading`.
    fn returned_allowances(
        &self,
        trade: &Trade,
        locked: Quantity,
        registered: Quantity,
    ) -> Result<Vec<Posting>, Rejection> {
        let Trade { buyer, seller, instrument, quantity, .. } = *trade;
        let mut held = self.known_balances(buyer, TRADE)?.holding(instrument);
        let mut missing = quantity.0.saturating_sub(locked.0);
        let parts =
            [Position::PendingIn, Position::Trading, Position::Registered].map(|position| {
                let part = held.position_mut(position).0.min(missing);
                missing = missing.saturating_sub(part);
                (position, Quantity(part))
            });
        let [_, (_, from_trading), _] = parts;
        let outflow = Outflow::new(buyer, Purpose::TradeReversal);
        self.check_outflow(outflow.of_trading(instrument, from_trading), TRADE)?;
        if missing > 0 {
            let free = Quantity(quantity.0.saturating_sub(missing));
            return Err(insufficient_holding(buyer, instrument, free, quantity));
        }
        let taken =
            parts.into_iter().chain([(Position::Pledged, locked)]).filter(|(_, part)| part.0 > 0);
        let taken = taken.map(|(position, part)| less_of(buyer, instrument, position, part));
        let trading = Quantity(quantity.0.saturating_sub(registered.0));
        let given = [(Position::Trading, trading), (Position::Registered, registered)].into_iter();
        let given = given.filter(|(_, part)| part.0 > 0);
        Ok(taken
            .chain(given.map(|(position, part)| more_of(seller, instrument, position, part)))
            .collect())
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

    fn reversed_on(&self, dates: RangeInclusive<Date>) -> impl Iterator<Item = &ReversedTrade> {
        let later = self.controls.reversed_trades.range((*dates.start(), 0)..);
        later.take_while(move |((date, _), _)| date <= dates.end()).map(|(_, reversed)| reversed)
    }

    /// Returns an account's net sales, in tonnes, in the trades of `dates` that were later
    /// reversed. Only vintages earlier than `before` count.
    pub(crate) fn reversed_net_sales(
        &self,
        account: AccountId,
        before: u16,
        dates: RangeInclusive<Date>,
    ) -> i128 {
        let counts = |it: &&ReversedTrade| it.instrument.vintage().is_some_and(|of| of < before);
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
