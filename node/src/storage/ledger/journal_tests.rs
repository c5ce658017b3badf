use std::ops::Range;
use std::thread;

use registry_ledger::AccountId;

use super::*;
use crate::storage::ledger::records::{LedgerWrite, flush, open_database, write};

fn event(ordinal: u64, subjects: &[Subject]) -> SealedEvent {
    SealedEvent { ordinal, bytes: vec![ordinal as u8; 10], subjects: subjects.to_vec() }
}

fn account(number: u32) -> Subject {
    Subject::Account(AccountId(number))
}

fn numbers(page: &[StoredEvent]) -> Vec<u64> {
    page.iter().map(|event| event.ordinal).collect()
}

/// What the ledger's writer does with events that are flushed.
fn store(db: &SharedDb, events: &[Arc<SealedEvent>]) {
    let (changes, mark) = Default::default();
    let guard = db.read();
    let open = guard.as_ref().expect("open");
    write(open, &LedgerWrite { changes, events: events.to_vec(), mark }).expect("written");
    flush(open).expect("flushed");
}

#[test]
fn a_trade_s_place_finds_the_event_that_covers_it_wherever_it_lies() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let db: SharedDb = Arc::new(RwLock::new(Some(open_database(folder.path()).expect("opens"))));
    let journal = Journal::new(Arc::clone(&db), 0);
    let [day, next] = [20_211_216, 20_211_217].map(|day| Date::from_yyyymmdd(day).expect("a date"));
    let taken = |date, first| Subject::PlacesTaken(date, first);
    journal.append(vec![
        event(1, &[taken(day, 1)]),
        event(2, &[Subject::PlacesTried(day, 1)]),
        event(3, &[taken(day, 101), Subject::Day(day)]),
        event(4, &[taken(next, 1)]),
    ]);
    let check = |beyond: Option<u64>| {
        let found = |wanted| journal.covering(wanted).expect("readable");
        for (place, event) in [(0, None), (1, Some(1)), (100, Some(1)), (101, Some(3))] {
            assert_eq!(found(taken(day, place)), event, "place {place}");
        }
        assert_eq!(found(taken(day, 5_000)), beyond.or(Some(3)));
        assert_eq!(found(Subject::PlacesTried(day, 7)), Some(2));
        assert_eq!(found(taken(next, u64::MAX)), Some(4));
        assert_eq!(found(Subject::PlacesTried(next, 7)), None);
        assert_eq!(found(Subject::Day(day)), None);
    };
    check(None);
    let events = journal.take_unflushed();
    let (changes, mark) = Default::default();
    let guard = db.read();
    let write_all = LedgerWrite { changes, events: events.clone(), mark };
    write(guard.as_ref().expect("open"), &write_all).expect("written");
    check(None);
    journal.written(&events);
    check(None);
    journal.append(vec![event(5, &[taken(day, 4_000)])]);
    check(Some(5));
}

#[test]
fn events_are_found_wherever_they_lie_at_the_moment() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let db: SharedDb = Arc::new(RwLock::new(Some(open_database(folder.path()).expect("opens"))));
    let journal = Journal::new(Arc::clone(&db), 0);
    let loaded = Subject::Accounts(AccountId(10), 5);
    journal.append(vec![event(1, &[account(1)]), event(2, &[loaded]), event(3, &[])]);
    let store = |events: Vec<Arc<SealedEvent>>| {
        store(&db, &events);
        events
    };
    let check = |through: u64| {
        assert_eq!(*journal.last().borrow(), through);
        for from in 1..=through + 1 {
            let read = |limit, bytes| {
                numbers(&journal.read(from..=through, limit, bytes).expect("readable"))
            };
            let all: Vec<_> = (from..=through).collect();
            assert_eq!(read(100, 1_000), all, "from {from}");
            assert_eq!(read(2, 1_000), &all[..all.len().min(2)]);
            // The second of ten bytes does not fit; the first is always there.
            assert_eq!(read(100, 15), &all[..all.len().min(1)]);
        }
        let beyond = journal.read(through..=through + 1, 100, 1_000).expect("readable");
        assert_eq!(numbers(&beyond), [through]);
        assert!(journal.event(through + 1).is_err());
        let history = |subject, after| journal.history(subject, after, 10).expect("readable");
        let of_one: Vec<_> = [1, 4, 6].into_iter().filter(|event| *event <= through).collect();
        assert_eq!(history(account(1), 0), of_one);
        assert_eq!(history(account(1), 1), &of_one[1..]);
        assert_eq!(journal.history(account(1), 0, 1).expect("readable"), [1]);
        for (number, found) in [(9, 0), (10, 1), (14, 1), (15, 0)] {
            assert_eq!(history(account(number), 0).len(), found, "account {number}");
        }
        assert!(history(account(12), 2).is_empty());
    };
    check(3);
    let first = journal.take_unflushed();
    assert_eq!((first.len(), journal.waiting()), (3, 0));
    journal.append(vec![event(4, &[account(1)])]);
    assert_eq!(journal.waiting(), 1);
    check(4);
    let written = store(first);
    // In both places for a moment.
    check(4);
    journal.written(&written);
    check(4);
    let next = journal.take_unflushed();
    journal.append(vec![event(5, &[]), event(6, &[account(1)])]);
    journal.written(&store(next));
    check(6);
    journal.written(&store(journal.take_unflushed()));
    check(6);
    assert!(journal.tail.lock().events.is_empty());
}

/// A small generator whose whole state is its seed.
struct Random(u64);

impl Random {
    fn of(seed: u64) -> Self {
        // Neighbours begin far apart, and none with 0.
        Self(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    fn within(&mut self, range: Range<u64>) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        range.start + (self.0 >> 11) % (range.end - range.start)
    }

    /// Mostly small, now and then more than a page.
    fn event(&mut self, ordinal: u64) -> SealedEvent {
        let size = if self.within(0..6) == 0 { 300..3_000 } else { 1..60 };
        let bytes = vec![ordinal as u8; self.within(size) as usize];
        let day = Date::from_yyyymmdd(20_211_216 + self.within(0..2) as u32).expect("a date");
        let mut subjects: Vec<_> = (0..self.within(0..3)).map(|_| self.account()).collect();
        match self.within(0..4) {
            0 => subjects.push(Subject::PlacesTaken(day, ordinal * 10)),
            1 => subjects.push(Subject::PlacesTried(day, ordinal * 10)),
            _ => {}
        }
        subjects.sort_unstable();
        subjects.dedup();
        SealedEvent { ordinal, bytes, subjects }
    }

    fn account(&mut self) -> Subject {
        account(self.within(1..5) as u32)
    }

    fn page(&mut self) -> (usize, usize) {
        (self.within(1..9) as usize, self.within(1..400) as usize)
    }
}

/// Says how to repeat what panics.
struct Replay(u64);

impl Drop for Replay {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!(
                "replay: JOURNAL_SEED={} cargo test --release -p registry-node --lib \
                 storage::journal",
                self.0
            );
        }
    }
}

fn seeds(count: u64) -> Range<u64> {
    let given = std::env::var("JOURNAL_SEED").ok();
    let given = given.map(|seed| seed.parse::<u64>().expect("JOURNAL_SEED is a number"));
    given.map_or(0..count, |seed| seed..seed + 1)
}

/// Reads to the end as a client does, each page behind the last event of the one before.
fn read_all(journal: &Journal, random: &mut Random, after: u64, last: u64) -> Vec<StoredEvent> {
    let (mut all, mut next) = (Vec::new(), after + 1);
    while next <= last {
        let (limit, bytes) = random.page();
        let page = journal.read(next..=last, limit, bytes).expect("readable");
        assert!((1..=limit).contains(&page.len()), "{} events of {limit}", page.len());
        let fits = page.iter().map(|event| event.bytes.len()).sum::<usize>() <= bytes;
        assert!(fits || page.len() == 1, "{:?} in {bytes} bytes", numbers(&page));
        next = page.last().expect("one at least").ordinal + 1;
        all.extend(page);
    }
    all
}

fn check_walk(journal: &Journal, known: &[SealedEvent], random: &mut Random) {
    let last = known.len() as u64;
    let after = random.within(0..last + 1);
    let expected = known[after as usize..].iter();
    let expected: Vec<_> = expected
        .map(|event| StoredEvent { ordinal: event.ordinal, bytes: event.bytes.clone() })
        .collect();
    assert_eq!(read_all(journal, random, after, last), expected);

    let (about, limit) = (random.account(), random.within(1..9) as usize);
    let of_subject = known.iter().filter(|event| event.subjects.contains(&about));
    let expected = of_subject.map(|event| event.ordinal).filter(|event| *event > after);
    let expected: Vec<_> = expected.take(limit).collect();
    let found = journal.history(about, after, limit).expect("readable");
    assert_eq!(found, expected, "{about:?} after {after}");

    let day = Date::from_yyyymmdd(20_211_216).expect("a date");
    let place = random.within(0..last * 10 + 20);
    let covers = |event: &&SealedEvent| {
        event.subjects.iter().any(
            |of| matches!(of, Subject::PlacesTaken(on, first) if *on == day && *first <= place),
        )
    };
    let expected = known.iter().rfind(covers).map(|event| event.ordinal);
    let found = journal.covering(Subject::PlacesTaken(day, place)).expect("readable");
    assert_eq!(found, expected, "place {place}");
}

#[test]
fn whoever_reads_page_by_page_gets_every_event_wherever_each_lies() {
    for seed in seeds(40) {
        let _replay = Replay(seed);
        let random = &mut Random::of(seed);
        let folder = tempfile::tempdir().expect("temporary folder");
        let db: SharedDb =
            Arc::new(RwLock::new(Some(open_database(folder.path()).expect("opens"))));
        let journal = Journal::new(Arc::clone(&db), 0);
        let mut known = Vec::new();
        // On the way to the disk, and there without the journal knowing it.
        let (mut flushed, mut stored) = (VecDeque::new(), VecDeque::new());
        for _ in 0..60 {
            match random.within(0..4) {
                0 => {
                    let first = known.len() as u64 + 1;
                    let events = first..first + random.within(1..6);
                    let events: Vec<_> = events.map(|ordinal| random.event(ordinal)).collect();
                    known.extend(events.clone());
                    journal.append(events);
                }
                1 => flushed.push_back(journal.take_unflushed()),
                2 => stored.extend(flushed.pop_front().inspect(|events| store(&db, events))),
                _ => stored.pop_front().iter().for_each(|events| journal.written(events)),
            }
            check_walk(&journal, &known, random);
        }
    }
}

#[test]
fn no_event_is_missed_while_others_are_written_to_disk() {
    const EVENTS: u64 = 4_000;
    for seed in seeds(3) {
        let _replay = Replay(seed);
        let folder = tempfile::tempdir().expect("temporary folder");
        let db: SharedDb =
            Arc::new(RwLock::new(Some(open_database(folder.path()).expect("opens"))));
        let journal = Journal::new(Arc::clone(&db), 0);
        thread::scope(|scope| {
            let writer = scope.spawn(|| {
                let random = &mut Random::of(seed);
                let mut first = 1;
                while first <= EVENTS {
                    let events = first..(first + random.within(1..40)).min(EVENTS + 1);
                    first = events.end;
                    journal.append(events.map(|ordinal| random.event(ordinal)).collect());
                    if random.within(0..3) == 0 {
                        let events = journal.take_unflushed();
                        store(&db, &events);
                        journal.written(&events);
                    }
                }
            });
            let random = &mut Random::of(seed + 1);
            let (last, mut after) = (journal.last(), 0);
            loop {
                let is_last = writer.is_finished();
                let until = *last.borrow();
                let read = read_all(&journal, random, after, until);
                assert_eq!(numbers(&read), (after + 1..=until).collect::<Vec<_>>());
                after = until;
                if is_last {
                    break;
                }
            }
            assert_eq!(after, EVENTS);
        });
    }
}

#[test]
fn nobody_reads_over_a_missing_event() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let db: SharedDb = Arc::new(RwLock::new(Some(open_database(folder.path()).expect("opens"))));
    let journal = Journal::new(Arc::clone(&db), 0);
    store(&db, &[1, 2, 4].map(|ordinal| Arc::new(event(ordinal, &[]))));
    journal.append(vec![event(6, &[])]);
    for (from, found) in [(1, Some(&[1, 2][..])), (3, None), (4, Some(&[4])), (5, None)] {
        match (journal.read(from..=6, 10, 1_000), found) {
            (Ok(page), Some(found)) => assert_eq!(numbers(&page), found),
            (Err(error), None) => {
                assert!(error.to_string().contains(&format!("event {from} is missing")), "{error}");
            }
            (read, _) => panic!("{read:?} from {from}"),
        }
    }
}
