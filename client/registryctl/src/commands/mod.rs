//! The commands that describe the program itself.

pub(crate) mod completion;
pub(crate) mod explain;
pub(crate) mod man;
