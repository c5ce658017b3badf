//! The events of the journal, following the table in `docs/formats.md` row by row.

use super::bytes::{DecodeError, Reader, Wire};
use super::code::{
    AllocationKind, Authority, ClusterChange, Date, FreePart, HolderKind, InstructionKind,
    Instrument, OffsetRefusal, ParameterName, PledgeState, RestrictionScope, Sector, Shortage,
    SigningRole, TradeStatus, TransferCause,
};
use super::compliance_file::{FileHeader, FirmRow};
use super::emissions::{
    ClassIntensity, Declaration, Factor, Figure, Installation, InstallationActivity,
    IntensityPeriod, Measure,
};
use super::posting::Posting;
use super::terms::{
    AuctionNotice, CarryOverLimit, DailyLimits, EarlierTotals, FreezeTarget, LockParties,
    OffsetItem, OtherTonnes, PledgeParties, PledgeTerms, StatementFigures, UndertakingTerms,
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
            return from.bad(format!(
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

/// Defines the event kinds. A row has the event's number and name, its `Topic`, the rules version
/// that introduced it, its `Postings`, its `Approval`, and its fields in encoding order.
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
            pub const NAMES: &'static [&'static str] = &[$(stringify!($name)),+];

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
                    other => from.bad(format!(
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

kinds! {
    /// An account was opened.
    1 AccountOpened (Holder, since 1, None, Alone) {
        account: u64, uscc: String, name: String, holder: HolderKind,
    }
    /// Accounts and their opening balances were imported from another system.
    2 AccountsLoaded (Holder, since 1, Fixed, Checker) {
        first: u64, count: u64, accounts_sha256: [u8; 32], document: String,
    }
    /// Allowances moved between the registered and trading parts of a holding.
    3 HoldingMoved (Holder, since 1, Fixed, Alone) {}
    /// A settlement bank was admitted.
    4 BankOpened (Cash, since 1, None, Alone) { bank: u64, name: String, }
    /// A deposit was booked.
    5 Deposited (General, since 1, Fixed, Alone) {}
    /// An instrument was registered.
    6 InstrumentRegistered (Instrument, since 1, None, Alone) {
        instrument: Instrument, reference_price_fen: i64,
    }
    /// Allowances or CCER were issued to an account.
    7 Issued (General, since 1, Fixed, Checker) { document: String, }
    /// The list of holidays was replaced.
    8 HolidaysSet (Parameters, since 1, None, Alone) { dates: Vec<Date>, }
    /// A settlement day opened, and pending-in allowances became tradable.
    9 DayOpened (Day, since 1, None, Alone) { date: Date, topup_window_ms: i64, }
    /// A chunk of the trade stream was accepted.
    10 TradesAccepted (Trades, since 1, None, Alone) {
        date: Date, chunk: u64, first: u64, count: u64, trades_sha256: [u8; 32],
    }
    /// The exchange submitted the day's manifest (its totals and hash), so the day accepts no more
    /// trades.
    11 DayClosed (Day, since 1, None, Alone) {
        date: Date, trades: u64, tonnes: i64, fen: i64, trades_sha256: [u8; 32],
        closes: Vec<(Instrument, i64)>,
    }
    /// The day was cleared: its settlement obligations were computed.
    12 DayCleared (Day, since 1, None, Alone) { date: Date, clearing_sha256: [u8; 32], }
    /// The exchange confirmed the clearing.
    13 ClearingConfirmed (Day, since 1, None, Alone) { date: Date, }
    /// The exchange disputed the clearing.
    14 ClearingDisputed (Day, since 1, None, Alone) { date: Date, clearing_sha256: [u8; 32], }
    /// A trade was replaced or voided.
    15 TradeAmended (Trades, since 1, None, Alone) {
        date: Date, before: TradeLine, after: Option<TradeLine>, reason: String,
    }
    /// The ledger made its first attempt to deliver a range of trades. It delivered all except
    /// those in `held`.
    16 TradesDelivered (Trades, since 1, None, Alone) {
        date: Date, first: u64, count: u64, held: Vec<(u64, TradeStatus)>,
    }
    /// Trades whose delivery was on hold were retried, or were marked as failed.
    17 HeldTradesTried (Trades, since 1, None, Alone) {
        date: Date, results: Vec<(u64, TradeStatus)>,
    }
    /// Trades that were submitted individually, rather than in the day's chunks, were delivered
    /// immediately.
    18 TradesSettled (Trades, since 1, None, Alone) {
        date: Date, first: u64, count: u64, trades_sha256: [u8; 32],
    }
    /// The day's statements were issued.
    19 StatementsIssued (Day, since 1, None, Alone) { date: Date, }
    /// An account holder objected to its statement.
    20 ObjectionRaised (Day, since 1, None, Alone) { date: Date, account: u64, text: String, }
    /// The registry resolved an objection.
    21 ObjectionResolved (Day, since 1, None, Alone) {
        date: Date, account: u64, resolution: String,
    }
    /// The day was finalized.
    22 DayFinal (Day, since 1, None, Alone) { date: Date, }
    /// The day was suspended.
    23 DaySuspended (Day, since 1, None, Checker) { date: Date, }
    /// The suspended day was resumed.
    24 DayResumed (Day, since 1, None, Checker) { date: Date, }
    /// The registry was bootstrapped.
    25 Founded (Cluster, since 1, None, Alone) { cluster_id: String, layout: String, }
    /// An account holder's name or credit code changed.
    26 AccountChanged (Holder, since 6, None, Checker) {
        account: u64, uscc: String, name: String, former_uscc: String, former_name: String,
        document: String,
    }
    /// A parameter was set, with effect from `valid_from`.
    27 ParameterSet (Parameters, since 7, None, Checker) {
        parameter: u64, name: ParameterName, instrument: Option<Instrument>, year: Option<u64>,
        value: String, valid_from: Date, document: String,
    }
    /// An account was restricted. The restriction is identified by this event's number.
    28 AccountRestricted (Holder, since 8, None, ByTopic) {
        account: u64, by: Authority, scope: RestrictionScope, reason: String, document: String,
    }
    /// A restriction was lifted.
    29 RestrictionLifted (Holder, since 8, None, ByTopic) {
        account: u64, restriction: u64, document: String,
    }
    /// A command was proposed and awaits a checker.
    30 Proposed (Proposals, since 1, None, Alone) {
        proposal: u64, content_sha256: [u8; 32], expires_at_ms: i64,
    }
    /// A proposal was approved. The events directly before this one record its execution.
    31 Approved (Proposals, since 1, None, Alone) { proposal: u64, maker: String, }
    /// A checker declined a proposal.
    32 Declined (Proposals, since 1, None, Alone) { proposal: u64, reason: String, }
    /// The maker withdrew a proposal.
    33 ProposalWithdrawn (Proposals, since 1, None, Alone) { proposal: u64, }
    /// A proposal expired without approval.
    34 ProposalExpired (Proposals, since 1, None, Alone) { proposal: u64, }
    /// An account's daily limits were set or removed.
    35 LimitsSet (Holder, since 8, None, Checker) {
        account: u64, limits: Option<DailyLimits>, document: String,
    }
    /// An account was closed.
    36 AccountClosed (Holder, since 8, None, Checker) {
        account: u64, successor: Option<u64>, document: String,
    }
    /// The merger, division or succession in the previous event was entered in the public register.
    37 Reorganised (Holder, since 8, None, Checker) {
        reorganisation: u64, giver: u64, receiver: u64, province: Option<u8>, liable: Option<u64>,
    }
    /// A pledgor offered allowances as collateral.
    40 PledgeProposed (Pledge, since 1, Derived, Alone) {
        pledge: u64, pledgor: u64, pledgee: u64, instrument: Instrument, tonnes: i64,
        from: FreePart, terms: PledgeTerms, expires_at_ms: i64,
    }
    /// The pledgee accepted the offer.
    41 PledgeAccepted (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledge offer was declined, or was ended by a court freeze.
    42 PledgeDeclined (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledge offer expired.
    43 PledgeExpired (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledge became active.
    44 PledgeActivated (Pledge, since 1, Derived, Checker) {
        parties: PledgeParties, filing_reference: String,
    }
    /// The pledgor added collateral.
    45 PledgeAdded (Pledge, since 1, Derived, Alone) { parties: PledgeParties, tonnes: i64, }
    /// Collateral was returned to the pledgor.
    46 PledgeReleased (Pledge, since 1, Derived, Depends) {
        parties: PledgeParties, tonnes: i64, left: i64, document: String,
    }
    /// A margin call was made, because the settled close fell below the warning line.
    47 MarginCalled (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, price_fen: i64, date: Date, cure_deadline_ms: i64,
    }
    /// A margin call was cured by a higher price or more collateral.
    48 MarginCured (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, price_fen: i64, date: Date,
    }
    /// The pledgee declared a default.
    49 PledgeDefaulted (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, claim_fen: i64, evidence_sha256: [u8; 32],
    }
    /// Enforcement began, so the collateral may be sold.
    50 PledgeEnforcing (Pledge, since 1, Derived, Checker) {
        parties: PledgeParties, document: String,
    }
    /// Collateral was sold. The next event settles the trade.
    51 PledgedSold (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, date: Date, trade: u64, tonnes: i64, left: i64,
    }
    /// The pledgee received its share of a sale's proceeds.
    52 ProceedsPaid (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, fen: i64, disposed: bool,
    }
    /// The pledgor offered substitute collateral.
    53 SubstitutionOffered (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, other: OtherTonnes,
    }
    /// The pledgee accepted the substitute collateral.
    54 Substituted (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, instrument: Instrument, tonnes: i64,
    }
    /// An offer of substitute collateral ended, and its allowances were returned.
    55 SubstitutionEnded (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledgee withdrew proceeds from the market.
    56 ProceedsTaken (General, since 1, Fixed, Alone) {}
    /// A court freeze was imposed.
    57 Frozen (Freeze, since 1, Derived, Checker) {
        freeze: u64, target: FreezeTarget, account: u64, court: String, document: String,
        stayed: Vec<PledgeParties>,
    }
    /// A court lifted its freeze.
    58 FreezeLifted (Freeze, since 1, Derived, Checker) {
        freeze: u64, account: u64, document: String, stayed: Vec<PledgeParties>,
    }
    /// The last day on which an instrument can be used for compliance was set or removed.
    59 UsableUntilSet (Pledge, since 1, Derived, Alone) {
        instrument: Instrument, usable_until: Option<Date>,
    }
    /// A withdrawal was requested, and its money was set aside.
    60 WithdrawalRequested (Cash, since 1, Fixed, Alone) { withdrawal: u64, }
    /// The bank paid out a withdrawal.
    61 WithdrawalConfirmed (Cash, since 1, Fixed, Alone) { withdrawal: u64, }
    /// The bank rejected a withdrawal.
    62 WithdrawalRejected (Cash, since 1, Fixed, Alone) { withdrawal: u64, reason: String, }
    /// An account paid a fee.
    63 FeeCharged (Cash, since 1, Fixed, Alone) { document: String, }
    /// Money with no known owner was booked to the suspense account.
    64 SuspenseDeposited (General, since 1, Fixed, Alone) { reference: String, }
    /// Money in suspense was credited to its owner.
    65 SuspenseAllocated (General, since 1, Fixed, Alone) { document: String, }
    /// Money in suspense was returned to its sender.
    66 SuspenseReturned (General, since 1, Fixed, Alone) { document: String, }
    /// Money was paid into the settlement risk reserve.
    67 ReserveFunded (General, since 1, Fixed, Alone) { document: String, }
    /// The reserve paid a buyer's shortfall, and the trade was delivered.
    68 ReserveUsed (ReserveUse, since 1, Fixed, Checker) {
        date: Date, trade: u64, claim_fen: i64, document: String,
    }
    /// An account repaid money that it owed the reserve.
    69 ReserveRepaid (Cash, since 1, Fixed, Alone) { claim_fen: i64, }
    /// A bank's balance was reported.
    70 BalanceReported (Cash, since 1, None, Alone) { bank: u64, as_of: Date, balance_fen: i64, }
    /// The bank's reference for the payment in the previous event.
    71 PaymentReferenced (Cash, since 1, None, Alone) { bank: u64, reference: String, }
    /// The pledgor made a payment on the pledgee's claim.
    72 ClaimPaid (Pledge, since 8, Derived, Alone) {
        parties: PledgeParties, fen: i64, left_fen: i64,
    }
    /// Fee income was moved into the reserve, so that the reserve can pay for a trade in the next
    /// event.
    73 ReserveToppedUp (Trades, since 9, Fixed, Alone) { date: Date, trade: u64, }
    /// The allowances that a seller was short of were moved into its trading position. The next
    /// event retries the trade.
    74 TonnesCovered (Trades, since 9, Derived, Alone) {
        date: Date, trade: u64, seller: u64, instrument: Instrument, owed: i64,
    }
    /// A seller returned allowances that the reserve had delivered for it.
    75 TonnesReturned (Trades, since 9, Derived, Alone) {
        account: u64, instrument: Instrument, owed: i64,
    }
    /// The registry's own money was paid out of the market.
    76 PaidOut (General, since 9, Fixed, Checker) { document: String, }
    /// An account paid the fees for its trades up to and including the day `through`.
    77 TradingFeesCharged (Cash, since 9, Fixed, Alone) { account: u64, through: Date, fen: i64, }
    /// The notice of an auction was entered or replaced.
    78 AuctionAnnounced (Trades, since 9, Derived, ByTopic) { auction: u64, notice: AuctionNotice, }
    /// The previous close was set for an instrument that resumes trading after a gap, as the base
    /// of its price limits.
    79 PreviousCloseSet (Day, since 9, None, Checker) {
        date: Date, instrument: Instrument, price_fen: i64, document: String,
    }
    /// The trading totals from before the registry's first day were recorded.
    80 EarlierTotalsSet (Day, since 9, None, Checker) { totals: EarlierTotals, }
    /// A holder offered to lock allowances for a clearing house.
    81 LockOffered (Lock, since 9, Derived, Alone) {
        parties: LockParties, instrument: Instrument, tonnes: i64, reference: String,
    }
    /// The clearing house accepted a lock.
    82 LockAccepted (Lock, since 9, None, Alone) { parties: LockParties, }
    /// Locked allowances were returned to the holder.
    83 LockReleased (Lock, since 9, Derived, Alone) { parties: LockParties, left: i64, }
    /// The clearing house took locked allowances.
    84 LockTaken (Lock, since 9, Derived, Alone) {
        parties: LockParties, left: i64, document: String,
    }
    /// A firm allowed a bank to see its obligations until a date, or withdrew that consent.
    85 ConsentSet (Holder, since 9, None, Alone) { account: u64, bank: u64, until: Option<Date>, }
    /// An account was assigned to a province.
    90 ProvinceAssigned (Compliance, since 1, Fixed, Alone) {
        account: u64, province: u8, document: String,
    }
    /// A province allocated allowances to a firm, or allowances were recalled.
    91 Allocated (Compliance, since 1, Fixed, Checker) {
        allocation: u64, province: u8, allocated: AllocationKind, document: String,
    }
    /// A firm's verified emissions were recorded.
    92 EmissionsRecorded (Compliance, since 1, Fixed, Alone) {
        emissions: u64, account: u64, year: u64, tonnes: i64, report_sha256: [u8; 32],
    }
    /// A record of verified emissions was replaced by a corrected record.
    93 EmissionsCorrected (Compliance, since 1, Fixed, Checker) {
        emissions: u64, corrects: u64, account: u64, tonnes: i64, report_sha256: [u8; 32],
        document: String,
    }
    /// A firm applied to surrender, and the units were set aside.
    94 SurrenderApplied (Compliance, since 1, Fixed, Alone) {
        surrender: u64, province: u8, year: u64,
    }
    /// A surrender was approved, and the units were retired.
    95 SurrenderApproved (Compliance, since 1, Fixed, Alone) { surrender: u64, }
    /// A surrender was declined, and the units were returned to the firm.
    96 SurrenderDeclined (Compliance, since 1, Fixed, Alone) { surrender: u64, reason: String, }
    /// Allowances of an older vintage were carried over into a later vintage.
    97 CarriedOver (Compliance, since 1, Fixed, Checker) {
        carry_over: u64, sold_from: Date, sold_to: Date, net_sold: i64, document: String,
    }
    /// A holder permanently cancelled units.
    98 UnitsCancelled (Compliance, since 1, Fixed, Alone) {
        cancellation: u64, beneficiary: String, reason: String,
    }
    /// Allowances were transferred without a trade.
    99 Transferred (Compliance, since 1, Fixed, Checker) {
        cause: TransferCause, document: String, document_sha256: [u8; 32],
    }
    /// Frozen allowances were transferred on a court's order.
    100 FreezeExecuted (Freeze, since 1, Derived, Checker) {
        freeze: u64, account: u64, document: String, document_sha256: [u8; 32],
    }
    /// A firm asked another holder to surrender allowances on its behalf.
    101 HelpAsked (Compliance, since 7, Fixed, Alone) {
        surrender: u64, account: u64, helper: u64, province: u8, year: u64, instrument: Instrument,
        tonnes: i64,
    }
    /// The holder that was asked (the helper) agreed, and its allowances were set aside for the
    /// firm's surrender.
    102 HelpGiven (Compliance, since 7, Fixed, Alone) { surrender: u64, account: u64, }
    /// The helper's allowances were surrendered for the firm.
    103 HelpApproved (Compliance, since 7, Fixed, Alone) { surrender: u64, account: u64, }
    /// The firm, its helper or its province declined the assisted surrender.
    104 HelpDeclined (Compliance, since 7, Fixed, Alone) {
        surrender: u64, account: u64, helper: u64, reason: String,
    }
    /// A province surrendered, from its own account, allowances that it had withheld from a firm.
    105 SurrenderEntrusted (Compliance, since 7, Fixed, Checker) {
        surrender: u64, account: u64, province: u8, year: u64, instrument: Instrument, tonnes: i64,
        allocation: u64, document: String,
    }
    /// The CCER registry reported that it has frozen reductions, which a firm can then use as an
    /// offset.
    106 OffsetReceived (Offset, since 9, None, Alone) {
        offset: u64, item: OffsetItem, refusal: Option<OffsetRefusal>,
    }
    /// A firm applied to surrender tonnes of an offset.
    107 OffsetApplied (Offset, since 9, None, Alone) {
        surrender: u64, offset: u64, account: u64, province: u8, year: u64, tonnes: i64,
    }
    /// The CCER registry was instructed to cancel or release reductions.
    108 OffsetInstructed (Offset, since 9, None, Alone) {
        instruction: u64, offset: u64, account: Option<u64>, part: u64, kind: InstructionKind,
        tonnes: i64, surrender: Option<u64>, reason: String,
    }
    /// The CCER registry executed an instruction, or refused it permanently.
    109 OffsetAnswered (Offset, since 9, None, Alone) {
        instruction: u64, account: Option<u64>, refused: bool, answer: String,
    }
    /// A firm's carry-over limit was set.
    110 CarryOverLimitFixed (CarryOver, since 9, None, ByTopic) { limit: CarryOverLimit, }
    /// A firm applied for a carry-over, and the allowances were set aside.
    111 CarryOverApplied (CarryOver, since 9, Derived, Alone) {
        application: u64, account: u64, from: Instrument, to: Instrument, tonnes: i64,
    }
    /// A carry-over application was processed, and the allowances became the later vintage.
    112 CarryOverProcessed (CarryOver, since 9, Derived, ByTopic) {
        application: u64, carry_over: u64, document: String,
    }
    /// A carry-over application was declined, and the allowances were returned to the firm.
    113 CarryOverDeclined (CarryOver, since 9, Derived, Alone) { application: u64, reason: String, }
    /// A platform was granted additional quota for inclusive credits.
    120 InclusiveQuotaGranted (Inclusive, since 1, None, Checker) {
        platform: u64, name: String, grams: i64, document: String,
    }
    /// Personal accounts for inclusive credits were opened.
    121 InclusiveAccountsOpened (Inclusive, since 1, None, Alone) {
        platform: u64, first: u64, count: u64, owners_sha256: [u8; 32],
    }
    /// A platform credited a batch of emission reductions to personal accounts.
    122 InclusiveCredited (Inclusive, since 1, None, Alone) {
        platform: u64, batch: u64, count: u64, grams: i64, lines_sha256: [u8; 32],
    }
    /// Inclusive credits were exchanged for a voucher.
    123 VoucherIssued (Inclusive, since 1, None, Alone) {
        voucher: u64, account: u64, platform: u64, bank: u64, grams: i64, fen: i64,
        expires_at_ms: i64,
    }
    /// A voucher was redeemed by its bank.
    124 VoucherRedeemed (Inclusive, since 1, None, Alone) { voucher: u64, bank: u64, }
    /// Vouchers expired.
    125 VouchersExpired (Inclusive, since 1, None, Alone) { vouchers: Vec<u64>, }
    /// A seller offered a repo.
    130 RepoProposed (Repo, since 1, None, Alone) {
        repo: u64, terms: RepoTerms, expires_at_ms: i64,
    }
    /// The buyer accepted, and the opening leg was delivered.
    131 RepoOpened (Repo, since 1, Fixed, Alone) { repo: u64, seller: u64, buyer: u64, }
    /// A party declined a repo before its opening.
    132 RepoDeclined (Repo, since 1, None, Alone) {
        repo: u64, seller: u64, buyer: u64, reason: String,
    }
    /// The return leg was delivered.
    133 RepoReturned (Repo, since 1, Fixed, Alone) { repo: u64, seller: u64, buyer: u64, }
    /// The return leg fell due and could not be delivered.
    134 RepoReturnMissed (Repo, since 1, None, Alone) {
        repo: u64, seller: u64, buyer: u64, reason: Shortage,
    }
    /// A repo failed, because its grace period ended without the return leg.
    135 RepoFailed (Repo, since 1, None, Alone) {
        repo: u64, seller: u64, buyer: u64, reason: Shortage,
    }
    /// A repo offer expired without a response from the buyer.
    136 RepoExpired (Repo, since 1, None, Alone) { repo: u64, seller: u64, buyer: u64, }
    /// The cluster changed.
    140 ClusterChanged (Cluster, since 1, None, Depends) {
        change: ClusterChange, node_id: u64, city: String, recovery_epoch: u64, note: String,
    }
    /// The registry was restored from another cluster's backup.
    141 Restored (Cluster, since 1, None, Alone) {
        source_cluster_id: String, source_recovery_epoch: u64, log_index: u64, term: u64,
        state_digest: [u8; 32], root_sha256: [u8; 32], cluster_id: String,
    }
    /// The policy that governs the signing of log checkpoints was set.
    150 PolicySet (Policy, since 11, None, Checker) { policy: String, }
    /// A proof certificate of a pledge's current state was issued.
    151 PledgeCertified (Certificate, since 11, None, Alone) {
        parties: PledgeParties, version: u32, state: PledgeState, instrument: Instrument,
        tonnes: i64, stays: u64, filing_reference: String, activated_log_index: u64,
        pledgor_uscc: String, pledgor_name: String, pledgee_name: String,
    }
    /// A log checkpoint that includes a new signing policy was signed with the keys of the previous
    /// policy, so verifiers can trust the new policy.
    152 PolicyHandedOver (Policy, since 11, None, Alone) { policy_event: u64, checkpoint: String, }
    /// A proof certificate was issued that a firm has met a year's obligation.
    153 ComplianceCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, year: u64, verified: i64,
        surrendered: Vec<(Instrument, i64)>, in_time: i64,
    }
    /// A proof certificate of a cancellation was issued.
    154 CancellationCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, cancellation: u64, instrument: Instrument,
        tonnes: i64, beneficiary: String, reason: String, cancelled_at_ms: i64,
    }
    /// A proof certificate of a surrender was issued.
    155 SurrenderCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, surrender: u64, year: u64, instrument: Instrument,
        tonnes: i64, approved_at_ms: i64,
    }
    /// A proof certificate of an account's statement for a period was issued.
    156 StatementCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, figures: StatementFigures,
    }
    /// A participant's signing key was registered.
    157 SigningKeyRegistered (General, since 11, None, Checker) {
        holder: String, key: [u8; 32], document: String,
    }
    /// A participant's signing key was revoked.
    158 SigningKeyRevoked (General, since 11, None, Checker) {
        holder: String, key: [u8; 32], document: String,
    }
    /// Signatures were made mandatory for a role from a date, or the requirement was removed.
    159 SignaturesDemanded (General, since 11, None, Checker) {
        role: SigningRole, from: Option<Date>, document: String,
    }
    /// The actor signed the request that produced the following events.
    160 RequestSigned (General, since 11, None, Alone) {
        operation: u32, request: Vec<u8>, request_sha256: [u8; 32], key: [u8; 32],
        signature: [u8; 64],
    }
    /// An earlier deposit, fee or issuance was reversed with the opposite postings.
    170 Reversed (Corrections, since 12, Derived, Checker) { reversed: u64, document: String, }
    /// Allowances surrendered in excess of the corrected emissions were returned.
    171 ExcessReturned (Corrections, since 12, Derived, Checker) {
        surrender: u64, account: u64, document: String,
    }
    /// The allowances of a trade that the reserve paid for were locked as security.
    172 CoverSecured (Corrections, since 12, Derived, Alone) {
        date: Date, trade: u64, account: u64, bank: u64, repay_by: Date,
    }
    /// A debt to the reserve was repaid, and its security was unlocked.
    173 SecurityReleased (Corrections, since 12, Derived, Alone) { account: u64, bank: u64, }
    /// The reserve's account took the security for an overdue debt.
    174 SecurityTaken (Corrections, since 12, Derived, Checker) {
        account: u64, bank: u64, claim_fen: i64, document: String,
    }
    /// A day's top-up window was shortened.
    175 TopupsShortened (Corrections, since 12, None, Checker) {
        date: Date, deadline_ms: i64, parties: Vec<u64>, document: String,
    }
    /// A pledge's maximum secured amount was set.
    176 PledgeCeilingSet (Corrections, since 12, None, Depends) {
        parties: PledgeParties, ceiling_fen: i64, document: String,
    }
    /// The prices for margin calls were set from the trades of a finalized day.
    177 MarginPricesSet (Corrections, since 12, None, Alone) {
        date: Date, prices: Vec<(Instrument, i64)>,
    }
    /// A firm's sectors were recorded.
    178 SectorsSet (Corrections, since 12, None, Checker) {
        account: u64, sectors: Vec<Sector>, document: String,
    }
    /// The complete list of one person's identities was recorded.
    179 PersonRegistered (Corrections, since 12, None, Checker) {
        person: String, identities: Vec<String>, document: String,
    }
    /// A freeze's expiry date was set. The document is empty if the original freeze order states
    /// the date.
    180 FreezeExpirySet (Freeze, since 13, None, Depends) {
        freeze: u64, account: u64, expires_on: Date, document: String,
    }
    /// A freeze was queued for allowances or money that other freezes hold.
    181 FreezeQueued (Freeze, since 13, None, Alone) {
        freeze: u64, account: u64, tonnes: i64, fen: i64,
    }
    /// A queued freeze took allowances or money that another freeze released.
    182 FreezeAdvanced (Freeze, since 13, Derived, Alone) { freeze: u64, account: u64, }
    /// A freeze ended because its expiry date passed.
    183 FreezeExpired (Freeze, since 13, Derived, Alone) {
        freeze: u64, account: u64, stayed: Vec<PledgeParties>,
    }
    /// Frozen money left the market on a court's order.
    184 FrozenMoneyPaid (Freeze, since 13, Derived, Checker) {
        freeze: u64, account: u64, payee: String, document: String, document_sha256: [u8; 32],
    }
    /// The bank must not pay an open withdrawal, because the account is frozen.
    185 WithdrawalHeld (Freeze, since 13, None, Alone) { withdrawal: u64, account: u64, bank: u64, }
    /// The bank can pay a withdrawal again, because the account is no longer frozen.
    186 WithdrawalResumed (Freeze, since 13, None, Alone) {
        withdrawal: u64, account: u64, bank: u64,
    }
    /// A settled trade was reversed, and its allowances and money were returned.
    187 TradeReversed (Corrections, since 13, Derived, Checker) {
        date: Date, trade: u64, document: String,
    }
    /// The reserve lent allowances to a seller, and the money from their sale was locked as
    /// security.
    188 ProceedsLocked (Corrections, since 13, Derived, Alone) {
        date: Date, trade: u64, account: u64, bank: u64, instrument: Instrument, repay_by: Date,
    }
    /// A debt of allowances was settled, and its security was unlocked.
    189 ProceedsUnlocked (Corrections, since 13, Derived, Alone) {
        account: u64, bank: u64, instrument: Instrument,
    }
    /// The reserve took locked proceeds for an overdue debt of allowances.
    190 LockedProceedsTaken (Corrections, since 13, Derived, Checker) {
        account: u64, bank: u64, instrument: Instrument, owed: i64, document: String,
    }
    /// The quantity still to be recalled from an account was set. Zero ends the claim.
    191 PendingRecallSet (Recall, since 13, None, Checker) {
        account: u64, instrument: Instrument, tonnes: i64, document: String,
    }
    /// The exchange reserved more of an account's tradable allowances for orders.
    192 AllowancesReserved (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, instrument: Instrument, tonnes: i64,
    }
    /// The exchange reserved more of an account's money for orders. `fen` excludes the trading fee.
    193 MoneyReserved (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, bank: u64, fen: i64,
    }
    /// A reservation of allowances was reduced.
    194 ReservedAllowancesReleased (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, instrument: Instrument, tonnes: i64,
    }
    /// A reservation of money was reduced.
    195 ReservedMoneyReleased (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, bank: u64, fen: i64,
    }
    /// All reservations of these accounts expired or were released.
    196 ReservationsEnded (PreTrade, since 14, None, Alone) {
        date: Date, expired: bool, accounts: Vec<u64>,
    }
    /// A firm's installations changed. The list is complete.
    200 InstallationsSet (Emissions, since 15, None, Alone) {
        account: u64, installations: Vec<Installation>,
    }
    /// The verified figures of a firm's installations were recorded. They replace earlier figures
    /// for the year.
    201 InstallationsVerified (Emissions, since 15, None, Alone) {
        account: u64, year: u64, verified: Vec<InstallationActivity>,
    }
    /// A firm declared months of its installations.
    202 EmissionsDeclared (Emissions, since 15, None, Alone) {
        account: u64, year: u64, declarations: Vec<Declaration>,
    }
    /// An emission factor or a benchmark was set.
    203 FactorSet (Emissions, since 15, None, Checker) { factor: Factor, }
    /// The upload of a compliance file began. The file is identified by this event's number.
    204 FileBegun (File, since 15, None, Alone) { header: FileHeader, }
    /// Rows of a compliance file were uploaded. They have no effect yet.
    205 FilePartUploaded (File, since 15, None, Alone) { file: u64, part: u32, rows: Vec<FirmRow>, }
    /// A compliance file was removed before its approval.
    206 FileDiscarded (File, since 15, None, Alone) { file: u64, }
    /// A compliance file was approved. Later log entries apply its parts.
    207 FileApproved (File, since 15, None, ByTopic) { file: u64, }
    /// The events from here to [`EventKind::FilePartApplied`] are the effects of the part's rows.
    208 FilePartStarted (File, since 15, None, Alone) { file: u64, part: u32, }
    /// A part of a compliance file was applied, except for the `refused` rows. The rows of a part
    /// are counted from 0.
    209 FilePartApplied (File, since 15, None, Alone) { file: u64, part: u32, refused: Vec<u32>, }
    /// A deduction from a firm's next allocations was ordered. A negative quantity cancels a part
    /// of earlier deductions.
    210 DeductionOrdered (General, since 15, None, Alone) {
        account: u64, tonnes: i64, reason: String, document: String,
    }
    /// Allowances were withheld from an allocation for deductions. A negative quantity is to be
    /// withheld again from later allocations.
    211 DeductionWithheld (General, since 15, None, Alone) {
        account: u64, instrument: Instrument, tonnes: i64, remaining: i64,
    }
    /// A firm's whole allocation of a vintage was set.
    212 AllocationFinalized (General, since 15, None, Alone) {
        account: u64, instrument: Instrument, tonnes: i64, document: String,
    }
    /// A province notified a firm of its obligation.
    213 ComplianceNoticeIssued (Notice, since 15, None, Alone) {
        account: u64, year: u64, obligation: i64, deadline: Date, document: String,
    }
    /// A province confirmed that a firm has met its obligation.
    214 ComplianceCertificateIssued (Notice, since 15, None, Alone) {
        account: u64, year: u64, obligation: i64, in_time: i64, document: String,
    }
    /// A firm allowed a bank to get certificates of its emission intensity until a date, or
    /// withdrew that consent.
    215 IntensityConsentSet (Emissions, since 15, None, Alone) {
        account: u64, bank: u64, until: Option<Date>,
    }
    /// A proof certificate of a firm's emission intensity in a period was issued.
    216 IntensityCertified (Emissions, since 15, None, Alone) {
        account: u64, uscc: String, name: String, period: IntensityPeriod,
        classes: Vec<ClassIntensity>,
    }
    /// A firm recorded a reduction measure. The measure is identified by this event's number.
    217 MeasureRecorded (Emissions, since 15, None, Alone) { account: u64, measure: Measure, }
    /// A proof certificate was issued of an installation's verified intensity in a measure's base
    /// year and in `year`.
    218 MeasureCertified (Emissions, since 15, None, Alone) {
        account: u64, uscc: String, name: String, measure_id: u64, measure: Measure, year: u64,
        base_intensity: Figure, intensity: Figure,
    }
    /// A firm undertook to pledge a part of a future allocation. The undertaking is identified by
    /// this event's number.
    219 UndertakingMade (Undertaking, since 15, None, Alone) {
        account: u64, terms: UndertakingTerms,
    }
    /// An undertaking ended without an offer.
    220 UndertakingEnded (Undertaking, since 15, None, Alone) {
        undertaking: u64, account: u64, bank: u64,
    }
    /// An undertaking became the offer of a pledge. The next event records that offer.
    221 UndertakingFulfilled (Undertaking, since 15, None, Alone) {
        undertaking: u64, account: u64, bank: u64, pledge: u64,
    }
    /// An undertaking's offer was rejected with this reason code. The undertaking stays open.
    222 UndertakingPostponed (Undertaking, since 15, None, Alone) {
        undertaking: u64, account: u64, reason: String,
    }
    /// The pledgor named the insurer of a pledge.
    223 InsurerNamed (Insurance, since 15, None, Alone) {
        parties: PledgeParties, insurer: u64, policy: String,
    }
    /// The pledgee removed the insurer of a pledge.
    224 InsurerRemoved (Insurance, since 15, None, Alone) { parties: PledgeParties, insurer: u64, }
    /// The insurer paid the pledgee the outstanding claim, and took the claim over.
    225 ClaimTakenOver (Insurance, since 15, Fixed, Alone) {
        parties: PledgeParties, insurer: u64, fen: i64,
    }
    /// The payment in the previous event was passed on to the insurer that holds the claim.
    226 ProceedsForwarded (Insurance, since 15, Fixed, Alone) {
        parties: PledgeParties, insurer: u64, fen: i64,
    }
    /// Ledger time was set back from `from_ms` to the time of this event.
    227 TimeSetBack (Corrections, since 16, None, Checker) { from_ms: i64, document: String, }
}
