//! Commands for settlement days, auctions and sample data.

pub(crate) mod auction;
pub(super) mod calendar;
pub(crate) mod day;
pub(crate) mod generate;
pub(crate) mod load;
pub(crate) mod market_view;
mod sample_banks;
pub(crate) mod settle_day;
