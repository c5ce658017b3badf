//! Extends a firm's time to surrender when its purchase is delivered late, because it cannot
//! surrender allowances before they arrive.
//!
//! For example, a purchase of 100 t on 31 December is delivered on 4 January. With 30 days of
//! grace, the firm has until 3 February to surrender these 100 t.

use std::ops::Range;

use registry_proto::registry::AllocationKind;

use super::{Compliance, InForce};
use crate::auditor::Auditor;
use crate::cluster::DELAYS_ARE_EXCUSED;
use crate::journal::code::beijing_days;
use crate::journal::event::{Event, EventKind};
use crate::settlement::day::State;

/// First rules version in which no firm is late while an earlier trading day is still to be opened.
const UNOPENED_DAYS_EXCUSE: u32 = 16;
/// First rules version in which an allocation after the due day has a grace period.
const LATE_ALLOCATIONS_EXCUSE: u32 = 16;

/// A firm's net purchase on one settlement day, or its allocation. The allowances arrived only after
/// the firm was due to surrender.
pub(super) struct LateAllowances {
    pub(super) tonnes: i128,
    /// The days on which the tonnes count as if the firm had applied to surrender them.
    /// The range ends with the grace period that follows the delivery.
    pub(super) excused_days: Range<i64>,
}

impl Auditor {
    /// Records a late delivery, which extends the buyers' time to surrender. Only a delivery after
    /// the trade date and within `grace-days` of that date is recorded.
    pub(crate) fn note_delivery(&mut self, event: &Event) {
        let date = match &event.what {
            EventKind::TradesDelivered { date, .. } | EventKind::ReserveUsed { date, .. } => *date,
            EventKind::HeldTradesTried { date, results }
                if results.iter().any(|(_, status)| !status.is_held() && !status.is_failed()) =>
            {
                *date
            }
            _ => return,
        };
        let today = beijing_days(event.ledger_time_ms);
        if self.cluster.rules_version() >= DELAYS_ARE_EXCUSED
            && self.day.as_ref().is_some_and(|day| day.state == State::Delivered)
            && (date.days() + 1..=self.parameters.end_of_grace(date.days())).contains(&today)
        {
            self.compliance.late_deliveries.insert(date, today);
        }
    }
}

impl Compliance {
    /// Returns a firm's net allocation of a year's vintage after `due_day`, if it is positive.
    pub(super) fn late_allocations(
        &self,
        (account, year): (u64, u64),
        due_day: i64,
        in_force: InForce<'_>,
    ) -> Option<LateAllowances> {
        if in_force.rules_version < LATE_ALLOCATIONS_EXCUSE {
            return None;
        }
        let (vintage, mut tonnes, mut last_day) = (format!("CEA-{year}"), 0, due_day);
        for row in in_force.lists.allocations().filter(|row| row.account_id == account) {
            let day = beijing_days(row.decided_at_ms);
            if day > due_day && row.instrument == vintage && row.kind() != AllocationKind::Recall {
                tonnes += i128::from(row.quantity_tco2e);
                if row.quantity_tco2e > 0 {
                    last_day = day;
                }
            }
        }
        let excused_days = due_day..in_force.parameters.end_of_grace(last_day);
        (tonnes > 0).then_some(LateAllowances { tonnes, excused_days })
    }

    pub(super) fn late_purchases(
        &self,
        account: u64,
        due_days: &[i64],
        in_force: InForce<'_>,
    ) -> Vec<LateAllowances> {
        let mut purchases = Vec::new();
        for (&date, &delivered_on) in &self.late_deliveries {
            if !due_days.iter().any(|due| (date.days()..delivered_on).contains(due)) {
                continue;
            }
            let tonnes = -in_force.books.net_sold(account, u64::MAX, date, date);
            if tonnes > 0 {
                let excused_days = date.days()..in_force.parameters.end_of_grace(delivered_on);
                purchases.push(LateAllowances { tonnes, excused_days });
            }
        }
        purchases
    }
}

impl InForce<'_> {
    /// Returns whether the next trading day to be opened is on or before `due_day`, and its grace
    /// period has not ended. The firm may have bought allowances on that day.
    pub(super) fn awaits_opening(&self, due_day: i64) -> bool {
        let Some(last) = self.last_date.filter(|_| self.rules_version >= UNOPENED_DAYS_EXCUSE)
        else {
            return false;
        };
        (last.days() + 1..=due_day)
            .find(|day| self.parameters.is_trading_day(*day, self.holidays))
            .is_some_and(|next| self.today <= self.parameters.end_of_grace(next))
    }

    /// Returns whether a settlement day on or before `due_day` still has undelivered trades, and
    /// its grace period (`grace-days`) has not ended.
    pub(super) fn awaits_delivery(&self, due_day: i64) -> bool {
        self.rules_version >= DELAYS_ARE_EXCUSED
            && self.day.is_some_and(|day| {
                (day.state != State::Delivered || day.held > 0)
                    && day.date.days() <= due_day
                    && self.today <= self.parameters.end_of_grace(day.date.days())
            })
    }
}
