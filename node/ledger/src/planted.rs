//! Bugs that are put in on purpose, one at a time, to show that the tests find them.
//!
//! Only with the feature `planted`, which nothing that ships has. Where a bug bites, the
//! code says so behind the same feature; those of the node are chosen here too.

use std::cell::Cell;
use std::sync::OnceLock;

macro_rules! bugs {
    ($($(#[$doc:meta])+ $bug:ident = $name:literal,)+) => {
        /// What is wrong.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Bug {
            $($(#[$doc])+ $bug,)+
        }

        impl Bug {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$bug),+];

            /// As people call it.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)+
                }
            }

            /// The one that people call so.
            #[must_use]
            pub fn called(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|bug| bug.name() == name)
            }
        }
    };
}

bugs! {
    /// Entries are acknowledged that a power cut would lose.
    FsyncSkipped = "fsync skipped",
    /// The leader takes what it has sent for stored.
    AnsweredBeforeCommit = "answer before commit",
    /// The same, but only towards the other city.
    AnsweredBeforeOtherCity = "answer before the second city has it",
    /// A leader reads without asking whether it still leads, seconds after it last did.
    LeaseRead = "lease read after a pause",
    /// A follower reads without asking the leader how far it must be.
    StaleReadIndex = "stale read index",
    /// A read does not wait until its node has applied what it must reflect.
    ReadBeforeApplied = "read before applied",
    /// A stale answer claims to be of now.
    AgeUnderstated = "age of a stale read understated",
    /// A node that starts again knows no request that it has answered.
    AnswersForgotten = "request ids forgotten by a restart",
    /// A snapshot from another node brings no request ids.
    SnapshotWithoutAnswers = "snapshot without request ids",
    /// Money moves and the tonnes stay.
    HalfAppliedTrade = "half-applied trade",
    /// A delivery that goes on begins one trade too early.
    DeliveredTwice = "double delivery on resume",
    /// The service has looked whether there is enough, so the ledger does not.
    PledgeUnchecked = "pledge check outside apply",
    /// Each node applies an entry at its own time.
    ApplyReadsClock = "apply reads a clock",
    /// A node forgets whom it voted for.
    VoteForgotten = "vote not persisted",
    /// All voters are one set.
    MembershipFlattened = "membership flattened",
    /// A log that is shorter than what was acknowledged is good enough.
    LostTailAccepted = "lost log tail accepted",
    /// What a new leader replaced is still in memory, and is applied.
    TruncationForgotten = "replaced entries kept",
    /// What may still be committed is reported as not done.
    UnknownSaidNotDone = "unknown outcome reported as not done",
    /// A node listens to others whatever recovery epoch they are in.
    EpochUnchecked = "recovery epoch not checked",
    /// A leader stamps whatever its clock shows.
    JumpStamped = "jump of the leader's clock stamped",
    /// Who does not say how fresh a read must be gets what is at hand.
    DefaultReadStale = "default consistency reads at once",
    /// The next page of a list begins one too late.
    PageSkipsOne = "list skips one at a page boundary",
    /// What came while events were written is forgotten with them.
    EventsLost = "events lost while others are written",
    /// Events in memory stay when a snapshot replaces the ledger.
    OldEventsKept = "events of before a snapshot kept",
    /// A bank releases what a court keeps.
    StayIgnored = "pledge released in spite of a court",
    /// A chunk is taken though the one before it is missing.
    GapAccepted = "gap in the day's stream accepted",
    /// Chunks of one stream follow those of another with other content.
    StreamsMixed = "two streams of a day mixed",
    /// Loading counts what was surrendered with its year and once more.
    SurrenderedTwice = "surrenders counted twice after a restart",
    /// A vote goes to whoever asks first, whatever is in its log.
    ShortLogElected = "vote for a shorter log",
    /// Loading leaves an index empty.
    TotalsForgotten = "totals not rebuilt after a restart",
    /// Who waits for an entry is told of it before it is applied.
    IndexToldEarly = "applied index told before the state",
    /// A pledge is shown at the price of its contract.
    OldPriceShown = "pledge valued at the contract's price",
    /// Seconds are taken for milliseconds.
    AnswersExpireSoon = "answers remembered for minutes",
    /// A city's survivors go on from the log that lacks most.
    OldestLogGoesOn = "recovery from the oldest log",
    /// A node is believed whatever it had acknowledged before its disk was put back.
    OlderDiskAccepted = "older copy of a disk accepted",
    /// Heartbeats pass where large packets, and so entries, are lost: nobody else leads.
    HeartbeatsApart = "heartbeats on a connection of their own",
    /// A leader that one voter of the other city acknowledges takes itself for confirmed.
    OneVoterConfirms = "one voter of the other city is enough",
    /// Of two processes that are one node the others hear both.
    BothTwinsHeard = "both processes of a copied machine heard",
    /// Whoever credits less than a yuan credits one.
    SmallAmountsRaised = "small amounts raised to a yuan",
    /// Entries are stamped with the last full hour.
    TimeStandsStill = "ledger time stands still",
    /// The next page of events begins one too late.
    EventPageSkipsOne = "journal skips one at a page boundary",
    /// Each bank is told the reverse of what it owes.
    ClearingReversed = "payer and receiver exchanged in a clearing",
    /// A leader now and then makes a root up, and the others sign it without a look.
    SignsUnseen = "nodes sign unseen",
    /// The nodes have other bytes for the first event than they once had.
    HistoryRewritten = "an old event rewritten",
    /// Later leaders hand out the tree of the policy's own event, and nobody recalls a later one.
    SignsLess = "nodes come back with less, and sign it",
}

/// Variable of the environment that names the bug of a real node.
pub const VARIABLE: &str = "PLANTED_BUG";

static OF_PROCESS: OnceLock<Bug> = OnceLock::new();

thread_local! {
    static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) };
}

/// Puts a bug into everything that runs on this thread, in place of the one before.
pub fn plant(bug: Option<Bug>) {
    PLANTED.set(bug);
}

/// Puts a bug into every thread, for good.
pub fn plant_in_process(bug: Bug) {
    OF_PROCESS.get_or_init(|| bug);
}

/// Whether this is the bug of this thread.
#[must_use]
pub fn is(bug: Bug) -> bool {
    PLANTED.get().or_else(|| OF_PROCESS.get().copied()) == Some(bug)
}
