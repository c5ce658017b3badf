//! Streams that send and deliver trades, and a bank's payment instructions.

pub(crate) mod deliver;
pub(crate) mod instructions;
pub(crate) mod settle;
#[cfg(test)]
mod settle_tests;
pub(crate) mod submit;
pub(crate) mod whole_day;
