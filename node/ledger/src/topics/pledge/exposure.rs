//! A lender's exposure to one loan, today and after an assumed price fall. Every rounding is
//! towards less security for the lender.

use super::cover::{PledgeView, WHOLE_BP, capped, divide_up, value};
use super::messages;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Fen, Price, Quantity};

/// An assumed fall of all prices, from 0 to 100 per cent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PriceFall {
    remaining_bp: i128,
}

/// The figures of a loan in a portfolio. A figure that does not fit is `i64::MAX`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exposure {
    /// The collateral's value at the last close divided by the debt, or `None` without a debt.
    pub cover_bp: Option<i64>,
    /// The debt that exceeds the collateral's value at the last close.
    pub uncovered: Fen,
    pub value_after_fall: Fen,
    pub uncovered_after_fall: Fen,
    /// The fall of the margin price that reaches the required value. It is negative in a margin
    /// call. This figure and the top-up are `None` for a pledge that has no cover.
    pub fall_to_warning_bp: Option<i64>,
    /// The shortfall after the fall.
    pub top_up: Option<Fen>,
    /// The least quantity that removes that shortfall, or `None` if the price falls to zero.
    pub top_up_quantity: Option<Quantity>,
}

impl PriceFall {
    /// # Errors
    /// Rejects more than 10,000 basis points with `OUT_OF_RANGE`.
    pub fn new(bp: u32, field: &str) -> Result<Self, Rejection> {
        match i128::from(bp) {
            bp @ ..=WHOLE_BP => Ok(Self { remaining_bp: WHOLE_BP.saturating_sub(bp) }),
            _ => Err(Rejection::new(Reason::OutOfRange, field, messages::invalid_price_fall())),
        }
    }

    /// Returns the fallen price, rounded down to a fen: 43.06 yuan less 10 % are 38.75 yuan.
    fn apply(self, price: Price) -> Price {
        Price(capped(i128::from(price.0).saturating_mul(self.remaining_bp) / WHOLE_BP))
    }
}

impl PledgeView {
    #[must_use]
    pub fn exposure(&self, fall: PriceFall) -> Exposure {
        let (quantity, debt) = (self.pledge.quantity, self.pledge.debt());
        let missing = |needed: Fen, price: Price| {
            i128::from(needed.0).saturating_sub(value(quantity, price)).max(0)
        };
        let fallen_close = fall.apply(self.price);
        let top_up = self.cover.map(|it| {
            let price = fall.apply(it.price);
            (missing(it.required, price), price)
        });
        Exposure {
            cover_bp: ratio_bp(self.value.0, debt.0),
            uncovered: Fen(capped(missing(debt, self.price))),
            value_after_fall: Fen(capped(value(quantity, fallen_close))),
            uncovered_after_fall: Fen(capped(missing(debt, fallen_close))),
            fall_to_warning_bp: self
                .cover
                .and_then(|it| ratio_bp(it.value.0.saturating_sub(it.required.0), it.value.0)),
            top_up: top_up.map(|(fen, _)| Fen(capped(fen))),
            top_up_quantity: top_up
                .and_then(|(fen, price)| divide_up(fen, price.0.into()))
                .map(|tonnes| Quantity(capped(tonnes))),
        }
    }
}

/// Returns the ratio rounded down, or `None` if `whole` is zero or the ratio does not fit.
fn ratio_bp(part: i64, whole: i64) -> Option<i64> {
    i128::from(part).saturating_mul(WHOLE_BP).checked_div_euclid(whole.into())?.try_into().ok()
}
