//! The journal: a permanent record of every change of the registry, as events.
//!
//! The ledger's state includes the Merkle tree over all events. The events themselves are handed to
//! the store and are not retained in memory.

mod event;
mod index;
mod posting;
mod salt;
mod subject;
mod tree;

use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::Stored;
use crate::base::formats::TradesHasher;
use crate::base::types::Date;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::store::{FORMAT, Marked, Opens, Record, Recorded, record_keys};
pub use crate::topics::cash::CashEvent;
pub use crate::topics::cluster::ClusterEvent;
pub use crate::topics::compliance::ComplianceEvent;
pub use crate::topics::controls::ControlsEvent;
pub use crate::topics::emissions::EmissionsEvent;
pub use crate::topics::freeze::FreezeEvent;
pub use crate::topics::holder::HolderEvent;
pub use crate::topics::inclusive::InclusiveEvent;
pub use crate::topics::instrument::InstrumentEvent;
pub use crate::topics::lock::LockEvent;
pub use crate::topics::parameters::ParametersEvent;
pub use crate::topics::pledge::PledgeEvent;
pub use crate::topics::pre_trade::PreTradeEvent;
pub use crate::topics::proof::ProofEvent;
pub use crate::topics::query::QueryEvent;
pub use crate::topics::repo::RepoEvent;
pub use crate::topics::roster::RosterEvent;
pub use crate::topics::settlement::SettlementEvent;
pub(crate) use event::topic_events;
pub use event::{Event, EventKind};
pub use posting::{CashControl, CashPosition, GoodsControl, Position, Posting};
use salt::Salt;
pub use subject::Subject;
pub use tree::{Tree, leaf_hash};

record_keys! {
    /// The Merkle tree over all events.
    Journal();
}

impl Opens<Tree> for record::Journal {}

/// The Merkle tree, and the events that have not been handed to the store yet.
#[derive(Clone, Debug, Default)]
pub(crate) struct Journal {
    tree: Recorded<Tree>,
    /// The events of the log entry that is being applied.
    open: Vec<Event>,
    /// Events that are in the tree, and that `take_events` has not returned yet.
    sealed: Vec<SealedEvent>,
    actor: String,
    log_index: u64,
    salt: Salt,
}

/// An encoded event that has been added to the Merkle tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SealedEvent {
    /// The event's number, counted from 1.
    pub ordinal: u64,
    /// The event's canonical bytes.
    pub bytes: Vec<u8>,
    /// The subjects under which the store indexes the event.
    pub subjects: Vec<Subject>,
}

impl Ledger {
    /// Returns the Merkle tree over all events up to the last call of `seal_events`.
    #[must_use]
    pub fn journal(&self) -> &Tree {
        &self.journal.tree
    }

    /// Removes and returns the events that were added to the Merkle tree since the last call. The
    /// caller must store them.
    pub fn take_events(&mut self) -> Vec<SealedEvent> {
        std::mem::take(&mut self.journal.sealed)
    }

    /// Copies the actor, log index and salt from the log entry that is being applied, so that the
    /// events recorded next carry them.
    pub(crate) fn attribute_events(&mut self, entry: &Entry) {
        self.attribute_events_to(&entry.actor, entry.log_index, &entry.salt);
    }

    pub(crate) fn attribute_events_to(&mut self, actor: &str, log_index: u64, salt: &[u8; 32]) {
        actor.clone_into(&mut self.journal.actor);
        self.journal.log_index = log_index;
        self.journal.salt.set(salt);
    }

    /// Records an event. Every change of the registry ends with a call to this function.
    pub(crate) fn record(&mut self, what: impl Into<EventKind>, postings: Vec<Posting>) {
        self.record_kind(what.into(), postings);
    }

    fn record_kind(&mut self, what: EventKind, postings: Vec<Posting>) {
        self.instruct_postings(&what, &postings);
        let (now, ordinal) = (self.now(), self.next_event());
        let is_salted = !self.replays(OldRule::UnsaltedEvents);
        let journal = &mut self.journal;
        journal.open.push(Event {
            ordinal,
            log_index: journal.log_index,
            ledger_time: now,
            actor: journal.actor.clone(),
            what,
            postings,
            salt: is_salted.then(|| journal.salt.of_event(ordinal)),
        });
    }

    /// Removes the last recorded event, because its command had no effect.
    pub(crate) fn unrecord(&mut self) {
        self.journal.open.pop();
    }

    /// Returns the salt that the next event will have.
    pub(crate) fn next_salt(&mut self) -> [u8; salt::SALT_BYTES] {
        let ordinal = self.next_event();
        self.journal.salt.of_event(ordinal)
    }

    /// Returns the number of the next event.
    #[must_use]
    pub fn next_event(&self) -> u64 {
        let open = u64::try_from(self.journal.open.len()).unwrap_or(u64::MAX);
        self.journal.tree.leaves().saturating_add(open).saturating_add(1)
    }

    /// Records an immediately settled trade. Consecutive trades of the same actor and log entry are
    /// merged into one event.
    pub(crate) fn record_settled_trade(&mut self, date: Date, sequence: u64) {
        let Journal { open, actor, .. } = &mut self.journal;
        let last = open.last_mut().filter(|event| event.actor == *actor);
        if let Some(Event {
            what:
                EventKind::Settlement(SettlementEvent::TradesSettled {
                    date: of,
                    first_sequence,
                    count,
                    ..
                }),
            ..
        }) = last
            && *of == date
            && first_sequence.saturating_add(u64::from(*count)) == sequence
        {
            *count = count.saturating_add(1);
            return;
        }
        // The hash is computed in `seal_events`, after the last trade has been added.
        let (first_sequence, count, trades_sha256) = (sequence, 1, [0; 32]);
        self.record(
            SettlementEvent::TradesSettled { date, first_sequence, count, trades_sha256 },
            Vec::new(),
        );
    }

    /// Encodes the events of the current log entry and appends them to the Merkle tree.
    pub(crate) fn seal_events(&mut self) {
        for mut event in std::mem::take(&mut self.journal.open) {
            if let EventKind::Settlement(SettlementEvent::TradesSettled {
                date,
                first_sequence,
                count,
                trades_sha256,
            }) = &mut event.what
            {
                *trades_sha256 = self.hash_trades(*date, *first_sequence, *count);
            }
            let bytes = event.to_bytes();
            let marked = self.mark(record::Journal());
            self.journal.tree.open(&marked).push(leaf_hash(&bytes));
            let mut subjects = event.subjects();
            subjects.extend(self.trade_subjects(&event.what));
            self.journal.sealed.push(SealedEvent { ordinal: event.ordinal, bytes, subjects });
        }
    }

    fn hash_trades(&self, date: Date, first_sequence: u64, count: u32) -> [u8; 32] {
        let mut hasher = TradesHasher::new(date);
        let first = first_sequence.saturating_sub(1);
        let end = first.saturating_add(count.into());
        if let (Some(day), Ok(first), Ok(end)) =
            (self.all_days().get(&date), usize::try_from(first), usize::try_from(end))
        {
            day.whole().trades.slots.range(first..end).for_each(|slot| hasher.add(&slot.trade));
        }
        hasher.finish()
    }
}

/// The stored record of the Merkle tree. No record exists until the first event.
impl Record for record::Journal {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let tree = ledger.journal();
        if tree.leaves() == 0 {
            return None;
        }
        writer.u8(FORMAT);
        tree.leaves().write(writer);
        tree.edge().write(writer);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let mut reader = Reader::record(value, FORMAT)?;
        let leaves = Stored::read(&mut reader)?;
        let edge = Stored::read(&mut reader)?;
        reader.finish()?;
        let tree = known(Tree::from_parts(leaves, edge), "tree")?;
        *ledger.journal.tree.open(&Marked::NOTHING) = tree;
        Ok(())
    }

    fn keys(_: &Ledger) -> impl Iterator<Item = Self> {
        [Self()].into_iter()
    }
}
