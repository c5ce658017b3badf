//! The parameters added in version 12 of the rules: the `controls` mode and its limits.

use super::{ALL, Parameters, WHOLE_BP};
use crate::cluster::{NO_MODES, activated_version};
use crate::journal::code::{Instrument, ParameterName as Name, TradeWay, beijing_days};
use crate::journal::event::Event;
use crate::settlement::trade_limits::rounded_half_up;

impl Parameters {
    /// Notes the day on which the modes ended. A setback of time can make that day earlier.
    pub(crate) fn note_end_of_modes(&mut self, event: &Event) {
        let today = beijing_days(event.ledger_time_ms);
        if activated_version(&event.what) == Some(NO_MODES) {
            self.fixed_from = Some(today);
        }
        self.fixed_from = self.fixed_from.map(|first| first.min(today));
    }

    pub(crate) fn has_no_modes(&self, day: i64) -> bool {
        self.fixed_from.is_some_and(|first| first <= day)
    }

    /// Returns whether a control that used to be optional applies on a day.
    pub(super) fn has_control(&self, name: Name, day: i64) -> bool {
        self.has_no_modes(day) || self.number(name, ALL, day) == Some(1)
    }

    pub(crate) fn is_strict(&self, day: i64) -> bool {
        self.has_control(Name::Controls, day)
    }

    pub(crate) fn has_extra_controls(&self, day: i64) -> bool {
        self.is_strict(day) && self.has_control(Name::ExtraControls, day)
    }

    pub(crate) fn has_private_pledges(&self, day: i64) -> bool {
        self.has_control(Name::PrivatePledges, day)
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
