//! Data structures whose cost stays bounded as the ledger grows.

pub(crate) mod dense_set;
pub(crate) mod digest;
pub(crate) mod number_index;
pub(crate) mod numbered;
pub(crate) mod segmented;
pub(crate) mod sha256;
pub(crate) mod shared;
pub(crate) mod shared_log;
