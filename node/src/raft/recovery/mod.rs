//! Recovery from the loss of a city.

mod choice;
pub(crate) mod epochs;
pub(crate) mod plan;
mod precedence;
pub(crate) mod preflight;
pub(super) mod split;
mod standing;
pub(crate) mod survivors;
