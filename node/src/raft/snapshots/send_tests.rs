//! A snapshot from one snapshots to another over the real messages: what arrives,
//! and what the receiver answers to what it cannot take.

use std::convert::Infallible;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use prost::Message as _;
use registry_proto::storage::SnapshotManifest;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;
use tokio::sync::Barrier;
use tonic::body::Body;
use tonic::codegen::http;
use tonic::{Code, Request, Streaming};
use tonic_prost::ProstCodec;
use tower::{Service, service_fn};

use super::*;
use crate::raft::snapshots::receive;
use crate::raft::state_machine::as_snapshot;
use crate::storage::tests::made;
use crate::storage::{LogCounters, SnapshotStore};

const SENDER: u64 = 12;

/// The receiving node's peer port, as far as snapshots go.
#[derive(Clone)]
struct Receiver {
    snapshots: SnapshotStore,
    breaks_off: Arc<AtomicBool>,
    installs_asked: Arc<AtomicU64>,
    /// Whom installing waits for as it begins, goes on and ends.
    installing: Option<Arc<Barrier>>,
}

impl Service<http::Request<Body>> for Receiver {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let node = self.clone();
        Box::pin(async move {
            let held = |request: Request<SnapshotOffer>| async {
                let manifest = request.into_inner().manifest;
                let held = receive::held(&node.snapshots, SENDER, manifest);
                held.await.map(Response::new)
            };
            let install = |request: Request<Streaming<SnapshotPart>>| async {
                node.installs_asked.fetch_add(1, Ordering::Relaxed);
                if node.breaks_off.load(Ordering::Relaxed) {
                    return Err(Status::unavailable("the connection was lost"));
                }
                let parts = request.into_inner();
                let installing = node.installing.clone();
                let install = |_, _| async move {
                    if let Some(test) = installing {
                        for _begun_goes_on_ended in 0..3 {
                            test.wait().await;
                        }
                    }
                    Ok(())
                };
                receive::receive(&node.snapshots, SENDER, parts, install).await?;
                Ok(Response::new(SnapshotReply::default()))
            };
            match request.uri().path() {
                "/peer.v1.RaftService/OfferSnapshot" => {
                    let mut grpc = tonic::server::Grpc::new(ProstCodec::default());
                    Ok(grpc.unary(service_fn(held), request).await)
                }
                "/peer.v1.RaftService/InstallSnapshot" => {
                    let mut grpc = tonic::server::Grpc::new(ProstCodec::default());
                    Ok(grpc.client_streaming(service_fn(install), request).await)
                }
                _ => Ok(Status::unimplemented("not a method for snapshots").into_http()),
            }
        })
    }
}

struct Bed {
    _origin: TempDir,
    home: TempDir,
    sent: SnapshotFolder,
    receiver: Receiver,
}

impl Bed {
    /// The receiver has a snapshot of its own already, at log index 3.
    async fn new() -> Self {
        let (_origin, sent) = made(5).await;
        let home = tempfile::tempdir().expect("temporary folder");
        let snapshots = SnapshotStore::open(home.path()).expect("snapshots").of_cluster("ours");
        let (_earlier, earlier) = made(3).await;
        let own = home.path().join("staging-own");
        fs::rename(&earlier.path, &own).expect("moved");
        snapshots.keep(&own).expect("kept");
        let receiver = Receiver {
            snapshots,
            breaks_off: Arc::default(),
            installs_asked: Arc::default(),
            installing: None,
        };
        Self { _origin, home, sent, receiver }
    }

    async fn send(&self) -> Result<Response<SnapshotReply>, Status> {
        let client = RaftServiceClient::new(self.receiver.clone());
        let snapshot = as_snapshot(self.sent.clone()).expect("a snapshot");
        let pace = SnapshotRateLimiter::new(Arc::new(LogCounters::default()), 0);
        send(client, Vote::new_committed(1, SENDER), snapshot, pace, |_| ()).await
    }

    fn change_manifest(&self, change: impl FnOnce(&mut SnapshotManifest)) {
        let path = self.sent.path.join(MANIFEST);
        let bytes = fs::read(&path).expect("read");
        let mut manifest = SnapshotManifest::decode(&bytes[..]).expect("a manifest");
        change(&mut manifest);
        fs::write(&path, manifest.encode_to_vec()).expect("written");
    }

    /// The snapshot that arrived and waits to be installed, whole.
    fn arrived(&self) {
        let listing = fs::read_dir(self.home.path()).expect("listed");
        let mut paths = listing.map(|item| item.expect("an item").path());
        let arrived = paths.find(|path| path.display().to_string().contains("arrived"));
        let found = SnapshotFolder::look(&arrived.expect("a snapshot arrived")).expect("whole");
        assert_eq!((found.mark, found.files), (self.sent.mark.clone(), self.sent.files.clone()));
    }

    fn installs_asked(&self) -> u64 {
        self.receiver.installs_asked.load(Ordering::Relaxed)
    }

    /// The refusal, by a receiver that has what it had.
    async fn refused(&self) -> Status {
        let status = self.send().await.expect_err("refused");
        let latest = self.receiver.snapshots.latest().expect("readable").expect("its own");
        assert_eq!(latest.mark.last_applied.unwrap_or_default().index, 3);
        assert_eq!(latest.first_damaged().expect("readable"), None);
        status
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_holds_the_files_already_gets_the_manifest_alone() {
    let mut bed = Bed::new().await;
    bed.send().await.expect("taken");
    bed.arrived();
    // Started again before it was installed; then nothing can be read at the sender.
    bed.receiver.snapshots = SnapshotStore::open(bed.home.path()).expect("snapshots");
    for file in bed.sent.files.iter().filter(|file| file.length_bytes > 0) {
        fs::remove_file(bed.sent.path.join(&file.name)).expect("removed");
    }
    bed.send().await.expect("taken");
    bed.arrived();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_connection_is_no_reason_to_refuse_the_next_attempt() {
    let bed = Bed::new().await;
    bed.receiver.breaks_off.store(true, Ordering::Relaxed);
    assert_eq!(bed.refused().await.code(), Code::Unavailable);
    bed.receiver.breaks_off.store(false, Ordering::Relaxed);
    bed.send().await.expect("taken");
    bed.arrived();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sender_that_goes_away_after_the_last_byte_leaves_an_installed_snapshot() {
    let mut bed = Bed::new().await;
    let installing = Arc::new(Barrier::new(2));
    bed.receiver.installing = Some(installing.clone());
    tokio::select! {
        _ = bed.send() => panic!("answered before it was installed"),
        _begun = installing.wait() => {}
    }
    let ended = async {
        for _goes_on_ended in 0..2 {
            installing.wait().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), ended).await.expect("installed to the end");
}

#[tokio::test(flavor = "multi_thread")]
async fn bytes_that_changed_on_the_way_are_refused_and_then_sent_again() {
    let bed = Bed::new().await;
    let table = bed.sent.files.iter().max_by_key(|file| file.length_bytes).expect("files");
    let path = bed.sent.path.join(&table.name);
    let right = fs::read(&path).expect("read");
    let mut wrong = right.clone();
    wrong[right.len() / 2] ^= 1;
    fs::write(&path, wrong).expect("written");
    let status = bed.refused().await;
    assert_eq!(status.code(), Code::DataLoss, "{status}");
    assert!(status.message().contains(&table.name), "{status}");
    assert!(status.message().contains("resends it automatically"), "{status}");

    fs::write(&path, right).expect("written");
    bed.send().await.expect("taken");
    bed.arrived();
}

/// As when a disk changes a table before it is hashed for the first time.
#[tokio::test(flavor = "multi_thread")]
async fn a_table_that_was_rotten_when_it_was_hashed_goes_no_further() {
    let bed = Bed::new().await;
    let tables = bed.sent.files.iter().filter(|file| file.name.ends_with(".sst"));
    let table = tables.max_by_key(|file| file.length_bytes).expect("a table").clone();
    assert_eq!(bed.sent.unreadable().expect("looked at"), None);
    let path = bed.sent.path.join(&table.name);
    let mut rotten = fs::read(&path).expect("read");
    rotten[8] ^= 1;
    fs::write(&path, &rotten).expect("written");
    bed.change_manifest(|manifest| {
        let listed = manifest.files.iter_mut().find(|file| file.name == table.name);
        listed.expect("listed").sha256 = Sha256::digest(&rotten).to_vec().into();
    });

    let status = bed.refused().await;
    assert_eq!(status.code(), Code::DataLoss, "{status}");
    assert!(status.message().contains("cannot be read"), "{status}");
    assert!(damage(&bed.sent).expect("looked at").is_some(), "the sender finds it too");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_that_goes_while_it_is_looked_at_is_not_damaged() {
    for goes in ["CURRENT", ".sst"] {
        let (_origin, sent) = made(5).await;
        assert_eq!(damage(&sent).expect("looked at"), None);
        let gone = sent.files.iter().filter(|file| file.name.ends_with(goes));
        gone.for_each(|file| fs::remove_file(sent.path.join(&file.name)).expect("removed"));
        let found = damage(&sent);
        assert!(found.is_err(), "without {goes}: {found:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_a_node_cannot_take_is_refused_with_the_reason_before_it_is_sent() {
    type Change = fn(&mut SnapshotManifest);
    let cases: [(Change, Code, &str); 4] = [
        (
            |manifest| manifest.files[0].length_bytes = 1 << 60,
            Code::ResourceExhausted,
            "free some space or enlarge its disk",
        ),
        (
            |manifest| manifest.cluster_id = "theirs".to_owned(),
            Code::FailedPrecondition,
            "to cluster theirs, but this node belongs to ours",
        ),
        (
            |manifest| manifest.format += 1,
            Code::FailedPrecondition,
            "run the release that wrote this data",
        ),
        (
            |manifest| manifest.files[0].name = "../escape".to_owned(),
            Code::InvalidArgument,
            "not a plain file name",
        ),
    ];
    for (change, code, why) in cases {
        let bed = Bed::new().await;
        let right = fs::read(bed.sent.path.join(MANIFEST)).expect("read");
        bed.change_manifest(change);
        let status = bed.refused().await;
        assert_eq!(status.code(), code, "{status}");
        assert!(status.message().contains(why), "{status}");
        assert_eq!(bed.installs_asked(), 0, "{why}");

        fs::write(bed.sent.path.join(MANIFEST), right).expect("written");
        bed.send().await.expect("the right one is taken as ever");
        bed.arrived();
    }
}
