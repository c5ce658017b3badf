//! Court freezes (司法冻结) of a whole account, of allowances, of money, or of a pledge.
//!
//! A freeze of allowances takes them from the `registered` and `trading` positions first, and then
//! from open pledge offers. Allowances in an active pledge stay pledged, but the pledge is stayed:
//! it can be neither released nor enforced.
//!
//! A court can order the transfer of the assets under its freeze (扣划). It can also queue for assets
//! that other freezes hold.

mod events;
mod execution;
mod expiry;
pub(crate) mod messages;
mod money;
mod queue;
mod records;
mod rules;
mod state;
mod tables;

pub use self::events::FreezeEvent;
pub(crate) use self::tables::{FreezeTables, record};

pub use expiry::FREEZE_TERM_LIMIT_DAYS;
pub use rules::FreezeCommand;
pub use state::{Freeze, FreezeTarget, FreezeTerms};

pub(crate) use expiry::FreezeExpiries;
pub(crate) use state::Freezes;
