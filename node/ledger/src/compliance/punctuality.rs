//! Decides whether a firm surrendered late, allowing for delays outside its control.
//!
//! A firm gets `grace-days` more days in three cases:
//!
//! - Its verified emissions are increased. Only the increase is due later.
//! - Its application is declined. The application still counts during the grace period, so the firm
//!   has time to apply again.
//! - Its purchase is delivered after the due date. See [`super::late_delivery`].
//!
//! For example, a firm surrenders 500,000 t in time, and its emissions are corrected to 500,001 t
//! on 10 January. With 30 days of grace, it is still on time if it applies for 1 t by 9 February.

use super::{EntryFilter, Obligation, Surrender, SurrenderState, record};
use crate::calendar::{beijing_date, beijing_day_end, days_after};
use crate::ledger::Ledger;
use crate::types::{Date, LedgerTime};

/// The facts about a surrender application that decide whether the firm was on time.
struct Application {
    quantity: i64,
    applied_at: LedgerTime,
    /// Set if the application was declined: the time of that decision, and the last day on which
    /// the firm may apply again.
    declined: Option<(LedgerTime, Date)>,
}

impl Ledger {
    /// Returns whether the firm missed any due date before `today`, by not having applied to
    /// surrender enough when that day ended.
    pub(super) fn was_late(&self, line: &Obligation, deadline: Date, today: Date) -> bool {
        self.was_late_with(line, None, deadline, today)
    }

    /// Returns whether reducing the quantity of one surrender would make the firm miss a deadline
    /// that it currently meets. `reduced` is that surrender with its new quantity.
    pub(super) fn would_become_late(&self, line: &Obligation, reduced: &Surrender) -> bool {
        let (deadline, today) = (self.surrender_terms(line.year).deadline, self.today());
        !self.was_late(line, deadline, today)
            && self.was_late_with(line, Some(reduced), deadline, today)
    }

    fn was_late_with(
        &self,
        line: &Obligation,
        reduced: Option<&Surrender>,
        deadline: Date,
        today: Date,
    ) -> bool {
        let (dues, applications) = (self.dues(line, deadline), self.applications(line, reduced));
        let ends_of_grace = applications.iter().filter_map(|it| Some(it.declined?.1));
        let dates: Vec<_> = dues.iter().map(|(due, _)| *due).chain(ends_of_grace).collect();
        let purchases = self.late_purchases(line.account, &dates);
        let first_due = dues.iter().map(|(due, _)| *due).min();
        dates.iter().copied().chain(purchases.iter().map(|it| it.due_on)).any(|date| {
            let due = dues.iter().filter(|(due, _)| *due <= date).map(|(_, tonnes)| *tonnes).max();
            let mut applied = applied_by(&applications, date);
            if Some(date) == first_due {
                applied = applied.min(most_at_one_time(&applications, date));
            }
            let excused = purchases.iter().filter(|it| (it.traded_on..it.due_on).contains(&date));
            let counted = excused.fold(applied, |sum, it| sum.saturating_add(it.tonnes));
            date < today && counted < due.unwrap_or(0) && !self.awaits_delivery(date, today)
        })
    }

    /// Returns how much the firm must have surrendered by which date, with one pair for each entry
    /// of its verified emissions in the year. Each quantity is capped by any later downward
    /// correction.
    fn dues(&self, line: &Obligation, deadline: Date) -> Vec<(Date, i64)> {
        let filter = EntryFilter { account: Some(line.account), province: None };
        let entries = self.emissions_after(filter, 0, usize::MAX).into_iter().rev();
        let mut lowest = i64::MAX;
        let dues = entries.filter(|entry| entry.year == line.year).map(|entry| {
            lowest = lowest.min(entry.verified.0);
            let recorded_on = self.date_of(entry.recorded_at);
            // Under `basic` controls, the first entry of a firm's emissions for a year gets no
            // grace period, even if it is recorded after the deadline. The reason is that overdue
            // obligations of earlier years are imported in this way.
            let has_grace = entry.corrects.is_some() || self.is_strict_on(recorded_on);
            let due = if has_grace { self.end_of_grace(recorded_on) } else { deadline };
            (due.max(deadline), lowest)
        });
        dues.collect()
    }

    fn applications(&self, line: &Obligation, reduced: Option<&Surrender>) -> Vec<Application> {
        let filter = EntryFilter { account: Some(line.account), province: None };
        // Ignore a request that another holder surrender for the firm, if the firm withdrew it or
        // that holder declined it. No allowances were ever set aside for such a request.
        let counts = |it: &&Surrender| {
            (it.account, it.year) == (line.account, line.year)
                && it.state != SurrenderState::Asked
                && (it.state != SurrenderState::Declined
                    || it.helper().is_none()
                    || self.compliance.refused_help.contains_key(&it.number))
        };
        let own = self.surrenders_after(filter, 0, usize::MAX).into_iter().filter(counts);
        let application = |it: &Surrender| {
            let declined_at = it.decided_at.filter(|_| it.state == SurrenderState::Declined);
            // The province surrendered allowances that it had withheld. The firm had no control
            // over the timing, so the surrender always counts as on time.
            let is_withheld = it.is_entrusted() && self.excuses_delays();
            Application {
                quantity: reduced.filter(|of| of.number == it.number).unwrap_or(it).quantity.0,
                applied_at: if is_withheld { LedgerTime(0) } else { it.applied_at },
                declined: declined_at.map(|at| (at, self.end_of_grace(self.date_of(at)))),
            }
        };
        own.map(application).collect()
    }

    fn date_of(&self, time: LedgerTime) -> Date {
        beijing_date(time).unwrap_or_else(|| self.today())
    }

    pub(super) fn end_of_grace(&self, from: Date) -> Date {
        days_after(from, self.grace_days(from))
    }

    /// Dates applications and decisions from the future to now, after ledger time was set back.
    /// Otherwise a firm that applied in time would count as late.
    pub(crate) fn redate_surrenders(&mut self) {
        let now = self.now();
        let all = self.compliance.books.surrenders.iter();
        let late = all.filter(|it| it.applied_at > now || it.decided_at > Some(now));
        for mut surrender in late.cloned().collect::<Vec<_>>() {
            surrender.applied_at = surrender.applied_at.min(now);
            surrender.decided_at = surrender.decided_at.min(Some(now));
            self.put(record::Surrender(surrender.number), surrender);
        }
    }
}

/// Returns the tonnes that the firm had applied to surrender by the end of `date`. A declined
/// application still counts if the firm's time to apply again runs past that date.
fn applied_by(applications: &[Application], date: Date) -> i64 {
    let counts = |it: &&Application| {
        it.applied_at < beijing_day_end(date) && it.declined.is_none_or(|(_, until)| date < until)
    };
    applications.iter().filter(counts).fold(0, |sum, it| sum.saturating_add(it.quantity))
}

/// Returns the peak total quantity of the firm's surrender applications that were valid at the same
/// time, up to the end of `date`.
///
/// No more than this quantity counts towards the first due date. Otherwise a declined application
/// and its replacement would both count.
fn most_at_one_time(applications: &[Application], date: Date) -> i64 {
    let end = LedgerTime(beijing_day_end(date).0.saturating_sub(1));
    let at = |moment: LedgerTime, is_before_declines: bool| {
        let counts = |it: &&Application| match it.declined {
            None => it.applied_at <= moment,
            Some((declined_at, _)) if is_before_declines => {
                (it.applied_at..=declined_at).contains(&moment)
            }
            Some((declined_at, _)) => (it.applied_at..declined_at).contains(&moment),
        };
        applications.iter().filter(counts).fold(0_i64, |sum, it| sum.saturating_add(it.quantity))
    };
    let declines = applications.iter().filter_map(|it| it.declined);
    let earlier = declines.filter(|(declined_at, _)| *declined_at <= end);
    earlier.map(|(declined_at, _)| at(declined_at, true)).fold(at(end, false), i64::max)
}
