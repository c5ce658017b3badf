//! The registry's rules as a deterministic state machine.
//!
//! [`Ledger::apply`] takes one committed [`Entry`] and returns an [`Answer`]. The same entries in
//! the same order give the same state and the same responses on every node. This crate never reads
//! a clock, a file or the network, and never depends on a hash map's order. Money and quantities
//! are integers, and all arithmetic is checked.
//!
//! Suggested reading order:
//!
//! - [`types`](Trade), [`command`](Command), [`receipt`](Receipt) and [`rejection`](Reason) define
//!   the vocabulary.
//! - `ledger` applies entries, and has one field for each topic.
//! - `holder`, `instrument` and `settlement` hold the core rules. `lock` is a small, complete topic.
//! - `facts` and `claims` are the interfaces that every topic implements.
//! - `records` and `encoding` define how state is stored and compared.
//! - `eviction` keeps finished records out of memory.
//! - `invariants` checks the properties that must always hold.
//! - `replay` has the behaviour of earlier rules. On a first reading, take every call of
//!   `Ledger::replays` as false.

#![deny(clippy::float_arithmetic, clippy::arithmetic_side_effects, clippy::wildcard_enum_match_arm)]
#![cfg_attr(
    test,
    allow(
        clippy::arithmetic_side_effects,
        clippy::unwrap_used,
        reason = "tests compute with small known numbers and may stop at a surprise"
    )
)]

pub mod amount;
mod balances;
pub mod calendar;
mod cash;
mod claims;
mod cluster;
mod collections;
mod command;
mod compliance;
mod controls;
mod correction;
mod emissions;
mod encoding;
mod entry;
mod eviction;
mod facts;
mod faults;
mod fork;
pub mod formats;
mod freeze;
pub mod history;
mod holder;
mod inclusive;
mod instrument;
mod invariants;
pub mod journal;
#[cfg(test)]
mod layers_tests;
mod ledger;
mod lock;
mod market_receipt;
mod message;
mod outflow;
mod parameters;
#[cfg(feature = "planted")]
pub mod planted;
mod pledge;
mod pre_trade;
mod proof;
mod query;
mod receipt;
mod records;
mod rejection;
mod replay;
mod repo;
mod requests;
mod roster;
mod rules;
mod settlement;
mod types;
pub mod uscc;
mod validation;

pub use crate::settlement::account_trades::{decode_trades, encode_trades};
pub use cash::{
    BANK_REFERENCE_LIMIT, BankEntry, BankReference, BookedAs, Confirmation, ControlAccounts,
    ControlPayments, Instruction, InstructionNumber, LockedProceeds, ManualPayment,
    OPEN_WITHDRAWALS_LIMIT, OpenWithdrawal, Payment, PaymentDay, PaymentInstructions, PaymentLine,
    PaymentMatch, ReportedBalance, Security, WithdrawalFilter,
};
pub use cluster::{
    ClusterChange, ClusterCommand, ClusterMember, CutOff, Layout, NodeDescription, OneCity,
    Recovery, Restoration, SealedOverride, Standing, Topology, VoterSets, next_voters,
};
pub use collections::digest::{Digest, record_hash};
pub use collections::sha256::Sha256;
pub use command::Command;
pub use compliance::{
    Allocation, AllocationKind, Cancellation, CarryOver, ComplianceCommand, ComplianceReceipt,
    ComplianceYear, Emissions, EntryFilter, Giver, HELP_ASKED_LIMIT, Obligation, ProvinceCode,
    ProvinceView, PublicFigures, Retired, Surrender, SurrenderQuantities, SurrenderState,
    TransferCause, YearStanding,
};
pub use compliance::{
    CARRY_OVERS_PER_ORDER, CarryOverApplication, CarryOverCommand, CarryOverFigures,
    CarryOverLimit, CarryOverStanding, CarryOverState, InstructionKind, InstructionState,
    ObligationStatus, Offset, OffsetCommand, OffsetInstruction, OffsetItem, OffsetRefusal, Sector,
};
pub use compliance::{CarriedSteps, Entitlement, EntitlementPart};
pub use compliance::{
    ChangeSubject, CheckedRow, ComplianceFile, ComplianceStep, Deduction, FILE_LINES_LIMIT,
    FileCommand, FileHeader, FilePartView, FileState, FindingKind, FirmIdentity, FirmRow,
    OPEN_FILES_LIMIT, PART_INSTALLATIONS_LIMIT, PART_ROWS_LIMIT, RowChange, RowFinding, RowResult,
    RowReview, YearAsOf, YearPosition,
};
pub use controls::maker_checker::{
    Approval, MAKERS_PROPOSALS_BYTES_LIMIT, MAKERS_PROPOSALS_LIMIT, OPEN_PROPOSALS_BYTES_LIMIT,
    PROPOSAL_BYTES_LIMIT, PROPOSAL_LIFE_LIMIT_MS, Proposal,
};
pub use controls::outcomes::{
    Decision, MAKERS_OUTCOMES_LIMIT, OUTCOME_CONTENT_LIMIT, OUTCOME_RETENTION_MS, ProposalOutcome,
};
pub use controls::{
    AllowanceBooking, AllowanceBookingKind, AllowanceRecords, BookingDetails, ControlsCommand,
    CorrectedTrade, IDENTITIES_PER_PERSON_LIMIT, Reversible, SOLO_TOPUP_WINDOW_LIMIT_MS,
};
pub use correction::Correction;
pub use emissions::{
    Activity, AllocationPlan, ClassIntensity, DECLARATIONS_PER_REQUEST_LIMIT,
    DECLARATIONS_PER_YEAR_LIMIT, Declaration, EmissionsCommand, EmissionsFlag, Estimate,
    FACTOR_ROWS_LIMIT, Factor, Figure, Forecast, ForecastBasis, ForecastInput, ForecastMonth,
    INSTALLATIONS_LIMIT, Installation, InstallationActivity, InstallationClass, Intensity,
    IntensityPeriod, MEASURES_LIMIT, Measure, MonthFigures, ShortfallRisk, peak_factor,
    total_emissions,
};
pub use encoding::codec::CorruptRecord;
pub use entry::{Chunk, Entry, Genesis, Manifest, Member, OpeningBooks, OpeningHolding, Request};
pub use eviction::{EntryPage, RecordStore, StoredRecords, Summaries, Summary, Visitor};
pub use fork::Fork;
pub use formats::BankClearing;
pub use freeze::{FREEZE_TERM_LIMIT_DAYS, Freeze, FreezeCommand, FreezeTarget, FreezeTerms};
pub use holder::consent::CONSENT_LIMIT_DAYS;
pub use holder::opening::OPENING_ACCOUNTS_LIMIT;
pub use holder::search::{FoundAccounts, SearchText};
pub use holder::staff::{institution, is_staff_member};
pub use holder::{
    Authority, Closure, DailyTotals, Holder, HolderCommand, RESTRICTIONS_LIMIT, Reorganisation,
    Restricted, Restriction, Succession,
};
pub use inclusive::{
    CreditBatch, CreditLine, Grams, INCLUSIVE_LINES_LIMIT, InclusiveAccountId,
    InclusiveAccountView, InclusiveCommand, InclusiveReceipt, OwnerId, PLATFORM_NAME_LIMIT,
    PersonCredit, PlatformId, PlatformView, VOUCHER_LIFE_LIMIT_MS, Voucher, VoucherFilter,
    VoucherId, VoucherStatus, credit_sha256,
};
pub use invariants::{BrokenInvariant, InvariantReport};
pub use ledger::Ledger;
pub use lock::{Lock, LockCommand, LockState};
pub use market_receipt::MarketReceipt;
use message::diagnostic;
pub use message::{Argument, Message, Template, kinds};
pub use parameters::{
    CarryOverTerms, Controls, Hours, PARAMETER_ROWS_LIMIT, ParameterName, ParameterRow, Percent,
    PriceLimits, Scope, Scoped, Setting, Source, Sources, SurrenderTerms, Value, Vintages, Weights,
    YearDays,
};
pub use pledge::{
    AgreedSale, Amendment, AmendmentStep, BorrowerRisks, CURE_PERIOD_LIMIT_MS, DisclosureCommand,
    EarlierLoan, Exposure, Insurance, Loan, LoanParty, OFFER_LIFE_LIMIT_MS, PendingAmendment,
    Pledge, PledgeCommand, PledgeCover, PledgeDraft, PledgeFilter, PledgeOffer, PledgePage,
    PledgeProductCommand, PledgeRef, PledgeState, PledgeTerms, PledgeView, PriceFall,
    SearchConsent, Substitution, SubstitutionOffer, UNDERTAKINGS_LIMIT, UncoveredSurrender,
    UndertakingTerms, VerificationCode,
};
pub use pre_trade::{
    Asset, FeedPosition, FeedUpdate, InstrumentLimits, ORDERS_PER_ACCOUNT_LIMIT, OrderReservation,
    PreTradeAccount, PreTradeCommand, PreTradeFeed, PreTradeMarket, ReleaseScope,
    SellableAllowances, SpendableMoney,
};
pub use proof::{
    CertificateSubject, ComingSurrender, EncumbranceReport, InstrumentEncumbrances, Movement,
    ProofCommand, Signed, SigningKey, SigningPolicy, SigningRole, StatementFigures,
};
pub use query::candles::Candle;
pub use query::overview::{AccountOverview, HoldingValue};
pub use query::publication::{
    ComplianceGroup, ComplianceSummary, DailyReport, EarlierTotals, ReportLine, Volume, Volumes,
};
pub use query::totals::{HoldersPage, InstrumentTotals};
pub use query::views::{
    AccountView, BankView, DailyPrice, InstrumentView, Statement, StatusFilter, TradeRecord,
};
pub use receipt::{Answer, CashBalance, Clearing, DaySummary, Holding, Receipt, TradeResult};
pub use records::{Changes, Loader, Sealed, is_dense, templates};
pub use rejection::{Reason, Rejection};
pub use repo::{
    REPO_GRACE_LIMIT_MS, REPO_LIFE_LIMIT_MS, REPO_TENOR_LIMIT_DAYS, REPOS_PROPOSED_LIMIT, Repo,
    RepoCommand, RepoId, RepoShortage, RepoState, RepoTerms,
};
pub use requests::{ANSWER_RETENTION_MS, is_request_id};
pub use roster::{
    Applicant, Application, ApprovedKey, NewPerson, ROSTER_LIMIT, RosterCommand, RosterEntry,
    Suspension, participant_of,
};
pub use rules::{FIRST_RULES, RULES_KNOWN, SAFE_BY_DEFAULT};
pub use settlement::auction::{AUCTIONS_PER_DAY_LIMIT, AuctionNotice, AuctionSide};
pub use settlement::day_store::{DayVersion, EvictedDay, FetchedDay};
pub use settlement::limits::{
    DEFAULT_TOPUP_WINDOW_MS, DELIVERY_STEP_LIMIT, HELD_TRADES_LIMIT, HOLIDAYS_LIMIT,
    OBJECTIONS_LIMIT, TOPUP_WINDOW_LIMIT_MS, TRADES_PER_CHUNK_LIMIT,
};
pub use settlement::shorten::TOPUP_NOTICE_MS;
pub use settlement::trade_requests::{TradeRequest, TradeRequests};
pub use types::{
    AccountId, AccountKind, BankId, Date, DayState, Fen, FreePosition, FreezeId, HeldReason,
    InstrumentCode, LedgerTime, PledgeId, Price, ProposalId, Quantity, Trade, TradeKind,
    TradeNumber, TradeStatus,
};
