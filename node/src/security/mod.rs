//! Authentication and authorization: mutual TLS on both ports, one role per certificate, and one
//! access table that denies by default.

pub(crate) mod accept;
pub(crate) mod accepted_policies;
pub(crate) mod certificates;
mod handshakes;
pub(crate) mod identity;
pub(crate) mod key_module;
pub(crate) mod messages;
pub(crate) mod module_keys;
mod open;
mod peer_port;
pub(crate) mod review;
mod revocation;
pub(crate) mod signed;
pub(crate) mod signing_keys;
#[cfg(test)]
pub(crate) mod test_node;
#[cfg(test)]
pub(crate) mod test_pki;
mod time;
pub(crate) mod tls;

pub(crate) use accept::secured;
pub(crate) use certificates::{Certificates, Concern, UnverifiedList};
pub(crate) use identity::{AccessError, Caller, Principal, peer_node_id};
pub(crate) use registry_proto::access::{Port, Role, Scope};
pub(crate) use revocation::OfferedLists;
