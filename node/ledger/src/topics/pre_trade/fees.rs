//! Converts between the value of purchases and their cost including the trading fee.

use crate::base::types::Fen;
use crate::topics::cash::fee::fee_on;
use crate::topics::parameters::Percent;

/// Returns `value` plus the fee on it, which is rounded half up to the fen. Returns `None` on
/// overflow.
pub(super) fn with_fee(value: Fen, rate: Percent) -> Option<Fen> {
    value.checked_add(fee_on(value.0.into(), rate)?)
}

/// Returns the greatest value of purchases that `money` can pay for together with the fee.
pub(super) fn affordable(money: Fen, rate: Percent) -> Fen {
    let whole = i128::from(Percent::WHOLE.0);
    let scaled = i128::from(money.0).saturating_mul(whole);
    let rounded_down = scaled.checked_div(whole.saturating_add(rate.0.into()));
    let value = rounded_down.and_then(|value| i64::try_from(value).ok()).unwrap_or_default();
    // One more fen is affordable if the fee on it is rounded down.
    let one_more = Fen(value.saturating_add(1));
    match with_fee(one_more, rate) {
        Some(cost) if cost <= money => one_more,
        _ => Fen(value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_affordable_value_is_the_greatest_whose_cost_fits() {
        for rate in [0, 1, 5, 333, 1_000].map(Percent) {
            for money in (0..3_000).chain([100_000_000, i64::MAX - 1]).map(Fen) {
                let value = affordable(money, rate);
                assert!(with_fee(value, rate).unwrap() <= money, "{money:?} at {rate:?}");
                let next = with_fee(Fen(value.0 + 1), rate);
                assert!(next.is_none_or(|cost| cost > money), "{money:?} at {rate:?}");
            }
        }
        assert_eq!(affordable(Fen(1_000_000), Percent(5)), Fen(999_500));
    }
}
