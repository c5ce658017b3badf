//! The file `later-members` in the data folder, which lists the members that the configuration lacks.
//!
//! A damaged node cannot read the members from its ledger, and all intact peers may have joined after
//! its configuration was written. The file only says whom to ask. The peers' certificates and storage
//! ids are checked as usual.
//!
//! Each line has a node id, a space and a peer address. The SHA-256 of the lines follows.

use std::path::Path;
use std::time::Duration;

use crate::env::blocking;
use crate::raft::consensus::Consensus;
use crate::storage::checked_file;

const FILE: &str = "later-members";
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// Returns the members' ids and peer addresses. A missing or damaged file lists no member.
pub(super) fn read(data_dir: &Path) -> Vec<(u64, String)> {
    let content = checked_file::read(&data_dir.join(FILE)).unwrap_or_default();
    let text = String::from_utf8_lossy(&content);
    let fields = text.lines().filter_map(|line| line.split_once(' '));
    fields.filter_map(|(id, address)| Some((id.parse().ok()?, address.to_owned()))).collect()
}

/// Keeps the file up to date until the node stops. An empty list is not written at the start, because
/// the ledger may not have applied the latest admissions again yet.
pub(super) async fn store(consensus: Consensus) {
    let config = &consensus.inner.config;
    let mut topology = consensus.inner.applied.topology.subscribe();
    let mut written = Vec::new();
    loop {
        let members = consensus.directory().present().into_iter();
        let later = members.filter(|member| config.member(member.id).is_none());
        let lines: Vec<_> = later.map(|it| format!("{} {}\n", it.id, it.peer_address)).collect();
        if lines != written {
            let (path, text) = (config.node.data_dir.join(FILE), lines.concat());
            match blocking(move || checked_file::write(&path, text.as_bytes())).await {
                Ok(Ok(())) => written = lines,
                Ok(Err(error)) => {
                    tracing::warn!(%error, "cannot persist the addresses of new members");
                    tokio::time::sleep(RETRY_DELAY).await;
                    continue;
                }
                // The runtime is shutting down.
                Err(_) => return,
            }
        }
        if topology.changed().await.is_err() {
            return;
        }
    }
}
