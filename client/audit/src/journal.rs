//! The journal's formats: events, postings, trades, the Merkle tree and exported files.

pub(crate) mod bytes;
pub(crate) mod checkpoint;
pub(crate) mod code;
pub(crate) mod compliance_file;
pub(crate) mod emissions;
pub(crate) mod event;
pub(crate) mod export;
pub(crate) mod export_file;
pub(crate) mod posting;
pub(crate) mod terms;
pub(crate) mod trade;
pub(crate) mod tree;
