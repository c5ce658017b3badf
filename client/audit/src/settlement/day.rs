//! The states of a settlement day and the valid transitions between them.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;

use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::bytes::{DecodeError, Reader, Wire};
use crate::journal::code::{Date, Instrument, TradeStatus};
use crate::journal::trade::TradeLine;
use crate::state::stored_books::kept_variants;
use registry_core::formats::{FormatError, TradesHasher};
use registry_wording::text;

/// Minimum time that the parties must have left when a top-up window is shortened.
const NOTICE_MS: i64 = 30 * 60_000;

/// The state of a settlement day. There is no variant for a finalized day, because the audit drops
/// a day when it is finalized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Open,
    Closed,
    Cleared,
    Disputed,
    Confirmed,
    Delivered,
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Open => "OPEN",
            Self::Closed => "CLOSED",
            Self::Cleared => "CLEARED",
            Self::Disputed => "DISPUTED",
            Self::Confirmed => "CONFIRMED",
            Self::Delivered => "DELIVERED",
        })
    }
}

kept_variants!(State: Open, Closed, Cleared, Disputed, Confirmed, Delivered);

/// One of the day's trades, with its status.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slot {
    pub(crate) trade: TradeLine,
    pub(crate) mark: TradeStatus,
    /// Whether the trade was settled immediately, outside the day's trade stream.
    pub(crate) immediate: bool,
}

impl Wire for Slot {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(Self { trade: from.read()?, mark: from.read()?, immediate: from.read()? })
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.trade.put(to);
        self.mark.put(to);
        self.immediate.put(to);
    }
}

/// The settlement day that is not yet finalized.
#[derive(Clone, Debug)]
pub(crate) struct Day {
    pub(crate) date: Date,
    pub(crate) state: State,
    suspended: bool,
    topup_window_ms: i64,
    pub(crate) topup_deadline_ms: Option<i64>,
    /// The closing price of each instrument before this day.
    pub(crate) last_closes_fen: BTreeMap<Instrument, i64>,
    /// The day's trades, in order of acceptance.
    pub(crate) slots: Vec<Slot>,
    /// Index into `slots`, by trade number.
    pub(crate) places: HashMap<u64, usize>,
    pub(crate) chunks: u64,
    /// Running hash of the trade stream as it was accepted.
    pub(crate) stream: TradesHasher,
    /// Number of trades whose delivery has been attempted.
    pub(crate) cursor: u64,
    pub(crate) held: u64,
    clearing_sha256: [u8; 32],
    statements_issued: bool,
    /// Accounts with an unresolved objection.
    pub(super) objections: BTreeSet<u64>,
}

impl Wire for Day {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (date, topup_window_ms) = from.read()?;
        let mut day =
            Self::new(date, topup_window_ms).or_else(|wrong| from.bad(format!("{wrong:?}")))?;
        day.state = from.read()?;
        day.suspended = from.read()?;
        day.topup_deadline_ms = from.read()?;
        day.last_closes_fen = from.read()?;
        day.slots = from.read()?;
        day.chunks = from.read()?;
        day.cursor = from.read()?;
        day.held = from.read()?;
        day.clearing_sha256 = from.read()?;
        day.statements_issued = from.read()?;
        day.objections = from.read()?;
        day.places = day.slots.iter().map(|slot| slot.trade.number).zip(0..).collect();
        if matches!(day.state, State::Open | State::Disputed) {
            // The running hash is not saved, because it can be recomputed.
            day.stream = day.hash_of_stream().or_else(|wrong| from.bad(format!("{wrong:?}")))?;
        }
        Ok(day)
    }
    fn put(&self, to: &mut Vec<u8>) {
        let Self {
            date,
            state,
            suspended,
            topup_window_ms,
            topup_deadline_ms,
            last_closes_fen,
            slots,
            places: _,
            chunks,
            stream: _,
            cursor,
            held,
            clearing_sha256,
            statements_issued,
            objections,
        } = self;
        (*date, *topup_window_ms).put(to);
        state.put(to);
        suspended.put(to);
        topup_deadline_ms.put(to);
        last_closes_fen.put(to);
        slots.put(to);
        chunks.put(to);
        cursor.put(to);
        held.put(to);
        clearing_sha256.put(to);
        statements_issued.put(to);
        objections.put(to);
    }
}

/// Creates the finding for a trade or date that has no canonical encoding.
pub(crate) fn unencodable(error: FormatError) -> Violation {
    Violation::new("trade", "a trade that can be encoded canonically", error)
}

impl Day {
    pub(crate) fn new(date: Date, topup_window_ms: i64) -> CheckResult<Self> {
        Ok(Self {
            date,
            state: State::Open,
            suspended: false,
            topup_window_ms,
            topup_deadline_ms: None,
            last_closes_fen: BTreeMap::new(),
            slots: Vec::new(),
            places: HashMap::new(),
            chunks: 0,
            stream: TradesHasher::new(&date.to_string()).map_err(unencodable)?,
            cursor: 0,
            held: 0,
            clearing_sha256: [0; 32],
            statements_issued: false,
            objections: BTreeSet::new(),
        })
    }

    /// Checks that the day is not suspended and is in one of the `needed` states.
    pub(crate) fn must_be(&self, needed: &[State]) -> CheckResult {
        let what = label!("state of {}", self.date);
        let named = || crate::finding::one_of(needed);
        if self.suspended {
            return Err(Violation::new(what, named(), text!("{} but SUSPENDED", self.state)));
        }
        match needed.contains(&self.state) {
            true => Ok(()),
            false => Err(Violation::new(what, named(), self.state)),
        }
    }

    pub(crate) fn step(&mut self, needed: &[State], next: State) -> CheckResult {
        self.must_be(needed)?;
        self.state = next;
        Ok(())
    }

    pub(crate) fn cleared(&mut self, clearing_sha256: [u8; 32]) -> CheckResult {
        self.clearing_sha256 = clearing_sha256;
        self.step(&[State::Closed], State::Cleared)
    }

    pub(crate) fn confirmed(&mut self) -> CheckResult {
        self.step(&[State::Cleared], State::Confirmed)?;
        if self.slots.is_empty() {
            // An empty day has nothing to deliver, so no delivery event will follow.
            self.state = State::Delivered;
        }
        Ok(())
    }

    pub(crate) fn disputed(&mut self, of_exchange: &[u8; 32]) -> CheckResult {
        self.step(&[State::Cleared], State::Disputed)?;
        match *of_exchange == self.clearing_sha256 {
            false => Ok(()),
            true => Err(Violation::new(
                "exchange's clearing hash",
                "a hash that differs from the registry's, because the clearing is disputed",
                "the same hash",
            )),
        }
    }

    /// Records that delivery of all trades has been attempted, and starts the top-up window.
    pub(crate) fn finish_first_attempts(&mut self, ledger_time_ms: i64) {
        self.state = State::Delivered;
        self.begin_topups(ledger_time_ms);
    }

    fn begin_topups(&mut self, ledger_time_ms: i64) {
        self.topup_deadline_ms = Some(ledger_time_ms.saturating_add(self.topup_window_ms));
    }

    /// Ends a running top-up window no later than a window that begins at `now_ms`.
    pub(crate) fn limit_topups(&mut self, now_ms: i64) {
        let latest_ms = now_ms.saturating_add(self.topup_window_ms);
        self.topup_deadline_ms = self.topup_deadline_ms.min(Some(latest_ms));
    }

    pub(crate) fn shorten_topups(
        &mut self,
        now_ms: i64,
        deadline_ms: i64,
        parties: &[u64],
    ) -> CheckResult {
        self.must_be(&[State::Delivered])?;
        // On a day without trades, no event starts the top-up window, so it has no known deadline.
        let latest = self.topup_deadline_ms.map_or(i64::MAX, |current| current.saturating_sub(1));
        between(
            "end of the top-up window, in ms",
            (now_ms.saturating_add(NOTICE_MS), latest),
            deadline_ms,
        )?;
        let held: BTreeSet<_> = self.waiting().flat_map(|it| [it.buyer, it.seller]).collect();
        let held = Vec::from_iter(held);
        same("parties of the held trades", format!("{held:?}"), format!("{parties:?}"))?;
        self.topup_deadline_ms = Some(deadline_ms);
        Ok(())
    }

    /// Returns the start of the top-up window, if the window has ended.
    pub(crate) fn overdue_since_ms(&self, now_ms: i64) -> Option<i64> {
        let over = self.topup_deadline_ms.filter(|deadline| now_ms > *deadline);
        over.map(|deadline| deadline.saturating_sub(self.topup_window_ms))
    }

    /// Returns whether the clearing has been confirmed and the day is not suspended, so that its
    /// closing prices are valid.
    pub(crate) fn stands(&self) -> bool {
        !self.suspended && matches!(self.state, State::Confirmed | State::Delivered)
    }

    fn must_not_hold_trades(&self) -> CheckResult {
        same(label!("number of held trades of {}", self.date), 0, self.held)
    }

    pub(crate) fn issue_statements(&mut self) -> CheckResult {
        self.must_be(&[State::Delivered])?;
        self.must_not_hold_trades()?;
        match std::mem::replace(&mut self.statements_issued, true) {
            false => Ok(()),
            true => Err(Violation::new("statements", "issued once", "issued again")),
        }
    }

    pub(crate) fn object(&mut self, account: u64) -> CheckResult {
        self.must_be(&[State::Delivered])?;
        same("whether statements were issued before the objection", true, self.statements_issued)?;
        let traded = |slot: &Slot| {
            slot.mark != TradeStatus::Voided
                && [slot.trade.buyer, slot.trade.seller].contains(&account)
        };
        if !self.slots.iter().any(traded) {
            return Err(Violation::new(
                "account that objects",
                "an account that traded on that day",
                account,
            ));
        }
        match self.objections.insert(account) {
            true => Ok(()),
            false => Err(Violation::new(
                text!("objections of account {account}"),
                "at most one unresolved objection",
                "two",
            )),
        }
    }

    pub(crate) fn answer(&mut self, account: u64) -> CheckResult {
        self.must_be(&[State::Delivered])?;
        match self.objections.remove(&account) {
            true => Ok(()),
            false => Err(Violation::new(
                "account whose objection is resolved",
                "an account with an unresolved objection",
                text!("account {account}"),
            )),
        }
    }

    /// Checks that the day may be finalized. If `objections_wait` is set, they may stay open.
    pub(crate) fn finish(&self, objections_wait: bool) -> CheckResult {
        self.must_be(&[State::Delivered])?;
        self.must_not_hold_trades()?;
        same(
            "whether statements were issued before the day is finalized",
            true,
            self.statements_issued,
        )?;
        same(
            "number of unresolved objections",
            0,
            if objections_wait { 0 } else { self.objections.len() },
        )
    }

    /// Suspends the day. If `topups_wait` is set, a top-up window that has not yet ended is
    /// stopped, and restarts when the day resumes.
    pub(crate) fn suspend(&mut self, ledger_time_ms: i64, topups_wait: bool) -> CheckResult {
        same(label!("whether settlement day {} is suspended", self.date), false, self.suspended)?;
        self.suspended = true;
        if topups_wait && self.held > 0 {
            self.topup_deadline_ms.take_if(|deadline| ledger_time_ms <= *deadline);
        }
        Ok(())
    }

    pub(crate) fn resume(&mut self, ledger_time_ms: i64) -> CheckResult {
        same(label!("whether settlement day {} is suspended", self.date), true, self.suspended)?;
        self.suspended = false;
        if self.state == State::Delivered && self.held > 0 && self.topup_deadline_ms.is_none() {
            self.begin_topups(ledger_time_ms);
        }
        Ok(())
    }
}
