//! Pledges (质押). A pledge has one record and one price, which are valid in both cities.
//!
//! Collateral stays in the pledgor's account, in the position `pledged`. That position equals the
//! sum of the pledges and other securities that hold it.

mod amend;
mod ceiling;
mod check;
mod command;
mod cover;
mod enforcement;
mod goods;
mod life;
mod margin_price;
mod offer;
mod payment;
mod records;
mod state;
mod watch;

pub use command::{PledgeCommand, PledgeOffer, SubstitutionOffer};
pub use cover::PledgeView;
pub use offer::{CURE_PERIOD_LIMIT_MS, OFFER_LIFE_LIMIT_MS};
pub use state::{Pledge, PledgeFilter, PledgeRef, PledgeState, PledgeTerms, Substitution};

pub(crate) use state::{PledgeNumbers, Pledges};
