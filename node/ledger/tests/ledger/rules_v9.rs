//! What the tests of version 9 of the rules share: a market under it, days on any date, and a
//! ledger that is checked in every way after each command.

use std::collections::BTreeMap;

use registry_ledger::history::{self, AccountBalances, End, Source};
use registry_ledger::journal::{Event, EventKind, Subject};
use registry_ledger::{
    AccountId, CashBalance, Chunk, Command, Date, DayState, DayStore, FreezeTarget, Holding,
    Ledger, LedgerTime, MarketReceipt, ParameterName, RULES_V9, Receipt, Rejection, Request, Scope,
    Trade, calendar,
};

use crate::holder::{OFFICER, restarted};
use crate::journal::Replay;
use crate::versions::{CachedWorld, at_least};
use crate::world::{HOUR_MS, World, date, open_day, today};
use crate::{compliance, freeze, parameters};

pub(crate) fn under_rules_v9(world: World) -> World {
    at_least(RULES_V9, world)
}

/// [`compliance::world`] under version 9 or later.
pub(crate) fn market() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| under_rules_v9(compliance::world()));
    BUILT.get()
}

/// A row for all, from the first day that it can have.
pub(crate) fn set(name: ParameterName, value: &str) -> Command {
    parameters::set(name, Scope::All, value, None)
}

pub(crate) fn freeze(account: AccountId) -> Command {
    freeze::impose(FreezeTarget::Account { account })
}

pub(crate) fn of_market(receipt: Receipt) -> MarketReceipt {
    let Receipt::Market(receipt) = receipt else { panic!("{receipt:?}") };
    *receipt
}

/// A trade of the test day at the same hour of another.
pub(crate) fn traded_on(day: Date, trade: Trade) -> Trade {
    let later = calendar::beijing_midnight(day).0 - calendar::beijing_midnight(today()).0;
    Trade { traded_at: LedgerTime(trade.traded_at.0 + later), ..trade }
}

/// Takes commands that must succeed.
pub(crate) trait Plays: Sized {
    fn world(&mut self) -> &mut World;

    fn play(&mut self, command: Command) -> Receipt;

    fn after(mut self, commands: impl IntoIterator<Item = Command>) -> Self {
        for command in commands {
            self.play(command);
        }
        self
    }

    /// At 16:00 of a day.
    fn on(mut self, day: &str) -> Self {
        self.world().now.0 = calendar::beijing_midnight(date(day)).0 + 16 * HOUR_MS;
        self
    }

    fn later(mut self, ms: i64) -> Self {
        self.world().now.0 += ms;
        self
    }

    /// Opens a day, streams trades of the test day as its own, and brings it to a state.
    fn day(self, day: &str, trades: &[Trade], to: DayState) -> Self {
        self.on(day).after([open_day(date(day))]).streamed(trades).until(to)
    }

    /// One chunk more of the last day.
    fn streamed(mut self, trades: &[Trade]) -> Self {
        let day = self.world().ledger.last_day().unwrap();
        let trades: Vec<_> = trades.iter().map(|trade| traded_on(day.date, *trade)).collect();
        if !trades.is_empty() {
            let (date, number) = (day.date, day.chunk_count + 1);
            self.play(Command::SubmitTrades(Chunk { date, number, trades }));
        }
        self
    }

    /// Brings the last day to a state.
    fn until(mut self, to: DayState) -> Self {
        loop {
            let world = self.world();
            let day = world.ledger.last_day().unwrap();
            let date = day.date;
            let command = match day.state {
                state if state == to => return self,
                DayState::Open | DayState::Disputed => world.manifest_of(date),
                DayState::Closed => Command::ClearDay(date),
                DayState::Cleared => {
                    let own = world.ledger.clearing(date).unwrap().sha256;
                    let clearing_sha256 = if to == DayState::Disputed { [0; 32] } else { own };
                    Command::ConfirmClearing { date, clearing_sha256 }
                }
                DayState::Confirmed => {
                    Command::DeliverTrades { date, from_sequence: 1, max_trades: 8_192 }
                }
                DayState::Delivered if day.statements_issued => Command::FinalizeDay(date),
                DayState::Delivered => Command::IssueStatements(date),
                state => panic!("{state:?} leads nowhere"),
            };
            self.play(command);
        }
    }
}

impl Plays for World {
    fn world(&mut self) -> &mut World {
        self
    }

    fn play(&mut self, command: Command) -> Receipt {
        self.ok(command)
    }
}

/// After each command the invariants hold, postings give the balances, and a ledger that was
/// loaded from records and one that puts finished days away have answered alike.
pub(crate) struct Checked {
    pub(crate) world: World,
    loaded: Ledger,
    pub(crate) lean: Ledger,
    /// What the lean one gave away.
    records: BTreeMap<Vec<u8>, Vec<u8>>,
    replay: Replay,
    events: Vec<(Event, Vec<Subject>)>,
    /// What accounts had after an event.
    past: Vec<(u64, AccountId, AccountBalances)>,
}

impl Checked {
    /// Of a world whose events nobody has taken.
    pub(crate) fn new(mut world: World) -> Self {
        let loaded = restarted(&mut world).ledger;
        let mut lean = world.ledger.clone();
        lean.take_changes();
        let records = lean.records().into_iter().collect();
        let (replay, events, past) = (Replay::default(), Vec::new(), Vec::new());
        let mut checked = Self { world, loaded, lean, records, replay, events, past };
        checked.follow();
        checked
    }

    pub(crate) fn outcome(&mut self, actor: &str, command: Command) -> Result<Receipt, Rejection> {
        let before = self.world.ledger.state_digest();
        let mut entry = self.world.entry(actor, command);
        entry.request = Some(Request::new(format!("r{}", entry.log_index), [7; 32]));
        let answer = self.world.ledger.apply(&entry);
        let digest = self.world.state_digest();
        assert!(answer.outcome.is_ok() || digest == before, "a refusal moved: {entry:?}");
        for other in [&mut self.loaded, &mut self.lean] {
            assert_eq!(other.apply(&entry), answer, "{entry:?}");
            assert_eq!(other.seal().state_digest, digest, "{entry:?}");
        }
        self.follow();

        self.loaded = restarted(&mut self.world).ledger;
        assert_eq!(self.loaded.apply(&entry), answer, "remembered: {entry:?}");
        assert_eq!(self.loaded.seal().state_digest, digest, "done twice: {entry:?}");
        for ledger in [&self.world.ledger, &self.loaded, &self.lean] {
            ledger.check_invariants().unwrap();
        }
        answer.outcome
    }

    pub(crate) fn refused(&mut self, command: Command) -> Rejection {
        self.outcome(OFFICER, command).unwrap_err()
    }

    /// The events of a command that must succeed.
    pub(crate) fn events_of(&mut self, command: Command) -> Vec<EventKind> {
        let before = self.events.len();
        self.play(command);
        self.events[before..].iter().map(|(event, _)| event.what.clone()).collect()
    }

    pub(crate) fn end(&self) -> End {
        let (event, log_index) = (self.world.ledger.journal().leaves(), self.world.log_index);
        End { event, log_index, now: self.world.now }
    }

    /// History tells what each account had after each command, and its entries add up.
    pub(crate) fn check_history(&self) {
        for (event, account, had) in &self.past {
            assert_eq!(history::balances_at(self, *account, *event).unwrap(), *had, "{event}");
            let (mut sum, first) = (AccountBalances::default(), history::EntryPlace::default());
            let page = history::entries_after(self, *account, first, *event, 10_000).unwrap();
            for posting in page.entries.iter().flat_map(|entry| &entry.postings) {
                sum.add(posting).unwrap();
            }
            assert_eq!(sum, *had, "entries of {account:?} through {event}");
        }
    }

    fn follow(&mut self) {
        for sealed in self.lean.take_events() {
            self.events.push((Event::from_bytes(&sealed.bytes).unwrap(), sealed.subjects));
        }
        self.replay.follow(&mut self.world.ledger);
        for (key, value) in self.lean.take_changes().iter() {
            match value {
                Some(value) => self.records.insert(key.to_vec(), value.to_vec()),
                None => self.records.remove(key),
            };
        }
        for finished in self.lean.finished_days() {
            self.lean.evict_trades(finished, &DayStore::new(self.records.clone()));
        }
        for view in self.world.ledger.accounts_after(0, usize::MAX) {
            let holdings = view.holdings.into_iter().filter(|it| it.1 != Holding::default());
            let cash = view.cash.into_iter().filter(|it| it.1 != CashBalance::default());
            let has = AccountBalances { holdings: holdings.collect(), cash: cash.collect() };
            self.past.push((self.end().event, view.id, has));
        }
    }
}

impl Plays for Checked {
    fn world(&mut self) -> &mut World {
        &mut self.world
    }

    fn play(&mut self, command: Command) -> Receipt {
        let shown = format!("{command:?}");
        self.outcome(OFFICER, command).unwrap_or_else(|refused| panic!("{shown}: {refused:?}"))
    }
}

impl Source for Checked {
    type Error = Rejection;

    fn ledger<T>(&self, look: impl FnOnce(&Ledger) -> T) -> T {
        look(&self.lean)
    }

    fn event(&self, ordinal: u64) -> Result<Event, Rejection> {
        Ok(self.events[usize::try_from(ordinal).unwrap() - 1].0.clone())
    }

    fn about(&self, subject: Subject, after: u64, limit: usize) -> Result<Vec<u64>, Rejection> {
        let about = self.events.iter().filter(|(_, subjects)| subjects.contains(&subject));
        Ok(about.map(|(event, _)| event.ordinal).filter(|it| *it > after).take(limit).collect())
    }

    fn covering(&self, places: Subject) -> Result<Option<u64>, Rejection> {
        let first = match places {
            Subject::PlacesTaken(date, _) => Subject::PlacesTaken(date, 0),
            Subject::PlacesTried(date, _) => Subject::PlacesTried(date, 0),
            other => panic!("{other:?} are no places"),
        };
        let covers = |subjects: &[Subject]| subjects.iter().any(|it| (first..=places).contains(it));
        Ok(self.events.iter().rfind(|it| covers(&it.1)).map(|(event, _)| event.ordinal))
    }

    fn damaged(&self, what: String) -> Rejection {
        panic!("{what}")
    }
}
