//! One node hears nobody any more, and the registry goes on without it: what it has not
//! heard of it does not deny, and its feeds do not look like those of a quiet registry.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::link::{Command, Isolation};
use registry_chaos_tests::machine::Machine;
use registry_chaos_tests::market::{Market, let_act_alone};
use registry_chaos_tests::pledging::{Close, offer, pledge, recent_trading_days, settle_close};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::event::What;
use registry_client::proto::pledge_service_client::PledgeServiceClient;
use registry_client::proto::{
    Consistency, VerifyPledgeRequest, WatchEventsReply, WatchPledgesRequest,
};
use registry_client::{BankClient, ClientError, FirmClient, Identity, ReadClient, WatchReport};
use registry_pki as pki;
use registry_pki::Role;
use tokio::sync::oneshot;
use tonic::{Code, Streaming};
use tonic_types::StatusExt as _;

use super::{DEADLINE, RTT};

const PLEDGEE: u32 = 102;
/// What the protos promise of a feed.
const SILENCE: Duration = Duration::from_secs(5);
/// By then a feed from a node that is cut off has ended.
const ENDED: Duration = Duration::from_secs(15);

/// A market with one pledge, in which any node can be parted from the others.
async fn start() -> anyhow::Result<(Cluster, Close)> {
    let plan = scratch::plan("node-cut-off", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan.linked_within_cities()?, RTT).await?;
    let officers = cluster.officers()?;
    let market = Market::set_up(&officers, 2, 10_000, 100_000_000_000).await?;
    let_act_alone(&officers, 1).await?;
    pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, "1")?;
    let close = Close { date: recent_trading_days(1)?.remove(0), price_fen: 4_306 };
    let trade = market.trades(&close.date, 1, 1)?.remove(0);
    settle_close(officers.maker(), &cluster.exchange()?, trade, &close).await?;
    Ok((cluster, close))
}

/// A pledge made at these nodes; its number.
async fn pledged(cluster: &Cluster, close: &Close, nodes: &[u64]) -> anyhow::Result<u64> {
    let firm = FirmClient::new(cluster.connect_to("firm-1", nodes)?);
    let bank = BankClient::new(cluster.connect_to(&format!("bank-{PLEDGEE}"), nodes)?);
    let offered = offer(1, PLEDGEE, 1_000, close);
    Ok(pledge(&firm, &bank, &cluster.officers()?, offered).await?.pledge_id)
}

/// Reads of a bank at one node, which asks no other.
fn only_at(cluster: &Cluster, node: u64) -> anyhow::Result<ReadClient> {
    let identity = Identity::from_pki(&cluster.plan().pki_dir(), &format!("bank-{PLEDGEE}"))?;
    let mut there = registry_client::Cluster::new([cluster.endpoint(node)?], identity);
    there.learns_nodes = false;
    Ok(ReadClient::new(there.connector()?.with_timeout(DEADLINE)))
}

/// The pledgee's feed at one node as it comes over the wire.
async fn feed(
    cluster: &Cluster,
    node: u64,
    after_event: u64,
) -> anyhow::Result<Streaming<WatchEventsReply>> {
    let channel = cluster.channel(&format!("bank-{PLEDGEE}"), node).await?;
    let request = WatchPledgesRequest { pledgee_bank: PLEDGEE, after_event, ..Default::default() };
    Ok(PledgeServiceClient::new(channel).watch_pledges(request).await?.into_inner())
}

/// A message without events, as soon as it is promised; how old the node says that it is.
async fn sign_of_life(
    feed: &mut Streaming<WatchEventsReply>,
    through_event: u64,
) -> anyhow::Result<Result<Duration, tonic::Status>> {
    let message = tokio::time::timeout(SILENCE, feed.message()).await.context("silence")?;
    let message = match message {
        Ok(message) => message.context("the feed ended without a reason")?,
        Err(status) => return Ok(Err(status)),
    };
    assert_eq!((message.events.len(), message.through_event), (0, through_event));
    let stamp = message.stamp.context("a stamp")?;
    assert!(stamp.stale && stamp.log_index > 0, "{stamp:?}");
    Ok(Ok(Duration::from_millis(u64::try_from(stamp.stale_ms)?)))
}

/// When each later sign of life came and how old the node said that it was, and what ended
/// the feed, when.
type Signs = (Vec<(Instant, Duration)>, tonic::Status, Instant);

async fn until_ended(
    mut feed: Streaming<WatchEventsReply>,
    through_event: u64,
) -> anyhow::Result<Signs> {
    let mut signs = Vec::new();
    loop {
        match sign_of_life(&mut feed, through_event).await? {
            Ok(age) => signs.push((Instant::now(), age)),
            Err(status) => return Ok((signs, status, Instant::now())),
        }
    }
}

fn verification(pledge_id: u64, consistency: Consistency) -> VerifyPledgeRequest {
    VerifyPledgeRequest { pledge_id, consistency: consistency.into() }
}

/// Watches with the client library until a pledge is activated; tells when the first
/// message has come, and from which node.
async fn until_activated(
    reads: ReadClient,
    after_event: u64,
    begun: oneshot::Sender<u64>,
) -> anyhow::Result<(u64, WatchReport)> {
    let (mut begun, mut activated) = (Some(begun), None);
    let report = reads
        .watch_pledges(PLEDGEE, after_event, |reply| {
            let node = reply.stamp.map_or(0, |stamp| stamp.served_by_node);
            if let Some(begun) = begun.take() {
                // The test may have failed and be gone.
                let _ = begun.send(node);
            }
            activated = reply.events.iter().find_map(|event| match &event.what {
                Some(What::PledgeActivated(it)) => it.pledge.as_ref().map(|it| it.pledge_id),
                _ => None,
            });
            if activated.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })
        .await?;
    Ok((activated.context("an activation")?, report))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_cut_off_denies_no_pledge_and_its_feed_ends() -> anyhow::Result<()> {
    let (cluster, close) = start().await?;
    let leader = cluster.leader().await?.node_id;
    let lonely = [13, 23].into_iter().find(|id| *id != leader).context("a follower")?;
    let others: Vec<u64> = cluster.node_ids().into_iter().filter(|id| *id != lonely).collect();
    let known = pledged(&cluster, &close, &others).await?;
    let journal = cluster.registry()?.reads().get_journal(Default::default()).await?;
    let last = journal.event_count;
    eventually("the follower to have everything", DEADLINE, || async {
        let asked = verification(known, Consistency::StaleOk);
        let found = only_at(&cluster, lonely)?.verify_pledge(asked).await?;
        Ok(found.recognised.then_some(()))
    })
    .await?;

    // A quiet registry gives signs of life.
    let mut quiet = feed(&cluster, lonely, last).await?;
    for _ in 0..2 {
        let age = sign_of_life(&mut quiet, last).await??;
        assert!(age < SILENCE, "the node is current and says {age:?}");
    }
    let quiet = tokio::spawn(until_ended(quiet, last));
    let all = [&[lonely][..], &others].concat();
    let reads = ReadClient::new(cluster.connect_to(&format!("bank-{PLEDGEE}"), &all)?);
    let (begun, first) = oneshot::channel();
    let watching = tokio::spawn(until_activated(reads, last, begun));
    assert_eq!(first.await?, lonely);

    let machine = Machine::watch(&cluster)?;
    cluster.links()?.apply_all(&Command::isolate(lonely, Isolation::Both));
    let cut_at = Instant::now();
    let unheard = pledged(&cluster, &close, &others).await?;
    let alone = only_at(&cluster, lonely)?;
    for pledge_id in [unheard, 999] {
        let refused = alone.verify_pledge(verification(pledge_id, Consistency::StaleOk)).await;
        let refused = refused.expect_err("it has heard of no such pledge");
        assert!(refused.is_not_known_here(), "pledge {pledge_id}: {refused:?}");
    }
    let many = alone.verify_pledges(&[known, unheard], Consistency::StaleOk).await;
    assert!(many.as_ref().is_err_and(ClientError::is_not_known_here), "{many:?}");
    let found = alone.verify_pledge(verification(known, Consistency::StaleOk)).await?;
    assert!(found.recognised && found.stamp.is_some_and(|stamp| stamp.stale));
    // Whoever knows another node learns the truth there, also of what there is not.
    let reads = ReadClient::new(cluster.connect_to(&format!("bank-{PLEDGEE}"), &[lonely, leader])?);
    let found = reads.verify_pledge(verification(unheard, Consistency::StaleOk)).await?;
    assert!(found.recognised);
    let none = reads.verify_pledge(verification(999, Consistency::StaleOk)).await;
    let none = none.expect_err("there is no such pledge");
    assert_eq!(none.reason(), Some("UNKNOWN_PLEDGE"), "{none}");

    let (signs, ended, ended_at) = quiet.await??;
    let stalls = machine.stalls(&cluster);
    for (at, age) in signs {
        let since = at.saturating_duration_since(cut_at);
        // It was under way for a while, the longer the busier the machine.
        let on_the_way = Duration::from_secs(1) + stalls.within(cut_at, at);
        assert!(age + on_the_way > since, "cut off for {since:?}: {age:?}");
    }
    let info = ended.get_details_error_info().context("a reason")?;
    assert_eq!((ended.code(), info.reason.as_str()), (Code::Unavailable, "NO_QUORUM"));
    let took = ended_at.saturating_duration_since(cut_at);
    let stood_still = stalls.within(cut_at, ended_at);
    assert!(took - stood_still < ENDED, "it took {took:?}, {stood_still:?} of it the machine");
    let (activated, report) = tokio::time::timeout(DEADLINE, watching).await???;
    assert_eq!(activated, unheard);
    assert!(report.resumptions > 0, "it went on at another node: {report:?}");

    cluster.links()?.heal();
    eventually("the node to hear of it", DEADLINE, || async {
        let found = alone.verify_pledge(verification(unheard, Consistency::StaleOk)).await?;
        Ok(found.recognised.then_some(()))
    })
    .await?;
    Ok(())
}
