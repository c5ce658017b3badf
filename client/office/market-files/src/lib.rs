//! The files that the market's participants bring: trades, accounts, daily figures and emissions.

pub mod emissions;
pub mod load;
pub mod sample;
