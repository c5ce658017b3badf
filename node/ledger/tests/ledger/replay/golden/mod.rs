//! The bytes of the events, records and receipts that earlier releases have stored.

mod cash;
mod compliance;
mod controls;
mod courts_and_claims;
mod holder;
mod inclusive;
mod journal;
mod market;
mod parameters;
mod pledge;
mod pledge_products;
mod pre_trade;
mod proofs;
mod published_days;
mod records;
mod repo;
mod year;
