//! The pre-trade feed in random markets with every command.
//!
//! Commands are applied between any two of the feed's locks of the ledger, and the feed is often
//! resumed from its last position. Every update is compared with the ledger's state at its event.

use std::cell::RefCell;
use std::collections::BTreeMap;

use registry_chaos_tests::model::{Model, Rng, Workload};
use registry_ledger::history::Source;
use registry_ledger::journal::{Event, Subject};
use registry_ledger::{AccountId, Ledger, PreTradeAccount, PreTradeFeed, Rejection};

const COMMANDS: u64 = 1_500;

struct Market {
    ledger: Ledger,
    model: Model,
    workload: Workload,
    rng: Rng,
    commands: u64,
    /// All accounts' figures after each command, by the number of the last event.
    states: BTreeMap<u64, Vec<PreTradeAccount>>,
}

/// A node that keeps applying commands while it is read.
struct BusyNode {
    market: RefCell<Market>,
    events: RefCell<Vec<Event>>,
}

impl BusyNode {
    fn apply_some(&self) {
        let market = &mut *self.market.borrow_mut();
        let count = match market.rng.below(100) {
            0 => 60,
            1..30 => 1,
            _ => 0,
        };
        for _ in 0..count.min(COMMANDS - market.commands) {
            market.commands += 1;
            let entry = market.workload.next_entry(&market.model);
            market.model.apply(&entry);
            let ledger = &mut market.ledger;
            ledger.apply(&entry);
            market.model.learn_numbers(ledger);
            ledger.seal();
            let sealed = ledger.take_events().into_iter();
            let events = sealed.map(|event| Event::from_bytes(&event.bytes).expect("an event"));
            self.events.borrow_mut().extend(events);
            let accounts = (1..=ledger.account_count()).map(AccountId);
            let state = accounts.filter_map(|account| ledger.pre_trade_account(account)).collect();
            market.states.insert(ledger.journal().leaves(), state);
        }
    }
}

impl Source for BusyNode {
    type Error = Rejection;

    fn ledger<T>(&self, look: impl FnOnce(&Ledger) -> T) -> T {
        self.apply_some();
        look(&self.market.borrow().ledger)
    }

    fn event(&self, ordinal: u64) -> Result<Event, Rejection> {
        Ok(self.events.borrow()[ordinal as usize - 1].clone())
    }

    fn recent_event(&self, ordinal: u64) -> Option<Event> {
        self.event(ordinal).ok().filter(|_| !ordinal.is_multiple_of(5))
    }

    fn about(&self, _: Subject, _: u64, _: usize) -> Result<Vec<u64>, Rejection> {
        panic!("the feed reads no index")
    }

    fn covering(&self, _: Subject) -> Result<Option<u64>, Rejection> {
        panic!("the feed reads no index")
    }

    fn damaged(&self, what: String) -> Rejection {
        panic!("{what}")
    }
}

#[derive(Debug, Default)]
struct Counts {
    snapshots: u64,
    consistent: u64,
    resumed_within_a_pass: u64,
    changes: u64,
    /// Accounts that were sent again although their figures had not changed in between.
    needless: u64,
}

fn follow(seed: u64, counts: &mut Counts) {
    let market = Market {
        ledger: Ledger::new(),
        model: Model::new(),
        workload: Workload::new(seed),
        rng: Rng::new(seed),
        commands: 0,
        states: BTreeMap::from([(0, Vec::new())]),
    };
    let node = BusyNode { market: market.into(), events: RefCell::default() };
    let (mut rng, page_size) = (Rng::new(!seed), [2, 5, 500][seed as usize % 3]);
    let mut feed = PreTradeFeed::new(None, page_size);
    // Each account that was received, with the event of its update.
    let mut copy: BTreeMap<AccountId, (u64, PreTradeAccount)> = BTreeMap::new();
    loop {
        let Some(update) = feed.step(&node).expect("an update") else { continue };
        let (market, event) = (node.market.borrow(), update.position.through_event);
        let at = format!("seed {seed}, event {event}");
        assert!(update.accounts.len() <= page_size, "{at}");
        if update.starts_snapshot {
            copy.clear();
            counts.snapshots += 1;
        }
        for figures in update.accounts {
            let index = figures.account.0 as usize - 1;
            assert_eq!(market.states[&event].get(index), Some(&figures), "{at}");
            if let Some((before, _)) = copy.insert(figures.account, (event, figures.clone())) {
                assert!(before < event, "{at}: {figures:?} was sent twice");
                let mut between = market.states.range(before..=event).map(|(_, all)| &all[index]);
                counts.changes += 1;
                counts.needless += u64::from(between.all(|then| *then == figures));
            }
        }
        if update.is_consistent {
            let copied: Vec<_> = copy.values().map(|(_, figures)| figures.clone()).collect();
            assert_eq!(copied, market.states[&event], "{at}");
            assert_eq!(update.market, market.ledger.pre_trade_market(), "{at}");
            counts.consistent += 1;
            if market.commands == COMMANDS {
                return;
            }
        }
        if rng.chance(30) {
            feed = PreTradeFeed::new(Some(update.position), page_size);
            counts.resumed_within_a_pass += u64::from(!update.is_consistent);
        }
    }
}

fn follow_markets(seeds: u64) {
    let mut counts = Counts::default();
    (1..=seeds).for_each(|seed| follow(seed, &mut counts));
    assert!(counts.snapshots > 2 * seeds && counts.consistent > 50 * seeds, "{counts:?}");
    assert!(counts.resumed_within_a_pass > 5 * seeds, "{counts:?}");
    assert!(counts.changes > 50 * seeds && counts.needless * 10 < counts.changes, "{counts:?}");
}

#[test]
fn the_feed_has_no_gap_and_no_duplicate_in_many_markets() {
    follow_markets(150);
}

/// The short form for `make test`.
#[test]
fn a_few_markets_have_a_feed_without_a_gap_or_a_duplicate() {
    follow_markets(12);
}
