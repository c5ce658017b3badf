//! Polls the status of every node many times per second, and records the state changes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use registry_client::proto::GetStatusReply;
use registry_client::{NodeStatus, OperatorClient};
use registry_wording::text;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::rehearsal::has_alarm;
use crate::target::{Node, Target};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The state of a [`Change`] that reports a new alarm instead of a new state.
pub(super) const ALARM: &str = "alarm";
const POLLING_STOPPED: &str = "the polling of the nodes' statuses has stopped";

/// The statuses of all nodes, in the order of the target file.
pub(crate) type Statuses = Arc<Vec<NodeStatus>>;

/// Polls the nodes until it is stopped.
#[derive(Debug)]
pub struct Watch {
    stop: watch::Sender<bool>,
    latest: watch::Receiver<Statuses>,
    task: JoinHandle<Vec<Change>>,
}

/// An observed change of a node's state.
#[derive(Clone, Debug)]
pub struct Change {
    pub at: Instant,
    /// The index of the node in the target's list.
    pub node: usize,
    /// The new state, as one word.
    pub state: &'static str,
    /// Details of the state, such as the term.
    pub more: String,
}

impl Watch {
    pub fn start(target: &Target) -> Result<Self> {
        let operator = target.watcher()?;
        let (stop, stopped) = watch::channel(false);
        let (tell, latest) = watch::channel(Statuses::default());
        let task = tokio::spawn(look(operator, target.nodes.clone(), stopped, tell));
        Ok(Self { stop, latest, task })
    }

    /// Waits for a poll that started after this call, so that a node that has just been stopped is
    /// not mistaken for a running node.
    pub(super) async fn wait_for_fresh_poll(&self) -> Result<()> {
        let mut latest = self.latest.clone();
        latest.mark_unchanged();
        // The first poll to complete may have started before this call.
        for _ in 0..2 {
            latest.changed().await.context(POLLING_STOPPED)?;
        }
        Ok(())
    }

    /// Subscribes to the nodes' statuses.
    pub fn latest(&self) -> watch::Receiver<Statuses> {
        self.latest.clone()
    }

    /// Returns the node's status from the latest poll, or `None` if it did not respond.
    pub(super) fn said(&self, node: &Node) -> Option<GetStatusReply> {
        let latest = self.latest.borrow().clone();
        let own = latest.iter().find(|of| of.endpoint == node.endpoint)?;
        own.status.as_ref().ok().cloned()
    }

    /// Waits until `wanted` returns a value for the nodes' statuses.
    pub(super) async fn until<T>(
        &self,
        what: &str,
        timeout: Duration,
        wanted: impl Fn(&[NodeStatus]) -> Option<T>,
    ) -> Result<T> {
        let mut latest = self.latest.clone();
        let deadline = tokio::time::Instant::now() + timeout;
        loop {
            if let Some(found) = wanted(&latest.borrow_and_update()) {
                return Ok(found);
            }
            let changed = tokio::time::timeout_at(deadline, latest.changed()).await;
            let Ok(changed) = changed else {
                bail!(text!("timed out after {} s while waiting for {what}", timeout.as_secs()));
            };
            changed.context(POLLING_STOPPED)?;
        }
    }

    pub async fn stop(self) -> Result<Vec<Change>> {
        self.stop.send_replace(true);
        self.task.await.context("polling the nodes' statuses")
    }
}

async fn look(
    operator: OperatorClient,
    nodes: Vec<Node>,
    stopped: watch::Receiver<bool>,
    tell: watch::Sender<Statuses>,
) -> Vec<Change> {
    let mut changes: Vec<Change> = Vec::new();
    let mut seen: Vec<(&'static str, String)> = vec![("", String::new()); nodes.len()];
    while !*stopped.borrow() {
        let earlier = tell.borrow().clone();
        let at = Instant::now();
        // Keep only the statuses of the target file's nodes, which come first. The client appends
        // the statuses of any other addresses that it has discovered.
        let mut statuses = operator.statuses(0).await;
        statuses.truncate(nodes.len());
        for (node, (status, before)) in statuses.iter().zip(&mut seen).enumerate() {
            let now = state(status.status.as_ref().ok());
            if *before != now {
                let (state, more) = now.clone();
                changes.push(Change { at, node, state, more });
                *before = now;
            }
        }
        for (node, (now, before)) in statuses.iter().zip(earlier.iter()).enumerate() {
            let (Ok(now), Ok(before)) = (&now.status, &before.status) else { continue };
            let raised = now.alarm_list.iter().filter(|alarm| !has_alarm(before, &alarm.code));
            changes.extend(raised.map(|it| Change {
                at,
                node,
                state: ALARM,
                more: it.code.clone(),
            }));
        }
        tell.send_replace(Arc::new(statuses));
        tokio::time::sleep_until((at + POLL_INTERVAL).into()).await;
    }
    changes
}

pub(super) fn state(status: Option<&GetStatusReply>) -> (&'static str, String) {
    let Some(status) = status else { return ("down", String::new()) };
    let state = match status.raft_state.as_str() {
        _ if status.superseded_by_epoch > 0 => "superseded",
        "fenced" => "fenced",
        "leader" => "leader",
        "follower" => "follower",
        "candidate" => "candidate",
        "learner" => "learner",
        _ => "waiting",
    };
    let epoch = match status.recovery_epoch {
        0 => String::new(),
        epoch => text!(", recovery epoch {epoch}"),
    };
    (state, text!("term {}{epoch}", status.term))
}

/// Returns the leader of the newest term, if a majority of the responding nodes of the current
/// recovery epoch follow it.
pub(super) fn leader(statuses: &[NodeStatus]) -> Option<GetStatusReply> {
    let answers = statuses.iter().filter_map(|node| node.status.as_ref().ok());
    let present: Vec<&GetStatusReply> =
        answers.filter(|status| status.bootstrapped && status.superseded_by_epoch == 0).collect();
    let newest_term = present.iter().map(|status| status.term).max()?;
    let leads = |status: &&&GetStatusReply| {
        let naming = present.iter().filter(|other| other.leader_id == status.node_id);
        status.raft_state == "leader"
            && status.term == newest_term
            && naming.count() * 2 > present.len()
    };
    present.iter().find(leads).map(|status| (*status).clone())
}
