//! Going on without a lost city.

pub(crate) mod epochs;
pub(crate) mod plan;
pub(crate) mod preflight;
pub(crate) mod survivors;
