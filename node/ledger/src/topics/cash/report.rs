//! Banks' balance reports, and their comparison with the expected balance.

use super::{CashEvent, ReportedBalance, messages, record};
use crate::base::calendar::beijing_midnight;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{BankId, Date, Fen};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;

impl Ledger {
    /// Rejects a withdrawal at a bank whose latest report is below the books, if the parameter
    /// `short-bank-hold` is on. Otherwise the first firms to withdraw would take the others' money.
    pub(super) fn check_bank_not_short(&self, id: BankId) -> Result<(), Rejection> {
        let report = self.cash.banks.get(id).and_then(|bank| bank.own.reported);
        match report.filter(|report| report.balance < self.bank_balance_on(id, report.as_of)) {
            Some(report) if self.holds_short_banks() => {
                let message = messages::bank_short(id.0, report.as_of);
                Err(Rejection::new(Reason::BankShort, "bank_id", message))
            }
            _ => Ok(()),
        }
    }

    /// Returns a bank's report for a date, with the actor that submitted it.
    pub(crate) fn dated_report(
        &self,
        bank: BankId,
        date: Date,
    ) -> Option<&(ReportedBalance, String)> {
        self.cash.dated_reports.get(&(bank, date))
    }

    /// Stores a bank's latest report. A second report for the same date replaces the first.
    pub(crate) fn report_balance(
        &mut self,
        actor: &str,
        id: BankId,
        as_of: Date,
        balance: Fen,
    ) -> Result<Receipt, Rejection> {
        let bank = self.known_bank(id, "bank_id")?;
        let expected = self.bank_balance_on(id, as_of);
        if balance.0 < 0 {
            let message = messages::balance_negative(balance);
            return Err(Rejection::new(Reason::OutOfRange, "balance_yuan", message));
        }
        if beijing_midnight(as_of) > self.now() {
            let message = messages::report_in_future(as_of);
            return Err(Rejection::new(Reason::FutureDay, "as_of_date", message));
        }
        // After ledger time was set back, the last report can be for a day in the future. Such a
        // report must not block the reports until that day.
        let is_newer = |last: &ReportedBalance| last.as_of > as_of && last.as_of <= self.today();
        if let Some(last) = bank.own.reported.filter(is_newer) {
            let message = messages::report_older(id.0, last.as_of, as_of);
            return Err(Rejection::new(Reason::ReportOlder, "as_of_date", message));
        }

        let reported = ReportedBalance { as_of, balance, reported_at: self.now() };
        self.change(record::ControlAccounts(id), |own| own.reported = Some(reported));
        if !self.replays(OldRule::UndatedBankBalances) {
            self.put(record::Reporter(id), actor.to_owned());
        }
        if !self.replays(OldRule::PaymentsAreUnnumbered) {
            self.put(record::DatedReport(id, as_of), (reported, actor.to_owned()));
        }
        self.record(CashEvent::BalanceReported { bank: id, as_of, balance }, Vec::new());
        Ok(Receipt::Reported { bank: id, expected, reported })
    }
}
