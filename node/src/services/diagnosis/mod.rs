//! Checks a node's host: its data folder, ports, limits, certificates and keys.
//!
//! `registry-node check` runs the checks in its own process. A running node runs them for
//! `registryctl doctor`. See `docs/operation/doctor.md`.

mod certificates;
mod code;
mod data_folder;
mod fsync;
pub(crate) mod messages;
mod ports;
mod settings;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use registry_proto::registry::{DiagnoseReply, DiagnoseRequest, HostFinding};
use tonic::Status;

use self::code::Code;
use crate::config::Config;
use crate::env::{blocking, now_ms, open_files, recent_log};
use crate::raft::Consensus;
use crate::security::Port;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::requests::Requests;
use crate::services::rpc::status;
use crate::services::{alarms, metrics};

/// A lower limit of open files is reported. Storage and peers get three eighths of the limit, which
/// is 3,072 files at this value.
const MIN_OPEN_FILES: u64 = 8_192;
/// How long a diagnosis waits for the check of the stored files.
const SCRUB_TIMEOUT: Duration = Duration::from_secs(4);
/// If that check takes longer, an earlier check counts unless it is older than this.
const SCRUB_INTERVAL: Duration = Duration::from_secs(24 * 3_600);

/// The result of `registry-node check`.
#[derive(Debug)]
pub struct HostReport {
    /// The problems that were found, and the checks that could not run.
    pub findings: Vec<HostFinding>,
    /// Whether a node is running on the data folder.
    pub is_running: bool,
    /// The median duration of an fsync on the data folder's disk, if it could be measured.
    pub fsync: Option<Duration>,
    /// The free space on the data folder's disk, if it is known.
    pub disk_free_bytes: Option<u64>,
    /// The limit of open files that a node would have if this process started it.
    pub open_files_limit: u64,
}

/// Checks the host of a node that may or may not be running. It changes nothing in the data folder
/// and contacts no other host.
#[must_use]
pub fn check_host(config: &Config, max_fsync: Duration) -> HostReport {
    let folder = data_folder::nearest_existing(&config.node.data_dir);
    let mut findings = common_findings(config);
    let (is_running, of_ports) = ports::check_free(config);
    let (fsync, of_fsync) = fsync::check(folder, max_fsync);
    findings.extend(of_ports.into_iter().chain(of_fsync));
    if rustix::process::geteuid().is_root() {
        let cause = messages::run_as_root();
        findings.push(Code::RunAsRoot.because(cause));
    }
    HostReport {
        findings,
        is_running,
        fsync,
        disk_free_bytes: alarms::disk_of(folder).map(|disk| disk.free_bytes),
        open_files_limit: open_files::attainable_limit(),
    }
}

/// Runs the checks that apply both inside and outside a running node.
fn common_findings(config: &Config) -> Vec<HostFinding> {
    let mut findings = data_folder::check(&config.node.data_dir);
    findings.extend(certificates::check(config));
    findings.extend(ports::check_addresses(config));
    let limit = open_files::attainable_limit();
    if limit < MIN_OPEN_FILES {
        let cause = messages::open_files_low(limit, MIN_OPEN_FILES);
        findings.push(Code::OpenFilesLow.because(cause));
    }
    findings
}

/// Checks the stored files. Damage raises an alarm, so the only finding is that the check is
/// incomplete.
async fn scrub(consensus: &Consensus) -> Option<HostFinding> {
    consensus.scrub(SCRUB_TIMEOUT).await;
    let condition = consensus.data_condition();
    let is_recent = condition.scrub_age.is_some_and(|age| age < SCRUB_INTERVAL);
    let cause = messages::files_not_checked();
    (!is_recent && condition.damage.is_empty()).then(|| Code::FilesNotChecked.because(cause))
}

/// Responds to `Diagnose` in a running node.
pub(super) struct Diagnoser {
    requests: Arc<Requests>,
    started_at_ms: i64,
}

impl Diagnoser {
    pub(super) fn new(requests: Arc<Requests>) -> Self {
        Self { requests, started_at_ms: now_ms() }
    }

    pub(super) async fn diagnose(
        &self,
        gateway: &Gateway,
        consensus: &Consensus,
        DiagnoseRequest { with_log, with_scrub }: DiagnoseRequest,
    ) -> Result<DiagnoseReply, Status> {
        let Gateway { config, certificates, replica, quotas, .. } = gateway;
        let checked = Arc::clone(config);
        let findings = blocking(move || common_findings(&checked)).await;
        let mut findings = findings.map_err(|error| status::fault(&error.to_string()))?;
        if with_scrub {
            findings.extend(scrub(consensus).await);
        }
        let peer_port = certificates.of(Port::Peer);
        let authorities = peer_port.iter().flat_map(|port| port.authority_certificates());
        let peer_authorities = authorities.map(|der| Bytes::copy_from_slice(der)).collect();
        let (requests, started_at_ms) = (&self.requests, self.started_at_ms);
        let obstacles = consensus.recovery_obstacles().await;
        Ok(DiagnoseReply {
            findings,
            settings: settings::in_use(config),
            links: consensus.links().await,
            origins: registry_wording::export(&obstacles.join("; ")),
            obstacles,
            peer_authorities,
            metrics: metrics::text::of(
                config,
                certificates,
                replica,
                requests,
                quotas,
                started_at_ms,
            )
            .await,
            log_lines: if with_log { recent_log::lines() } else { Vec::new() },
        })
    }
}
