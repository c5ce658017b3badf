//! Two officers end a day's top-up window earlier.

use registry_ledger::{Date, DayState, LedgerTime, Reason};

use crate::model::{Model, Outcome, Planted, check_text, refuse};

impl Model {
    pub(super) fn shorten_topups(
        &mut self,
        date: Date,
        wanted: LedgerTime,
        document: &str,
    ) -> Outcome {
        let current = self.day_in(date, &[DayState::Delivered])?.topup_deadline;
        check_text(document, 200, "document")?;
        let notice_ms = if self.plants(Planted::ShortenedWithoutNotice) { 0 } else { 1_800_000 };
        let deadline = Some(LedgerTime(wanted.0.max(self.now.0 + notice_ms)));
        if deadline >= current {
            return refuse(Reason::OutOfRange, "deadline_ms");
        }
        self.day_mut(date).topup_deadline = deadline;
        self.day_receipt(date)
    }
}
