//! Divides the journal into one range of events per settlement day, from that day's opening to the
//! next day's opening. Allowances bought in one range become tradable when the next range begins.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::Source;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity, TradeNumber, TradeStatus};
use crate::journal::{Event, EventKind, Position, Posting, Subject};
use crate::topics::cash::CashEvent;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::SettlementEvent;

/// How many event numbers are fetched from the index in one read.
const INDEX_PAGE_SIZE: usize = 4_096;

/// The settlement days of a ledger, addressed by index. The index `None` stands for the time before
/// the first day opened.
pub(super) struct Days<'a, S> {
    source: &'a S,
    dates: &'a [Date],
    /// The opening events that have been looked up.
    openings: RefCell<BTreeMap<Date, u64>>,
}

impl<'a, S: Source> Days<'a, S> {
    pub(super) fn new(source: &'a S, dates: &'a [Date]) -> Self {
        Self { source, dates, openings: RefCell::default() }
    }

    pub(super) fn date(&self, at: Option<usize>) -> Option<Date> {
        self.dates.get(at?).copied()
    }

    /// Returns the index of the day after `at`, if there is one.
    pub(super) fn next(&self, at: Option<usize>) -> Option<usize> {
        let next = at.map_or(0, |at| at.saturating_add(1));
        (next < self.dates.len()).then_some(next)
    }

    /// Returns the number of the event that opened a day, or 0 for the range before the first day.
    pub(super) fn opening(&self, at: Option<usize>) -> Result<u64, S::Error> {
        let Some(date) = self.date(at) else { return Ok(0) };
        if let Some(opening) = self.openings.borrow().get(&date) {
            return Ok(*opening);
        }
        let first = self.source.about(Subject::Day(date), 0, 1)?.first().copied();
        let opening = first
            .ok_or_else(|| self.source.damaged(crate::diagnostic!("no event opened {date}")))?;
        self.openings.borrow_mut().insert(date, opening);
        Ok(opening)
    }

    /// Returns the index of the last settlement day that opened at or before `event`.
    pub(super) fn last_opened_through(&self, event: u64) -> Result<Option<usize>, S::Error> {
        let (mut known, mut beyond) = (0, self.dates.len());
        while known < beyond {
            let middle = known.midpoint(beyond);
            if self.opening(Some(middle))? <= event {
                known = middle.saturating_add(1);
            } else {
                beyond = middle;
            }
        }
        Ok(known.checked_sub(1))
    }
}

/// Allowances that are pending until the next day opens, by instrument.
#[derive(Default)]
pub(super) struct Pending(BTreeMap<InstrumentCode, i64>);

impl Pending {
    pub(super) fn add(&mut self, postings: &[Posting]) {
        for posting in postings {
            if let Posting::Goods { instrument, position: Position::PendingIn, quantity, .. } =
                posting
            {
                let sum = self.0.entry(*instrument).or_default();
                // Cannot overflow: the sum is at most the issued quantity.
                *sum = sum.saturating_add(quantity.0);
            }
        }
    }

    /// Returns the postings that make the pending allowances tradable when the next day opens.
    pub(super) fn released(&self, account: AccountId) -> Vec<Posting> {
        let mut postings = Vec::new();
        for (instrument, tonnes) in self.0.iter().filter(|(_, tonnes)| **tonnes != 0) {
            let instrument = *instrument;
            let less = Quantity(tonnes.saturating_neg());
            for (position, quantity) in
                [(Position::PendingIn, less), (Position::Trading, Quantity(*tonnes))]
            {
                postings.push(Posting::Goods { account, instrument, position, quantity });
            }
        }
        postings
    }
}

/// Finds the events in which a day's trades were accepted, first tried for delivery, or settled. It
/// caches the last event read, so looking trades up in order of acceptance is cheap.
pub(super) struct SettlementEventFinder<'a, S> {
    source: &'a S,
    date: Date,
    taken: Option<SequenceRangeEvent>,
    tried: Option<SequenceRangeEvent>,
}

/// An event that concerns a range of a day's trades with consecutive sequence numbers.
struct SequenceRangeEvent {
    first: u64,
    count: u64,
    event: u64,
    held: Vec<(u64, TradeStatus)>,
}

impl SequenceRangeEvent {
    fn new(event: Event) -> Option<Self> {
        let number = event.ordinal;
        let (first, count, held) =
            if let EventKind::Settlement(SettlementEvent::TradesDelivered {
                first_sequence,
                count,
                held,
                ..
            }) = event.what
            {
                (first_sequence, count, held)
            } else if let EventKind::Settlement(SettlementEvent::TradesAccepted {
                first_sequence,
                count,
                ..
            })
            | EventKind::Settlement(SettlementEvent::TradesSettled {
                first_sequence,
                count,
                ..
            }) = event.what
            {
                (first_sequence, count, Vec::new())
            } else {
                return None;
            };
        Some(Self { first, count: count.into(), event: number, held })
    }

    fn has(&self, sequence: u64) -> bool {
        sequence.checked_sub(self.first).is_some_and(|at| at < self.count)
    }
}

/// The outcome of the first attempt to deliver a trade.
#[derive(Clone, Copy)]
pub(super) struct FirstAttempt {
    pub(super) event: u64,
    pub(super) status: TradeStatus,
}

impl<'a, S: Source> SettlementEventFinder<'a, S> {
    pub(super) fn new(source: &'a S, date: Date) -> Self {
        Self { source, date, taken: None, tried: None }
    }

    /// Returns the event that accepted a trade. If the trade was settled immediately, the same
    /// event also settled it.
    pub(super) fn taken(&mut self, sequence: u64) -> Result<Option<u64>, S::Error> {
        let places = Subject::PlacesTaken(self.date, sequence);
        Self::look(self.source, &mut self.taken, places, sequence)?;
        Ok(self.taken.as_ref().map(|places| places.event))
    }

    /// Returns the outcome of the first attempt to deliver a trade, or `None` if delivery has not
    /// reached it.
    pub(super) fn tried(&mut self, sequence: u64) -> Result<Option<FirstAttempt>, S::Error> {
        let places = Subject::PlacesTried(self.date, sequence);
        Self::look(self.source, &mut self.tried, places, sequence)?;
        Ok(self.tried.as_ref().map(|places| {
            let held = places.held.binary_search_by_key(&sequence, |(of, _)| *of);
            let held = held.ok().and_then(|at| places.held.get(at));
            let status = held.map_or(TradeStatus::Delivered, |(_, status)| *status);
            FirstAttempt { event: places.event, status }
        }))
    }

    fn look(
        source: &S,
        known: &mut Option<SequenceRangeEvent>,
        subject: Subject,
        sequence: u64,
    ) -> Result<(), S::Error> {
        if known.as_ref().is_some_and(|places| places.has(sequence)) {
            return Ok(());
        }
        *known = match source.covering(subject)? {
            None => None,
            Some(number) => SequenceRangeEvent::new(source.event(number)?),
        };
        *known = known.take().filter(|places| places.has(sequence));
        Ok(())
    }

    /// Returns the event that settled a trade. The trade must be settled.
    pub(super) fn by(&mut self, record: &TradeRecord) -> Result<u64, S::Error> {
        let TradeRecord { sequence, trade, .. } = record;
        let found = if record.immediate {
            self.taken(*sequence)?
        } else {
            match self.tried(*sequence)? {
                Some(tried) if tried.status.is_settled() => Some(tried.event),
                Some(tried) => self.later(trade.number, tried.event)?,
                None => None,
            }
        };
        found.ok_or_else(|| {
            let Self { source, date, .. } = self;
            source
                .damaged(crate::diagnostic!("no event settled trade {} of {date}", trade.number.0))
        })
    }

    /// Returns the event that settled a held trade.
    fn later(&self, number: TradeNumber, after: u64) -> Result<Option<u64>, S::Error> {
        for event in every(self.source, Subject::Trade(self.date, number), after, u64::MAX)? {
            let what = self.source.event(event)?.what;
            let settled =
                if let EventKind::Settlement(SettlementEvent::HeldTradesTried { results, .. }) =
                    what
                {
                    results.iter().any(|(of, status)| *of == number && status.is_settled())
                } else {
                    matches!(what, EventKind::Cash(CashEvent::ReserveUsed { .. }))
                };
            if settled {
                return Ok(Some(event));
            }
        }
        Ok(None)
    }
}

/// Returns the numbers of all events about `subject` after `after`, up to and including `through`.
pub(super) fn every<S: Source>(
    source: &S,
    subject: Subject,
    after: u64,
    through: u64,
) -> Result<Vec<u64>, S::Error> {
    SubjectEvents::new(source, subject).between(after, through)
}

/// The numbers of the events about one subject. It reads the index ahead in pages, so a query that
/// walks through many days reads each part of the index once.
pub(super) struct SubjectEvents<'a, S> {
    source: &'a S,
    subject: Subject,
    window: RefCell<Window>,
}

/// All of a subject's events after the event `after`, up to and including the event `through`.
#[derive(Default)]
struct Window {
    after: u64,
    through: u64,
    numbers: Vec<u64>,
}

impl<'a, S: Source> SubjectEvents<'a, S> {
    pub(super) fn new(source: &'a S, subject: Subject) -> Self {
        Self { source, subject, window: RefCell::default() }
    }

    /// Returns the events after `after`, up to and including `through`. Events that were appended
    /// after the first call may be missing.
    pub(super) fn between(&self, after: u64, through: u64) -> Result<Vec<u64>, S::Error> {
        let mut window = self.window.borrow_mut();
        if !(window.after..=window.through).contains(&after) {
            *window = Window { after, through: after, numbers: Vec::new() };
        }
        while window.through < through {
            let page = self.source.about(self.subject, window.through, INDEX_PAGE_SIZE)?;
            let last = page.last().filter(|_| page.len() == INDEX_PAGE_SIZE);
            window.through = last.copied().unwrap_or(u64::MAX);
            window.numbers.extend(page);
        }
        let first = window.numbers.partition_point(|number| *number <= after);
        let later = window.numbers.iter().skip(first).copied();
        Ok(later.take_while(|number| *number <= through).collect())
    }
}
