//! Settlement of single trades. All callers of one connector
//! [share a stream](crate::transport::shared_stream).

use futures::future::BoxFuture;
use prost::Message as _;
use prost::bytes::Bytes;
use registry_proto::methods::settlement_service;
use registry_proto::registry::settle_trades_reply::Outcome;
use registry_proto::registry::{SettleTradeReply, SettleTradeRequest, SettleTradesReply};
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Status};

use crate::error::ClientError;
use crate::transport::connect::{Connector, Route};
use crate::transport::encoded::PreEncoded;
use crate::transport::leader::Call;
use crate::transport::shared_stream::{Opened, Requests, StreamedRequest, empty, refused};
use crate::transport::ticket::AttemptChannel;
use crate::transport::unary::{Unary, ready_client};

/// Maximum size of a request on the shared stream. Larger requests use their own call. A valid
/// trade is under 300 bytes.
const SHARED_BYTES: usize = 4 << 10;

/// The path of the RPC `SettleTrades`.
const SETTLE_TRADES: &str = "/registry.v1.SettlementService/SettleTrades";

/// An encoded `SettleTradeRequest`.
#[derive(Clone)]
pub(crate) struct EncodedTrade(Bytes);

impl From<EncodedTrade> for Bytes {
    fn from(trade: EncodedTrade) -> Self {
        trade.0
    }
}

pub(crate) async fn settle_trade(
    connector: &Connector,
    mut request: SettleTradeRequest,
) -> Result<SettleTradeReply, ClientError> {
    // The trade number is a natural key, so a repetition under another id cannot settle twice.
    if request.request_id.is_empty() {
        request.request_id = connector.random_ids().draw()?;
    }
    // An oversized request could break the stream for every caller that shares it.
    if request.encoded_len() > SHARED_BYTES {
        let call = Call::write("settle_trade", &request.request_id);
        let alone = Unary::new(settlement_service::settle_trade, &request);
        return alone.send(connector, call, Route::Leader).await;
    }
    let encoded = EncodedTrade(request.encode_to_vec().into());
    let call = Call::write("settle_trade", request_id(request));
    let streams = connector.trade_streams();
    let send = |attempt| streams.ask(attempt, encoded.clone());
    connector.call(call, Route::Leader, send).await
}

/// Frees the rest of the request now, so that the next request can reuse its memory.
fn request_id(request: SettleTradeRequest) -> String {
    request.request_id
}

impl StreamedRequest for EncodedTrade {
    type Item = SettleTradesReply;
    type Reply = SettleTradeReply;

    fn open(
        way: AttemptChannel,
        requests: Request<Requests<Self>>,
    ) -> BoxFuture<'static, Opened<Self>> {
        Box::pin(async {
            let mut client = ready_client(way).await?;
            let path = PathAndQuery::from_static(SETTLE_TRADES);
            client.streaming(requests, path, PreEncoded::default()).await
        })
    }

    fn reply(item: SettleTradesReply) -> Result<SettleTradeReply, Status> {
        match item.outcome.ok_or_else(empty)? {
            Outcome::Settled(settled) => Ok(settled),
            Outcome::Refused(refusal) => Err(refused(refusal)),
        }
    }
}
