//! Connections, leader discovery, retries and deadlines, which every call shares.

pub(crate) mod call_log;
pub(crate) mod calls;
pub(crate) mod connect;
pub(crate) mod encoded;
#[cfg(test)]
pub(crate) mod fake_node;
#[cfg(test)]
mod hang_tests;
pub(crate) mod hedge;
pub(crate) mod leader;
#[cfg(test)]
mod leader_tests;
pub(crate) mod preview;
pub(crate) mod random_ids;
pub(crate) mod request_ids;
pub(crate) mod retry;
pub(crate) mod shared_stream;
#[cfg(test)]
pub(crate) mod silent;
mod slow_attempts;
#[cfg(test)]
mod slow_reader_tests;
#[cfg(test)]
mod stream_tests;
pub(crate) mod ticket;
pub(crate) mod tls_fault;
#[cfg(test)]
mod tls_tests;
pub(crate) mod unary;
pub(crate) mod write_tracker;
