//! Queries. Each is available to every role that is authorised to see the record.

use registry_proto::calls;
use registry_proto::registry::{
    Account, Candle, Consistency, EventFilter, GetPaymentInstructionsRequest,
    GetPeriodStatementRequest, GetReconciliationReply, GetReconciliationRequest, Holder,
    ListAccountsRequest, ListCandlesRequest, ListHoldersRequest, ListTradesRequest,
    ListWithdrawalsRequest, Stamp, TradeRecord, TradeStatus, VerifyPledgeReply,
    VerifyPledgeRequest, WatchEventsReply, WatchPreTradeReply, Withdrawal, verify_pledges_reply,
};

use crate::error::ClientError;
use crate::query::events::EventPages;
use crate::query::pre_trade;
use crate::query::statement::{self, PeriodStatement};
use crate::query::verify;
use crate::query::watch::FeedPosition;
use crate::query::watch::{self, WatchReport, Watched};
use crate::settlement::instructions::{self, PaymentInstructions};
use crate::transport::calls::read_calls;
use crate::transport::connect::Connector;

const PAGE_SIZE: u32 = 1_000;

/// Client for queries, which go to the nearest node. Reads are linearizable unless the request
/// specifies otherwise.
#[derive(Clone, Debug)]
pub struct ReadClient {
    pub(crate) connector: Connector,
}

impl ReadClient {
    /// Creates a read client that uses this connector.
    #[must_use]
    pub fn new(connector: Connector) -> Self {
        Self { connector }
    }

    calls!(reads, read_calls);

    /// Returns an iterator over all events after a position, which fetches pages on demand. The
    /// position may be a plain event number.
    #[must_use]
    pub fn all_events(
        &self,
        after: impl Into<FeedPosition>,
        filter: Option<EventFilter>,
        consistency: Consistency,
    ) -> EventPages {
        EventPages::new(self.clone(), after.into(), filter, consistency)
    }

    /// Passes every event after a position to `on_reply`, including new events as they happen,
    /// until `on_reply` returns `Break`. The position may be a plain event number.
    ///
    /// A broken stream is reopened at another node, and no event is missed or delivered twice.
    ///
    /// Replies without events are heartbeats, sent at least every 5 s. The field `stale_ms` in a
    /// reply's `stamp` is an upper bound on how out of date the node may be. Check it before
    /// concluding that nothing has happened.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`. `Unavailable` if no node opens the stream within the
    /// call timeout. `POSITION_AHEAD` if the ledger lacks events that the feed has delivered.
    pub async fn watch_events(
        &self,
        after: impl Into<FeedPosition>,
        filter: Option<EventFilter>,
        on_reply: impl FnMut(&WatchEventsReply) -> std::ops::ControlFlow<()>,
    ) -> Result<WatchReport, ClientError> {
        let watched = Watched::Events(filter);
        Box::pin(watch::watch(&self.connector, after.into(), watched, on_reply)).await
    }

    /// Returns a pledge's current state and value. Many concurrent calls share one stream.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub fn verify_pledge(
        &self,
        request: VerifyPledgeRequest,
    ) -> futures::future::BoxFuture<'_, Result<VerifyPledgeReply, ClientError>> {
        Box::pin(verify::verify_pledge(&self.connector, request))
    }

    /// Verifies many pledges over one stream. Returns one outcome per pledge id, in the same order.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`. A pledge that does not exist, or that the caller may
    /// not see, is reported in its own outcome. The call fails with `Unavailable` if no reachable
    /// node can currently tell whether a pledge exists.
    pub async fn verify_pledges(
        &self,
        pledge_ids: &[u64],
        consistency: Consistency,
    ) -> Result<Vec<verify_pledges_reply::Outcome>, ClientError> {
        verify::verify_pledges(&self.connector, pledge_ids, consistency).await
    }

    /// Streams all events of a bank's pledges, in the same way as [`ReadClient::watch_events`].
    ///
    /// # Errors
    /// Same as [`ReadClient::watch_events`].
    pub async fn watch_pledges(
        &self,
        pledgee_bank: u32,
        after: impl Into<FeedPosition>,
        on_reply: impl FnMut(&WatchEventsReply) -> std::ops::ControlFlow<()>,
    ) -> Result<WatchReport, ClientError> {
        let watched = Watched::Pledges(pledgee_bank);
        Box::pin(watch::watch(&self.connector, after.into(), watched, on_reply)).await
    }

    /// Streams what each account may sell and spend, until `on_reply` breaks. An empty `cursor`
    /// starts with a snapshot. A broken stream resumes at another node, without a gap or a duplicate.
    /// Pass each message to [`crate::PreTradeBook::apply`] to keep a local copy.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`. Call again with the last message's cursor to resume.
    pub async fn watch_pre_trade(
        &self,
        cursor: String,
        on_reply: impl FnMut(&WatchPreTradeReply) -> std::ops::ControlFlow<()>,
    ) -> Result<(), ClientError> {
        Box::pin(pre_trade::watch(&self.connector, cursor, on_reply)).await
    }

    /// Fetches all pages of accounts.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_accounts`].
    pub async fn all_accounts(
        &self,
        consistency: Consistency,
    ) -> Result<Vec<Account>, ClientError> {
        let mut accounts = Vec::new();
        let mut after_account_id = 0;
        loop {
            let page = self
                .list_accounts(ListAccountsRequest {
                    after_account_id,
                    page_size: PAGE_SIZE,
                    consistency: consistency.into(),
                })
                .await?;
            accounts.extend(page.accounts);
            if page.next_after_account_id <= after_account_id {
                return Ok(accounts);
            }
            after_account_id = page.next_after_account_id;
        }
    }

    /// Fetches all pages of open withdrawals, filtered by bank and by account. An id of 0 disables
    /// that filter.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_withdrawals`].
    pub async fn all_withdrawals(
        &self,
        bank_id: u32,
        account_id: u64,
        consistency: Consistency,
    ) -> Result<Vec<Withdrawal>, ClientError> {
        let mut withdrawals = Vec::new();
        let mut after_withdrawal_id = 0;
        loop {
            let page = self
                .list_withdrawals(ListWithdrawalsRequest {
                    bank_id,
                    account_id,
                    after_withdrawal_id,
                    page_size: PAGE_SIZE,
                    consistency: consistency.into(),
                })
                .await?;
            withdrawals.extend(page.withdrawals);
            if page.next_after_withdrawal_id <= after_withdrawal_id {
                return Ok(withdrawals);
            }
            after_withdrawal_id = page.next_after_withdrawal_id;
        }
    }

    /// Fetches a bank's complete payment instructions for a delivered day, and verifies their
    /// totals and hash.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`. `Protocol` if the lines do not match their totals or
    /// hash.
    pub async fn payment_instructions(
        &self,
        request: GetPaymentInstructionsRequest,
    ) -> Result<PaymentInstructions, ClientError> {
        instructions::read(&self.connector, request).await
    }

    /// Fetches all pages of the bank reconciliation. The claims of all pages are combined, and the
    /// other fields come from the last page. The request's cursor is ignored.
    ///
    /// # Errors
    /// Same as [`ReadClient::get_reconciliation`].
    pub async fn whole_reconciliation(
        &self,
        request: GetReconciliationRequest,
    ) -> Result<GetReconciliationReply, ClientError> {
        let first =
            GetReconciliationRequest { after_account_id: 0, after_bank_id: 0, ..request.clone() };
        let mut reply = self.get_reconciliation(first).await?;
        let mut claims = std::mem::take(&mut reply.claims);
        while reply.next_after_account_id != 0 {
            let (after_account_id, after_bank_id) =
                (reply.next_after_account_id, reply.next_after_bank_id);
            let next =
                GetReconciliationRequest { after_account_id, after_bank_id, ..request.clone() };
            reply = self.get_reconciliation(next).await?;
            claims.append(&mut reply.claims);
        }
        Ok(GetReconciliationReply { claims, ..reply })
    }

    /// Fetches all pages of an account's statement for a period, and checks that the lines lead
    /// from the opening to the closing balances. The request's cursor is ignored.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`. `Protocol` if the statement does not add up.
    pub async fn period_statement(
        &self,
        request: GetPeriodStatementRequest,
    ) -> Result<PeriodStatement, ClientError> {
        let request = GetPeriodStatementRequest { cursor: String::new(), ..request };
        statement::read(self, request).await
    }

    /// Fetches all pages of an instrument's holders. The result is not a snapshot, because each
    /// page is read at its own log index.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_holders`].
    pub async fn all_holders(&self, instrument: &str) -> Result<Vec<Holder>, ClientError> {
        let (mut holders, mut after_account_id) = (Vec::new(), 0);
        loop {
            let request = ListHoldersRequest {
                instrument: instrument.to_owned(),
                after_account_id,
                page_size: PAGE_SIZE,
                ..Default::default()
            };
            let page = self.list_holders(request).await?;
            holders.extend(page.holders);
            if page.next_after_account_id <= after_account_id {
                return Ok(holders);
            }
            after_account_id = page.next_after_account_id;
        }
    }

    /// Fetches all pages of candles in a date range. The request's page size is ignored.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_candles`].
    pub async fn all_candles(
        &self,
        request: ListCandlesRequest,
    ) -> Result<(Stamp, Vec<Candle>), ClientError> {
        let mut candles = Vec::new();
        let mut request = ListCandlesRequest { page_size: PAGE_SIZE, ..request };
        loop {
            let page = self.list_candles(request.clone()).await?;
            candles.extend(page.candles);
            if page.next_from_date <= request.from_date {
                return Ok((page.stamp.unwrap_or_default(), candles));
            }
            request.from_date = page.next_from_date;
        }
    }

    /// Fetches all of a day's trades that have the given status. `Unspecified` matches every
    /// status.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_trades`].
    pub async fn all_trades(
        &self,
        date: &str,
        status: TradeStatus,
    ) -> Result<Vec<TradeRecord>, ClientError> {
        let mut trades = Vec::new();
        let mut after_sequence = 0;
        loop {
            let page = self
                .list_trades(ListTradesRequest {
                    date: date.to_owned(),
                    status: status.into(),
                    after_sequence,
                    page_size: PAGE_SIZE,
                    consistency: Consistency::Linearizable.into(),
                })
                .await?;
            trades.extend(page.trades);
            if page.next_after_sequence <= after_sequence {
                return Ok(trades);
            }
            after_sequence = page.next_after_sequence;
        }
    }
}
