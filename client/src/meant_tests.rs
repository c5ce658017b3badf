//! Every call says which cluster it means, whichever node it goes to.

use std::ops::ControlFlow;

use futures::future::pending;
use registry_proto::registry::{Consistency, Day, DayReply, SettleTradeRequest, Trade};
use tokio::time::{Duration, timeout};

use crate::backup::{BackupClient, FollowOptions, follow};
use crate::settlement::instructions;
use crate::transport::fake_node::{FakeNode, Script, status};
use crate::{ClientError, Connector, ExchangeClient, OperatorClient, ReadClient, SubmitOptions};
use tonic::Code;

const MEANT: &str = "carbon-registry";

async fn node() -> (FakeNode, Connector) {
    let day = || Ok(DayReply { day: Some(Day::default()), ..Default::default() });
    let script = Script { get_day: Box::new(move |_| day()), ..Default::default() };
    let node = FakeNode::start(script).await;
    let connector = Connector::plaintext_meaning(std::slice::from_ref(&node.address), MEANT);
    (node, connector)
}

fn all_meant(node: &FakeNode, calls: usize) {
    let meant = node.meant();
    assert!(meant.len() >= calls, "{meant:?}");
    assert!(meant.iter().all(|named| named.as_deref() == Some(MEANT)), "{meant:?}");
}

#[tokio::test]
async fn a_status_asked_of_one_node_says_which_cluster_is_meant() {
    let (node, connector) = node().await;
    let operator = OperatorClient::new(connector);
    operator.status(&node.address, 0).await.expect_err("no script answers");
    operator.statuses_of_all(7).await;
    all_meant(&node, 2);
}

#[tokio::test]
async fn streams_say_which_cluster_is_meant() {
    let (node, connector) = node().await;
    let exchange = ExchangeClient::new(connector.clone());
    let trade = Some(Trade { trade_number: 1, ..Default::default() });
    let date = "2021-12-16".to_owned();
    let request = SettleTradeRequest { request_id: "a".to_owned(), date, trade };
    exchange.settle_trade(request).await.expect_err("no script answers");
    let options = SubmitOptions { run: "t".to_owned(), in_flight: 1, first_chunk: 1 };
    let chunks = vec![vec![Trade::default()]];
    exchange.submit_trades("2021-12-16", chunks, &options, |_| {}).await.expect_err("none");
    exchange.deliver_day("2021-12-16", 0, |_| {}).await.expect_err("none");
    let reads = ReadClient::new(connector);
    reads.watch_events(0, None, |_| ControlFlow::Continue(())).await.expect_err("none");
    reads.verify_pledges(&[1], Consistency::Linearizable).await.expect_err("none");
    all_meant(&node, 5);
}

#[tokio::test]
async fn a_client_that_only_opens_a_stream_learns_the_cluster_id() {
    let node = FakeNode::start(Script { cluster_id: Some(MEANT), ..Default::default() }).await;
    let addresses = std::slice::from_ref(&node.address);
    let connectors: [Connector; 5] =
        std::array::from_fn(|_| Connector::plaintext(addresses, Duration::from_secs(20)));
    let [submit, deliver, watch, verify, payments] = connectors.clone();

    let options = SubmitOptions { run: "t".to_owned(), in_flight: 1, first_chunk: 1 };
    let chunks = vec![vec![Trade::default()]];
    let exchange = ExchangeClient::new(submit);
    exchange.submit_trades("2021-12-16", chunks, &options, |_| {}).await.expect_err("no script");
    ExchangeClient::new(deliver).deliver_day("2021-12-16", 0, |_| {}).await.expect_err("no script");
    let reads = ReadClient::new(watch);
    reads.watch_events(0, None, |_| ControlFlow::Continue(())).await.expect_err("no script");
    let reads = ReadClient::new(verify);
    reads.verify_pledges(&[1], Consistency::Linearizable).await.expect_err("no script");
    instructions::read(&payments, Default::default()).await.expect_err("no script");

    for (index, connector) in connectors.iter().enumerate() {
        assert!(connector.cluster_id().is_some_and(|id| id == MEANT), "stream {index}");
    }
}

#[tokio::test]
async fn a_backup_says_which_cluster_is_meant() {
    let (node, connector) = node().await;
    let client = BackupClient::new(connector);
    let folder = tempfile::tempdir().expect("a folder");
    let options = FollowOptions::new(folder.path().join("log"));
    let followed = follow(&client, &options, pending(), |_, _| {});
    timeout(Duration::from_secs(20), followed).await.expect("ended").expect_err("no script");
    client.begin(&node.address, "id").await.expect_err("no script answers");
    client.end(&node.address, "id", false).await;
    all_meant(&node, 3);
}

#[tokio::test]
async fn a_trade_meant_for_another_cluster_is_refused_at_once() {
    let settle = |_| Err(status(Code::FailedPrecondition, "OTHER_CLUSTER", &[]));
    let script = Script { settle_trade: Box::new(settle), ..Default::default() };
    let node = FakeNode::start(script).await;
    let connector = Connector::plaintext_meaning(std::slice::from_ref(&node.address), MEANT);
    let request = SettleTradeRequest { request_id: "a".to_owned(), ..Default::default() };
    let refused = ExchangeClient::new(connector).settle_trade(request).await;
    assert!(
        matches!(&refused, Err(ClientError::Rejected(no)) if no.reason == "OTHER_CLUSTER"),
        "{refused:?}"
    );
}
