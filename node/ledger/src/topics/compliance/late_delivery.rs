//! Extends a firm's surrender deadline when its purchase or allocation arrives late, because it
//! cannot surrender allowances that it has not received.
//!
//! For example, a firm buys 100 t on 31 December, and that day's trades are delivered on 4 January.
//! With 30 days of grace, those 100 t of its obligation are due on 3 February.

use super::delays::Delays;
use super::{AllocationKind, ComplianceYear, record};
use crate::base::calendar::{beijing_date, beijing_day_end};
use crate::base::types::{AccountId, Date};
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// Allowances that a firm received only after a surrender deadline.
pub(super) struct LateArrival {
    pub(super) tonnes: i64,
    /// The first day on which the allowances count as if the firm had applied to surrender them.
    pub(super) excused_from: Date,
    /// The last day on which the firm can surrender the allowances without being late.
    pub(super) due_on: Date,
}

impl Ledger {
    /// Records that a day's trades, or one of its held trades, have just been delivered.
    ///
    /// A delivery more than `grace-days` after the trading day is not recorded and extends no
    /// deadline. Such a delivery is assumed to be an import of historical trades.
    pub(crate) fn note_delivery(&mut self, date: Date) {
        let today = self.today();
        if self.excuses_delays() && date < today && today <= self.end_of_grace(date) {
            self.put(record::LateDelivery(date), today);
        }
    }

    pub(super) fn excuses_delays(&self) -> bool {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::DelaysAreExcused) {
            return false;
        }
        !self.replays(OldRule::DelaysAreNotExcused)
    }

    /// Returns whether any trades made on or before `due` are still undelivered or held. Until
    /// those trades are resolved, the ledger cannot tell whether a firm missed that deadline.
    pub(super) fn awaits_delivery(&self, delays: &Delays, due: Date, today: Date) -> bool {
        self.excuses_delays()
            && delays.awaited.iter().any(|date| *date <= due && today <= self.end_of_grace(*date))
    }

    /// Returns the trading days on or before one of the due dates in `dues` that were delivered
    /// after that date, each with the date of its delivery.
    pub(super) fn deliveries_across(&self, delays: &Delays, dues: &[Date]) -> Vec<(Date, Date)> {
        let Some(last) = delays.last_delivery else { return Vec::new() };
        let earlier = self.compliance.late_deliveries.range(..last.0).map(|(of, on)| (*of, *on));
        let spans_a_due_date = |(traded_on, delivered_on): &(Date, Date)| {
            dues.iter().any(|due| (*traded_on..*delivered_on).contains(due))
        };
        earlier.chain([last]).filter(spans_a_due_date).collect()
    }

    /// Returns the firm's net purchase in a late delivery, as it stood on `today`.
    pub(super) fn late_purchase(
        &self,
        account: AccountId,
        (traded_on, delivered_on): (Date, Date),
        today: Date,
    ) -> Option<LateArrival> {
        let tonnes = self.net_purchase(account, traded_on, today);
        let due_on = self.end_of_grace(delivered_on);
        (tonnes > 0).then_some(LateArrival { tonnes, excused_from: traded_on, due_on })
    }

    /// Returns the allowances of the year's vintage that were allocated after `due` and through
    /// `today`, less reversals. They are due one grace period after the last such allocation.
    pub(super) fn late_allocation(
        &self,
        (account, year): (AccountId, ComplianceYear),
        due: Date,
        today: Date,
    ) -> Option<LateArrival> {
        if self.replays(OldRule::LateAllocationsAreNotExcused) {
            return None;
        }
        let mut late = self.compliance.books.allocations.of_year(account, Some(year));
        late.retain(|it| {
            it.instrument == year.vintage()
                && it.kind != AllocationKind::Recall
                && (beijing_day_end(due)..beijing_day_end(today)).contains(&it.decided_at)
        });
        let tonnes = late.iter().fold(0_i64, |sum, it| sum.saturating_add(it.quantity.0));
        let last = late.iter().rfind(|it| it.quantity.0 > 0)?;
        let due_on = self.end_of_grace(beijing_date(last.decided_at)?);
        (tonnes > 0).then_some(LateArrival { tonnes, excused_from: due, due_on })
    }
}
