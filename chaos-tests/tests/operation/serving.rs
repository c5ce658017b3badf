//! A cluster serves while it commits, and proves it by itself when nobody writes.

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::GetStatusReply;

use super::{DEADLINE, RTT, start};

/// Returns the verdict of `cluster status`.
async fn verdict(cluster: &Cluster) -> anyhow::Result<String> {
    let status = cluster.registryctl_json("operator-1", &["cluster", "status"]).await?;
    Ok(status["verdict"].as_str().unwrap_or_default().to_owned())
}

fn commands_applied(statuses: &[GetStatusReply]) -> Vec<u64> {
    let counters = statuses.iter().map(|status| status.counters.unwrap_or_default());
    counters.map(|counters| counters.commands_applied).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_cluster_proves_that_it_commits_and_changes_nothing() -> anyhow::Result<()> {
    let cluster = start("idle", Layout::DualCity, &[]).await?;
    let before = cluster.agreed_state(DEADLINE).await?;
    let commands = commands_applied(&cluster.all_statuses().await?);
    assert_eq!(verdict(&cluster).await?, "serving");
    // An idle leader proposes empty entries.
    let has_two = |status: &GetStatusReply| status.applied_log_index >= before.log_index + 2;
    let after = cluster.all_statuses_when("two empty entries everywhere", has_two).await?;
    assert_eq!(commands_applied(&after), commands);
    for status in &after {
        assert_eq!(status.state_digest.to_vec(), before.digest, "{}", status.node_name);
        assert!((1..9_000).contains(&status.commit_age_ms), "{status:?}");
        assert!(status.alarms.is_empty(), "{:?}", status.alarms);
    }
    assert_eq!(verdict(&cluster).await?, "serving");
    only_one_node_of_a_city_can_stop(&cluster).await
}

async fn only_one_node_of_a_city_can_stop(cluster: &Cluster) -> anyhow::Result<()> {
    let one = cluster.registryctl("operator-1", ["cluster", "can-stop", "sh-2"]).await?;
    assert!(one.starts_with("yes: sh-2 can be stopped"), "{one}");
    let two = cluster.registryctl("operator-1", ["cluster", "can-stop", "sh-2", "sh-3"]).await;
    assert!(two.expect_err("no majority").to_string().contains("stop one node at a time"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn commits_that_stall_are_told_and_end_the_service() -> anyhow::Result<()> {
    let plan = scratch::plan("stall", Layout::DualCity, |_| {})?.with_metrics()?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let leader = cluster.leader().await?;
    let other_city = if leader.city == "wuhan" { "shanghai" } else { "wuhan" };
    let still = cluster.nodes_in(other_city)[..2].to_vec();
    let awake: Vec<u64> = cluster.node_ids().into_iter().filter(|id| !still.contains(id)).collect();
    let become_so = async |what: &str, wanted: f64| {
        for node in &awake {
            let what = format!("{what} at node {node}");
            let looked = eventually(&what, DEADLINE, || async {
                let of = cluster.metrics(*node).await?;
                let told = (
                    of["serving"],
                    of["alarm{code=\"COMMITS_STALL\"}"],
                    of["alarm{code=\"CITY_WITHOUT_QUORUM\"}"],
                );
                Ok((told == (wanted, 1.0 - wanted, 1.0 - wanted)).then_some(()))
            });
            cluster.with_logs(looked.await)?;
        }
        anyhow::Ok(())
    };
    become_so("service", 1.0).await?;
    cluster.pause_each(&still)?;
    become_so("an alarm", 0.0).await?;
    let told = format!("{:#}", verdict(&cluster).await.expect_err("exit code 1"));
    assert!(told.contains(&format!("NO QUORUM IN {other_city}")), "{told}");
    cluster.resume_each(&still)?;
    become_so("service again", 1.0).await
}
