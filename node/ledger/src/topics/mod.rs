//! The business rules, in one module for each topic. `docs/internals/ledger.md` lists them.

pub(crate) mod balances;
pub(crate) mod cash;
pub(crate) mod cluster;
pub(crate) mod compliance;
pub(crate) mod controls;
pub(crate) mod emissions;
pub(crate) mod freeze;
pub mod history;
pub(crate) mod holder;
pub(crate) mod inclusive;
pub(crate) mod instrument;
pub(crate) mod lock;
pub(crate) mod outflow;
pub(crate) mod parameters;
pub(crate) mod pledge;
pub(crate) mod pre_trade;
pub(crate) mod proof;
pub(crate) mod query;
pub(crate) mod repo;
pub(crate) mod roster;
pub(crate) mod settlement;
