//! Ended entries go to a spill file: while the node runs, when it starts, and when it installs a
//! snapshot.

use std::fs;

use registry_ledger::{
    AccountId, Command, Ledger, Price, Quantity, Repo, RepoCommand, RepoId, RepoTerms,
    SpillFile as _, calendar,
};

use super::spill::UnnamedFile;
use super::stored_days_tests::{BANK, Books, day, instrument, open};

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
    store.evict_ended(&mut books.lean);
    assert_eq!(books.lean.entries_in_memory(), 3, "nothing is written yet");

    let snapshot = folder.path().join("snapshot");
    let made = store.checkpoint(books.changed(), snapshot.clone()).await.expect("queued");
    made.finished().await.expect("made");
    store.evict_ended(&mut books.lean);
    assert_eq!((books.lean.entries_in_memory(), repos(&books.lean)), (1, repos(&books.whole)));
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");

    let (threads, store, restarted) = open(folder.path());
    let prepared = store.prepare_replacement(snapshot).await.expect("queued");
    let installed = prepared.finished().await.expect("intact").ledger;
    let replaced = store.replace(installed.journal().leaves()).await.expect("queued");
    replaced.finished().await.expect("replaced");
    for ledger in [restarted, installed] {
        assert_eq!((ledger.entries_in_memory(), repos(&ledger)), (1, repos(&books.whole)));
    }
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");
}

#[test]
fn the_file_recovers_from_a_failed_write_and_has_no_name() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let directory = folder.path().join("data");
    let file = UnnamedFile::next_to(&directory.join("ledger"));
    assert_eq!(file.append(b"lost"), None);
    assert!(file.read(0, &mut [0]).is_err());

    fs::create_dir(&directory).expect("created");
    assert_eq!([file.append(b"one"), file.append(b"two")], [Some(0), Some(3)]);
    let mut bytes = [0; 4];
    assert_eq!((file.read(2, &mut bytes), &bytes), (Ok(()), b"etwo"));
    assert!(file.read(3, &mut bytes).is_err());
    assert_eq!(fs::read_dir(&directory).expect("listed").count(), 0);
}
