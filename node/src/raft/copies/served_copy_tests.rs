//! Folders that are no whole copy are refused, with the reason.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use openraft::vote::RaftLeaderId as _;
use registry_ledger::{
    AccountId, AccountKind, Approval, Command, Entry, Genesis, InstrumentCode, Ledger, LedgerTime,
    Member, Price, Quantity, Receipt, uscc,
};
use registry_proto::storage::AppliedMark;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;

use crate::config::Config;
use crate::consensus_types::wire;
use crate::consensus_types::{LeaderId, LogId, StoredMembership};
use crate::raft::cluster_tests::configs;
use crate::raft::copies::served_copy::StoredCopy;
use crate::storage::damage::{alter_balances, alter_format};
use crate::storage::{LedgerStore, LedgerWrite, LogStore, MARK_FORMAT, StorageThreads, storage_id};

const MAKER: &str = "registry/officer-1";
const CHECKER: &str = "registry/officer-2";
/// Tonnes of account 1.
const ISSUED: i64 = 70_400;

/// A small registry on disk, as a node that was stopped leaves it: one account.
pub(crate) struct Stored {
    _folder: TempDir,
    pub(crate) config: Config,
}

/// What is asked of a ledger, one entry each.
struct Writing {
    ledger: Ledger,
    log_index: u64,
}

impl Writing {
    fn apply(&mut self, actor: &str, command: Command) -> Receipt {
        self.log_index += 1;
        let entry = Entry {
            term: 1,
            log_index: self.log_index,
            proposed_at: LedgerTime(1_639_620_000_000),
            salt: [7; 32],
            actor: actor.to_owned(),
            request: None,
            command,
        };
        let receipt = self.ledger.apply(&entry).outcome.expect("a valid command");
        self.ledger.seal();
        receipt
    }

    /// Under maker-checker.
    fn controlled(&mut self, command: Command) {
        let content = format!("{command:?}").into_bytes();
        let content_sha256 = Sha256::digest(&content).into();
        let propose = Command::Propose { content: content.clone(), time_to_live_ms: 1_000 };
        let Receipt::Proposed { proposal, .. } = self.apply(MAKER, propose) else {
            panic!("a proposal")
        };
        let content = Some((content, Box::new(command)));
        self.apply(CHECKER, Command::Approve(Approval { proposal, content_sha256, content }));
    }
}

impl Stored {
    pub(crate) async fn new() -> Self {
        let folder = tempfile::tempdir().expect("temporary folder");
        let config = configs(folder.path()).remove(0);
        let data = config.node.data_dir.clone();
        std::fs::create_dir_all(&data).expect("created");
        let threads = StorageThreads::default();
        let log = LogStore::open(&data.join("log"), &threads).expect("a log");
        let id = storage_id::open(&data, true).expect("an id");
        let (store, opened) = LedgerStore::open(&data.join("ledger"), &threads).expect("opens");
        // The ledger is boxed, because it is large and this future would hold several copies.
        let (mut ledger, log_index) = {
            let mut writing = Writing { ledger: opened.ledger, log_index: 0 };
            market(&mut writing, &config.cluster_id, id);
            (Box::new(writing.ledger), writing.log_index)
        };
        let changes = ledger.take_changes();
        let events = ledger.take_events().into_iter().map(Arc::new).collect();
        let leader_id = LeaderId::new(1, 11);
        let mark = AppliedMark {
            format: MARK_FORMAT,
            last_applied: Some(wire::log_id_out(&LogId { leader_id, index: log_index })),
            membership: Some(wire::stored_membership_out(&StoredMembership::default())),
            state_digest: ledger.state_digest().0.to_vec().into(),
            answers_digest: ledger.answers_digest().0.to_vec().into(),
        };
        let written = store.flush(LedgerWrite { changes, events, mark }).await.expect("queued");
        written.finished().await.expect("written");
        drop((store, log));
        tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");
        Self { _folder: folder, config }
    }

    fn data(&self) -> &Path {
        &self.config.node.data_dir
    }

    fn ledger(&self) -> PathBuf {
        self.data().join("ledger")
    }

    pub(crate) fn open(&self) -> anyhow::Result<StoredCopy> {
        StoredCopy::open(Arc::new(self.config.clone()), self.data(), false)
    }

    fn refused(&self) -> String {
        let Err(error) = self.open() else { panic!("a damaged copy was opened") };
        format!("{error:#}")
    }
}

fn market(writing: &mut Writing, cluster_id: &str, storage_id: [u8; 16]) {
    let instrument = InstrumentCode::parse("CEA-2020").expect("an instrument");
    writing.apply(
        "operator/1",
        Command::Genesis(Genesis {
            cluster_id: cluster_id.to_owned(),
            layout: "dual-city".to_owned(),
            cities: vec![("shanghai".to_owned(), vec![Member { node_id: 11, storage_id }])],
        }),
    );
    let reference_price = Price(4_306);
    writing.apply(MAKER, Command::RegisterInstrument { instrument, reference_price });
    let first_17 = "91440300000000001".to_owned();
    let check = uscc::check_character(&first_17).expect("digits");
    let (uscc, name) = (format!("{first_17}{check}"), "Firm 1".to_owned());
    writing.apply(MAKER, Command::OpenAccount { uscc, name, kind: AccountKind::Emitter });
    let (account, quantity, document) = (AccountId(1), Quantity(ISSUED), "letter 9".to_owned());
    writing.controlled(Command::Issue { account, instrument, quantity, document });
}

#[tokio::test]
async fn an_altered_account_is_refused() {
    let stored = Stored::new().await;
    assert_eq!(ISSUED, 70_400);
    // As a short number, and one tonne more.
    alter_balances(&stored.ledger(), &[0x80, 0xa6, 0x04], &[0x81, 0xa6, 0x04]);
    let refused = stored.refused();
    assert!(refused.contains("do not match the digest"), "{refused}");
}

#[tokio::test]
async fn a_folder_that_is_no_whole_copy_is_refused_with_its_reason() {
    let stored = Stored::new().await;
    let empty = tempfile::tempdir().expect("temporary folder");
    let opened = StoredCopy::open(Arc::new(stored.config.clone()), empty.path(), false);
    let Err(error) = opened else { panic!("an empty folder was opened") };
    assert!(format!("{error:#}").contains("neither a node's data folder nor a snapshot"));

    let mut other = stored.config.clone();
    other.cluster_id = "another".to_owned();
    let opened = StoredCopy::open(Arc::new(other), stored.data(), false);
    let Err(error) = opened else { panic!("another cluster's copy was opened") };
    assert!(format!("{error:#}").contains("belongs to cluster"), "{error:#}");

    let table = std::fs::read_dir(stored.ledger()).expect("listed").find_map(|item| {
        let path = item.expect("listed").path();
        path.extension().is_some_and(|extension| extension == "sst").then_some(path)
    });
    let table = table.expect("a table");
    let whole = std::fs::read(&table).expect("readable");
    std::fs::remove_file(&table).expect("removed");
    assert!(stored.refused().contains("the copy is damaged"), "{}", stored.refused());
    std::fs::write(&table, &whole).expect("written");
    drop(stored.open().expect("whole again"));

    let mark = stored.data().join("storage.id");
    std::fs::remove_file(&mark).expect("removed");
    assert!(stored.refused().contains("storage.id"), "{}", stored.refused());
    std::fs::write(&mark, [7; 16]).expect("written");

    alter_format(&stored.ledger());
    assert!(stored.refused().contains("has format"), "{}", stored.refused());
}
