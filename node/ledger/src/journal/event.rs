//! The journal's events. Every change of the registry produces an event.

use std::fmt;

use super::posting::Posting;
use super::salt::SALT_BYTES;
use super::{
    CashEvent, ClusterEvent, ComplianceEvent, ControlsEvent, EmissionsEvent, FreezeEvent,
    HolderEvent, InclusiveEvent, InstrumentEvent, LockEvent, ParametersEvent, PledgeEvent,
    PreTradeEvent, ProofEvent, QueryEvent, RepoEvent, RosterEvent, SettlementEvent, Subject,
};
use crate::base::encoding::codec::{CorruptRecord, Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::types::LedgerTime;

/// The format tag (first byte) of an event without a salt.
const PLAIN: u8 = 1;
/// The format tag of an event that ends with a salt.
const SALTED: u8 = 2;

/// One event of the journal. Events are numbered from 1 without gaps, are identical on every node,
/// and never change. A rejected command produces no event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    pub ordinal: u64,
    /// Index of the Raft log entry that caused the event.
    pub log_index: u64,
    /// Ledger time of the event.
    pub ledger_time: LedgerTime,
    /// The actor whose command caused the event.
    pub actor: String,
    /// The kind of event and its details.
    pub what: EventKind,
    /// The changes to positions and balances. The postings of trades are omitted, because they can
    /// be derived from the trades.
    pub postings: Vec<Posting>,
    /// Unpredictable bytes that prevent guessing the event's content from its hash. `None` before
    /// version 5 of the rules.
    pub salt: Option<[u8; SALT_BYTES]>,
}

/// Declares a topic's events. An event is encoded as its number, followed by its fields in order. A
/// number is unique among the events of all topics, and is never reused.
macro_rules! topic_events {
    (
        $name:ident;
        $(
            $(#[$doc:meta])+
            $variant:ident = $number:literal { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* }
        )+
    ) => {
        /// The kind of an event of this topic, with its details.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum $name {
            $($(#[$doc])+ $variant { $($(#[$field_doc])* $field: $type,)* },)+
        }

        const _: () = {
            use $crate::base::encoding::codec::{Problem, Reader, Writer};
            use $crate::base::encoding::stored::Stored;

            impl $name {
                pub(crate) const NUMBERS: &[u8] = &[$($number,)+];

                pub(crate) fn write(&self, writer: &mut Writer) {
                    match self {
                        $(Self::$variant { $($field,)* } => {
                            writer.u8($number);
                            $(Stored::write($field, writer);)*
                        })+
                    }
                }

                /// Reads the event with this number. Returns `None` if it is another topic's.
                pub(crate) fn read(
                    number: u8,
                    reader: &mut Reader<'_>,
                ) -> Result<Option<Self>, Problem> {
                    Ok(match number {
                        $($number => Some(Self::$variant { $($field: Stored::read(reader)?,)* }),)+
                        _ => None,
                    })
                }
            }
        };
    };
}

pub(crate) use topic_events;

macro_rules! event_kinds {
    ($($topic:ident($events:ident),)+) => {
        /// The kind of an event, with its details. Each topic declares its own events.
        #[derive(Clone, PartialEq, Eq)]
        pub enum EventKind {
            $($topic($events),)+
        }

        const _: () = assert!(
            are_distinct(&[$($events::NUMBERS,)+]),
            "two events have the same number"
        );

        $(impl From<$events> for EventKind {
            fn from(event: $events) -> Self {
                Self::$topic(event)
            }
        })+

        impl EventKind {
            pub(super) fn subjects(&self) -> Vec<Subject> {
                match self {
                    $(Self::$topic(event) => event.subjects(),)+
                }
            }
        }

        /// Omits the topic, because an event's name is unique.
        impl fmt::Debug for EventKind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$topic(event) => event.fmt(f),)+
                }
            }
        }

        impl Stored for EventKind {
            fn write(&self, writer: &mut Writer) {
                match self {
                    $(Self::$topic(event) => event.write(writer),)+
                }
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
                let number = reader.u8()?;
                $(if let Some(event) = $events::read(number, reader)? {
                    return Ok(Self::$topic(event));
                })+
                Err(crate::diagnostic!("unknown event {number}"))
            }
        }
    };
}

event_kinds! {
    Settlement(SettlementEvent),
    Holder(HolderEvent),
    Cash(CashEvent),
    Instrument(InstrumentEvent),
    Parameters(ParametersEvent),
    Query(QueryEvent),
    Cluster(ClusterEvent),
    Controls(ControlsEvent),
    Pledge(PledgeEvent),
    Freeze(FreezeEvent),
    Compliance(ComplianceEvent),
    Inclusive(InclusiveEvent),
    Repo(RepoEvent),
    Lock(LockEvent),
    Roster(RosterEvent),
    Proof(ProofEvent),
    PreTrade(PreTradeEvent),
    Emissions(EmissionsEvent),
}

/// Returns whether no number appears twice in the lists.
const fn are_distinct(mut lists: &[&[u8]]) -> bool {
    let mut is_used = [false; 256];
    while let [list, other_lists @ ..] = lists {
        let mut numbers = *list;
        while let [number, other_numbers @ ..] = numbers {
            if is_used[*number as usize] {
                return false;
            }
            is_used[*number as usize] = true;
            numbers = other_numbers;
        }
        lists = other_lists;
    }
    true
}

impl Event {
    /// Returns the event's canonical bytes. Its leaf in the Merkle tree is the hash of these bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.u8(if self.salt.is_some() { SALTED } else { PLAIN });
        self.ordinal.write(&mut writer);
        self.log_index.write(&mut writer);
        self.ledger_time.write(&mut writer);
        self.actor.write(&mut writer);
        self.what.write(&mut writer);
        self.postings.write(&mut writer);
        if let Some(salt) = &self.salt {
            salt.write(&mut writer);
        }
        writer.finish()
    }

    /// Decodes an event from its canonical bytes.
    ///
    /// # Errors
    /// Fails if the bytes are not a valid event.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CorruptRecord> {
        Self::read(bytes).map_err(|problem| CorruptRecord { key: "event".to_owned(), problem })
    }

    fn read(bytes: &[u8]) -> Result<Self, Problem> {
        let mut reader = Reader::new(bytes);
        let format = reader.u8()?;
        if ![PLAIN, SALTED].contains(&format) {
            return Err(crate::diagnostic!(
                "format {format}, this version reads {PLAIN} and {SALTED}"
            ));
        }
        let event = Self {
            ordinal: Stored::read(&mut reader)?,
            log_index: Stored::read(&mut reader)?,
            ledger_time: Stored::read(&mut reader)?,
            actor: Stored::read(&mut reader)?,
            what: Stored::read(&mut reader)?,
            postings: Stored::read(&mut reader)?,
            salt: (format == SALTED).then(|| Stored::read(&mut reader)).transpose()?,
        };
        reader.finish()?;
        Ok(event)
    }
}
