//! Checks of free text and of durations in commands.

pub(crate) mod messages;
pub(crate) mod span;
pub(crate) mod text;
