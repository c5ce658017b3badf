//! Read-only queries of the ledger.

use std::ops::Bound;

use crate::base::types::{AccountId, BankId, Date, InstrumentCode, TradeNumber};
use crate::ledger::Ledger;
use crate::receipt::{Clearing, DaySummary};
use crate::topics::query::views::{
    AccountView, BankView, DailyPrice, InstrumentView, Statement, StatusFilter, TradeRecord,
};
use crate::topics::settlement::price::PriceLine;

impl Ledger {
    /// Returns an account with its holdings and cash.
    #[must_use]
    pub fn account(&self, id: AccountId) -> Option<AccountView> {
        let (account, balances) = self.account_at(id).zip(self.balances_at(id))?;
        Some(AccountView {
            id,
            uscc: account.uscc_text(),
            name: account.name.to_string(),
            kind: account.kind,
            holdings: balances.holdings().collect(),
            cash: balances.all_cash().collect(),
        })
    }

    /// Returns up to `limit` accounts with numbers above `after`, in order. Pass 0 to start at the
    /// first account.
    #[must_use]
    pub fn accounts_after(&self, after: u32, limit: usize) -> Vec<AccountView> {
        self.account_ids_after(after).take(limit).filter_map(|id| self.account(id)).collect()
    }

    /// Returns the settlement banks in order of code.
    #[must_use]
    pub fn banks(&self) -> Vec<BankView> {
        self.all_banks()
            .iter()
            .map(|(id, bank)| BankView {
                id,
                name: bank.books.name.clone(),
                balance: bank.balance(),
                deposited: bank.books.deposited,
                interbank: bank.books.interbank,
                control_accounts: bank.own.control_accounts,
                proceeds: bank.proceeds,
                reported: bank.own.reported,
                expected_as_reported: bank
                    .own
                    .reported
                    .map(|it| self.bank_balance_on(id, it.as_of)),
                reported_by: self.reporter_of(id).cloned(),
            })
            .collect()
    }

    /// Returns the banks, each with its report for a date and its balance at the end of that date.
    #[must_use]
    pub fn banks_as_of(&self, date: Date) -> Vec<BankView> {
        let dated = |bank: BankView| {
            let latest = bank.reported.filter(|it| it.as_of == date);
            let (reported, reported_by) = match self.dated_report(bank.id, date) {
                Some((report, actor)) => (Some(*report), Some(actor.clone())),
                None => (latest, latest.and(bank.reported_by.clone())),
            };
            let expected_as_reported = Some(self.bank_balance_on(bank.id, date));
            BankView { reported, expected_as_reported, reported_by, ..bank }
        };
        self.banks().into_iter().map(dated).collect()
    }

    /// Returns a settlement bank's name.
    #[must_use]
    pub fn bank_name(&self, bank: BankId) -> Option<&str> {
        self.all_banks().get(bank).map(|bank| &*bank.books.name)
    }

    /// Returns the instruments in order of code.
    #[must_use]
    pub fn instruments(&self) -> Vec<InstrumentView> {
        self.all_instruments()
            .iter()
            .map(|(code, instrument)| InstrumentView {
                code: *code,
                issued: instrument.issued,
                held: instrument.held,
                retired: self.retired(*code),
                last_close: instrument.last_close,
                last_close_date: instrument.last_close_date,
                usable_until: self.usable_until(*code),
            })
            .collect()
    }

    /// Returns the summary of a settlement day.
    #[must_use]
    pub fn day(&self, date: Date) -> Option<DaySummary> {
        self.all_days().get(&date).map(|day| day.summary())
    }

    /// Returns the summary of the latest settlement day. All earlier days are finalized.
    #[must_use]
    pub fn last_day(&self) -> Option<DaySummary> {
        self.all_days().last_key_value().map(|(_, day)| day.summary())
    }

    /// Returns up to `limit` settlement days before `before`, latest first. With `None`, the list
    /// starts at the last day.
    #[must_use]
    pub fn days_before(&self, before: Option<Date>, limit: usize) -> Vec<DaySummary> {
        let end = before.map_or(Bound::Unbounded, Bound::Excluded);
        let days = self.all_days().range((Bound::Unbounded, end)).rev();
        days.take(limit).map(|(_, day)| day.summary()).collect()
    }

    /// Returns the day's clearing, if the day is cleared and not disputed.
    #[must_use]
    pub fn clearing(&self, date: Date) -> Option<Clearing> {
        self.all_days().get(&date)?.clearing.clone()
    }

    /// Returns up to `limit` of a day's trades after `after_sequence`, in order of acceptance, or
    /// `None` if the day does not exist.
    #[must_use]
    pub fn trades_after(
        &self,
        date: Date,
        status: Option<StatusFilter>,
        after_sequence: u64,
        limit: usize,
    ) -> Option<Vec<TradeRecord>> {
        let day = self.all_days().get(&date)?.whole();
        let first = u32::try_from(after_sequence.min(day.last_sequence())).ok()?;
        let Some(status) = status else {
            return Some((first..).map_while(|place| day.record_at(place)).take(limit).collect());
        };
        let places = day.trades.by_status.places(status, first);
        Some(places.filter_map(|place| day.record_at(place)).take(limit).collect())
    }

    /// Returns the trade with the exchange's trade number.
    #[must_use]
    pub fn trade(&self, date: Date, number: TradeNumber) -> Option<TradeRecord> {
        let day = self.all_days().get(&date)?.whole();
        day.record_at(day.place_of(number)?)
    }

    /// Returns an account's statement for one day, or `None` if the day or the account does not
    /// exist.
    #[must_use]
    pub fn statement(&self, date: Date, account: AccountId) -> Option<Statement> {
        let day = self.all_days().get(&date)?;
        self.account_at(account)?;
        Some(Statement::of(date, account, day.whole().trades_of(account)))
    }

    /// Returns an instrument's prices and volumes for one day.
    #[must_use]
    pub fn daily_price(&self, instrument: InstrumentCode, date: Date) -> Option<DailyPrice> {
        let line = self.all_days().get(&date)?.prices.get(&instrument)?;
        Some(daily_price(instrument, date, line))
    }

    /// Returns the prices and volumes of every instrument for one day, in order of instrument.
    #[must_use]
    pub fn price_board(&self, date: Date) -> Option<Vec<DailyPrice>> {
        let lines = self.all_days().get(&date)?.prices.iter();
        Some(lines.map(|(instrument, line)| daily_price(*instrument, date, line)).collect())
    }

    /// Returns the last day with a trade. If `instrument` is set, only its trades count.
    #[must_use]
    pub fn last_day_traded(&self, instrument: Option<InstrumentCode>) -> Option<Date> {
        let is_traded = PriceLine::is_traded;
        let mut days = self.all_days().iter().rev();
        let day = days.find(|(_, day)| match instrument {
            Some(instrument) => day.prices.get(&instrument).is_some_and(is_traded),
            None => day.prices.values().any(is_traded),
        });
        day.map(|(date, _)| *date)
    }

    /// Returns up to `limit` of an instrument's price lines from `from` to `to` inclusive, in order
    /// of date.
    #[must_use]
    pub fn daily_prices(
        &self,
        instrument: InstrumentCode,
        from: Option<Date>,
        to: Option<Date>,
        limit: usize,
    ) -> Vec<DailyPrice> {
        if from.zip(to).is_some_and(|(from, to)| from > to) {
            return Vec::new();
        }
        let from = from.map_or(Bound::Unbounded, Bound::Included);
        let to = to.map_or(Bound::Unbounded, Bound::Included);
        self.all_days()
            .range((from, to))
            .filter_map(|(date, day)| Some((date, day.prices.get(&instrument)?)))
            .map(|(date, line)| daily_price(instrument, *date, line))
            .take(limit)
            .collect()
    }
}

fn daily_price(instrument: InstrumentCode, date: Date, line: &PriceLine) -> DailyPrice {
    DailyPrice {
        instrument,
        date,
        previous_close: line.previous_close,
        open: line.range.map(|range| range.open),
        high: line.range.map(|range| range.high),
        low: line.range.map(|range| range.low),
        close: line.close(),
        listed_quantity: line.listed_quantity,
        listed_amount: line.listed_amount,
        block_quantity: line.block_quantity,
        block_amount: line.block_amount,
        auction: line.auction,
        settled: line.settled,
    }
}
