//! A subscriber of the pre-trade feed, with its copy of the figures.

use std::collections::BTreeMap;

use registry_ledger::history::Source;
use registry_ledger::journal::{Event, Subject};
use registry_ledger::{
    AccountId, FeedUpdate, Ledger, PreTradeAccount, PreTradeFeed, PreTradeMarket, Rejection,
};

use crate::fixture::*;

pub(super) struct Subscriber {
    feed: PreTradeFeed,
    events: BTreeMap<u64, Event>,
    pub(super) market: PreTradeMarket,
    pub(super) accounts: BTreeMap<AccountId, PreTradeAccount>,
}

struct Node<'a>(&'a Ledger, &'a BTreeMap<u64, Event>);

impl Source for Node<'_> {
    type Error = Rejection;

    fn ledger<T>(&self, look: impl FnOnce(&Ledger) -> T) -> T {
        look(self.0)
    }

    fn event(&self, ordinal: u64) -> Result<Event, Rejection> {
        Ok(self.1[&ordinal].clone())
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

impl Subscriber {
    pub(super) fn new(page_size: usize) -> Self {
        let (events, market, accounts) = Default::default();
        Self { feed: PreTradeFeed::new(None, page_size), events, market, accounts }
    }

    /// Receives and applies one update.
    pub(super) fn receive(&mut self, ledger: &mut Ledger) -> FeedUpdate {
        for sealed in ledger.take_events() {
            self.events.insert(sealed.ordinal, decoded(&sealed.bytes));
        }
        let node = Node(ledger, &self.events);
        let update = std::iter::repeat_with(|| self.feed.step(&node).unwrap()).flatten().next();
        let update = update.unwrap();
        if update.starts_snapshot {
            self.accounts.clear();
        }
        self.market.clone_from(&update.market);
        self.accounts.extend(update.accounts.iter().map(|it| (it.account, it.clone())));
        update
    }

    /// Receives updates until the copy is consistent, and asserts that it equals the ledger.
    pub(super) fn catch_up(&mut self, ledger: &mut Ledger) {
        while !self.receive(ledger).is_consistent {}
        let all = (1..=ledger.account_count()).map(|id| ledger.pre_trade_account(AccountId(id)));
        assert!(all.eq(self.accounts.values().cloned().map(Some)), "the copy differs");
        assert_eq!(self.market, ledger.pre_trade_market());
    }
}
