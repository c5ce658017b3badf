//! Settles single trades over one stream, which avoids the overhead of one call per trade. Each
//! trade is a separate request with its own response, as if it had been sent with `SettleTrade`.

use std::pin::Pin;

use futures::stream::{self, FuturesOrdered, ReadyChunks};
use futures::{Stream, StreamExt as _};
use registry_ledger::{Answer, Receipt};
use registry_proto::registry::Stamp;
use registry_proto::registry::settle_trades_reply::Outcome;
use registry_proto::registry::{SettleTradeReply, SettleTradeRequest, SettleTradesReply};
use registry_proto::storage::LogCommand;
use registry_proto::storage::log_command::Command;
use tokio::sync::watch;
use tonic::{Status, Streaming};

use crate::decode::fields::REQUEST_ID_BYTES;
use crate::raft::{Refusal, Unavailable};
use crate::security::Caller;
use crate::services::encode;
use crate::services::rpc::gateway::{Gateway, unexpected};
use crate::services::rpc::status;

/// Maximum trades in flight per stream. At the limit the stream is not read, which applies
/// backpressure to the sender.
const TRADES_IN_FLIGHT: usize = 2_048;
/// Maximum number of trades that are proposed in one batch. A batch takes only trades that have
/// already arrived.
const MAX_BATCH_TRADES: usize = 256;

/// A future that yields the responses to one batch of trades.
type Replies = Pin<Box<dyn Future<Output = Vec<SettleTradesReply>> + Send>>;

struct Trades {
    gateway: Gateway,
    caller: Caller,
    requests: ReadyChunks<Streaming<SettleTradeRequest>>,
    in_flight: FuturesOrdered<Replies>,
    /// The total number of trades in `in_flight`.
    unanswered: usize,
    stopping: watch::Receiver<bool>,
    /// Set once the request stream has ended or failed. A failure is reported to the caller only
    /// after the trades in flight have their responses.
    stopped: Option<Result<(), Status>>,
}

/// Streams one response per request, in request order. A rejected trade is an ordinary response.
/// The stream ends early only if it breaks or the node stops.
pub(in crate::services) fn answers(
    gateway: Gateway,
    caller: Caller,
    requests: Streaming<SettleTradeRequest>,
) -> impl Stream<Item = Result<SettleTradesReply, Status>> + Send {
    let trades = Trades {
        stopping: gateway.stopping.clone(),
        gateway,
        caller,
        requests: requests.ready_chunks(MAX_BATCH_TRADES),
        in_flight: FuturesOrdered::new(),
        unanswered: 0,
        stopped: None,
    };
    // Boxed, because the state is moved for every batch of responses.
    let replies = stream::unfold(Some(Box::new(trades)), |trades| async move {
        let mut trades = trades?;
        match trades.next_replies().await? {
            Ok(replies) => Some(((replies, None), Some(trades))),
            Err(status) => Some(((Vec::new(), Some(status)), None)),
        }
    });
    replies.flat_map(|(replies, end)| stream::iter(replies.into_iter().map(Ok).chain(end.map(Err))))
}

impl Trades {
    async fn next_replies(&mut self) -> Option<Result<Vec<SettleTradesReply>, Status>> {
        loop {
            let reading =
                self.stopped.is_none() && self.unanswered + MAX_BATCH_TRADES <= TRADES_IN_FLIGHT;
            tokio::select! {
                biased;
                () = told(&mut self.stopping), if self.stopped.is_none() => {
                    self.stopped = Some(Ok(()));
                }
                // Poll requests before responses, so that requests that arrived together share one
                // log entry.
                requests = self.requests.next(), if reading => match requests {
                    Some(requests) => self.propose(requests),
                    None => self.stopped = Some(Ok(())),
                },
                Some(replies) = self.in_flight.next() => {
                    self.unanswered -= replies.len();
                    return Some(Ok(replies));
                }
                // Nothing in flight and nothing more to read.
                else => return self.stopped.take().and_then(Result::err).map(Err),
            }
        }
    }

    /// Proposes a batch of trades, stopping at the first stream error.
    fn propose(&mut self, requests: Vec<Result<SettleTradeRequest, Status>>) {
        let mut proposal = self.gateway.replica.proposal();
        let mut command = LogCommand {
            actor: self.caller.principal.actor(),
            command: None,
            ..Default::default()
        };
        // A trade that is proposed has no outcome in its reply yet. `fill_in` adds the outcome
        // later.
        let mut replies = Vec::with_capacity(requests.len());
        for request in requests {
            match request {
                Ok(request) => command.command = Some(Command::SettleTrade(request)),
                Err(status) => {
                    self.stopped = Some(Err(status));
                    break;
                }
            }
            let refused = proposal.add(&command).err().map(|refusal| match refusal {
                Refusal::Rejected(rejection) => status::rejected(&rejection),
                Refusal::Unavailable(reason) => self.gateway.unavailable(&reason),
            });
            let outcome = refused.map(|status| outcome(Err(status)));
            replies.push(SettleTradesReply { request_id: take_id(&mut command), outcome });
        }
        self.unanswered += replies.len();
        let (gateway, answers) = (self.gateway.clone(), proposal.send());
        self.in_flight.push_back(Box::pin(async move {
            fill_in(&gateway, &mut replies, answers.await);
            replies
        }));
    }
}

/// Moves the request id out of the command, so that the response can repeat it. An oversized id is
/// replaced by an empty id, so that it uses no memory while the rejection waits to be sent.
fn take_id(command: &mut LogCommand) -> String {
    match &mut command.command {
        Some(Command::SettleTrade(request)) if request.request_id.len() <= REQUEST_ID_BYTES => {
            std::mem::take(&mut request.request_id)
        }
        _ => String::new(),
    }
}

fn fill_in(
    gateway: &Gateway,
    replies: &mut [SettleTradesReply],
    answers: Result<Vec<Answer>, Unavailable>,
) {
    let open = replies.iter_mut().filter(|reply| reply.outcome.is_none());
    match answers {
        Ok(answers) => {
            let cluster = gateway.cluster_stamp();
            for (reply, answer) in open.zip(answers) {
                reply.outcome = Some(outcome(gateway.answered(answer, cluster)));
            }
        }
        Err(reason) => {
            let refused = outcome(Err(gateway.unavailable(&reason)));
            open.for_each(|reply| reply.outcome = Some(refused.clone()));
        }
    }
}

/// Resolves when the node stops or the channel closes.
async fn told(stopping: &mut watch::Receiver<bool>) {
    drop(stopping.wait_for(|stopping| *stopping).await);
}

fn outcome(answer: Result<(Stamp, Receipt), Status>) -> Outcome {
    let settled = answer.and_then(|(stamp, receipt)| match receipt {
        Receipt::Trade(result) => {
            Ok(SettleTradeReply { stamp: Some(stamp), result: Some(encode::trade_result(&result)) })
        }
        other => Err(unexpected(&other)),
    });
    match settled {
        Ok(settled) => Outcome::Settled(settled),
        Err(status) => Outcome::Refused(encode::refusal(&status)),
    }
}
