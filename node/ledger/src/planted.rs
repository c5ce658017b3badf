//! Bugs that are put in on purpose, one at a time, to show that the tests find them.
//!
//! Only with the feature `planted`, which nothing that ships has. Where a bug bites, the
//! code says so behind the same feature; those of the node are chosen here too.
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

macro_rules! fixes {
    ($($(#[$doc:meta])+ $fix:ident,)+) => {
        /// A financial control that a test can disable.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Fix {
            $($(#[$doc])+ $fix,)+
        }

        impl Fix {
            /// Every control that has a switch.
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
    /// Two identities of one person are not a maker and a checker.
    DecidersAreTwoPersons,
    /// A firm without limits acts through two representatives.
    SecondRepresentative,
    /// One document issues allowances to an account once.
    DocumentIssuesOnce,
    /// The reserve covers only prices in the block band.
    CoverKeepsToBand,
    /// The reserve lends one account at most `cover-limit`.
    CoverHasLimit,
    /// Allowances that the reserve paid for are locked.
    CoverIsSecured,
    /// A debtor of the reserve cannot pledge, lock, cancel or give away its assets.
    DebtBindsAssets,
    /// A debt to the reserve blocks a pledge or a lock that was offered before it.
    DebtBindsOffers,
    /// The return of a repo leaves what undelivered trades need.
    RepoReturnLeavesOwedAssets,
    /// A fee leaves what undelivered trades need.
    FeeLeavesOwedMoney,
    /// A default is not covered from restricted allowances.
    CoverRespectsRestriction,
    /// A restriction blocks a pledge that was offered before it.
    PledgeRespectsRestriction,
    /// A restriction blocks a lock that was offered before it.
    LockRespectsRestriction,
    /// A provincial account sells only in its own auctions.
    ProvinceSellsByAuction,
    /// An account is not closed before its fees and emissions are entered.
    ClosureWaitsForDebts,
    /// A pledgee's claim is bounded.
    ClaimHasCeiling,
    /// Margin calls use only prices of enough delivered volume.
    MarginNeedsVolume,
    /// Repo prices keep to the block band.
    RepoKeepsToBand,
    /// An increase of emissions and a declined application have their own deadline.
    GraceAfterCorrection,
    /// Allowances can be surrendered on the day of their purchase.
    PurchasesCanBeSurrendered,
    /// The proceeds of allowances that the reserve lent are locked.
    ProceedsAreLocked,
    /// An immediately settled trade leaves what undelivered trades need.
    ImmediateTradeLeavesOwedAssets,
    /// Imported accounts bring no money.
    ImportsBringNoMoney,
    /// A delay by officers or by a province does not make a firm late.
    DelaysAreExcused,
}

thread_local! {
    static DISABLED: Cell<Option<Fix>> = const { Cell::new(None) };
}

/// Disables one fix on this thread, and enables the fix that was disabled before.
pub fn disable(fix: Option<Fix>) {
    DISABLED.set(fix);
}

pub(crate) fn is_disabled(fix: Fix) -> bool {
    DISABLED.get() == Some(fix)
}

/// Whether the disabled fix is a cell of the outflow table with these attributes.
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

/// Whether the disabled fix is the stricter procedure for this command.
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
