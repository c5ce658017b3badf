//! `registry-node check`, before the first start and with a running node.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, find_binary};
use registry_chaos_tests::scratch;
use registry_pki as pki;
use registry_pki::Renewal;

use super::Report;
use crate::RTT;

/// A limit that no disk exceeds, so that a busy machine causes no finding.
const ANY_FSYNC: [&str; 2] = ["--max-fsync-ms", "600000"];
/// The finding that depends on the user who runs the tests.
const OF_THIS_USER: [&str; 1] = ["RUN_AS_ROOT"];

/// The files of the node sh-1, which has never started.
struct Host(ClusterPlan);

impl Host {
    fn new(name: &str) -> Result<Self> {
        let plan = scratch::plan(name, Layout::SingleCity, |_| {})?;
        pki::init(&plan.pki_dir(), &pki::Layout::dual_city())?;
        Ok(Self(plan))
    }

    /// Runs a shell command in the node's working directory, and then the check.
    fn check_after(&self, command: &str) -> Result<Report> {
        check(self.0.work_dir(), command, &ANY_FSYNC)
    }
}

fn check(work_dir: &Path, shell_command: &str, arguments: &[&str]) -> Result<Report> {
    let output = Command::new("sh")
        .args(["-ec", &format!("{shell_command}; exec \"$@\""), "sh"])
        .arg(find_binary("registry-node", "REGISTRY_NODE_BIN")?)
        .args(["check", "--config", "sh-1.toml", "--output", "json"])
        .args(arguments)
        .current_dir(work_dir)
        .output()?;
    Report::of(&output)
}

/// Returns the modification time and size of a path and of everything below it.
fn listing(path: &Path) -> Result<BTreeMap<PathBuf, (SystemTime, u64)>> {
    let found = fs::metadata(path)?;
    let mut all = BTreeMap::from([(path.to_owned(), (found.modified()?, found.len()))]);
    if found.is_dir() {
        for entry in fs::read_dir(path)? {
            all.extend(listing(&entry?.path())?);
        }
    }
    Ok(all)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_healthy_host_passes_and_stays_unchanged_before_and_after_the_first_start() -> Result<()>
{
    let host = Host::new("check-before")?;
    let before = listing(host.0.work_dir())?;
    let report = host.check_after(":")?;
    assert!(report.codes_except(&OF_THIS_USER).is_empty(), "{:#}", report.json);
    assert_eq!((report.exit_code, &report.json["running"]), (Some(0), &false.into()));
    assert!(report.json["fsync_us"].is_u64(), "{:#}", report.json);
    assert_eq!(listing(host.0.work_dir())?, before);

    let plan = scratch::plan("check-running", Layout::SingleNode, |_| {})?;
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let report = check(cluster.plan().work_dir(), ":", &ANY_FSYNC)?;
    assert!(report.codes_except(&OF_THIS_USER).is_empty(), "{:#}", report.json);
    assert_eq!((report.exit_code, &report.json["running"]), (Some(0), &true.into()));
    assert!(cluster.exited(11)?.is_none(), "the check disturbed the node");

    cluster.stop(11).await?;
    let before = listing(&cluster.data_dir(11)?)?;
    assert_eq!(check(cluster.plan().work_dir(), ":", &ANY_FSYNC)?.exit_code, Some(0));
    assert_eq!(listing(&cluster.data_dir(11)?)?, before);
    Ok(())
}

#[test]
fn check_names_each_misconfiguration_and_nothing_else() -> Result<()> {
    const NODE: &str = "cd pki/nodes/sh-1";
    let in_node = |command: &str| format!("({NODE}; {command})");
    let cases = [
        ("echo 'colour = 1' >> sh-1.toml".to_owned(), "CONFIG_INVALID", "colour", 2),
        ("touch data".to_owned(), "DATA_FOLDER_UNUSABLE", "Not a directory", 1),
        ("mkdir -p data/sh-1; touch data/sh-1/storage.id".into(), "DATA_FOLDER_DAMAGED", "log", 1),
        ("mkdir -p data/sh-1/restoring".to_owned(), "RESTORE_UNFINISHED", "data/sh-1", 1),
        (
            "export REGISTRY__NODE__DATA_DIR=/dev/shm/registry-check".to_owned(),
            "DATA_FOLDER_IN_MEMORY",
            "/dev/shm",
            1,
        ),
        ("ulimit -n 1024".to_owned(), "OPEN_FILES_LOW", "1024", 0),
        (
            r"sed -i '0,/^peer_address/s/^peer_address.*/peer_address = '\''sh-1.example:7200'\''/' sh-1.toml"
                .to_owned(),
            "LISTENS_ON_LOOPBACK",
            "node.peer_listen",
            0,
        ),
        (in_node("rm peer.key"), "CERTIFICATE_UNUSABLE", "peer.key", 1),
        (in_node("cp ../sh-2/client.key ."), "CERTIFICATE_UNUSABLE", "does not match the key", 1),
        (in_node("cp ../sh-2/peer.* ."), "CERTIFICATE_UNUSABLE", "issued to node/12", 1),
        (
            in_node("cp peer.pem client.pem; cp peer.key client.key"),
            "CERTIFICATE_CHAIN",
            "client.pem",
            1,
        ),
        ("cat pki/client-ca.pem >> pki/peer-ca.pem".to_owned(), "SAME_CA", "peer-ca.pem", 1),
        (in_node("chmod 644 client.key"), "KEY_EXPOSED", "client.key has the mode 644", 0),
        (in_node("echo damaged > log.key"), "SIGNING_KEY_UNUSABLE", "log.key", 1),
    ];
    for (command, code, cause, exit_code) in cases {
        let report = Host::new("check-planted")?.check_after(&command)?;
        report.names(code, "", cause).context(command.clone())?;
        // A path that is not a folder cannot be measured, and /dev/shm may be nearly full.
        let others = report.codes_except(&["RUN_AS_ROOT", "FSYNC_NOT_CHECKED", "DISK_LOW", code]);
        assert_eq!((others, report.exit_code), (Vec::new(), Some(exit_code)), "{command}");
    }
    Ok(())
}

#[test]
fn check_names_certificates_that_callers_would_refuse() -> Result<()> {
    let host = Host::new("check-certificates")?;
    let folder = host.0.pki_dir();
    pki::renew_node(&folder, "sh-1", Renewal { days: 10, new_key: false })?;
    host.check_after(":")?.names("CERTIFICATE_ENDS", "", "client port")?;
    pki::renew_node(&folder, "sh-1", Renewal { days: -1, new_key: false })?;
    host.check_after(":")?.names("CERTIFICATE_DATES", "", "peer.pem")?;
    pki::renew_node(&folder, "sh-1", Renewal::default())?;
    let peer_files_on_both_ports = "export REGISTRY__TLS__CLIENT_CA=pki/peer-ca.pem \
        REGISTRY__TLS__CLIENT_CERT=pki/nodes/sh-1/peer.pem \
        REGISTRY__TLS__CLIENT_KEY=pki/nodes/sh-1/peer.key";
    let report = host.check_after(peer_files_on_both_ports)?;
    report.names("CERTIFICATE_NAME", "", "DNS name carbon-registry")?;
    pki::revoke_node(&folder, "sh-1")?;
    host.check_after(":")?.names("CERTIFICATE_REVOKED", "", "peer.pem")
}

#[test]
fn check_names_a_port_in_use_and_fails_for_a_warning_only_if_it_is_strict() -> Result<()> {
    let host = Host::new("check-limits")?;
    let report = check(host.0.work_dir(), ":", &["--max-fsync-ms", "0"])?;
    report.names("FSYNC_SLOW", "", "more than 0 ms")?;
    assert_eq!((report.exit_code, &report.json["result"]), (Some(0), &"warnings".into()));
    let report = check(host.0.work_dir(), ":", &["--max-fsync-ms", "0", "--strict"])?;
    assert_eq!(report.exit_code, Some(1));

    let other_program = TcpListener::bind("127.0.0.1:0")?;
    let command = format!("export REGISTRY__NODE__METRICS_LISTEN={}", other_program.local_addr()?);
    host.check_after(&command)?.names("PORT_UNAVAILABLE", "", "node.metrics_listen")?;

    // Installations give the node's group read access to its keys.
    let key = host.0.pki_dir().join("nodes/sh-1/peer.key");
    fs::set_permissions(key, Permissions::from_mode(0o640))?;
    assert!(host.check_after(":")?.codes_except(&OF_THIS_USER).is_empty());
    Ok(())
}
