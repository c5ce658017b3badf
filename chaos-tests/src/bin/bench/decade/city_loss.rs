//! Restores an aged registry to six nodes, and times the recovery from the loss of a city.
//!
//! The time ends with the first acknowledged write. Rebuilding the lost city is not included, because
//! it copies the whole ledger.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, repository_root};
use registry_chaos_tests::market::deposit;
use registry_client::backup::read_manifest;

use super::history::{AgedRegistry, evening_of};
use super::measurements::run_registryctl;
use crate::bed::{DISTANCE, rest};

const LOST_CITY: &str = "shanghai";
const RECOVERY_CITY: &str = "wuhan";
const OPERATOR: &str = "operator-1";
const FORMING_TIMEOUT: Duration = Duration::from_secs(900);
const HOUR_MS: i64 = 3_600_000;

/// Six stopped nodes, with a copy of their data from which each drill begins.
pub(super) struct RestoredCluster {
    cluster: Cluster,
    /// The peak memory of the restore, in MiB.
    pub(super) restore_mib: f64,
}

impl RestoredCluster {
    /// Takes a backup of `source`, and forms a cluster in `folder` from it.
    pub(super) async fn of(source: &AgedRegistry, folder: &Path) -> anyhow::Result<Self> {
        let backup = source.cluster.path_argument("backup");
        source.run(OPERATOR, &["backup", "create", "--out", &backup]).await?;
        let plan = ClusterPlan::variant(&repository_root(), folder, Layout::DualCity, |_| {})?;
        let plan = plan.of_cluster("restored")?.starting_at(evening_of(source.today) + 3 * HOUR_MS);
        let config = plan.config_paths().next().context("no nodes")?.display().to_string();
        let ca = source.cluster.peer_ca();
        let from = ["--from", &backup, "--peer-ca", &ca, "--node-config", &config];
        let end = read_manifest(Path::new(&backup))?.0.log_index.to_string();
        let restore = [&["backup", "restore", "--to-position", &end], &from[..]].concat();
        let restore_mib = run_registryctl(plan.work_dir(), &restore).await?;
        fs::remove_dir_all(&backup)?;

        let mut cluster = Cluster::start(plan, Duration::from_millis(DISTANCE.rtt_ms)).await?;
        let first = cluster.endpoint(cluster.node_ids()[0])?;
        let timeout = FORMING_TIMEOUT.as_secs().to_string();
        let bootstrap = ["--endpoints", &first, "cluster", "bootstrap", "--timeout", &timeout];
        let bootstrap = [&bootstrap[..], &["--recovery-city", RECOVERY_CITY]].concat();
        cluster.with_logs(cluster.registryctl_alone(OPERATOR, bootstrap).await)?;
        cluster.agreed_state(FORMING_TIMEOUT).await?;
        cluster.stop_all().await?;

        // Each node would otherwise build the same statement index again.
        let index = source.cluster.data_dir(source.cluster.node_ids()[0])?.join("statements");
        for node in cluster.node_ids() {
            replace(&index, &cluster.data_dir(node)?.join("statements"))?;
        }
        let restored = Self { cluster, restore_mib };
        replace(&restored.folder("data"), &restored.folder("data-before"))?;
        Ok(restored)
    }

    fn folder(&self, name: &str) -> PathBuf {
        self.cluster.plan().work_dir().join(name)
    }

    /// Kills a city, and returns the seconds from the operators' command to the first write.
    pub(super) async fn drill_seconds(&mut self) -> anyhow::Result<f64> {
        replace(&self.folder("data-before"), &self.folder("data"))?;
        let cluster = &mut self.cluster;
        cluster.start_all(&cluster.node_ids()).await?;
        cluster.agreed_state(FORMING_TIMEOUT).await?;
        cluster.leader().await?;
        rest(cluster).await;
        cluster.kill_each(&cluster.nodes_in(LOST_CITY))?;

        let checker = cluster.plan().pki_dir().join("operator-2").display().to_string();
        let recover = ["failover", "recover", "--lost", LOST_CITY, "--checker-identity", &checker];
        let began = Instant::now();
        cluster.with_logs(cluster.registryctl(OPERATOR, recover).await)?;
        cluster.officers()?.deposit(deposit("", 1, "1.00")).await?;
        let seconds = began.elapsed().as_secs_f64();
        cluster.stop_all().await?;
        Ok(seconds)
    }
}

/// Replaces the folder `to` with a copy of `from`. The large files never change, so they are linked.
fn replace(from: &Path, to: &Path) -> anyhow::Result<()> {
    if to.exists() {
        fs::remove_dir_all(to)?;
    }
    fs::create_dir_all(to)?;
    for item in fs::read_dir(from).with_context(|| format!("reading {}", from.display()))? {
        let (source, name) = item.map(|it| (it.path(), it.file_name()))?;
        if source.is_dir() {
            replace(&source, &to.join(name))?;
        } else if from.ends_with("statements") || source.extension().is_some_and(|it| it == "sst") {
            fs::hard_link(&source, to.join(name))?;
        } else {
            fs::copy(&source, to.join(name))?;
        }
    }
    Ok(())
}
