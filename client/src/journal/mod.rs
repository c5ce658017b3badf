//! The journal from outside: events read from their bytes, their tree, and an audit that adds
//! everything up again. It is a package of its own, `registry-audit`.

mod registry;

use std::io::Write;

use registry_proto::registry::Consistency;

use crate::ReadClient;

pub use registry_audit::exceptions;
pub use registry_audit::{
    AllocationKind, AuctionNotice, AuctionSide, AuditCounts, AuditError, AuditState, Auditor,
    Authority, CarryOverLimit, CashPart, CashPot, Checkpoint, ClusterChange, DailyLimits, Date,
    DecodeError, EarlierTotals, Event, EventKind as What, ExportReport, FileReport, Finding,
    FreePart, FreezeTarget, GoodsPot, HolderKind, InstructionKind, Instrument, LockParties,
    Movement, NodeReport, OffsetItem, OffsetRefusal, OtherTonnes, ParameterName, PledgeParties,
    PledgeState, PledgeTerms, PositionPart, Posting, Reader, RepoState as RepoMark, RepoTerms,
    RestrictionScope, Sector, Shortage, SigningRole, StateError, Statement, StatementFigures,
    TradeLine, TradeRange, TradeStatus as TradeMark, TradeWay, TransferCause, Tree,
    VoucherState as VoucherMark, Wire, audit_file, audit_node_from, kind_name, leaf_hash,
};

/// Audits the registry that a client reads: see [`registry_audit::audit_node`].
///
/// # Errors
/// As there.
pub async fn audit_node(
    reads: &ReadClient,
    consistency: Consistency,
    checkpoint: Option<Checkpoint>,
    on_progress: impl FnMut(u64, u64),
) -> Result<NodeReport, AuditError> {
    registry_audit::audit_node(reads, consistency, checkpoint, on_progress).await
}

/// Writes the journal of the registry that a client reads: see [`registry_audit::export`].
///
/// # Errors
/// As there.
pub async fn export(
    reads: &ReadClient,
    consistency: Consistency,
    to: impl Write,
    on_progress: impl FnMut(u64, u64),
) -> Result<ExportReport, AuditError> {
    registry_audit::export(reads, consistency, to, on_progress).await
}
