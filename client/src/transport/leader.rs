//! The retry loop of every call: find the leader, follow it when it changes,
//! keep the request id, stop at the deadline.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use registry_wording::text;
use tokio::time::Instant;
use tonic::metadata::{Ascii, MetadataMap, MetadataValue};
use tonic::transport::Channel;
use tonic::{Response, Status};

use crate::error::{ClientError, Failure, Reach, Retry, classify, holds_for_earlier_attempts};
use crate::transport::connect::{Connector, Route};
use crate::transport::hedge;
use crate::transport::retry::Backoff;
use crate::transport::slow_attempts::SlowAttempts;
use crate::transport::ticket::AttemptChannel;
use crate::transport::tls_fault;
use crate::transport::write_tracker::TrackedWrite;

/// Request and response header with the recovery epoch. It is sent only after a recovery.
pub(crate) const RECOVERY_EPOCH: &str = "recovery-epoch";
/// Header with the cluster id. It is in every response, and in every request once the id is known.
pub(crate) const CLUSTER_ID: &str = "cluster-id";

/// Describes a call for retries and error messages. Writes have a request id.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    name: &'static str,
    request_id: Option<String>,
    /// Whether the call must not be retried once it may have been applied.
    once: bool,
    /// Whether the call changes state but needs no request id, because repeating it is harmless.
    is_idempotent: bool,
}

impl Call {
    /// Returns whether the call is a write with a request id.
    pub(crate) fn has_request_id(&self) -> bool {
        self.request_id.as_ref().is_some_and(|id| !id.is_empty())
    }

    pub(crate) fn read(name: &'static str) -> Self {
        Self { name, request_id: None, once: false, is_idempotent: false }
    }

    /// A call with an effect that can be repeated without a request id.
    pub(crate) fn idempotent(name: &'static str) -> Self {
        Self { is_idempotent: true, ..Self::read(name) }
    }

    pub(crate) fn write(name: &'static str, request_id: impl Into<String>) -> Self {
        Self { request_id: Some(request_id.into()), ..Self::read(name) }
    }

    /// A write without a request id. It is not retried once it may have been applied, because a
    /// retry could not reveal its outcome.
    pub(crate) fn once(name: &'static str) -> Self {
        Self { once: true, ..Self::write(name, "") }
    }
}

/// One attempt of a call at one node.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    pub(crate) node: usize,
    pub(crate) channel: AttemptChannel,
    /// How long the client waits before it tries another node.
    pub(crate) timeout: Duration,
    /// How long the node may work on the request. A read may use all the call's remaining time.
    pub(crate) node_timeout: Duration,
    /// The latest recovery epoch known to the client, or 0 before any recovery.
    pub(crate) recovery_epoch: u64,
    /// Id of the intended cluster, once it is known.
    pub(crate) cluster_id: Option<MetadataValue<Ascii>>,
}

impl Attempt {
    /// Builds a request with the node's timeout in its header, so that the node stops working on
    /// it when the client stops waiting.
    pub(crate) fn message<M>(&self, message: M) -> tonic::Request<M> {
        let mut request = self.stream(message);
        request.set_timeout(self.node_timeout);
        request
    }

    /// Builds a request without a timeout, for a stream that may last longer than an attempt.
    pub(crate) fn stream<M>(&self, message: M) -> tonic::Request<M> {
        let mut request = tonic::Request::new(message);
        if let Some(cluster_id) = &self.cluster_id {
            // Send the cluster id, so that a cluster restored from a backup cannot be mistaken for
            // the original cluster.
            request.metadata_mut().insert(CLUSTER_ID, cluster_id.clone());
        }
        if self.recovery_epoch > 0 {
            // Send the recovery epoch, so that nodes of an earlier epoch refuse the request.
            request.metadata_mut().insert(RECOVERY_EPOCH, self.recovery_epoch.into());
        }
        request
    }
}

/// Minimum remaining time for starting another attempt. A shorter attempt would probably time out,
/// and turn a write that no node accepted into an unknown outcome.
const MIN_ATTEMPT_TIMEOUT: Duration = Duration::from_millis(100);
/// After a node has failed to act as leader, how long the client distrusts other nodes that still
/// name it as the leader.
const LEADER_HINT_DISTRUST_INTERVAL: Duration = Duration::from_secs(1);

/// Retry state across all attempts of one call.
#[derive(Debug)]
pub(crate) struct Attempts<'a> {
    connector: &'a Connector,
    call: Call,
    route: Route,
    deadline: Instant,
    backoff: Backoff,
    wait: Duration,
    followed: bool,
    outcome_unknown: bool,
    /// The result of the last attempt at each node.
    met: BTreeMap<usize, FailedAttempt>,
}

/// How far a failed attempt got, and why it failed.
#[derive(Debug)]
struct FailedAttempt {
    reach: Reach,
    /// Whether the node was unable to act as leader during this attempt.
    could_not_lead: bool,
    /// Whether the node had no quorum and did not find the requested item in its own state.
    lacked_it: bool,
    /// How many more responses must name this node as the leader before the client tries the node
    /// again. Set only for a node that timed out.
    names_missing: Option<usize>,
    at: Instant,
    cause: String,
}

/// How the client treats a leader hint, which is the leader's address as reported by another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LeaderHint {
    Followed,
    /// The hinted leader recently timed out, but may only have been slow. The client first asks the
    /// other nodes whether they name the same leader.
    Checked,
    /// The hinted leader is down or has no quorum, so the hint is ignored. The node that sent the
    /// hint does not know that yet, or is in the same network partition.
    Doubted,
}

impl<'a> Attempts<'a> {
    pub(crate) fn new(connector: &'a Connector, call: Call, route: Route) -> Self {
        Self {
            deadline: Instant::now() + connector.call_timeout(),
            connector,
            call,
            route,
            backoff: Backoff::new(),
            wait: Duration::ZERO,
            followed: false,
            outcome_unknown: false,
            met: BTreeMap::new(),
        }
    }

    /// Waits for the back-off delay, then returns the next attempt.
    ///
    /// # Errors
    /// Returns `Unavailable` or `Unknown` once the deadline has passed. Returns that error
    /// immediately if the call must not be retried.
    pub(crate) async fn next(&mut self) -> Result<Attempt, ClientError> {
        if self.wait > Duration::ZERO {
            tokio::time::sleep_until((Instant::now() + self.wait).min(self.deadline)).await;
        }
        let least = if self.met.is_empty() { Duration::ZERO } else { MIN_ATTEMPT_TIMEOUT };
        if self.left() <= least || (self.call.once && self.outcome_unknown) {
            return Err(self.deadline_error());
        }
        Ok(self.at(self.connector.pick(self.route)))
    }

    /// Returns an attempt at another node, to hedge a slow read. Returns `None` if there is no
    /// other node or no time left.
    pub(crate) fn beside(&self, first: usize) -> Option<Attempt> {
        let other = self.connector.beside(first).filter(|_| !self.left().is_zero());
        Some(self.at(other?))
    }

    fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    fn at(&self, (node, channel): (usize, Arc<Channel>)) -> Attempt {
        // A call that is not retried gets all the remaining time.
        let longest = if self.call.once { Duration::MAX } else { self.connector.attempt_timeout() };
        let left = self.left();
        let timeout = left.min(longest);
        let is_read = self.call.request_id.is_none() && !self.call.is_idempotent;
        let node_timeout = if is_read { left } else { timeout };
        let recovery_epoch = self.connector.recovery_epoch();
        let cluster_id = self.connector.cluster_id();
        let channel = AttemptChannel::new(channel);
        Attempt { node, channel, timeout, node_timeout, recovery_epoch, cluster_id }
    }

    pub(crate) fn connector(&self) -> &'a Connector {
        self.connector
    }

    /// Records a failed attempt.
    ///
    /// # Errors
    /// Returns the error that ends the call, if another attempt cannot help.
    pub(crate) fn failed(&mut self, attempt: &Attempt, status: &Status) -> Result<(), ClientError> {
        self.connector.heard(status.metadata());
        let classified = classify(status);
        match &classified {
            Failure::Retry(Retry { hangs: true, .. }) => {
                self.connector.hanging().note(attempt.node)
            }
            Failure::Retry(_) | Failure::Final(_) => self.connector.hanging().clear(attempt.node),
        }
        match classified {
            Failure::Final(error) => Err(self.final_error(attempt, error)),
            Failure::Retry(retry) => {
                self.retry(attempt, retry);
                self.fail_if_certificates_mismatch()?;
                self.fail_if_unknown_everywhere()
            }
        }
    }

    /// Returns the error for a call whose last attempt was rejected.
    ///
    /// If an earlier attempt may have reached the Raft log and this rejection says nothing about
    /// that attempt, the error is `Unknown`.
    fn final_error(&mut self, attempt: &Attempt, refusal: ClientError) -> ClientError {
        let is_in_doubt = self.outcome_unknown && self.call.request_id.is_some();
        if !is_in_doubt || holds_for_earlier_attempts(&refusal) {
            return refusal;
        }
        let met = FailedAttempt {
            reach: Reach::Node,
            could_not_lead: false,
            lacked_it: false,
            names_missing: None,
            at: Instant::now(),
            cause: refusal.to_string(),
        };
        self.met.insert(attempt.node, met);
        self.deadline_error()
    }

    /// Fails immediately if retrying cannot help because of TLS certificates. That is the case if
    /// at least one endpoint had a certificate error, and every other endpoint had such an error
    /// too or was unreachable.
    fn fail_if_certificates_mismatch(&self) -> Result<(), ClientError> {
        let met = || self.met.values();
        let is_passed_over =
            |node| self.met.contains_key(&node) || self.connector.hanging().has(node);
        let tried_all = (0..self.connector.endpoints().len()).all(is_passed_over);
        let lasting = met().any(|met| met.reach == Reach::OtherCertificates)
            && met().all(|met| met.reach != Reach::Node);
        if self.outcome_unknown || !tried_all || !lasting {
            return Ok(());
        }
        let credentials = self.connector.credentials();
        let advice = met().find_map(|met| tls_fault::advice(&met.cause, &credentials));
        Err(ClientError::Setup(text!(
            "{}: {}{}cannot communicate with any node using {}: {}",
            self.call.name,
            advice.map(|advice| format!("{advice}; ")).unwrap_or_default(),
            if self.call.request_id.is_some() { "this attempt was not applied; " } else { "" },
            credentials.files,
            self.causes()
        )))
    }

    /// Fails if no reachable node knows the requested item, so that a caller who accepts stale
    /// reads does not wait for a quorum.
    fn fail_if_unknown_everywhere(&self) -> Result<(), ClientError> {
        let tried_all = self.connector.endpoints().len() == self.met.len();
        let is_lacking = self.met.values().any(|met| met.lacked_it)
            && self.met.values().all(|met| met.lacked_it || met.could_not_lead);
        if tried_all && is_lacking { Err(self.deadline_error()) } else { Ok(()) }
    }

    /// Records an attempt that timed out, and abandons it.
    pub(crate) fn silent(&mut self, attempt: &Attempt) {
        // Mark the node as slow only if it had enough time to respond. An attempt just before the
        // deadline may have had a very short timeout.
        if attempt.timeout >= hedge::HEDGE_DELAY {
            self.connector.hanging().note(attempt.node);
        }
        let not_applied = attempt.channel.ticket().give_up();
        let (reach, what) = match not_applied {
            true => (Reach::Nothing, "connection"),
            false => (Reach::Node, "answer"),
        };
        // If an earlier attempt failed to connect to this node, keep that error. It is more
        // informative than this timeout.
        let found = self.met.get(&attempt.node).filter(|met| not_applied && met.reach == reach);
        let cause = found
            .map(|met| met.cause.clone())
            .unwrap_or_else(|| text!("no {what} within {} ms", attempt.timeout.as_millis()));
        let retry = Retry {
            reach,
            not_applied,
            leader_address: None,
            same_node: false,
            cannot_lead: true,
            lacks_it: false,
            hangs: true,
            cause,
        };
        self.retry(attempt, retry);
        let others = self.connector.endpoints().len().saturating_sub(1);
        self.met.entry(attempt.node).and_modify(|met| met.names_missing = Some(others));
    }

    /// Records progress on a stream: restarts the deadline, and treats all earlier requests as
    /// acknowledged.
    pub(crate) fn progressed(&mut self, request_id: Option<&str>) {
        self.progressed_in_part(request_id);
        self.outcome_unknown = false;
    }

    /// Restarts the deadline after progress on a stream, while some requests of an earlier stream
    /// are still unacknowledged.
    pub(crate) fn progressed_in_part(&mut self, request_id: Option<&str>) {
        self.deadline = Instant::now() + self.connector.call_timeout();
        self.backoff = Backoff::new();
        self.wait = Duration::ZERO;
        self.followed = false;
        // The next request is for a different item, so clear the record of which nodes could not
        // find the previous item.
        self.met.values_mut().for_each(|met| met.lacked_it = false);
        self.call.request_id = request_id.map(str::to_owned);
    }

    fn retry(&mut self, attempt: &Attempt, retry: Retry) {
        tracing::debug!(call = self.call.name, cause = retry.cause, "attempt failed");
        self.outcome_unknown |= !retry.not_applied;
        let Retry { reach, cannot_lead: could_not_lead, lacks_it: lacked_it, cause, .. } = retry;
        let at = Instant::now();
        let met =
            FailedAttempt { reach, could_not_lead, lacked_it, names_missing: None, at, cause };
        self.met.insert(attempt.node, met);
        self.connector.hanging().readmit_if_needed(self.connector.endpoints().len(), |node| {
            // A stream keeps its failures for hours, so only a recent failure counts.
            self.met.get(&node).is_some_and(|met| {
                met.reach == Reach::Nothing && met.at.elapsed() < hedge::SLOW_NODE_PENALTY_INTERVAL
            })
        });
        let leader = retry.leader_address.as_deref();
        let hint = leader.map(|address| self.evaluate_hint(address));
        let leader = leader.filter(|_| hint == Some(LeaderHint::Followed));
        let named = !retry.same_node && self.connector.turn(self.route, attempt.node, leader);
        // Follow a leader hint without delay, but back off on a second hint in a row, in case two
        // nodes name each other. After a TLS certificate error, try the next node without delay.
        let at_once = (named && !self.followed)
            || hint == Some(LeaderHint::Checked)
            || reach == Reach::OtherCertificates;
        self.wait = if at_once { Duration::ZERO } else { self.backoff.next_wait() };
        self.followed = named && !self.followed;
    }

    /// Checks a leader hint against this call's recent attempts at the named node.
    fn evaluate_hint(&mut self, address: &str) -> LeaderHint {
        let tried = self.connector.endpoints().iter().position(|node| node == address);
        let met = tried.and_then(|node| self.met.get_mut(&node));
        let Some(met) = met
            .filter(|met| met.could_not_lead && met.at.elapsed() < LEADER_HINT_DISTRUST_INTERVAL)
        else {
            return LeaderHint::Followed;
        };
        match &mut met.names_missing {
            None => LeaderHint::Doubted,
            Some(0 | 1) => LeaderHint::Followed,
            Some(missing) => {
                *missing -= 1;
                LeaderHint::Checked
            }
        }
    }

    fn deadline_error(&self) -> ClientError {
        let (call, cause) = (self.call.name, self.causes());
        let write = self.call.request_id.is_some();
        if self.outcome_unknown && (write || self.call.is_idempotent) {
            let request_id = self.call.request_id.clone().unwrap_or_default();
            return ClientError::Unknown { call, request_id, cause };
        }
        ClientError::Unavailable { call, write, cause }
    }

    fn causes(&self) -> String {
        let endpoints = self.connector.endpoints().into_iter().enumerate();
        causes(endpoints.map(|(node, endpoint)| {
            let met = self.met.get(&node).map(|met| met.cause.clone());
            (endpoint, met.unwrap_or_else(|| "not tried".to_owned()))
        }))
    }
}

/// Formats the error of each endpoint, grouping endpoints that had the same error.
pub(crate) fn causes(met: impl IntoIterator<Item = (String, String)>) -> String {
    let mut groups: Vec<(Vec<String>, String)> = Vec::new();
    for (endpoint, cause) in met {
        match groups.iter_mut().find(|(_, same)| *same == cause) {
            Some((endpoints, _)) => endpoints.push(endpoint),
            None => groups.push((vec![endpoint], cause)),
        }
    }
    let told = groups.iter().map(|(endpoints, cause)| format!("{}: {cause}", endpoints.join(", ")));
    told.collect::<Vec<String>>().join("; ")
}

impl Connector {
    /// Retries a unary call until it succeeds, is rejected or reaches its deadline.
    pub(crate) async fn call<T, C, F>(
        &self,
        call: Call,
        route: Route,
        send: C,
    ) -> Result<T, ClientError>
    where
        T: Send,
        C: Fn(Attempt) -> F + Send + Sync,
        F: Future<Output = Result<Response<T>, Status>> + Send,
    {
        // Only this wrapper is generic. The retry loop is compiled once for all calls.
        let name = call.name;
        let answer = Mutex::new(None);
        let ask = |attempt: Attempt| -> BoxFuture<'_, Result<MetadataMap, Status>> {
            let keep = |sent: Result<Response<T>, Status>| {
                let (metadata, reply, _) = sent?.into_parts();
                *answer.lock().unwrap_or_else(PoisonError::into_inner) = Some(reply);
                Ok(metadata)
            };
            // Use `map` instead of an `async` block, which would reserve space for the inner future
            // twice and waste several kilobytes.
            Box::pin(send(attempt).map(keep))
        };
        let tracked = TrackedWrite::begin(call.request_id.as_deref().unwrap_or_default()).await;
        let outcome = self.until_answered(call, route, &ask).await;
        tracked.end(outcome.as_ref().err());
        outcome?;
        let answer = answer.into_inner().unwrap_or_else(PoisonError::into_inner);
        answer
            .ok_or_else(|| ClientError::Protocol(text!("{name}: the response contains no message")))
    }

    async fn until_answered(
        &self,
        call: Call,
        route: Route,
        ask: &hedge::SendAttempt<'_>,
    ) -> Result<(), ClientError> {
        let (mut attempts, slow) = (Attempts::new(self, call, route), SlowAttempts::default());
        let late = tokio::select! {
            biased;
            ended = self.retry(&mut attempts, &slow, ask) => return ended,
            late = slow.final_outcome() => late,
        };
        attempts.take(late).map(drop)
    }

    async fn retry<'a>(
        &self,
        attempts: &mut Attempts<'_>,
        slow: &SlowAttempts<'a>,
        ask: &hedge::SendAttempt<'a>,
    ) -> Result<(), ClientError> {
        loop {
            let first = attempts.next().await?;
            let is_answered = match attempts.route {
                Route::Leader => attempts.take(slow.make(ask, first).await)?,
                // Boxed, so that writes do not reserve space for a second attempt.
                Route::Any => Box::pin(self.hedged(attempts, first, slow, ask)).await?,
            };
            if is_answered {
                return Ok(());
            }
        }
    }
}
