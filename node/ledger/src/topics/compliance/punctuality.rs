//! Decides whether a firm surrendered late, allowing for delays outside its control.
//!
//! A firm gets `grace-days` more days in three cases:
//!
//! - Its verified emissions are increased. Only the increase is due later.
//! - Its application is declined. The application still counts during the grace period, so the firm
//!   has time to apply again.
//! - Its purchase or its allocation arrives after the due date. See [`super::late_delivery`].
//!
//! For example, a firm surrenders 500,000 t in time, and its emissions are corrected to 500,001 t
//! on 10 January. With 30 days of grace, it is still on time if it applies for 1 t by 9 February.

use std::collections::BTreeSet;

use super::{ComplianceYear, Obligation, Surrender, SurrenderState, record};
use crate::base::calendar::{beijing_date, beijing_day_end, days_after};
use crate::base::types::{AccountId, Date, LedgerTime};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::parameters::SurrenderTerms;
use crate::topics::settlement::day::Day;
use crate::topics::settlement::day_store::EvictedDay;

/// Identifies an obligation.
type FirmYear = (AccountId, ComplianceYear);

/// The facts about a surrender application that decide whether the firm was on time.
struct Application {
    quantity: i64,
    applied_at: LedgerTime,
    /// Set if the application was declined: the time of that decision, and the last day on which
    /// the firm may apply again.
    declined: Option<(LedgerTime, Date)>,
}

impl Ledger {
    /// Returns the most tonnes by which the firm missed a due date before `today`, or 0 if it was
    /// punctual. Commands after `today` do not affect the result.
    pub(super) fn missed_tonnes(&self, of: FirmYear, today: Date) -> i64 {
        self.missed_tonnes_with(of, None, today)
    }

    /// Returns whether reducing the quantity of one surrender would make the firm miss a deadline
    /// that it currently meets. `reduced` is that surrender with its new quantity.
    pub(super) fn would_become_late(&self, line: &Obligation, reduced: &Surrender) -> bool {
        let (of, today) = ((line.account, line.year), self.today());
        self.missed_tonnes(of, today) == 0 && self.missed_tonnes_with(of, Some(reduced), today) > 0
    }

    /// Returns the terms of surrender for one firm. If the firm has a shortfall after the year's
    /// deadline but is not late, the terms say so, and state its next due date.
    #[must_use]
    pub fn surrender_terms_of(&self, line: &Obligation, today: Date) -> SurrenderTerms {
        let mut terms = self.surrender_terms_on(line.year, today);
        if terms.is_late
            && !self.replays(OldRule::UndatedReports)
            && line.shortfall().0 > 0
            && !self.has_missed(line, today)
        {
            let gaps = self.gaps((line.account, line.year), None, today);
            terms.deadline = gaps.iter().map(|(date, _)| *date).min().unwrap_or(terms.deadline);
            terms.is_late = false;
        }
        terms
    }

    /// Returns the evicted days that must be read to decide whether these obligations are late. A
    /// query sums them first, so that it does not read the disk while the ledger is locked.
    #[must_use]
    pub fn unsummed_late_days(
        &self,
        obligations: impl Iterator<Item = (AccountId, ComplianceYear)>,
        today: Date,
    ) -> Vec<EvictedDay> {
        let dates: BTreeSet<_> = obligations
            .filter(|(_, year)| self.surrender_terms_on(*year, today).is_late)
            .flat_map(|of| self.days_deciding_punctuality(of, today))
            .filter(|date| self.all_days().get(date).is_some_and(Day::sums_need_disk_read))
            .collect();
        dates.into_iter().filter_map(|date| self.evicted_day(date)).collect()
    }

    /// Returns the trading days whose purchases can decide whether the firm is late on `today`.
    fn days_deciding_punctuality(&self, of: FirmYear, today: Date) -> Vec<Date> {
        let dates = due_dates(&self.dues(of, today), &self.applications(of, None, today));
        let deliveries = self.deliveries_across(&self.delays_on(today), &dates);
        deliveries.into_iter().map(|(traded_on, _)| traded_on).collect()
    }

    fn missed_tonnes_with(&self, of: FirmYear, reduced: Option<&Surrender>, today: Date) -> i64 {
        let (mut gaps, delays) = (self.gaps(of, reduced, today), self.delays_on(today));
        gaps.retain(|(date, _)| *date < today && !self.awaits_delivery(&delays, *date, today));
        gaps.iter().map(|(_, tonnes)| *tonnes).max().unwrap_or(0)
    }

    /// Returns the past and future due dates that the applications through `today` do not meet,
    /// each with the missing tonnes.
    fn gaps(&self, of: FirmYear, reduced: Option<&Surrender>, today: Date) -> Vec<(Date, i64)> {
        let (dues, applications) = (self.dues(of, today), self.applications(of, reduced, today));
        let Some(first_due) = dues.iter().map(|(due, _)| *due).min() else { return Vec::new() };
        let mut dates = due_dates(&dues, &applications);
        let deliveries = self.deliveries_across(&self.delays_on(today), &dates);
        let purchases = deliveries.into_iter().filter_map(|it| self.late_purchase(of.0, it, today));
        let late: Vec<_> = purchases.chain(self.late_allocation(of, first_due, today)).collect();
        dates.extend(late.iter().map(|it| it.due_on));
        let gap = |date: Date| {
            let due = dues.iter().filter(|(due, _)| *due <= date).map(|(_, tonnes)| *tonnes).max();
            let mut applied = applied_by(&applications, date);
            if date == first_due {
                applied = applied.min(most_at_one_time(&applications, date));
            }
            let excused = late.iter().filter(|it| (it.excused_from..it.due_on).contains(&date));
            let counted = excused.fold(applied, |sum, it| sum.saturating_add(it.tonnes));
            (date, due.unwrap_or(0).saturating_sub(counted))
        };
        dates.into_iter().map(gap).filter(|(_, missing)| *missing > 0).collect()
    }

    /// Returns how much the firm must have surrendered by which date, with one pair for each entry
    /// of its verified emissions in the year. Each quantity is capped by any later downward
    /// correction.
    fn dues(&self, (account, year): FirmYear, today: Date) -> Vec<(Date, i64)> {
        let (deadline, end) =
            (self.surrender_terms_on(year, today).deadline, beijing_day_end(today));
        let entries =
            self.compliance.books.emissions.of_year(account, Some(year)).into_iter().rev();
        let mut lowest = i64::MAX;
        let dues = entries.filter(|it| it.recorded_at < end).map(|entry| {
            lowest = lowest.min(entry.verified.0);
            let recorded_on = self.date_of(entry.recorded_at);
            let has_grace =
                entry.corrects.is_some() || !self.gave_first_entries_no_grace(recorded_on);
            let due = if has_grace { self.end_of_grace(recorded_on) } else { deadline };
            (due.max(deadline), lowest)
        });
        dues.collect()
    }

    /// Returns the firm's applications as they stood at the end of `today`.
    fn applications(
        &self,
        (account, year): FirmYear,
        reduced: Option<&Surrender>,
        today: Date,
    ) -> Vec<Application> {
        let end = beijing_day_end(today);
        // Ignore a request that another holder surrender for the firm, if the firm withdrew it or
        // that holder declined it. No allowances were ever set aside for such a request.
        let counts = |it: &&Surrender| {
            (it.account, it.year) == (account, year)
                && it.applied_at < end
                && it.state != SurrenderState::Asked
                && (it.state != SurrenderState::Declined
                    || it.helper().is_none()
                    || self.compliance.refused_help.contains_key(&it.number))
        };
        let own = self.compliance.books.surrenders.of_year(account, Some(year));
        let application = |it: &Surrender| {
            let declined_at =
                it.decided_at.filter(|at| it.state == SurrenderState::Declined && *at < end);
            // The province surrendered allowances that it had withheld. The firm had no control
            // over the timing, so the surrender always counts as on time.
            let is_withheld = it.is_entrusted() && self.excuses_delays();
            Application {
                quantity: reduced
                    .filter(|of| of.number == it.number)
                    .map_or_else(|| self.quantity_before(it, end), |of| of.quantity)
                    .0,
                applied_at: if is_withheld { LedgerTime(0) } else { it.applied_at },
                declined: declined_at.map(|at| (at, self.end_of_grace(self.date_of(at)))),
            }
        };
        own.iter().filter(counts).map(application).collect()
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
        for mut surrender in late.collect::<Vec<_>>() {
            surrender.applied_at = surrender.applied_at.min(now);
            surrender.decided_at = surrender.decided_at.min(Some(now));
            self.put(record::Surrender(surrender.number), surrender);
        }
    }
}

/// Returns the dates on which emissions fall due, or a declined application stops counting.
fn due_dates(dues: &[(Date, i64)], applications: &[Application]) -> Vec<Date> {
    let ends_of_grace = applications.iter().filter_map(|it| Some(it.declined?.1));
    dues.iter().map(|(due, _)| *due).chain(ends_of_grace).collect()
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
