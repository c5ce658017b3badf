//! The commands of `registryctl`, with one module per command group.

pub(crate) mod cash;
pub(crate) mod cluster;
pub(crate) mod common;
pub(crate) mod compliance;
pub(crate) mod controls;
pub(crate) mod emissions;
pub(crate) mod green_finance;
pub(crate) mod holder;
pub(crate) mod inbox;
pub(crate) mod inclusive;
pub(crate) mod instrument;
pub(crate) mod local;
pub(crate) mod lock;
pub(crate) mod market;
pub(crate) mod operator;
pub(crate) mod pledge;
pub(crate) mod pre_trade;
pub(crate) mod proof;
pub(crate) mod query;
pub(crate) mod repo;
pub(crate) mod sandbox;
pub(crate) mod settlement;
pub(crate) mod year;
