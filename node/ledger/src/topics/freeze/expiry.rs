//! Expiry of freezes. A freeze can have a last day, and a renewal (续冻) changes that day without
//! changing the freeze's priority.

use std::collections::{BTreeMap, BTreeSet};

use super::{FreezeEvent, messages, record};
use crate::base::calendar::{beijing_day_end, days_after};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, FreezeId, LedgerTime};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::store::{Removable, Table};

/// Maximum number of days from today to the last day of a freeze: three years.
pub const FREEZE_TERM_LIMIT_DAYS: i64 = 1_096;

/// The expiry dates of freezes. A freeze without an expiry date is not listed.
#[derive(Clone, Debug, Default)]
pub(crate) struct FreezeExpiries {
    by_id: BTreeMap<FreezeId, Date>,
    /// Index of the freezes in the order in which they expire.
    by_date: BTreeSet<(Date, FreezeId)>,
}

impl Table<record::FreezeExpiry> for FreezeExpiries {
    type Value = Date;

    fn get(&self, record::FreezeExpiry(id): record::FreezeExpiry) -> Option<&Date> {
        self.by_id.get(&id)
    }

    fn put(&mut self, key: record::FreezeExpiry, date: Date) {
        self.remove(key);
        self.by_id.insert(key.0, date);
        self.by_date.insert((date, key.0));
    }

    fn keys(&self) -> impl Iterator<Item = record::FreezeExpiry> {
        self.by_id.keys().copied().map(record::FreezeExpiry)
    }
}

impl Removable<record::FreezeExpiry> for FreezeExpiries {
    fn remove(&mut self, record::FreezeExpiry(id): record::FreezeExpiry) {
        if let Some(date) = self.by_id.remove(&id) {
            self.by_date.remove(&(date, id));
        }
    }
}

impl Ledger {
    /// Returns the last day of a freeze, if it has one.
    #[must_use]
    pub fn freeze_expiry(&self, id: FreezeId) -> Option<Date> {
        self.freeze.expiries.by_id.get(&id).copied()
    }

    pub(super) fn check_expiry(&self, expires_on: Date) -> Result<(), Rejection> {
        let (first, last) = (self.today(), days_after(self.today(), FREEZE_TERM_LIMIT_DAYS));
        if (first..=last).contains(&expires_on) {
            return Ok(());
        }
        let message = messages::term_out_of_range(first, last);
        Err(Rejection::new(Reason::OutOfRange, "expires_on_date", message))
    }

    pub(super) fn set_expiry(
        &mut self,
        (freeze, account): (FreezeId, AccountId),
        expires_on: Date,
        document: String,
    ) {
        self.put(record::FreezeExpiry(freeze), expires_on);
        let what = FreezeEvent::FreezeExpirySet { freeze, account, expires_on, document };
        self.record(what, Vec::new());
    }

    pub(super) fn renew_freeze(
        &mut self,
        id: FreezeId,
        expires_on: Date,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let account = self.active_freeze(id)?.account;
        self.check_expiry(expires_on)?;
        text::check_line(document, "document")?;

        self.set_expiry((id, account), expires_on, document.to_owned());
        self.freeze_receipt(id, account)
    }

    /// Returns the time at which the next freeze expires.
    pub(crate) fn next_freeze_due(&self) -> Option<LedgerTime> {
        self.freeze.expiries.by_date.first().map(|(date, _)| beijing_day_end(*date))
    }

    /// Ends at most `most` freezes whose last day has passed.
    pub(crate) fn expire_freezes(&mut self, most: usize) {
        let today = self.today();
        let due = self.freeze.expiries.by_date.iter().take_while(|(date, _)| *date < today);
        for id in due.map(|(_, id)| *id).take(most).collect::<Vec<_>>() {
            let Some(freeze) = self.freeze(id).cloned() else { return self.report_missing(id) };
            let (account, stayed) = (freeze.account, self.named(&freeze.stayed));
            self.end_freeze(&freeze, FreezeEvent::FreezeExpired { freeze: id, account, stayed });
        }
    }
}
