//! Streams this node's applied log entries to an archiver.

use std::time::Duration;

use futures::Stream;
use registry_core::backup::are_rivals;
use registry_proto::registry::{FollowLogReply, FollowLogRequest};
use tokio::sync::watch;
use tonic::Status;

use super::failed;
use crate::raft::{Consensus, Unavailable, now_ms};
use crate::services::rpc::feed::HeartbeatTimer;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::status::{self, BackupRefusal};

/// Maximum bytes of entries in one message, unless a single entry is larger.
const MESSAGE_BYTES: usize = 1 << 20;
/// How often to check whether applied entries have reached the disk. Polling is needed because that
/// write sends no notification.
const DURABILITY_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How often a node without a quorum checks whether it has regained one.
const QUORUM_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a node without a quorum sends nothing before it ends the archiving stream.
///
/// A client switches to another node after ten seconds of silence, so it normally leaves before
/// this timeout. That is intended: a client retries indefinitely after silence, but gives up after
/// a few streams have been ended by the node.
const NO_QUORUM_SILENCE_TIMEOUT: Duration = Duration::from_secs(13);

struct Following {
    gateway: Gateway,
    consensus: Consensus,
    applied: watch::Receiver<u64>,
    next_index: u64,
    /// The heartbeat timer. The first message is sent immediately, so that the archiver learns
    /// which cluster the log belongs to.
    pulse: HeartbeatTimer,
    comes_daily: bool,
    /// The log index that the archive must reach next, and the time at which that index was this
    /// node's last applied index. Reaching the index makes the archive up to date as of that time.
    goal: Option<(u64, i64)>,
}

/// Streams the entries from the requested index, then each new entry as it is applied, until the
/// node stops.
pub(super) fn follow(
    gateway: &Gateway,
    consensus: &Consensus,
    request: &FollowLogRequest,
) -> Result<impl Stream<Item = Result<FollowLogReply, Status>> + Send + use<>, Status> {
    let own = (gateway.config.cluster_id.as_str(), consensus.recovery_epoch());
    let asked = (request.cluster_id.as_str(), request.recovery_epoch);
    if !asked.0.is_empty() && asked != own {
        return Err(status::backup(&BackupRefusal::OtherCluster { own, asked }));
    }
    if are_rivals(request.failover_id, consensus.directory().failover_id()) {
        return Err(status::backup(&BackupRefusal::RivalLedger));
    }
    let following = Following {
        gateway: gateway.clone(),
        applied: consensus.applied_index(),
        consensus: consensus.clone(),
        next_index: request.from_index,
        pulse: HeartbeatTimer::default(),
        comes_daily: request.once,
        goal: None,
    };
    Ok(futures::stream::try_unfold(following, |mut following| async move {
        let reply = following.next().await?;
        Ok(Some((reply, following)))
    }))
}

impl Following {
    async fn next(&mut self) -> Result<FollowLogReply, Status> {
        loop {
            let applied_log_index = *self.applied.borrow_and_update();
            let keeps_up = self.gateway.must_keep_up();
            // A node that is cut off may lack entries. After the partition, its record of a daily
            // run would reach the other nodes, and hide the outdated archive for another day.
            if keeps_up.is_ok() && !(self.comes_daily && self.gateway.replica.is_cut_off()) {
                self.note(applied_log_index);
            }
            let page = self.consensus.log_page(self.next_index, MESSAGE_BYTES).await;
            let page = page.map_err(|error| failed(&error))?;
            if let Some(begins_at) = page.begins_at {
                let from_index = self.next_index;
                return Err(status::backup(&BackupRefusal::LogPurged { from_index, begins_at }));
            }
            let is_quiet = page.entries.is_empty() && !self.pulse.is_first();
            // A lagging node hands out the entries that it has, and then sends the archiver away. A
            // daily run must leave at once, because the first message tells it where to stop.
            if is_quiet || (self.comes_daily && self.pulse.is_first()) {
                keeps_up?;
            }
            if is_quiet && !self.more(applied_log_index).await? {
                continue;
            }
            // Send the first message even without a quorum, so that this node's log entries can
            // still be archived.
            let (stamp, _) = self.gateway.applied_here().await;
            let first_index = self.next_index;
            self.next_index += page.entries.len() as u64;
            self.pulse.told();
            return Ok(FollowLogReply {
                cluster_id: self.gateway.config.cluster_id.clone(),
                recovery_epoch: self.consensus.recovery_epoch(),
                first_index,
                entries: page.entries,
                applied_log_index,
                stamp: Some(stamp),
            });
        }
    }

    /// Records the archive as up to date once the archiver has received the log index in `goal`. An
    /// archiver that requests more entries is assumed to have stored all earlier entries.
    fn note(&mut self, applied_log_index: u64) {
        let (index, at_ms) = *self.goal.get_or_insert_with(|| (applied_log_index, now_ms()));
        if self.next_index > index {
            self.consensus.copies().archived(at_ms, self.comes_daily);
            self.goal = None;
        }
    }

    /// Waits until there may be more entries or a heartbeat is due. Returns `true` for a heartbeat.
    async fn more(&mut self, applied_log_index: u64) -> Result<bool, Status> {
        let stopped = |gateway: &Gateway| Err(gateway.unavailable(&Unavailable::Stopped));
        if *self.gateway.stopping.borrow() {
            return stopped(&self.gateway);
        }
        if applied_log_index >= self.next_index {
            tokio::time::sleep(DURABILITY_POLL_INTERVAL).await;
            return Ok(false);
        }
        let news = tokio::select! {
            news = self.pulse.news(self.applied.changed()) => news,
            _ = self.gateway.stopping.changed() => return stopped(&self.gateway),
        };
        match news {
            Some(Ok(())) => Ok(false),
            Some(Err(_)) => stopped(&self.gateway),
            None if !self.gateway.replica.is_cut_off() => Ok(true),
            None if self.pulse.quiet_for() >= NO_QUORUM_SILENCE_TIMEOUT => {
                Err(self.gateway.cut_off())
            }
            None => {
                // The quorum may return and bring new entries.
                tokio::time::sleep(QUORUM_POLL_INTERVAL).await;
                Ok(false)
            }
        }
    }
}
