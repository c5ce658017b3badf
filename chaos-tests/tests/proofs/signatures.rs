//! Participants sign what binds them, and from a day on they must.

use std::fs;

use anyhow::Context as _;
use registry_chaos_tests::beijing;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::open_day;
use registry_chaos_tests::proving::give_signing_key;
use registry_client::BankClient;
use registry_client::proof::SecretKey;
use registry_client::proof::request::{HEADER, RequestSignature};
use registry_client::proto::event::What;
use registry_client::proto::pledge_service_client::PledgeServiceClient;
use registry_client::proto::{ListEventsRequest, PledgeRequest, ReleasePledgeRequest};
use registry_pki as pki;
use registry_pki::Role;
use tonic::Request;
use tonic::metadata::BinaryMetadataValue;
use tonic_types::StatusExt as _;

use super::keys::connect;
use super::{ANYBODY, BANK, DEADLINE, OFFICER, Scene};

async fn demand(scene: &Scene, role: &str) -> anyhow::Result<()> {
    let (today, _) = beijing::today_with_time_left().await;
    let line = format!("signing demand --role {role} --from-date {today} --document notice");
    scene.by_two(&line).await.map(drop)
}

/// Who signed, in the order of the journal.
pub(super) async fn signers(scene: &Scene) -> anyhow::Result<Vec<String>> {
    let all = ListEventsRequest { page_size: 1_000, ..Default::default() };
    let events = scene.cluster.registry()?.reads().list_events(all).await?.events;
    let signed = events.into_iter().filter(|it| matches!(it.what, Some(What::RequestSigned(_))));
    Ok(signed.map(|it| it.actor).collect())
}

/// Releases a third pledge with the signed explicit calls, of which neither reads 0 as "all".
async fn release_explicitly(scene: &Scene) -> anyhow::Result<()> {
    scene.pledge(200).await?;
    let bank = BankClient::new(scene.cluster.connect_as(BANK)?);
    let part = |quantity_tco2e| ReleasePledgeRequest {
        pledge_id: 3,
        version: 3,
        quantity_tco2e,
        ..Default::default()
    };
    let refused = bank.release_part_of_pledge(part(0)).await.expect_err("nothing to release");
    assert_eq!(refused.reason(), Some("NOT_POSITIVE"));
    let rest = bank.release_part_of_pledge(part(1)).await?.pledge.context("a pledge")?;
    let whole = PledgeRequest { pledge_id: 3, version: rest.version, ..Default::default() };
    let ended = bank.release_whole_pledge(whole).await?.pledge.context("a pledge")?;
    assert_eq!((rest.quantity_tco2e, ended.quantity_tco2e), (199, 0));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_banks_stolen_certificate_releases_nothing_once_the_bank_has_a_key() -> anyhow::Result<()>
{
    let mut scene = Scene::start("proofs-signatures").await?;
    let made = scene.ok(ANYBODY, "signing new-key --out new.key").await?;
    let key = format!("--public-key {}", made["public_key"].as_str().context("a key")?);
    scene.pledge(500).await?;
    scene.by_two(&format!("signing register --holder bank/102 {key} --document d")).await?;
    let release = "pledge release --pledge 1 --version 3 --all --request-id release-1";
    scene.fails(BANK, release, (3, "SIGNATURE_NEEDED")).await?;

    let mut forged = Request::new(ReleasePledgeRequest {
        request_id: "release-1".to_owned(),
        pledge_id: 1,
        version: 3,
        quantity_tco2e: 1_000,
    });
    let of_another = RequestSignature::new(
        &SecretKey::from_pem(scene.read("new.key")?.as_bytes())?,
        &scene.cluster.config(11)?.cluster_id,
        &[7; 32],
    );
    forged
        .metadata_mut()
        .insert_bin(HEADER, BinaryMetadataValue::from_bytes(&of_another.to_bytes()));
    let leader = scene.cluster.endpoint(scene.cluster.leader().await?.node_id)?;
    let channel =
        connect(&scene, (&leader, "carbon-registry"), ["client-ca.pem", "users/bank-102"]).await?;
    let refused =
        PledgeServiceClient::new(channel).release_pledge(forged).await.expect_err("forged");
    assert_eq!(refused.get_details_error_info().context("a reason")?.reason, "SIGNATURE_WRONG");

    let beside = scene.cluster.plan().pki_dir().join("users/bank-102.signing.key");
    fs::copy(scene.path("new.key"), beside)?;
    let released = scene.ok(BANK, release).await?;
    scene.pledge(200).await?;
    assert_eq!(signers(&scene).await?, ["bank/102", "bank/102"]);
    assert_eq!(scene.ok("bank-103", "signing list").await?["keys"], serde_json::json!([]));

    release_explicitly(&scene).await?;

    scene.by_two(&format!("signing revoke {key} --document lost")).await?;
    let again =
        scene.by_two(&format!("signing register --holder bank/103 {key} --document d")).await;
    assert!(again.is_err_and(|why| why.to_string().contains("KEY_USED")));
    scene.fails(BANK, "pledge release --pledge 2 --version 3 --all", (3, "UNKNOWN_KEY")).await?;
    scene.cluster.kill(scene.cluster.leader().await?.node_id)?;
    assert_eq!(scene.ok(BANK, release).await?["pledge"], released["pledge"]);
    scene.ok(OFFICER, "audit").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_exchange_signs_its_day_and_officers_their_approvals() -> anyhow::Result<()> {
    let mut scene = Scene::start("proofs-signed-day").await?;
    let (unsigned, date) = (scene.cluster.exchange()?, scene.days[1].clone());
    give_signing_key(&scene.cluster, "exchange/sh").await?;
    give_signing_key(&scene.cluster, "registry/officer-2").await?;
    demand(&scene, "registry").await?;
    demand(&scene, "exchange").await?;

    let registry = scene.cluster.registry()?;
    let day = ExchangeDay::new(&date, scene.market.trades(&date, 1, 30)?)?;
    registry.open_day(open_day(&date)).await?;
    let refused = day.submit(&unsigned, 10, |_| {}).await.expect_err("chunks without a signature");
    assert!(format!("{refused:#}").contains("must sign"), "{refused:#}");
    assert_eq!(day.settle_open(&registry, &scene.cluster.exchange()?, 10).await?, 30);
    let expected = [["registry/officer-2"; 2].as_slice(), &["exchange/sh"; 4]].concat();
    assert_eq!(signers(&scene).await?, expected, "two approvals, three chunks, the manifest");

    // A node that reads its log anew judges the signatures alike.
    scene.cluster.kill(12)?;
    scene.cluster.restart(12).await?;
    scene.cluster.agreed_state(DEADLINE).await?;
    scene.ok(OFFICER, "audit").await.map(drop)
}

/// Makes a proposal as `bank-102-a`, and returns the command line that approves it.
async fn propose_as_staff(scene: &Scene, line: &str) -> anyhow::Result<String> {
    let proposed = scene.ok("bank-102-a", line).await?;
    let sha256 = proposed["content_sha256"].as_str().context("a hash")?;
    Ok(format!("control approve --proposal {} --sha256 {sha256}", proposed["proposal_id"]))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bank_order_needs_the_checkers_signature_and_passes_the_audit() -> anyhow::Result<()> {
    let scene = Scene::start("proofs-signed-bank-order").await?;
    for person in ["102-a", "102-b"] {
        pki::issue_user(&scene.cluster.plan().pki_dir(), Role::Bank, person)?;
    }
    let switch_on = propose_as_staff(&scene, "bank second-person --set on --document d").await?;
    scene.ok("bank-102-b", &switch_on).await?;
    give_signing_key(&scene.cluster, "bank/102-a").await?;
    demand(&scene, "bank").await?;

    let approve = propose_as_staff(&scene, "pledge release --pledge 1 --version 3 --all").await?;
    scene.fails("bank-102-b", &approve, (3, "SIGNATURE_NEEDED")).await?;
    give_signing_key(&scene.cluster, "bank/102-b").await?;
    scene.ok("bank-102-b", &approve).await?;
    assert_eq!(scene.ok(BANK, "pledge verify --pledge 1").await?["status"], "RELEASED");
    assert_eq!(signers(&scene).await?, ["bank/102-b"]);
    scene.ok(OFFICER, "audit").await.map(drop)
}
