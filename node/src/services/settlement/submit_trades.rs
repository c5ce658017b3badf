//! Handles the exchange's stream of trade chunks.
//!
//! Several chunks are in flight concurrently, and responses are sent in order. With
//! `CHUNKS_IN_FLIGHT` chunks in flight, the node stops reading the stream. That applies
//! backpressure instead of filling the node's memory.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::stream::{BoxStream, FuturesOrdered};
use futures::{Stream, StreamExt as _};
use parking_lot::Mutex;
use prost::Message as _;
use registry_ledger::{Date, Receipt};
use registry_proto::registry::{Stamp, SubmitTradesReply, SubmitTradesRequest};
use registry_proto::storage::log_command::Command;
use tonic::Status;

use crate::decode::ChunkHead;
use crate::security::Caller;
use crate::services::rpc::gateway::{Gateway, unexpected};

/// Maximum chunks in flight per stream.
const CHUNKS_IN_FLIGHT: usize = 16;

type Answer = Pin<Box<dyn Future<Output = Result<(Stamp, Receipt), Status>> + Send>>;

/// A chunk, with the exchange's signature if it has one.
pub(in crate::services) type Offer = (SubmitTradesRequest, Option<Bytes>);

/// Tracks which of this node's `SubmitTrades` streams proposed the most recent chunk of trades.
#[derive(Default)]
pub(in crate::services) struct Turns {
    streams: AtomicU64,
    last: Mutex<Turn>,
}

/// Identifies the stream that proposed a chunk of trades, and the Raft term at that time.
#[derive(Default, PartialEq, Eq)]
struct Turn {
    stream: u64,
    term: u64,
}

struct Submission {
    gateway: Gateway,
    caller: Caller,
    requests: BoxStream<'static, Result<Offer, Status>>,
    turns: Arc<Turns>,
    number: u64,
    in_flight: FuturesOrdered<Answer>,
    /// Whether the chunk in flight must get its response before the next chunk is proposed.
    alone: bool,
    /// A received chunk that is waiting until no other chunk is in flight, because it must be
    /// proposed alone.
    held: Option<Offer>,
    /// Set once the request stream has ended or failed. A failure is reported to the caller only
    /// after the chunks in flight have their responses.
    stopped: Option<Result<(), Status>>,
}

/// Streams one response per chunk of trades, in order. The first failure ends the stream. Later
/// chunks may already be in the log, but the ledger rejects them, because chunk numbers must have
/// no gaps.
pub(in crate::services) fn answers(
    gateway: Gateway,
    turns: Arc<Turns>,
    caller: Caller,
    requests: BoxStream<'static, Result<Offer, Status>>,
) -> impl Stream<Item = Result<SubmitTradesReply, Status>> + Send {
    let submission = Submission {
        gateway,
        caller,
        requests,
        number: turns.streams.fetch_add(1, Ordering::Relaxed),
        turns,
        in_flight: FuturesOrdered::new(),
        alone: false,
        held: None,
        stopped: None,
    };
    futures::stream::unfold(Some(submission), |submission| async move {
        let mut submission = submission?;
        match submission.next_answer().await? {
            Ok(reply) => Some((Ok(reply), Some(submission))),
            Err(status) => Some((Err(status), None)),
        }
    })
}

impl Submission {
    async fn next_answer(&mut self) -> Option<Result<SubmitTradesReply, Status>> {
        loop {
            if self.in_flight.is_empty()
                && let Some(request) = self.held.take()
            {
                self.offer(request).await;
            }
            let bound = if self.alone { 1 } else { CHUNKS_IN_FLIGHT };
            let has_room = self.held.is_none() && self.in_flight.len() < bound;
            tokio::select! {
                // Poll responses first, because they free capacity for the next chunk.
                biased;
                Some(answer) = self.in_flight.next() => return Some(answer.and_then(reply)),
                request = self.requests.next(), if has_room && self.stopped.is_none() => {
                    match request {
                        Some(Ok(request)) => self.offer(request).await,
                        Some(Err(status)) => self.stopped = Some(Err(status)),
                        None => self.stopped = Some(Ok(())),
                    }
                }
                // Nothing in flight and nothing more to read.
                else => return self.stopped.take().and_then(Result::err).map(Err),
            }
        }
    }

    /// Proposes a chunk of trades, queues it until it may be proposed, or records why it cannot be
    /// proposed.
    ///
    /// Two streams may send different trades for the same day, and their chunks must not be mixed.
    /// Suppose that the other stream's chunk 1 is accepted first. The ledger then rejects this
    /// stream's chunk 1, but would accept its chunk 2. A chunk is therefore pipelined only if both
    /// of these are true:
    ///
    /// - No other stream has proposed since this stream's previous chunk.
    /// - The day has no chunk with this number yet.
    ///
    /// Any other chunk must be the only chunk in flight on its stream.
    async fn offer(&mut self, (request, signature): Offer) {
        let repeats = repeats(&self.gateway, &request.chunk).await;
        let mut last = self.turns.last.lock();
        let turn = Turn { stream: self.number, term: self.gateway.replica.term() };
        self.alone = repeats || *last != turn;
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::StreamsMixed) {
            self.alone = repeats;
        }
        if self.alone && !self.in_flight.is_empty() {
            self.held = Some((request, signature));
            return;
        }
        *last = turn;
        self.caller.signature = signature;
        match self.gateway.propose(&self.caller, Command::SubmitTrades(request)) {
            Ok(answer) => self.in_flight.push_back(Box::pin(answer)),
            Err(status) => self.stopped = Some(Err(status)),
        }
    }
}

/// Returns whether the day already has a chunk with this number, possibly with different content.
async fn repeats(gateway: &Gateway, chunk: &[u8]) -> bool {
    let Ok(head) = ChunkHead::decode(chunk) else { return false };
    let view = gateway.replica.ledger().read().await;
    let day = Date::parse(&head.date).and_then(|date| view.ledger.day(date));
    day.is_some_and(|day| head.chunk_number <= day.chunk_count)
}

fn reply((stamp, receipt): (Stamp, Receipt)) -> Result<SubmitTradesReply, Status> {
    match receipt {
        Receipt::Chunk { number, trades_accepted } => {
            Ok(SubmitTradesReply { stamp: Some(stamp), chunk_number: number, trades_accepted })
        }
        other => Err(unexpected(&other)),
    }
}
