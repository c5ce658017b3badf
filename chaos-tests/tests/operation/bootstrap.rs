//! A cluster forms once, in one step, and takes nothing before.

use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{Market, new_firm};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::{Consistency, ListBanksRequest};
use registry_client::{ClientError, OperatorClient};

use super::DEADLINE;

fn sets(voter_sets: &[registry_client::proto::VoterSet]) -> Vec<Vec<u64>> {
    voter_sets.iter().map(|set| set.node_ids.clone()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_takes_no_writes_before_its_bootstrap_and_bootstraps_once() -> anyhow::Result<()>
{
    let plan = scratch::plan("bootstrap", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    let statuses = cluster.all_statuses().await?;
    assert_eq!(statuses.len(), 6);
    assert!(statuses.iter().all(|status| !status.bootstrapped && status.voter_sets.is_empty()));

    let registry = cluster.registry()?.with_timeout(Duration::from_secs(2));
    // On a busy machine, the timeout can end an attempt before its response arrives.
    let refused = eventually("a write to get a response", DEADLINE, || async {
        let refused = registry.open_account(new_firm(1)).await.expect_err("no cluster yet");
        Ok(Some(refused).filter(|refused| !matches!(refused, ClientError::Unknown { .. })))
    })
    .await?;
    assert!(matches!(refused, ClientError::Unavailable { .. }), "{refused}");
    let request = ListBanksRequest { consistency: Consistency::Linearizable.into() };
    let refused = registry.reads().list_banks(request).await.expect_err("no cluster yet");
    assert!(matches!(refused, ClientError::Unavailable { .. }), "{refused}");

    let formed = cluster.bootstrap().await?;
    assert_eq!(sets(&formed.voter_sets), [[11, 12, 13], [21, 22, 23]]);
    assert_eq!(formed.rules_version, statuses[0].rules_known, "the newest");
    cluster.leader().await?;
    eventually("all six nodes to belong to the cluster", DEADLINE, || async {
        let statuses = cluster.statuses(0).await?;
        let belonging = statuses.iter().filter(|status| {
            status.bootstrapped
                && status.membership_as_layout
                && sets(&status.voter_sets) == [[11, 12, 13], [21, 22, 23]]
        });
        Ok((belonging.count() == 6).then_some(()))
    })
    .await?;

    let registry = cluster.registry()?;
    assert_eq!(registry.open_account(new_firm(1)).await?.account_id, 1);
    let before = cluster.agreed_state(DEADLINE).await?;
    let again = cluster.operator()?.bootstrap("").await.expect_err("a second bootstrap");
    assert!(again.is_rejected_with("ALREADY_BOOTSTRAPPED"), "{again}");
    assert_eq!(cluster.agreed_state(DEADLINE).await?.digest, before.digest);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn one_city_alone_forms_no_dual_city_cluster() -> anyhow::Result<()> {
    let plan = scratch::plan("bootstrap-one-city", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    cluster.links()?.cut("shanghai", "wuhan");
    let operator = cluster.operator()?.with_timeout(Duration::from_secs(6));
    operator.bootstrap("").await.expect_err("the other city does not answer");
    let statuses = cluster.all_statuses().await?;
    assert!(statuses.iter().all(|status| status.raft_state != "leader"), "{statuses:?}");

    cluster.links()?.heal();
    eventually("the bootstrap once both cities answer", DEADLINE, || async {
        match cluster.operator()?.bootstrap("").await {
            Ok(_) => Ok(Some(())),
            Err(error) if error.is_rejected_with("ALREADY_BOOTSTRAPPED") => Ok(Some(())),
            Err(error) => Err(error.into()),
        }
    })
    .await?;
    cluster.leader().await?;
    Market::set_up(&cluster.officers()?, 4, 10, 10).await?;
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 6);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bootstrap_that_came_too_early_binds_nobody() -> anyhow::Result<()> {
    let plan = scratch::plan("bootstrap-early", Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    cluster.stop(23).await?;
    let early = cluster.operator()?.bootstrap("").await.expect_err("a member is not there");
    assert!(early.is_rejected_with("MEMBER_UNREACHABLE"), "{early}");
    assert!(early.to_string().contains("node wh-3 at "), "{early}");

    cluster.restart(23).await?;
    let other = OperatorClient::new(cluster.connect_to("operator-1", &[22])?);
    other.bootstrap("").await.context("by another node, at once")?;
    cluster.leader().await?;
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 6);
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_bootstraps_at_once_one_forms_the_cluster() -> anyhow::Result<()> {
    let plan = scratch::plan("bootstrap-twice", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    let by = |node| {
        Ok::<_, anyhow::Error>(OperatorClient::new(cluster.connect_to("operator-1", &[node])?))
    };
    let (shanghai, wuhan) = (by(12)?, by(22)?);
    let (one, two) = tokio::join!(shanghai.bootstrap(""), wuhan.bootstrap(""));
    let refused = match (one, two) {
        (Ok(_), Err(refused)) | (Err(refused), Ok(_)) => refused,
        both => panic!("{both:?}"),
    };
    let known = ["BOOTSTRAP_ELSEWHERE", "FOREIGN_MEMBER", "ALREADY_BOOTSTRAPPED"];
    assert!(known.iter().any(|reason| refused.is_rejected_with(reason)), "{refused}");
    cluster.leader().await?;
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 6);
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}
