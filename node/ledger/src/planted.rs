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
use crate::replay::OldRule;
use crate::topics::compliance::ComplianceCommand;
use crate::topics::outflow::Purpose;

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
    /// Injected bug: entries are acknowledged without an fsync, so a power cut would lose them.
    FsyncSkipped = "fsync skipped",
    /// Injected bug: the leader treats entries as replicated as soon as it has sent them.
    AnsweredBeforeCommit = "answer before commit",
    /// Injected bug: the leader treats entries as replicated in the other city as soon as it has
    /// sent them.
    AnsweredBeforeOtherCity = "answer before the second city has it",
    /// Injected bug: a leader serves reads without confirming its leadership, seconds after the
    /// last confirmation.
    LeaseRead = "lease read after a pause",
    /// Injected bug: a follower serves reads without requesting a read index from the leader.
    StaleReadIndex = "stale read index",
    /// Injected bug: a read does not wait until its node has applied the read index.
    ReadBeforeApplied = "read before applied",
    /// Injected bug: a stale read reports that its data is current.
    AgeUnderstated = "age of a stale read understated",
    /// Injected bug: a restarted node forgets the requests that it has responded to.
    AnswersForgotten = "request ids forgotten by a restart",
    /// Injected bug: a snapshot from another node contains no request ids.
    SnapshotWithoutAnswers = "snapshot without request ids",
    /// Injected bug: a trade moves the money but not the allowances.
    HalfAppliedTrade = "half-applied trade",
    /// Injected bug: a resumed delivery starts one trade too early.
    DeliveredTwice = "double delivery on resume",
    /// Injected bug: only the service checks that a pledgor has enough allowances, and the ledger
    /// does not.
    PledgeUnchecked = "pledge check outside apply",
    /// Injected bug: each node applies an entry with the time of its own clock.
    ApplyReadsClock = "apply reads a clock",
    /// Injected bug: a node does not persist its vote.
    VoteForgotten = "vote not persisted",
    /// Injected bug: all voters form one set, so a commit needs only a simple majority instead of a
    /// majority in each city.
    MembershipFlattened = "membership flattened",
    /// Injected bug: a node's log is accepted although it is missing acknowledged entries.
    LostTailAccepted = "lost log tail accepted",
    /// Injected bug: a damaged node copies the log of any intact peer, although that peer may lack
    /// entries that the damaged node had acknowledged.
    RefilledFromAnyPeer = "damaged node refilled from any peer",
    /// Injected bug: entries that a new leader has replaced stay in memory and are applied.
    TruncationForgotten = "replaced entries kept",
    /// Injected bug: a command that may still commit is reported as not applied.
    UnknownSaidNotDone = "unknown outcome reported as not done",
    /// Injected bug: a node accepts peers of any recovery epoch.
    EpochUnchecked = "recovery epoch not checked",
    /// Injected bug: a leader keeps using its clock for timestamps after the clock has jumped.
    JumpStamped = "jump of the leader's clock stamped",
    /// Injected bug: a node follows any step of its wall clock, and relies only on the comparison
    /// with the other nodes' clocks.
    SharedStepFollowed = "step of all clocks followed",
    /// Injected bug: a node compares its wall clock only with the previous reading, so many small
    /// steps never add up to a hold.
    SlewFollowed = "slewed clocks followed",
    /// Injected bug: bookings do not count in a split, so an unused ledger can stop a used ledger.
    UnusedLedgerWins = "unused ledger wins a split",
    /// Injected bug: a node that finds damage when it opens its data exits instead of repairing it.
    DamageEndsNode = "damage ends the node",
    /// Injected bug: a node with a damaged ledger gives up its intact log too, so its repair needs
    /// more intact peers than a failover may have.
    IntactLogDiscarded = "intact log discarded in a repair",
    /// Injected bug: a read without a consistency level is served from local state, which may be
    /// stale.
    DefaultReadStale = "default consistency reads at once",
    /// Injected bug: the next page of a list skips one item.
    PageSkipsOne = "list skips one at a page boundary",
    /// Injected bug: new events are discarded if they arrive while earlier events are being written
    /// to disk.
    EventsLost = "events lost while others are written",
    /// Injected bug: events of the old ledger stay in memory after a snapshot has replaced it.
    OldEventsKept = "events of before a snapshot kept",
    /// Injected bug: a bank can release a pledge that a court has stayed.
    StayIgnored = "pledge released in spite of a court",
    /// Injected bug: a chunk is accepted although the previous chunk is missing.
    GapAccepted = "gap in the day's stream accepted",
    /// Injected bug: a day accepts chunks from two streams with different content.
    StreamsMixed = "two streams of a day mixed",
    /// Injected bug: loading the ledger counts each surrender twice.
    SurrenderedTwice = "surrenders counted twice after a restart",
    /// Injected bug: a node votes for the first candidate, even if the candidate's log is shorter.
    ShortLogElected = "vote for a shorter log",
    /// Injected bug: loading the ledger does not rebuild the index of position totals.
    TotalsForgotten = "totals not rebuilt after a restart",
    /// Injected bug: a task that waits for an entry is notified before the entry is applied.
    IndexToldEarly = "applied index told before the state",
    /// Injected bug: a pledge is valued at its contract's price, instead of the current price.
    OldPriceShown = "pledge valued at the contract's price",
    /// Injected bug: stored responses expire 1,000 times too early, as if seconds had been confused
    /// with milliseconds.
    AnswersExpireSoon = "answers remembered for minutes",
    /// Injected bug: a failover continues from the survivor with the oldest log.
    OldestLogGoesOn = "recovery from the oldest log",
    /// Injected bug: a node whose disk was rolled back is accepted, although it has lost
    /// acknowledged entries.
    OlderDiskAccepted = "older copy of a disk accepted",
    /// Injected bug: heartbeats use a separate connection from log entries. If the network drops
    /// only large packets, heartbeats still arrive, so no election starts although replication has
    /// stopped.
    HeartbeatsApart = "heartbeats on a connection of their own",
    /// Injected bug: a leader considers its leadership confirmed when only one voter of the other
    /// city has acknowledged it.
    OneVoterConfirms = "one voter of the other city is enough",
    /// Injected bug: peers accept two processes that have the same node identity.
    BothTwinsHeard = "both processes of a copied machine heard",
    /// Injected bug: a credit of less than one yuan is raised to one yuan.
    SmallAmountsRaised = "small amounts raised to a yuan",
    /// Injected bug: entries' timestamps are rounded down to the hour.
    TimeStandsStill = "ledger time stands still",
    /// Injected bug: the next page of events skips one event.
    EventPageSkipsOne = "journal skips one at a page boundary",
    /// Injected bug: a clearing swaps each bank's payments and receipts.
    ClearingReversed = "payer and receiver exchanged in a clearing",
    /// Injected bug: a leader occasionally invents a root hash, and the other nodes sign it without
    /// verifying it.
    SignsUnseen = "nodes sign unseen",
    /// Injected bug: the nodes change the bytes of the first event.
    HistoryRewritten = "an old event rewritten",
    /// Injected bug: a new leader publishes a log checkpoint of a smaller tree, which ends at the
    /// signing policy's event. The nodes sign it, having forgotten that they signed a larger tree.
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
    /// Control: only a bank books the money that it receives.
    BankConfirmsReceipts,
    /// Control: charging a fee that the tariff does not define needs two officers.
    FeeNeedsSecondOfficer,
    /// Control: an officer records emissions only with a second officer.
    EmissionsNeedSecondOfficer,
    /// Control: money leaves suspense only by an order of two officers.
    SuspenseNeedsSecondOfficer,
    /// Control: one person cannot act as both maker and checker by using two identities.
    DecidersAreTwoPersons,
    /// Control: a firm that has set no daily limits needs two representatives to commit its assets.
    SecondRepresentative,
    /// Control: a document can be used only once to issue allowances to an account.
    DocumentIssuesOnce,
    /// Control: the reserve covers only trades whose price is within the price band for block
    /// trades.
    CoverKeepsToBand,
    /// Control: the reserve lends one account at most `cover-limit`.
    CoverHasLimit,
    /// Control: allowances that the reserve paid for are locked as security until the buyer repays.
    CoverIsSecured,
    /// Control: a debtor of the reserve cannot pledge, lock, cancel or transfer its assets.
    DebtBindsAssets,
    /// Control: a debt to the reserve blocks a pledge or a lock, even if it was offered before the
    /// debt arose.
    DebtBindsOffers,
    /// Control: a repo's return leg cannot take assets that undelivered trades need.
    RepoReturnLeavesOwedAssets,
    /// Control: a fee cannot take money that undelivered trades need.
    FeeLeavesOwedMoney,
    /// Control: a seller's shortfall is not covered from allowances that a restriction blocks.
    CoverRespectsRestriction,
    /// Control: a restriction blocks a pledge, even if the pledge was offered before the
    /// restriction was imposed.
    PledgeRespectsRestriction,
    /// Control: a restriction blocks a lock, even if the lock was offered before the restriction
    /// was imposed.
    LockRespectsRestriction,
    /// Control: a provincial account sells only in its own auctions.
    ProvinceSellsByAuction,
    /// Control: an account cannot be closed until its trading fees are charged and its emissions
    /// are recorded.
    ClosureWaitsForDebts,
    /// Control: a pledgee cannot claim more than the pledge's maximum secured amount.
    ClaimHasCeiling,
    /// Control: a day's price triggers margin calls only if enough volume was delivered on that
    /// day.
    MarginNeedsVolume,
    /// Control: repo prices must be within the price band for block trades.
    RepoKeepsToBand,
    /// Control: a firm gets a grace period after its emissions are increased or its surrender
    /// application is declined.
    GraceAfterCorrection,
    /// Control: allowances can be surrendered on the day of their purchase.
    PurchasesCanBeSurrendered,
    /// Control: a seller's proceeds are locked if the reserve lent it the allowances.
    ProceedsAreLocked,
    /// Control: an immediately settled trade cannot take assets that undelivered trades need.
    ImmediateTradeLeavesOwedAssets,
    /// Control: an import of accounts cannot include cash balances.
    ImportsBringNoMoney,
    /// Control: a delay by officers or by a province does not make a firm late.
    DelaysAreExcused,
    /// Control: an insurer can pay a bank's claim only once.
    ClaimIsPaidOnce,
    /// Control: only an insurer that has paid the claim can waive it.
    WaiverNeedsPayment,
    /// Control: the proceeds of a pledge go to the insurer that has paid the claim.
    ProceedsGoToInsurer,
    /// Control: a payment or a sale frees the remaining collateral only if it pays the whole
    /// claim.
    ReleaseNeedsFullPayment,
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

/// Returns whether a test has disabled the cell of the outflow table that an old rule lacked.
pub(crate) fn disables_cell(purpose: Purpose, rule: OldRule) -> bool {
    if purpose == Purpose::ImmediateTrade {
        return is_disabled(Fix::ImmediateTradeLeavesOwedAssets);
    }
    if rule == OldRule::DebtorsDispose {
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
    cells.iter().any(|(of, fix)| *of == purpose && is_disabled(*fix))
}

/// Returns whether a test has disabled the extra approval that this command needs.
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
