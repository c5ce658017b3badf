//! The events of the journal, following the table in `docs/formats.md` row by row.
//!
//! Each topic declares its rows with `topic_events!`. This module joins them into [`EventKind`], so
//! it imports the types of all their fields.

use registry_wording::text;

use super::bytes::{DecodeError, Reader, Wire};
use super::code::{
    AllocationKind, Authority, ClusterChange, Date, FreePart, HolderKind, InstructionKind,
    Instrument, LoanParty, OffsetRefusal, ParameterName, PledgeState, RestrictionScope, Sector,
    Shortage, SigningRole, TradeStatus, TransferCause,
};
use super::compliance_file::{FileHeader, FirmRow};
use super::emissions::{
    ClassIntensity, Declaration, Factor, Figure, Installation, InstallationActivity,
    IntensityPeriod, Measure,
};
use super::posting::Posting;
use super::terms::{
    Amendment, AuctionNotice, CarryOverLimit, DailyLimits, EarlierTotals, EncumbranceReport,
    FreezeTarget, LockParties, OffsetItem, OtherTonnes, PledgeDraft, PledgeParties, PledgeTerms,
    StatementFigures, UndertakingTerms,
};
use super::trade::TradeLine;
use crate::repo::RepoTerms;

/// The first byte of an event, which gives its format. A `SALTED` event ends with 16 random bytes,
/// and a `PLAIN` event does not.
const PLAIN: u8 = 1;
const SALTED: u8 = 2;

/// One event of the journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The event's number. Numbers start at 1 and have no gaps.
    pub number: u64,
    /// The index of the Raft log entry that produced the event.
    pub log_index: u64,
    /// The ledger time in Unix milliseconds.
    pub ledger_time_ms: i64,
    /// The caller's identity, taken from its TLS certificate.
    pub actor: String,
    /// The change that the event records.
    pub what: EventKind,
    /// The event's postings. Postings of trades are omitted, because they can be derived from the
    /// trades.
    pub postings: Vec<Posting>,
    /// Random bytes that make the event unguessable. Present from version 5 of the rules.
    pub salt: Option<[u8; 16]>,
}

impl Event {
    /// Decodes an event from its canonical bytes.
    ///
    /// # Errors
    /// Fails if the bytes are truncated, have trailing data, have an unknown format or kind, or are
    /// not the canonical encoding.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut from = Reader::new(bytes);
        let format: u8 = from.read()?;
        if format != PLAIN && format != SALTED {
            return from.bad(text!(
                "event format {format} is not supported, only {PLAIN} and {SALTED} are"
            ));
        }
        let event = Self {
            number: from.read()?,
            log_index: from.read()?,
            ledger_time_ms: from.read()?,
            actor: from.read()?,
            what: from.read()?,
            postings: from.read()?,
            salt: if format == SALTED { Some(from.read()?) } else { None },
        };
        from.finish()?;
        Ok(event)
    }

    /// Returns the event's canonical bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut to = vec![if self.salt.is_some() { SALTED } else { PLAIN }];
        self.number.put(&mut to);
        self.log_index.put(&mut to);
        self.ledger_time_ms.put(&mut to);
        self.actor.put(&mut to);
        self.what.put(&mut to);
        self.postings.put(&mut to);
        to.extend(self.salt.iter().flatten());
        to
    }
}

/// The part of the auditor that checks an event. `Auditor::check_in_topic` calls it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    CarryOver,
    Cash,
    Certificate,
    Cluster,
    Compliance,
    Corrections,
    Day,
    Disclosure,
    Emissions,
    File,
    Freeze,
    /// The checks that every event passes are sufficient.
    General,
    Holder,
    Inclusive,
    Instrument,
    Insurance,
    Lock,
    Notice,
    Offset,
    Parameters,
    Pledge,
    Policy,
    PreTrade,
    Proposals,
    Recall,
    Repo,
    ReserveUse,
    Roster,
    Trades,
    Undertaking,
}

/// The postings that a kind of event has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Postings {
    None,
    /// The postings always have the same form, which `postings.rs` describes.
    Fixed,
    /// The postings depend on the books, so the event's topic checks them.
    Derived,
}

/// Whether a checker's approval must follow a kind of event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Approval {
    /// The event needs no approval of its own.
    Alone,
    Checker,
    /// The event's content decides, as `controls/awaited.rs` describes.
    Depends,
    /// The event's topic requires the approval, because the maker depends on the books or because
    /// several events share one approval.
    ByTopic,
}

/// Declares a topic's events. A row has the event's number and name, its `Topic`, the rules version
/// that introduced it, its `Postings`, its `Approval`, and its fields in encoding order.
///
/// An enum must be defined in one place, so this only defines the macro `append_events!`, which
/// passes the rows to `join_topics!`.
macro_rules! topic_events {
    ($($rows:tt)+) => {
        macro_rules! append_events {
            ($remaining_topics:tt $earlier_rows:tt) => {
                join_topics! { $remaining_topics $earlier_rows $($rows)+ }
            };
        }

        pub(crate) use append_events;
    };
}

pub(crate) use topic_events;

/// Collects the rows of the listed modules, one module at a time, and passes them to `kinds!`.
macro_rules! join_topics {
    ([$($topic:ident)::+, $($remaining_topics:tt)*] { $($earlier_rows:tt)* } $($rows:tt)*) => {
        crate::$($topic)::+::append_events! {
            [$($remaining_topics)*] { $($earlier_rows)* $($rows)* }
        }
    };
    ([] { $($earlier_rows:tt)* } $($rows:tt)*) => {
        kinds! { $($earlier_rows)* $($rows)* }
    };
}

/// Returns the names in the order of their numbers, which must be distinct.
const fn sort_by_number<const N: usize>(kinds: [(u8, &'static str); N]) -> [&'static str; N] {
    let mut names = [""; N];
    let mut index = 0;
    while index < N {
        let (number, name) = kinds[index];
        let (mut other, mut position) = (0, 0);
        while other < N {
            if kinds[other].0 < number {
                position += 1;
            }
            other += 1;
        }
        assert!(names[position].is_empty());
        names[position] = name;
        index += 1;
    }
    names
}

/// Defines `EventKind` from the rows of all topics.
macro_rules! kinds {
    ($(
        $(#[$doc:meta])+
        $number:literal $name:ident
        ($topic:ident, since $since:literal, $postings:ident, $approval:ident) {
            $($field:ident: $of:ty,)*
        }
    )+) => {
        /// The kind and content of an event.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the fields are those of docs/formats.md, in its order")]
        pub enum EventKind { $($(#[$doc])+ $name { $($field: $of,)* },)+ }

        impl EventKind {
            /// The names of all kinds.
            pub const NAMES: &'static [&'static str] =
                &sort_by_number([$(($number, stringify!($name))),+]);

            /// Returns the kind's name.
            #[must_use]
            pub fn name(&self) -> &'static str {
                match self { $(Self::$name { .. } => stringify!($name),)+ }
            }

            pub(crate) fn topic(&self) -> Topic {
                match self { $(Self::$name { .. } => Topic::$topic,)+ }
            }

            /// Returns the rules version that introduced this kind of event.
            pub(crate) fn since(&self) -> u32 {
                match self { $(Self::$name { .. } => $since,)+ }
            }

            pub(crate) fn postings(&self) -> Postings {
                match self { $(Self::$name { .. } => Postings::$postings,)+ }
            }

            pub(crate) fn approval(&self) -> Approval {
                match self { $(Self::$name { .. } => Approval::$approval,)+ }
            }
        }

        impl Wire for EventKind {
            fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                match from.read::<u8>()? {
                    $($number => Ok(Self::$name { $($field: from.read()?,)* }),)+
                    other => from.bad(text!(
                        "kind of event {other} is unknown; this program may be older than the registry"
                    )),
                }
            }
            fn put(&self, to: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field,)* } => {
                        to.push($number);
                        $($field.put(to);)*
                    })+
                }
            }
        }
    };
}

join_topics! {
    [
        cash::events,
        cluster,
        compliance::events,
        controls::events,
        emissions::events,
        freeze::events,
        holder::events,
        inclusive,
        instrument,
        lock,
        roster,
        parameters::events,
        pledge::events,
        pre_trade,
        proof::events,
        repo,
        settlement::events,
    ]
    {}
}
