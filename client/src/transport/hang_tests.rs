//! Nodes that take connections and say nothing: nobody waits for them for long, and what
//! they were never asked is not said to be unknown.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use registry_proto::registry::{
    Consistency, DayReply, GetDayRequest, OpenAccountReply, OpenAccountRequest,
};
use tokio::time::{Instant, timeout};
use tonic::{Code, Status};

use crate::transport::connect::Route;
use crate::transport::fake_node::{FakeNode, Nobody, Script, status};
use crate::transport::hedge::SLOW_NODE_PENALTY_INTERVAL;
use crate::transport::silent::Silent;
use crate::transport::tls_tests::{make_pki, server_tls};
use crate::{
    ClientError, Cluster, Connector, Identity, OperatorClient, ReadClient, RegistryClient,
};

/// No test here waits so long.
const LONG: Duration = Duration::from_secs(60);
const SHORT: Duration = Duration::from_millis(200);

fn script() -> Script {
    Script {
        open_account: Box::new(|_| Ok(OpenAccountReply { stamp: None, account_id: 5 })),
        get_day: Box::new(|_| Ok(DayReply::default())),
        tells_status: true,
        ..Default::default()
    }
}

fn cluster(pki: &Path, addresses: &[&str]) -> Cluster {
    let identity = Identity::from_pki(pki, "registry-officer-1").expect("made by init");
    let mut cluster = Cluster::new(addresses.iter().copied(), identity);
    cluster.connect_timeout = SHORT;
    cluster
}

fn get_day() -> GetDayRequest {
    GetDayRequest { date: "2021-12-16".to_owned(), consistency: Consistency::Linearizable.into() }
}

#[tokio::test]
async fn what_hangs_before_its_first_word_was_asked_nothing() {
    let dir = tempfile::tempdir().expect("a folder");
    make_pki(dir.path());
    for silent in [Silent::tcp().await, Silent::tls(dir.path(), "sh-1").await] {
        let mut cluster = cluster(dir.path(), &[&silent.address]);
        cluster.call_timeout = 3 * SHORT;
        let registry = RegistryClient::new(cluster.connector().expect("well-formed"));
        let error = registry.open_account(OpenAccountRequest::default()).await;
        assert!(matches!(error, Err(ClientError::Unavailable { write: true, .. })), "{error:?}");
    }
}

#[tokio::test]
async fn a_machine_that_hung_once_is_not_lost_for_good() {
    let dir = tempfile::tempdir().expect("a folder");
    make_pki(dir.path());
    let node = FakeNode::start_tls_late(script(), server_tls(dir.path())).await;
    let cluster = cluster(dir.path(), &[&node.address]);
    let registry = RegistryClient::new(cluster.connector().expect("well-formed"));
    let reply = registry.open_account(OpenAccountRequest::default()).await;
    assert_eq!(reply.expect("the second connection is served").account_id, 5);
}

#[tokio::test]
async fn a_read_that_begins_at_a_silent_node_is_answered_by_another() {
    let (silent, node) = (Silent::tcp().await, FakeNode::start(script()).await);
    let addresses = [silent.address.clone(), node.address.clone()];
    let connector = Connector::plaintext_with(&addresses, LONG, LONG);
    let reads = ReadClient::new(connector.clone());
    let read = timeout(LONG / 4, reads.get_day(get_day())).await;
    read.expect("long before the first node's time is over").expect("answered");
    assert!(connector.hanging().has(0));
    assert_eq!(connector.pick(Route::Any).0, 1, "the next one begins elsewhere");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_read_gets_the_whole_call_timeout_and_runs_once_on_each_node() {
    let slow_node = async |answer: fn() -> Result<DayReply, Status>| {
        let requests = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&requests);
        let get_day = Box::new(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
            tokio::task::block_in_place(|| std::thread::sleep(6 * SHORT));
            answer()
        });
        (FakeNode::start(Script { get_day, ..script() }).await, requests)
    };
    let read = async |nodes: &[&FakeNode]| {
        let addresses = Vec::from_iter(nodes.iter().map(|node| node.address.clone()));
        ReadClient::new(Connector::plaintext_with(&addresses, LONG, SHORT)).get_day(get_day()).await
    };
    let found = || Ok(DayReply::default());
    let (alone, requests) = slow_node(found).await;
    read(&[&alone]).await.expect("the only node responds late");
    assert_eq!(requests.load(Ordering::Relaxed), 1);

    let ((first, requests), (second, _)) = (slow_node(found).await, slow_node(found).await);
    read(&[&first, &second]).await.expect("one node responds late");
    assert_eq!(requests.load(Ordering::Relaxed), 1);

    let (refusing, _) = slow_node(|| Err(status(Code::NotFound, "UNKNOWN_DAY", &[]))).await;
    let silent = Silent::tcp().await;
    let addresses = [refusing.address.clone(), silent.address.clone()];
    let reads = ReadClient::new(Connector::plaintext_with(&addresses, LONG, SHORT));
    let error = reads.get_day(get_day()).await;
    assert!(matches!(error, Err(ClientError::Rejected(_))), "{error:?}");
}

#[tokio::test]
async fn a_node_that_was_slow_is_tried_when_the_other_nodes_are_down() {
    let (node, down) = (FakeNode::start(script()).await, [Nobody::there(), Nobody::there()]);
    let addresses = [&down[0].address, &down[1].address, &node.address].map(String::clone);
    let after_slow_response = || {
        // A call ends before the node's mark would expire.
        let connector = Connector::plaintext_with(&addresses, SLOW_NODE_PENALTY_INTERVAL / 2, LONG);
        connector.hanging().note(2);
        connector
    };
    ReadClient::new(after_slow_response()).get_day(get_day()).await.expect("a read");
    let registry = RegistryClient::new(after_slow_response());
    registry.open_account(OpenAccountRequest::default()).await.expect("a write");
}

#[tokio::test]
async fn a_write_is_with_one_node_at_a_time() {
    let (silent, node) = (Silent::tcp().await, FakeNode::start(script()).await);
    let addresses = [silent.address.clone(), node.address.clone()];
    let attempt = 4 * crate::transport::hedge::HEDGE_DELAY;
    let registry = RegistryClient::new(Connector::plaintext_with(&addresses, LONG, attempt));
    let began = Instant::now();
    let request = OpenAccountRequest { request_id: "a".to_owned(), ..Default::default() };
    registry.open_account(request).await.expect("the second node answers");
    assert!(began.elapsed() >= attempt, "asked elsewhere after {:?}", began.elapsed());
    assert_eq!(node.asked(), ["a"]);
}

#[tokio::test]
async fn nobody_waits_twice_for_the_status_of_a_node_that_hangs() {
    let dir = tempfile::tempdir().expect("a folder");
    make_pki(dir.path());
    let silent = Silent::tcp().await;
    let node = FakeNode::start_tls(script(), server_tls(dir.path())).await;
    let cluster = cluster(dir.path(), &[&silent.address, &node.address]);
    let operator = OperatorClient::new(cluster.connector().expect("well-formed"));
    // What is short here is the time to connect.
    while operator.status(&node.address, 0).await.is_err() {}
    let first = operator.statuses(0).await;
    let again = operator.statuses_again(&first, 7).await;
    for nodes in [&first, &again] {
        let answered: Vec<bool> = nodes.iter().map(|node| node.status.is_ok()).collect();
        assert_eq!(answered, [false, true]);
    }
    assert_eq!(silent.taken(), 1);
}
