//! Finished days leave the memory for the disk, and come back from there: while the node
//! runs, after a restart, and after a snapshot took the place of its records.

use std::path::Path;
use std::sync::Arc;

use registry_ledger::formats::TradesHasher;
use registry_ledger::{
    AccountId, AccountKind, BankId, Chunk, ClusterCommand, Command, Date, Entry, Fen, Genesis,
    InstrumentCode, Ledger, LedgerTime, Manifest, Member, OpeningBooks, OpeningHolding, Price,
    Quantity, Trade, TradeKind, TradeNumber, calendar, uscc,
};
use registry_proto::storage::AppliedMark;

use crate::storage::{LedgerStore, LedgerWrite, MARK_FORMAT, StatementIndex, StorageThreads};

pub(super) const BANK: BankId = BankId(102);
/// The trades of a day. They fill several chunks, and several records of statuses.
const TRADES: u64 = 300;

pub(super) fn day(number: u32) -> Date {
    Date::from_yyyymmdd(20_211_213 + number).expect("a Monday to Friday")
}

pub(super) fn instrument() -> InstrumentCode {
    InstrumentCode::parse("CEA-2020").expect("an instrument")
}

/// A ledger that keeps every day, and the one whose days go to the store.
pub(super) struct Books {
    pub(super) whole: Ledger,
    pub(super) lean: Ledger,
    pub(super) now: LedgerTime,
    log_index: u64,
}

impl Books {
    pub(super) fn new(lean: Ledger) -> Self {
        let mut books = Self { whole: Ledger::new(), lean, now: LedgerTime(0), log_index: 0 };
        let member = Member { node_id: 11, storage_id: [0; 16] };
        books.apply(Command::Genesis(Genesis {
            cluster_id: "test".to_owned(),
            layout: "single-city".to_owned(),
            cities: vec![("shanghai".to_owned(), vec![member])],
        }));
        books.apply(Command::OpenBank { bank: BANK, name: "Bank".to_owned() });
        let reference_price = Price(4_306);
        books.apply(Command::RegisterInstrument { instrument: instrument(), reference_price });
        let accounts = (1..=3).map(|number| {
            let first_17 = format!("91440300{number:09}");
            let check = uscc::check_character(&first_17).expect("digits");
            let tonnes = Quantity(1_000_000);
            OpeningBooks {
                uscc: format!("{first_17}{check}"),
                name: format!("Power plant {number}"),
                kind: AccountKind::Emitter,
                holdings: vec![OpeningHolding {
                    instrument: instrument(),
                    registered: tonnes,
                    trading: tonnes,
                }],
                cash: vec![(BANK, Fen(1_000_000_000_000))],
            }
        });
        let document = "books".to_owned();
        books.apply(Command::LoadAccounts { books: accounts.collect(), document });
        books
    }

    pub(super) fn apply(&mut self, command: Command) {
        self.log_index += 1;
        let entry = Entry {
            term: 1,
            log_index: self.log_index,
            proposed_at: self.now,
            salt: [7; 32],
            actor: "registry/officer-1".to_owned(),
            request: None,
            command,
        };
        let answer = self.whole.apply(&entry);
        assert_eq!(self.lean.apply(&entry), answer);
        answer.outcome.expect("a valid command");
        assert_eq!(self.lean.seal(), self.whole.seal());
    }

    pub(super) fn activate_rules_up_to(&mut self, version: u32) {
        for rules_version in self.whole.rules_version() + 1..=version {
            let document = "decision".to_owned();
            self.apply(Command::Cluster(ClusterCommand::ActivateRules { rules_version, document }));
        }
    }

    /// A day from its opening to its end.
    pub(super) fn settle(&mut self, date: Date) {
        self.settle_many(date, TRADES);
    }

    fn settle_many(&mut self, date: Date, count: u64) {
        let midnight = calendar::beijing_midnight(date).0;
        self.now = LedgerTime(midnight + 16 * 3_600_000);
        self.apply(Command::OpenDay { date, topup_window_ms: 1_000 });
        let trade = |number: u64| Trade {
            number: TradeNumber(number),
            kind: TradeKind::Listed,
            instrument: instrument(),
            buyer: AccountId(1 + (number % 3) as u32),
            seller: AccountId(1 + ((number + 1) % 3) as u32),
            buyer_bank: BANK,
            seller_bank: BANK,
            quantity: Quantity(1 + (number % 9) as i64),
            price: Price(4_306),
            traded_at: LedgerTime(midnight + 10 * 3_600_000),
        };
        let trades: Vec<Trade> = (1..=count).map(trade).collect();
        let mut hasher = TradesHasher::new(date);
        trades.iter().for_each(|trade| hasher.add(trade));
        for (number, trades) in (1..).zip(trades.chunks((trades.len() / 4).min(4_096))) {
            self.apply(Command::SubmitTrades(Chunk { date, number, trades: trades.to_vec() }));
        }
        let manifest = Manifest {
            trade_count: count,
            quantity: Quantity(trades.iter().map(|trade| trade.quantity.0).sum()),
            amount: Fen(trades.iter().map(|t| t.amount().expect("small").0).sum()),
            trades_sha256: hasher.finish(),
        };
        self.apply(Command::SubmitManifest { date, manifest });
        self.apply(Command::ClearDay(date));
        let clearing_sha256 = self.whole.clearing(date).expect("cleared").sha256;
        self.apply(Command::ConfirmClearing { date, clearing_sha256 });
        for from_sequence in (1..=count).step_by(8_192) {
            self.apply(Command::DeliverTrades { date, from_sequence, max_trades: 8_192 });
        }
        self.apply(Command::IssueStatements(date));
        self.apply(Command::FinalizeDay(date));
    }

    pub(super) fn changed(&mut self) -> LedgerWrite {
        LedgerWrite {
            changes: self.lean.take_changes(),
            events: self.lean.take_events().into_iter().map(Arc::new).collect(),
            mark: AppliedMark {
                format: MARK_FORMAT,
                last_applied: None,
                membership: None,
                state_digest: self.lean.state_digest().0.to_vec().into(),
                answers_digest: self.lean.answers_digest().0.to_vec().into(),
            },
        }
    }

    /// Which days are on the disk alone; of those and all others everybody is told the same.
    pub(super) fn check(&self) -> Vec<Date> {
        assert_eq!(self.lean.recompute_digests(), self.whole.recompute_digests());
        for date in (0..5).map(day) {
            let trades = |of: &Ledger| of.trades_after(date, None, 0, usize::MAX);
            assert_eq!(trades(&self.lean), trades(&self.whole));
            let statement = |of: &Ledger| of.statement(date, AccountId(2));
            assert_eq!(statement(&self.lean), statement(&self.whole));
        }
        (0..5).map(day).filter(|date| self.lean.evicted_day(*date).is_some()).collect()
    }
}

pub(super) fn open(folder: &Path) -> (StorageThreads, LedgerStore, Ledger) {
    let threads = StorageThreads::default();
    let (store, opened) = LedgerStore::open(&folder.join("ledger"), &threads).expect("opens");
    (threads, store, opened.ledger)
}

#[tokio::test]
async fn finished_days_are_on_the_disk_alone_and_nobody_can_tell() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let (threads, store, ledger) = open(folder.path());
    let mut books = Books::new(ledger);
    books.settle(day(0));
    books.settle(day(1));
    assert_eq!(books.lean.finished_days(), [day(0)]);
    store.evict_written(&mut books.lean);
    assert_eq!(books.check(), [], "nothing is written yet");

    // What lies in the database's memory counts as well.
    let snapshot = folder.path().join("snapshot");
    let made = store.checkpoint(books.changed(), snapshot.clone()).await.expect("queued");
    made.finished().await.expect("made");
    store.evict_written(&mut books.lean);
    assert_eq!(books.check(), [day(0)]);

    books.settle(day(2));
    let written = store.flush(books.changed()).await.expect("queued");
    written.finished().await.expect("written");
    store.evict_written(&mut books.lean);
    assert_eq!(books.check(), [day(0), day(1)]);
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");

    let (threads, store, ledger) = open(folder.path());
    books.lean = ledger;
    assert_eq!(books.check(), [day(0), day(1)], "after a restart");
    books.settle(day(3));
    assert_eq!(books.check(), [day(0), day(1)]);

    // Another node's records, of an earlier day, take the place of this one's.
    let prepared = store.prepare_replacement(snapshot).await.expect("queued");
    let older = prepared.finished().await.expect("whole").ledger;
    let replaced = store.replace(older.journal().leaves()).await.expect("queued");
    replaced.finished().await.expect("replaced");
    assert!(older.evicted_day(day(0)).is_some() && older.evicted_day(day(1)).is_none());
    for date in [day(0), day(1)] {
        let trades = |of: &Ledger| of.trades_after(date, None, 0, usize::MAX);
        assert_eq!(trades(&older), trades(&books.whole));
    }
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");
}

#[tokio::test]
async fn the_statement_index_never_returns_wrong_trades_whichever_byte_is_damaged() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let (_threads, store, ledger) = open(folder.path());
    let mut books = Books::new(ledger);
    (0..3).for_each(|number| books.settle(day(number)));
    store.flush(books.changed()).await.expect("queued").finished().await.expect("written");
    store.evict_written(&mut books.lean);
    let [first, second] =
        [0, 1].map(|number| books.lean.evicted_day(day(number)).expect("evicted"));
    let (index, version) = (StatementIndex::new(folder.path()), first.version());
    assert!(!index.has(version) && index.trades_of(version, AccountId(1)).is_none());
    index.add(version, &first.read_uncached().expect("stored")).expect("written");
    let expected =
        |account| books.whole.statement(day(0), account).map(|it| it.lines).unwrap_or_default();
    let accounts = [0, 1, 2, 3, 4].map(AccountId);
    for account in accounts {
        assert_eq!(index.trades_of(version, account), Some(expected(account)));
    }

    let path = folder.path().join("statements").join(day(0).to_string());
    let intact = std::fs::read(&path).expect("the file");
    // Every byte of the table and the footer, and a sample of the trades' bytes.
    for at in (0..intact.len()).filter(|at| at % 499 == 0 || intact.len() - at < 140) {
        let mut damaged = intact.clone();
        damaged[at] ^= 0x10;
        std::fs::write(&path, damaged).expect("writable");
        for account in accounts {
            assert!(
                index.trades_of(version, account).is_none_or(|it| it == expected(account)),
                "byte {at}"
            );
        }
        assert!(!path.exists(), "the damage at byte {at} was not noticed");
    }
    std::fs::write(&path, intact).expect("writable");
    let other_history = registry_ledger::DayVersion { digest: second.version().digest, ..version };
    assert!(index.has(version) && !index.has(other_history));
}

#[tokio::test]
async fn a_day_that_a_query_holds_needs_no_disk_although_other_queries_displace_it() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let (threads, store, ledger) = open(folder.path());
    let mut books = Books::new(ledger);
    // The cache has room for only two of these three days.
    (0..3).for_each(|number| books.settle_many(day(number), 45_000));
    books.settle(day(3));
    store.flush(books.changed()).await.expect("queued").finished().await.expect("written");
    store.evict_written(&mut books.lean);
    let fetch = |number| books.lean.evicted_day(day(number)).expect("evicted").fetch();
    let held = fetch(0).expect("stored");
    [1, 2].into_iter().for_each(|number| drop(fetch(number).expect("stored")));
    drop(store);
    tokio::task::spawn_blocking(move || threads.join()).await.expect("closed");

    let statement = |of: &Ledger| of.statement(day(0), AccountId(2));
    assert_eq!(statement(&books.lean), statement(&books.whole));
    drop(held);
    assert!(fetch(0).is_err(), "the day has left the cache, and the database is closed");
}
