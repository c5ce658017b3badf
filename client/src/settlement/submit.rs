//! Submits a day's trades as a stream of numbered chunks.
//!
//! Only a limited window of chunks is unacknowledged at a time, which bounds memory on both sides.
//! After a broken stream, the window is resent with the same bytes and request ids. A chunk that
//! was already accepted then gets its original response.
//!
//! Chunks whose numbers the day has already accepted are sent one at a time. If such a chunk
//! differs from the accepted chunk, the submission must stop before any new chunk is sent.

use std::collections::VecDeque;
use std::iter::Fuse;

use prost::Message as _;
use registry_proto::registry::settlement_service_client::SettlementServiceClient;
use registry_proto::registry::{
    Consistency, GetDayRequest, SignedTrades, SubmitTradesReply, SubmitTradesRequest, Trade,
    TradeChunk,
};
use registry_wording::text;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::error::ClientError;
use crate::identity::signer::Signer;
use crate::roles::reads::ReadClient;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Attempts, Call};
use crate::transport::write_tracker::TrackedWrite;
use registry_core::ids::{is_valid_request_id, new_request_id};

/// How many times one submission may give its unacknowledged chunks new request ids. See
/// [`Window::renew_ids`].
const MAX_RENEWALS: u32 = 3;
const LONGEST_RUN: usize = 24;

/// Options for submitting a day's chunks.
#[derive(Clone, Debug)]
pub struct SubmitOptions {
    /// Prefix of the chunks' request ids, at most 24 characters. If empty, a random prefix is used.
    /// A restarted process that uses the same prefix and the same chunks gets the same responses.
    pub run: String,
    /// Maximum number of unacknowledged chunks.
    pub in_flight: usize,
    /// Number of the first chunk that the caller supplies. Use a number above 1 to continue a
    /// partly submitted day.
    ///
    /// It is also safe to supply all chunks again. The registry compares them with the chunks that
    /// it has accepted, and does not accept a chunk twice.
    pub first_chunk: u32,
}

impl Default for SubmitOptions {
    fn default() -> Self {
        Self { run: String::new(), in_flight: 16, first_chunk: 1 }
    }
}

/// Summary of a submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmitReport {
    /// Number of chunks acknowledged during this call.
    pub chunks: u32,
    /// Total number of trades accepted for the day so far.
    pub trades_accepted: u64,
    /// Number of times the stream was reopened.
    pub resumptions: u32,
}

pub(crate) async fn submit_trades(
    connector: &Connector,
    date: &str,
    chunks: impl IntoIterator<Item = Vec<Trade>>,
    options: &SubmitOptions,
    mut on_ack: impl FnMut(&SubmitTradesReply),
) -> Result<SubmitReport, ClientError> {
    let mut window = Window::new(date, chunks.into_iter(), options)?;
    if !window.is_empty() {
        window.pipeline_after(chunks_accepted(connector, date).await?);
    }
    let signer = Signer::of(connector).await?;
    let mut tracked = TrackedWrite::begin(window.front_id()).await;
    let sent = send_window(connector, signer, &mut window, |reply, next_id| {
        tracked.advance(next_id);
        on_ack(reply);
    })
    .await;
    tracked.end(sent.as_ref().err());
    sent
}

/// Sends every chunk, and calls `on_ack` for each acknowledgement.
///
/// `on_ack` also receives the request id of the next unacknowledged chunk. That id is empty after
/// the last chunk.
async fn send_window<I: Iterator<Item = Vec<Trade>>>(
    connector: &Connector,
    signer: Option<Signer>,
    window: &mut Window<I>,
    mut on_ack: impl FnMut(&SubmitTradesReply, &str),
) -> Result<SubmitReport, ClientError> {
    let mut report = SubmitReport { chunks: 0, trades_accepted: 0, resumptions: 0 };
    let call = Call::write("submit_trades", window.front_id());
    let mut attempts = Attempts::new(connector, call, Route::Leader);
    while !window.is_empty() {
        let attempt = attempts.next().await?;
        let stream =
            Box::pin(run_stream(connector, &attempt, signer.as_ref(), window, |reply, left| {
                report.chunks += 1;
                report.trades_accepted = reply.trades_accepted;
                match left {
                    Unacknowledged { front_id, in_doubt: true } => {
                        attempts.progressed_in_part(front_id)
                    }
                    Unacknowledged { front_id, in_doubt: false } => attempts.progressed(front_id),
                }
                on_ack(reply, left.front_id.unwrap_or_default());
            }));
        let ended = stream.await;
        let is_in_doubt = window.in_doubt > 0;
        window.in_doubt = window.unanswered.len();
        match ended {
            Ok(()) => break,
            Err(Broken::Silent) => attempts.silent(&attempt),
            Err(Broken::Protocol(message)) => return Err(ClientError::Protocol(message)),
            // An earlier stream may have delivered the chunk that cannot be signed again now.
            Err(Broken::Unsigned(error)) if is_in_doubt => {
                let (request_id, cause) = (window.front_id().to_owned(), error.to_string());
                return Err(ClientError::Unknown { call: "submit_trades", request_id, cause });
            }
            Err(Broken::Unsigned(error)) => return Err(error),
            Err(Broken::Status(status)) => match attempts.failed(&attempt, &status) {
                // All earlier chunks have been accepted, so this `CHUNK_GAP` is the stored response
                // to an earlier attempt. Retry with new request ids.
                Err(error)
                    if error.is_rejected_with("CHUNK_GAP")
                        && (report.resumptions > 0 || window.follows_the_day) =>
                {
                    window.renew_ids().map_err(|()| window.locate(error))?;
                    attempts.progressed(Some(window.front_id()));
                }
                Err(error) => return Err(window.locate(error)),
                Ok(()) => {}
            },
        }
        report.resumptions += 1;
    }
    Ok(report)
}

/// Returns the number of chunks that the registry has accepted for the day. Returns 0 if the query
/// is rejected, because the chunks will then be rejected for the same reason.
async fn chunks_accepted(connector: &Connector, date: &str) -> Result<u32, ClientError> {
    let consistency = Consistency::Linearizable.into();
    let request = GetDayRequest { date: date.to_owned(), consistency };
    match ReadClient::new(connector.clone()).get_day(request).await {
        Ok(reply) => Ok(reply.day.map_or(0, |day| day.chunk_count)),
        Err(ClientError::Rejected(_)) => Ok(0),
        Err(error) => Err(error),
    }
}

/// The chunks that are still unacknowledged after the node has responded to a chunk.
struct Unacknowledged<'a> {
    front_id: Option<&'a str>,
    /// Whether some of these chunks were sent over a stream that broke, so that their outcome is
    /// unknown.
    in_doubt: bool,
}

/// Why a stream ended before the last response.
enum Broken {
    Status(Status),
    Silent,
    Protocol(String),
    /// A chunk could not be signed. All chunks that this stream sent have been acknowledged.
    Unsigned(ClientError),
}

async fn run_stream<I: Iterator<Item = Vec<Trade>>>(
    connector: &Connector,
    attempt: &Attempt,
    signer: Option<&Signer>,
    window: &mut Window<I>,
    mut on_ack: impl FnMut(&SubmitTradesReply, Unacknowledged<'_>),
) -> Result<(), Broken> {
    let stall = connector.stream_stall_timeout();
    // The channel's capacity equals the window's limit, so `try_send` always finds free space.
    let (sender, receiver) = mpsc::channel(window.limit);
    let mut in_flight = window.unanswered.len();
    for request in window.unanswered.clone() {
        let _ = sender.try_send(Signer::chunk(signer, request).await.map_err(Broken::Unsigned)?);
    }
    let mut signing_error = None;
    let mut client = SettlementServiceClient::new(attempt.channel.clone());
    let chunks = ReceiverStream::<SignedTrades>::new(receiver);
    let opening = async {
        match signer {
            None => {
                let unsigned = tokio_stream::StreamExt::filter_map(chunks, |chunk| chunk.request);
                client.submit_trades(attempt.stream(unsigned)).await
            }
            Some(_) => client.submit_signed_trades(attempt.stream(chunks)).await,
        }
    };
    let mut replies = match tokio::time::timeout(stall, Box::pin(opening)).await {
        Ok(opened) => connector.accept_stream(opened.map_err(Broken::Status)?),
        Err(_) => return Err(Broken::Silent),
    };
    loop {
        let reply = match tokio::time::timeout(stall, replies.message()).await {
            Ok(Ok(Some(reply))) => reply,
            Ok(Ok(None)) => {
                return Err(Broken::Status(Status::unavailable("the node ended the stream early")));
            }
            Ok(Err(status)) => return Err(Broken::Status(status)),
            Err(_) => return Err(Broken::Silent),
        };
        let expected = window.front_number();
        if reply.chunk_number != expected {
            return Err(Broken::Protocol(text!(
                "received the response for chunk {} instead of chunk {expected}",
                reply.chunk_number
            )));
        }
        in_flight = in_flight.saturating_sub(1);
        for request in window.answered() {
            if signing_error.is_none() {
                match Signer::chunk(signer, request).await {
                    Ok(chunk) => in_flight += usize::from(sender.try_send(chunk).is_ok()),
                    Err(error) => signing_error = Some(error),
                }
            }
        }
        on_ack(&reply, window.left());
        // Wait for the chunks that were already sent, so that their outcome is known.
        if let Some(error) = signing_error.take_if(|_| in_flight == 0) {
            return Err(Broken::Unsigned(error));
        }
        if window.is_empty() {
            return Ok(());
        }
    }
}

/// The encoded, unacknowledged chunks, and the source of further chunks.
pub(crate) struct Window<I> {
    date: String,
    run: String,
    renewals: u32,
    limit: usize,
    /// Number of the last chunk that is sent on its own, without pipelining.
    alone_through: u32,
    /// Whether the first supplied chunk leaves no gap in the chunk numbers. That is true if the
    /// registry has already accepted that chunk or expects it next.
    follows_the_day: bool,
    chunks: Fuse<I>,
    next_number: u32,
    unanswered: VecDeque<SubmitTradesRequest>,
    /// Number of chunks at the front of the window that were sent over a stream that broke.
    in_doubt: usize,
}

impl<I: Iterator<Item = Vec<Trade>>> Window<I> {
    pub(crate) fn new(date: &str, chunks: I, options: &SubmitOptions) -> Result<Self, ClientError> {
        let run = match options.run.as_str() {
            // Keeping 24 of the 32 hexadecimal digits still leaves 96 random bits.
            "" => new_request_id()?[..LONGEST_RUN].to_owned(),
            run if run.len() <= LONGEST_RUN && is_valid_request_id(run) => run.to_owned(),
            run => {
                return Err(ClientError::Setup(text!(
                    "run name {run:?} must be at most {LONGEST_RUN} characters of \
                     [A-Za-z0-9._:-]"
                )));
            }
        };
        let mut window = Self {
            date: date.to_owned(),
            run,
            renewals: 0,
            limit: options.in_flight.max(1),
            alone_through: u32::MAX,
            follows_the_day: false,
            chunks: chunks.fuse(),
            next_number: options.first_chunk.max(1),
            unanswered: VecDeque::new(),
            in_doubt: 0,
        };
        // `fill` adds only the first chunk here. Pipelining starts once it is known how many chunks
        // the registry has accepted.
        window.fill();
        Ok(window)
    }

    /// Allows chunks with a number above `chunks_accepted` to be sent without waiting for each
    /// acknowledgement.
    pub(crate) fn pipeline_after(&mut self, chunks_accepted: u32) {
        self.alone_through = chunks_accepted;
        self.follows_the_day = self.front_number() <= chunks_accepted.saturating_add(1);
        self.fill();
    }

    /// Encodes chunks until the window of unacknowledged chunks is full, and returns the chunks
    /// that were added.
    fn fill(&mut self) -> Vec<SubmitTradesRequest> {
        let mut taken = Vec::new();
        while self.has_room() {
            let Some(request) = self.take() else { break };
            taken.push(request);
        }
        taken
    }

    fn has_room(&self) -> bool {
        self.is_empty()
            || (self.unanswered.len() < self.limit && self.front_number() > self.alone_through)
    }

    fn is_empty(&self) -> bool {
        self.unanswered.is_empty()
    }

    pub(crate) fn front_number(&self) -> u32 {
        self.next_number - u32::try_from(self.unanswered.len()).unwrap_or(u32::MAX)
    }

    fn left(&self) -> Unacknowledged<'_> {
        let front_id = self.unanswered.front().map(|request| request.request_id.as_str());
        Unacknowledged { front_id, in_doubt: self.in_doubt > 0 }
    }

    fn front_id(&self) -> &str {
        self.unanswered.front().map_or("", |request| request.request_id.as_str())
    }

    /// Encodes the next chunk, and adds it to the window of unacknowledged chunks.
    fn take(&mut self) -> Option<SubmitTradesRequest> {
        let trades = self.chunks.next()?;
        let chunk_number = self.next_number;
        self.next_number += 1;
        let chunk = TradeChunk { date: self.date.clone(), chunk_number, trades };
        let request = SubmitTradesRequest {
            request_id: self.request_id(chunk_number),
            chunk: chunk.encode_to_vec().into(),
        };
        self.unanswered.push_back(request.clone());
        Some(request)
    }

    /// Removes the oldest chunk from the window after its acknowledgement, and returns the chunks
    /// that can now be sent.
    pub(crate) fn answered(&mut self) -> Vec<SubmitTradesRequest> {
        self.unanswered.pop_front();
        self.in_doubt = self.in_doubt.saturating_sub(1);
        self.fill()
    }

    fn request_id(&self, chunk_number: u32) -> String {
        match self.renewals {
            0 => format!("{}:chunk:{}:{chunk_number}", self.run, self.date),
            n => format!("{}:chunk:{}:{chunk_number}:{n}", self.run, self.date),
        }
    }

    /// Gives the unacknowledged chunks new request ids.
    ///
    /// If a leader lost one chunk and logged a later chunk, the later chunk was rejected with
    /// `CHUNK_GAP`. Its request id returns that stored rejection even after the gap is filled, so
    /// it needs a new id. Chunk numbers still prevent any chunk from being accepted twice.
    fn renew_ids(&mut self) -> Result<(), ()> {
        if self.renewals >= MAX_RENEWALS {
            return Err(());
        }
        self.renewals += 1;
        let first = self.front_number();
        let ids: Vec<String> =
            (first..self.next_number).map(|number| self.request_id(number)).collect();
        for (request, id) in self.unanswered.iter_mut().zip(ids) {
            request.request_id = id;
        }
        Ok(())
    }

    /// Adds the number of the rejected chunk to the error's metadata. Responses arrive in order, so
    /// the rejected chunk is the first unacknowledged chunk.
    fn locate(&self, mut error: ClientError) -> ClientError {
        if let ClientError::Rejected(rejected) = &mut error {
            rejected.metadata.insert("chunk_number".to_owned(), self.front_number().to_string());
        }
        error
    }
}
