//! Pledge verification. Many verifications share one stream: they are pipelined, get their
//! responses in order, and are retried at another node if the stream breaks.

use futures::future::BoxFuture;
use registry_proto::methods::pledge_service;
use registry_proto::registry::pledge_service_client::PledgeServiceClient;
use registry_proto::registry::verify_pledges_reply::Outcome;
use registry_proto::registry::{
    Consistency, VerifyPledgeReply, VerifyPledgeRequest, VerifyPledgesReply,
};
use registry_wording::text;
use tokio::sync::Semaphore;
use tonic::{Request, Status};

use crate::error::ClientError;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Attempts, Call};
use crate::transport::shared_stream::{
    Opened, Requests, SharedStreams, StreamedRequest, empty, refused,
};
use crate::transport::ticket::AttemptChannel;
use crate::transport::unary::Unary;

/// A connector sends up to this many concurrent pledge verifications as separate RPCs.
/// Further verifications share one stream, which costs a tenth as much per request.
const CALLS: usize = 4;

/// A connector's resources for verifying single pledges: permits for separate RPCs, and shared
/// streams for when the permits run out.
#[derive(Debug)]
pub(crate) struct Verifications {
    calls: Semaphore,
    pub(crate) streams: SharedStreams<VerifyPledgeRequest>,
}

impl Default for Verifications {
    fn default() -> Self {
        Self { calls: Semaphore::new(CALLS), streams: SharedStreams::default() }
    }
}

pub(crate) async fn verify_pledge(
    connector: &Connector,
    request: VerifyPledgeRequest,
) -> Result<VerifyPledgeReply, ClientError> {
    let Verifications { calls, streams } = connector.verifications();
    let (call, place) = (Call::read("verify_pledge"), calls.try_acquire());
    // A stale read must not queue behind reads that are waiting for a quorum.
    if place.is_err() && request.consistency() != Consistency::StaleOk {
        return connector.call(call, Route::Any, |attempt| streams.ask(attempt, request)).await;
    }
    Unary::new(pledge_service::verify_pledge, &request).send(connector, call, Route::Any).await
}

impl StreamedRequest for VerifyPledgeRequest {
    type Item = VerifyPledgesReply;
    type Reply = VerifyPledgeReply;

    fn open(
        way: AttemptChannel,
        requests: Request<Requests<Self>>,
    ) -> BoxFuture<'static, Opened<Self>> {
        Box::pin(async { PledgeServiceClient::new(way).verify_pledges(requests).await })
    }

    fn reply(item: VerifyPledgesReply) -> Result<VerifyPledgeReply, Status> {
        match item.outcome.ok_or_else(empty)? {
            Outcome::Verified(verified) => Ok(verified),
            Outcome::Refused(refusal) => Err(refused(refusal)),
        }
    }
}

/// Verifies pledges, and returns one outcome per pledge id in the same order.
pub(crate) async fn verify_pledges(
    connector: &Connector,
    pledge_ids: &[u64],
    consistency: Consistency,
) -> Result<Vec<Outcome>, ClientError> {
    let mut outcomes = Vec::with_capacity(pledge_ids.len());
    let mut attempts = Attempts::new(connector, Call::read("verify_pledges"), Route::Any);
    while outcomes.len() < pledge_ids.len() {
        let attempt = attempts.next().await?;
        let left = &pledge_ids[outcomes.len()..];
        let before = outcomes.len();
        let run = run_stream(connector, &attempt, left, consistency, &mut outcomes);
        let ended = Box::pin(run).await;
        if outcomes.len() > before {
            attempts.progressed(None);
        }
        match ended {
            Ended::Answered => {}
            Ended::ByStatus(status) => attempts.failed(&attempt, &status)?,
            Ended::Silent => attempts.silent(&attempt),
            Ended::Protocol(message) => return Err(ClientError::Protocol(message)),
        }
    }
    Ok(outcomes)
}

enum Ended {
    Answered,
    ByStatus(Status),
    Silent,
    Protocol(String),
}

async fn run_stream(
    connector: &Connector,
    attempt: &Attempt,
    pledge_ids: &[u64],
    consistency: Consistency,
    outcomes: &mut Vec<Outcome>,
) -> Ended {
    let stall = connector.stream_stall_timeout();
    let consistency = consistency.into();
    let asked: Vec<_> = pledge_ids
        .iter()
        .map(|pledge_id| VerifyPledgeRequest { pledge_id: *pledge_id, consistency })
        .collect();
    let mut client = PledgeServiceClient::new(attempt.channel.clone());
    let opening = client.verify_pledges(attempt.stream(tokio_stream::iter(asked)));
    let mut replies = match tokio::time::timeout(stall, Box::pin(opening)).await {
        Ok(Ok(opened)) => connector.accept_stream(opened),
        Ok(Err(status)) => return Ended::ByStatus(status),
        Err(_) => return Ended::Silent,
    };
    for expected in pledge_ids {
        let reply = match tokio::time::timeout(stall, replies.message()).await {
            Ok(Ok(Some(reply))) => reply,
            Ok(Ok(None)) => {
                return Ended::ByStatus(Status::unavailable("the node ended the stream"));
            }
            Ok(Err(status)) => return Ended::ByStatus(status),
            Err(_) => return Ended::Silent,
        };
        match reply {
            VerifyPledgesReply { pledge_id, outcome: Some(outcome) } if pledge_id == *expected => {
                // This node cannot serve the request now, but another node may.
                if let Outcome::Refused(refused) = &outcome
                    && refused.code == i32::from(tonic::Code::Unavailable)
                {
                    return Ended::ByStatus(Status::with_details(
                        tonic::Code::Unavailable,
                        refused.message.clone(),
                        refused.status.clone(),
                    ));
                }
                outcomes.push(outcome);
            }
            other => {
                return Ended::Protocol(text!(
                    "expected a response for pledge {expected}, but received {other:?}"
                ));
            }
        }
    }
    Ended::Answered
}
