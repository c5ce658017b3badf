//! Bugs that can be injected on purpose, one at a time, to prove that the tests find them.
//!
//! They exist only with the feature `planted`, which no released binary enables. Each injection
//! point is gated by the same feature. The node's bugs are also selected here.
//!
//! A [`Fix`] is a financial control that can be disabled in the same way. The ledger's coalition
//! tests must then find the loss that the control prevents.

use std::cell::Cell;
use std::sync::OnceLock;

use crate::command::Command;
use crate::compliance::ComplianceCommand;
use crate::outflow::Purpose;
use crate::rules::FINANCIAL_CONTROLS;

macro_rules! bugs {
    ($($(#[$doc:meta])+ $bug:ident = $name:literal,)+) => {
        /// A bug that a test can inject.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Bug {
            $($(#[$doc])+ $bug,)+
        }

        impl Bug {
            /// All bugs.
            pub const ALL: &[Self] = &[$(Self::$bug),+];

            /// Returns the bug's human-readable name.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)+
                }
            }

            /// Returns the bug with this name, if any.
            #[must_use]
            pub fn called(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|bug| bug.name() == name)
            }
        }
    };
}

bugs! {
    /// Entries are acknowledged without an fsync, so a power cut would lose them.
    FsyncSkipped = "fsync skipped",
    /// The leader treats entries as replicated as soon as it has sent them.
    AnsweredBeforeCommit = "answer before commit",
    /// The leader treats entries as replicated in the other city as soon as it has sent them.
    AnsweredBeforeOtherCity = "answer before the second city has it",
    /// A leader serves reads without confirming its leadership, seconds after the last
    /// confirmation.
    LeaseRead = "lease read after a pause",
    /// A follower serves reads without requesting a read index from the leader.
    StaleReadIndex = "stale read index",
    /// A read does not wait until its node has applied the read index.
    ReadBeforeApplied = "read before applied",
    /// A stale read reports that its data is current.
    AgeUnderstated = "age of a stale read understated",
    /// A restarted node forgets the requests that it has responded to.
    AnswersForgotten = "request ids forgotten by a restart",
    /// A snapshot from another node contains no request ids.
    SnapshotWithoutAnswers = "snapshot without request ids",
    /// A trade moves the money but not the allowances.
    HalfAppliedTrade = "half-applied trade",
    /// A resumed delivery starts one trade too early.
    DeliveredTwice = "double delivery on resume",
    /// Only the service checks that a pledgor has enough allowances, and the ledger does not.
    PledgeUnchecked = "pledge check outside apply",
    /// Each node applies an entry with the time of its own clock.
    ApplyReadsClock = "apply reads a clock",
    /// A node does not persist its vote.
    VoteForgotten = "vote not persisted",
    /// All voters form one set, so a commit needs only a simple majority instead of a majority in
    /// each city.
    MembershipFlattened = "membership flattened",
    /// A node's log is accepted although it is missing acknowledged entries.
    LostTailAccepted = "lost log tail accepted",
    /// Entries that a new leader has replaced stay in memory and are applied.
    TruncationForgotten = "replaced entries kept",
    /// A command that may still commit is reported as not applied.
    UnknownSaidNotDone = "unknown outcome reported as not done",
    /// A node accepts peers of any recovery epoch.
    EpochUnchecked = "recovery epoch not checked",
    /// A leader keeps using its clock for timestamps after the clock has jumped.
    JumpStamped = "jump of the leader's clock stamped",
    /// A read without a consistency level is served from local state, which may be stale.
    DefaultReadStale = "default consistency reads at once",
    /// The next page of a list skips one item.
    PageSkipsOne = "list skips one at a page boundary",
    /// New events are discarded if they arrive while earlier events are being written to disk.
    EventsLost = "events lost while others are written",
    /// Events of the old ledger stay in memory after a snapshot has replaced it.
    OldEventsKept = "events of before a snapshot kept",
    /// A bank can release a pledge that a court has stayed.
    StayIgnored = "pledge released in spite of a court",
    /// A chunk is accepted although the previous chunk is missing.
    GapAccepted = "gap in the day's stream accepted",
    /// A day accepts chunks from two streams with different content.
    StreamsMixed = "two streams of a day mixed",
    /// Loading the ledger counts each surrender twice.
    SurrenderedTwice = "surrenders counted twice after a restart",
    /// A node votes for the first candidate, even if the candidate's log is shorter.
    ShortLogElected = "vote for a shorter log",
    /// Loading the ledger does not rebuild the index of position totals.
    TotalsForgotten = "totals not rebuilt after a restart",
    /// A task that waits for an entry is notified before the entry is applied.
    IndexToldEarly = "applied index told before the state",
    /// A pledge is valued at its contract's price, instead of the current price.
    OldPriceShown = "pledge valued at the contract's price",
    /// Stored responses expire 1,000 times too early, as if seconds had been confused with
    /// milliseconds.
    AnswersExpireSoon = "answers remembered for minutes",
    /// A failover continues from the survivor with the oldest log.
    OldestLogGoesOn = "recovery from the oldest log",
    /// A node whose disk was rolled back is accepted, although it has lost acknowledged entries.
    OlderDiskAccepted = "older copy of a disk accepted",
    /// Heartbeats use a separate connection from log entries. If the network drops only large
    /// packets, heartbeats still arrive, so no election starts although replication has stopped.
    HeartbeatsApart = "heartbeats on a connection of their own",
    /// A leader considers its leadership confirmed when only one voter of the other city has
    /// acknowledged it.
    OneVoterConfirms = "one voter of the other city is enough",
    /// Peers accept two processes that have the same node identity.
    BothTwinsHeard = "both processes of a copied machine heard",
    /// A credit of less than one yuan is raised to one yuan.
    SmallAmountsRaised = "small amounts raised to a yuan",
    /// Entries' timestamps are rounded down to the hour.
    TimeStandsStill = "ledger time stands still",
    /// The next page of events skips one event.
    EventPageSkipsOne = "journal skips one at a page boundary",
    /// A clearing swaps each bank's payments and receipts.
    ClearingReversed = "payer and receiver exchanged in a clearing",
    /// A leader occasionally invents a root hash, and the other nodes sign it without verifying it.
    SignsUnseen = "nodes sign unseen",
    /// The nodes change the bytes of the first event.
    HistoryRewritten = "an old event rewritten",
    /// A new leader publishes a log checkpoint of a smaller tree, which ends at the signing
    /// policy's event. The nodes sign it, having forgotten that they signed a larger tree.
    SignsLess = "nodes come back with less, and sign it",
}

/// The environment variable that selects the bug for a real node process.
pub const VARIABLE: &str = "PLANTED_BUG";

static OF_PROCESS: OnceLock<Bug> = OnceLock::new();

thread_local! {
    static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) };
}

/// Injects a bug into this thread, replacing the previous bug.
pub fn plant(bug: Option<Bug>) {
    PLANTED.set(bug);
}

/// Permanently injects a bug into every thread of the process.
pub fn plant_in_process(bug: Bug) {
    OF_PROCESS.get_or_init(|| bug);
}

/// Returns whether `bug` is active on this thread.
#[must_use]
pub fn is(bug: Bug) -> bool {
    PLANTED.get().or_else(|| OF_PROCESS.get().copied()) == Some(bug)
}

macro_rules! fixes {
    ($($(#[$doc:meta])+ $fix:ident,)+) => {
        /// A financial control that a test can disable, to show that the control prevents a loss.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Fix {
            $($(#[$doc])+ $fix,)+
        }

        impl Fix {
            /// All controls that a test can disable.
            pub const ALL: &[Self] = &[$(Self::$fix),+];
        }
    };
}

fixes! {
    /// Only a bank books the money that it receives.
    BankConfirmsReceipts,
    /// A fee outside the tariff needs two officers.
    FeeNeedsSecondOfficer,
    /// An officer records emissions only with a second officer.
    EmissionsNeedSecondOfficer,
    /// Money leaves suspense only by an order of two officers.
    SuspenseNeedsSecondOfficer,
    /// One person cannot act as both maker and checker by using two identities.
    DecidersAreTwoPersons,
    /// A firm that has set no daily limits needs two representatives to commit its assets.
    SecondRepresentative,
    /// A document can be used only once to issue allowances to an account.
    DocumentIssuesOnce,
    /// The reserve covers only trades whose price is within the price band for block trades.
    CoverKeepsToBand,
    /// The reserve lends one account at most `cover-limit`.
    CoverHasLimit,
    /// Allowances that the reserve paid for are locked as security until the buyer repays.
    CoverIsSecured,
    /// A debtor of the reserve cannot pledge, lock, cancel or transfer its assets.
    DebtBindsAssets,
    /// A debt to the reserve blocks a pledge or a lock that was offered before it.
    DebtBindsOffers,
    /// A repo's return leg cannot take assets that undelivered trades need.
    RepoReturnLeavesOwedAssets,
    /// A fee cannot take money that undelivered trades need.
    FeeLeavesOwedMoney,
    /// A seller's shortfall is not covered from allowances that a restriction blocks.
    CoverRespectsRestriction,
    /// A restriction blocks a pledge that was offered before it.
    PledgeRespectsRestriction,
    /// A restriction blocks a lock that was offered before it.
    LockRespectsRestriction,
    /// A provincial account sells only in its own auctions.
    ProvinceSellsByAuction,
    /// An account cannot be closed until its trading fees are charged and its emissions are
    /// recorded.
    ClosureWaitsForDebts,
    /// A pledgee cannot claim more than the pledge's maximum secured amount.
    ClaimHasCeiling,
    /// A day's price triggers margin calls only if enough volume was delivered on that day.
    MarginNeedsVolume,
    /// Repo prices must be within the price band for block trades.
    RepoKeepsToBand,
    /// A firm gets a grace period after its emissions are increased or its surrender application is
    /// declined.
    GraceAfterCorrection,
    /// Allowances can be surrendered on the day of their purchase.
    PurchasesCanBeSurrendered,
    /// A seller's proceeds are locked if the reserve lent it the allowances.
    ProceedsAreLocked,
    /// An immediately settled trade cannot take assets that undelivered trades need.
    ImmediateTradeLeavesOwedAssets,
    /// An import of accounts cannot include cash balances.
    ImportsBringNoMoney,
    /// A delay by officers or by a province does not make a firm late.
    DelaysAreExcused,
}

thread_local! {
    static DISABLED: Cell<Option<Fix>> = const { Cell::new(None) };
}

/// Disables one financial control on this thread, and re-enables any control that was disabled
/// before.
pub fn disable(fix: Option<Fix>) {
    DISABLED.set(fix);
}

pub(crate) fn is_disabled(fix: Fix) -> bool {
    DISABLED.get() == Some(fix)
}

/// Returns whether the disabled control is the outflow table's entry with this purpose, version and
/// `only_strict` flag.
pub(crate) fn disables_cell(purpose: Purpose, since: u32, only_strict: bool) -> bool {
    if purpose == Purpose::ImmediateTrade {
        return is_disabled(Fix::ImmediateTradeLeavesOwedAssets);
    }
    if only_strict {
        let is_step = [Purpose::PledgeAcceptance, Purpose::LockAcceptance].contains(&purpose);
        return is_disabled(if is_step { Fix::DebtBindsOffers } else { Fix::DebtBindsAssets });
    }
    let cells = [
        (Purpose::RepoReturn, Fix::RepoReturnLeavesOwedAssets),
        (Purpose::Fee, Fix::FeeLeavesOwedMoney),
        (Purpose::CoverFromRegistered, Fix::CoverRespectsRestriction),
        (Purpose::PledgeAcceptance, Fix::PledgeRespectsRestriction),
        (Purpose::LockAcceptance, Fix::LockRespectsRestriction),
        (Purpose::OrdinarySale, Fix::ProvinceSellsByAuction),
    ];
    since == FINANCIAL_CONTROLS && cells.iter().any(|(of, fix)| *of == purpose && is_disabled(*fix))
}

/// Returns whether the disabled control is the extra approval that `strict` requires for this
/// command.
pub(crate) fn disables_procedure(command: &Command) -> bool {
    let is_emissions =
        matches!(command, Command::Compliance(ComplianceCommand::RecordEmissions { .. }));
    let procedures = [
        (matches!(command, Command::Deposit { .. }), Fix::BankConfirmsReceipts),
        (matches!(command, Command::ChargeFee { .. }), Fix::FeeNeedsSecondOfficer),
        (matches!(command, Command::AllocateSuspense { .. }), Fix::SuspenseNeedsSecondOfficer),
        (is_emissions, Fix::EmissionsNeedSecondOfficer),
    ];
    procedures.into_iter().any(|(applies, fix)| applies && is_disabled(fix))
}
