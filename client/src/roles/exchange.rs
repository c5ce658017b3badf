//! The client of the exchange: a day's trades, its manifest, confirmation of clearing, and single
//! trades.

use registry_proto::registry::{
    AmendTradeRequest, AnnounceAuctionReply, AnnounceAuctionRequest, ConfirmClearingRequest,
    ControlReply, DayReply, DayRequest, DeliverDayReply, ProposeReply, ProposeRequest,
    ReleaseReservationsRequest, ReservationReply, ReserveRequest, SellPledgedRequest,
    SettleTradeReply, SettleTradeRequest, SubmitManifestRequest, SubmitTradesReply, Trade,
    WithdrawRequest,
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
    write_calls! { settlement_service:
        /// Submits the day's manifest, which closes the day's trade stream.
        submit_manifest(SubmitManifestRequest) -> DayReply, signed as SubmitManifest;
        /// Submits the clearing hash that the exchange computed from its own books.
        confirm_clearing(ConfirmClearingRequest) -> DayReply;
        /// Opens the next trading day, or returns the day if it already exists.
        open_next_day(DayRequest) -> DayReply;
        /// Replaces or voids one trade before the delivery begins.
        amend_trade(AmendTradeRequest) -> DayReply;
    }

    write_calls! { control_service:
        /// Proposes to impose or lift an exchange restriction on an account. A registry officer
        /// must approve the proposal.
        propose(ProposeRequest) -> ProposeReply;
        /// Withdraws the exchange's own proposal.
        withdraw(WithdrawRequest) -> ControlReply;
    }

    write_calls! { pledge_service:
        /// Settles a sale of pledged allowances during enforcement.
        sell_pledged(SellPledgedRequest) -> SettleTradeReply;
    }

    write_calls! { pre_trade_service:
        /// Reserves an account's allowances or money for an order, until the day's delivery ends.
        reserve(ReserveRequest) -> ReservationReply;
        /// Releases reservations, for example when an order is cancelled.
        release_reservations(ReleaseReservationsRequest) -> ReservationReply;
    }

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

impl ExchangeClient {
    write_calls! { auction_service:
        /// Records an auction's notice, which must precede its trades.
        announce_auction(AnnounceAuctionRequest) -> AnnounceAuctionReply;
    }
}
