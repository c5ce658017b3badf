//! The types, encodings and messages that all rules use. They depend on nothing else in this crate.

pub mod amount;
pub mod calendar;
pub(crate) mod collections;
pub(crate) mod correction;
pub(crate) mod encoding;
pub mod formats;
pub(crate) mod message;
pub(crate) mod rejection;
pub(crate) mod types;
pub mod uscc;
pub(crate) mod validation;
