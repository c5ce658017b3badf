//! A complete copy of the committed log, for the comparison with the naive model.
//!
//! The nodes of a run keep only seconds of their log. A single stream would therefore lose entries
//! whenever its node is paused or cut off, so the copy has one stream to each node.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_client::proto::backup_service_client::BackupServiceClient;
use registry_client::proto::{FollowLogReply, FollowLogRequest};
use registry_ledger::Entry;
use registry_node::commands_in;
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};

/// Time for the last entries to arrive after all faults are healed.
pub(super) const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(60);
/// Delay before a stream that has ended is opened again.
const REOPEN_DELAY: Duration = Duration::from_millis(100);

/// Encoded log entries. The position of an entry is its log index.
type EncodedEntries = Vec<Vec<u8>>;

pub(super) struct CommittedLog {
    entries: watch::Sender<EncodedEntries>,
    streams: JoinSet<Infallible>,
    by_machine: BTreeMap<u64, AbortHandle>,
}

impl CommittedLog {
    /// Starts to copy the log from the machines that are running now.
    ///
    /// A node may later move to a spare machine, but two machines of each city always keep a node.
    pub(super) async fn begin(cluster: &Cluster) -> anyhow::Result<Self> {
        let entries = watch::Sender::new(EncodedEntries::new());
        let (mut streams, mut by_machine) = (JoinSet::new(), BTreeMap::new());
        for machine in cluster.running() {
            let channel = cluster.channel("operator-1", machine).await?;
            let mut node = BackupServiceClient::new(channel).max_decoding_message_size(usize::MAX);
            let entries = entries.clone();
            let stream = streams.spawn(async move {
                loop {
                    let from_index = entries.borrow().len() as u64;
                    let request = FollowLogRequest { from_index, ..FollowLogRequest::default() };
                    if let Ok(response) = node.follow_log(request).await {
                        let mut replies = response.into_inner();
                        while let Ok(Some(reply)) = replies.message().await {
                            entries.send_modify(|entries| append_new_entries(entries, reply));
                        }
                    }
                    tokio::time::sleep(REOPEN_DELAY).await;
                }
            });
            by_machine.insert(machine, stream);
        }
        Ok(Self { entries, streams, by_machine })
    }

    /// Stops reading from the machines of a lost city, whose log may later split off.
    pub(super) fn leave(&self, machines: &[u64]) {
        machines.iter().filter_map(|it| self.by_machine.get(it)).for_each(AbortHandle::abort);
    }

    /// Waits for the entry at `log_index`, and returns the commands of all copied entries in order.
    pub(super) async fn end(mut self, log_index: u64) -> anyhow::Result<Vec<Entry>> {
        let mut entries = self.entries.subscribe();
        let is_complete = entries.wait_for(|entries| entries.len() as u64 > log_index);
        tokio::time::timeout(CATCH_UP_TIMEOUT, is_complete)
            .await
            .with_context(|| format!("no node sent log entry {}", self.entries.borrow().len()))??;
        self.streams.shutdown().await;
        let mut commands = Vec::new();
        for entry in self.entries.send_replace(EncodedEntries::new()) {
            commands.extend(commands_in(&entry)?);
        }
        Ok(commands)
    }
}

/// Appends the reply's entries, except those that another node has already sent.
fn append_new_entries(entries: &mut EncodedEntries, reply: FollowLogReply) {
    for (log_index, entry) in (reply.first_index..).zip(reply.entries) {
        if log_index == entries.len() as u64 {
            entries.push(entry.to_vec());
        }
    }
}
