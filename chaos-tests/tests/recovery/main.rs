//! A city is lost for good: the other goes on with everything that was
//! acknowledged, by one command under maker-checker, and nobody else can. Copies, backups and
//! what is restored from them.

mod altered_copy;
mod audit_copy;
mod backup;
mod damaged;
mod data_dirs;
mod fibre_cut;
mod interrupted;
mod more_lost;
mod notices;
mod offsite;
mod put_back;
mod rebuild;
mod released;
mod replaced;
mod restore;
mod sick_survivor;
mod split;
mod superseded;
mod uncertain;

use std::time::{Duration, Instant};

use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection};
use registry_chaos_tests::market::{Market, enter_calendar};
use registry_chaos_tests::probe::ProbeSettings;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::RegistryClient;
use registry_client::proto::{Consistency, GetAccountRequest, GetStatusReply};
use registry_cluster::probe::Probe;
use serde_json::Value;

const DEADLINE: Duration = Duration::from_secs(60);
const RTT: Duration = Duration::from_millis(12);
/// From the operator's command to the first write that is answered again.
const RTO: Duration = Duration::from_secs(30);

async fn start(name: &str, spares: &[(u64, &str, &str)]) -> anyhow::Result<Cluster> {
    start_with(name, spares, |_| {}).await
}

async fn start_with(
    name: &str,
    spares: &[(u64, &str, &str)],
    adjust: impl Fn(&mut RaftSection),
) -> anyhow::Result<Cluster> {
    let plan = scratch::plan(name, Layout::DualCity, adjust)?.with_spares(spares)?;
    let cluster = Cluster::start(plan, RTT).await?;
    let formed = ["cluster", "bootstrap", "--recovery-city", "wuhan"];
    cluster.registryctl("operator-1", formed).await?;
    cluster.leader().await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    enter_calendar(&cluster.officers()?).await?;
    Ok(cluster)
}

fn probe(cluster: &Cluster, city: &str) -> anyhow::Result<Probe> {
    let settings = ProbeSettings {
        nodes: cluster.nodes_in(city),
        account_id: 1,
        call_timeout: Duration::from_secs(60),
    };
    cluster.probe(&format!("probe-{city}"), &settings)
}

/// Runs `failover recover` as the first operator, with the second operator as the checker.
async fn recover(cluster: &Cluster, lost: &str, more: &[&str]) -> anyhow::Result<String> {
    let checker = cluster.plan().pki_dir().join("operator-2").display().to_string();
    let arguments =
        ["failover", "recover", "--lost", lost, "--checker-identity", &checker, "--output", "json"];
    cluster.registryctl("operator-1", [&arguments[..], more].concat()).await
}

/// Runs [`recover`], which must succeed, and returns its report.
async fn recovery_report(cluster: &Cluster, lost: &str, more: &[&str]) -> anyhow::Result<Value> {
    let output = recover(cluster, lost, more).await;
    Ok(serde_json::from_str(&cluster.with_logs(output)?)?)
}

/// Waits until a node has learned that recovery epoch 1 began without it.
async fn await_superseded(cluster: &Cluster, id: u64) -> anyhow::Result<GetStatusReply> {
    let what = format!("node {id} to learn of the recovery");
    cluster.status_when(id, &what, |status| status.superseded_by_epoch == 1).await
}

/// Kills all nodes of a city, and returns their ids.
fn lose(cluster: &mut Cluster, city: &str) -> anyhow::Result<Vec<u64>> {
    let nodes = cluster.nodes_in(city);
    cluster.kill_each(&nodes)?;
    Ok(nodes)
}

/// By a node that epoch 1 has left behind.
async fn even_a_stale_read_is_refused(cluster: &Cluster, id: u64) -> anyhow::Result<()> {
    let near = RegistryClient::new(cluster.connect_to("registry-officer-1", &[id])?);
    let stale = GetAccountRequest { account_id: 1, consistency: Consistency::StaleOk.into() };
    let refused = near.with_timeout(Duration::from_secs(2)).reads().get_account(stale).await;
    let refused = refused.expect_err("what it knows may be wrong").to_string();
    assert!(refused.contains("continued in recovery epoch 1 without this node"), "{refused}");
    Ok(())
}

/// Verifies the file with one text after the other replaced, and leaves it as it was.
async fn each_change_is_refused(
    cluster: &Cluster,
    verify: [&str; 7],
    file: &str,
    changes: &[(&str, &str)],
    reason: &str,
) -> anyhow::Result<()> {
    let before = std::fs::read_to_string(file)?;
    for (was, now) in changes {
        let changed = before.replace(was, now);
        assert_ne!(changed, before, "{was} is not there");
        std::fs::write(file, changed)?;
        let refused = cluster.registryctl("operator-1", verify).await.expect_err("it was changed");
        assert!(refused.to_string().contains(reason), "{was}: {refused}");
    }
    Ok(std::fs::write(file, before)?)
}

/// Anybody can check it; a file that says something else than was signed is refused.
async fn the_report_is_what_the_survivors_signed(
    cluster: &Cluster,
    report: &str,
) -> anyhow::Result<()> {
    let ca = cluster.peer_ca();
    let verify = ["failover", "verify-report", report, "--peer-ca", &ca, "--output", "json"];
    let told = cluster.registryctl("operator-1", verify).await?;
    let told: Value = serde_json::from_str(&told)?;
    assert_eq!(told["signed_by_nodes"], "21, 22, 23", "{told}");
    assert_eq!(told["approved_by"], "operator/1, operator/2", "{told}");
    let content: Value = serde_json::from_str(&std::fs::read_to_string(report)?)?;
    let one = content["signed"][0].as_str().unwrap_or_default().to_owned();
    let flipped = match one.ends_with('0') {
        true => format!("{}1", &one[..one.len() - 1]),
        false => format!("{}0", &one[..one.len() - 1]),
    };
    let changes = [
        ("\"lost_city\": \"shanghai\"", "\"lost_city\": \"wuhan\""),
        ("\"recovery_epoch\": 1", "\"recovery_epoch\": 2"),
        (&*one, &*flipped),
    ];
    each_change_is_refused(cluster, verify, report, &changes, "REPORT_BROKEN").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_city_is_given_up_and_new_nodes_bring_it_back() -> anyhow::Result<()> {
    let spares = [(14, "sh-4", "shanghai"), (15, "sh-5", "shanghai"), (16, "sh-6", "shanghai")];
    let mut cluster = start("city-lost", &spares).await?;
    let working = probe(&cluster, "wuhan")?;
    cluster.leader_when("some writes", |leader| leader.last_log_index > 60).await?;
    let lost = lose(&mut cluster, "shanghai")?;

    let mixed_up = recover(&cluster, "wuhan", &["--dry-run"]).await.expect_err("it has survived");
    assert!(mixed_up.to_string().contains("does not respond, which is shanghai"), "{mixed_up}");
    let planned = recover(&cluster, "shanghai", &["--dry-run"]).await?;
    assert!(planned.contains("nothing was changed"), "{planned}");
    let began = Instant::now();
    let report = cluster.path_argument("recovery.json");
    let told = recovery_report(&cluster, "shanghai", &["--report", &report]).await?;
    let took = began.elapsed();
    assert!(took < RTO, "{took:?}");
    assert_eq!(told["rpo_entries"], 0, "{told}");
    assert_eq!(told["states_agree"], true, "{told}");
    cluster.leader_when("the new epoch", |it| it.recovery_epoch == 1 && it.city == "wuhan").await?;
    let log = working.stop().await.expect("the probe's task ends");
    assert!(log.failures().is_empty(), "{:?}", log.failures());
    cluster.has_everything_of(&log).await?;
    let written: Value = serde_json::from_str(&std::fs::read_to_string(&report)?)?;
    assert_eq!(written["recovery_epoch"], 1);
    assert_eq!(written["survivors"].as_array().map(Vec::len), Some(3));

    the_report_is_what_the_survivors_signed(&cluster, &report).await?;
    // As after a command that died before it had written one.
    let again = cluster.path_argument("again.json");
    cluster.registryctl("operator-1", ["failover", "report", "--out", &again]).await?;
    the_report_is_what_the_survivors_signed(&cluster, &again).await?;

    // A second time there is nothing to give up.
    let again = recover(&cluster, "shanghai", &[]).await.expect_err("done already").to_string();
    assert!(again.contains("shanghai is already out of the quorum"), "{again}");

    // The lost nodes turn up again: they notice, serve nobody and are wiped on demand.
    cluster.restart_each(&lost).await?;
    let old = lost[0];
    let endpoint = cluster.endpoint(old)?;
    let status = await_superseded(&cluster, old).await?;
    assert!(
        status.alarms.iter().any(|alarm| alarm.contains("wipe this node")),
        "{:?}",
        status.alarms
    );
    even_a_stale_read_is_refused(&cluster, old).await?;
    let name = cluster.config(old)?.node.name.clone();
    let wipe = async |node: &str, endpoint: &str| {
        let typed = ["failover", "wipe", "--node", node, "--endpoints", endpoint];
        cluster.registryctl_alone("operator-1", typed).await
    };
    let survivor = cluster.endpoint(21)?;
    let refused = wipe("wh-1", &survivor).await.expect_err("it takes part").to_string();
    assert!(refused.contains("NOT_WIPED"), "{refused}");
    let refused = wipe("sh-9", &endpoint).await.expect_err("another name").to_string();
    assert!(refused.contains("nothing was removed"), "{refused}");
    wipe(&name, &endpoint).await?;
    cluster.ended(old, DEADLINE).await?;
    let data = cluster.data_dir(old)?;
    assert_eq!(std::fs::read_dir(&data)?.count(), 0, "its data is gone");
    cluster.restart(old).await?;
    let again = ["failover", "wipe", "--node", &name, "--endpoints", &endpoint];
    assert!(cluster.registryctl_alone("operator-1", again).await?.contains("already wiped"));
    cluster.kill(old)?;

    // New nodes take the places of the lost ones, and the city is back.
    for (id, _, _) in spares {
        cluster.restart(id).await?;
        let city = cluster.config(id)?.node.city.clone();
        cluster.admit(id, &city).await?;
    }
    let back = ["failover", "return", "--city", "shanghai", "--document", "rebuilt"];
    cluster.by_two_operators(&back).await?;
    let whole = eventually("both cities", DEADLINE, || async {
        let topology = cluster.leader().await?.topology.unwrap_or_default();
        Ok(topology.one_city.is_none().then_some(topology))
    });
    let whole = cluster.with_logs(whole.await)?;
    let sets: Vec<Vec<u64>> = whole.in_force.into_iter().map(|set| set.node_ids).collect();
    assert_eq!(sets, [[14, 15, 16], [21, 22, 23]]);
    cluster.registryctl("auditor-1", ["audit"]).await?;
    Ok(())
}

/// Anybody can check it without a node; a file that says something else is refused.
async fn an_override_is_sealed_in_both_cities(cluster: &Cluster, file: &str) -> anyhow::Result<()> {
    let ca = cluster.peer_ca();
    let verify = ["failover", "verify-override", file, "--peer-ca", &ca, "--output", "json"];
    let refused = cluster.registryctl("operator-1", verify).await.expect_err("not sealed yet");
    assert!(refused.to_string().contains("OVERRIDE_BROKEN"), "{refused}");
    cluster.registryctl("operator-1", ["failover", "seal", file]).await?;
    let told = cluster.registryctl("operator-1", verify).await?;
    let told: Value = serde_json::from_str(&told)?;
    assert_eq!(told["signed_in"], "shanghai, wuhan", "{told}");
    assert_eq!(told["signed_by_nodes"], "11, 12, 13, 21, 22, 23", "{told}");
    let content: Value = serde_json::from_str(&std::fs::read_to_string(file)?)?;
    let secret = content["secret"].as_str().unwrap_or_default().to_owned();
    let zeros = "0".repeat(64);
    let changes = [
        ("\"city\": \"shanghai\"", "\"city\": \"wuhan\""),
        ("\"recovery_epoch\": 0", "\"recovery_epoch\": 1"),
        (&*secret, &*zeros),
    ];
    each_change_is_refused(cluster, verify, file, &changes, "OVERRIDE_BROKEN").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_city_that_lives_or_a_city_without_the_right_is_refused() -> anyhow::Result<()> {
    let mut cluster = start("city-not-lost", &[]).await?;
    let refused = recover(&cluster, "beijing", &[]).await.expect_err("no such city").to_string();
    assert!(refused.contains("not a witness site; the cluster has shanghai, wuhan"), "{refused}");
    let refused = recover(&cluster, "shanghai", &[]).await.expect_err("it lives").to_string();
    assert!(
        refused
            .contains("shanghai is not lost, because these nodes still respond: sh-1, sh-2, sh-3"),
        "{refused}"
    );

    // Wuhan is lost, and had the right: Shanghai needs the override made beforehand.
    let sealed = cluster.path_argument("sealed.json");
    cluster.issue_override("shanghai", "vault 3", &sealed).await?;
    let unsealed = cluster.path_argument("unsealed.json");
    std::fs::copy(&sealed, &unsealed)?;
    an_override_is_sealed_in_both_cities(&cluster, &sealed).await?;
    let killed = cluster.nodes_in("wuhan");
    cluster.kill_each(&killed[..2])?;
    // One of the city still answers, if only to the survivors.
    let refused = recover(&cluster, "wuhan", &[]).await.expect_err("wh-3 lives").to_string();
    assert!(
        refused.contains("wuhan is not lost, because these nodes still respond: wh-3"),
        "{refused}"
    );
    cluster.kill(killed[2])?;
    let refused = recover(&cluster, "wuhan", &[]).await.expect_err("no right").to_string();
    assert!(
        refused.contains("shanghai does not have the right to recover alone, because wuhan holds"),
        "{refused}"
    );
    // One person is not enough.
    let alone = ["failover", "recover", "--lost", "wuhan", "--override", &sealed];
    let checker = cluster.plan().pki_dir().join("operator-1").display().to_string();
    let alone = [&alone[..], &["--checker-identity", &checker]].concat();
    let refused = cluster.registryctl("operator-1", alone).await.expect_err("one person");
    assert!(refused.to_string().contains("two different people"), "{refused}");
    let forged = cluster.path_argument("forged.json");
    let secret = "0".repeat(64);
    std::fs::write(&forged, format!("{{\"secret\": \"{secret}\"}}"))?;
    for (file, why) in [(&forged, "was not issued to shanghai"), (&unsealed, "is not sealed")] {
        // A dry run refuses what the real operation refuses.
        for more in [&["--override", file][..], &["--override", file, "--dry-run"]] {
            let refused = recover(&cluster, "wuhan", more).await.expect_err(why).to_string();
            assert!(refused.contains(&format!("the override {why}")), "{refused}");
        }
    }
    for status in cluster.all_statuses().await? {
        assert_eq!(status.recovery_epoch, 0, "a refusal changed something");
    }
    let told = recover(&cluster, "wuhan", &["--override", &sealed]).await?;
    assert!(told.contains("there would be two ledgers"), "the risk is said plainly: {told}");
    // The override was for the epoch that is over.
    let again = recover(&cluster, "wuhan", &["--override", &sealed]).await;
    assert!(again.expect_err("used").to_string().contains("already out of the quorum"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn one_survivor_goes_on_only_when_the_possible_loss_is_accepted() -> anyhow::Result<()> {
    let mut cluster = start("one-survivor", &[]).await?;
    lose(&mut cluster, "shanghai")?;
    cluster.kill_each(&[22, 23])?;
    let refused = recover(&cluster, "shanghai", &[]).await.expect_err("one of three").to_string();
    assert!(refused.contains("1 of 3 voters survived, but 2 are needed"), "{refused}");
    let told = recover(&cluster, "shanghai", &["--accept-loss"]).await?;
    assert!(told.contains("wh-2, wh-3 together can continue to acknowledge"), "{told}");
    assert!(told.contains("may exist only on wh-2, wh-3"), "{told}");
    let told: Value = serde_json::from_str(&told)?;
    assert_eq!(told["rpo_entries"], "unknown", "{told}");
    // Those that took no part are of the epoch before, and are not listened to.
    cluster.restart(22).await?;
    await_superseded(&cluster, 22).await?;
    // Nobody else is to be heard by the only voter, however long it was alone.
    let prefer = ["failover", "prefer", "--city", "wuhan"];
    cluster.registryctl("operator-1", prefer).await?;
    Ok(())
}
