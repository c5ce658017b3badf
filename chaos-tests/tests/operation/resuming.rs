//! Feeds and multi-step commands that continue after a break.

use std::fmt::Write as _;
use std::ops::ControlFlow;
use std::os::unix::fs::PermissionsExt as _;

use prost::Message as _;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{self, bank_of};
use registry_chaos_tests::persons::{self, PLATFORM};
use registry_client::proto::{
    Consistency, GetJournalRequest, ListEventsRequest, ListProposalsRequest, WatchEventsReply,
};
use registry_client::{INCLUSIVE_LINES_PER_REQUEST, PlatformClient, ReadClient, hex};
use tokio::time::timeout;

use super::{DEADLINE, start_steady};

async fn deposit(cluster: &Cluster) -> anyhow::Result<()> {
    cluster.bank_of(1)?.deposit(market::payment("", 1, "1.00")).await?;
    Ok(())
}

async fn last_event(cluster: &Cluster) -> anyhow::Result<u64> {
    Ok(cluster.registry()?.reads().get_journal(GetJournalRequest::default()).await?.event_count)
}

#[tokio::test(flavor = "multi_thread")]
async fn feeds_refuse_a_position_beyond_the_end_but_not_one_beyond_a_lagging_follower()
-> anyhow::Result<()> {
    let mut cluster = start_steady("resume-feeds", Layout::DualCity).await?;
    let leader = cluster.leader().await?.node_id;
    let follower = cluster.node_ids().into_iter().find(|id| *id != leader).expect("a follower");
    let reads = ReadClient::new(cluster.connect_to("registry-officer-1", &[follower])?);
    let ahead = last_event(&cluster).await? + 1_000;

    let request = ListEventsRequest { after_event: ahead, ..Default::default() };
    let listed = reads.list_events(request).await.expect_err("beyond the end");
    assert_eq!(listed.reason(), Some("POSITION_AHEAD"), "{listed}");
    let read_on = |_: &WatchEventsReply| ControlFlow::Continue(());
    let events = timeout(DEADLINE, reads.watch_events(ahead, None, read_on)).await?;
    assert_eq!(events.expect_err("beyond the end").reason(), Some("POSITION_AHEAD"));
    let pledges = timeout(DEADLINE, reads.watch_pledges(bank_of(1), ahead, read_on)).await?;
    assert_eq!(pledges.expect_err("beyond the end").reason(), Some("POSITION_AHEAD"));

    // The follower misses events, and comes back cut off from the other nodes.
    cluster.kill(follower)?;
    for _ in 0..3 {
        deposit(&cluster).await?;
    }
    let seen = last_event(&cluster).await?;
    let others: Vec<u64> = cluster.running().collect();
    cluster.pause_each(&others)?;
    cluster.restart(follower).await?;
    let consistency = Consistency::StaleOk.into();
    let request = ListEventsRequest { after_event: seen, consistency, ..Default::default() };
    let listed = reads.list_events(request).await.expect_err("the follower cannot tell");
    assert!(listed.is_not_known_here(), "{listed}");
    let heartbeat = reads.watch_events(seen, None, |_| ControlFlow::Break(())).await?;
    assert_eq!((heartbeat.events, heartbeat.through_event), (0, seen));

    cluster.resume_each(&others)?;
    let until_an_event = |reply: &WatchEventsReply| match reply.events.first() {
        Some(first) => {
            assert_eq!(first.event, seen + 1);
            ControlFlow::Break(())
        }
        None => ControlFlow::Continue(()),
    };
    let watch = timeout(DEADLINE, reads.watch_events(seen, None, until_an_event));
    let (watched, deposited) = tokio::join!(watch, deposit(&cluster));
    deposited?;
    watched??;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_of_events_comes_in_small_messages() -> anyhow::Result<()> {
    let cluster = start_steady("resume-backlog", Layout::SingleNode).await?;
    let (registry, bank) = (cluster.registry()?, cluster.bank_of(1)?);
    let deposits = (0..400).map(|_| bank.deposit(market::payment("", 1, "1.00")));
    futures::future::try_join_all(deposits).await?;
    let last = last_event(&cluster).await?;
    cluster.agreed_state(DEADLINE).await?;
    let watch = registry.reads().watch_events(0, None, |reply| {
        assert!(reply.encoded_len() < 32 << 10, "{} bytes", reply.encoded_len());
        if reply.through_event < last { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    assert!(timeout(DEADLINE, watch).await??.events >= last);
    Ok(())
}

/// An earlier run opened every account and credited two of three batches.
async fn a_load_of_persons_continues(cluster: &Cluster) -> anyhow::Result<()> {
    let owners = persons::owners(1, 2 * INCLUSIVE_LINES_PER_REQUEST as u64 + 5);
    let grams = i64::try_from(owners.len())?;
    persons::grant(&cluster.officers()?, 1_000 * grams).await?;
    let user = format!("platform-{PLATFORM}");
    let platform = PlatformClient::new(cluster.connect_as(&user)?);
    platform.open_all(PLATFORM, "a", &owners, |_| {}).await?;
    let credits: Vec<_> = owners.iter().map(|owner| (*owner, 1)).collect();
    let two_batches = &credits[..2 * INCLUSIVE_LINES_PER_REQUEST];
    platform.credit_all(PLATFORM, "a", 1, two_batches, |_| {}).await?;

    let mut table = "owner_id,quantity_grams\n".to_owned();
    owners.iter().try_for_each(|owner| writeln!(table, "{},1", hex(owner)))?;
    let file = cluster.plan().pki_dir().with_file_name("persons.csv");
    std::fs::write(&file, table)?;
    let file = file.display().to_string();
    let load = ["inclusive", "load", &file, "--platform", PLATFORM, "--run", "a"];
    cluster.registryctl(&user, load).await?;
    let finished = cluster.registryctl(&user, load).await.expect_err("the load is complete");
    assert!(finished.to_string().contains("REQUEST_ID_REUSED"), "{finished}");
    let totals = platform.platform(PLATFORM).await?;
    assert_eq!((totals.last_batch_number, totals.credited_grams), (3, grams));
    Ok(())
}

async fn open_proposals(cluster: &Cluster, user: &str) -> anyhow::Result<usize> {
    let reads = ReadClient::new(cluster.connect_as(user)?);
    Ok(reads.list_proposals(ListProposalsRequest::default()).await?.proposals.len())
}

/// The first command proposes the first of the second command's two orders.
async fn several_proposals_continue(cluster: &Cluster) -> anyhow::Result<()> {
    for (applications, proposals) in [(500, 1), (501, 2), (501, 2)] {
        let numbers: Vec<String> = (1..=applications).map(|number| number.to_string()).collect();
        let numbers = numbers.join(",");
        let process = ["carry-over", "process", "--applications", &numbers, "--document", "D"];
        cluster.registryctl("registry-officer-1", process).await?;
        assert_eq!(open_proposals(cluster, "registry-officer-1").await?, proposals);
    }
    Ok(())
}

async fn an_override_continues_with_its_own_private_file(cluster: &Cluster) -> anyhow::Result<()> {
    let file = cluster.plan().pki_dir().with_file_name("override.json");
    let out = file.display().to_string();
    let make = async |document: &str| {
        let line =
            ["failover", "override", "--city", "wuhan", "--document", document, "--out", &out];
        cluster.registryctl("operator-1", line).await
    };
    make("vault 1").await?;
    let first = (std::fs::read(&file)?, open_proposals(cluster, "operator-1").await?);
    make("vault 1").await?;
    assert!(make("vault 2").await.is_err(), "the file belongs to another override");
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o644))?;
    assert!(make("vault 1").await.is_err(), "other users may have read the secret");
    assert_eq!((std::fs::read(&file)?, open_proposals(cluster, "operator-1").await?), first);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_half_done_command_continues_when_it_is_run_again() -> anyhow::Result<()> {
    let cluster = start_steady("resume-commands", Layout::DualCity).await?;
    a_load_of_persons_continues(&cluster).await?;
    several_proposals_continue(&cluster).await?;
    an_override_continues_with_its_own_private_file(&cluster).await
}
