//! Two requests compete for the same allowances, and exactly one of them succeeds.

use std::ops::ControlFlow;

use anyhow::Context as _;
use futures::{StreamExt as _, TryStreamExt as _};
use registry_chaos_tests::market::{BANKS, bank_of};
use registry_chaos_tests::pledging::{Close, offer};
use registry_client::proto::PledgeRequest;
use registry_client::{FirmClient, ReadClient};

use super::{bank_in, firm_in, start};
use crate::reason;
use crate::scene::{CHECKER, OFFICER, Scene, approval};

const RACERS: u64 = 40;
const RACES: usize = 60;
const TONNES: i64 = 100;

/// Offers the same allowances in both cities at once, and takes back the offer that won.
async fn race(cities: &[FirmClient; 2], account: u64, close: &Close) -> anyhow::Result<()> {
    let to = [bank_of(account), bank_of(account + 1)];
    let ask = |city: usize| cities[city].propose_pledge(offer(account, to[city], TONNES, close));
    let (winner, won, lost) = match futures::join!(ask(0), ask(1)) {
        (Ok(won), lost) => (0, won, lost),
        (lost, Ok(won)) => (1, won, lost),
        (Err(one), Err(other)) => anyhow::bail!("nobody got the tonnes: {one}, {other}"),
    };
    anyhow::ensure!(reason(lost) == "INSUFFICIENT_HOLDING", "the same tonnes were pledged twice");
    let step = won.pledge.context("a pledge")?;
    let back =
        PledgeRequest { pledge_id: step.pledge_id, version: step.version, ..Default::default() };
    cities[1 - winner].decline_pledge(back).await?;
    Ok(())
}

/// Counts a bank's pledge events through the event `last`. The stream is resumed after every second
/// reply.
async fn count_events(reads: &ReadClient, bank_id: u32, last: u64) -> anyhow::Result<usize> {
    let (mut numbers, mut through) = (Vec::new(), 0);
    while through < last {
        let mut replies = 0;
        let report = reads
            .watch_pledges(bank_id, through, |reply| {
                numbers.extend(reply.events.iter().map(|event| event.event));
                replies += 1;
                if replies == 2 || reply.through_event >= last {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            })
            .await?;
        through = report.through_event;
    }
    assert!(numbers.is_sorted_by(|a, b| a < b), "an event of bank {bank_id} came twice");
    Ok(numbers.len())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_tonnes_are_pledged_once_whichever_city_is_asked() -> anyhow::Result<()> {
    // One firm sells its extra tonne in the trade that makes the close.
    let (mut scene, close) = start("races", RACERS, TONNES + 1).await?;
    let run_races = async |account| {
        let cities = [firm_in(&scene, account, "shanghai")?, firm_in(&scene, account, "wuhan")?];
        for _ in 0..RACES {
            race(&cities, account, &close).await?;
        }
        anyhow::Ok(())
    };
    let racers = futures::stream::iter(1..=RACERS).map(run_races);
    let done = racers.buffer_unordered(16).try_collect::<()>().await;
    scene.cluster.with_logs(done)?;

    scene.cluster.kill(scene.cluster.nodes_in("wuhan")[0])?;
    let last = scene.year.registry().reads().get_journal(Default::default()).await?.event_count;
    let mut events = 0;
    for bank_id in BANKS {
        events += count_events(bank_in(&scene, bank_id, "wuhan")?.reads(), bank_id, last).await?;
    }
    // Each race has three events: the offer, its maximum secured amount and its withdrawal.
    assert_eq!(events, 3 * RACERS as usize * RACES);
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_frozen_tonnes_are_given_to_one_creditor() -> anyhow::Result<()> {
    let scene = Scene::start("execution-race").await?;
    let freeze = "freeze impose --account 1 --instrument CEA --quantity 100 --court c --document d";
    scene.by_two([OFFICER, CHECKER], freeze).await?;
    let order = format!("--freeze 1 --quantity 51 --document d --sha256 {}", "ab".repeat(32));
    let mut approvals = Vec::new();
    for creditor in [2, 3] {
        let line = format!("freeze execute --to {creditor} {order}");
        approvals.push(approval(&scene.run(OFFICER, &line).await?));
    }
    let (first, second) = (scene.run(CHECKER, &approvals[0]), scene.run(CHECKER, &approvals[1]));
    match futures::join!(first, second) {
        (Ok(won), Err(lost)) | (Err(lost), Ok(won)) => {
            assert_eq!(won["frozen_tco2e"], "49");
            assert!(lost.to_string().contains("INSUFFICIENT_HOLDING"), "{lost}");
        }
        both => anyhow::bail!("exactly one approval must succeed: {both:?}"),
    }
    scene.audit().await
}
