//! `demo cluster`: starts a cluster with a few funded accounts, for drills and experiments. The
//! cluster runs until `demo stop`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use clap::{Args, ValueEnum};
use registry_chaos_tests::cluster::{
    Cluster, ClusterPlan, DrillTarget, Layout, Managed, find_binary, prepare_small_disks,
    repository_root, start_links,
};
use registry_chaos_tests::market::{Market, bank_of};
use registry_client::proto::BootstrapRequest;
use registry_pki as pki;

use crate::console::Console;
use crate::kept;

/// Spare nodes (id, name, city) of the `dual-city` layout. Three can replace Shanghai's nodes after
/// a failover to Wuhan, and one replaces a lost node in Wuhan.
const SPARES: [(u64, &str, &str); 4] = [
    (14, "sh-4", "shanghai"),
    (15, "sh-5", "shanghai"),
    (16, "sh-6", "shanghai"),
    (24, "wh-4", "wuhan"),
];
/// The spare node of the `witnessed` layout, whose drills never replace a whole city.
const SPARES_OF_WITNESSED: [(u64, &str, &str); 1] = [(23, "wh-3", "wuhan")];
/// The city that may continue alone after the other city is lost.
const RECOVERY_CITY: &str = "wuhan";
/// Number of funded accounts to open.
pub(crate) const ACCOUNTS: u64 = 4;
/// How often drills can give a machine a new node.
const RENEWALS: u64 = 4;
const TARGET: &str = "drill-target.toml";
/// Subfolder and drill target name of the second cluster, into which a drill restores a backup.
const RESTORED: &str = "restored";
const RESTORED_CLUSTER_ID: &str = "carbon-registry-restored";

#[derive(Args)]
pub(crate) struct ClusterArgs {
    /// Cluster layout, which determines the nodes that must store a write before it is committed.
    #[arg(long, value_enum, default_value_t = LayoutName::DualCity)]
    layout: LayoutName,
    /// Emulated round-trip time between the cities, in milliseconds.
    #[arg(long, default_value_t = 12)]
    rtt_ms: u64,
}

#[derive(Clone, Copy, ValueEnum)]
enum LayoutName {
    DualCity,
    Witnessed,
}

impl LayoutName {
    fn layout(self) -> Layout {
        match self {
            Self::DualCity => Layout::DualCity,
            Self::Witnessed => Layout::Witnessed,
        }
    }

    fn text(self) -> &'static str {
        match self {
            Self::DualCity => "dual-city",
            Self::Witnessed => "witnessed",
        }
    }
}

/// Returns the folders in which processes may still be running: `work_dir` and the subfolder of the
/// restored cluster.
pub(crate) fn folders(work_dir: &Path) -> [PathBuf; 2] {
    [work_dir.to_owned(), work_dir.join(RESTORED)]
}

/// Empties `work_dir`, starts a cluster in it, and leaves the cluster running.
pub(crate) async fn start(
    console: &Console,
    of: &ClusterArgs,
    work_dir: &Path,
) -> anyhow::Result<()> {
    for folder in folders(work_dir) {
        ensure!(
            kept::running(&folder)?.is_empty(),
            "a cluster is already running in {}: stop it with `demo stop --work-dir {}`",
            folder.display(),
            work_dir.display()
        );
    }
    let spares = match of.layout {
        LayoutName::DualCity => &SPARES[..],
        LayoutName::Witnessed => &SPARES_OF_WITNESSED[..],
    };
    let plan = ClusterPlan::variant(&repository_root(), work_dir, of.layout.layout(), |_| {})?;
    let plan = plan.with_spares(spares)?.with_metrics()?.renewable(RENEWALS)?;
    let links = start_links(&plan, of.rtt_ms).await?;
    let cluster = Cluster::start_without_links(plan).await?;
    let operator = cluster.operator()?;
    let recovery_city = RECOVERY_CITY.to_owned();
    let request = BootstrapRequest { recovery_city, ..Default::default() };
    cluster.with_logs(operator.bootstrap_as(request).await.context("bootstrap"))?;
    cluster.leader().await?;
    Market::set_up(&cluster.officers()?, ACCOUNTS, 1_000, 1_000_000).await?;
    registry_chaos_tests::market::enter_calendar(&cluster.officers()?).await?;
    let restored_links = prepare_restored(of, work_dir).await?;

    let restored = Path::new(RESTORED).join(TARGET);
    write_target(of, cluster.plan(), "local", Some(&restored), None)?;
    let mut processes = cluster.processes();
    processes.push(("link-emulator".to_owned(), links.pid()));
    // Record the process ids before detaching, so that `demo stop` works even if a later step
    // fails.
    kept::record(work_dir, &processes)?;
    kept::record(&work_dir.join(RESTORED), &[("link-emulator".to_owned(), restored_links.pid())])?;
    let endpoints = cluster.plan().endpoints().join(",");
    cluster.detach();
    links.detach();
    restored_links.detach();
    let shown = work_dir.display();
    console
        .say(&format!("  clients: registryctl --endpoints {endpoints} --identity {shown}/pki/…"));
    console.say(&format!("  drills:  registryctl drill … --target {shown}/{TARGET}"));
    console.say(&format!("  stop:    demo stop --work-dir {shown}"));
    Ok(())
}

/// Prepares a second cluster, into which a drill can restore a backup. Writes its configurations
/// and TLS certificates and starts its link emulator, but starts no nodes.
async fn prepare_restored(of: &ClusterArgs, work_dir: &Path) -> anyhow::Result<Managed> {
    let folder = work_dir.join(RESTORED);
    let plan = ClusterPlan::variant(&repository_root(), &folder, of.layout.layout(), |_| {})?;
    let plan = plan.of_cluster(RESTORED_CLUSTER_ID)?;
    let mut certified = pki::Layout::dual_city();
    certified.nodes =
        plan.configs().map(|config| (config.node.id, config.node.name.clone())).collect();
    pki::init(&plan.pki_dir(), &certified).context("creating the TLS certificates")?;
    fs::create_dir_all(folder.join("logs"))?;
    let authority = Path::new("../pki/peer-ca.pem");
    write_target(of, &plan, RESTORED, None, Some(authority))?;
    start_links(&plan, of.rtt_ms).await
}

fn write_target(
    of: &ClusterArgs,
    plan: &ClusterPlan,
    name: &str,
    restored: Option<&Path>,
    source_authority: Option<&Path>,
) -> anyhow::Result<()> {
    let accounts: Vec<_> = (1..=ACCOUNTS).map(|id| (id, bank_of(id))).collect();
    let small_disks = prepare_small_disks(plan.work_dir()).map_err(|why| format!("{why:#}"));
    let target = DrillTarget {
        name,
        layout: of.layout.text(),
        rtt_ms: of.rtt_ms,
        accounts: &accounts,
        node: &find_binary("registry-node", "REGISTRY_NODE_BIN")?,
        links: &find_binary("link-emulator", "LINK_EMULATOR_BIN")?,
        registryctl: &find_binary("registryctl", "REGISTRYCTL_BIN")?,
        demo: &std::env::current_exe()?,
        restored,
        source_authority,
        small_disks: small_disks.as_ref().copied().map_err(String::as_str),
    };
    let path = plan.work_dir().join(TARGET);
    fs::write(&path, target.text(plan)).with_context(|| format!("writing {}", path.display()))
}
