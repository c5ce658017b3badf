//! Reverses a settled trade when two officers uphold an objection to it. The trade keeps its
//! status, and the day's clearing, prices and payment instructions do not change.

use std::ops::RangeInclusive;

use super::{ControlsEvent, messages, record};
use crate::cash::{cash_credit_posting, cash_debit_posting, minus, plus};
use crate::compliance::{less_of, more_of};
use crate::encoding::stored::stored_struct;
use crate::holder::account::insufficient_holding;
use crate::journal::{CashControl, CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::outflow::{Outflow, Purpose};
use crate::receipt::Receipt;
use crate::rejection::{Reason, Rejection};
use crate::repo::RepoPayment;
use crate::rules::TRADES_CAN_BE_REVERSED;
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

    pub(super) fn reverse_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.require_rules(TRADES_CAN_BE_REVERSED)?;
        text::check_line(document, "document")?;
        let trade = self.reversible_trade(date, number)?;
        let Trade { buyer, seller, buyer_bank, seller_bank, instrument, quantity, .. } = trade;
        let amount = trade.amount().unwrap_or_default();
        let mut postings = self.returned_allowances(&trade)?;
        self.available_cash(Purpose::TradeReversal, seller, seller_bank, amount)?;
        postings.push(cash_debit_posting(seller, seller_bank, CashPosition::Available, amount));
        postings.push(cash_credit_posting(buyer, buyer_bank, CashPosition::Available, amount));
        let interbank = |bank| self.known_bank(bank, TRADE).map(|known| known.books.interbank);
        let (paying, receiving) = (interbank(seller_bank)?, interbank(buyer_bank)?);
        let positions =
            [(seller_bank, minus(paying, amount)?), (buyer_bank, plus(receiving, amount)?)];

        if buyer_bank != seller_bank {
            self.note_opening_balances();
            for (bank, position) in positions {
                self.set_interbank(bank, position);
            }
            let control = CashControl::Interbank;
            postings.push(Posting::CashControl { bank: seller_bank, control, amount });
            let amount = Fen(amount.0.saturating_neg());
            postings.push(Posting::CashControl { bank: buyer_bank, control, amount });
        }
        self.post_cash(&postings);
        let (payer, payee) = ((seller, seller_bank), (buyer, buyer_bank));
        self.note_repo_payment(RepoPayment { payer, payee, amount });
        let event = self.next_event();
        let reversed = ReversedTrade { event, buyer, seller, instrument, quantity, amount };
        self.put(record::ReversedTrade(date, number.0), reversed);
        let what =
            ControlsEvent::TradeReversed { date, trade: number, document: document.to_owned() };
        Ok(self.record_decision(what, postings))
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
    fn returned_allowances(&self, trade: &Trade) -> Result<Vec<Posting>, Rejection> {
        let Trade { buyer, seller, instrument, quantity, .. } = *trade;
        let mut held = self.known_balances(buyer, TRADE)?.holding(instrument);
        let mut missing = quantity.0;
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
        let taken = parts.into_iter().filter(|(_, part)| part.0 > 0);
        let taken = taken.map(|(position, part)| less_of(buyer, instrument, position, part));
        Ok(taken.chain([more_of(seller, instrument, Position::Trading, quantity)]).collect())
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
