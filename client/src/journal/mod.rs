//! Independent checks of the journal: event decoding, the Merkle tree, and an audit that recomputes
//! the books. The implementation is in the `registry-audit` crate.

mod registry;

use std::io::Write;

use registry_proto::registry::Consistency;

use crate::ReadClient;

pub use registry_audit::exceptions;
pub use registry_audit::{
    Activity, AllocationKind, AuctionNotice, AuctionSide, AuditCounts, AuditError, AuditState,
    Auditor, Authority, CarryOverLimit, CashPart, CashPot, Checkpoint, ClassIntensity,
    ClusterChange, ComingSurrender, ComplianceStep, DailyLimits, Date, Declaration, DecodeError,
    EarlierTotals, EmissionsFlag, EncumbranceReport, Event, EventKind as What, ExportReport,
    Factor, Figure, FileHeader, FileReport, Finding, FirmRow, FreePart, FreezeTarget, GoodsPot,
    HolderKind, Installation, InstallationActivity, InstallationClass, InstructionKind, Instrument,
    InstrumentEncumbrances, Intensity, IntensityPeriod, LockParties, Measure, Movement, NodeReport,
    OffsetItem, OffsetRefusal, OtherTonnes, OverAllocation, ParameterName, PledgeParties,
    PledgeState, PledgeTerms, PositionPart, Posting, Reader, RepoState, RepoTerms,
    RestrictionScope, Sector, Shortage, SigningRole, StateError, Statement, StatementFigures,
    TradeLine, TradeRange, TradeStatus, TradeWay, TransferCause, Tree, UndertakingTerms,
    VoucherState, Wire, audit_file, audit_file_with_books, audit_node_from, kind_name, leaf_hash,
};

/// Audits the registry that `reads` is connected to. See [`registry_audit::audit_node`].
///
/// # Errors
/// Same as `registry_audit::audit_node`.
pub async fn audit_node(
    reads: &ReadClient,
    consistency: Consistency,
    checkpoint: Option<Checkpoint>,
    on_progress: impl FnMut(u64, u64),
) -> Result<NodeReport, AuditError> {
    registry_audit::audit_node(reads, consistency, checkpoint, on_progress).await
}

/// Exports the journal of the registry that `reads` is connected to. See
/// [`registry_audit::export`].
///
/// # Errors
/// Same as `registry_audit::export`.
pub async fn export(
    reads: &ReadClient,
    consistency: Consistency,
    to: impl Write,
    on_progress: impl FnMut(u64, u64),
) -> Result<ExportReport, AuditError> {
    registry_audit::export(reads, consistency, to, on_progress).await
}
