//! The value of a pledge at the last settled price.

use crate::calendar::{beijing_day_number, day_number};
use crate::instrument::Instrument;
use crate::ledger::Ledger;
use crate::pledge::state::{Pledge, PledgeTerms};
use crate::replay::OldRule;
use crate::types::{Date, DayState, Fen, PledgeId, Price, Quantity};

/// Maximum age, in days, of a closing price that is used to value collateral.
pub(super) const PRICE_LIFE_DAYS: i64 = 10;
/// 100 per cent, in basis points.
const WHOLE_BP: i128 = 10_000;

/// A pledge with its current valuation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PledgeView {
    /// The pledge.
    pub pledge: Pledge,
    /// The last settled closing price of the pledged instrument.
    pub price: Price,
    /// The date of the closing price in `price`, or `None` if the instrument has no settled close
    /// yet.
    pub price_date: Option<Date>,
    /// The collateral's value: the pledged quantity times `price`.
    pub value: Fen,
    /// The ratio of principal to value in basis points, rounded up. `None` if the value is zero or
    /// the ratio does not fit in 32 bits.
    pub loan_to_value_bp: Option<u32>,
    /// The maximum secured amount, if the pledge has one.
    pub ceiling: Option<Fen>,
}

impl Ledger {
    /// Returns a pledge valued at the last settled price.
    #[must_use]
    pub fn pledge_view(&self, id: PledgeId) -> Option<PledgeView> {
        self.pledge(id).and_then(|pledge| self.view_pledge(&pledge))
    }

    /// Values a pledge that has already been looked up, at the last settled price.
    #[must_use]
    pub fn view_pledge(&self, pledge: &Pledge) -> Option<PledgeView> {
        let instrument = self.all_instruments().get(&pledge.instrument)?;
        let close = (instrument.last_close, instrument.last_close_date);
        Some(PledgeView::new(pledge.clone(), close, self.pledge_ceiling(pledge.id)))
    }
}

impl PledgeView {
    /// Values a pledge at a closing price, which is given with its date.
    pub(super) fn new(
        pledge: Pledge,
        (price, price_date): (Price, Option<Date>),
        ceiling: Option<Fen>,
    ) -> Self {
        let value = value(pledge.quantity, price);
        let loan_to_value_bp = i128::from(pledge.terms.principal.0)
            .checked_mul(WHOLE_BP)
            .and_then(|scaled| scaled.checked_add(value.checked_sub(1)?)?.checked_div(value))
            .and_then(|bp| u32::try_from(bp).ok());
        // A value that does not fit is shown as `i64::MAX`.
        let value = Fen(i64::try_from(value).unwrap_or(i64::MAX));
        Self { pledge, price, price_date, value, loan_to_value_bp, ceiling }
    }
}

/// Returns the exact value in fen. The product of two 64-bit numbers always fits.
fn value(quantity: Quantity, price: Price) -> i128 {
    i128::from(quantity.0).saturating_mul(i128::from(price.0))
}

/// Returns whether `quantity` of collateral at `price` is enough for the loan's principal, under
/// the contract's loan-to-value ratio.
pub(super) fn covers(terms: &PledgeTerms, quantity: Quantity, price: Price) -> bool {
    covers_debt(terms, terms.principal, quantity, price)
}

/// Returns whether `quantity` of collateral at `price` is enough for `debt`, under the contract's
/// loan-to-value ratio.
pub(super) fn covers_debt(
    terms: &PledgeTerms,
    debt: Fen,
    quantity: Quantity,
    price: Price,
) -> bool {
    let lent = i128::from(debt.0).saturating_mul(WHOLE_BP);
    let share = i128::from(terms.loan_to_value_bp);
    // If the product overflows, it is larger than any principal, so the loan is covered.
    value(quantity, price).checked_mul(share).is_none_or(|allowed| lent <= allowed)
}

/// Returns whether a margin call is due at `price`. That is so if the pledged allowances are worth
/// less than the contract's quantity would be at the warning price.
pub(super) fn is_below_warning_line(pledge: &Pledge, price: Price) -> bool {
    value(pledge.quantity, price) < value(pledge.contract_quantity, pledge.terms.warning_price)
}

impl Ledger {
    /// Returns whether the instrument's last settled close is recent and undisputed, so that a
    /// contract may be based on it.
    pub(super) fn has_fresh_close(&self, instrument: &Instrument) -> bool {
        instrument.last_close_date.is_some_and(|date| {
            let age_days = beijing_day_number(self.now()).saturating_sub(day_number(date));
            age_days <= PRICE_LIFE_DAYS && !self.is_disputed(date)
        })
    }

    /// Returns whether a day's closing prices cannot be relied on yet, because the exchange has not
    /// confirmed the day or the day is suspended.
    pub(super) fn is_unconfirmed(&self, date: Date) -> bool {
        self.all_days().get(&date).is_some_and(|day| {
            !matches!(day.state, DayState::Confirmed | DayState::Delivered | DayState::Final)
        })
    }

    /// Returns whether a day's trades, and therefore its closes, are in dispute.
    pub(super) fn is_disputed(&self, date: Date) -> bool {
        let is_hidden = self.replays(OldRule::SuspensionHidesDispute);
        self.all_days().get(&date).is_some_and(|day| {
            let state = if is_hidden { day.state } else { day.underlying_state() };
            state == DayState::Disputed
        })
    }
}
