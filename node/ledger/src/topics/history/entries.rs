//! The entries of an account's statement for a period: every event that concerns the account, with
//! the account's own postings. A page of entries does not change when new events are appended.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::Source;
use super::balances::Present;
use super::days::{Days, Pending, SettlementEventFinder, SubjectEvents};
use super::legs::{legs, own};
use crate::base::types::{AccountId, Date, LedgerTime, Trade, TradeStatus};
use crate::journal::{Event, EventKind, Posting, Subject};
use crate::topics::cash::CashEvent;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::SettlementEvent;

/// A cursor into an account's statement: an event, and a trade within that event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryPlace {
    /// The event's number.
    pub event: u64,
    /// The trade's sequence number in its day, or 0 if the statement entry is not about a trade.
    pub sequence: u64,
}

impl EntryPlace {
    /// Returns the cursor that points after all statement entries of an event.
    #[must_use]
    pub fn behind(event: u64) -> Self {
        Self { event, sequence: u64::MAX }
    }
}

/// The event or trade that an entry of an account's statement describes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum About {
    /// An event that is not about a trade.
    Event(EventKind),
    /// One trade, with the status that the event gave it.
    Trade(Date, TradeRecord),
    /// A trade was replaced or voided. `before` is set only if the account was a party to the old
    /// trade, and `after` only if it is a party to the replacement.
    Amended {
        date: Date,
        /// The trade before the amendment.
        before: Option<Trade>,
        /// The trade after the amendment.
        after: Option<Trade>,
        reason: String,
    },
    /// A day opened, and allowances that were bought earlier became tradable.
    Released(Date),
}

/// One entry of an account's statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountEntry {
    pub place: EntryPlace,
    /// Raft log index of the entry's event.
    pub log_index: u64,
    /// Ledger time of the entry's event.
    pub ledger_time: LedgerTime,
    /// The actor that caused the event.
    pub actor: String,
    /// The event or trade that the entry describes.
    pub about: About,
    /// The account's own postings. Empty if no balance changed.
    pub postings: Vec<Posting>,
}

/// One page of the entries of an account's statement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EntryPage {
    /// The statement entries, in chronological order.
    pub entries: Vec<AccountEntry>,
    /// Whether more entries follow this page.
    pub more: bool,
}

/// Locates an entry of an account's statement, and gives its kind, before the entry's content is
/// read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct EntryLocation {
    place: EntryPlace,
    of: EntryKind,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EntryKind {
    /// An event that refers to the account. One such event can produce several statement entries.
    Event,
    /// The first delivery attempt of one of the account's trades, and the status that it gave the
    /// trade.
    Trade(TradeStatus),
    Opening,
}

/// Returns up to `limit` entries of an account's statement, starting after the cursor `after` and
/// ending with the event `through`.
///
/// # Errors
/// Fails if the account does not exist or the history cannot be read.
pub fn entries_after<S: Source>(
    source: &S,
    account: AccountId,
    after: EntryPlace,
    through: u64,
    limit: usize,
) -> Result<EntryPage, S::Error> {
    let present = Present::read(source, account)?;
    let through = through.min(present.last_event);
    let days = Days::new(source, &present.dates);
    let [own_events, trade_events] = [Subject::Account(account), Subject::TradesOf(account)]
        .map(|subject| SubjectEvents::new(source, subject));
    let walk =
        Walk { source, account, present: &present, days: &days, own_events, trade_events, through };
    let mut page = EntryPage::default();
    let mut at = days.last_opened_through(after.event)?;
    loop {
        let begin = days.opening(at)?;
        if begin > through {
            return Ok(page);
        }
        let next = days.next(at);
        let end = match next {
            Some(next) => days.opening(Some(next))?.saturating_sub(1).min(through),
            None => through,
        };
        for entry in walk.stretch(at, begin, end, after)? {
            if page.entries.len() >= limit {
                page.more = true;
                return Ok(page);
            }
            page.entries.push(entry?);
        }
        let Some(next) = next else { return Ok(page) };
        at = Some(next);
    }
}

struct Walk<'a, S> {
    source: &'a S,
    account: AccountId,
    present: &'a Present,
    days: &'a Days<'a, S>,
    /// The events that name the account.
    own_events: SubjectEvents<'a, S>,
    /// The events about individual trades of the account.
    trade_events: SubjectEvents<'a, S>,
    through: u64,
}

impl<'a, S: Source> Walk<'a, S> {
    /// Iterates over the account's statement entries for the events from `begin` to `end`, which
    /// belong to one settlement day. Entries up to `after` are skipped. Each entry is read only
    /// when it is needed.
    fn stretch(
        &self,
        at: Option<usize>,
        begin: u64,
        end: u64,
        after: EntryPlace,
    ) -> Result<impl Iterator<Item = Result<AccountEntry, S::Error>> + use<'_, 'a, S>, S::Error>
    {
        let mut found = Vec::new();
        // Start at the event that contains `after`, because the previous page may have ended in the
        // middle of that event's trades.
        let from = begin.max(after.event.saturating_sub(1));
        for events in [&self.own_events, &self.trade_events] {
            for event in events.between(from, end)? {
                found.push(EntryLocation {
                    place: EntryPlace { event, sequence: 0 },
                    of: EntryKind::Event,
                });
            }
        }
        let trades = match self.days.date(at) {
            Some(date) => self.present.trades(self.source, self.account, date)?,
            None => Rc::default(),
        };
        if let Some(date) = self.days.date(at) {
            let place = EntryPlace { event: begin, sequence: 0 };
            found.push(EntryLocation { place, of: EntryKind::Opening });
            let mut settled = SettlementEventFinder::new(self.source, date);
            for record in trades.iter() {
                found.extend(first_result(&mut settled, record)?);
            }
        }
        found.sort_unstable();
        found.dedup();
        let upto = self.through.min(end);
        let first = after.event;
        found.retain(|found| (first..=upto).contains(&found.place.event));
        let mut latest: Option<Event> = None;
        let entries = found.into_iter().flat_map(move |found| {
            match self.read(&mut latest, at, &found, &trades) {
                Ok(entries) => entries.into_iter().map(Ok).collect::<Vec<_>>(),
                Err(error) => vec![Err(error)],
            }
        });
        let behind = move |entry: &Result<AccountEntry, S::Error>| {
            entry.as_ref().map_or(true, |entry| entry.place > after)
        };
        Ok(entries.filter(behind))
    }

    fn read(
        &self,
        latest: &mut Option<Event>,
        at: Option<usize>,
        found: &EntryLocation,
        trades: &[TradeRecord],
    ) -> Result<Vec<AccountEntry>, S::Error> {
        let event = match latest.take().filter(|event| event.ordinal == found.place.event) {
            Some(event) => event,
            None => self.source.event(found.place.event)?,
        };
        let Event { log_index, ledger_time, .. } = event;
        let actor = event.actor.clone();
        let entry = |sequence, about, postings| AccountEntry {
            place: EntryPlace { event: found.place.event, sequence },
            log_index,
            ledger_time,
            actor: actor.clone(),
            about,
            postings,
        };
        let date = self.days.date(at);
        let entries = match found.of {
            EntryKind::Opening => {
                let released = self.released(at)?;
                let date = date.filter(|_| !released.is_empty());
                date.map(|date| entry(0, About::Released(date), released)).into_iter().collect()
            }
            EntryKind::Trade(status) => {
                let sequence = found.place.sequence;
                let record = trades.binary_search_by_key(&sequence, |record| record.sequence);
                let record = record.ok().and_then(|at| trades.get(at));
                let read = record.zip(date).map(|(record, date)| {
                    let (about, postings) = self.left(date, record, status);
                    entry(sequence, about, postings)
                });
                read.into_iter().collect()
            }
            EntryKind::Event => self
                .about(&event, trades)
                .into_iter()
                .map(|(sequence, about, postings)| entry(sequence, about, postings))
                .collect(),
        };
        *latest = Some(event);
        Ok(entries)
    }

    /// Returns the statement entries that one event produces for the account. Each is a tuple of a
    /// trade's sequence number (0 if there is no trade), a description and the account's postings.
    ///
    /// `trades` are the account's trades on the day in which the event happened. Only that day can
    /// have held trades.
    fn about(&self, event: &Event, trades: &[TradeRecord]) -> Vec<(u64, About, Vec<Posting>)> {
        let (account, what) = (self.account, &event.what);
        let moved = own(event.postings.clone(), account);
        if let EventKind::Settlement(SettlementEvent::HeldTradesTried { date, results }) = what {
            let own: BTreeMap<_, _> = trades.iter().map(|it| (it.trade.number, it)).collect();
            let tried = results.iter().filter_map(|(number, status)| {
                let record = own.get(number)?;
                let (about, postings) = self.left(*date, record, *status);
                Some((record.sequence, about, postings))
            });
            let mut tried: Vec<_> = tried.collect();
            tried.sort_unstable_by_key(|(sequence, ..)| *sequence);
            return tried;
        }
        if let EventKind::Cash(CashEvent::ReserveUsed { date, trade, .. }) = what {
            let own = trades.iter().find(|record| record.trade.number == *trade);
            let Some(record) = own else { return Vec::new() };
            let (about, postings) = self.left(*date, record, TradeStatus::Covered);
            return vec![(record.sequence, about, [moved, postings].concat())];
        }
        let about = if let EventKind::Settlement(SettlementEvent::TradeAmended {
            date,
            before,
            after,
            reason,
        }) = what
        {
            let part = |trade: &Trade| trade.buyer == account || trade.seller == account;
            About::Amended {
                date: *date,
                before: Some(*before).filter(part),
                after: after.filter(part),
                reason: reason.clone(),
            }
        } else {
            About::Event(what.clone())
        };
        vec![(0, about, moved)]
    }

    /// Builds the content of a statement entry for a trade that an event left in `status`: the
    /// trade's description, and the account's postings.
    fn left(&self, date: Date, record: &TradeRecord, status: TradeStatus) -> (About, Vec<Posting>) {
        let moved = status.is_settled();
        let postings = if moved { legs(&record.trade, self.account) } else { Vec::new() };
        (About::Trade(date, TradeRecord { status, ..*record }), postings)
    }

    /// Returns the postings that made the account's pending allowances tradable when the settlement
    /// day with index `at` opened.
    fn released(&self, at: Option<usize>) -> Result<Vec<Posting>, S::Error> {
        let before = at.and_then(|at| at.checked_sub(1));
        let (begin, end) = (self.days.opening(before)?, self.days.opening(at)?.saturating_sub(1));
        let mut pending = Pending::default();
        for event in self.own_events.between(begin, end)? {
            pending.add(&own(self.source.event(event)?.postings, self.account));
        }
        if let Some(date) = self.days.date(before) {
            let trades = self.present.trades(self.source, self.account, date)?;
            for record in trades.iter().filter(|record| record.status.is_settled()) {
                pending.add(&legs(&record.trade, self.account));
            }
        }
        Ok(pending.released(self.account))
    }
}

/// Finds the statement entry for a trade's first delivery attempt, which either delivered or held
/// the trade.
fn first_result<S: Source>(
    settled: &mut SettlementEventFinder<'_, S>,
    record: &TradeRecord,
) -> Result<Option<EntryLocation>, S::Error> {
    let sequence = record.sequence;
    let (event, status) = if record.immediate {
        match settled.taken(sequence)? {
            Some(event) => (event, TradeStatus::Delivered),
            None => return Ok(None),
        }
    } else {
        match settled.tried(sequence)? {
            Some(tried) => (tried.event, tried.status),
            None => return Ok(None),
        }
    };
    Ok(Some(EntryLocation { place: EntryPlace { event, sequence }, of: EntryKind::Trade(status) }))
}
