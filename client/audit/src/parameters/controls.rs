//! The parameters added in version 12 of the rules: the `controls` mode and its limits.

use super::{ALL, Parameters, WHOLE_BP};
use crate::journal::code::{Instrument, ParameterName as Name, TradeWay};
use crate::settlement::trade_limits::rounded_half_up;

impl Parameters {
    pub(crate) fn is_strict(&self, day: i64) -> bool {
        self.number(Name::Controls, ALL, day) == Some(1)
    }

    pub(crate) fn has_extra_controls(&self, day: i64) -> bool {
        self.is_strict(day) && self.number(Name::ExtraControls, ALL, day) == Some(1)
    }

    pub(crate) fn has_private_pledges(&self, day: i64) -> bool {
        self.number(Name::PrivatePledges, ALL, day) == Some(1)
    }

    pub(crate) fn cover_limit_fen(&self, today: i64) -> i128 {
        i128::from(self.number(Name::CoverLimit, ALL, today).unwrap_or(10_000_000)) * 100
    }

    pub(crate) fn repayment_days(&self, today: i64) -> i64 {
        self.number(Name::RepaymentDays, ALL, today).unwrap_or(5)
    }

    /// Returns the minimum volume for margin calls. A day's price is used for them only if its
    /// delivered listed trades total at least this many tonnes.
    pub(crate) fn margin_tonnes(&self, of: Instrument, today: i64) -> i64 {
        self.number(Name::MarginVolume, (Some(of), None), today).unwrap_or(1_000)
    }

    /// Returns the last day of a grace period that begins on `day`.
    pub(crate) fn end_of_grace(&self, day: i64) -> i64 {
        day + self.number(Name::GraceDays, ALL, day).unwrap_or(30)
    }

    /// Returns the lowest and the highest price allowed for a block trade, given the previous
    /// close.
    pub(crate) fn block_band_fen(&self, of: Instrument, close_fen: i64, day: i64) -> (i64, i64) {
        let band_bp = self.band_bp(TradeWay::Block, of, day);
        [WHOLE_BP - band_bp, WHOLE_BP + band_bp].map(|bp| rounded_half_up(close_fen, bp)).into()
    }
}
