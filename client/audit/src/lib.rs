//! Audits the registry's journal: decodes the events, rebuilds their Merkle tree, and recomputes
//! every balance. The caller provides access to a registry by implementing [`Registry`].
//!
//! This crate is written from `docs/formats.md` alone, without the ledger's code, so agreement
//! between the two confirms the specification rather than a shared bug. It must stay that way: copy
//! nothing from the ledger or from the naive model in `chaos-tests`.
//!
//! - [`Event`] is the decoded form of an event's canonical bytes. Each kind of event is one row in
//!   its topic's `topic_events!`, and each kind of posting is one row in `posting.rs`. An event's
//!   row names the part of the auditor that checks the event, and the kind of its postings.
//! - [`Auditor`] processes events in order and stops at the first invalid event.
//! - [`audit_node`] audits a running registry, even under load, and compares its state with the
//!   journal.
//! - [`export()`] writes the journal to a file that [`audit_file`] audits without a registry.

#![warn(missing_docs)]

mod auditor;
mod books;
mod cash;
mod cluster;
mod compliance;
mod controls;
mod emissions;
pub mod exceptions;
mod finding;
mod freeze;
mod holder;
mod inclusive;
mod instrument;
mod journal;
mod lists;
mod live;
mod lock;
mod numbering;
mod parameters;
mod pledge;
mod postings;
mod pre_trade;
mod proof;
mod refusals;
mod repo;
mod roster;
mod settlement;
mod state;

#[cfg(test)]
mod tests;

pub use auditor::{AuditCounts, Auditor};
pub use compliance::entitlements::OverAllocation;
pub use finding::{AuditError, Finding, kind_name};
pub use journal::bytes::{DecodeError, Reader, Wire};
pub use journal::checkpoint::Checkpoint;
pub use journal::code::{
    AllocationKind, AuctionSide, Authority, CashPart, CashPot, ClusterChange, ComplianceStep, Date,
    EmissionsFlag, FreePart, GoodsPot, HolderKind, InstallationClass, InstructionKind, Instrument,
    LoanParty, OffsetRefusal, ParameterName, PledgeState, PositionPart, RepoState,
    RestrictionScope, Sector, Shortage, SigningRole, TradeStatus, TradeWay, TransferCause,
    VoucherState,
};
pub use journal::compliance_file::{FileHeader, FirmRow};
pub use journal::emissions::{
    Activity, ClassIntensity, Declaration, Factor, Figure, Installation, InstallationActivity,
    Intensity, IntensityPeriod, Measure,
};
pub use journal::event::{Event, EventKind};
pub use journal::export::{ExportReport, export};
pub use journal::export_file::{FileReport, Statement, audit_file, audit_file_with_books};
pub use journal::posting::Posting;
pub use journal::terms::{
    Amendment, AuctionNotice, CarryOverLimit, ComingSurrender, DailyLimits, EarlierTotals,
    EncumbranceReport, FreezeTarget, InstrumentEncumbrances, LockParties, Movement, OffsetItem,
    OtherTonnes, PledgeDraft, PledgeParties, PledgeTerms, StatementFigures, UndertakingTerms,
};
pub use journal::trade::{TradeLine, TradeRange};
pub use journal::tree::{Tree, leaf_hash};
pub use live::registry::{Answer, Registry};
pub use live::{NodeReport, audit_node, audit_node_from};
pub use repo::RepoTerms;
pub use state::{AuditState, StateError};
