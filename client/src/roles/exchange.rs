//! The client of the exchange: a day's trades, its manifest, confirmation of clearing, and single
//! trades.

use registry_proto::calls;
use registry_proto::registry::{
    DeliverDayReply, SettleTradeReply, SettleTradeRequest, SubmitTradesReply, Trade,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::settlement::deliver::{self, DeliveryReport};
use crate::settlement::settle;
use crate::settlement::submit::{self, SubmitOptions, SubmitReport};
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with the exchange's identity.
#[derive(Clone, Debug)]
pub struct ExchangeClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(ExchangeClient);

impl ExchangeClient {
    calls!(exchange, write_calls);

    /// Settles one trade immediately. Concurrent calls share one stream to the leader, so thousands
    /// of them are cheap.
    ///
    /// # Errors
    /// Any [`ClientError`]. `Unknown` contains the request id to retry with.
    pub async fn settle_trade(
        &self,
        request: SettleTradeRequest,
    ) -> Result<SettleTradeReply, ClientError> {
        settle::settle_trade(&self.connector, request).await
    }

    /// Streams chunks of trades in order, with a bounded number in flight. After a leader change,
    /// it resumes from the last acknowledged chunk.
    ///
    /// Chunks whose numbers the day has already accepted are sent one at a time. If such a chunk
    /// differs from the accepted chunk, the call ends before any later chunk is sent. New chunks
    /// are pipelined, up to `in_flight` at a time.
    ///
    /// # Errors
    /// Any [`ClientError`]. A rejection has `chunk_number` in its metadata. Every chunk before that
    /// number was accepted, and no later chunk was.
    ///
    /// Later chunks that were already in flight are rejected too, because chunk numbers cannot have
    /// gaps. Their request ids are then used up. Correct the rejected chunk, and resume from its
    /// number with a different `run`.
    pub async fn submit_trades(
        &self,
        date: &str,
        chunks: impl IntoIterator<Item = Vec<Trade>>,
        options: &SubmitOptions,
        on_ack: impl FnMut(&SubmitTradesReply),
    ) -> Result<SubmitReport, ClientError> {
        Box::pin(submit::submit_trades(&self.connector, date, chunks, options, on_ack)).await
    }

    /// Delivers a day's trades, like [`crate::RegistryClient::deliver_day`].
    ///
    /// # Errors
    /// Any [`ClientError`]. Calling again resumes from the day's current progress.
    pub async fn deliver_day(
        &self,
        date: &str,
        after_sequence: u64,
        on_results: impl FnMut(&DeliverDayReply),
    ) -> Result<DeliveryReport, ClientError> {
        Box::pin(deliver::deliver_day(&self.connector, date, after_sequence, on_results)).await
    }
}
