//! Money that is not moved by trades: withdrawals, fees, suspense, the
//! settlement risk reserve, banks' reports and their payment instructions.

mod dated_balances;
mod fee;
mod instructions;
mod locked_proceeds;
mod payment;
mod records;
mod report;
mod reserve;
mod security;
mod suspense;
mod withdrawal;

use crate::account::overflow;
use crate::amount::format_yuan;
use crate::journal::{CashControl, CashPosition, Posting};
use crate::ledger::Ledger;
use crate::outflow::{Outflow, Purpose};
use crate::receipt::CashBalance;
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::types::{AccountId, BankId, Date, Fen, LedgerTime};

pub use instructions::{PaymentDay, PaymentInstructions, PaymentLine};
pub use locked_proceeds::LockedProceeds;
pub use payment::{BANK_REFERENCE_LIMIT, BankReference, BookedAs, Payment};
pub(crate) use payment::{PaymentKey, Payments};
pub(crate) use security::Credit;
pub use security::Security;
pub(crate) use withdrawal::OpenWithdrawals;
pub use withdrawal::{OPEN_WITHDRAWALS_LIMIT, WithdrawalFilter};

/// Where every amount of money is refused.
const AMOUNT: &str = "amount_yuan";

/// A bank's control accounts: money that is no holder's, and what has left it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ControlAccounts {
    /// Fees that accounts paid.
    pub fees: Fen,
    /// The settlement risk reserve (结算风险准备金).
    pub reserve: Fen,
    /// Arrived without an owner who is known.
    pub suspense: Fen,
    /// Paid out of the market so far.
    pub withdrawn: Fen,
}

/// What of a bank's money is no account's, and what was asked and said of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct OwnMoney {
    pub(crate) control_accounts: ControlAccounts,
    /// Withdrawals asked at this bank so far.
    pub(crate) withdrawals: u64,
    /// What it said last that it holds.
    pub(crate) reported: Option<ReportedBalance>,
}

/// What a bank said that it holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReportedBalance {
    /// At the end of which day.
    pub as_of: Date,
    pub balance: Fen,
    /// Ledger time of the report.
    pub reported_at: LedgerTime,
}

/// A withdrawal that the bank has neither paid out nor refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenWithdrawal {
    /// Its number, from 1 in the order in which they were asked.
    pub number: u64,
    /// Whose money.
    pub account: AccountId,
    pub bank: BankId,
    pub amount: Fen,
    /// Ledger time when it was asked.
    pub requested_at: LedgerTime,
}

impl ControlAccounts {
    /// Every control account holds at least nothing.
    pub(crate) fn is_sound(&self) -> bool {
        let Self { fees, reserve, suspense, withdrawn } = *self;
        [fees, reserve, suspense, withdrawn].iter().all(|control| control.0 >= 0)
    }
}

impl Ledger {
    /// The bank, if there is one.
    ///
    /// # Errors
    /// `UNKNOWN_BANK`.
    pub fn known_bank_id(&self, bank: BankId) -> Result<BankId, Rejection> {
        self.known_bank(bank, "bank_id").map(|_| bank)
    }

    /// The control accounts of a bank that was checked to be known.
    pub(crate) fn control_accounts(&self, bank: BankId) -> ControlAccounts {
        self.banks.get(bank).map(|bank| bank.own.control_accounts).unwrap_or_default()
    }

    pub(crate) fn set_control_accounts(&mut self, bank: BankId, control_accounts: ControlAccounts) {
        self.note_opening_balances();
        self.change(record::ControlAccounts(bank), |own| own.control_accounts = control_accounts);
    }

    pub(crate) fn set_cash(&mut self, account: AccountId, bank: BankId, balance: CashBalance) {
        if balance.available.0 < 0 || balance.pending_out.0 < 0 {
            self.report_corruption(format_args!(
                "account {} would have a negative balance at bank {}",
                account.0, bank.0
            ));
        }
        if let Some(holder) = self.balances_mut(account) {
            holder.set_cash(bank, balance);
        }
    }

    /// An account's money at a bank. It is zero if the account does not exist.
    pub(crate) fn cash_of(&self, account: AccountId, bank: BankId) -> CashBalance {
        self.balances_at(account).map(|holder| holder.cash(bank)).unwrap_or_default()
    }

    /// Applies the postings of accounts' money. The caller has checked that the money is there.
    pub(crate) fn post_cash(&mut self, postings: &[Posting]) {
        for posting in postings {
            if let Posting::Cash { account, bank, position, amount } = *posting {
                let mut balance = self.cash_of(account, bank);
                let part = match position {
                    CashPosition::Available => &mut balance.available,
                    CashPosition::PendingOut => &mut balance.pending_out,
                };
                part.0 = part.0.saturating_add(amount.0);
                self.set_cash(account, bank, balance);
            }
        }
    }

    /// Returns an account's balance at a bank, if `amount` may be taken from it for `purpose`.
    pub(crate) fn available_cash(
        &self,
        purpose: Purpose,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<CashBalance, Rejection> {
        let balance = self.known_balances(account, "account_id")?.cash(bank);
        self.known_bank(bank, "bank_id")?;
        positive_amount(amount)?;
        self.check_outflow(Outflow::new(account, purpose).of_money(bank, amount), "account_id")?;
        if balance.available < amount {
            return Err(Rejection::new(
                Reason::InsufficientCash,
                AMOUNT,
                format!(
                    "account {} has {} yuan available at bank {}, {} were asked",
                    account.0,
                    format_yuan(balance.available),
                    bank.0,
                    format_yuan(amount)
                ),
            ));
        }
        Ok(balance)
    }

    /// What a bank has from outside with so much more, unless there is no room.
    fn deposited_with(&self, bank: BankId, amount: Fen) -> Result<Fen, Rejection> {
        let deposited = self.known_bank(bank, "bank_id")?.books.deposited;
        positive_amount(amount)?;
        self.room_for_deposit(amount)?;
        plus(deposited, amount)
    }

    pub(crate) fn set_deposited(&mut self, bank: BankId, deposited: Fen) {
        self.note_opening_balances();
        self.change(record::Bank(bank), |bank| bank.deposited = deposited);
    }
}

/// Refuses an amount of nothing or less.
pub(crate) fn positive_amount(amount: Fen) -> Result<(), Rejection> {
    if amount.0 > 0 {
        return Ok(());
    }
    Err(Rejection::new(
        Reason::NotPositive,
        AMOUNT,
        format!("{AMOUNT} is {}, it must be at least 0.01", format_yuan(amount)),
    ))
}

/// All money of the market fits one number, so neither of these is ever refused.
pub(crate) fn plus(amount: Fen, more: Fen) -> Result<Fen, Rejection> {
    amount.checked_add(more).ok_or_else(|| overflow(AMOUNT))
}

pub(crate) fn minus(amount: Fen, less: Fen) -> Result<Fen, Rejection> {
    amount.checked_sub(less).ok_or_else(|| overflow(AMOUNT))
}

/// More money in a part of an account's balance.
pub(crate) fn more_in(
    account: AccountId,
    bank: BankId,
    position: CashPosition,
    amount: Fen,
) -> Posting {
    Posting::Cash { account, bank, position, amount }
}

/// Less of it.
pub(crate) fn less_in(
    account: AccountId,
    bank: BankId,
    position: CashPosition,
    amount: Fen,
) -> Posting {
    more_in(account, bank, position, negative(amount))
}

/// The postings that move money from `available` to `pending_out`. An amount of zero has none.
pub(crate) fn reserve_money(account: AccountId, bank: BankId, amount: Fen) -> Vec<Posting> {
    moved(account, bank, [CashPosition::Available, CashPosition::PendingOut], amount)
}

/// The postings that move money from `pending_out` to `available`. An amount of zero has none.
pub(crate) fn release_money(account: AccountId, bank: BankId, amount: Fen) -> Vec<Posting> {
    moved(account, bank, [CashPosition::PendingOut, CashPosition::Available], amount)
}

fn moved(
    account: AccountId,
    bank: BankId,
    [from, to]: [CashPosition; 2],
    amount: Fen,
) -> Vec<Posting> {
    match amount {
        Fen(0) => Vec::new(),
        _ => vec![less_in(account, bank, from, amount), more_in(account, bank, to, amount)],
    }
}

/// More money in a control account.
pub(crate) fn into_control_account(bank: BankId, control: CashControl, amount: Fen) -> Posting {
    Posting::CashControl { bank, control, amount }
}

/// Less of it.
pub(crate) fn out_of_control_account(bank: BankId, control: CashControl, amount: Fen) -> Posting {
    into_control_account(bank, control, negative(amount))
}

fn negative(amount: Fen) -> Fen {
    Fen(amount.0.saturating_neg())
}
