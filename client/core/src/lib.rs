//! What nodes and clients of the registry have in common: how they reach a node, documents
//! that nodes sign, backups and the archive of the log, ids and random bytes.
//!
//! Programs use `registry-client`, which has all of it that is theirs.

#![warn(missing_docs)]

pub mod amount;
pub mod attestation;
pub mod backup;
pub mod compliance;
pub mod dial;
pub mod error;
pub mod formats;
pub mod holder;
pub mod ids;
pub mod random;
pub mod recovery_report;
pub mod revocation;
pub mod sealed_override;
pub mod signed;
