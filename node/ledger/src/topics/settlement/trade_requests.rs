//! A fast path for log entries that contain only immediate trades. A busy exchange produces many
//! such entries.
//!
//! Each trade is applied like any other command. Time is saved by reusing allocations and by
//! prefetching the balances of several trades together.

use crate::base::types::{Date, LedgerTime, Trade};
use crate::command::Command;
use crate::entry::{Entry, Request};
use crate::ledger::{Ledger, READ_AHEAD};
use crate::receipt::Answer;
use crate::requests::index::RequestKey;

/// Number of trades that are prefetched together. Each trade has two accounts.
const PREFETCH_TRADES: usize = READ_AHEAD / 2;

/// Immediate settlement requests that share one log entry. The other fields are as in [`Entry`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TradeRequests<'a> {
    pub term: u64,
    pub log_index: u64,
    pub proposed_at: LedgerTime,
    pub salt: [u8; 32],
    pub requests: Vec<TradeRequest<'a>>,
}

/// A request to settle one trade immediately, which was sent in its canonical encoding. It borrows
/// its strings, to avoid allocations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TradeRequest<'a> {
    pub actor: &'a str,
    pub request_id: &'a str,
    pub fingerprint: [u8; 32],
    pub date: Date,
    pub trade: Trade,
}

impl Ledger {
    /// Applies all the requests. The responses and the resulting state are the same as from calling
    /// [`Ledger::apply`] for each request in order.
    pub fn apply_trade_requests(&mut self, all: &TradeRequests<'_>) -> Vec<Answer> {
        let TradeRequests { term, log_index, proposed_at, salt, .. } = *all;
        let Some(&TradeRequest { date, trade, .. }) = all.requests.first() else {
            return Vec::new();
        };
        let (actor, command) = (String::new(), Command::SettleTrade { date, trade });
        let mut entry = Entry { term, log_index, proposed_at, salt, actor, request: None, command };
        let mut answers = Vec::with_capacity(all.requests.len());
        for few in all.requests.chunks(PREFETCH_TRADES) {
            self.read_ahead(few.iter().flat_map(|asked| [asked.trade.seller, asked.trade.buyer]));
            let mut keys = [RequestKey::default(); PREFETCH_TRADES];
            for (key, asked) in keys.iter_mut().zip(few) {
                *key = RequestKey::of(asked.actor, asked.request_id);
            }
            let known = keys.iter().take(few.len()).map(|key| self.answers.candidates(*key));
            std::hint::black_box(known.flatten().count());
            for (key, asked) in keys.into_iter().zip(few) {
                asked.write_into(&mut entry);
                answers.push(self.apply_keyed(&entry, Some(key)));
            }
        }
        answers
    }
}

impl TradeRequest<'_> {
    fn write_into(&self, entry: &mut Entry) {
        self.actor.clone_into(&mut entry.actor);
        let request = entry.request.get_or_insert_with(|| Request::new("", self.fingerprint));
        self.request_id.clone_into(&mut request.id);
        request.fingerprint = self.fingerprint;
        entry.command = Command::SettleTrade { date: self.date, trade: self.trade };
    }
}
