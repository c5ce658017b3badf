//! The scrubber on the files of open stores.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::sync::atomic::{AtomicBool, Ordering};

use openraft::storage::{RaftLogStorage as _, RaftSnapshotBuilder as _, RaftStateMachine as _};
use tempfile::TempDir;

use super::*;
use crate::consensus_types::Vote;
use crate::raft::state_machine::StateMachine;
use crate::storage::repair::RepairFolders;
use crate::storage::tests::{append, entry, open_machine};
use crate::storage::{LogStore, MANIFEST, StorageThreads};

struct Node {
    log: LogStore,
    _machine: StateMachine,
    files: Scrubbed,
    folder: TempDir,
}

/// Opens stores with log entries in a table and in the write-ahead file, and with a snapshot.
async fn node() -> Node {
    let folder = tempfile::tempdir().expect("a folder");
    let data = folder.path();
    let mut log = LogStore::open(&data.join("log"), &StorageThreads::default()).expect("log");
    let storage_id = storage_id::open(data, true).expect("an id");
    log.save_vote(&Vote::new_committed(3, 11)).await.expect("vote");
    append(&mut log, (0..50).map(|index| entry(3, index, 1_000)).collect()).await;
    log.settle().expect("flushed");
    for index in 50..90 {
        append(&mut log, vec![entry(3, index, 1_000)]).await;
    }
    let mut machine = open_machine(data);
    machine.get_snapshot_builder().await.build_snapshot().await.expect("a snapshot");
    let snapshots = SnapshotStore::open(&data.join("snapshots")).expect("snapshots");
    let later_members = LaterMembers::default();
    later_members.store(data, &[(14, "sh-4:7402".into())]).expect("stored");
    let files = Scrubbed {
        data: data.to_owned(),
        snapshots,
        storage_id,
        has_epochs: [false; 2],
        later_members,
    };
    Node { log, _machine: machine, files, folder }
}

impl Node {
    fn scrub(&self, scope: Scope) -> Vec<FileKind> {
        let (mut pace, _cancel) = Pace::new();
        let found = self.files.scrub(scope, &mut pace).expect("a complete pass");
        found.into_iter().map(|damage| damage.kind).collect()
    }

    /// Returns the largest file in a folder whose name contains `part`.
    fn file(&self, folder: impl AsRef<Path>, part: &str) -> PathBuf {
        let files = fs::read_dir(self.folder.path().join(folder)).expect("a folder").flatten();
        let files = files.filter(|file| file.file_name().to_string_lossy().contains(part));
        files.max_by_key(|file| file.metadata().expect("a file").len()).expect(part).path()
    }
}

/// Inverts the byte at a percentage of the file's length. A second call undoes the first.
fn flip(path: &Path, percent: u64) {
    let file = OpenOptions::new().read(true).write(true).open(path).expect("a file");
    let (at, mut byte) = (file.metadata().expect("a file").len() * percent / 100, [0]);
    file.read_exact_at(&mut byte, at).expect("read");
    file.write_all_at(&[!byte[0]], at).expect("written");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flipped_byte_is_found_in_every_kind_of_file() {
    use FileKind::{AcknowledgementMark, Ledger, Log, Snapshot, StorageId, WriteAhead};
    use Scope::{Metadata, Tables};

    let node = node().await;
    let snapshot = node.files.snapshots.latest_path().expect("listed").expect("a snapshot");
    let cases = [
        (node.file("", "storage.id"), 50, Metadata, StorageId),
        (node.file("", "later-members"), 10, Metadata, FileKind::LaterMembers),
        (node.file("log", ".mark"), 50, Metadata, AcknowledgementMark),
        (node.file("log", ".log"), 40, Metadata, WriteAhead),
        (node.file("log", ".log"), 99, Metadata, WriteAhead),
        (node.file("log", "CURRENT"), 80, Metadata, Log),
        (node.file("log", "MANIFEST"), 50, Metadata, Log),
        (node.file("ledger", "MANIFEST"), 50, Metadata, Ledger),
        (node.file("log", ".sst"), 1, Tables, Log),
        // This byte lies beyond the first slice.
        (node.file("log", ".sst"), 90, Tables, Log),
        (node.file("ledger", ".sst"), 1, Tables, Ledger),
        (node.file(&snapshot, "MANIFEST"), 50, Tables, Snapshot),
        (node.file(&snapshot, MANIFEST), 10, Tables, Snapshot),
    ];
    for (path, percent, scope, kind) in cases {
        assert_eq!(node.scrub(scope), [], "before {}", path.display());
        flip(&path, percent);
        assert_eq!(node.scrub(scope), [kind], "{percent}% into {}", path.display());
        flip(&path, percent);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_write_of_the_later_members_is_damage_until_it_is_repeated() {
    let node = node().await;
    let (file, data) = (&node.files.later_members, node.folder.path());
    let members = [(15, "sh-5:7402".to_owned())];
    file.store(&data.join("storage.id"), &members).expect_err("the path is not a folder");
    assert_eq!(node.scrub(Scope::Metadata), [FileKind::LaterMembers]);
    file.store_again(data).expect("stored");
    assert_eq!(node.scrub(Scope::Metadata), []);
    assert_eq!(LaterMembers::read(data), members);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_table_and_a_cut_write_ahead_file_are_found() {
    let node = node().await;
    fs::remove_file(node.file("log", ".sst")).expect("removed");
    assert_eq!(node.scrub(Scope::Tables), [FileKind::Log]);
    let file = OpenOptions::new().write(true).open(node.file("log", ".log")).expect("a file");
    file.set_len(file.metadata().expect("a file").len() - 5).expect("cut");
    assert_eq!(node.scrub(Scope::Metadata), [FileKind::WriteAhead]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_ahead_file_and_the_second_copy_of_the_vote_are_repaired_from_memory() {
    let node = node().await;
    let surviving_vote = || RepairFolders::of(node.folder.path()).surviving_vote();
    flip(&node.file("log", ".log"), 40);
    flip(&node.file("log", ".mark"), 10);
    assert_eq!(node.scrub(Scope::Metadata), [FileKind::AcknowledgementMark, FileKind::WriteAhead]);
    assert_eq!(surviving_vote(), None);
    node.log.settle().expect("flushed");
    node.log.rewrite_mark().await.expect("written");
    assert_eq!((node.scrub(Scope::Metadata), node.scrub(Scope::Tables)), (vec![], vec![]));
    assert_eq!(surviving_vote(), node.log.voted_for());
}

#[tokio::test(flavor = "multi_thread")]
async fn files_that_are_written_and_deleted_during_a_pass_are_not_damage() {
    let node = node().await;
    let (mut log, is_done) = (node.log.clone(), AtomicBool::new(false));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for index in 90..400 {
                futures::executor::block_on(append(&mut log, vec![entry(3, index, 3_000)]));
                if index % 20 == 0 {
                    log.settle().expect("flushed");
                }
            }
            is_done.store(true, Ordering::Relaxed);
        });
        while !is_done.load(Ordering::Relaxed) {
            assert_eq!((node.scrub(Scope::Metadata), node.scrub(Scope::Tables)), (vec![], vec![]));
        }
    });
}
