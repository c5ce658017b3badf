//! The pre-trade feed: a snapshot of all accounts, followed by the accounts that change.
//!
//! The ledger cannot stay locked while millions of accounts are read, so the feed works in passes.
//! The first pass is the snapshot. Each later pass has the accounts that a range of events affected.
//!
//! A pass reads its accounts in order, one page per lock, while new entries are applied. It omits
//! every account that has changed since the pass began, and leaves that account to the next pass.
//! Each account in a pass is therefore sent exactly as it was when the pass began, and no change is
//! sent twice.
//!
//! When all outstanding accounts fit in one page, they are read under a single lock. After that
//! update, the subscriber's copy equals the ledger's state after one event. This is the normal case
//! once the snapshot is complete.
//!
//! The outstanding accounts can be recomputed from a [`FeedPosition`] and the journal, so any node
//! can resume the feed after any update. Commands do no work for the feed.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::affected::{SettledTrades, named_accounts};
use super::messages;
use super::view::{PreTradeAccount, PreTradeMarket};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::history::Source;
use crate::topics::parameters::Percent;

/// Maximum number of events that one step scans before it returns to its caller.
const EVENTS_PER_STEP: u64 = 256;
/// Maximum number of events that are scanned while the ledger is locked.
const EVENTS_UNDER_LOCK: u64 = 32;
/// A page ends when its accounts have this many lines of allowances and money in total.
const LINES_PER_PAGE: usize = 4_096;

/// How far a subscriber has read the feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FeedPosition {
    /// The snapshot's settlement day, or `None` if no day had opened.
    pub date: Option<Date>,
    /// The fee rate with which the snapshot's figures were computed.
    pub trading_fee: Percent,
    /// Whether the rules in force at the snapshot let provincial accounts sell only by auction.
    pub restricts_provinces: bool,
    /// Whether the current pass is the snapshot.
    pub is_snapshot: bool,
    /// A pass of changes has the accounts that the events after `after_event` affected, up to and
    /// including `through_event`.
    pub after_event: u64,
    /// The event after which the current pass began.
    pub through_event: u64,
    /// The number of the last account that the current pass has read.
    pub after_account: u32,
}

/// One message of the feed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeedUpdate {
    /// Whether the subscriber must discard all accounts that it received earlier.
    pub starts_snapshot: bool,
    /// Whether the subscriber's copy now equals the state after the event `position.through_event`.
    pub is_consistent: bool,
    pub market: PreTradeMarket,
    /// Accounts as they were after the event `position.through_event`, in order.
    pub accounts: Vec<PreTradeAccount>,
    /// The position from which the feed resumes after this update.
    pub position: FeedPosition,
}

/// The state of one subscription.
#[derive(Clone, Debug)]
pub struct PreTradeFeed {
    page_size: usize,
    position: FeedPosition,
    /// Whether the subscriber has not received any part of the current snapshot yet.
    starts_snapshot: bool,
    /// The number of the last event whose accounts were added to `current` or `next`.
    scanned: u64,
    /// The unread accounts of the current pass. Empty during the snapshot, which reads all accounts.
    current: BTreeSet<AccountId>,
    /// The accounts that have changed since the current pass began.
    next: BTreeSet<AccountId>,
}

impl FeedPosition {
    /// Returns the position at the start of a snapshot of the ledger's current state.
    fn of_new_snapshot(ledger: &Ledger) -> Self {
        let last = ledger.journal().leaves();
        Self {
            date: ledger.all_days().keys().next_back().copied(),
            trading_fee: ledger.current_trading_fee(),
            restricts_provinces: !ledger.replays(OldRule::ProvincesSellFreely),
            is_snapshot: true,
            after_event: last,
            through_event: last,
            after_account: 0,
        }
    }

    /// Returns whether nothing has changed that affects accounts without an event naming them.
    fn has_terms_of(&self, ledger: &Ledger) -> bool {
        let terms = |it: &Self| (it.date, it.trading_fee, it.restricts_provinces);
        terms(self) == terms(&Self::of_new_snapshot(ledger))
    }
}

impl PreTradeFeed {
    /// Creates a feed that resumes at `position`, or that starts with a snapshot. An update has at
    /// most `page_size` accounts.
    #[must_use]
    pub fn new(position: Option<FeedPosition>, page_size: usize) -> Self {
        let starts_snapshot = position.is_none();
        let position = position.unwrap_or_default();
        Self {
            page_size: page_size.max(1),
            position,
            starts_snapshot,
            scanned: position.after_event,
            current: BTreeSet::new(),
            next: BTreeSet::new(),
        }
    }

    /// Does a bounded amount of work, and returns the next update. `None` means that the caller
    /// should call again. If nothing has changed, the update is consistent and has no accounts.
    ///
    /// # Errors
    /// Fails with `POSITION_AHEAD` if the position is beyond the journal's end, and if an event
    /// cannot be read.
    pub fn step<S: Source>(&mut self, source: &S) -> Result<Option<FeedUpdate>, S::Error> {
        let last = source.ledger(|ledger| self.restart_if_needed(ledger))?;
        let through = last.min(self.scanned.saturating_add(EVENTS_PER_STEP));
        self.scan(source, through)?;
        if through < last {
            return Ok(None);
        }
        match source.ledger(|ledger| self.read_all_outstanding(source, ledger)) {
            Some(update) => Ok(Some(update)),
            None => self.read_next_page(source),
        }
    }

    /// Starts a snapshot if the subscriber needs one. Returns the number of the last event.
    fn restart_if_needed(&mut self, ledger: &Ledger) -> Result<u64, Rejection> {
        let (last, event) = (ledger.journal().leaves(), self.position.through_event);
        if event > last {
            let message = messages::event_ahead(event, last);
            return Err(Rejection::new(Reason::PositionAhead, "cursor", message));
        }
        if self.starts_snapshot || !self.position.has_terms_of(ledger) {
            let restarted = Self::new(Some(FeedPosition::of_new_snapshot(ledger)), self.page_size);
            *self = Self { starts_snapshot: true, ..restarted };
        }
        Ok(last)
    }

    /// Notes the accounts that the unscanned events affected, up to the event `through`.
    fn scan<S: Source>(&mut self, source: &S, through: u64) -> Result<(), S::Error> {
        for number in self.unscanned(through) {
            let event = source.event(number)?;
            let mut accounts = named_accounts(&event);
            if let Some(trades) = SettledTrades::of(&event) {
                accounts.extend(source.ledger(|ledger| trades.parties(ledger)));
            }
            if number > self.position.through_event {
                self.next.extend(accounts);
            } else {
                // The feed has resumed in the middle of a pass.
                let read = self.position.after_account;
                self.current.extend(accounts.into_iter().filter(|account| account.0 > read));
            }
            self.scanned = number;
        }
        Ok(())
    }

    fn unscanned(&self, through: u64) -> RangeInclusive<u64> {
        self.scanned.saturating_add(1)..=through
    }

    /// Iterates over the accounts that the current pass has not read yet, in order.
    fn unread(&self, ledger: &Ledger) -> impl Iterator<Item = AccountId> {
        let after = if self.position.is_snapshot { self.position.after_account } else { u32::MAX };
        ledger.account_ids_after(after).chain(self.current.iter().copied())
    }

    /// Returns a consistent update with every outstanding account, if they all fit in one page.
    fn read_all_outstanding<S: Source>(
        &mut self,
        source: &S,
        ledger: &Ledger,
    ) -> Option<FeedUpdate> {
        let (last, limit) = (ledger.journal().leaves(), self.page_size);
        if last.saturating_sub(self.scanned) > EVENTS_UNDER_LOCK
            || !self.position.has_terms_of(ledger)
        {
            return None;
        }
        let mut outstanding = BTreeSet::new();
        let mut add = |account| {
            outstanding.insert(account);
            (outstanding.len() <= limit).then_some(())
        };
        self.unread(ledger).chain(self.next.iter().copied()).try_for_each(&mut add)?;
        for number in self.unscanned(last) {
            let event = source.recent_event(number)?;
            let parties = SettledTrades::of(&event).map(|trades| trades.parties(ledger));
            parties.into_iter().flatten().chain(named_accounts(&event)).try_for_each(&mut add)?;
        }
        let accounts = self.read_accounts(ledger, outstanding.iter().copied());
        if accounts.len() < outstanding.len() {
            return None;
        }

        self.current.clear();
        self.next.clear();
        self.scanned = last;
        self.position =
            FeedPosition { is_snapshot: false, ..FeedPosition::of_new_snapshot(ledger) };
        Some(self.update(true, ledger.pre_trade_market(), accounts))
    }

    /// Returns the next page of the current pass. Starts the next pass if the current pass is
    /// complete.
    fn read_next_page<S: Source>(&mut self, source: &S) -> Result<Option<FeedUpdate>, S::Error> {
        if !self.position.is_snapshot && self.current.is_empty() {
            self.current = std::mem::take(&mut self.next);
            self.position.after_event = self.position.through_event;
            self.position.through_event = self.scanned;
            self.position.after_account = 0;
        }
        let page = source.ledger(|ledger| {
            self.position.has_terms_of(ledger).then(|| {
                let accounts = self.read_accounts(ledger, self.unread(ledger));
                let is_last_page = self.unread(ledger).nth(accounts.len()).is_none();
                (accounts, is_last_page, ledger.pre_trade_market(), ledger.journal().leaves())
            })
        });
        let Some((mut accounts, is_last_page, market, last)) = page else { return Ok(None) };
        self.scan(source, last)?;
        // If another day has opened in the meantime, the scan has missed the parties of trades.
        if !source.ledger(|ledger| self.position.has_terms_of(ledger)) {
            return Ok(None);
        }

        for read in &accounts {
            self.current.remove(&read.account);
            self.position.after_account = read.account.0;
        }
        self.position.is_snapshot &= !is_last_page;
        accounts.retain(|read| !self.next.contains(&read.account));
        Ok(Some(self.update(false, market, accounts)))
    }

    /// Reads accounts until the page is full.
    fn read_accounts(
        &self,
        ledger: &Ledger,
        accounts: impl Iterator<Item = AccountId>,
    ) -> Vec<PreTradeAccount> {
        let (fee, mut lines) = (self.position.trading_fee, 0_usize);
        let has_room = |read: &PreTradeAccount| {
            let had_room = lines < LINES_PER_PAGE;
            lines = lines.saturating_add(read.allowances.len()).saturating_add(read.money.len());
            had_room
        };
        let read = accounts.filter_map(|account| ledger.pre_trade_account_at(account, fee));
        read.take(self.page_size).take_while(has_room).collect()
    }

    fn update(
        &mut self,
        is_consistent: bool,
        market: PreTradeMarket,
        accounts: Vec<PreTradeAccount>,
    ) -> FeedUpdate {
        let starts_snapshot = std::mem::take(&mut self.starts_snapshot);
        FeedUpdate { starts_snapshot, is_consistent, market, accounts, position: self.position }
    }
}
