//! Settles a day from the exchange's list of trades. Each step follows from the day's state, so an
//! interrupted call can be repeated.

use std::collections::HashMap;

use registry_core::amount::format_fen;
use registry_core::formats::{ClearingHasher, FormatError, TradesHasher};
use registry_proto::methods::settlement_service;
use registry_proto::registry::{
    ConfirmClearingRequest, Day, DayReply, DayRequest, DayState, SubmitManifestRequest, Trade,
    TradeStatus,
};

use crate::transport::unary::Unary;
use crate::{ClientError, ExchangeClient, RejectedError, SubmitOptions};

const CHUNK_TRADES: usize = 4_096;

impl ExchangeClient {
    /// Settles a day. `trades` are all of its trades, including those that were settled immediately.
    ///
    /// The returned day is `FINAL`, or `DELIVERED` with held trades. The ledger then delivers each
    /// held trade when its top-up arrives, and finalizes the day by itself.
    ///
    /// # Errors
    /// `Rejected` with `MANIFEST_MISMATCH` if the registry has other trades for this day, in which
    /// case nothing is delivered. After any error, it is safe to call again.
    pub async fn settle_day(&self, date: &str, trades: &[Trade]) -> Result<DayReply, ClientError> {
        let mut clearing = ClearingHasher::new(date).map_err(malformed)?;
        trades.iter().try_for_each(|trade| clearing.add(trade)).map_err(malformed)?;
        let opening = DayRequest { request_id: String::new(), date: date.to_owned() };
        let day = Box::pin(self.open_next_day(opening)).await?.day.unwrap_or_default();
        if matches!(day.state(), DayState::Open | DayState::Disputed) {
            Box::pin(self.close(&day, trades)).await?;
        }
        let request = ConfirmClearingRequest {
            request_id: String::new(),
            date: date.to_owned(),
            clearing_sha256: clearing.finish().to_vec().into(),
        };
        loop {
            let call = Unary::new(settlement_service::settle_day, &request);
            let reply: DayReply = call.write(&self.connector, "settle_day", String::new()).await?;
            let is_over = |day: &Day| {
                day.state() == DayState::Final
                    || (day.state() == DayState::Delivered && day.held_count > 0)
            };
            if reply.day.as_ref().is_none_or(is_over) {
                return Ok(reply);
            }
        }
    }

    /// Sends the trades that the day does not have yet, and then the manifest.
    async fn close(&self, day: &Day, trades: &[Trade]) -> Result<(), ClientError> {
        let known = match day.trade_count + u64::from(day.chunk_count) {
            0 => Vec::new(),
            _ => self.reads().all_trades(&day.date, TradeStatus::Unspecified).await?,
        };
        let known = known.iter().filter_map(|it| Some((it.trade.as_ref()?.trade_number, it)));
        let known: HashMap<_, _> = known.collect();
        let record = |trade: &Trade| known.get(&trade.trade_number);
        let (mut sent, missing): (Vec<_>, Vec<_>) =
            trades.iter().partition(|it| record(it).is_some());
        // The manifest has the registry's order, and omits the trades that were settled immediately.
        sent.retain(|it| record(it).is_some_and(|it| it.status() != TradeStatus::Delivered));
        sent.sort_by_key(|it| record(it).map(|it| it.sequence));
        let mut hasher = TradesHasher::new(&day.date).map_err(malformed)?;
        sent.iter().chain(&missing).try_for_each(|trade| hasher.add(trade)).map_err(malformed)?;

        let chunks = missing.chunks(CHUNK_TRADES).map(|it| it.iter().copied().cloned().collect());
        let options = SubmitOptions { first_chunk: day.chunk_count + 1, ..Default::default() };
        if !missing.is_empty() {
            self.submit_trades(&day.date, chunks, &options, |_| {}).await?;
        }
        let totals = hasher.totals();
        let manifest = SubmitManifestRequest {
            request_id: String::new(),
            date: day.date.clone(),
            trade_count: totals.trade_count,
            quantity_tco2e: totals.quantity_tco2e,
            amount_yuan: format_fen(totals.amount_fen),
            trades_sha256: hasher.finish().to_vec().into(),
        };
        self.submit_manifest(manifest).await.map(drop)
    }
}

fn malformed(error: FormatError) -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: "MALFORMED".to_owned(),
        field: "trades".to_owned(),
        message: error.to_string(),
        code: tonic::Code::InvalidArgument,
        metadata: Default::default(),
    }))
}
