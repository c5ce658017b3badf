//! Signed records. A record has two lines: its content as JSON, and a node's attestation of that
//! line's hash in hexadecimal. Only an operator can obtain an attestation.

use anyhow::{Result, bail};
use futures::TryStreamExt as _;
use prost::Message as _;
use registry_client::attestation::verify_attestation;
use registry_client::proto::{Attestation, GetStatusReply, SignedDocument};
use registry_client::{ClientError, OperatorClient, hex, unhex};
use registry_cluster::is_superseded;
use registry_support::clock::now_ms;
use registry_wording::text;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::Store;
use crate::bucket::failed;
use crate::times::{Times, median};
use crate::transfer::{self, Object};

pub const SUFFIX: &str = ".record";
const FORMAT: u32 = 1;
/// Upper bound on a record's size. It allows for a backup of about 100,000 files.
const MAX_BYTES: u64 = 16 << 20;
/// A node whose last quorum is older than this may not know the end of the log.
const QUORUM_AGE_LIMIT_MS: i64 = 5_000;
/// A node whose clock is off by more than this signs only if no other node can. Its signature could
/// fall outside the dates of its certificate.
const CLOCK_OFFSET_LIMIT_MS: u64 = 60_000;

/// The content of a record. Its object name determines which kind of record it is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Content {
    pub format: u32,
    /// The record's own object name, so that a record cannot be moved.
    pub name: String,
    pub recovery_epoch: u64,
    /// For a backup, the id of the failover that began that epoch, or 0.
    pub failover_id: u64,
    /// The last log entry that the backup or the archive contains.
    pub last_index: u64,
    /// For a backup, the time at which its manifest was signed.
    pub taken_at_ms: i64,
    /// The time by the clock of the machine that wrote the record. For a backup, it is the time at
    /// which the backup began.
    pub writer_clock_ms: Option<i64>,
    /// For a segment, the archive's chained hash before the first entry.
    pub previous_chain_sha256: String,
    /// For a segment or an archive's head, the chained hash after `last_index`.
    pub chain_sha256: String,
    /// Whether the signing node knew the end of the log: it had a quorum, and did not lag.
    pub had_quorum: bool,
    pub objects: Vec<Object>,
}

/// A record whose signature has been verified.
#[derive(Clone, Debug)]
pub struct Signed {
    pub content: Content,
    /// The node's last applied entry and state digest at the time of signing.
    pub(super) attestation: Attestation,
    /// When the record was written.
    pub times: Times,
}

impl Store {
    /// Downloads and verifies a record. Returns `None` if it does not exist.
    pub async fn record(&self, name: &str) -> Result<Option<Signed>> {
        let Some(found) = self.bucket.get(name).await? else { return Ok(None) };
        let chunks: Vec<_> = match found.bytes {
            0..=MAX_BYTES => found.chunks.try_collect().await.map_err(failed)?,
            _ => Vec::new(),
        };
        let verified = self.verify(name, &chunks.concat());
        let mut record = verified.map_err(|why| self.bucket.broken(name, why))?;
        record.times.store = found.modified_at_ms;
        Ok(Some(record))
    }

    fn verify(&self, name: &str, bytes: &[u8]) -> Result<Signed, String> {
        let parts = str::from_utf8(bytes).ok().and_then(|text| {
            let (line, signature) = text.split_once('\n')?;
            Some((line, SignedDocument::decode(&unhex(signature.trim_end())?[..]).ok()?))
        });
        let (line, document) = parts.ok_or("the object is not a signed record")?;
        let attestation =
            verify_attestation(&document, &self.authority).map_err(|error| error.to_string())?;
        if attestation.document_sha256[..] != Sha256::digest(line)[..] {
            return Err("the record was changed after a node signed it".to_owned());
        }
        let content: Content = serde_json::from_str(line).map_err(|error| error.to_string())?;
        if content.format != FORMAT {
            let found = content.format;
            return Err(text!("the record has format {found}; use the release that wrote it"));
        }
        if content.name != name || attestation.cluster_id != self.cluster_id {
            let (cluster, own) = (&attestation.cluster_id, &content.name);
            return Err(text!("the record was signed as {own} of the cluster {cluster}"));
        }
        let (node, writer) = (Some(document.signed_at_ms), content.writer_clock_ms);
        Ok(Signed { content, attestation, times: Times { node, writer, store: None } })
    }
}

/// Has a node sign records, and stores them.
pub struct RecordWriter<'a> {
    store: &'a Store,
    operator: OperatorClient,
    /// The endpoint of the node that signed the previous record.
    signer: Option<String>,
}

impl<'a> RecordWriter<'a> {
    pub fn new(store: &'a Store, operator: OperatorClient) -> Self {
        Self { store, operator, signer: None }
    }

    pub async fn write(&mut self, content: Content) -> Result<()> {
        let (endpoint, had_quorum) = self.choose_signer().await?;
        let writer_clock_ms = Some(content.writer_clock_ms.unwrap_or_else(now_ms));
        let content = Content { format: FORMAT, had_quorum, writer_clock_ms, ..content };
        let line = serde_json::to_string(&content)?;
        let document = self.operator.attest(&endpoint, Sha256::digest(&line).into(), 0).await?;
        let signature = hex(&document.unwrap_or_default().encode_to_vec());
        let (name, bytes) = (&content.name, format!("{line}\n{signature}\n").into_bytes());
        // Notice a wrong `peer_ca` now, not at the restore.
        if let Err(why) = self.store.verify(name, &bytes) {
            return Err(self.store.settings.invalid(why));
        }
        transfer::put(&self.store.bucket, content.name, bytes).await?;
        self.signer = Some(endpoint);
        Ok(())
    }

    /// Returns the endpoint of the most up-to-date node, and whether it knows the end of the log.
    async fn choose_signer(&mut self) -> Result<(String, bool)> {
        if let Some(endpoint) = self.signer.take()
            && let Ok(status) = self.operator.status(&endpoint, 0).await
            && knows_log_end(&status)
            && status.raft_state == "leader"
            && status.clock_ms.abs_diff(now_ms()) <= CLOCK_OFFSET_LIMIT_MS
        {
            return Ok((endpoint, true));
        }
        let members = members(&self.operator, Some(&self.store.cluster_id)).await?;
        let best = best_signer(members, now_ms());
        Ok(best.map(|(endpoint, status)| (endpoint, knows_log_end(&status))).unwrap_or_default())
    }
}

/// Selects the most up-to-date node among those whose clock agrees with most other clocks.
fn best_signer(
    members: Vec<(String, GetStatusReply)>,
    local_ms: i64,
) -> Option<(String, GetStatusReply)> {
    let agreed_ms = median(members.iter().map(|(_, of)| of.clock_ms).chain([local_ms]))?;
    members.into_iter().max_by_key(|(_, of)| {
        let is_on_time = of.clock_ms.abs_diff(agreed_ms) <= CLOCK_OFFSET_LIMIT_MS;
        let leads = of.raft_state == "leader";
        (
            !is_superseded(of),
            of.recovery_epoch,
            knows_log_end(of),
            is_on_time,
            leads,
            of.applied_log_index,
        )
    })
}

fn knows_log_end(status: &GetStatusReply) -> bool {
    !is_superseded(status)
        && !status.is_lagging
        && (0..=QUORUM_AGE_LIMIT_MS).contains(&status.quorum_age_ms)
}

/// Returns the endpoints and statuses of the responding nodes of a cluster. Fails if there is no
/// such node.
pub async fn members(
    operator: &OperatorClient,
    cluster_id: Option<&str>,
) -> Result<Vec<(String, GetStatusReply)>> {
    let mut members = Vec::new();
    let (mut failure, mut other_cluster): (Option<ClientError>, _) = (None, String::new());
    for node in operator.statuses_of_all(0).await {
        match node.status {
            Ok(status) if cluster_id.is_none_or(|id| id == status.cluster_id) => {
                members.push((node.endpoint, status));
            }
            Ok(status) => other_cluster = status.cluster_id,
            Err(error) => failure = Some(error),
        }
    }
    match failure {
        _ if !members.is_empty() => Ok(members),
        Some(error) if other_cluster.is_empty() => Err(error.into()),
        _ => bail!(registry_support::errors::Usage(text!(
            "the nodes belong to the cluster {other_cluster}, but the backups belong to {}; \
             correct `cluster_id` in the store file, or use other endpoints",
            cluster_id.unwrap_or_default()
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::super::times::DAY_MS;
    use super::*;

    #[test]
    fn a_lagging_follower_does_not_know_the_end_of_the_log() {
        let follower = GetStatusReply { quorum_age_ms: 100, ..Default::default() };
        assert!(knows_log_end(&follower));
        assert!(!knows_log_end(&GetStatusReply { is_lagging: true, ..follower }));
    }

    #[test]
    fn the_leader_signs_unless_its_clock_is_wrong() {
        let signer = |leader_ms, local_ms| {
            let nodes = [("leader", leader_ms), ("follower", 0), ("follower", 0)];
            let members = nodes.map(|(state, clock_ms)| {
                let raft_state = state.to_owned();
                (state.to_owned(), GetStatusReply { raft_state, clock_ms, ..Default::default() })
            });
            best_signer(members.into(), local_ms).expect("a node").0
        };
        for error_ms in [-DAY_MS, DAY_MS] {
            assert_eq!(signer(0, error_ms), "leader");
            assert_eq!(signer(error_ms, 0), "follower");
        }
    }
}
