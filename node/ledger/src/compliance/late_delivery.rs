//! Extends a firm's surrender deadline when its purchase is delivered late, because it cannot
//! surrender allowances that it has not received.
//!
//! For example, a firm buys 100 t on 31 December, and that day's trades are delivered on 4 January.
//! With 30 days of grace, those 100 t of its obligation are due on 3 February.

use super::record;
use crate::ledger::Ledger;
use crate::rules::{DELAYS_ARE_EXCUSED, UNOPENED_DAYS_ARE_AWAITED};
use crate::types::{AccountId, Date, DayState};

/// A firm's net purchase of allowances on one trading day, whose trades were delivered only after a
/// surrender deadline.
pub(super) struct LatePurchase {
    pub(super) tonnes: i64,
    pub(super) traded_on: Date,
    /// The last day on which the firm can surrender the purchased allowances without being late.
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
        self.rules_version() >= DELAYS_ARE_EXCUSED
    }

    /// Returns whether any trades made on or before `due` are still undelivered or held. Until
    /// those trades are resolved, the ledger cannot tell whether a firm missed that deadline.
    pub(super) fn awaits_delivery(&self, due: Date, today: Date) -> bool {
        self.all_days().last_key_value().is_some_and(|(date, day)| {
            let is_delivered =
                matches!(day.underlying_state(), DayState::Delivered | DayState::Final);
            let undelivered = (!is_delivered || day.held > 0).then_some(*date);
            // The ledger cannot know who has bought on a trading day that is not opened yet.
            let awaits_opening = self.rules_version() >= UNOPENED_DAYS_ARE_AWAITED;
            let unopened = awaits_opening.then(|| self.openable_day(*date, due)).flatten();
            let mut awaited = undelivered.into_iter().chain(unopened);
            self.excuses_delays()
                && awaited.any(|date| date <= due && today <= self.end_of_grace(date))
        })
    }

    /// Returns the firm's purchases that were traded on or before one of the due dates in `dues`,
    /// but delivered after that date.
    pub(super) fn late_purchases(&self, account: AccountId, dues: &[Date]) -> Vec<LatePurchase> {
        let spans_a_due_date = |(traded_on, delivered_on): &(&Date, &Date)| {
            dues.iter().any(|due| (**traded_on..**delivered_on).contains(due))
        };
        let late = self.compliance.late_deliveries.iter().filter(spans_a_due_date);
        let purchases = late.filter_map(|(&traded_on, &delivered_on)| {
            let bought = self.net_sold(account, u16::MAX, traded_on, traded_on).saturating_neg();
            let tonnes = i64::try_from(bought).ok().filter(|tonnes| *tonnes > 0)?;
            Some(LatePurchase { tonnes, traded_on, due_on: self.end_of_grace(delivered_on) })
        });
        purchases.collect()
    }
}
