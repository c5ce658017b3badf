//! The facts from earlier events that the rules of the report need.

mod accounts;
mod banks;
mod calendar;
mod contracts;
mod files;
mod obligations;
mod reserve;
mod settlement;

pub(super) use banks::{Banks, Confirmation, deposits};
pub use calendar::Controls;

use crate::compliance::entitlements::Entitlements;
use crate::controls::ReversedTrade;
use crate::finding::CheckResult;
use crate::journal::code::{TradeStatus, beijing_days};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::trade::TradeLine;
use crate::numbering::IdOffset;
use crate::state::stored_books::kept;

/// The facts from earlier events that the report's rules need. Memory use does not grow with the
/// number of delivered trades.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    pub(super) accounts: accounts::Accounts,
    pub(super) banks: banks::Banks,
    pub(super) calendar: calendar::Calendar,
    pub(super) contracts: contracts::Contracts,
    pub(super) obligations: obligations::Obligations,
    pub(super) reserve: reserve::Reserve,
    pub(super) settlement: settlement::Settlement,
    pub(super) files: files::Files,
    pub(super) entitlements: Entitlements,
    ids: IdOffset,
}

kept!(
    History: accounts, banks, calendar, contracts, obligations, reserve, settlement, files,
    entitlements, ids
);

impl History {
    pub(super) fn record(&mut self, event: &Event) -> CheckResult {
        self.calendar.record(event)?;
        self.ids.record(event);
        self.accounts.record(event, self.ids);
        self.banks.record(event);
        self.contracts.record(event);
        self.files.record(event, self.ids);
        self.entitlements.record(event);
        self.obligations.record(event);
        self.reserve.record(event);
        self.settlement.record(event);
        if self.settlement.ends_delivery(event) {
            self.banks.instruct(beijing_days(event.ledger_time_ms));
        }
        match &event.what {
            E::HeldTradesTried { results, .. } => {
                for (number, status) in results.iter().filter(|(_, status)| !status.is_held()) {
                    self.end_held_trade(event, *number, *status)?;
                }
            }
            E::ReserveUsed { trade, .. } => {
                self.end_held_trade(event, *trade, TradeStatus::Covered)?;
            }
            E::TimeSetBack { .. } => {
                let today = beijing_days(event.ledger_time_ms);
                self.reserve
                    .limit_repayment(today + self.calendar.parameters.repayment_days(today));
            }
            E::DayFinal { date } => {
                let fee_bp = self.calendar.parameters.trading_fee_bp(*date);
                for (account, fen) in self.settlement.take_turnover() {
                    self.accounts.add_turnover(account, *date, fen, fee_bp);
                }
            }
            E::TradeReversed { date, .. } => {
                let trade = ReversedTrade::stated_by(event)?;
                self.reserve.shrink_securities(event, &trade);
                if self.calendar.last_opened == Some(*date) {
                    self.settlement.reverse_turnover(&trade);
                }
                let fee_bp = self.calendar.parameters.trading_fee_bp(*date);
                for account in [trade.buyer, trade.seller] {
                    self.accounts.reverse_turnover(account, *date, trade.fen, fee_bp);
                }
            }
            E::TradeCorrected { date, before, after, .. } => {
                let fee_bp = self.calendar.parameters.trading_fee_bp(*date);
                for (trade, sign) in [(before, 1), (after, -1)] {
                    let Some(trade) = trade.as_ref().map(ReversedTrade::from) else { continue };
                    for account in [trade.buyer, trade.seller] {
                        self.accounts.reverse_turnover(account, *date, sign * trade.fen, fee_bp);
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Records the first attempt to deliver a trade. `position` is the trade's sequence number
    /// within its day.
    pub(super) fn record_trade(&mut self, event: &Event, position: u64, trade: &TradeLine) {
        self.settlement.count_in_close(trade, 1);
        let is_held = matches!(&event.what, E::TradesDelivered { held, .. }
            if held.binary_search_by_key(&position, |(position, _)| *position).is_ok());
        if is_held { self.settlement.hold(trade) } else { self.deliver(event, trade) }
    }

    fn end_held_trade(&mut self, event: &Event, number: u64, status: TradeStatus) -> CheckResult {
        let trade = self.settlement.release(number)?;
        if status.is_failed() {
            self.settlement.count_in_close(&trade, -1);
        } else {
            self.deliver(event, &trade);
        }
        Ok(())
    }

    fn deliver(&mut self, event: &Event, trade: &TradeLine) {
        let day = beijing_days(event.ledger_time_ms);
        let fen = trade.price_fen.saturating_mul(trade.tonnes);
        let is_first_attempt =
            matches!(event.what, E::TradesSettled { .. } | E::TradesDelivered { .. });
        let is_instructed = !is_first_attempt || self.settlement.ends_delivery(event);
        let book = if is_instructed { Banks::add } else { Banks::defer };
        book(&mut self.banks, trade.buyer_bank.into(), day, fen.saturating_neg());
        book(&mut self.banks, trade.seller_bank.into(), day, fen);
        self.settlement.add_turnover(trade);
    }
}
