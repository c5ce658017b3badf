//! Two officers shorten a day's top-up window, so that one held trade cannot stop the market.

use std::collections::BTreeSet;

use super::{SettlementEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, LedgerTime};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// The minimum time that the parties have left after a top-up window is shortened: 30 minutes.
pub const TOPUP_NOTICE_MS: i64 = 30 * 60 * 1_000;

impl Ledger {
    /// Moves a day's top-up deadline to the earlier time `deadline`. The new deadline is never less
    /// than `TOPUP_NOTICE_MS` from now, so that the parties have time to react.
    pub(crate) fn shorten_topups(
        &mut self,
        date: Date,
        deadline: LedgerTime,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Delivered)?;
        text::check_line(document, "document")?;
        let deadline = deadline.max(LedgerTime(self.now().0.saturating_add(TOPUP_NOTICE_MS)));
        if day.topup_deadline.is_none_or(|current| current <= deadline) {
            let message = messages::window_already_short(date);
            return Err(Rejection::new(Reason::OutOfRange, "deadline_ms", message));
        }
        let parties: BTreeSet<_> = self.waiting_parties().map(|(_, party)| party).collect();

        self.change(record::Day(date), |day| day.topup_deadline = Some(deadline));
        let (parties, document) = (parties.into_iter().collect(), document.to_owned());
        self.record(
            SettlementEvent::TopupsShortened { date, deadline, parties, document },
            Vec::new(),
        );
        self.day_receipt(date)
    }

    /// Limits the last day's top-up window to a full window from now, after ledger time was set
    /// back.
    pub(crate) fn redate_topups(&mut self) {
        let Some((&date, day)) = self.settlement.days.last_key_value() else { return };
        let latest = LedgerTime(self.now().0.saturating_add(day.topup_window_ms));
        if day.state != DayState::Final && day.topup_deadline > Some(latest) {
            self.change(record::Day(date), |day| day.topup_deadline = Some(latest));
        }
    }
}
