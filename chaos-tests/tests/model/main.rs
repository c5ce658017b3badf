//! The ledger beside a naive model and an auditor that share no rule with it, without a
//! cluster.

#![allow(clippy::unwrap_used, reason = "a test may stop at a surprise")]

mod allowance_reversals;
mod amendments;
mod audited;
mod audited_emissions;
mod carried_entitlements;
mod claim_corrections;
mod corrections;
mod emission_commands;
mod history;
mod markets;
mod mixed_allocations;
mod pre_trade_feed;
mod roster;
mod searches;
mod signing;
mod staff;
