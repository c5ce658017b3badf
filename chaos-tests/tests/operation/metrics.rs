//! What monitoring reads of every node.

use std::collections::BTreeSet;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection, repository_root};
use registry_chaos_tests::link::{Command, Isolation};
use registry_chaos_tests::market::enter_calendar;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, RTT};

async fn sum(cluster: &Cluster, name: &str) -> anyhow::Result<f64> {
    let mut sum = 0.0;
    for node in cluster.running() {
        sum += cluster.metrics(node).await?.get(name).context("the metric")?;
    }
    Ok(sum)
}

/// Over all nodes.
async fn becomes(cluster: &Cluster, name: &str, wanted: f64) -> anyhow::Result<()> {
    let what = format!("{name} to be {wanted} over all nodes");
    let look = || async {
        let is_so = sum(cluster, name).await? == wanted;
        Ok(is_so.then_some(()))
    };
    eventually(&what, DEADLINE, look).await
}

#[tokio::test]
async fn metrics_tell_who_leads_and_alarm_while_a_city_is_out() -> anyhow::Result<()> {
    // The status and the metrics are read one after the other, of one leader.
    let plan = scratch::plan("operation-metrics", Layout::DualCity, RaftSection::keep_leader)?;
    let plan = plan.with_metrics()?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    enter_calendar(&cluster.officers()?).await?;
    becomes(&cluster, "is_leader", 1.0).await?;
    becomes(&cluster, "membership_as_layout", 6.0).await?;
    becomes(&cluster, "one_city", 0.0).await?;
    becomes(&cluster, "alarms", 0.0).await?;
    let leader = cluster.leader().await?;
    let of = cluster.metrics(leader.node_id).await?;
    assert_eq!(of["is_leader"], 1.0);
    assert_eq!(of["term"], leader.term as f64);
    assert!(of["log_fsyncs_total"] > 0.0 && of["disk_size_bytes"] > 0.0, "{of:?}");
    assert!(of["quorum_age_seconds"] >= 0.0, "{of:?}");
    let info = of.keys().find(|name| name.starts_with("node_info")).context("who it is")?;
    assert!(info.contains(&format!("node=\"{}\"", leader.node_name)), "{info}");

    let leave = ["failover", "leave", "--city", "shanghai", "--document", "change 7"];
    cluster.by_two_operators(&leave).await?;
    becomes(&cluster, "one_city", 6.0).await?;
    assert!(sum(&cluster, "alarms").await? >= 6.0);

    let other = "GET / HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n";
    let answer = cluster.monitoring_request(leader.node_id, other).await?;
    assert!(answer.starts_with("HTTP/1.1 404"), "{answer}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_isolated_leader_reports_neither_leadership_nor_a_stalled_cluster() -> anyhow::Result<()>
{
    let plan = scratch::plan("operation-isolated", Layout::DualCity, |_| {})?;
    let cluster =
        Cluster::start_bootstrapped(plan.linked_within_cities()?.with_metrics()?, RTT).await?;
    becomes(&cluster, "serving", 6.0).await?;
    let isolated = cluster.leader().await?.node_id;
    cluster.links()?.apply_all(&Command::isolate(isolated, Isolation::Both));
    let settled =
        eventually("the isolated node to report only its lost quorum", DEADLINE, || async {
            let of = cluster.metrics(isolated).await?;
            // By this age, a node that reaches its peers would have raised COMMITS_STALL.
            let is_settled = of["commit_age_seconds"] > 12.0
                && of["alarm{code=\"CITY_WITHOUT_QUORUM\"}"] == 1.0
                && of["alarm{code=\"COMMITS_STALL\"}"] == 0.0
                && of["is_leader"] == 0.0;
            Ok(is_settled.then_some(()))
        });
    cluster.with_logs(settled.await)?;
    becomes(&cluster, "serving", 5.0).await?;
    becomes(&cluster, "is_leader", 1.0).await
}

/// A metric with some of its labels, as a rule or a node has it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Series {
    name: String,
    labels: BTreeSet<String>,
}

impl Series {
    /// Without the prefix.
    fn read(text: &str) -> Self {
        let (name, labels) = text.split_once('{').unwrap_or((text, ""));
        let labels = labels.trim_end_matches('}').split(',').filter(|label| !label.is_empty());
        Self {
            name: name.to_owned(),
            labels: labels.map(|label| label.trim().to_owned()).collect(),
        }
    }

    /// All that an expression names.
    fn in_rules(text: &str) -> Vec<Self> {
        let in_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let mentions = text.split("registry_").skip(1).map(|rest| {
            let name = rest.find(|c| !in_name(c)).unwrap_or(rest.len());
            let labels = rest[name..].starts_with('{').then(|| rest.find('}')).flatten();
            Self::read(&rest[..labels.unwrap_or(name)])
        });
        mentions.collect()
    }
}

/// The expressions of the shipped rules.
fn expressions() -> anyhow::Result<Vec<String>> {
    let rules = repository_root().join("deploy/prometheus/registry.rules.yml");
    let rules = std::fs::read_to_string(rules)?;
    let of_rules = rules.split(" expr: ").skip(1);
    let all = of_rules.map(|rest| rest.split(" for: ").next().unwrap_or_default().to_owned());
    Ok(all.collect())
}

#[tokio::test]
async fn every_metric_and_label_that_an_alert_names_is_told_by_every_node() -> anyhow::Result<()> {
    let plan = scratch::plan("operation-alerts", Layout::DualCity, |_| {})?.with_metrics()?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    // Methods appear with their first call.
    assert_eq!(cluster.all_statuses().await?.len(), 6);
    let named: Vec<Series> = expressions()?.iter().flat_map(|of| Series::in_rules(of)).collect();
    assert!(named.len() > 30, "{named:?}");
    for node in cluster.node_ids() {
        let told: Vec<Series> =
            cluster.metrics(node).await?.keys().map(|name| Series::read(name)).collect();
        for wanted in &named {
            let is_told = told
                .iter()
                .any(|of| of.name == wanted.name && of.labels.is_superset(&wanted.labels));
            assert!(is_told, "node {node} tells no {wanted:?}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn the_reference_lists_every_metric() -> anyhow::Result<()> {
    let plan = scratch::plan("operation-metric-names", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan.with_metrics()?, RTT).await?;
    let request = "GET /metrics HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n";
    // A metric appears with its first sample, and the links have theirs last.
    let response = eventually("a probe of the link", DEADLINE, || async {
        let response = cluster.monitoring_request(cluster.leader().await?.node_id, request).await?;
        Ok(response.contains("link_round_trip_seconds").then_some(response))
    })
    .await?;
    let described = |prefix: &'static str| {
        response.lines().filter_map(move |line| line.strip_prefix(prefix)?.split_once(' '))
    };
    let rows = described("# HELP ").zip(described("# TYPE "));
    let rows =
        rows.map(|((name, help), (_, kind))| [format!("`{name}`"), kind.into(), help.into()]);
    let table = registry_docs::table(["Metric", "Type", "Meaning"], rows);
    registry_docs::assert_generated("docs/reference/metrics.md", &table);
    Ok(())
}
