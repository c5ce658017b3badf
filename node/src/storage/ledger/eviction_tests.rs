//! Finished records are read from RocksDB: while the node runs, after a start, and after a snapshot
//! is installed.

use std::path::Path;

use registry_ledger::{
    AccountId, BankReference, Command, Fen, Ledger, Price, Quantity, Repo, RepoCommand, RepoId,
    RepoTerms, calendar,
};

use super::database::LedgerDatabase;
use super::records::{RECORD_PREFIX, SUMMARY_PREFIX};
use super::stored_days_tests::{BANK, Books, day, instrument, open};
use crate::consensus_types::{LeaderId, LogId, wire};
use crate::storage::StorageError;

/// Proposes a repo, and declines it unless it is to stay on offer.
fn add_repo(books: &mut Books, is_declined: bool) {
    books.now = calendar::beijing_midnight(day(0));
    let terms = Box::new(RepoTerms {
        seller: AccountId(1),
        buyer: AccountId(2),
        seller_bank: BANK,
        buyer_bank: BANK,
        instrument: instrument(),
        quantity: Quantity(100),
        opening_price: Price(4_306),
        return_price: Price(4_310),
        return_date: day(4),
        grace_ms: 1_000,
    });
    books.apply(Command::Repo(RepoCommand::Propose { terms, time_to_live_ms: 1_000 }));
    if is_declined {
        let (repo, reason) = (RepoId(repos(&books.whole).len() as u64), "no".to_owned());
        books.apply(Command::Repo(RepoCommand::Decline { repo, account: AccountId(2), reason }));
    }
}

fn repos(ledger: &Ledger) -> Vec<Repo> {
    ledger.repos_after(None, None, 0, usize::MAX)
}

#[tokio::test]
async fn ended_entries_leave_memory_and_are_read_back() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let (threads, store, ledger) = open(folder.path());
    let mut books = Books::new(ledger);
    [true, false, true].into_iter().for_each(|is_declined| add_repo(&mut books, is_declined));
    store.evict_written(&mut books.lean);
    assert_eq!(books.lean.entries_in_memory(), 3, "nothing is written yet");

    let snapshot = folder.path().join("snapshot");
    let made = store.checkpoint(books.changed(), snapshot.clone()).await.expect("queued");
    made.finished().await.expect("made");
    store.evict_written(&mut books.lean);
    assert_eq!((books.lean.entries_in_memory(), repos(&books.lean)), (1, repos(&books.whole)));
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");

    let copy = LedgerDatabase::open_read_only(&snapshot).expect("opened");
    let copied = copy.load_verified().expect("intact").ledger;
    assert_eq!((copied.entries_in_memory(), repos(&copied)), (1, repos(&books.whole)));
    copy.close();

    let (threads, store, restarted) = open(folder.path());
    assert_eq!((restarted.entries_in_memory(), repos(&restarted)), (1, repos(&books.whole)));
    store.flush(books.changed()).await.expect("queued").finished().await.expect("written");
    let prepared = store.prepare_replacement(snapshot).await.expect("queued");
    let installed = prepared.finished().await.expect("intact").ledger;
    let replaced = store.replace(installed.journal().leaves()).await.expect("queued");
    replaced.finished().await.expect("replaced");
    books.lean = installed;
    assert_eq!((books.lean.entries_in_memory(), repos(&books.lean)), (1, repos(&books.whole)));

    // The rounds that the replaced ledger wrote must not count for the installed ledger.
    add_repo(&mut books, true);
    let _unwritten = books.changed();
    store.evict_written(&mut books.lean);
    assert_eq!((books.lean.entries_in_memory(), repos(&books.lean)), (2, repos(&books.whole)));
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");
}

/// Writes two finished days, a third day and a payment, and returns the books.
fn written_books(folder: &Path) -> (LedgerDatabase, Books) {
    let database = LedgerDatabase::open(folder).expect("opens");
    let mut books = Books::new(database.load_verified().expect("empty").ledger);
    // The officer of these books can book the payment only before the last activation.
    books.activate_rules_up_to(registry_ledger::SAFE_BY_DEFAULT - 1);
    let reference = BankReference::parse("A1").expect("a reference");
    let booking = Box::new(Command::Deposit { account: AccountId(1), bank: BANK, amount: Fen(1) });
    books.apply(Command::Payment { reference, booking });
    (0..3).for_each(|number| books.settle(day(number)));
    books.activate_rules_up_to(registry_ledger::RULES_KNOWN);
    let mut write = books.changed();
    let leader_id = <LeaderId as openraft::vote::RaftLeaderId>::new(1, 11);
    write.mark.last_applied = Some(wire::log_id_out(&LogId { leader_id, index: 9 }));
    database.write(&write).expect("written");
    (database, books)
}

/// Returns the first stored key that begins with `prefix`, with its value.
fn first_with(database: &LedgerDatabase, prefix: &[u8]) -> (Box<[u8]>, Box<[u8]>) {
    let found = database.with_db(|db| {
        let mut all = db.full_iterator(rocksdb::IteratorMode::Start).flatten();
        Ok(all.find(|(key, _)| key.starts_with(prefix)))
    });
    found.expect("open").expect("a key")
}

fn change_last_byte(database: &LedgerDatabase, prefix: &[u8]) {
    let (key, mut value) = first_with(database, prefix);
    value[value.len() - 1] ^= 1;
    database.with_db(|db| db.put(key, value).map_err(StorageError::rocks("put"))).expect("written");
}

#[test]
fn a_start_reads_neither_finished_days_nor_payments_but_a_restore_does() {
    // The kinds of a batch of trades and of a payment.
    for kind in [9, 28] {
        let folder = tempfile::tempdir().expect("temporary folder");
        let (database, mut books) = written_books(folder.path());
        books.lean = database.load_quickly().expect("intact").ledger;
        assert_eq!(books.check(), [day(0), day(1)]);
        assert_eq!(books.lean.entries_in_memory(), 0);

        change_last_byte(&database, &[RECORD_PREFIX, kind]);
        let started = database.load_quickly().expect("the record is skipped").ledger;
        assert_eq!(started.state_digest(), books.whole.state_digest());
        assert!(database.load_verified().is_err(), "kind {kind}");
    }
}

#[test]
fn a_start_verifies_all_other_records_and_survives_a_wrong_summary() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let (database, mut books) = written_books(folder.path());
    change_last_byte(&database, &[SUMMARY_PREFIX]);
    books.lean = database.load_quickly().expect("the records are intact").ledger;
    assert_eq!(books.check(), [day(0), day(1)]);
    assert_eq!(books.changed().changes.summaries().len(), 3, "all summaries are written again");

    // The kind of an instrument.
    change_last_byte(&database, &[RECORD_PREFIX, 4]);
    assert!(database.load_quickly().is_err());
}
