//! When the keys of one policy do not vouch for the next.

use std::fs;
use std::time::Duration;

use registry_chaos_tests::proving::accept_policy;
use registry_chaos_tests::wait::eventually;
use registry_client::hex;
use sha2::{Digest as _, Sha256};

use super::{ANYBODY, BANK, DEADLINE, OFFICER, ORIGIN, Scene};

/// The alarms `CANNOT_COSIGN` of all nodes.
async fn unable(scene: &Scene) -> anyhow::Result<Vec<String>> {
    let alarms = scene.cluster.statuses(0).await?.into_iter().flat_map(|node| node.alarm_list);
    Ok(alarms.filter(|it| it.code == "CANNOT_COSIGN").map(|it| it.text).collect())
}

async fn become_unable(scene: &Scene, nodes: usize) -> anyhow::Result<Vec<String>> {
    let found = eventually("CANNOT_COSIGN to come or go", DEADLINE, || async {
        Ok(Some(unable(scene).await?).filter(|alarms| alarms.len() == nodes))
    });
    scene.cluster.with_logs(found.await)
}

/// Two officers stand in for a leader that writes in their names.
#[tokio::test(flavor = "multi_thread")]
async fn no_key_vouches_for_a_policy_that_its_operator_has_not_accepted() -> anyhow::Result<()> {
    let scene = Scene::start("proofs-accepted").await?;
    let accept = |policy: &str| accept_policy(&scene.cluster.plan().pki_dir(), policy);
    // The nodes have no list yet.
    scene.ok(OFFICER, &format!("journal policy draft --origin {ORIGIN} --out first.txt")).await?;
    scene.by_two("journal policy set first.txt").await?;
    become_unable(&scene, 6).await?;
    accept(&scene.read("first.txt")?)?;
    become_unable(&scene, 0).await?;
    let weak = scene.read("first.txt")?.replace("quorum registry", "quorum sh-1");
    fs::write(scene.path("weak.txt"), &weak)?;
    scene.by_two("journal policy set weak.txt").await?;
    let sha256 = hex(&Sha256::digest(&weak));
    let alarms = become_unable(&scene, 6).await?;
    assert!(alarms.iter().all(|text| text.contains(&sha256)), "{alarms:?}");

    let policy = scene.policies().await?[1].take();
    assert_eq!(policy["handed_over"], false);
    let early = format!("journal proof --event {} --out early.txt", policy["event"]);
    scene.fails(BANK, &early, (4, "does not list the policy")).await?;
    scene.fails(ANYBODY, "verify early.txt --policy first.txt", (7, "too few signatures")).await?;

    accept(&weak)?;
    let event = scene.handed_over(1).await?;
    become_unable(&scene, 0).await?;
    scene.ok(BANK, &format!("journal proof --event {event} --out proof.txt")).await?;
    let next = scene.ok(ANYBODY, "verify proof.txt --policy first.txt").await?;
    assert_eq!([&next["signatures_needed_before"], &next["signatures_needed"]], [4, 1]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_that_are_lost_raise_no_alarm_once_a_policy_names_others() -> anyhow::Result<()> {
    /// Longer than between two attempts at a handover.
    const WATCHED_FOR: Duration = Duration::from_secs(12);
    let scene = Scene::start("proofs-lost-keys").await?;
    scene.set_policy("first.txt").await?;
    for node in ["wh-1", "wh-2"] {
        let key = scene.cluster.plan().pki_dir().join("nodes").join(node).join("cosigner.key");
        scene.ok(ANYBODY, &format!("signing new-key --out {node}.key")).await?;
        fs::rename(scene.path(&format!("{node}.key")), key)?;
    }
    scene.deposits(1).await?;
    become_unable(&scene, 2).await?;

    scene.set_policy("policy.txt").await?;
    scene.ok(BANK, "pledge certificate --pledge 1 --out a.txt").await?;
    scene.ok(ANYBODY, "verify a.txt --policy policy.txt").await?;
    tokio::time::sleep(WATCHED_FOR).await;
    assert_eq!(unable(&scene).await?, [""; 0]);
    assert_eq!(scene.policies().await?[1]["handed_over"], false);
    Ok(())
}
