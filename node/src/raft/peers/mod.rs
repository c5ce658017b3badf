//! Communication between nodes: the peer protocol and its transport.

pub(crate) mod append_stream;
pub(crate) mod commit_news;
pub(crate) mod flow_control;
mod heartbeat;
pub(crate) mod incarnation;
pub(crate) mod network;
pub(crate) mod peer_service;
pub(crate) mod protocol;
pub(crate) mod revocation;
