//! `backup`: full backups of the registry, and archives of the Raft log that follows them.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Result;
use clap::{ArgGroup, Args, Subcommand};
use registry_client::backup::archive::{ArchiveReport, ArchiveWriter, verify_archive};
use registry_client::backup::{
    BackupClient, BackupError, CreateOptions, FollowOptions, RestoreOptions, VerifiedBackup,
    create, follow, read_manifest, restore, verify_folder, verify_join,
};
use registry_client::proto::{BackupManifest, GetStatusReply};
use registry_client::signed::PeerAuthority;
use registry_client::{NodeStatus, hex};
use registry_cluster::is_superseded;
use registry_command_context::global::Global;
use registry_command_context::progress::bar;
use registry_command_context::stop::stop_asked;
use registry_presentation::language::titled;
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_support::errors::{Advice, Usage};

use crate::cluster::health::{Health, describe_unhealthy};
use crate::offsite;
use crate::offsite::list::List;
use crate::offsite::prune::Prune;
use crate::offsite::restore::{Source, parse_time};
use crate::offsite::restore_test::TestRestore;

/// Full backups of the registry, and archives of the Raft log that follows them.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// Back up the whole registry into a new folder or into object storage (operator).
    ///
    /// After an interruption, run the same command again. A download into a folder resumes, and an
    /// upload starts again.
    Create(Create),
    /// Verify a backup, a log archive, or both together. No node is contacted.
    ///
    /// Exit code 7 means that the backup or archive must not be used for a restore.
    Verify(Verify),
    /// Archive the Raft log continuously, until interrupted (operator).
    ///
    /// If both cities are lost, all entries after the end of the archive are lost too. Keep this
    /// command running at all times.
    Follow(Follow),
    /// Restore a backup into a data folder for a new cluster. No node is contacted.
    ///
    /// Next: start every node of the new cluster, then send `cluster bootstrap` to the node that
    /// has the restored data.
    Restore(Restore),
    /// List the backups in object storage. No node is contacted.
    List(List),
    /// Delete old backups and log segments from object storage. No node is contacted.
    ///
    /// The newest backup, the newest backup that passed a restore test, and the log after them are
    /// always kept. Nothing is deleted unless these backups are intact.
    Prune(Prune),
    /// Test a restore in a temporary folder, and report the outcome (operator).
    ///
    /// The running cluster's ledger is not changed. A failed test raises the alarm
    /// BACKUP_UNVERIFIED.
    TestRestore(TestRestore),
}

#[derive(Debug, Args)]
pub struct Create {
    /// Folder to create. An interrupted download is stored under the same name with the suffix
    /// `.partial`.
    #[arg(long, value_name = "FOLDER", required_unless_present = "store")]
    out: Option<PathBuf>,
    /// Store file that describes the object storage with the encrypted backups.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["out", "peer_ca"])]
    store: Option<PathBuf>,
    /// Name of the node to back up, such as sh-2. Default: the most up-to-date healthy follower.
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Rate limit in megabytes per second, 1 to 100000.
    #[arg(
        long,
        value_name = "N",
        default_value_t = 100,
        value_parser = clap::value_parser!(u64).range(1..=100_000)
    )]
    limit_mb_per_s: u64,
    /// PEM file of the peer CA, which issues the nodes' TLS certificates. With it, the backup's
    /// signature is verified immediately.
    #[arg(long, value_name = "FILE")]
    peer_ca: Option<PathBuf>,
}

#[derive(Debug, Default, Args)]
#[command(mut_group("Source", |source| source.conflicts_with_all(["folder", "peer_ca", "archive"])))]
pub struct Verify {
    /// Folder that `backup create` made.
    #[arg(required_unless_present_any = ["archive", "store"], requires = "peer_ca")]
    pub folder: Option<PathBuf>,
    /// PEM file of the nodes' peer CA, `tls.peer_ca` in their configuration.
    #[arg(long, value_name = "FILE", requires = "folder")]
    pub peer_ca: Option<PathBuf>,
    /// Folder that `backup follow` made. If a backup is also given, the archive must continue it
    /// without a gap.
    #[arg(long, value_name = "FOLDER")]
    pub archive: Option<PathBuf>,
    #[command(flatten)]
    pub source: Source,
}

#[derive(Debug, Args)]
pub struct Follow {
    /// Folder of the archive. An existing archive is continued.
    #[arg(long, value_name = "FOLDER", required_unless_present = "store")]
    out: Option<PathBuf>,
    /// Store file that describes the object storage with the encrypted backups.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["out", "from_backup"])]
    store: Option<PathBuf>,
    /// Folder of a backup. A new archive starts with the first log entry after that backup.
    /// Default: start at the beginning of the log.
    #[arg(long, value_name = "FOLDER")]
    from_backup: Option<PathBuf>,
    /// Archive the log entries that exist when the command starts, then exit.
    #[arg(long)]
    once: bool,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("log").args(["archive", "store"])))]
#[command(group(ArgGroup::new("end").args(["to_position", "expect_until"]).multiple(true).required(true)))]
#[command(mut_arg("store", |store| store.requires("decrypt_with")))]
#[command(mut_group("Source", |source| source.conflicts_with_all(["from", "peer_ca"])))]
pub struct Restore {
    /// Folder that `backup create` made.
    #[arg(long, value_name = "FOLDER", required_unless_present = "store")]
    from: Option<PathBuf>,
    /// PEM file of the original cluster's peer CA, to verify the backup's signature.
    #[arg(long, value_name = "FILE", required_unless_present = "store")]
    peer_ca: Option<PathBuf>,
    /// Folder of a log archive that `backup follow` made. The archived entries that follow the
    /// backup are restored too.
    #[arg(long, value_name = "FOLDER")]
    archive: Option<PathBuf>,
    /// Restore up to and including this log index of the old cluster, or fail. Take the index from
    /// the original archive, because a copy may be incomplete.
    #[arg(long, value_name = "N")]
    to_position: Option<u64>,
    #[command(flatten)]
    source: Source,
    /// Fail unless the backup and its archive have every write until this time, such as
    /// 2021-12-16T15:00:00+08:00. A restore needs this option or --to-position.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    expect_until: Option<i64>,
    /// Folder for temporary decrypted files. Default: the current folder.
    #[arg(long, value_name = "FOLDER", conflicts_with = "from")]
    work_dir: Option<PathBuf>,
    /// Configuration file of the node that receives the restored data. It must specify a new
    /// `cluster_id`, TLS certificates from new CAs and an empty `data_dir`.
    #[arg(long, value_name = "FILE")]
    node_config: PathBuf,
    /// Path of the registry-node binary. Default: found in the directory of registryctl or in PATH.
    #[arg(long, value_name = "FILE")]
    node_program: Option<PathBuf>,
}

/// The fields that `registry-node` reports after a restore, in display order.
const RESTORE_REPORT_FIELDS: [&str; 19] = [
    titled("cluster_id"),
    titled("node_name"),
    titled("data_dir"),
    titled("source_cluster_id"),
    titled("source_recovery_epoch"),
    titled("backup_log_index"),
    titled("entries_applied"),
    titled("log_index"),
    titled("term"),
    titled("state_digest"),
    titled("events"),
    titled("root_sha256"),
    titled("chain_sha256"),
    titled("archive_ends_within_record"),
    titled("signed_by_node"),
    titled("signed_at_ms"),
    titled("restored_state_digest"),
    titled("restored_log_index"),
    titled("former_cluster_ids"),
];

pub(super) const MB: u64 = 1_000_000;
const NO_HEALTHY_NODE: &str =
    "no healthy node responds; to back up a node that is not healthy, name it with --node";

impl BackupCommand {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let outcome = match self {
            Self::Create(create) => Box::pin(create.run(global)).await,
            Self::Verify(verify) => match &verify.source.store {
                Some(store) => Box::pin(verify.source.verify(global, store)).await,
                None => verify.run(),
            },
            Self::Follow(follow) => Box::pin(follow.run(global)).await,
            Self::Restore(restore) => Box::pin(restore.run(global)).await,
            Self::List(list) => Box::pin(list.run(global)).await,
            Self::Prune(prune) => Box::pin(prune.run(global)).await,
            Self::TestRestore(test) => Box::pin(test.run(global)).await,
        };
        outcome.map_err(advise_on_unknown_file)
    }
}

/// Replaces the advice when a backup contains an unknown file. The usual advice, to discard the
/// backup, would be wrong.
fn advise_on_unknown_file(error: anyhow::Error) -> anyhow::Error {
    let advice = "move this file out of the folder and run the command again; the other files may \
                  be intact";
    match error.downcast_ref().is_some_and(BackupError::is_unknown_file) {
        true => error.context(Advice(advice.to_owned())),
        false => error,
    }
}

impl Create {
    async fn run(&self, global: &Global) -> Result<Page> {
        let limit_bytes_per_s = self.limit_mb_per_s.saturating_mul(MB);
        if let Some(store) = &self.store {
            let endpoint = async { Ok(self.choose(global).await?.endpoint) };
            return Box::pin(offsite::create::run(global, store, endpoint, limit_bytes_per_s))
                .await;
        }
        let authority = self.peer_ca.as_deref().map(authority).transpose()?;
        let signed = authority.is_some();
        let node = self.choose(global).await?;
        let options = CreateOptions {
            out: self.out.clone().unwrap_or_default(),
            limit_bytes_per_s,
            authority,
        };
        let client = BackupClient::new(global.connector()?);
        let progress = bar("MB");
        let created = create(&client, &node.endpoint, &options, |done, total| {
            progress.set_length(total / MB);
            progress.set_position(done / MB);
        });
        let created = Box::pin(created).await?;
        progress.finish();
        let record = manifest_record(&created.manifest)
            .with("folder", options.out.display().to_string())
            .with("bytes", created.bytes)
            .with("resumed_bytes", created.resumed_bytes)
            .with("signature_checked", signed);
        let next = "verify the backup where it will be stored: backup verify FOLDER --peer-ca FILE";
        let role = match node.leads {
            true => "; this node is the leader, so the backup shared its disk with settlement",
            false => "",
        };
        let name = &created.manifest.node_name;
        Ok(Page::default().with_headline(say!("backup of {name}{role}; {next}")).one(record))
    }

    /// Chooses the node named by `--node`, or else the best healthy node.
    async fn choose(&self, global: &Global) -> Result<Chosen> {
        let observation = crate::cluster::observe(&global.operator()?, None).await?;
        let health = observation.health();
        let (node, status) = match &self.node {
            Some(name) => named_source(&health, name)?,
            None => best_source(&health)?,
        };
        if let Some(ailment) = health.ailment_of(status).filter(|_| status.bootstrapped) {
            output::note(&say!("{} is not healthy: {ailment}", status.node_name));
        }
        Ok(Chosen { endpoint: node.endpoint.clone(), leads: status.raft_state == "leader" })
    }
}

/// Returns the node with this name, even if it is not healthy.
fn named_source<'a>(
    health: &Health<'a>,
    name: &str,
) -> Result<(&'a NodeStatus, &'a GetStatusReply)> {
    let named = health.responding().iter().filter(|(_, status)| status.node_name == name);
    named.copied().min_by_key(|(_, status)| !status.bootstrapped).ok_or_else(|| {
        let names: Vec<&str> = health.responding().iter().map(|(_, of)| &*of.node_name).collect();
        let names = names.join(", ");
        Usage(say!("--node {name}: no node of this name responds; responding nodes: {names}"))
            .into()
    })
}

fn best_source<'a>(health: &Health<'a>) -> Result<(&'a NodeStatus, &'a GetStatusReply)> {
    // Before the bootstrap, any node can explain that there is nothing to back up.
    let is_formed = health.responding().iter().any(|(_, status)| status.bootstrapped);
    let empty = || health.responding().first().copied().filter(|_| !is_formed);
    health.backup_source().or_else(empty).ok_or_else(|| {
        let unhealthy = describe_unhealthy(health).join("; ");
        Usage(format!("{NO_HEALTHY_NODE}: {unhealthy}")).into()
    })
}

/// The node to back up.
struct Chosen {
    endpoint: String,
    leads: bool,
}

impl Verify {
    pub fn run(&self) -> Result<Page> {
        let backup = match (&self.folder, &self.peer_ca) {
            (Some(folder), Some(authority)) => {
                let authority = self::authority(authority)?;
                let progress = bar("MB");
                let verified = verify_folder(folder, &authority, |done, total| {
                    progress.set_length(total / MB);
                    progress.set_position(done / MB);
                })?;
                progress.finish();
                Some(verified)
            }
            _ => None,
        };
        let archive = match &self.archive {
            None => None,
            Some(folder) => {
                let progress = bar("archive MB");
                let shown = |done: u64, total: u64| {
                    progress.set_length(total / MB);
                    progress.set_position(done / MB);
                };
                let report = match &backup {
                    Some(backup) => verify_join(&backup.manifest, folder, shown)?,
                    None => verify_archive(folder, None, shown)?,
                };
                progress.finish();
                Some(report)
            }
        };
        Ok(self.page(backup.as_ref(), archive.as_ref()))
    }

    fn page(&self, backup: Option<&VerifiedBackup>, archive: Option<&ArchiveReport>) -> Page {
        let mut record = Record::default();
        if let Some(backup) = backup {
            record = manifest_record(&backup.manifest)
                .with("bytes", backup.bytes)
                .with("signed_by_node", backup.signer.node_id)
                .with("signed_at_ms", backup.signer.signed_at_ms);
        }
        if let Some(archive) = archive {
            record = with_archive_fields(record, archive);
        }
        let headline = match (backup, archive) {
            (Some(backup), None) => say!(
                "the backup is exactly as node {} signed it; only an audit shows whether its \
                 ledger is correct",
                backup.manifest.node_name
            ),
            (Some(backup), Some(archive)) => say!(
                "the backup is exactly as node {} signed it, and the archive has every later \
                 log entry up to {}; only an audit shows whether its ledger is correct",
                backup.manifest.node_name,
                archive.next_index.saturating_sub(1)
            ),
            (None, _) => {
                "the archive is intact and has no gaps; compare the last chain_sha256 with a \
                 copy stored elsewhere"
                    .to_owned()
            }
        };
        let page = Page::default().with_headline(headline).one(record);
        match (&self.folder, backup) {
            (Some(folder), Some(_)) => {
                let folder = folder.display();
                let serve = say!("registry-node --config NODE.toml --serve-copy {folder}");
                let audit = "registryctl --endpoints … --identity … --stale-ok audit";
                page.one(Record::default().with("to_audit", format!("{serve} & {audit}")))
            }
            _ => page,
        }
    }
}

/// Returns a client for the log of the ledger that continues. A superseded node still hands out its
/// old log, and an archive of that log would seem up to date.
pub(crate) async fn log_source(global: &Global) -> Result<BackupClient> {
    let nodes = global.operator()?.statuses(0).await;
    let mut statuses = nodes.iter().filter_map(|it| Some((&it.endpoint, it.status.as_ref().ok()?)));
    let has_superseded = statuses.clone().any(|(_, status)| is_superseded(status));
    let leader = statuses.find(|(_, it)| it.raft_state == "leader" && !is_superseded(it));
    // The archiver learns the other members from the leader.
    Ok(BackupClient::new(match leader.filter(|_| has_superseded) {
        Some((endpoint, _)) => global.connector_at(endpoint)?,
        None => global.connector()?,
    }))
}

impl Follow {
    async fn run(&self, global: &Global) -> Result<Page> {
        if let Some(store) = &self.store {
            return Box::pin(offsite::follow::run(global, store, self.once)).await;
        }
        let backup = self.from_backup.as_deref().map(read_manifest).transpose()?;
        let options = FollowOptions {
            out: self.out.clone().unwrap_or_default(),
            from_backup: backup.map(|(manifest, _)| manifest),
            once: self.once,
            segment_bytes: ArchiveWriter::SEGMENT_BYTES,
            waits_for_purged_entries: true,
        };
        let client = log_source(global).await?;
        let progress = bar("log entries");
        let signal = stop_asked();
        let stop = async {
            // If the signal handler cannot be installed, run until the process is killed.
            if signal.await.is_err() {
                std::future::pending::<()>().await;
            }
        };
        let followed = follow(&client, &options, stop, |next_index, applied| {
            progress.set_length(applied);
            progress.set_position(next_index.saturating_sub(1));
        });
        let report = Box::pin(followed).await?;
        progress.finish();
        let record = Record::default()
            .with("archive", options.out.display().to_string())
            .with("cluster_id", report.cluster_id)
            .with("entries_added", report.entries)
            .with("next_log_index", report.next_index)
            .with("chain_sha256", hex(&report.chain_sha256))
            .with("resumptions", report.resumptions);
        Ok(Page::default().one(record))
    }
}

impl Restore {
    async fn run(&self, global: &Global) -> Result<Page> {
        let options = RestoreOptions {
            from: self.from.clone().unwrap_or_default(),
            peer_ca: self.peer_ca.clone().unwrap_or_default(),
            archive: self.archive.clone(),
            to_position: self.to_position,
            expect_until_ms: self.expect_until,
            node_config: self.node_config.clone(),
            node_program: self.node_program.clone(),
        };
        let began = Instant::now();
        let (restored, stored) = match &self.source.store {
            Some(store) => {
                let work_dir = self.work_dir.as_deref().unwrap_or(Path::new("."));
                Box::pin(self.source.restore(global, store, options, work_dir)).await?
            }
            None => (restore(&options).await?, Record::default()),
        };
        let text = |key: &str| restored[key].as_str().unwrap_or_default().to_owned();
        let mut record = Record::default();
        for key in RESTORE_REPORT_FIELDS {
            record = record.with(key, restored[key].clone());
        }
        let took_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        let headline = say!(
            "{} now holds the registry of {} as of log index {}; start every node of {}, \
             including this node, then send this node the command: cluster bootstrap",
            text("node_name"),
            text("source_cluster_id"),
            restored["log_index"],
            text("cluster_id"),
        );
        let record = record.with("took_ms", took_ms).and(stored);
        Ok(Page::default().with_headline(headline).one(record))
    }
}

fn authority(path: &Path) -> Result<PeerAuthority> {
    let authority = PeerAuthority::from_file(path);
    authority.map_err(|error| Usage(say!("--peer-ca: {error}")).into())
}

pub(super) fn manifest_record(manifest: &BackupManifest) -> Record {
    Record::default()
        .with("cluster_id", manifest.cluster_id.as_str())
        .with("recovery_epoch", manifest.recovery_epoch)
        .with("layout", manifest.layout.as_str())
        .with("node_name", manifest.node_name.as_str())
        .with("city", manifest.city.as_str())
        .with("log_index", manifest.log_index)
        .with("term", manifest.term)
        .with("ledger_time_ms", manifest.ledger_time_ms)
        .with("state_digest", hex(&manifest.state_digest))
        .with("events", manifest.event_count)
        .with("root_sha256", hex(&manifest.root_sha256))
        .with("software_version", manifest.software_version.as_str())
        .with("files", manifest.files.len())
}

fn with_archive_fields(record: Record, archive: &ArchiveReport) -> Record {
    let last = archive.next_index.checked_sub(1).filter(|_| archive.last.is_some());
    record
        .with("archive_cluster_id", archive.cluster_id.as_str())
        .with("archive_first_index", archive.first_index)
        .with("archive_last_index", last)
        .with("archive_bytes", archive.bytes)
        .with("archive_segments", archive.segments)
        .with("archive_ends_within_record", archive.ends_within_record)
        .with("chain_sha256", hex(&archive.chain_sha256))
}
