//! Follows the pre-trade feed, and keeps a local copy of its figures.
//!
//! Every message has a cursor. A stream that breaks or falls silent is reopened after the last
//! cursor at another node.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use registry_proto::registry::pre_trade_service_client::PreTradeServiceClient;
use registry_proto::registry::{
    PreTradeAccount, PreTradeMarket, WatchPreTradeReply, WatchPreTradeRequest,
};

use super::stream::{self, Ended};
use crate::error::ClientError;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempts, Call};

/// A local copy of the pre-trade figures, built from the feed's messages.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct PreTradeBook {
    /// The terms of trading on the latest settlement day.
    pub market: PreTradeMarket,
    /// What each account may sell and spend, by account number.
    pub accounts: BTreeMap<u64, PreTradeAccount>,
    /// Whether the copy equals the registry's state after the event `through_event`.
    pub is_consistent: bool,
    /// The event number of the last message.
    pub through_event: u64,
    /// The cursor with which the feed resumes. It is empty before the first message.
    pub cursor: String,
}

impl PreTradeBook {
    /// Applies the feed's next message.
    pub fn apply(&mut self, reply: &WatchPreTradeReply) {
        if reply.starts_snapshot {
            self.accounts.clear();
        }
        if let Some(market) = &reply.market {
            self.market.clone_from(market);
        }
        self.accounts.extend(reply.accounts.iter().map(|it| (it.account_id, it.clone())));
        (self.is_consistent, self.through_event) = (reply.consistent, reply.through_event);
        self.cursor.clone_from(&reply.cursor);
    }
}

/// Passes each message after `cursor` to `on_reply`, until `on_reply` breaks.
pub(crate) async fn watch(
    connector: &Connector,
    mut cursor: String,
    mut on_reply: impl FnMut(&WatchPreTradeReply) -> ControlFlow<()>,
) -> Result<(), ClientError> {
    let mut attempts = Attempts::new(connector, Call::read("watch_pre_trade"), Route::Any);
    loop {
        let attempt = attempts.next().await?;
        let mut client = PreTradeServiceClient::new(attempt.channel.clone());
        let request = attempt.stream(WatchPreTradeRequest { cursor: cursor.clone() });
        let opening = Box::pin(client.watch_pre_trade(request));
        let stream = stream::read(connector, opening, |reply| {
            cursor.clone_from(&reply.cursor);
            attempts.progressed(None);
            on_reply(reply)
        });
        match Box::pin(stream).await {
            Ended::ByHandler(()) => return Ok(()),
            Ended::ByStatus(status) => attempts.failed(&attempt, &status)?,
            Ended::Silent | Ended::Idle => attempts.silent(&attempt),
        }
    }
}
