//! Code shared by the registry's nodes and clients: connection setup, signed documents, backups,
//! the log archive, ids and random bytes.
//!
//! Applications should depend on `registry-client`, which re-exports the parts that they need.

#![warn(missing_docs)]

pub mod actor;
pub mod amount;
pub mod attestation;
pub mod backup;
pub mod chain;
pub mod compliance;
pub mod crypto;
pub mod dial;
pub mod error;
pub mod fitness;
pub mod folder;
pub mod formats;
pub mod holder;
pub mod ids;
pub mod key_file;
pub mod pem;
pub mod random;
pub mod recovery_report;
pub mod revocation;
pub mod sealed_override;
pub mod signed;
