//! Access checks, the read and write paths, paging and errors, which all services share.

pub(super) mod error_details;
pub(super) mod feed;
pub(super) mod gate;
pub(super) mod gateway;
pub(super) mod pace;
pub(super) mod page;
pub(super) mod reading;
#[cfg(test)]
pub(super) mod reading_tests;
pub(super) mod reflection;
pub(crate) mod requests;
pub(super) mod scheduler;
pub(crate) mod status;
mod suspended;
pub(super) mod writes;
