//! The restore drill: restores a backup and the subsequent archived log as a second cluster, while
//! the live cluster keeps running.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use registry_client::hex;
use registry_cluster::probe::{Probe, ProbeLog, impatient};
use registry_wording::text;

use crate::rehearsal::{PATIENCE, Rehearsal, names};
use crate::target::{Node, Target};
use crate::watch::{Watch, leader};

/// Timeout for bootstrapping the restored cluster, in which all other nodes fetch the entire state
/// from the first node.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(600);

pub(super) async fn from_backup(rehearsal: &mut Rehearsal) -> Result<()> {
    let restored = rehearsal.target.restored()?;
    rehearsal.whole().await?;
    let folder = rehearsal.target.backups(&rehearsal.run_id)?;
    let (backup, archive) = (folder.join("backup"), folder.join("log"));

    let from = Instant::now();
    let (out, log) = (backup.display().to_string(), archive.display().to_string());
    let authority = rehearsal.target.peer_authority().display().to_string();
    let create = ["backup", "create", "--out", &out, "--peer-ca", &authority];
    rehearsal.typed(&create).await?;
    let promised = writes(rehearsal).await?;
    let follow = ["backup", "follow", "--out", &log, "--from-backup", &out, "--once"];
    let archived = rehearsal.typed(&follow).await?;
    let last = archived["next_log_index"]
        .as_u64()
        .context("the output of `backup follow` has no next_log_index")?
        - 1;
    let digest = digest_at(rehearsal, last).await?;
    rehearsal.measured("backup", from).await?;

    let watch = Watch::start(&restored)?;
    let began = Instant::now();
    let outcome = restore(rehearsal, &restored, &watch, &backup, &archive, last).await;
    let outcome = match outcome {
        Ok(()) => {
            rehearsal.took("restore", began);
            compared(rehearsal, &restored, &watch, &promised, &digest).await
        }
        failed => failed,
    };
    let nodes: Vec<Node> = restored.members().collect();
    rehearsal.note(text!("stopping the nodes of the restored registry: {}", names(&nodes)));
    for node in &nodes {
        restored.stop(node).await?;
    }
    rehearsal.beside.push((restored, watch.stop().await?));
    outcome
}

/// Performs writes that are acknowledged before the log is archived, and so must be restored.
async fn writes(rehearsal: &Rehearsal) -> Result<ProbeLog> {
    let target = &rehearsal.target;
    let endpoints = target.members().map(|node| node.endpoint).collect();
    let registry = impatient(target.officer()?, endpoints, PATIENCE)?;
    let name = format!("{}-archived", rehearsal.run_id);
    let probe = Probe::start(registry, &name, target.account(0));
    let wrote = probe.more(50, PATIENCE).await;
    ensure!(wrote, text!("fewer than 50 writes were acknowledged within {PATIENCE:?}"));
    probe.stop().await.context("a probe (the drill's test client) ended abnormally")
}

/// Returns the state digest of the live cluster at `log_index`.
async fn digest_at(rehearsal: &Rehearsal, log_index: u64) -> Result<String> {
    let nodes = rehearsal.target.watcher()?.statuses(log_index).await;
    let mut digests = nodes
        .into_iter()
        .filter_map(|node| node.status.ok())
        .map(|status| hex(&status.digest_at_index))
        .filter(|digest| !digest.is_empty());
    digests
        .next()
        .with_context(|| text!("no node has retained its state digest for log index {log_index}"))
}

async fn restore(
    rehearsal: &mut Rehearsal,
    restored: &Target,
    watch: &Watch,
    backup: &Path,
    archive: &Path,
    position: u64,
) -> Result<()> {
    let nodes: Vec<Node> = restored.members().collect();
    let first = nodes.first().context("the target file of the restored registry lists no node")?;
    rehearsal.note(text!("restoring the backup on {}, up to log index {position}", first.name));
    restored.restore(first, backup, archive, position).await?;
    rehearsal.note(text!("starting {}", names(&nodes)));
    restored.start(&nodes).await?;
    let up = |statuses: &[registry_client::NodeStatus]| {
        let all = !statuses.is_empty() && statuses.iter().all(|node| node.status.is_ok());
        all.then_some(())
    };
    watch.until("the restored registry's nodes to respond", PATIENCE, up).await?;
    let timeout = BOOTSTRAP_TIMEOUT.as_secs().to_string();
    let found = ["--timeout", &timeout, "cluster", "bootstrap"];
    rehearsal.run_command_on(restored, 0, std::slice::from_ref(&first.endpoint), &found).await?;
    let leads = watch.until("the restored registry to elect a leader", PATIENCE, leader).await?;
    rehearsal.note(text!("{} is the leader of the restored registry", leads.node_name));
    let registry = impatient(restored.officer()?, endpoints(restored), PATIENCE)?;
    let name = format!("{}-restored", rehearsal.run_id);
    let probe = Probe::start(registry, &name, restored.account(0));
    let wrote = probe.more(1, PATIENCE).await;
    probe.stop().await.context("a probe (the drill's test client) ended abnormally")?;
    ensure!(wrote, text!("the restored registry acknowledged no write within {PATIENCE:?}"));
    Ok(())
}

/// Checks that the restored cluster started with the state digest `digest`, and still returns the
/// original response to every write in `promised`.
async fn compared(
    rehearsal: &mut Rehearsal,
    restored: &Target,
    watch: &Watch,
    promised: &ProbeLog,
    digest: &str,
) -> Result<()> {
    let leads = watch.until("the restored registry to elect a leader", PATIENCE, leader).await?;
    let told = leads
        .restoration
        .context("the restored registry does not report the backup from which it was restored")?;
    let held = hex(&told.state_digest);
    ensure!(
        held == digest,
        text!(
            "the restored registry started with the state digest {held}, but the original registry \
         had {digest}"
        )
    );
    rehearsal.note(text!(
        "the restored and the original registry have the same state digest at log index {}: \
         {digest}",
        told.log_index
    ));
    let registry = impatient(restored.officer()?, endpoints(restored), PATIENCE)?;
    let presence = promised.presence(&registry).await?;
    ensure!(
        presence.lost.is_empty(),
        text!("these acknowledged writes were not restored: {}", presence.lost.join("; "))
    );
    ensure!(
        presence.asked > 0,
        "no write was acknowledged before the log was archived, so the restore cannot be checked"
    );
    rehearsal.note(text!(
        "{} acknowledged writes were retried on the restored registry, and each got its \
         original response",
        presence.asked
    ));
    Ok(())
}

fn endpoints(target: &Target) -> Vec<String> {
    target.members().map(|node| node.endpoint).collect()
}
