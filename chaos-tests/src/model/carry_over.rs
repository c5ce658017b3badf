//! Carry-over by application: limits, applications, and their processing.

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, AccountKind, CarryOver, CarryOverApplication, CarryOverCommand, CarryOverFigures,
    CarryOverLimit, CarryOverState, ComplianceYear, Date, DayState, EntryFilter, InstrumentCode,
    Ledger, MarketReceipt, ParameterName as Name, Quantity, Reason, Scope, TradeNumber,
};

use super::calendar::{beijing_day, date_of, day_number};
use super::compare::{Difference, same};
use super::compliance::{QUANTITY, sum, vintage};
use super::parameters::of_year;
use super::positions::{Position, fits};
use super::{Model, Outcome, Planted, Refused, check_text, refuse, written};

const TO: &str = "to_instrument";
const CUT_OFF: &str = "cut_off_date";

#[derive(Clone, Debug, Default)]
pub(super) struct CarryOverBook {
    /// All that were ever fixed: the last of an account and vintage counts.
    pub(super) limits: Vec<CarryOverLimit>,
    /// The number of each is its place, from 1.
    pub(super) applications: Vec<CarryOverApplication>,
    /// What counts as held at the end of each day that had a command, by the day's number.
    held: BTreeMap<i64, Vec<(AccountId, InstrumentCode, i128)>>,
    /// The number of the day on which each settled trade was delivered. Today's deliveries are
    /// added when the day ends.
    delivered_on: BTreeMap<(Date, TradeNumber), i64>,
}

impl CarryOverBook {
    /// Forgets the ends of this day and of later days.
    pub(super) fn forget_from(&mut self, today: i64) {
        self.held.retain(|day, _| *day < today);
        self.delivered_on.retain(|_, day| *day < today);
    }
}

/// The scope of the parameters of a carry-over into an instrument.
pub(super) fn into(to: InstrumentCode) -> Scope {
    of_year(vintage(to).unwrap_or_default())
}

fn check_count(count: usize, field: &str) -> Result<(), Refused> {
    match count {
        0 => refuse(Reason::FieldMissing, field),
        1..=500 => Ok(()),
        _ => refuse(Reason::TooLong, field),
    }
}

impl Model {
    pub(super) fn decide_carry_over(&mut self, command: &CarryOverCommand) -> Outcome {
        match command {
            CarryOverCommand::FixLimits { to, cut_off, firms, document } => {
                self.fix_limits(*to, *cut_off, firms, document)
            }
            CarryOverCommand::Apply { account, from, to, quantity } => {
                self.apply_to_carry(*account, *from, *to, *quantity)
            }
            CarryOverCommand::Decline { account, application, reason } => {
                self.decline_to_carry(*account, *application, reason)
            }
            CarryOverCommand::Process { applications, document } => {
                self.process(applications, document)
            }
        }
    }

    /// Pledged, frozen and locked tonnes too, not those applied for.
    pub(super) fn note_holdings_of_today(&mut self) {
        let mut held = self.positions.all_but(Position::PendingOut);
        held.extend(self.locks.iter().map(|it| (it.account, it.instrument, it.quantity.0.into())));
        let today = beijing_day(self.now);
        self.carrying.held.insert(today, held);
        for day in self.days.values() {
            for deal in day.deals.iter().filter(|deal| deal.was_delivered()) {
                self.carrying.delivered_on.entry((day.date, deal.trade.number)).or_insert(today);
            }
        }
    }

    /// Of all vintages before one, at the end of a day that is over: what a node would let pass.
    /// A trade that was made by the cut-off and delivered later counts as delivered.
    pub(super) fn held_at(&self, account: AccountId, before: u32, cut_off: Date) -> i128 {
        let then = self.carrying.held.range(..=day_number(cut_off)).next_back();
        let mut held = then.map(|(_, held)| held.clone()).unwrap_or_default();
        for (date, day) in self.days.range(..=cut_off) {
            for trade in day.deals.iter().filter(|it| it.was_delivered()).map(|it| &it.trade) {
                let delivered = self.carrying.delivered_on.get(&(*date, trade.number));
                if delivered.is_none_or(|on| *on > day_number(cut_off)) {
                    let (code, tonnes) = (trade.instrument, i128::from(trade.quantity.0));
                    held.extend([(trade.buyer, code, tonnes), (trade.seller, code, -tonnes)]);
                }
            }
        }
        let own = held.iter().filter(|(by, ..)| *by == account);
        let earlier = own.filter(|(_, of, _)| vintage(*of).is_some_and(|year| year < before));
        earlier.map(|(.., tonnes)| tonnes).sum::<i128>().max(0)
    }

    pub(super) fn carried(&self, account: AccountId, to: InstrumentCode) -> i128 {
        let own =
            self.compliance.carry_overs.iter().filter(|it| (it.account, it.to) == (account, to));
        sum(own.map(|entry| &entry.quantity))
    }

    fn carried_or_applied_for(&self, account: AccountId, to: InstrumentCode) -> i128 {
        let wanted = (account, to, CarryOverState::Pending);
        let waiting =
            self.carrying.applications.iter().filter(|it| (it.account, it.to, it.state) == wanted);
        self.carried(account, to) + sum(waiting.map(|entry| &entry.quantity))
    }

    fn fixed_limit(&self, account: AccountId, to: InstrumentCode) -> Option<&CarryOverLimit> {
        self.carrying.limits.iter().rfind(|it| (it.figures.account, it.to) == (account, to))
    }

    /// None until a limit is fixed.
    pub(super) fn left_of_limit(&self, account: AccountId, to: InstrumentCode) -> Option<i128> {
        Some(
            i128::from(self.fixed_limit(account, to)?.limit.0)
                - self.carried_or_applied_for(account, to),
        )
    }

    fn missed_years(&self, account: AccountId, to: InstrumentCode) -> Vec<ComplianceYear> {
        let (first, last) =
            written::vintages(&self.parameter_today(Name::CarryOverYears, into(to)));
        let years = (first..=last).filter_map(ComplianceYear::from_year);
        years.filter(|year| self.was_ever_behind(account, *year)).collect()
    }

    pub(super) fn check_not_excluded(
        &self,
        account: AccountId,
        to: InstrumentCode,
        field: &str,
    ) -> Result<(), Refused> {
        if self.kind_of(account) != Some(AccountKind::Emitter) {
            return refuse(Reason::AccountKind, field);
        }
        if !self.missed_years(account, to).is_empty() && !self.plants(Planted::LateFirmCarriesOver)
        {
            return refuse(Reason::DeadlineMissed, field);
        }
        Ok(())
    }

    fn fix_limits(
        &mut self,
        to: InstrumentCode,
        cut_off: Date,
        firms: &[CarryOverFigures],
        document: &str,
    ) -> Outcome {
        self.check_instrument(to, TO)?;
        if vintage(to).is_none() {
            return refuse(Reason::VintageNotAllowed, TO);
        }
        check_count(firms.len(), "firms")?;
        check_text(document, 200, "document")?;
        let sold_from = self.date_today(Name::CarryOverSalesFrom, into(to));
        if cut_off != self.date_today(Name::CarryOverCutOff, into(to)) || cut_off < sold_from {
            return refuse(Reason::OutOfRange, CUT_OFF);
        }
        if day_number(cut_off) >= beijing_day(self.now) {
            return refuse(Reason::FutureDay, CUT_OFF);
        }
        let unresolved = self.days.range(..=cut_off).any(|(_, day)| day.state != DayState::Final);
        if unresolved || self.trades_may_come(sold_from, cut_off) {
            return refuse(Reason::PreviousDayUnresolved, CUT_OFF);
        }
        let mut limits = Vec::new();
        for (i, figures) in firms.iter().enumerate() {
            let limit = match firms[..i].iter().any(|other| other.account == figures.account) {
                true => refuse(Reason::Malformed, "account_id"),
                false => self.limit_by(figures, to, (sold_from, cut_off)),
            };
            let limit = limit.map_err(|(reason, field)| (reason, format!("firms[{i}].{field}")))?;
            let document = document.to_owned();
            limits.push(CarryOverLimit {
                figures: *figures,
                to,
                sold_from,
                cut_off,
                limit,
                document,
            });
        }
        self.carrying.limits.extend(limits.clone());
        Ok(MarketReceipt::Limits { limits }.into())
    }

    /// What was held is not for the ledger to check, but for the node.
    fn limit_by(
        &self,
        figures: &CarryOverFigures,
        to: InstrumentCode,
        (sold_from, cut_off): (Date, Date),
    ) -> Result<Quantity, Refused> {
        self.check_open(figures.account, "account_id")?;
        self.check_not_excluded(figures.account, to, "account_id")?;
        if figures.held.0 < 0 {
            return refuse(Reason::OutOfRange, "held_tco2e");
        }
        let sold = i128::from(figures.net_sold.0);
        if figures.is_taken_over {
            if self.days.keys().any(|day| *day <= sold_from) {
                return refuse(Reason::FiguresDiffer, "taken_over");
            }
        } else if sold
            != self.net_sold(figures.account, vintage(to).unwrap_or_default(), sold_from, cut_off)
        {
            return refuse(Reason::FiguresDiffer, "net_sold_tco2e");
        }
        let base = self.carry_over_base(figures.account, figures.sector, to);
        let sold = sold - self.held_by_repo(figures.account, to, (sold_from, cut_off));
        let most = base + self.share_today(Name::CarryOverShare, into(to), sold.max(0));
        let held = if self.plants(Planted::LimitBeyondHolding) { i64::MAX } else { figures.held.0 };
        Ok(Quantity(fits(most.min(held.into()))))
    }

    fn apply_to_carry(
        &mut self,
        account: AccountId,
        from: InstrumentCode,
        to: InstrumentCode,
        quantity: Quantity,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        self.refuse_frozen(account, "account_id")?;
        self.check_recall_allows_carry_over(account, Some((from, quantity)), "account_id")?;
        self.check_instrument(from, "from_instrument")?;
        self.check_instrument(to, TO)?;
        let Some(old) = vintage(from) else {
            return refuse(Reason::VintageNotAllowed, "from_instrument");
        };
        if vintage(to).is_none_or(|new| new <= old) {
            return refuse(Reason::VintageNotAllowed, TO);
        }
        let tonnes = self.check_registered(account, from, quantity)?;
        self.check_may_apply(account, to, tonnes)?;
        self.shift(account, from, tonnes, (Position::Registered, Position::PendingOut));
        let number = self.carrying.applications.len() as u64 + 1;
        let application = CarryOverApplication {
            number,
            account,
            from,
            to,
            quantity,
            state: CarryOverState::Pending,
            applied_at: self.now,
            decided_at: None,
            reason: String::new(),
        };
        self.carrying.applications.push(application.clone());
        Ok(MarketReceipt::Application { application }.into())
    }

    fn check_may_apply(
        &self,
        account: AccountId,
        to: InstrumentCode,
        tonnes: i128,
    ) -> Result<(), Refused> {
        self.check_not_excluded(account, to, "account_id")?;
        let Some(limit) = self.fixed_limit(account, to) else {
            return refuse(Reason::CarryOverLimit, TO);
        };
        let of_all = self.date_today(Name::CarryOverDeadline, into(to));
        if beijing_day(self.now)
            > day_number(limit.figures.apply_until.map_or(of_all, |own| own.max(of_all)))
        {
            return refuse(Reason::DeadlineMissed, TO);
        }
        if self.left_of_limit(account, to) < Some(tonnes) {
            return refuse(Reason::CarryOverLimit, QUANTITY);
        }
        Ok(())
    }

    fn waiting_application(
        &self,
        number: u64,
        of: Option<AccountId>,
        field: &str,
    ) -> Result<CarryOverApplication, Refused> {
        let mut all = self.carrying.applications.iter();
        match all.find(|it| it.number == number && of.is_none_or(|of| of == it.account)) {
            None => refuse(Reason::UnknownApplication, field),
            Some(found) if found.state == CarryOverState::Pending => Ok(found.clone()),
            Some(_) => refuse(Reason::ApplicationClosed, field),
        }
    }

    fn close_application(
        &mut self,
        number: u64,
        state: CarryOverState,
        reason: &str,
    ) -> CarryOverApplication {
        let application = &mut self.carrying.applications[number as usize - 1];
        application.state = state;
        application.decided_at = Some(self.now);
        application.reason = reason.to_owned();
        application.clone()
    }

    fn decline_to_carry(&mut self, account: AccountId, number: u64, reason: &str) -> Outcome {
        let waits = self.waiting_application(number, Some(account), "application_id")?;
        check_text(reason, 200, "reason")?;
        self.shift(
            account,
            waits.from,
            waits.quantity.0.into(),
            (Position::PendingOut, Position::Registered),
        );
        let application = self.close_application(number, CarryOverState::Declined, reason);
        Ok(MarketReceipt::Application { application }.into())
    }

    /// One after the other; one refusal undoes all.
    fn process(&mut self, numbers: &[u64], document: &str) -> Outcome {
        check_text(document, 200, "document")?;
        check_count(numbers.len(), "application_ids")?;
        let mut after = self.clone();
        let mut applications = Vec::new();
        for (i, number) in numbers.iter().enumerate() {
            let field = format!("application_ids[{i}]");
            let CarryOverApplication { account, to, quantity, .. } =
                after.waiting_application(*number, None, &field)?;
            after.refuse_frozen(account, &field)?;
            after.check_recall_allows_carry_over(account, None, &field)?;
            after.check_not_excluded(account, to, &field)?;
            let limit = after.fixed_limit(account, to).expect("nobody applies without a limit");
            if after.carried(account, to) + i128::from(quantity.0) > limit.limit.0.into() {
                return refuse(Reason::CarryOverLimit, field);
            }
            applications.push(after.carry(*number, document));
        }
        *self = after;
        Ok(MarketReceipt::Processed { applications }.into())
    }

    fn carry(&mut self, number: u64, document: &str) -> CarryOverApplication {
        let done = self.close_application(number, CarryOverState::Done, "");
        let CarryOverApplication { account, from, to, quantity, .. } = done;
        self.post(account, from, Position::PendingOut, -i128::from(quantity.0));
        self.post(account, to, Position::Registered, quantity.0.into());
        self.issues.push((to, quantity.0.into()));
        let today = date_of(beijing_day(self.now)).expect("a day of the calendar");
        let (sold_from, sold_to, net_sold) = match self.fixed_limit(account, to) {
            Some(limit) => (limit.sold_from, limit.cut_off, limit.figures.net_sold),
            None => (today, today, Quantity(0)),
        };
        self.compliance.carry_overs.push(CarryOver {
            number: self.compliance.carry_overs.len() as u64 + 1,
            account,
            from,
            to,
            quantity,
            sold_from,
            sold_to,
            net_sold,
            document: document.to_owned(),
            decided_at: self.now,
        });
        done
    }
}

/// The applications, and how each open firm with a limit stands.
pub(super) fn compare_carry_overs(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let expected = &model.carrying.applications;
    let found = ledger.applications_after(EntryFilter::default(), 0, usize::MAX);
    same(|| "applications to carry over".to_owned(), expected, &found)?;
    for limit in model.carrying.limits.iter().filter(|it| !model.is_closed(it.figures.account)) {
        let (account, to) = (limit.figures.account, limit.to);
        let [from, cut_off] = [Name::CarryOverSalesFrom, Name::CarryOverCutOff]
            .map(|name| model.date_today(name, into(to)));
        // No document says which trades of a day that is not final count so far.
        if model.days.range(..=cut_off).any(|(_, day)| day.state != DayState::Final) {
            continue;
        }
        let expected = (
            model.fixed_limit(account, to).cloned(),
            Quantity(fits(model.carried_or_applied_for(account, to))),
            Quantity(fits(model.net_sold(account, vintage(to).unwrap_or_default(), from, cut_off))),
            model.missed_years(account, to),
        );
        let found = ledger.carry_over_standing(account, to).ok();
        let found = found.map(|it| (it.fixed, it.used, it.net_sold, it.missed_years));
        same(|| format!("carry-over of {} into {to}", account.0), &Some(expected), &found)?;
    }
    Ok(())
}
