//! Certificates from the command that asks for one to the stranger who checks it.

use std::fs;

use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::wait::eventually;
use registry_client::proof::{Certificate, ProofClient};
use registry_client::proto::GetProofRequest;
use serde_json::Value;

use super::{ANYBODY, BANK, DEADLINE, OFFICER, Scene};

async fn verified(scene: &Scene, file: &str) -> anyhow::Result<Value> {
    scene.ok(ANYBODY, &format!("verify {file} --policy policy.txt")).await
}

fn signers(answer: &Value) -> String {
    let all = answer["cosigned"].as_array().into_iter().flatten();
    all.filter_map(|it| it["witness"].as_str()).collect::<Vec<_>>().join(" ")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pledge_is_certified_and_believed_without_any_node() -> anyhow::Result<()> {
    let mut scene = Scene::start("proofs-pledge").await?;
    let ask = "pledge certificate --pledge 1 --out";
    scene.fails(BANK, &format!("{ask} a.txt"), (3, "NO_POLICY")).await?;
    scene.set_policy("policy.txt").await?;
    scene.ok(BANK, &format!("{ask} a.txt --html a.html")).await?;
    scene.fails("firm-2", &format!("{ask} b.txt"), (3, "UNKNOWN_PLEDGE")).await?;
    scene.ok(BANK, "pledge release --pledge 1 --version 3 --all").await?;
    scene.cluster.kill(scene.cluster.leader().await?.node_id)?;
    scene.ok("firm-1", &format!("{ask} b.txt")).await?;

    // Who may not read the journal gets no proof of an event that it does not know already.
    let event = scene.read("a.txt")?.parse::<Certificate>()?.index + 1;
    let guessed = GetProofRequest { event, canonical: vec![2; 60].into() };
    let firm = ProofClient::new(scene.cluster.connect_as("firm-2")?);
    assert!(firm.get_proof(guessed).await.is_err());
    assert!(firm.get_proof(GetProofRequest { event, ..Default::default() }).await.is_err());
    scene.ok(OFFICER, "journal proof --event 9 --out other.txt").await?;
    scene.ok(OFFICER, "audit").await?;
    scene.cluster.stop_all().await?;

    let (before, after) = (verified(&scene, "a.txt").await?, verified(&scene, "b.txt").await?);
    assert_eq!([&before["status"], &after["status"]], ["ACTIVE", "RELEASED"], "{before}");
    assert_eq!([&before["recognised"], &after["recognised"]], [true, false]);
    assert_eq!(before["pledgor_uscc"], credit_code(1));
    assert_eq!(before["quantity_tco2e"], "1000");
    let cosigned = signers(&before);
    assert!(["sh-", "wh-"].iter().all(|city| cosigned.matches(city).count() >= 2), "{cosigned}");
    let page = scene.read("a.html")?;
    assert!(
        ["<svg", "质押", "pledge", &credit_code(1)].iter().all(|it| page.contains(it)),
        "{page}"
    );

    let mut forged: Certificate = scene.read("a.txt")?.parse()?;
    forged.signed.signatures.retain(|line| !line.to_string().contains("/wh-"));
    fs::write(scene.path("one-city.txt"), forged.to_string())?;
    let mut forged: Certificate = scene.read("b.txt")?.parse()?;
    forged.event = scene.read("a.txt")?.parse::<Certificate>()?.event;
    fs::write(scene.path("forged.txt"), forged.to_string())?;
    for (file, told) in [
        ("one-city.txt", "wuhan"),
        ("forged.txt", "do not rely on"),
        ("other.txt", "is not a proof certificate"),
        ("a.txt --max-age 0s", "is too old"),
    ] {
        let line = format!("verify {file} --policy policy.txt");
        eventually(file, DEADLINE, || async {
            scene.fails(ANYBODY, &line, (7, told)).await.map(Some)
        })
        .await?;
    }
    verified(&scene, "other.txt --any-event").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn new_keys_are_proven_under_the_old_and_certificates_are_renewed() -> anyhow::Result<()> {
    let mut scene = Scene::start("proofs-rotation").await?;
    scene.set_policy("first.txt").await?;
    scene.ok(BANK, "pledge certificate --pledge 1 --out old.txt").await?;
    let dir = scene.cluster.plan().pki_dir().display().to_string();
    scene.ok(ANYBODY, &format!("pki signing-keys --dir {dir} --renew sh-1,sh-2,wh-3")).await?;
    scene.set_policy("second.txt").await?;
    let event = scene.handed_over(1).await?;

    // A court goes from the first policy to today's, and from there to the certificate.
    scene.ok(BANK, &format!("journal proof --event {event} --out handover.txt")).await?;
    let next = scene.ok(ANYBODY, "verify handover.txt --policy first.txt --out policy.txt").await?;
    assert_eq!(next["new_keys"], serde_json::json!(["sh-1", "sh-2", "wh-3"]));
    // Never the other way: the old keys may have leaked.
    let first = scene.policies().await?[0]["event"].to_string();
    scene.ok(BANK, &format!("journal proof --event {first} --out back.txt")).await?;
    let back = "verify back.txt --policy policy.txt --out old-policy.txt";
    scene.fails(ANYBODY, back, (7, "older than your policy file")).await?;
    assert_eq!(scene.read("policy.txt")?, scene.read("second.txt")?);
    scene.fails(ANYBODY, "verify old.txt --policy policy.txt", (7, "shanghai")).await?;
    scene.ok("firm-2", "certificate renew old.txt --out new.txt").await?;
    let old = scene.ok(ANYBODY, "verify old.txt --policy first.txt").await?;
    let new = verified(&scene, "new.txt").await?;
    assert_eq!((&new["event"], &new["certified_at_ms"]), (&old["event"], &old["certified_at_ms"]));

    // One city alone proves nothing, says so, and the other signs once it is back.
    let city = |step| ["failover", step, "--city", "shanghai", "--document", "change 7"];
    scene.cluster.by_two_operators(&city("leave")).await?;
    let has_left = || async {
        let topology = scene.cluster.led_from("wuhan").await?.topology.unwrap_or_default();
        Ok((topology.in_force.len() == 1).then_some(()))
    };
    eventually("Wuhan alone", DEADLINE, has_left).await?;
    scene.cluster.stop_each(&[11, 12, 13]).await?;
    scene.fails("firm-1", "pledge certificate --pledge 1 --out half.txt", (4, "shanghai")).await?;
    scene.fails(ANYBODY, "verify half.txt --policy policy.txt", (7, "shanghai")).await?;
    stalls(&scene, true).await?;
    scene.cluster.restart_each(&[11, 12, 13]).await?;
    scene.cluster.by_two_operators(&city("return")).await?;
    stalls(&scene, false).await?;
    scene.ok("firm-1", "certificate renew half.txt --out whole.txt").await?;
    verified(&scene, "whole.txt").await?;
    scene.ok(OFFICER, "audit").await.map(drop)
}

async fn stalls(scene: &Scene, wanted: bool) -> anyhow::Result<()> {
    let found = eventually("CHECKPOINTS_STALL to come or go", DEADLINE, || async {
        let alarms = scene.cluster.leader().await?.alarm_list;
        Ok((alarms.iter().any(|it| it.code == "CHECKPOINTS_STALL") == wanted).then_some(()))
    });
    scene.cluster.with_logs(found.await)
}
