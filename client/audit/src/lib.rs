//! Audits the registry's journal: decodes the events, rebuilds their Merkle tree, and recomputes
//! every balance. The caller provides access to a registry by implementing [`Registry`].
//!
//! This crate is written from `docs/formats.md` alone, without the ledger's code, so agreement
//! between the two confirms the specification rather than a shared bug. It must stay that way: copy
//! nothing from the ledger or from the naive model in `chaos-tests`.
//!
//! - [`Event`] is the decoded form of an event's canonical bytes. Each kind of event or posting is
//!   one row in `event.rs` or `posting.rs`. Its allowed postings and its effect on the books are
//!   one match arm each in `postings.rs` and `auditor.rs`, which do not compile without them.
//! - [`Auditor`] processes events in order and stops at the first invalid event.
//! - [`audit_node`] audits a running registry, even under load, and compares its state with the
//!   journal.
//! - [`export()`] writes the journal to a file that [`audit_file`] audits without a registry.

#![warn(missing_docs)]

mod actors;
mod auctions;
mod auditor;
mod awaited;
mod books;
mod bytes;
mod checkpoint;
mod cluster;
mod code;
mod compare;
mod compliance;
mod controls;
mod cut_offs;
mod day;
mod day_trades;
mod defaults;
mod dues;
mod encumbrances;
mod event;
pub mod exceptions;
mod export;
mod export_file;
mod feed;
mod fees;
mod finding;
mod freezes;
mod goods;
mod holders;
mod inclusive;
mod kept;
mod lists;
mod live;
mod locks;
mod originals;
mod outflows;
mod pages;
mod parameters;
mod past_days;
mod payments;
mod pledges;
mod posting;
mod postings;
mod proofs;
mod proposals;
mod refusals;
mod registry;
mod repos;
mod state;
mod terms;
mod trade;
mod trade_limits;
mod tree;

#[cfg(test)]
mod tests;

pub use auditor::{AuditCounts, Auditor};
pub use bytes::{DecodeError, Reader, Wire};
pub use checkpoint::Checkpoint;
pub use code::{
    AllocationKind, AuctionSide, Authority, CashPart, CashPot, ClusterChange, Date, FreePart,
    GoodsPot, HolderKind, InstructionKind, Instrument, OffsetRefusal, ParameterName, PledgeState,
    PositionPart, RepoState, RestrictionScope, Sector, Shortage, SigningRole, TradeStatus,
    TradeWay, TransferCause, VoucherState,
};
pub use event::{Event, EventKind};
// Aliases under which existing programs use these types.
#[doc(no_inline)]
pub use code::{RepoState as RepoMark, TradeStatus as TradeMark, VoucherState as VoucherMark};
#[doc(no_inline)]
pub use event::EventKind as What;
pub use export::{ExportReport, export};
pub use export_file::{FileReport, Statement, audit_file};
pub use finding::{AuditError, Finding, kind_name};
pub use live::{NodeReport, audit_node, audit_node_from};
pub use posting::Posting;
pub use registry::{Answer, Registry};
pub use repos::RepoTerms;
pub use state::{AuditState, StateError};
pub use terms::{
    AuctionNotice, CarryOverLimit, DailyLimits, EarlierTotals, FreezeTarget, LockParties, Movement,
    OffsetItem, OtherTonnes, PledgeParties, PledgeTerms, StatementFigures,
};
pub use trade::{TradeLine, TradeRange};
pub use tree::{Tree, leaf_hash};
