//! A fake node for unit tests. It responds according to a script and records the requests.
//!
//! It handles messages as raw bytes and dispatches on the RPC name, because generated servers for
//! every service took longer to compile than the tests themselves.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{StreamExt as _, stream};
use prost::Message;
use prost::bytes::{Buf as _, BufMut as _, Bytes};
use registry_proto::registry::*;
use tokio::net::{TcpListener, TcpSocket};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::body::Body;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::codegen::{Service, http};
use tonic::server::{Grpc, StreamingService};
use tonic::transport::{Server, ServerTlsConfig};
use tonic::{Code, Request, Response, Status, Streaming};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::transport::leader::CLUSTER_ID;

/// A handler that computes one response.
type By<Q, R> = Box<dyn Fn(Q) -> Result<R, Status> + Send + Sync>;
/// A handler that computes a stream of responses.
type AllBy<Q, R> = Box<dyn Fn(Q) -> Vec<Result<R, Status>> + Send + Sync>;
type Replies = BoxStream<'static, Result<Bytes, Status>>;

/// The behaviour of a fake node.
pub(crate) struct Script {
    pub(crate) open_account: By<OpenAccountRequest, OpenAccountReply>,
    pub(crate) submit_chunk: By<SubmitTradesRequest, SubmitTradesReply>,
    /// Computes the response to each trade on a stream. Returning an error ends the stream.
    pub(crate) settle_trade: By<SettleTradeRequest, SettleTradesReply>,
    pub(crate) deliver_day: AllBy<DeliverDayRequest, DeliverDayReply>,
    pub(crate) get_day: By<GetDayRequest, DayReply>,
    pub(crate) approve: By<ApproveRequest, ApproveReply>,
    pub(crate) list_accounts: By<ListAccountsRequest, ListAccountsReply>,
    pub(crate) list_events: By<ListEventsRequest, ListEventsReply>,
    /// Computes the responses to a watch. The stream stays open afterwards, unless a response is an
    /// error.
    pub(crate) watch_events: AllBy<WatchEventsRequest, WatchEventsReply>,
    /// Whether the node responds to `GetStatus`, with an empty status.
    pub(crate) tells_status: bool,
    /// The `cluster-id` header of the responses. If it is set, an error comes after the headers.
    pub(crate) cluster_id: Option<&'static str>,
    /// The response metadata of list responses.
    pub(crate) stamp: Option<Stamp>,
    /// Existing banks. Opening one of them again is rejected.
    pub(crate) banks: Vec<Bank>,
    /// Existing instruments. Registering one of them again is rejected.
    pub(crate) instruments: Vec<Instrument>,
    pub(crate) platforms: Vec<Platform>,
    pub(crate) persons: Vec<InclusiveAccount>,
    pub(crate) vouchers: Vec<Voucher>,
    pub(crate) repos: Vec<Repo>,
}

impl Default for Script {
    fn default() -> Self {
        let unused = || Status::unimplemented("not in this test");
        Self {
            open_account: Box::new(move |_| Err(unused())),
            submit_chunk: Box::new(move |_| Err(unused())),
            settle_trade: Box::new(move |_| Err(unused())),
            deliver_day: Box::new(move |_| vec![Err(unused())]),
            get_day: Box::new(|_| Err(status(Code::NotFound, "UNKNOWN_DAY", &[]))),
            approve: Box::new(move |_| Err(unused())),
            list_accounts: Box::new(move |_| Err(unused())),
            list_events: Box::new(move |_| Err(unused())),
            watch_events: Box::new(move |_| vec![Err(unused())]),
            tells_status: false,
            cluster_id: None,
            stamp: None,
            banks: Vec::new(),
            instruments: Vec::new(),
            platforms: Vec::new(),
            persons: Vec::new(),
            vouchers: Vec::new(),
            repos: Vec::new(),
        }
    }
}

/// An address that refuses connections. Its port stays reserved until this value is dropped.
pub(crate) struct Nobody {
    pub(crate) address: String,
    _port: TcpSocket,
}

impl Nobody {
    pub(crate) fn there() -> Self {
        let port = TcpSocket::new_v4().expect("a socket");
        port.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
        let address = port.local_addr().expect("bound").to_string();
        Self { address, _port: port }
    }
}

/// A running fake node. It stops with the test's runtime.
pub(crate) struct FakeNode {
    pub(crate) address: String,
    asked: Arc<Mutex<Vec<String>>>,
    meant: Arc<Mutex<Vec<Option<String>>>>,
}

impl FakeNode {
    pub(crate) async fn start(script: Script) -> Self {
        Self::serve(script, Server::builder()).await
    }

    /// Starts a node with mutual TLS.
    pub(crate) async fn start_tls(script: Script, tls: ServerTlsConfig) -> Self {
        Self::serve(script, Server::builder().tls_config(tls).expect("good certificates")).await
    }

    /// Starts a TLS node that accepts its first connection but never serves it, like a machine that
    /// hangs and then recovers.
    pub(crate) async fn start_tls_late(script: Script, tls: ServerTlsConfig) -> Self {
        let builder = Server::builder().tls_config(tls).expect("good certificates");
        Self::serve_behind(1, script, builder).await
    }

    async fn serve(script: Script, builder: Server) -> Self {
        Self::serve_behind(0, script, builder).await
    }

    async fn serve_behind(hung: usize, script: Script, builder: Server) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("bound").to_string();
        let (asked, meant) = (Arc::default(), Arc::default());
        let scripted = Scripted {
            script: Arc::new(script),
            asked: Arc::clone(&asked),
            meant: Arc::clone(&meant),
        };
        let mut held = Vec::new();
        let incoming = TcpListenerStream::new(listener).filter_map(move |connection| {
            let is_hung = held.len() < hung;
            let served = if is_hung {
                held.push(connection);
                None
            } else {
                Some(connection)
            };
            std::future::ready(served)
        });
        tokio::spawn(builder.serve_with_incoming(scripted, incoming));
        Self { address, asked, meant }
    }

    /// Returns the cluster id header of each call, whether or not the call got a response.
    pub(crate) fn meant(&self) -> Vec<Option<String>> {
        self.meant.lock().expect("no panic while held").clone()
    }

    /// Returns one line per recorded request, in order of arrival. The line is a write's request
    /// id, a stream's cursor, or the name of an unscripted RPC. Scripted reads are not recorded.
    pub(crate) fn asked(&self) -> Vec<String> {
        self.asked.lock().expect("no panic while held").clone()
    }
}

/// Builds a status in the form that nodes send.
pub(crate) fn status(code: Code, reason: &str, metadata: &[(&str, &str)]) -> Status {
    let metadata: std::collections::HashMap<String, String> =
        metadata.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    let details = ErrorDetails::with_error_info(reason, "carbon-registry", metadata);
    Status::with_error_details(code, "told by the test", details)
}

pub(crate) fn not_leader(leader_address: &str) -> Status {
    let metadata = [("outcome", "not_applied"), ("leader_address", leader_address)];
    status(Code::Unavailable, "NOT_LEADER", &metadata)
}

pub(crate) fn outcome_unknown() -> Status {
    status(Code::Unavailable, "OUTCOME_UNKNOWN", &[("outcome", "unknown")])
}

/// A codec that passes message bytes through unchanged.
#[derive(Clone, Copy)]
struct AsBytes;

impl Codec for AsBytes {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        *self
    }

    fn decoder(&mut self) -> Self {
        *self
    }
}

impl Encoder for AsBytes {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, message: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put(message);
        Ok(())
    }
}

impl Decoder for AsBytes {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

#[derive(Clone)]
struct Scripted {
    script: Arc<Script>,
    asked: Arc<Mutex<Vec<String>>>,
    meant: Arc<Mutex<Vec<Option<String>>>>,
}

impl Service<http::Request<Body>> for Scripted {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let named = request.headers().get(CLUSTER_ID).and_then(|id| id.to_str().ok());
        self.meant.lock().expect("no panic while held").push(named.map(str::to_owned));
        let name = request.uri().path().rsplit('/').next().unwrap_or_default().to_owned();
        let call = Call { name, node: self.clone() };
        Box::pin(async move { Ok(Grpc::new(AsBytes).streaming(call, request).await) })
    }
}

/// One call in progress.
#[derive(Clone)]
struct Call {
    name: String,
    node: Scripted,
}

impl StreamingService<Bytes> for Call {
    type Response = Bytes;
    type ResponseStream = Replies;
    type Future = BoxFuture<'static, Result<Response<Replies>, Status>>;

    fn call(&mut self, request: Request<Streaming<Bytes>>) -> Self::Future {
        let call = self.clone();
        let cluster_id = self.node.script.cluster_id;
        Box::pin(async move {
            let replies = call.replies(request.into_inner()).await;
            let Some(cluster_id) = cluster_id else { return replies.map(Response::new) };
            let replies = replies.unwrap_or_else(|status| stream::iter([Err(status)]).boxed());
            let mut response = Response::new(replies);
            response.metadata_mut().insert(CLUSTER_ID, cluster_id.parse().expect("ASCII"));
            Ok(response)
        })
    }
}

fn decode<Q: Message + Default>(message: Bytes) -> Result<Q, Status> {
    Q::decode(message).map_err(|error| Status::invalid_argument(error.to_string()))
}

fn one<Q: Message + Default, R: Message>(
    message: Bytes,
    by: impl FnOnce(Q) -> Result<R, Status>,
) -> Result<Bytes, Status> {
    Ok(by(decode(message)?)?.encode_to_vec().into())
}

fn all<R: Message>(replies: Vec<Result<R, Status>>) -> Replies {
    let encode = |reply: Result<R, Status>| Ok(reply?.encode_to_vec().into());
    let replies: Vec<_> = replies.into_iter().map(encode).collect();
    stream::iter(replies).boxed()
}

impl Call {
    async fn replies(self, mut messages: Streaming<Bytes>) -> Result<Replies, Status> {
        if matches!(&*self.name, "SubmitTrades" | "SettleTrades") {
            let replies = stream::try_unfold((self, messages), async |(call, mut messages)| {
                let Some(message) = messages.message().await? else { return Ok(None) };
                Ok(Some((call.reply(message)?, (call, messages))))
            });
            return Ok(replies.boxed());
        }
        let Some(message) = messages.message().await? else {
            return Err(Status::invalid_argument("nothing was asked"));
        };
        match &*self.name {
            "DeliverDay" => {
                let request: DeliverDayRequest = decode(message)?;
                self.note(&request.after_sequence.to_string());
                Ok(all((self.node.script.deliver_day)(request)))
            }
            "WatchEvents" => {
                let request: WatchEventsRequest = decode(message)?;
                self.note(&request.after_event.to_string());
                let replies = all((self.node.script.watch_events)(request));
                Ok(replies.chain(stream::pending()).boxed())
            }
            _ => {
                let reply = self.reply(message)?;
                Ok(stream::iter([Ok(reply)]).boxed())
            }
        }
    }

    fn note(&self, what: &str) {
        self.node.asked.lock().expect("no panic while held").push(what.to_owned());
    }

    /// Computes the reply to one message.
    fn reply(&self, message: Bytes) -> Result<Bytes, Status> {
        let script = &*self.node.script;
        match &*self.name {
            "OpenAccount" => one(message, |request: OpenAccountRequest| {
                self.note(&request.request_id);
                (script.open_account)(request)
            }),
            "SubmitTrades" => one(message, |chunk: SubmitTradesRequest| {
                self.note(&chunk.request_id);
                (script.submit_chunk)(chunk)
            }),
            "SettleTrades" => one(message, |request: SettleTradeRequest| {
                self.note(&request.request_id);
                (script.settle_trade)(request)
            }),
            "Propose" => one(message, |_: ProposeRequest| {
                Ok(ProposeReply { proposal_id: 7, ..Default::default() })
            }),
            "Approve" => one(message, &script.approve),
            "Withdraw" => one(message, |request: WithdrawRequest| {
                self.note(&format!("{} of {}", request.request_id, request.proposal_id));
                Ok(ControlReply::default())
            }),
            "OpenBank" => one(message, |request: OpenBankRequest| {
                match script.banks.iter().any(|bank| bank.bank_id == request.bank_id) {
                    true => Err(status(Code::AlreadyExists, "BANK_EXISTS", &[])),
                    false => Ok(OpenBankReply::default()),
                }
            }),
            "RegisterInstrument" => {
                one(message, |request: RegisterInstrumentRequest| {
                    match script.instruments.iter().any(|i| i.instrument == request.instrument) {
                        true => Err(status(Code::AlreadyExists, "INSTRUMENT_EXISTS", &[])),
                        false => Ok(RegisterInstrumentReply::default()),
                    }
                })
            }
            "SetUsableUntil" => {
                one(message, |_: SetUsableUntilRequest| Ok(SetUsableUntilReply::default()))
            }
            _ => self.read(message),
        }
    }

    fn read(&self, message: Bytes) -> Result<Bytes, Status> {
        let script = &*self.node.script;
        let stamp = script.stamp;
        match &*self.name {
            "GetDay" => one(message, &script.get_day),
            "GetStatus" if script.tells_status => {
                one(message, |_: GetStatusRequest| Ok(GetStatusReply::default()))
            }
            "GetClearing" => one(message, |_: GetDayRequest| Ok(ClearingReply::default())),
            "ListAccounts" => one(message, &script.list_accounts),
            "ListEvents" => one(message, &script.list_events),
            "ListBanks" => one(message, |_: ListBanksRequest| {
                Ok(ListBanksReply { stamp, banks: script.banks.clone() })
            }),
            "ListInstruments" => one(message, |_: ListInstrumentsRequest| {
                Ok(ListInstrumentsReply { stamp, instruments: script.instruments.clone() })
            }),
            "ListPlatforms" => one(message, |_: ListPlatformsRequest| {
                Ok(ListPlatformsReply { stamp, platforms: script.platforms.clone() })
            }),
            "ListInclusiveAccounts" => one(message, |_: ListInclusiveAccountsRequest| {
                let accounts = script.persons.clone();
                Ok(ListInclusiveAccountsReply { stamp, accounts, ..Default::default() })
            }),
            "ListVouchers" => one(message, |_: ListVouchersRequest| {
                let vouchers = script.vouchers.clone();
                Ok(ListVouchersReply { stamp, vouchers, ..Default::default() })
            }),
            "ListRepos" => one(message, |_: ListReposRequest| {
                Ok(ListReposReply { stamp, repos: script.repos.clone(), ..Default::default() })
            }),
            call => {
                self.note(call);
                Err(Status::unimplemented("not in this test"))
            }
        }
    }
}
