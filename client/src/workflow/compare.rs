//! Checks that a settlement day in the registry has the same trades and totals as the `DayPlan`
//! that the job is settling.

use registry_proto::registry::{Day, DayState};
use registry_wording::text;
use time::OffsetDateTime;

use super::WorkflowError;
use super::plan::DayPlan;
use crate::amount::{format_fen, parse_fen};
use crate::formats::{ClearingHasher, TradeTotals, TradesHasher};
use crate::{BEIJING, hex};

/// The day's totals and hashes according to the exchange's own books.
pub(super) struct PlanBooks<'p> {
    plan: &'p DayPlan,
    pub(super) totals: TradeTotals,
    pub(super) trades_sha256: [u8; 32],
    pub(super) clearing_sha256: [u8; 32],
}

impl<'p> PlanBooks<'p> {
    /// Computes the plan's totals and hashes.
    ///
    /// # Errors
    /// Fails if a trade has another date, or cannot be hashed or summed.
    pub(super) fn of(plan: &'p DayPlan) -> Result<Self, WorkflowError> {
        let mut trades_hasher = TradesHasher::new(&plan.date)?;
        let mut clearing_hasher = ClearingHasher::new(&plan.date)?;
        for trade in &plan.trades {
            let traded_on = beijing_date(trade.traded_at_ms);
            if traded_on != plan.date {
                return Err(WorkflowError::Plan(text!(
                    "trade {} was made on {traded_on} (Beijing time), but the day being settled \
                     is {}",
                    trade.trade_number,
                    plan.date
                )));
            }
            trades_hasher.add(trade)?;
            clearing_hasher.add(trade)?;
        }
        Ok(Self {
            plan,
            totals: trades_hasher.totals(),
            trades_sha256: trades_hasher.finish(),
            clearing_sha256: clearing_hasher.finish(),
        })
    }

    /// Compares the exchange's own totals and hashes with those that the registry has for the day.
    ///
    /// # Errors
    /// Returns `ClearingDiffers` if the day differs and the exchange can still dispute its
    /// clearing. Returns `OtherTrades` for any other difference.
    pub(super) fn must_match(&self, day: &Day) -> Result<(), WorkflowError> {
        match day.state() {
            DayState::Open => self.must_begin_with_chunks(day),
            DayState::Closed => self.must_total(day, self.totals, "the supplied trades"),
            DayState::Cleared if day.clearing_sha256 != self.clearing_sha256.as_slice() => {
                Err(WorkflowError::ClearingDiffers {
                    date: self.plan.date.clone(),
                    own_sha256: hex(&self.clearing_sha256),
                    registry_sha256: hex(&day.clearing_sha256),
                })
            }
            DayState::Cleared | DayState::Confirmed | DayState::Delivered | DayState::Final => {
                self.must_total(day, self.totals, "the supplied trades")?;
                if day.clearing_sha256 == self.clearing_sha256.as_slice() {
                    return Ok(());
                }
                Err(self.other_trades(
                    day,
                    text!(
                        "the day's clearing hash is {}, but the supplied trades give {}",
                        hex(&day.clearing_sha256),
                        hex(&self.clearing_sha256)
                    ),
                ))
            }
            // No comparison is needed, because the job never changes a day in these states.
            DayState::Disputed | DayState::Suspended | DayState::Unspecified => Ok(()),
        }
    }

    /// Checks that the chunks accepted so far for an open day have the same totals as the
    /// corresponding chunks of the plan. The registry compares the chunks' content when they are
    /// resent.
    fn must_begin_with_chunks(&self, day: &Day) -> Result<(), WorkflowError> {
        let mut taken = TradesHasher::new(&self.plan.date)?;
        let chunk_count = usize::try_from(day.chunk_count).unwrap_or(usize::MAX);
        let mut chunks = 0;
        for chunk in self.plan.trades.chunks(self.plan.chunk_trades.max(1)).take(chunk_count) {
            chunks += 1;
            for trade in chunk {
                taken.add(trade)?;
            }
        }
        if chunks < chunk_count {
            let difference = text!(
                "the day has {chunk_count} chunks, but the supplied trades fill only {chunks}"
            );
            return Err(self.other_trades(day, difference));
        }
        self.must_total(
            day,
            taken.totals(),
            &text!("the first {chunks} chunks of the supplied trades"),
        )
    }

    fn must_total(&self, day: &Day, own: TradeTotals, whose: &str) -> Result<(), WorkflowError> {
        let registry = TradeTotals {
            trade_count: day.trade_count,
            quantity_tco2e: day.quantity_tco2e,
            amount_fen: parse_fen(&day.amount_yuan)?,
        };
        if registry == own {
            return Ok(());
        }
        let difference = text!("the day has {}, but {whose} have {}", told(registry), told(own));
        Err(self.other_trades(day, difference))
    }

    fn other_trades(&self, day: &Day, difference: String) -> WorkflowError {
        WorkflowError::OtherTrades {
            date: self.plan.date.clone(),
            state: state_name(day),
            difference,
        }
    }
}

/// Returns the wire name of the day's state.
pub(super) fn state_name(day: &Day) -> String {
    day.state().as_str_name().trim_start_matches("DAY_STATE_").to_owned()
}

fn told(totals: TradeTotals) -> String {
    let TradeTotals { trade_count, quantity_tco2e, amount_fen } = totals;
    text!("{trade_count} trades, {quantity_tco2e} t, {} yuan", format_fen(amount_fen))
}

/// Formats a time as its Beijing date, `YYYY-MM-DD`. For a time out of range, returns a phrase that
/// matches no date.
fn beijing_date(time_ms: i64) -> String {
    OffsetDateTime::from_unix_timestamp(time_ms.div_euclid(1_000))
        .ok()
        .and_then(|time| time.checked_to_offset(BEIJING))
        .map_or_else(|| "a date out of range".to_owned(), |time| time.date().to_string())
}
