//! Decides whether a firm surrendered on time, allowing for delays outside its control.
//!
//! From version 12 of the rules, an increase in emissions and a declined application each give the
//! firm a grace period. From version 13, so does a late delivery, and from version 16 a late
//! allocation.

use registry_proto::registry::{Surrender, SurrenderState};

use super::{Compliance, InForce};
use crate::cluster::DELAYS_ARE_EXCUSED;
use crate::journal::code::{BEIJING_MS, DAY_MS, beijing_days};

/// A surrender application, with the period in which it counts towards the obligation: from the
/// time it was made until it was declined.
struct Span {
    tonnes: i128,
    applied_ms: i64,
    declined_ms: Option<i64>,
}

impl Compliance {
    /// Returns whether the firm missed a due date: by that date, it had applied to surrender less
    /// than it owed.
    pub(crate) fn was_late(&self, account: u64, year: u64, in_force: InForce<'_>) -> bool {
        self.unmet_days(account, year, in_force).into_iter().any(|day| {
            day < in_force.today && !in_force.awaits_delivery(day) && !in_force.awaits_opening(day)
        })
    }

    /// Returns the firm's next due day, if the year's deadline has passed and the firm is not late.
    pub(crate) fn extended_deadline(
        &self,
        account: u64,
        year: u64,
        in_force: InForce<'_>,
    ) -> Option<i64> {
        let first = self.unmet_days(account, year, in_force).into_iter().min();
        first.filter(|_| !self.was_late(account, year, in_force))
    }

    /// Returns the past and future due days that the firm's applications do not meet. Until the
    /// year's deadline has passed, there is no such day.
    fn unmet_days(&self, account: u64, year: u64, in_force: InForce<'_>) -> Vec<i64> {
        let InForce { parameters, lists, today, .. } = in_force;
        let deadline = parameters.surrender_deadline(year, today).filter(|last| *last < today);
        let Some((owed, deadline)) = self.owed.get(&(year, account)).zip(deadline) else {
            return Vec::new();
        };
        // Each correction of the emissions can have its own due day. Go through the records from
        // newest to oldest, and collect each due day with the tonnes due by then. A later downward
        // correction reduces those tonnes.
        let (mut demands, mut next, mut least) = (Vec::new(), owed.emissions, i128::MAX);
        while let Some(entry) = lists.emissions(next) {
            let day = beijing_days(entry.recorded_at_ms);
            next = entry.corrects_emissions_id;
            least = least.min(entry.verified_tco2e.into());
            let has_grace = next > 0 || parameters.is_strict(day);
            let due = if has_grace { deadline.max(parameters.end_of_grace(day)) } else { deadline };
            demands.push((due, least));
        }
        let own = self
            .surrenders
            .with_numbers()
            .filter(|(_, it)| (it.account, it.year) == (account, year));
        let mut spans = Vec::new();
        for (number, _) in own {
            let is_excused = self.refused_help.contains(&number);
            let Some(mut span) = lists.surrender(number).and_then(|row| Span::of(row, is_excused))
            else {
                continue;
            };
            if in_force.rules_version >= DELAYS_ARE_EXCUSED
                && self.entrusted_from.contains_key(&number)
            {
                span.applied_ms = i64::MIN;
            }
            spans.push(span);
        }
        let declines = || spans.iter().filter_map(|span| span.declined_ms);
        let grace_ends = |declined_ms| parameters.end_of_grace(beijing_days(declined_ms));

        let days = demands.iter().map(|(due, _)| *due).chain(declines().map(grace_ends));
        let mut days: Vec<_> = days.collect();
        let mut late = self.late_purchases(account, &days, in_force);
        let first_due = demands.iter().map(|(due, _)| *due).min().unwrap_or(deadline);
        late.extend(self.late_allocations((account, year), first_due, in_force));
        days.extend(late.iter().map(|it| it.excused_days.end));
        days.retain(|&day| {
            let last_ms = end_of_day_ms(day);
            let counts = |span: &&Span| {
                span.applied_ms <= last_ms && span.declined_ms.is_none_or(|at| day < grace_ends(at))
            };
            let mut applied = spans.iter().filter(counts).map(|span| span.tonnes).sum::<i128>();
            // Up to the first due day, count only the largest quantity that was applied for at any
            // one time. Otherwise a declined application and its replacement would both count.
            if demands.iter().all(|(due, _)| day <= *due) {
                let before_declines =
                    declines().filter(|at| *at <= last_ms).map(|at| tonnes_applied(&spans, at, at));
                let at_end = tonnes_applied(&spans, last_ms, last_ms + 1);
                applied = applied.min(before_declines.fold(at_end, i128::max));
            }
            let excused = late.iter().filter(|it| it.excused_days.contains(&day));
            applied += excused.map(|it| it.tonnes).sum::<i128>();
            demands.iter().any(|(due, tonnes)| *due <= day && *tonnes > applied)
        });
        days
    }
}

impl Span {
    /// Returns the period in which a surrender counts towards the obligation, or `None` if it never
    /// counts.
    ///
    /// If another holder provides the allowances, the surrender counts only after that holder
    /// agrees. If such a surrender is declined, it never counts, unless `is_excused` is set.
    fn of(row: &Surrender, is_excused: bool) -> Option<Self> {
        let is_declined = row.state() == SurrenderState::Declined;
        let is_void = row.state() == SurrenderState::Asked
            || (is_declined && row.helper_account_id > 0 && !is_excused);
        (!is_void).then_some(Self {
            tonnes: row.quantity_tco2e.into(),
            applied_ms: row.applied_at_ms,
            declined_ms: is_declined.then_some(row.decided_at_ms),
        })
    }
}

/// Returns the total tonnes of the applications that were made at or before `made_by_ms`, excluding
/// those declined before `valid_ms`.
fn tonnes_applied(spans: &[Span], made_by_ms: i64, valid_ms: i64) -> i128 {
    let counts = |span: &&Span| {
        span.applied_ms <= made_by_ms && span.declined_ms.is_none_or(|at| at >= valid_ms)
    };
    spans.iter().filter(counts).map(|span| span.tonnes).sum()
}

fn end_of_day_ms(day: i64) -> i64 {
    (day + 1) * DAY_MS - BEIJING_MS - 1
}
