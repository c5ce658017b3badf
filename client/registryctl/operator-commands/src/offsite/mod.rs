//! The `backup` commands that work with an object store.

pub(super) mod create;
pub(super) mod follow;
pub(super) mod list;
pub(super) mod prune;
pub(super) mod restore;
pub(super) mod restore_test;
mod stop;
