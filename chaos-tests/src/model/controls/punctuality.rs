//! Whether a firm was late, decided by walking through the days after the deadline.

use std::ops::Range;

use registry_ledger::{
    AccountId, AllocationKind, ComplianceYear, Date, DayState, Giver, LedgerTime, ParameterName,
    Scope, Surrender, SurrenderState, TradeStatus,
};

use crate::model::calendar::{BEIJING_MS, DAY_MS, beijing_day, date_of, day_number};
use crate::model::files::vintage_of;
use crate::model::help::helper_of;
use crate::model::{Model, Planted, written};

impl Model {
    pub(in crate::model) fn was_ever_behind(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> bool {
        self.days_behind(account, year).into_iter().any(|day| {
            day < beijing_day(self.now)
                && !self.is_delivery_awaited(day)
                && !self.is_opening_awaited(day)
        })
    }

    /// Returns the day by which a firm with a shortfall must apply, including its grace period.
    pub(in crate::model) fn own_deadline(&self, account: AccountId, year: ComplianceYear) -> Date {
        let deadline = self.surrender_deadline(year);
        if beijing_day(self.now) <= day_number(deadline) || self.was_ever_behind(account, year) {
            return deadline;
        }
        self.days_behind(account, year).into_iter().min().and_then(date_of).unwrap_or(deadline)
    }

    /// Returns the past and future due days for which the firm has applied for too little.
    fn days_behind(&self, account: AccountId, year: ComplianceYear) -> Vec<i64> {
        let deadline = day_number(self.surrender_deadline(year));
        let emissions: Vec<_> =
            self.emissions().iter().filter(|it| (it.account, it.year) == (account, year)).collect();
        let due_days: Vec<i64> = emissions
            .iter()
            .map(|entry| match self.plants(Planted::CorrectionWithoutGrace) {
                true => deadline,
                false => self.last_day_of_grace(beijing_day(entry.recorded_at)).max(deadline),
            })
            .collect();
        let own = self.applications(account, year);
        let own: Vec<_> = own.iter().collect();
        let ends_of_grace = own.iter().filter_map(|it| declined_at(it));
        let ends_of_grace = ends_of_grace.map(|at| self.last_day_of_grace(beijing_day(at)));

        // Nothing becomes due on any other day.
        let mut days: Vec<_> = due_days.iter().copied().chain(ends_of_grace).collect();
        let mut late = self.purchases_delivered_late(account, &days);
        late.extend(due_days.iter().min().and_then(|due| self.allocated_late(account, year, *due)));
        days.extend(late.iter().map(|(period, _)| period.end));
        days.retain(|&day| {
            let mut applied = self.applied_through(&own, day);
            if due_days.iter().min() == Some(&day) {
                applied = applied.min(most_at_once(&own, day));
            }
            let excused = late.iter().filter(|(period, _)| period.contains(&day));
            applied += excused.map(|(_, tonnes)| tonnes).sum::<i128>();
            // An entry binds only as far as every later entry confirms it.
            (0..emissions.len()).any(|i| {
                due_days[i] <= day
                    && emissions[i..].iter().all(|it| i128::from(it.verified.0) > applied)
            })
        });
        days
    }

    /// Returns the days on which a firm's allocation after `due` counts as applied for, and its tonnes.
    fn allocated_late(
        &self,
        firm: AccountId,
        year: ComplianceYear,
        due: i64,
    ) -> Option<(Range<i64>, i128)> {
        let late = self.compliance.allocations.iter().filter(|it| {
            (it.account, it.instrument) == (firm, vintage_of(year))
                && it.kind != AllocationKind::Recall
                && beijing_day(it.decided_at) > due
        });
        let tonnes: i128 = late.clone().map(|it| i128::from(it.quantity.0)).sum();
        let last =
            late.filter(|it| it.quantity.0 > 0).map(|it| beijing_day(it.decided_at)).max()?;
        (tonnes > 0).then(|| (due..self.last_day_of_grace(last), tonnes))
    }

    /// The surrenders that count for a firm's punctuality, each with the time from which it counts.
    fn applications(&self, account: AccountId, year: ComplianceYear) -> Vec<Surrender> {
        let own = self.surrenders().iter().filter(|it| (it.account, it.year) == (account, year));
        let counts = |it: &&Surrender| {
            let is_given = ![SurrenderState::Asked, SurrenderState::Declined].contains(&it.state);
            let is_refused_help = self.controls.refused_help.contains(&it.number)
                && !self.plants(Planted::RefusedHelpMakesLate);
            is_given || is_refused_help || helper_of(it).is_none()
        };
        let mut own: Vec<_> = own.filter(counts).cloned().collect();
        if !self.plants(Planted::EntrustedSurrenderIsLate) {
            for entry in
                own.iter_mut().filter(|it| matches!(it.giver, Some(Giver::Province { .. })))
            {
                entry.applied_at = LedgerTime(0);
            }
        }
        own
    }

    /// Today's number, if a settlement day that is delivered today counts as delivered late.
    pub(in crate::model) fn day_of_late_delivery(&self, date: Date) -> Option<i64> {
        let (traded, today) = (day_number(date), beijing_day(self.now));
        let is_late = traded < today && today <= self.last_day_of_grace(traded);
        is_late.then_some(today)
    }

    /// A held trade of this day has a new status. If it is settled, the day's delivery ends now.
    pub(in crate::model) fn note_end_of_hold(&mut self, date: Date, place: usize) {
        let deal = self.days[&date].deals[place].clone();
        if !deal.was_delivered() {
            return;
        }
        self.instruct_held_trade(date, &deal.trade);
        if let Some(today) = self.day_of_late_delivery(date) {
            self.day_mut(date).delivered_late_on = Some(today);
        }
    }

    /// The firm's net purchases that were undelivered on a due day: the days on which each purchase
    /// counts as applied for, and its tonnes.
    fn purchases_delivered_late(
        &self,
        firm: AccountId,
        due_days: &[i64],
    ) -> Vec<(Range<i64>, i128)> {
        let mut purchases = Vec::new();
        for day in self.days.values().filter(|_| !self.plants(Planted::LateDeliveryMakesLate)) {
            let Some(delivered) = day.delivered_late_on else { continue };
            let traded = day_number(day.date);
            if due_days.iter().any(|due| traded <= *due && *due < delivered) {
                let bought = -self.net_sold(firm, u32::MAX, day.date, day.date);
                purchases.push((traded..self.last_day_of_grace(delivered), bought));
            }
        }
        purchases.retain(|(_, bought)| *bought > 0);
        purchases
    }

    /// Whether a due day cannot be judged yet, because the last settlement day has trades that are
    /// undelivered or held.
    fn is_delivery_awaited(&self, due_day: i64) -> bool {
        let Some(last) = self.days.values().next_back() else { return false };
        let (state, traded) = (last.suspended_from.unwrap_or(last.state), day_number(last.date));
        let has_held = last.deals.iter().any(|it| matches!(it.status, TradeStatus::Held(_)));
        (has_held || ![DayState::Delivered, DayState::Final].contains(&state))
            && traded <= due_day
            && beijing_day(self.now) <= self.last_day_of_grace(traded)
    }

    /// Whether a due day cannot be judged yet, because the next trading day has not been opened.
    fn is_opening_awaited(&self, due_day: i64) -> bool {
        let Some(last) = self.days.keys().next_back() else { return false };
        let mut later = (day_number(*last) + 1..=due_day).filter_map(date_of);
        later
            .find(|date| self.is_trading_day(*date))
            .is_some_and(|next| beijing_day(self.now) <= self.last_day_of_grace(day_number(next)))
    }

    fn last_day_of_grace(&self, day: i64) -> i64 {
        day + written::count(&self.parameter(ParameterName::GraceDays, Scope::All, day))
    }

    /// What was applied for by the end of a day, without declines whose grace has ended.
    fn applied_through(&self, own: &[&Surrender], day: i64) -> i128 {
        let counts = own.iter().filter(|it| {
            beijing_day(it.applied_at) <= day
                && declined_at(it).is_none_or(|at| self.last_day_of_grace(beijing_day(at)) > day)
        });
        counts.map(|it| i128::from(it.quantity.0)).sum()
    }
}

/// The most that stood at the end of a day, or just before a decline until then.
fn most_at_once(own: &[&Surrender], day: i64) -> i128 {
    let midnight = LedgerTime((day + 1) * DAY_MS - BEIJING_MS);
    let standing = |applied_by: LedgerTime, until: LedgerTime| -> i128 {
        let valid = own.iter().filter(|it| {
            it.applied_at <= applied_by && declined_at(it).is_none_or(|at| at >= until)
        });
        valid.map(|it| i128::from(it.quantity.0)).sum()
    };
    let declines = own.iter().filter_map(|it| declined_at(it)).filter(|at| *at < midnight);
    let at_midnight = standing(LedgerTime(midnight.0 - 1), midnight);
    declines.map(|at| standing(at, at)).fold(at_midnight, i128::max)
}

fn declined_at(entry: &Surrender) -> Option<LedgerTime> {
    entry.decided_at.filter(|_| entry.state == SurrenderState::Declined)
}
