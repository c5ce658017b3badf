//! Audits settlement days and their trades.

pub(crate) mod auctions;
pub(crate) mod day;
pub(crate) mod day_trades;
pub(crate) mod defaults;
pub(crate) mod events;
pub(crate) mod originals;
pub(crate) mod past_days;
pub(crate) mod trade_limits;
