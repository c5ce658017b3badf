//! The registry's rules as a deterministic state machine.
//!
//! [`Ledger::apply`] takes one committed [`Entry`] and returns an [`Answer`]. The same entries in
//! the same order give the same state and the same responses on every node. This crate never reads
//! a clock, a file or the network, and never depends on a hash map's order. Money and quantities
//! are integers, and all arithmetic is checked.
//!
//! The modules form these layers, from the lowest to the highest:
//!
//! - `base` has the types, encodings and messages.
//! - `store` has the tables in which a topic keeps its records. It knows no topic.
//! - `topics` has the business rules. `holder`, `instrument` and `settlement` are the core, and `lock`
//!   is a small, complete topic.
//! - The other modules combine the topics into one state machine. `ledger` applies entries, and has
//!   one field for each topic. `facts` and `claims` are the interfaces that every topic implements.
//!   `records` keeps the digests, and `eviction` keeps finished records out of memory.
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

mod base;
mod claims;
mod command;
mod entry;
mod eviction;
mod facts;
mod faults;
mod fork;
mod invariants;
pub mod journal;
#[cfg(test)]
mod layers_tests;
mod ledger;
mod market_receipt;
#[cfg(feature = "planted")]
pub mod planted;
mod receipt;
mod records;
mod replay;
mod requests;
mod rules;
mod store;
mod topics;

pub use base::collections::digest::{Digest, record_hash};
pub use base::collections::sha256::Sha256;
pub use base::correction::Correction;
pub use base::encoding::codec::CorruptRecord;
pub use base::formats::BankClearing;
use base::message::diagnostic;
pub use base::message::{Argument, Message, Template, kinds};
pub use base::rejection::{Reason, Rejection};
pub use base::types::{
    AccountId, AccountKind, BankId, Date, DayState, Fen, FreePosition, FreezeId, HeldReason,
    InstrumentCode, LedgerTime, PledgeId, Price, ProposalId, Quantity, Trade, TradeKind,
    TradeNumber, TradeStatus,
};
pub use base::{amount, calendar, formats, uscc};
pub use command::Command;
pub use entry::{Chunk, Entry, Genesis, Manifest, Member, OpeningBooks, OpeningHolding, Request};
pub use eviction::{Summaries, Summary};
pub use fork::Fork;
pub use invariants::{BrokenInvariant, InvariantReport};
pub use ledger::Ledger;
pub use market_receipt::MarketReceipt;
pub use receipt::{Answer, CashBalance, Clearing, DaySummary, Holding, Receipt, TradeResult};
pub use records::{Changes, Loader, Sealed, is_dense, templates};
pub use requests::{ANSWER_RETENTION_MS, is_request_id};
pub use rules::{FIRST_RULES, RULES_KNOWN, SAFE_BY_DEFAULT};
pub use store::{EntryPage, RecordStore, StoredRecords, Visitor};
pub use topics::cash::{
    BANK_REFERENCE_LIMIT, BankEntry, BankReference, BookedAs, Confirmation, ControlAccounts,
    ControlPayments, Instruction, InstructionNumber, LockedProceeds, ManualPayment,
    OPEN_WITHDRAWALS_LIMIT, OpenWithdrawal, Payment, PaymentDay, PaymentInstructions, PaymentLine,
    PaymentMatch, ReportedBalance, Security, WithdrawalFilter,
};
pub use topics::cluster::{
    ClusterChange, ClusterCommand, ClusterMember, CutOff, Layout, NodeDescription, OneCity,
    Recovery, Restoration, SealedOverride, Standing, Topology, VoterSets, next_voters,
};
pub use topics::compliance::{
    Allocation, AllocationKind, Cancellation, CarryOver, ComplianceCommand, ComplianceReceipt,
    ComplianceYear, Emissions, EntryFilter, Giver, HELP_ASKED_LIMIT, Obligation, ProvinceCode,
    ProvinceView, PublicFigures, Retired, Surrender, SurrenderQuantities, SurrenderState,
    TransferCause, YearStanding,
};
pub use topics::compliance::{
    CARRY_OVERS_PER_ORDER, CarryOverApplication, CarryOverCommand, CarryOverFigures,
    CarryOverLimit, CarryOverStanding, CarryOverState, InstructionKind, InstructionState,
    ObligationStatus, Offset, OffsetCommand, OffsetInstruction, OffsetItem, OffsetRefusal, Sector,
};
pub use topics::compliance::{CarriedSteps, Entitlement, EntitlementPart};
pub use topics::compliance::{
    ChangeSubject, CheckedRow, ComplianceFile, ComplianceStep, Deduction, FILE_LINES_LIMIT,
    FileCommand, FileHeader, FilePartView, FileState, FindingKind, FirmIdentity, FirmRow,
    OPEN_FILES_LIMIT, PART_INSTALLATIONS_LIMIT, PART_ROWS_LIMIT, RowChange, RowFinding, RowResult,
    RowReview, YearAsOf, YearPosition,
};
pub use topics::controls::maker_checker::{
    Approval, MAKERS_PROPOSALS_BYTES_LIMIT, MAKERS_PROPOSALS_LIMIT, OPEN_PROPOSALS_BYTES_LIMIT,
    PROPOSAL_BYTES_LIMIT, PROPOSAL_LIFE_LIMIT_MS, Proposal,
};
pub use topics::controls::outcomes::{
    Decision, MAKERS_OUTCOMES_LIMIT, OUTCOME_CONTENT_LIMIT, OUTCOME_RETENTION_MS, ProposalOutcome,
};
pub use topics::controls::{
    AllowanceBooking, AllowanceBookingKind, AllowanceRecords, BookingDetails, ControlsCommand,
    CorrectedTrade, IDENTITIES_PER_PERSON_LIMIT, Reversible, SOLO_TOPUP_WINDOW_LIMIT_MS,
};
pub use topics::emissions::{
    Activity, AllocationPlan, ClassIntensity, DECLARATIONS_PER_REQUEST_LIMIT,
    DECLARATIONS_PER_YEAR_LIMIT, Declaration, EmissionsCommand, EmissionsFlag, Estimate,
    FACTOR_ROWS_LIMIT, Factor, Figure, Forecast, ForecastBasis, ForecastInput, ForecastMonth,
    INSTALLATIONS_LIMIT, Installation, InstallationActivity, InstallationClass, Intensity,
    IntensityPeriod, MEASURES_LIMIT, Measure, MonthFigures, ShortfallRisk, peak_factor,
    total_emissions,
};
pub use topics::freeze::{
    FREEZE_TERM_LIMIT_DAYS, Freeze, FreezeCommand, FreezeTarget, FreezeTerms,
};
pub use topics::history;
pub use topics::holder::consent::CONSENT_LIMIT_DAYS;
pub use topics::holder::opening::OPENING_ACCOUNTS_LIMIT;
pub use topics::holder::search::{FoundAccounts, SearchText};
pub use topics::holder::staff::{institution, is_staff_member};
pub use topics::holder::{
    Authority, Closure, DailyTotals, Holder, HolderCommand, RESTRICTIONS_LIMIT, Reorganisation,
    Restricted, Restriction, Succession,
};
pub use topics::inclusive::{
    CreditBatch, CreditLine, Grams, INCLUSIVE_LINES_LIMIT, InclusiveAccountId,
    InclusiveAccountView, InclusiveCommand, InclusiveReceipt, OwnerId, PLATFORM_NAME_LIMIT,
    PersonCredit, PlatformId, PlatformView, VOUCHER_LIFE_LIMIT_MS, Voucher, VoucherFilter,
    VoucherId, VoucherStatus, credit_sha256,
};
pub use topics::lock::{Lock, LockCommand, LockState};
pub use topics::parameters::{
    CarryOverTerms, Controls, Hours, PARAMETER_ROWS_LIMIT, ParameterName, ParameterRow, Percent,
    PriceLimits, Scope, Scoped, Setting, Source, Sources, SurrenderTerms, Value, Vintages, Weights,
    YearDays,
};
pub use topics::pledge::{
    AgreedSale, Amendment, AmendmentStep, BorrowerRisks, CURE_PERIOD_LIMIT_MS, DisclosureCommand,
    EarlierLoan, Exposure, Insurance, Loan, LoanParty, OFFER_LIFE_LIMIT_MS, PendingAmendment,
    Pledge, PledgeCommand, PledgeCover, PledgeDraft, PledgeFilter, PledgeOffer, PledgePage,
    PledgeProductCommand, PledgeRef, PledgeState, PledgeTerms, PledgeView, PriceFall,
    SearchConsent, Substitution, SubstitutionOffer, UNDERTAKINGS_LIMIT, UncoveredSurrender,
    UndertakingTerms, VerificationCode,
};
pub use topics::pre_trade::{
    Asset, FeedPosition, FeedUpdate, InstrumentLimits, ORDERS_PER_ACCOUNT_LIMIT, OrderReservation,
    PreTradeAccount, PreTradeCommand, PreTradeFeed, PreTradeMarket, ReleaseScope,
    SellableAllowances, SpendableMoney,
};
pub use topics::proof::{
    CertificateSubject, ComingSurrender, EncumbranceReport, InstrumentEncumbrances, Movement,
    ProofCommand, Signed, SigningKey, SigningPolicy, SigningRole, StatementFigures,
};
pub use topics::query::candles::Candle;
pub use topics::query::overview::{AccountOverview, HoldingValue};
pub use topics::query::publication::{
    ComplianceGroup, ComplianceSummary, DailyReport, EarlierTotals, ReportLine, Volume, Volumes,
};
pub use topics::query::totals::{HoldersPage, InstrumentTotals};
pub use topics::query::views::{
    AccountView, BankView, DailyPrice, InstrumentView, Statement, StatusFilter, TradeRecord,
};
pub use topics::repo::{
    REPO_GRACE_LIMIT_MS, REPO_LIFE_LIMIT_MS, REPO_TENOR_LIMIT_DAYS, REPOS_PROPOSED_LIMIT, Repo,
    RepoCommand, RepoId, RepoShortage, RepoState, RepoTerms,
};
pub use topics::roster::{
    Applicant, Application, ApprovedKey, NewPerson, ROSTER_LIMIT, RosterCommand, RosterEntry,
    Suspension, participant_of,
};
pub use topics::settlement::account_trades::{decode_trades, encode_trades};
pub use topics::settlement::auction::{AUCTIONS_PER_DAY_LIMIT, AuctionNotice, AuctionSide};
pub use topics::settlement::day_store::{DayVersion, EvictedDay, FetchedDay};
pub use topics::settlement::limits::{
    DEFAULT_TOPUP_WINDOW_MS, DELIVERY_STEP_LIMIT, HELD_TRADES_LIMIT, HOLIDAYS_LIMIT,
    OBJECTIONS_LIMIT, TOPUP_WINDOW_LIMIT_MS, TRADES_PER_CHUNK_LIMIT,
};
pub use topics::settlement::shorten::TOPUP_NOTICE_MS;
pub use topics::settlement::trade_requests::{TradeRequest, TradeRequests};
