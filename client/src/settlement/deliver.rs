//! Delivery of a day, with its results streamed back.

use registry_core::backup::are_rivals;
use registry_proto::registry::settlement_service_client::SettlementServiceClient;
use registry_proto::registry::{
    DeliverDayReply, DeliverDayRequest, Stamp, TradeResult, TradeStatus,
};
use registry_wording::text;
use tonic::Status;

use crate::error::ClientError;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Attempts, Call};

/// Summary of a delivery. The counts cover only the results that this call received.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeliveryReport {
    /// Total number of trades of the day.
    pub trade_count: u64,
    /// Last sequence number received.
    pub through_sequence: u64,
    /// Number of results with status `DELIVERED` or `RESERVE_COVERED`.
    pub delivered: u64,
    /// The results with status `HELD`, in order.
    pub held: Vec<TradeResult>,
    /// Number of results with status `VOIDED`: trades removed before the clearing was confirmed.
    pub voided: u64,
    /// Number of results with status `FAILED`: trades still held when the top-up deadline passed.
    pub failed: u64,
    /// Number of times the stream was reopened.
    pub resumptions: u32,
    /// Metadata of the last response.
    pub stamp: Stamp,
}

pub(crate) async fn deliver_day(
    connector: &Connector,
    date: &str,
    after_sequence: u64,
    mut on_results: impl FnMut(&DeliverDayReply),
) -> Result<DeliveryReport, ClientError> {
    let mut report = DeliveryReport { through_sequence: after_sequence, ..Default::default() };
    // Retrying is safe without a request id, because the ledger records how far the day's delivery
    // has progressed.
    let mut attempts = Attempts::new(connector, Call::idempotent("deliver_day"), Route::Leader);
    loop {
        let attempt = attempts.next().await?;
        let stream = run_stream(connector, &attempt, date, &mut report, |reply| {
            attempts.progressed(None);
            on_results(reply);
        });
        match Box::pin(stream).await {
            Ok(()) => return Ok(report),
            Err(Broken::Silent) => attempts.silent(&attempt),
            Err(Broken::Protocol(message)) => return Err(ClientError::Protocol(message)),
            Err(Broken::Status(status)) => attempts.failed(&attempt, &status)?,
        }
        report.resumptions += 1;
    }
}

enum Broken {
    Status(Status),
    Silent,
    Protocol(String),
}

async fn run_stream(
    connector: &Connector,
    attempt: &Attempt,
    date: &str,
    report: &mut DeliveryReport,
    mut on_results: impl FnMut(&DeliverDayReply),
) -> Result<(), Broken> {
    let stall = connector.stream_stall_timeout();
    let request =
        DeliverDayRequest { date: date.to_owned(), after_sequence: report.through_sequence };
    let mut client = SettlementServiceClient::new(attempt.channel.clone());
    let opening = client.deliver_day(attempt.stream(request));
    let mut replies = match tokio::time::timeout(stall, Box::pin(opening)).await {
        Ok(opened) => connector.accept_stream(opened.map_err(Broken::Status)?),
        Err(_) => return Err(Broken::Silent),
    };
    let mut answered = false;
    loop {
        let reply = match tokio::time::timeout(stall, replies.message()).await {
            Ok(Ok(Some(reply))) => reply,
            Ok(Ok(None)) if answered && report.through_sequence >= report.trade_count => {
                return Ok(());
            }
            Ok(Ok(None)) => {
                return Err(Broken::Status(Status::unavailable("the node ended the stream early")));
            }
            Ok(Err(status)) => return Err(Broken::Status(status)),
            Err(_) => return Err(Broken::Silent),
        };
        answered = true;
        report.take(&reply).map_err(Broken::Protocol)?;
        on_results(&reply);
    }
}

impl DeliveryReport {
    /// Adds a reply's results to the report. Fails if their sequence numbers do not directly follow
    /// the previous reply, so that no result is skipped or counted twice.
    fn take(&mut self, reply: &DeliverDayReply) -> Result<(), String> {
        let count = reply.results.len() as u64;
        if reply.through_sequence != self.through_sequence + count {
            return Err(text!(
                "the delivery results are not consecutive: {count} results ending at sequence \
                 {} do not follow sequence {}",
                reply.through_sequence,
                self.through_sequence
            ));
        }
        let stamp = reply.stamp.unwrap_or_default();
        if stamp.recovery_epoch == self.stamp.recovery_epoch
            && are_rivals(stamp.failover_id, self.stamp.failover_id)
        {
            return Err(
                "the ledger has split, and the earlier results are from its other side".to_owned()
            );
        }
        self.through_sequence = reply.through_sequence;
        self.trade_count = reply.trade_count;
        self.stamp = stamp;
        for result in &reply.results {
            match result.status() {
                TradeStatus::Delivered | TradeStatus::ReserveCovered => self.delivered += 1,
                TradeStatus::Held => self.held.push(result.clone()),
                TradeStatus::Voided => self.voided += 1,
                TradeStatus::Failed => self.failed += 1,
                status @ (TradeStatus::Accepted | TradeStatus::Unspecified) => {
                    return Err(text!(
                        "trade {} has status {}, which is not a delivery result",
                        result.trade_number,
                        status.as_str_name()
                    ));
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delivery_continues_after_a_failover_but_not_on_a_rival_ledger() {
        let mut report = DeliveryReport::default();
        let accepted = [(0, 0), (1, 7), (1, 7), (1, 8)].map(|(recovery_epoch, failover_id)| {
            let stamp = Some(Stamp { recovery_epoch, failover_id, ..Stamp::default() });
            report.take(&DeliverDayReply { stamp, ..DeliverDayReply::default() }).is_ok()
        });
        assert_eq!(accepted, [true, true, true, false]);
    }
}
