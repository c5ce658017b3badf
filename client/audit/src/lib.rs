//! The audit of the registry's journal: events read from their bytes, their tree, and
//! everything added up again. How a registry is asked is somebody else's business: see
//! [`Registry`].
//!
//! Written from `docs/formats.md` alone and without the ledger's code, so that two programs
//! that agree here agree about the page, not about a shared bug. It stays so: nothing is to
//! be taken from the ledger, nor from the naive model in `chaos-tests`.
//!
//! - [`Event`] is what an event's canonical bytes say. A kind of event or of posting is one
//!   line in `event.rs` or `posting.rs`; what it may post and what it does to the books are
//!   one arm each in `postings.rs` and `auditor.rs`, which do not compile without them.
//! - [`Auditor`] takes events in order and stops at the first that cannot be.
//! - [`audit_node`] audits a registry that runs, also under load, and compares what it holds;
//!   [`export()`] writes the journal to a file that [`audit_file`] audits without a registry.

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
// The names that programs know them by.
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
