//! Settlement of single trades. All callers of one connector
//! [share a stream](crate::transport::shared_stream).

use futures::future::BoxFuture;
use prost::Message as _;
use registry_proto::registry::settle_trades_reply::Outcome;
use registry_proto::registry::settlement_service_client::SettlementServiceClient;
use registry_proto::registry::{SettleTradeReply, SettleTradeRequest, SettleTradesReply};
use tonic::{Request, Status};

use crate::error::ClientError;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Call};
use crate::transport::shared_stream::{Opened, Requests, StreamedRequest, empty, refused};
use crate::transport::ticket::AttemptChannel;

/// Maximum size of a request on the shared stream. Larger requests use their own call. A valid
/// trade is under 300 bytes.
const SHARED_BYTES: usize = 4 << 10;

pub(crate) async fn settle_trade(
    connector: &Connector,
    request: SettleTradeRequest,
) -> Result<SettleTradeReply, ClientError> {
    // An oversized request could break the stream for every caller that shares it.
    if request.encoded_len() > SHARED_BYTES {
        return Box::pin(settle_alone(connector, request)).await;
    }
    let call = Call::write("settle_trade", &request.request_id);
    let streams = connector.trade_streams();
    let send = |attempt| streams.ask(attempt, request.clone());
    connector.call(call, Route::Leader, send).await
}

/// Settles a trade with a unary call instead of the shared stream.
async fn settle_alone(
    connector: &Connector,
    request: SettleTradeRequest,
) -> Result<SettleTradeReply, ClientError> {
    let call = Call::write("settle_trade", &request.request_id);
    let send = |attempt: Attempt| {
        let message = attempt.message(request.clone());
        async move { SettlementServiceClient::new(attempt.channel).settle_trade(message).await }
    };
    connector.call(call, Route::Leader, send).await
}

impl StreamedRequest for SettleTradeRequest {
    type Item = SettleTradesReply;
    type Reply = SettleTradeReply;

    fn open(
        way: AttemptChannel,
        requests: Request<Requests<Self>>,
    ) -> BoxFuture<'static, Opened<Self>> {
        Box::pin(async { SettlementServiceClient::new(way).settle_trades(requests).await })
    }

    fn reply(item: SettleTradesReply) -> Result<SettleTradeReply, Status> {
        match item.outcome.ok_or_else(empty)? {
            Outcome::Settled(settled) => Ok(settled),
            Outcome::Refused(refusal) => Err(refused(refusal)),
        }
    }
}
