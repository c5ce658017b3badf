//! Personal carbon credits on six nodes: accounts and credits in bulk, batches that are sent again,
//! and a follower that misses a voucher.

use std::time::Duration;

use registry_audit::audit_node;
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::persons::{self, PLATFORM, burn, grant, owner};
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    Consistency, EventFilter, GetInclusiveAccountRequest, ListEventsRequest,
    ListInclusiveAccountsRequest,
};
use registry_client::{ClientError, PlatformClient, ReadClient, credit_request};

use super::reason;
use super::scene::Scene;

const PERSONS: u64 = 20_000;
const GRAMS_EACH: i64 = 1_250;
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(60);

async fn grams(reads: &ReadClient, number: u64) -> Result<i64, ClientError> {
    let request = GetInclusiveAccountRequest {
        platform: PLATFORM.to_owned(),
        owner_id: owner(number).to_vec().into(),
        ..Default::default()
    };
    Ok(reads.get_inclusive_account(request).await?.account.unwrap_or_default().balance_grams)
}

/// A batch is credited once, however often it is sent, and never in part.
async fn batches(platform: &PlatformClient) -> anyhow::Result<()> {
    let batch = platform.platform(PLATFORM).await?.last_batch_number + 1;
    let mut good = credit_request(PLATFORM, batch, &[(owner(1), 100), (owner(1), 5)])?;
    good.request_id = "day-1".to_owned();
    let first = platform.credit_inclusive(good.clone()).await?;
    let again = platform.credit_inclusive(good.clone()).await?;
    assert_eq!((&first.platform, first.stamp), (&again.platform, again.stamp));
    assert_eq!(grams(platform.reads(), 1).await?, GRAMS_EACH + 105);
    let mut other = good;
    other.request_id = "day-1 again".replace(' ', "-");
    assert_eq!(reason(platform.credit_inclusive(other).await), "BATCH_OUT_OF_ORDER");
    // A run that was credited is refused under the next batch number.
    let lines = [(owner(1), 1)];
    platform.credit_all(PLATFORM, "twice", batch + 1, &lines, |_| {}).await?;
    platform.credit_all(PLATFORM, "twice", batch + 1, &lines, |_| {}).await?;
    let again = platform.credit_all(PLATFORM, "twice", batch + 2, &lines, |_| {}).await;
    assert_eq!(reason(again), "REQUEST_ID_REUSED");
    let unknown = credit_request(PLATFORM, batch + 2, &[(owner(1), 1), (owner(PERSONS + 1), 1)])?;
    assert_eq!(reason(platform.credit_inclusive(unknown).await), "UNKNOWN_INCLUSIVE_ACCOUNT");
    assert_eq!(grams(platform.reads(), 1).await?, GRAMS_EACH + 106);
    Ok(())
}

async fn check_accounts_and_events(auditor: &ReadClient) -> anyhow::Result<()> {
    let persons = ListInclusiveAccountsRequest { page_size: 8_192, ..Default::default() };
    let page = auditor.list_inclusive_accounts(persons).await?;
    assert_eq!((page.accounts.len(), page.next_after_inclusive_account_id), (8_192, 8_192));
    // Openings are sent side by side: each is in the order of its persons, and
    // which of them came first is the log's choice.
    let opened = |first: u64| page.accounts[16].owner_id == owner(first + 16).to_vec();
    assert!((1..=PERSONS).step_by(8_192).any(opened), "{:?}", page.accounts[16]);
    let about = Some(EventFilter { about: Some(About::PlatformId(1)) });
    let request = ListEventsRequest { filter: about, ..Default::default() };
    let events = auditor.list_events(request).await?.events;
    let postings: usize = events.iter().map(|event| event.postings.len()).sum();
    // There are a quota, three openings, five batches and a voucher.
    assert_eq!((events.len(), postings), (10, 0));
    assert!(events.iter().all(|event| event.canonical.len() < 200), "a batch is one short event");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn persons_are_credited_in_bulk_and_burn_into_vouchers() -> anyhow::Result<()> {
    let mut scene = Scene::start_on("inclusive", Layout::DualCity).await?;
    let platform = PlatformClient::new(scene.cluster.connect_as(&format!("platform-{PLATFORM}"))?);
    grant(scene.year.officers(), PERSONS as i64 * GRAMS_EACH + 1_000).await?;
    let loaded = persons::load(&platform, "a", PERSONS, GRAMS_EACH).await;
    scene.cluster.with_logs(loaded)?;
    batches(&platform).await?;

    // A follower that missed a voucher reaches the same state.
    let cluster = &mut scene.cluster;
    let leader = cluster.leader().await?.node_id;
    let follower = cluster.node_ids().into_iter().find(|id| *id != leader).expect("a follower");
    cluster.kill(follower)?;
    platform.issue_voucher(burn(5, 103, 1_250)).await?;
    cluster.restart(follower).await?;
    cluster.agreed_state(CATCH_UP_TIMEOUT).await?;

    let auditor = scene.reads("auditor-1")?;
    check_accounts_and_events(&auditor).await?;
    let report = audit_node(&auditor, Consistency::Linearizable, None, |_, _| {}).await?;
    assert_eq!((report.platforms, report.persons, report.vouchers), (1, PERSONS, 1));
    assert!(report.persons_summed);
    Ok(())
}
