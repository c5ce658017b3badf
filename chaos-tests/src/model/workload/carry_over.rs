//! A carry-over by application, under dates that a market of a few weeks can keep.

use registry_ledger::{
    CarryOverCommand as Asking, CarryOverFigures, CarryOverState, Command, DayState,
    ParameterName as Name, Quantity, Sector,
};

use super::calls::by_firm;
use super::compliance::registered;
use super::parameters::row;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of, day_number};
use crate::model::carry_over::into;
use crate::model::compliance::vintage;
use crate::model::positions::fits;

impl Workload {
    pub(super) fn carry_over_call(&mut self, model: &Model) -> Option<Asked> {
        let asked = match self.rng.below(20) {
            0..9 => self.apply_to_carry(model),
            9 | 10 => self.decline_to_carry(model),
            11..16 => self.process(model),
            _ => None,
        };
        asked.or_else(|| self.fix_limits(model))
    }

    /// With the rows that make the last final day the cut-off, unless an earlier one is.
    fn fix_limits(&mut self, model: &Model) -> Option<Asked> {
        let later = model.instruments.keys().copied().filter(|code| vintage(*code) > Some(2019));
        let to = *self.rng.pick(&later.rev().take(2).collect::<Vec<_>>())?;
        let today = beijing_day(model.now);
        let mut cut_off = model.date_today(Name::CarryOverCutOff, into(to));
        let sold_from = model.date_today(Name::CarryOverSalesFrom, into(to));
        let mut rows = Vec::new();
        let first = *model.days.keys().next()?;
        let is_set = first <= cut_off && day_number(cut_off) < today;
        let sold_from = if self.rng.chance(if is_set { 15 } else { 90 }) {
            cut_off = model.days.values().rfind(|day| day.state == DayState::Final)?.date;
            let sold_from = date_of(day_number(first) - self.rng.between(0, 1))?;
            let deadline = date_of(today + *self.rng.pick(&[0, 3, 400, 400, 400])?)?;
            let mut dates = [
                (Name::CarryOverCutOff, cut_off),
                (Name::CarryOverSalesFrom, sold_from),
                (Name::CarryOverDeadline, deadline),
            ];
            // The cut-off may never lie before the first day of sales.
            if cut_off < model.date_today(Name::CarryOverSalesFrom, into(to)) {
                dates.swap(0, 1);
            }
            rows.extend(dates.map(|(name, date)| row(name, into(to), &date.to_string())));
            sold_from
        } else {
            sold_from
        };
        if self.rng.chance(3) {
            cut_off = date_of(day_number(cut_off) - 1)?;
        }
        let mut firms = Vec::new();
        for _ in 0..self.rng.between(1, 2) {
            // A lower limit for who has applied binds what is processed.
            let applied = model.carrying.applications.last().map(|it| it.account);
            let account =
                applied.filter(|_| self.rng.chance(30)).or_else(|| self.some_emitter(model))?;
            let account = self.or_stranger(model, account);
            firms.push(CarryOverFigures {
                account,
                sector: *self.rng.pick(&[
                    Sector::Power,
                    Sector::Power,
                    Sector::Steel,
                    Sector::Cement,
                    Sector::Aluminium,
                ])?,
                held: Quantity(fits(model.held_at(account, vintage(to)?, cut_off))),
                net_sold: Quantity(fits(model.net_sold(account, vintage(to)?, sold_from, cut_off))),
                // Nobody knows yet what will be held at the end of today.
                is_taken_over: day_number(cut_off) >= today,
                apply_until: date_of(today + self.rng.between(0, 40))
                    .filter(|_| self.rng.chance(15)),
            });
        }
        match self.rng.below(30) {
            0 | 1 => firms[0].net_sold.0 += 1,
            2..5 | 7..10 => {
                let (held, net_sold) = (Quantity(self.rng.between(0, 2_000)), Quantity(777));
                firms[0] = CarryOverFigures { held, net_sold, is_taken_over: true, ..firms[0] };
            }
            5 => firms[0].held = Quantity(-1),
            6 => firms.clear(),
            _ => {}
        }
        let order =
            Command::CarryOver(Asking::FixLimits { to, cut_off, firms, document: self.document() });
        let calls =
            rows.into_iter().chain([order]).map(|command| (self.officer(), command)).collect();
        self.in_a_row(calls)
    }

    /// Or what the firm needs for it.
    fn apply_to_carry(&mut self, model: &Model) -> Option<Asked> {
        let limit = self.rng.pick(&model.carrying.limits)?;
        let (account, to) = (self.or_stranger(model, limit.figures.account), limit.to);
        let earlier =
            model.instruments.keys().copied().filter(|code| vintage(*code).is_some() && *code < to);
        let from = *self.rng.pick(&earlier.collect::<Vec<_>>())?;
        let from = if self.rng.chance(4) { self.some_instrument(model)? } else { from };
        let all = registered(model, account, from);
        if all == 0 {
            let (quantity, document) = (Quantity(self.rng.between(1, 200_000)), self.document());
            return Some((
                self.officer(),
                Command::Issue { account, instrument: from, quantity, document },
            ));
        }
        let left = model.left_of_limit(account, to).map_or(all, fits);
        let quantity = self.up_to(all.min(left).max(1));
        Some(by_firm(account, Command::CarryOver(Asking::Apply { account, from, to, quantity })))
    }

    /// Numbers of those that wait, now and then also of the others.
    fn some_applications(&mut self, model: &Model) -> Vec<u64> {
        let all = model.carrying.applications.iter();
        all.filter(|it| self.rng.chance(if it.state == CarryOverState::Pending { 70 } else { 3 }))
            .map(|it| it.number)
            .collect()
    }

    fn decline_to_carry(&mut self, model: &Model) -> Option<Asked> {
        let number = *self.some_applications(model).first()?;
        let account =
            self.or_stranger(model, model.carrying.applications[number as usize - 1].account);
        let (application, reason) = (self.or_unknown(number), self.document());
        Some(by_firm(account, Command::CarryOver(Asking::Decline { account, application, reason })))
    }

    fn process(&mut self, model: &Model) -> Option<Asked> {
        let mut applications = self.some_applications(model);
        let last = applications.pop()?;
        applications.push(self.or_unknown(last));
        let order = Asking::Process { applications, document: self.document() };
        Some((self.officer(), Command::CarryOver(order)))
    }
}
