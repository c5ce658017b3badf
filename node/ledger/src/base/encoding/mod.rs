//! The canonical bytes of values, for storage and for digests.

pub(crate) mod codec;
pub(crate) mod stored;
pub(crate) mod trades;
