//! One participant cannot use up a node's file descriptors or streams.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection, find_binary};
use registry_chaos_tests::market::Market;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::cash_service_client::CashServiceClient;
use registry_client::proto::pledge_service_client::PledgeServiceClient;
use registry_client::proto::{Consistency, ListBanksRequest, WatchPledgesRequest};
use tokio::net::TcpStream;
use tonic::transport::Channel;
use tonic::{Code, Status};

use super::{DEADLINE, RTT};

const NODE: u64 = 11;
/// The hard limit of open files. Clients get half of it, and one participant a quarter of that.
const OPEN_FILES: usize = 512;
/// The default of `limits.streams_per_caller`.
const STREAMS: usize = 256;

/// Starts nodes whose soft limit of open files is far below their hard limit.
async fn start(name: &str) -> anyhow::Result<Cluster> {
    let plan = scratch::plan(name, Layout::SingleCity, RaftSection::keep_leader)?;
    let node = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
    let wrapper = plan.work_dir().join("start-node");
    let limits = format!("ulimit -Sn 64 && ulimit -Hn {OPEN_FILES}");
    fs::write(&wrapper, format!("#!/bin/sh\n{limits} && exec '{}' \"$@\"\n", node.display()))?;
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755))?;
    let cluster = Cluster::start_bootstrapped(plan.run_by(&wrapper), RTT).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    cluster.applied(NODE, cluster.leader().await?.last_log_index, DEADLINE).await?;
    Ok(cluster)
}

async fn list_banks(channel: &Channel) -> Result<(), Status> {
    let request = ListBanksRequest { consistency: Consistency::StaleOk.into() };
    CashServiceClient::new(channel.clone()).list_banks(request).await.map(drop)
}

async fn assert_alarm_names(cluster: &Cluster, caller: &str) -> anyhow::Result<()> {
    let status = cluster.status(NODE).await?;
    let alarm = status.alarm_list.iter().find(|alarm| alarm.code == "LIMIT_REACHED");
    assert!(alarm.is_some_and(|alarm| alarm.text.contains(caller)), "{:?}", status.alarms);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_connections_leave_descriptors_for_storage_and_other_callers() -> anyhow::Result<()> {
    let cluster = start("idle-connections").await?;
    let mut idle = Vec::new();
    for _ in 0..OPEN_FILES / 8 {
        let channel = cluster.channel("bank-102", NODE).await?;
        list_banks(&channel).await?;
        idle.push(channel);
    }
    let refused =
        list_banks(&cluster.channel("bank-102", NODE).await?).await.expect_err("at the limit");
    assert_eq!(refused.code(), Code::ResourceExhausted, "{refused}");
    assert!(refused.message().contains("limit of 64 connections"), "{refused}");
    assert_alarm_names(&cluster, "bank/102").await?;

    // Connections that never start TLS need no certificate.
    let mut silent = Vec::new();
    for _ in 0..OPEN_FILES / 2 {
        silent.push(TcpStream::connect(cluster.endpoint(NODE)?).await?);
    }
    list_banks(&cluster.channel("bank-105", NODE).await?).await?;
    let open_files = fs::read_dir(format!("/proc/{}/fd", cluster.pid(NODE)?))?.count();
    assert!(open_files < OPEN_FILES / 2, "{open_files} files are open");

    drop(idle);
    eventually("the bank to be admitted again", DEADLINE, || async {
        Ok(Some(list_banks(&cluster.channel("bank-102", NODE).await?).await?))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn unread_streams_are_bounded_for_their_caller_only() -> anyhow::Result<()> {
    let cluster = start("unread-streams").await?;
    let watch = async |channel: &Channel, pledgee_bank| {
        let request = WatchPledgesRequest { pledgee_bank, ..Default::default() };
        PledgeServiceClient::new(channel.clone()).watch_pledges(request).await
    };
    let connections =
        [cluster.channel("bank-102", NODE).await?, cluster.channel("bank-102", NODE).await?];
    let mut unread = Vec::new();
    for channel in connections.iter().cycle().take(STREAMS) {
        unread.push(watch(channel, 102).await?);
    }
    let refused = watch(&connections[0], 102).await.expect_err("at the limit");
    assert!(refused.message().contains("limit of 256 streams"), "{refused}");
    assert_alarm_names(&cluster, "bank/102").await?;
    watch(&cluster.channel("bank-105", NODE).await?, 105).await?;

    drop(unread);
    eventually("a stream to be admitted again", DEADLINE, || async {
        Ok(Some(watch(&connections[0], 102).await.map(drop)?))
    })
    .await
}
