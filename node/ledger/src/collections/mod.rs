//! Data structures whose cost stays bounded as the ledger grows.

pub(crate) mod dense_set;
pub(crate) mod digest;
pub(crate) mod segmented;
