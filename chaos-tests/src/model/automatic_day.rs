//! The steps that the ledger takes by itself after the exchange has confirmed a day.

use registry_ledger::{
    AccountId, BankId, Date, DayState, Fen, LedgerTime, ParameterName as Name, Reason, Scope,
    TradeNumber, TradeStatus,
};

use super::calendar::{beijing_midnight_ms, date_of, day_number};
use super::positions::fits;
use super::{Model, Outcome, Planted, refuse, written};

pub(super) const TWO_HOURS_MS: i64 = 7_200_000;

enum Step {
    Deliver,
    Retry(Vec<TradeNumber>),
    Decide(Vec<TradeNumber>),
    Wait,
    Finish,
    Collect(Date, Vec<(AccountId, BankId)>),
    Open(Date),
}

impl Model {
    fn trading_day_after(&self, date: Date, days: i64) -> Option<Date> {
        let later = (day_number(date) + 1..=day_number(date) + days).filter_map(date_of);
        later.into_iter().find(|date| self.is_trading_day(*date))
    }

    pub(super) fn open_next_day(&mut self, date: Date) -> Outcome {
        if self.days.contains_key(&date) {
            return self.day_receipt(date);
        }
        self.check_opening(date, TWO_HOURS_MS)?;
        let last = self.days.keys().next_back().copied();
        let between = |last| self.trading_day_after(last, day_number(date) - day_number(last) - 1);
        if last.and_then(between).is_some() {
            return refuse(Reason::DayOrder, "date");
        }
        self.open_day(date, TWO_HOURS_MS)
    }

    pub(super) fn settle_day(&mut self, date: Date, sha256: [u8; 32]) -> Outcome {
        let day = self.live_day(date, "date")?;
        let state = day.state;
        if [DayState::Open, DayState::Disputed].contains(&state) {
            return refuse(Reason::DayState, "date");
        }
        if day.clear(false).sha256 != sha256 {
            return refuse(Reason::ManifestMismatch, "clearing_sha256");
        }
        if state == DayState::Closed {
            self.clear_day(date)?;
        }
        if [DayState::Closed, DayState::Cleared].contains(&state) {
            self.confirm_clearing(date, sha256)?;
        }
        if state != DayState::Final && self.automatic_day.is_none_or(|(of, _)| of != date) {
            self.automatic_day = Some((date, self.now));
        }
        self.advance_day();
        self.day_receipt(date)
    }

    pub(super) fn advance_day(&mut self) {
        for _ in 0..3 {
            let Some((date, _)) = self.automatic_day else { return };
            let Some((_, step)) = self.next_day_step().filter(|(due, _)| *due <= self.now) else {
                return;
            };
            let done = match step {
                Step::Deliver => {
                    self.deliver_trades(date, self.days[&date].cursor as u64 + 1, 8192)
                }
                Step::Retry(numbers) => {
                    self.note("automatic day: retried after a top-up");
                    self.retry_held(date, &numbers)
                }
                Step::Decide(numbers) => self.fail_held(date, &numbers),
                Step::Wait => return,
                Step::Finish => {
                    self.automatic_day = Some((date, self.now));
                    self.finish_day(date)
                }
                Step::Collect(through, payers) => {
                    self.note("automatic day: fees collected");
                    let mut charges = payers.into_iter();
                    let mut charge =
                        |(account, bank)| self.charge_trading_fees(account, bank, through);
                    charges
                        .try_for_each(|it| charge(it).map(drop))
                        .and_then(|()| self.day_receipt(date))
                }
                Step::Open(next) => self.open_day(next, TWO_HOURS_MS),
            };
            done.expect("a step that is due");
        }
    }

    pub(super) fn next_day_step_due(&self) -> Option<LedgerTime> {
        self.next_day_step().map(|(due, _)| due)
    }

    fn next_day_step(&self) -> Option<(LedgerTime, Step)> {
        let (date, finished_at) = self.automatic_day?;
        let day = &self.days[&date];
        match day.state {
            DayState::Confirmed => Some((self.now, Step::Deliver)),
            DayState::Delivered if day.held().is_empty() => Some((self.now, Step::Finish)),
            DayState::Delivered => self.step_for_held(date),
            DayState::Final => self.collection(date).map(|step| (self.now, step)).or_else(|| {
                let next = self.trading_day_after(date, 31)?;
                let due = LedgerTime(beijing_midnight_ms(next) + 8 * 3_600_000);
                let is_last = self.days.keys().all(|other| *other <= date);
                (is_last && finished_at < due).then_some((due, Step::Open(next)))
            }),
            _ => None,
        }
    }

    fn step_for_held(&self, date: Date) -> Option<(LedgerTime, Step)> {
        let (held, deadline) = (self.days[&date].held(), self.deadline(date));
        let trade = |number: &TradeNumber| self.days[&date].deal(*number).expect("a trade").trade;
        let ready = held.iter().filter(|it| self.check_deliverable(&trade(it)).is_ok());
        let ready: Vec<_> = ready.copied().collect();
        if !ready.is_empty() && !self.plants(Planted::TopUpIsNotNoticed) {
            return Some((self.now, Step::Retry(ready)));
        }
        let ends = |it: &&TradeNumber| {
            !matches!(self.clone().end_default(date, &trade(it)), TradeStatus::Held(_))
        };
        let overdue = held.iter().filter(|_| self.now > deadline).filter(ends);
        let overdue: Vec<_> = overdue.copied().collect();
        if !overdue.is_empty() {
            return Some((self.now, Step::Decide(overdue)));
        }
        let own = [Name::BuyerDeadline, Name::SellerDeadline].map(|it| self.time_ends_ms(it, date));
        let ends =
            own.into_iter().chain([deadline.0]).filter(|end| *end >= self.now.0.max(deadline.0));
        Some((LedgerTime(ends.min()? + 1), Step::Wait))
    }

    /// The fees that can be collected, unless a later day with a fee was finalized by officers.
    fn collection(&self, date: Date) -> Option<Step> {
        let has_fee = |day: Date| {
            written::hundredths(&self.parameter(Name::TradingFee, Scope::All, day_number(day))) > 0
        };
        let last =
            self.days.values().rfind(|day| day.state == DayState::Final && has_fee(day.date));
        let through = last.map(|day| day.date).filter(|last| *last <= date)?;
        let mut payers = Vec::new();
        for account in (1..=self.last_account().0).map(AccountId) {
            let owed = self.unpaid_fees(account, through);
            let adjustment = self.fee_adjustments.get(&account).copied().unwrap_or_default();
            let can_pay =
                |bank: &&BankId| self.check_available(account, **bank, Fen(fits(owed))).is_ok();
            if owed > 0 && owed != adjustment {
                payers.extend(self.banks.keys().find(can_pay).map(|bank| (account, *bank)));
            }
        }
        (!payers.is_empty()).then_some(Step::Collect(through, payers))
    }

    /// Whether the opening of the next day can finish this day.
    pub(super) fn can_finish(&self, date: Date) -> bool {
        let day = &self.days[&date];
        let is_over =
            |party| self.now > self.deadline(date) && self.now.0 > self.time_ends_ms(party, date);
        day.state == DayState::Delivered
            && (day.held().is_empty()
                || (is_over(Name::BuyerDeadline)
                    && is_over(Name::SellerDeadline)
                    && !self.is_on(Name::MustCover)))
    }

    pub(super) fn finish_day(&mut self, date: Date) -> Outcome {
        let held = self.days[&date].held();
        if !held.is_empty() {
            self.fail_held(date, &held)?;
        }
        self.issue_statements(date)?;
        self.make_final(date)
    }
}
