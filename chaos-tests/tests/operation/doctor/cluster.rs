//! `registryctl doctor` on running nodes.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};
use registry_chaos_tests::cluster::{
    Cluster, DrillTarget, Layout, NodeConfig, RaftSection, registryctl_command,
};
use registry_chaos_tests::link::{Command, Nodes};
use registry_chaos_tests::market::{Market, bank_of, enter_calendar};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_pki as pki;
use registry_pki::AuthorityOf;
use serde_json::Value;

use super::Report;
use crate::{DEADLINE, RTT};

/// A limit that no disk exceeds, so that a busy machine causes no finding.
const ANY_FSYNC: [&str; 2] = ["--max-fsync", "600s"];
/// The findings about a cluster whose backups have had no restore test.
const WITHOUT_RESTORE_TEST: [&str; 2] = ["NO_VERIFIED_BACKUP", "BACKUP_NOT_CHECKED"];

/// Keeps the delays of a busy machine from causing an election or a finding about a slow link.
fn tolerate_delays(raft: &mut RaftSection) {
    raft.keep_leader();
    raft.heartbeat_interval_ms = Some(800);
}

/// Returns `registryctl`, running as `user` in the cluster's folder.
fn registryctl(cluster: &Cluster, user: &str) -> Result<tokio::process::Command> {
    let mut command = registryctl_command()?;
    command
        .current_dir(cluster.plan().work_dir())
        .env("REGISTRY_IDENTITY", format!("pki/{user}"))
        .env("REGISTRY_CLUSTER_ID", &cluster.config(11)?.cluster_id)
        .env("REGISTRY_ENDPOINTS", cluster.plan().endpoints().join(","));
    Ok(command)
}

async fn doctor_as(cluster: &Cluster, user: &str, arguments: &[&str]) -> Result<Report> {
    let mut command = registryctl(cluster, user)?;
    Report::of(&command.args(["doctor", "--output", "json"]).args(arguments).output().await?)
}

/// Repeats `doctor` until its report satisfies `check`.
async fn doctor_until(
    cluster: &Cluster,
    arguments: &[&str],
    check: impl Fn(&Report) -> Result<()>,
) -> Result<Report> {
    let arguments = [arguments, &ANY_FSYNC].concat();
    eventually("the expected findings", DEADLINE, || async {
        let report = doctor_as(cluster, "operator-1", &arguments).await?;
        check(&report).map(|()| Some(report))
    })
    .await
}

/// Returns the answers for the loss of Shanghai and of Wuhan.
fn could_lose(report: &Report) -> [&Value; 2] {
    [0, 1].map(|city| &report.json["city_loss"][city]["could_continue"])
}

/// Restarts a node with a changed configuration and these arguments.
async fn restart_with(
    cluster: &mut Cluster,
    id: u64,
    arguments: &[&str],
    change: impl FnOnce(&mut NodeConfig),
) -> Result<()> {
    cluster.stop(id).await?;
    let mut config = cluster.config(id)?.clone();
    change(&mut config);
    let file = cluster.plan().work_dir().join(format!("{}.toml", config.node.name));
    fs::write(file, config.to_toml())?;
    cluster.launch_with(id, arguments)
}

/// Issues an override to Wuhan, which is not the recovery city. The file is not sealed yet.
async fn issue_override(cluster: &Cluster, file: &str) -> Result<()> {
    cluster.issue_override("wuhan", file, &cluster.path_argument(file)).await
}

async fn succeeds(cluster: &Cluster, arguments: &[&str]) -> Result<()> {
    eventually("the command to succeed", DEADLINE, || async {
        let output = registryctl(cluster, "operator-1")?.args(arguments).output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(Some(()))
    })
    .await
}

/// Runs a switchover drill on the cluster. Returns whether it met its time limits.
async fn drill(cluster: &Cluster) -> Result<bool> {
    // A switchover starts no program and cuts no link.
    let unused = Path::new("true");
    let target = DrillTarget {
        demo: unused,
        name: "doctor",
        layout: "dual-city",
        rtt_ms: 12,
        accounts: &[1, 2, 3].map(|account_id| (account_id, bank_of(account_id))),
        node: unused,
        links: unused,
        registryctl: unused,
        restored: None,
        source_authority: None,
        small_disks: Err("not needed"),
    };
    fs::write(cluster.plan().work_dir().join("target.toml"), target.text(cluster.plan()))?;
    let arguments =
        "drill switchover --runs 1 --target target.toml --confirm doctor --reports drills";
    let output = registryctl(cluster, "operator-1")?.args(arguments.split(' ')).output().await?;
    let has_report = cluster.plan().work_dir().join("drills/chain.jsonl").exists();
    ensure!(has_report, "{}", String::from_utf8_lossy(&output.stderr));
    Ok(output.status.success())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_healthy_once_it_has_an_override_a_backup_and_a_drill() -> Result<()> {
    let plan = scratch::plan("doctor-healthy", Layout::DualCity, tolerate_delays)?;
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    Market::set_up(&cluster.officers()?, 3, 100, 0).await?;
    enter_calendar(&cluster.officers()?).await?;
    let report = doctor_until(&cluster, &["--reports", "drills"], |report| {
        let codes = report.codes_except(&WITHOUT_RESTORE_TEST);
        ensure!(codes == ["NO_OVERRIDE", "BACKUP_OLD", "NO_ARCHIVE", "DRILL_OLD"], "{codes:?}");
        Ok(())
    });
    let report = report.await?;
    assert_eq!(report.exit_code, Some(1));
    assert_eq!(could_lose(&report), ["no", "yes"]);

    issue_override(&cluster, "old.json").await?;
    doctor_until(&cluster, &[], |it| it.names("OVERRIDE_NOT_CHECKED", "", "wuhan")).await?;
    let unsealed = |it: &Report| it.names("OVERRIDE_INVALID", "", "no node has signed");
    doctor_until(&cluster, &["--override", "old.json"], unsealed).await?;
    succeeds(&cluster, &["failover", "seal", "old.json"]).await?;
    issue_override(&cluster, "new.json").await?;
    succeeds(&cluster, &["failover", "seal", "new.json"]).await?;
    let replaced = |it: &Report| it.names("OVERRIDE_INVALID", "", "replaced");
    doctor_until(&cluster, &["--override", "old.json"], replaced).await?;

    let has_passed = drill(&cluster).await?;
    succeeds(&cluster, &["backup", "create", "--out", "backup"]).await?;
    let follow = ["backup", "follow", "--out", "archive", "--from-backup", "backup", "--once"];
    succeeds(&cluster, &follow).await?;
    let everything = ["--override", "new.json", "--reports", "drills"];
    let report = doctor_until(&cluster, &everything, |report| {
        let codes = report.codes_except(&WITHOUT_RESTORE_TEST);
        // On a busy machine the drill may miss its time limits.
        ensure!(codes == if has_passed { vec![] } else { vec!["DRILL_FAILED"] }, "{codes:?}");
        Ok(())
    });
    let report = report.await?;
    assert_eq!(report.exit_code, Some(0));
    assert_eq!(could_lose(&report), ["yes", "yes"]);
    assert_eq!(report.json["last_drill"], "switchover");
    assert!(report.json["last_backup_at_ms"].is_i64(), "{:#}", report.json);
    let between_cities = &report.json["links"][2];
    assert_eq!([&between_cities["from_node"], &between_cities["to_node"]], ["sh-1", "wh-1"]);
    for key in ["round_trip_ms", "reverse_round_trip_ms"] {
        assert!(between_cities[key].as_f64() >= Some(12.0), "{between_cities}");
    }

    let report = doctor_as(&cluster, "auditor-1", &everything).await?;
    report.names("NODE_NOT_CHECKED", "sh-1 sh-2 sh-3 wh-1 wh-2 wh-3", "not an operator")?;
    assert_eq!(could_lose(&report), ["not_checked", "not_checked"]);

    let report = doctor_as(&cluster, "operator-1", &["--max-fsync", "0ms"]).await?;
    ensure!(report.codes_except(&[]).contains(&"FSYNC_SLOW"), "{:#}", report.json);
    fs::write(cluster.plan().work_dir().join("drills/chain.jsonl"), "damaged")?;
    cluster.kill(22)?;
    cluster.kill(23)?;
    let report = doctor_until(&cluster, &everything, |report| {
        report.names("DRILL_REPORTS_BROKEN", "", "chain")?;
        report.names("NODE_UNREACHABLE", "wh-3", "")?;
        report.names("NOT_SERVING", "", "wuhan")?;
        report.names("CITY_LOSS_UNSAFE", "", "if shanghai were lost")
    });
    assert_eq!(could_lose(&report.await?), ["no", "yes"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_names_each_misconfiguration_of_a_serving_cluster() -> Result<()> {
    let plan = scratch::plan("doctor-planted", Layout::DualCity, RaftSection::keep_leader)?;
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let (work_dir, pki) = (cluster.plan().work_dir().to_owned(), cluster.plan().pki_dir());
    let read = |file: &str| fs::read_to_string(pki.join(file));
    fs::write(work_dir.join("both.pem"), read("client-ca.pem")? + &read("peer-ca.pem")?)?;
    let of_sh_3 = cluster.config(13)?.node.peer_listen;

    restart_with(&mut cluster, 12, &["--clock-offset-ms", "3000"], |config| {
        config.limits.request_timeout_ms = Some(7_000);
        config.tls.client_ca = "both.pem".to_owned();
        config.members[4].client_address.set_port(1);
    })
    .await?;
    cluster.answering(12, DEADLINE).await?;
    // wh-2 has the address of sh-3 in its entry for sh-1.
    restart_with(&mut cluster, 22, &[], |config| config.members[0].peer_address = of_sh_3).await?;
    fs::remove_file(pki.join("nodes/sh-3/log.key"))?;
    fs::copy(pki.join("nodes/wh-1/peer.key"), pki.join("nodes/wh-3/peer.key"))?;
    let (sh_3, wh_1) = (Nodes::Ids(vec![13]), Nodes::Ids(vec![21]));
    cluster.links()?.apply_all(&Command::rtt(sh_3, wh_1, Duration::from_millis(120)));

    let report = doctor_until(&cluster, &[], |report| {
        report.names("CLOCK_OFFSET", "sh-2", "ahead")?;
        report.names("SETTING_DIFFERS", "sh-2", "limits.request_timeout_ms")?;
        report.names("SAME_CA", "sh-2", "both.pem")?;
        report.names("CA_DIFFERS", "sh-2", "tls.client_ca")?;
        report.names("MEMBERS_DIFFER", "sh-2", "members[id=22]")?;
        report.names("LINK_REJECTED", "wh-2", "cannot call sh-1")?;
        report.names("LOG_KEY_DIFFERS", "sh-3", "log.key")?;
        report.names("CERTIFICATE_UNUSABLE", "wh-3", "does not match the key")?;
        report.names("CERTIFICATE_NOT_TAKEN", "wh-3", "peer port")?;
        report.names("CITY_LOSS_UNSAFE", "", "wh-3 could not fail over")?;
        report.names("LINK_SLOW", "sh-3", "to wh-1")?;
        report.names("LINK_SLOW", "wh-1", "to sh-3")
    });
    assert_eq!(report.await?.exit_code, Some(1));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_names_what_would_make_the_bootstrap_fail() -> Result<()> {
    let plan = scratch::plan("doctor-unformed", Layout::DualCity, tolerate_delays)?;
    let mut cluster = Cluster::start(plan, RTT).await?;
    let report = doctor_until(&cluster, &[], |report| {
        ensure!(report.codes_except(&[]) == ["NOT_BOOTSTRAPPED"], "{:#}", report.json["findings"]);
        Ok(())
    });
    assert_eq!(report.await?.exit_code, Some(0));

    // The socket stays bound without listening, so it refuses connections like a firewall.
    let closed = tokio::net::TcpSocket::new_v4()?;
    closed.bind(([127, 0, 0, 1], 0).into())?;
    let closed_port = closed.local_addr()?;
    restart_with(&mut cluster, 11, &[], |it| it.members[3].peer_address = closed_port).await?;
    restart_with(&mut cluster, 23, &[], |it| it.cluster_id = "mistyped".to_owned()).await?;
    restart_with(&mut cluster, 12, &[], |it| drop(it.members.pop())).await?;
    // Only sh-3 gets a certificate from a new peer CA, which the other nodes do not trust.
    let other = cluster.plan().work_dir().join("other-pki");
    scratch::copy(&cluster.plan().pki_dir(), &other)?;
    pki::replace_authority(&other, AuthorityOf::Peer)?;
    pki::renew_node(&other, "sh-3", pki::Renewal::default())?;
    restart_with(&mut cluster, 13, &[], |config| {
        config.tls.peer_ca = "other-pki/peer-ca.pem".to_owned();
        config.tls.peer_cert = "other-pki/nodes/sh-3/peer.pem".to_owned();
    })
    .await?;

    let report = doctor_until(&cluster, &[], |report| {
        report.names("LINK_DOWN", "sh-1", "cannot call wh-1")?;
        report.names("CLUSTER_DIFFERS", "wh-3", "mistyped")?;
        report.names("MEMBERS_DIFFER", "sh-2", "members[id=23]")?;
        report.names("CA_DIFFERS", "sh-3", "tls.peer_ca")?;
        report.names("LINK_REJECTED", "sh-3", "cannot call sh-1")
    });
    let report = report.await?;
    let one_way = &report.json["links"][2];
    assert_eq!([&one_way["link_state"], &one_way["reverse_link_state"]], ["down", "up"]);
    Ok(())
}
