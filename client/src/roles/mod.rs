//! Calls, grouped by the role that makes them.

pub(crate) mod bank;
pub(crate) mod ccer_bridge;
pub(crate) mod clearing_house;
pub(crate) mod compliance;
pub(crate) mod compliance_file;
pub(crate) mod emissions;
pub(crate) mod exchange;
pub(crate) mod firm;
pub(crate) mod green_finance;
pub(crate) mod officer_order;
pub(crate) mod operator;
pub(crate) mod operator_recovery;
pub(crate) mod platform;
pub(crate) mod pledge_search;
pub(crate) mod province;
pub(crate) mod reads;
pub(crate) mod registry;
pub(crate) mod repo;
pub(crate) mod roster;
pub(crate) mod two_officers;
