//! Court freezes (司法冻结) of a whole account, of allowances, of money, or of a pledge.
//!
//! Allowances are taken from the free positions first, and then from offers of collateral. Active
//! pledges keep their collateral, under a court stay. A court can order the transfer of the assets
//! under its freeze (扣划), and can queue for assets that other freezes hold.

mod execution;
mod expiry;
mod money;
mod queue;
mod records;
mod rules;
mod state;

pub use expiry::FREEZE_TERM_LIMIT_DAYS;
pub use rules::FreezeCommand;
pub use state::{Freeze, FreezeTarget, FreezeTerms};

pub(crate) use expiry::FreezeExpiries;
pub(crate) use state::Freezes;
