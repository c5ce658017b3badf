//! Sample days: trades and firms generated from a seed, for a day of which only the daily figures
//! are published.
//!
//! - [`DayFigures`] is one published row. A [`PublishedDay`] adds its instrument and its auctions.
//! - [`contradictions`] validates a row against the market's rules.
//! - [`Population`] generates the banks and firms.
//! - [`generate_day`] generates trades whose totals and prices equal the published figures exactly.
//! - [`fund_day`] gives the firms the balances to deliver all but a chosen few of those trades.
//!
//! All functions are pure and use only integers, so a seed gives the same day in every release and
//! on every machine.

mod auction;
mod block;
mod cells;
mod figures;
mod fill;
mod fund;
mod generate;
mod listed;
mod money;
mod names;
mod population;
mod published;
mod rules;
mod trade;
pub mod uscc;

#[cfg(test)]
mod fund_tests;
#[cfg(test)]
mod generate_tests;
#[cfg(test)]
mod published_tests;

pub use auction::AuctionFigures;
pub use cells::{SampleFileError, credit_code};
pub use figures::{
    DayFigures, SessionPrices, WITH_AUCTIONS as FIGURE_COLUMNS, read_figure_table, read_figures,
    read_instrument_figures, write_figures, write_instrument_figures,
};
pub use fund::{FundError, HeldPlan, TopUp, fund_day};
pub use generate::{
    DEFAULT_INSTRUMENT, DayOptions, GenerateError, MAX_LISTED_TRADES, generate_day,
};
pub use names::{SETTLEMENT_BANKS, SettlementBank};
pub use population::{COLUMNS as POPULATION_COLUMNS, DEFAULT_FIRM_COUNT, Firm, Population};
pub use published::{
    PublishedDay, read_published_days, read_published_days_with, write_published_days,
};
pub use rules::contradictions;
pub use trade::{
    COLUMNS as TRADE_COLUMNS, DayTrade, Method, instrument_on_wire, read_trade_table,
    read_trade_table_with, read_trades, write_day_trades,
};
