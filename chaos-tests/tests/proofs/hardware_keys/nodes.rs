//! A node's module that fails delays only log checkpoints, and recovers without a restart.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use anyhow::ensure;
use registry_chaos_tests::wait::eventually;

use super::{Module, PIN, WRONG_PIN};
use crate::{ANYBODY, BANK, DEADLINE, Scene};

const ALARM: &str = "KEY_MODULE_FAILS";
const FIRM: &str = "firm-1";

fn key_file(scene: &Scene, node: u64, name: &str) -> anyhow::Result<PathBuf> {
    let node = &scene.cluster.config(node)?.node.name;
    Ok(scene.cluster.plan().pki_dir().join("nodes").join(node).join(name))
}

/// Gives each of these nodes a module with a new log key and a new cosigning key.
async fn move_keys(scene: &Scene, nodes: &[u64]) -> anyhow::Result<BTreeMap<u64, Module>> {
    let mut modules = BTreeMap::new();
    for &node in nodes {
        let module = Module::new(scene, &node.to_string()).await?;
        for name in ["log.key", "cosigner.key"] {
            module.add_key(scene, name, &key_file(scene, node, name)?).await?;
        }
        modules.insert(node, module);
    }
    Ok(modules)
}

/// Waits until both keys of a node have an alarm that contains `cause`, or for `None`, until the
/// node has no such alarm.
async fn await_alarm(scene: &Scene, node: u64, cause: Option<&str>) -> anyhow::Result<()> {
    let what = format!("{ALARM} of node {node} to be {cause:?}");
    let found = eventually(&what, DEADLINE, || async {
        let statuses = scene.cluster.all_statuses().await?.into_iter();
        let alarms = statuses.filter(|it| it.node_id == node).flat_map(|it| it.alarm_list);
        let texts: Vec<_> = alarms.filter(|it| it.code == ALARM).map(|it| it.text).collect();
        let is_expected = match cause {
            Some(cause) => texts.iter().filter(|text| text.contains(cause)).count() == 2,
            None => texts.is_empty(),
        };
        ensure!(is_expected, "{texts:?}");
        Ok(Some(()))
    });
    scene.cluster.with_logs(found.await)
}

/// Requests a proof certificate as `user`, and waits until the certificate verifies.
async fn await_proof(scene: &Scene, user: &str) -> anyhow::Result<()> {
    let request =
        registry_client::proto::CertifyPledgeRequest { pledge_id: 1, ..Default::default() };
    let proofs = registry_client::proof::ProofClient::new(scene.cluster.connect_as(user)?);
    let certified = proofs.certify_pledge(request).await?;
    let policy = scene.read("policy.txt")?.parse()?;
    let found = eventually("a proof certificate that verifies", DEADLINE, || async {
        let text = proofs.prove(certified.clone()).await?.certificate;
        text.parse::<registry_client::proof::Certificate>()?.verify(&policy)?;
        Ok(Some(()))
    });
    scene.cluster.with_logs(found.await)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn keys_move_into_modules_and_hanging_modules_delay_only_proofs() -> anyhow::Result<()> {
    let mut scene = Scene::start("hardware-keys-hang").await?;
    scene.set_policy("first.txt").await?;
    let nodes = scene.cluster.node_ids();
    let modules = move_keys(&scene, &nodes).await?;
    scene.set_policy("policy.txt").await?;
    scene.handed_over(1).await?;
    await_proof(&scene, BANK).await?;

    modules.values().try_for_each(|module| module.set_fault("hang"))?;
    scene.deposits(20).await?;
    let leader = scene.cluster.leader().await?.node_id;
    let follower = nodes[usize::from(nodes[0] == leader)];
    await_alarm(&scene, follower, Some("hardware module")).await?;
    scene.cluster.stop(follower).await?;
    scene.cluster.restart(follower).await?;
    await_alarm(&scene, leader, Some("did not respond")).await?;
    scene.deposits(20).await?;
    // The firm's request records a new event. For a minute, the bank would get its earlier event
    // again, which was signed before the modules hung.
    scene.fails(FIRM, "pledge certificate --pledge 1 --out a.txt", (4, "did not respond")).await?;

    modules.values().try_for_each(|module| module.set_fault(""))?;
    for node in nodes {
        await_alarm(&scene, node, None).await?;
    }
    await_proof(&scene, FIRM).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn a_node_survives_an_absent_crashing_or_faulty_module() -> anyhow::Result<()> {
    let mut scene = Scene::start("hardware-keys-absent").await?;
    let modules = move_keys(&scene, &[12]).await?;
    let module = &modules[&12];
    scene.set_policy("policy.txt").await?;

    scene.cluster.stop(12).await?;
    fs::rename(module.path("module.so"), module.path("absent.so"))?;
    scene.cluster.restart(12).await?;
    await_alarm(&scene, 12, Some("cannot be loaded")).await?;
    let metric = format!("alarm{{code=\"{ALARM}\"}}");
    assert_eq!(scene.cluster.metrics(12).await?.get(&metric), Some(&1.0));
    let status = scene.run("operator-1", "cluster status").await?.said;
    assert!(status.contains("cannot be loaded"), "{status}");

    fs::rename(module.path("tokens"), module.path("unplugged"))?;
    fs::create_dir(module.path("tokens"))?;
    fs::rename(module.path("absent.so"), module.path("module.so"))?;
    await_alarm(&scene, 12, Some("no token matches")).await?;
    fs::rename(module.path("unplugged"), module.path("tokens"))?;
    for (fault, cause) in [("crash", "ended unexpectedly"), ("corrupt", "does not match")] {
        module.set_fault(fault)?;
        await_alarm(&scene, 12, Some(cause)).await?;
    }
    module.set_fault("")?;
    await_alarm(&scene, 12, None).await?;
    assert_eq!(scene.cluster.metrics(12).await?.get(&metric), Some(&0.0));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn modules_that_are_slower_than_a_round_still_sign() -> anyhow::Result<()> {
    let scene = Scene::start("hardware-keys-slow").await?;
    let modules = move_keys(&scene, &[11, 12, 13]).await?;
    scene.set_policy("policy.txt").await?;
    modules.values().try_for_each(|module| module.set_fault("slow"))?;
    await_alarm(&scene, 12, Some("more than a second")).await?;
    await_proof(&scene, BANK).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn a_wrong_pin_is_tried_once_even_across_a_restart() -> anyhow::Result<()> {
    let mut scene = Scene::start("hardware-keys-pin").await?;
    let modules = move_keys(&scene, &[12]).await?;
    let module = &modules[&12];
    scene.cluster.kill(12)?;
    module.set_pin(WRONG_PIN)?;
    let before = module.logins()?;
    scene.cluster.restart(12).await?;
    await_alarm(&scene, 12, Some("rejected the PIN")).await?;
    scene.cluster.stop(12).await?;
    scene.cluster.restart(12).await?;
    await_alarm(&scene, 12, Some("earlier wrong PIN")).await?;
    assert_eq!(module.logins()?, before + 1);

    module.set_pin(PIN)?;
    fs::copy(key_file(&scene, 12, "log.key")?, scene.path("log.key"))?;
    scene.ok(ANYBODY, "signing check-key log.key").await?;
    await_alarm(&scene, 12, None).await?;
    let log = scene.cluster.log(12)?;
    assert!(log.contains("rejected the PIN") && !log.contains(PIN) && !log.contains(WRONG_PIN));
    Ok(())
}
