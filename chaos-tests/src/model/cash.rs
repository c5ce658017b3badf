//! Money outside trades, as lists of what ever happened; what stands is added up.

use std::collections::BTreeMap;

use registry_ledger::journal::CashControl;
use registry_ledger::{
    AccountId, BankId, CashBalance, ControlAccounts, Date, DayState, Fen, HeldReason, Ledger,
    LedgerTime, OpenWithdrawal, Reason, Receipt, ReportedBalance, Reversible, TradeNumber,
    TradeStatus, WithdrawalFilter,
};

use super::calendar::{beijing_day, day_number};
use super::compare::{Difference, same};
use super::day::amount;
use super::delivery::short_of;
use super::instructions::Party;
use super::positions::fits;
use super::registration::check_positive;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

/// A control account at a bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ControlAccount {
    Fees,
    Reserve,
    Suspense,
    Withdrawn,
}

/// What became of a withdrawal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    Open,
    Paid,
    Refused,
}

/// Everything that ever happened to money outside trades.
#[derive(Clone, Debug, Default)]
pub(super) struct CashBook {
    control_accounts: Vec<(BankId, ControlAccount, i128)>,
    withdrawals: Vec<(OpenWithdrawal, Fate)>,
    pub(super) claims: Vec<(AccountId, BankId, i128)>,
    reports: Vec<(BankId, ReportedBalance)>,
    pub(super) settlement_accounts: BTreeMap<BankId, String>,
}

impl Model {
    pub(super) fn control_account(&self, bank: BankId, which: ControlAccount) -> i128 {
        let postings = self
            .cash
            .control_accounts
            .iter()
            .filter(|(of, posted_to, _)| (*of, *posted_to) == (bank, which));
        postings.map(|(_, _, fen)| fen).sum()
    }

    pub(super) fn control_accounts(&self, bank: BankId) -> ControlAccounts {
        let fen = |which| Fen(fits(self.control_account(bank, which)));
        ControlAccounts {
            fees: fen(ControlAccount::Fees),
            reserve: fen(ControlAccount::Reserve),
            suspense: fen(ControlAccount::Suspense),
            withdrawn: fen(ControlAccount::Withdrawn),
        }
    }

    /// The open withdrawals, frozen money and locked proceeds of the selected accounts and banks.
    fn pending_out(&self, is_wanted: impl Fn(AccountId, BankId) -> bool) -> i128 {
        let open = self.open_withdrawals().into_iter().filter(|w| is_wanted(w.account, w.bank));
        let locked = self.controls.proceeds.iter().filter(|it| is_wanted(it.account, it.bank));
        open.map(|w| i128::from(w.amount.0)).chain(locked.map(|it| it.fen)).sum::<i128>()
            + self.frozen_money(&is_wanted)
    }

    pub(super) fn cash_balance(&self, account: AccountId, bank: BankId) -> CashBalance {
        let pending_out = self.pending_out(|of, at| (of, at) == (account, bank));
        CashBalance {
            available: Fen(fits(self.positions.cash(account, bank))),
            pending_out: Fen(fits(pending_out)),
        }
    }

    /// Everything that lies at a bank.
    pub(super) fn must_hold(&self, bank: BankId) -> i128 {
        let control_accounts =
            [ControlAccount::Fees, ControlAccount::Reserve, ControlAccount::Suspense]
                .map(|which| self.control_account(bank, which));
        self.positions.at_bank(bank)
            + self.pending_out(|_, at| at == bank)
            + control_accounts.iter().sum::<i128>()
            + self.proceeds(bank)
    }

    pub(super) fn reported(&self, bank: BankId) -> Option<ReportedBalance> {
        let reports = self.cash.reports.iter().filter(|(of, _)| *of == bank);
        reports.map(|(_, report)| *report).next_back()
    }

    pub(super) fn claim(&self, account: AccountId, bank: BankId) -> i128 {
        let of = self.cash.claims.iter().filter(|(a, b, _)| (*a, *b) == (account, bank));
        of.map(|(_, _, fen)| fen).sum()
    }

    /// Everybody who owes the reserve something.
    pub(super) fn debtors(&self) -> Vec<(AccountId, BankId, i128)> {
        let mut sums: BTreeMap<(AccountId, BankId), i128> = BTreeMap::new();
        for (account, bank, fen) in &self.cash.claims {
            *sums.entry((*account, *bank)).or_default() += fen;
        }
        sums.retain(|_, fen| *fen != 0);
        sums.into_iter().map(|((account, bank), fen)| (account, bank, fen)).collect()
    }

    pub(super) fn open_withdrawals(&self) -> Vec<OpenWithdrawal> {
        let open = self.cash.withdrawals.iter().filter(|(_, fate)| *fate == Fate::Open);
        open.map(|(withdrawal, _)| *withdrawal).collect()
    }

    pub(super) fn withdrawals_asked(&self) -> u64 {
        self.cash.withdrawals.len() as u64
    }

    pub(super) fn post_to(&mut self, bank: BankId, which: ControlAccount, fen: i128) {
        self.cash.control_accounts.push((bank, which, fen));
    }

    /// Money that leaves the market.
    pub(super) fn pay_out(&mut self, bank: BankId, fen: i128) {
        self.post_to(bank, ControlAccount::Withdrawn, fen);
    }

    pub(super) fn check_bank(&self, bank: BankId) -> Result<(), Refused> {
        if self.banks.contains_key(&bank) { Ok(()) } else { refuse(Reason::UnknownBank, "bank_id") }
    }

    /// Account, bank, amount, and that so much is available.
    pub(super) fn check_available(
        &self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<i128, Refused> {
        self.check_open(account, "account_id")?;
        self.check_bank(bank)?;
        check_positive(amount.0, "amount_yuan")?;
        self.refuse_frozen(account, "account_id")?;
        if self.positions.cash(account, bank) < i128::from(amount.0) {
            return refuse(Reason::InsufficientCash, "amount_yuan");
        }
        if !self.plants(Planted::FeeTakesOwedMoney) {
            self.check_money_stays(account, bank, amount.0.into())?;
        }
        Ok(amount.0.into())
    }

    /// Money from outside that still fits.
    fn take_in(&self, bank: BankId, amount: Fen) -> Result<(), Refused> {
        self.check_bank(bank)?;
        check_positive(amount.0, "amount_yuan")?;
        if self.deposited() + i128::from(amount.0) > i128::from(i64::MAX) {
            return refuse(Reason::OutOfRange, "amount_yuan");
        }
        Ok(())
    }

    pub(super) fn add_deposit(&mut self, bank: BankId, amount: Fen) {
        self.banks.get_mut(&bank).expect("a known bank").deposits.push(amount);
    }

    pub(super) fn request_withdrawal(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Outcome {
        let fen = self.check_available(account, bank, amount)?;
        let is_short =
            |it: ReportedBalance| i128::from(it.balance.0) < self.had_to_hold(bank, it.as_of);
        if self.reported(bank).is_some_and(is_short) {
            return refuse(Reason::BankShort, "bank_id");
        }
        let cleared = self.days.values().rfind(|day| day.clearing.is_some());
        let fees = cleared.map_or(0, |day| self.unpaid_fees(account, day.date));
        let left =
            |at: &BankId| self.positions.cash(account, *at) - if *at == bank { fen } else { 0 };
        if self.banks.keys().all(|at| left(at) < fees) {
            return refuse(Reason::FeesOwed, "amount_yuan");
        }
        if self.open_withdrawals().iter().filter(|w| w.account == account).count() >= 20 {
            return refuse(Reason::WithdrawalsOpen, "account_id");
        }
        let number = self.cash.withdrawals.len() as u64 + 1;
        let requested_at = self.now;
        let withdrawal = OpenWithdrawal { number, account, bank, amount, requested_at };
        self.positions.post_cash(account, bank, -fen);
        if self.plants(Planted::WithdrawalPaidWhenAsked) {
            self.post_to(bank, ControlAccount::Withdrawn, fen);
            self.cash.withdrawals.push((withdrawal, Fate::Paid));
        } else {
            self.cash.withdrawals.push((withdrawal, Fate::Open));
        }
        Ok(Receipt::Withdrawal(withdrawal, self.cash_balance(account, bank)))
    }

    fn asked_of(&self, bank: BankId, number: u64) -> Result<usize, Refused> {
        self.check_bank(bank)?;
        let place = self.cash.withdrawals.iter().position(|(w, _)| w.number == number);
        let Some(place) = place else {
            return refuse(Reason::UnknownWithdrawal, "withdrawal_id");
        };
        let (withdrawal, fate) = self.cash.withdrawals[place];
        if fate != Fate::Open {
            return refuse(Reason::WithdrawalClosed, "withdrawal_id");
        }
        if withdrawal.bank != bank && !self.plants(Planted::ForeignWithdrawalConfirmed) {
            return refuse(Reason::UnknownWithdrawal, "withdrawal_id");
        }
        Ok(place)
    }

    fn closed(&mut self, place: usize, fate: Fate) -> OpenWithdrawal {
        self.cash.withdrawals[place].1 = fate;
        self.cash.withdrawals[place].0
    }

    pub(super) fn confirm_withdrawal(&mut self, bank: BankId, number: u64) -> Outcome {
        let place = self.asked_of(bank, number)?;
        let paid = self.closed(place, Fate::Paid);
        self.post_to(paid.bank, ControlAccount::Withdrawn, paid.amount.0.into());
        let OpenWithdrawal { account, bank, amount, .. } = paid;
        self.note_booking(Reversible::Withdrawal { account, bank, amount }, None).withdrawal =
            Some(number);
        Ok(Receipt::Withdrawal(paid, self.cash_balance(paid.account, paid.bank)))
    }

    pub(super) fn reopen_withdrawal(&mut self, number: u64) {
        let (withdrawal, fate) = &mut self.cash.withdrawals[number as usize - 1];
        (withdrawal.requested_at, *fate) = (self.now, Fate::Open);
    }

    pub(super) fn reject_withdrawal(&mut self, bank: BankId, number: u64, reason: &str) -> Outcome {
        let place = self.asked_of(bank, number)?;
        check_text(reason, 200, "reason")?;
        let refused = self.closed(place, Fate::Refused);
        self.positions.post_cash(refused.account, refused.bank, refused.amount.0.into());
        Ok(Receipt::Withdrawal(refused, self.cash_balance(refused.account, refused.bank)))
    }

    pub(super) fn charge_fee(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
        document: &str,
    ) -> Outcome {
        let fen = self.check_available(account, bank, amount)?;
        check_text(document, 200, "document")?;
        self.positions.post_cash(account, bank, -fen);
        self.post_to(bank, ControlAccount::Fees, fen);
        self.note_booking(Reversible::Fee { account, bank, amount }, None);
        Ok(Receipt::Cash(bank, self.cash_balance(account, bank)))
    }

    pub(super) fn deposit_to_suspense(
        &mut self,
        bank: BankId,
        amount: Fen,
        reference: &str,
    ) -> Outcome {
        self.take_in(bank, amount)?;
        check_text(reference, 200, "reference")?;
        self.add_deposit(bank, amount);
        self.post_to(bank, ControlAccount::Suspense, amount.0.into());
        self.note_booking(
            Reversible::Receipt { control: CashControl::Suspense, bank, amount },
            None,
        );
        Ok(Receipt::ControlAccounts(bank, self.control_accounts(bank)))
    }

    fn check_suspense(&self, bank: BankId, amount: Fen) -> Result<i128, Refused> {
        self.check_bank(bank)?;
        check_positive(amount.0, "amount_yuan")?;
        if self.control_account(bank, ControlAccount::Suspense) < i128::from(amount.0) {
            return refuse(Reason::SuspenseShort, "amount_yuan");
        }
        Ok(amount.0.into())
    }

    pub(super) fn allocate_suspense(
        &mut self,
        bank: BankId,
        account: AccountId,
        amount: Fen,
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        let fen = self.check_suspense(bank, amount)?;
        check_text(document, 200, "document")?;
        self.post_to(bank, ControlAccount::Suspense, -fen);
        self.positions.post_cash(account, bank, fen);
        self.note_booking(Reversible::SuspenseAllocation { account, bank, amount }, None);
        Ok(Receipt::Cash(bank, self.cash_balance(account, bank)))
    }

    pub(super) fn return_suspense(&mut self, bank: BankId, amount: Fen, document: &str) -> Outcome {
        let fen = self.check_suspense(bank, amount)?;
        check_text(document, 200, "document")?;
        self.post_to(bank, ControlAccount::Suspense, -fen);
        self.post_to(bank, ControlAccount::Withdrawn, fen);
        self.note_booking(
            Reversible::Payout { control: CashControl::Suspense, bank, amount },
            None,
        );
        Ok(Receipt::ControlAccounts(bank, self.control_accounts(bank)))
    }

    pub(super) fn fund_reserve(&mut self, bank: BankId, amount: Fen, document: &str) -> Outcome {
        self.take_in(bank, amount)?;
        check_text(document, 200, "document")?;
        self.add_deposit(bank, amount);
        self.post_to(bank, ControlAccount::Reserve, amount.0.into());
        self.note_booking(
            Reversible::Receipt { control: CashControl::Reserve, bank, amount },
            None,
        );
        Ok(Receipt::ControlAccounts(bank, self.control_accounts(bank)))
    }

    pub(super) fn use_reserve(
        &mut self,
        date: Date,
        number: TradeNumber,
        document: &str,
    ) -> Outcome {
        const FIELD: &str = "trade_number";
        let day = self.day_in(date, &[DayState::Delivered])?;
        let Some(place) = day.deals.iter().position(|deal| deal.trade.number == number) else {
            return refuse(Reason::UnknownTrade, FIELD);
        };
        let deal = day.deals[place].clone();
        match deal.status {
            TradeStatus::Held(HeldReason::CashShort) => {}
            TradeStatus::Held(other) => return refuse(short_of(other), FIELD),
            _ => return refuse(Reason::TradeNotHeld, FIELD),
        }
        check_text(document, 200, "document")?;
        let (buyer, bank) = (deal.trade.buyer, deal.trade.buyer_bank);
        let lacks = amount(&deal.trade) - self.positions.cash(buyer, bank);
        if lacks <= 0 {
            return refuse(Reason::ReserveNotNeeded, FIELD);
        }
        let pays = match self.plants(Planted::ReservePaysWholeTrade) {
            true => amount(&deal.trade),
            false => lacks,
        };
        if self.control_account(bank, ControlAccount::Reserve) < pays {
            return refuse(Reason::ReserveExhausted, FIELD);
        }
        if !self.may_lend(date, &deal.trade, 0, pays) {
            return refuse(Reason::CoverLimit, FIELD);
        }
        let before = self.positions.clone();
        self.positions.post_cash(buyer, bank, pays);
        if let Err(other) = self.deliver(&deal.trade) {
            // With the money there it is something else.
            self.positions = before;
            return refuse(short_of(other), FIELD);
        }
        self.post_to(bank, ControlAccount::Reserve, -pays);
        self.cash.claims.push((buyer, bank, pays));
        self.note_loans(&deal.trade, 0, pays);
        self.instruct_loan(date, &deal.trade, pays);
        self.secure(&deal.trade);
        self.day_mut(date).deals[place].status = TradeStatus::Covered;
        self.note_end_of_hold(date, place);
        let claim = Fen(fits(self.claim(buyer, bank)));
        Ok(Receipt::Covered { number, shortfall: Fen(fits(pays)), claim })
    }

    pub(super) fn repay_reserve(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Outcome {
        let fen = self.check_available(account, bank, amount)?;
        let claim = self.claim(account, bank);
        if claim == 0 {
            return refuse(Reason::UnknownClaim, "account_id");
        }
        if claim < fen {
            return refuse(Reason::ClaimExceeded, "amount_yuan");
        }
        self.pay_debt(account, bank, fen);
        let claim = Fen(fits(self.claim(account, bank)));
        Ok(Receipt::Repaid { bank, balance: self.cash_balance(account, bank), claim })
    }

    /// Pays money to the reserve, and unlocks the security if no debt remains.
    pub(super) fn pay_debt(&mut self, account: AccountId, bank: BankId, fen: i128) {
        self.positions.post_cash(account, bank, -fen);
        self.post_to(bank, ControlAccount::Reserve, fen);
        self.instruct_payment(bank, Party::Account(account), Party::Reserve, fen);
        if !self.plants(Planted::RepaymentForgotten) {
            self.cash.claims.push((account, bank, -fen));
        }
        if self.claim(account, bank) == 0 {
            self.unlock_security(account, bank);
        }
    }

    pub(super) fn report_balance(
        &mut self,
        actor: &str,
        bank: BankId,
        as_of: Date,
        balance: Fen,
    ) -> Outcome {
        self.check_bank(bank)?;
        if balance.0 < 0 {
            return refuse(Reason::OutOfRange, "balance_yuan");
        }
        if day_number(as_of) > beijing_day(self.now) {
            return refuse(Reason::FutureDay, "as_of_date");
        }
        let last = self.reported(bank).filter(|it| day_number(it.as_of) <= beijing_day(self.now));
        if last.is_some_and(|last| last.as_of > as_of) {
            return refuse(Reason::ReportOlder, "as_of_date");
        }
        let reported = ReportedBalance { as_of, balance, reported_at: LedgerTime(self.now.0) };
        self.cash.reports.push((bank, reported));
        self.controls.reporters.insert(bank, actor.to_owned());
        let expected = Fen(fits(self.had_to_hold(bank, as_of)));
        Ok(Receipt::Reported { bank, expected, reported })
    }
}

/// Withdrawals, claims and payment instructions; control accounts and reports are the banks'.
pub(super) fn compare_cash(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let open = model.open_withdrawals();
    let all = WithdrawalFilter::default();
    let found = ledger.withdrawals_after(all, 0, usize::MAX);
    same(|| "open withdrawals".to_owned(), &open, &found)?;
    let middle = open.get(open.len() / 2).map_or(0, |withdrawal| withdrawal.number);
    for bank in model.banks.keys().map(|bank| Some(*bank)).chain([None]) {
        for account in [None, open.first().map(|withdrawal| withdrawal.account)] {
            let wanted = |w: &&OpenWithdrawal| {
                w.number > middle
                    && bank.is_none_or(|bank| bank == w.bank)
                    && account.is_none_or(|account| account == w.account)
            };
            let expected: Vec<_> = open.iter().filter(wanted).take(3).copied().collect();
            let found = ledger.withdrawals_after(WithdrawalFilter { bank, account }, middle, 3);
            same(|| format!("withdrawals at {bank:?} of {account:?}"), &expected, &found)?;
        }
    }
    let claims: Vec<_> = ledger.claims().collect();
    let debtors = model.debtors().into_iter();
    let expected: Vec<_> = debtors.map(|(a, b, fen)| (a, b, Fen(fits(fen)))).collect();
    same(|| "claims of the reserve".to_owned(), &expected, &claims)?;
    for date in model.dates() {
        let day = &model.days[&date];
        let state = day.suspended_from.unwrap_or(day.state);
        let delivered = [DayState::Delivered, DayState::Final].contains(&state);
        for bank in model.banks.keys().copied() {
            let expected = delivered.then(|| model.instructions(date, bank));
            let found = ledger.payment_instructions(date, bank).ok();
            same(|| format!("payments of {date} at {}", bank.0), &expected, &found)?;
        }
    }
    Ok(())
}
