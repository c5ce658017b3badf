//! Indexes events by the individual trades that they affect. Without this index, reading the
//! history of one account or trade would have to scan whole days.

use super::{EventKind, Subject};
use crate::base::types::{Date, Trade, TradeNumber};
use crate::ledger::Ledger;
use crate::topics::cash::CashEvent;
use crate::topics::settlement::SettlementEvent;

impl Ledger {
    /// Returns the index keys for the trades that an event affects. They are used in addition to
    /// [`super::Event::subjects`].
    ///
    /// Trades that were accepted or delivered together share one key.
    pub(super) fn trade_subjects(&self, what: &EventKind) -> Vec<Subject> {
        let mut subjects = Vec::new();
        if let EventKind::Settlement(SettlementEvent::TradesAccepted {
            date, first_sequence, ..
        })
        | EventKind::Settlement(SettlementEvent::TradesSettled {
            date, first_sequence, ..
        }) = what
        {
            subjects.push(Subject::PlacesTaken(*date, *first_sequence));
        } else if let EventKind::Settlement(SettlementEvent::TradesDelivered {
            date,
            first_sequence,
            ..
        }) = what
        {
            subjects.push(Subject::PlacesTried(*date, *first_sequence));
        } else if let EventKind::Settlement(SettlementEvent::TradeAmended {
            date,
            before,
            after,
            ..
        }) = what
        {
            subjects.push(Subject::Trade(*date, before.number));
            subjects.extend(parties(before));
            subjects.extend(after.iter().flat_map(parties));
        } else if let EventKind::Settlement(SettlementEvent::HeldTradesTried { date, results }) =
            what
        {
            results.iter().for_each(|(number, _)| self.add_trade(*date, *number, &mut subjects));
        } else if let EventKind::Cash(CashEvent::ReserveUsed { date, trade, .. }) = what {
            self.add_trade(*date, *trade, &mut subjects);
        }
        subjects.sort_unstable();
        subjects.dedup();
        subjects
    }

    fn add_trade(&self, date: Date, number: TradeNumber, subjects: &mut Vec<Subject>) {
        subjects.push(Subject::Trade(date, number));
        subjects.extend(self.trade(date, number).iter().flat_map(|of| parties(&of.trade)));
    }
}

fn parties(trade: &Trade) -> [Subject; 2] {
    [trade.buyer, trade.seller].map(Subject::TradesOf)
}
