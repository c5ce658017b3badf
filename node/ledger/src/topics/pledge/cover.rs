//! The value of a pledge at the last settled price, and its cover at the margin price.

use crate::base::calendar::{beijing_day_number, day_number};
use crate::base::types::{Date, DayState, Fen, PledgeId, Price, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::instrument::Instrument;
use crate::topics::pledge::state::{Pledge, PledgeTerms, RUNNING};

/// Maximum age, in days, of a closing price that is used to value collateral.
pub(super) const PRICE_LIFE_DAYS: i64 = 10;
/// 100 per cent, in basis points.
pub(super) const WHOLE_BP: i128 = 10_000;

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
    /// The cover of an offer, or of a pledge that is active or has a margin call.
    pub cover: Option<PledgeCover>,
    /// Whether an insurer has paid the lender, and now holds the claim.
    pub is_taken_over: bool,
}

/// The comparison that makes and ends margin calls. A figure that does not fit is `i64::MAX`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PledgeCover {
    /// The latest margin price, or the last close if there is no margin price.
    pub price: Price,
    pub price_date: Date,
    /// The collateral's value at `price`.
    pub value: Fen,
    /// The value below which the pledge gets a margin call.
    pub required: Fen,
    pub shortfall: Fen,
    /// The least quantity to add that removes the shortfall.
    pub cure_quantity: Quantity,
    /// The largest partial release that the ledger accepts now, and that leaves no shortfall.
    pub releasable: Quantity,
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
        let (ceiling, is_taken_over) =
            (self.pledge_ceiling(pledge.id), self.claim_holder(pledge.id).is_some());
        Some(PledgeView::new(
            pledge.clone(),
            close,
            ceiling,
            self.pledge_cover(pledge),
            is_taken_over,
        ))
    }

    pub(super) fn pledge_cover(&self, pledge: &Pledge) -> Option<PledgeCover> {
        if !RUNNING.contains(&pledge.state) && !pledge.state.is_offer() {
            return None;
        }
        let known = self.all_instruments().get(&pledge.instrument)?;
        let latest = self.pledge.margin_prices.get(&pledge.instrument).copied();
        let (price_date, price) = latest.or(known.last_close_date.zip(Some(known.last_close)))?;
        let (worth, required) = (value(pledge.quantity, price), self.required_value(pledge));
        let shortfall = required.saturating_sub(worth).max(0);
        let lent = i128::from(pledge.terms.principal.0).saturating_mul(WHOLE_BP);
        let per_tonne =
            i128::from(known.last_close.0).saturating_mul(pledge.terms.loan_to_value_bp.into());
        // A release lowers the contract quantity too, so above the warning line only the debt counts.
        let is_above_line = price >= pledge.terms.warning_price;
        let needed = if is_above_line { pledge.terms.principal.0.into() } else { required };
        let kept = divide_up(lent, per_tonne)?.max(divide_up(needed, price.0.into())?);
        let spare = i128::from(pledge.quantity.0).saturating_sub(kept).max(0);
        let may_release =
            !pledge.state.is_offer() && pledge.stays == 0 && self.has_fresh_close(known);
        Some(PledgeCover {
            price,
            price_date,
            value: Fen(capped(worth)),
            required: Fen(capped(required)),
            shortfall: Fen(capped(shortfall)),
            cure_quantity: Quantity(capped(divide_up(shortfall, price.0.into())?)),
            releasable: Quantity(if may_release { capped(spare) } else { 0 }),
        })
    }

    /// Returns the value in fen that a pledge's collateral must have. A partial release lowers the
    /// contract quantity, so the warning line alone could fall below the debt.
    fn required_value(&self, pledge: &Pledge) -> i128 {
        let line = value(pledge.contract_quantity, pledge.terms.warning_price);
        if self.replays(OldRule::MarginCallsIgnoreDebt) {
            line
        } else {
            line.max(pledge.terms.principal.0.into())
        }
    }

    /// Returns whether a margin call is due at `price`.
    pub(super) fn is_short_of_cover(&self, pledge: &Pledge, price: Price) -> bool {
        value(pledge.quantity, price) < self.required_value(pledge)
    }
}

impl PledgeView {
    /// Values a pledge at a closing price, which is given with its date.
    pub(super) fn new(
        pledge: Pledge,
        (price, price_date): (Price, Option<Date>),
        ceiling: Option<Fen>,
        cover: Option<PledgeCover>,
        is_taken_over: bool,
    ) -> Self {
        let value = value(pledge.quantity, price);
        let lent = i128::from(pledge.terms.principal.0).saturating_mul(WHOLE_BP);
        let loan_to_value_bp = divide_up(lent, value).and_then(|bp| u32::try_from(bp).ok());
        Self {
            pledge,
            price,
            price_date,
            value: Fen(capped(value)),
            loan_to_value_bp,
            ceiling,
            cover,
            is_taken_over,
        }
    }
}

pub(super) fn capped(figure: i128) -> i64 {
    i64::try_from(figure).unwrap_or(i64::MAX)
}

/// Divides two figures that are not negative, and rounds up. Returns `None` if the divisor is zero.
pub(super) fn divide_up(dividend: i128, divisor: i128) -> Option<i128> {
    dividend.checked_add(divisor.checked_sub(1)?)?.checked_div(divisor)
}

/// Returns the exact value in fen. The product of two 64-bit numbers always fits.
pub(super) fn value(quantity: Quantity, price: Price) -> i128 {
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
