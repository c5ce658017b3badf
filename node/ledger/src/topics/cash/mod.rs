//! Money that is not moved by trades: withdrawals, fees, suspense, the
//! settlement risk reserve, banks' reports and their payment instructions.

mod accrued_fees;
pub(crate) mod bank;
mod bank_date;
mod dated_balances;
mod events;
pub(crate) mod fee;
mod instructed;
mod instructions;
mod interbank;
mod invariants;
mod loans;
mod locked_proceeds;
mod manual_payments;
pub(crate) mod messages;
mod payment;
mod postings;
mod records;
mod report;
mod reserve;
mod security;
mod settlement_account;
mod suspense;
mod tables;
mod withdrawal;

pub use self::events::CashEvent;
pub(crate) use self::tables::{CashTables, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, Fen, LedgerTime};
use crate::journal::{CashControl, CashPosition, Posting};
use crate::ledger::Ledger;
use crate::receipt::CashBalance;
use crate::topics::holder::account::overflow;
use crate::topics::outflow::{Outflow, Purpose};
pub use bank_date::BankEntry;
pub use instructed::ControlPayments;
pub use instructions::{PaymentDay, PaymentInstructions, PaymentLine};
pub use interbank::{Confirmation, Instruction, InstructionNumber};
pub use locked_proceeds::LockedProceeds;
pub use manual_payments::{ManualPayment, PaymentMatch};
pub(crate) use payment::PaymentKey;
pub use payment::{BANK_REFERENCE_LIMIT, BankReference, BookedAs, Payment};
pub(crate) use security::Credit;
pub use security::Security;
pub(crate) use withdrawal::OpenWithdrawals;
pub use withdrawal::{OPEN_WITHDRAWALS_LIMIT, WithdrawalFilter};

/// The name of the request field that is reported when an amount is rejected.
const AMOUNT: &str = "amount_yuan";

/// A bank's control accounts: money that belongs to no account holder, and the total paid out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ControlAccounts {
    /// Fees that accounts paid.
    pub fees: Fen,
    /// The settlement risk reserve (结算风险准备金).
    pub reserve: Fen,
    /// Money received whose owner is unknown.
    pub suspense: Fen,
    /// Total paid out of the market.
    pub withdrawn: Fen,
}

/// A bank's control accounts, withdrawal count and latest balance report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct OwnMoney {
    pub(crate) control_accounts: ControlAccounts,
    /// Number of withdrawals requested at this bank.
    pub(crate) withdrawals: u64,
    /// The bank's latest balance report.
    pub(crate) reported: Option<ReportedBalance>,
}

/// A balance that a bank reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReportedBalance {
    /// The date of the balance. The bank held this amount at the end of that day.
    pub as_of: Date,
    pub balance: Fen,
    /// Ledger time of the report.
    pub reported_at: LedgerTime,
}

/// A withdrawal that the bank has neither paid out nor refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenWithdrawal {
    /// The withdrawal's number. Withdrawals are numbered from 1 in order of request.
    pub number: u64,
    /// The account that withdraws the money.
    pub account: AccountId,
    pub bank: BankId,
    pub amount: Fen,
    /// Ledger time of the request.
    pub requested_at: LedgerTime,
}

impl ControlAccounts {
    /// Returns whether no control account is negative.
    pub(crate) fn is_sound(&self) -> bool {
        let Self { fees, reserve, suspense, withdrawn } = *self;
        [fees, reserve, suspense, withdrawn].iter().all(|control| control.0 >= 0)
    }
}

impl Ledger {
    /// Returns `bank` if it is an admitted settlement bank.
    ///
    /// # Errors
    /// `UNKNOWN_BANK`.
    pub fn known_bank_id(&self, bank: BankId) -> Result<BankId, Rejection> {
        self.known_bank(bank, "bank_id").map(|_| bank)
    }

    /// Returns a bank's control accounts. The caller has checked that the bank exists.
    pub(crate) fn control_accounts(&self, bank: BankId) -> ControlAccounts {
        self.cash.banks.get(bank).map(|bank| bank.own.control_accounts).unwrap_or_default()
    }

    pub(crate) fn set_control_accounts(&mut self, bank: BankId, control_accounts: ControlAccounts) {
        self.note_opening_balances();
        self.change(record::ControlAccounts(bank), |own| own.control_accounts = control_accounts);
    }

    pub(crate) fn set_cash(&mut self, account: AccountId, bank: BankId, balance: CashBalance) {
        if balance.available.0 < 0 || balance.pending_out.0 < 0 {
            self.report_corruption(crate::faults::messages::negative_balance(account.0, bank.0));
        }
        if let Some(holder) = self.balances_mut(account) {
            holder.set_cash(bank, balance);
        }
    }

    /// Returns an account's cash balance at a bank, or zero if the account does not exist.
    pub(crate) fn cash_of(&self, account: AccountId, bank: BankId) -> CashBalance {
        self.balances_at(account).map(|holder| holder.cash(bank)).unwrap_or_default()
    }

    /// Applies the cash postings to their accounts. The caller has checked that the balances are
    /// sufficient.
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
                messages::available_short(account.0, balance.available, bank.0, amount),
            ));
        }
        Ok(balance)
    }

    /// Validates a deposit of `amount` and returns the bank's new total of deposits.
    fn deposited_with(&self, bank: BankId, amount: Fen) -> Result<Fen, Rejection> {
        let deposited = self.known_bank(bank, "bank_id")?.books.deposited;
        positive_amount(amount)?;
        self.check_deposit_fits(amount)?;
        plus(deposited, amount)
    }

    pub(crate) fn set_deposited(&mut self, bank: BankId, deposited: Fen) {
        self.note_opening_balances();
        self.change(record::Bank(bank), |bank| bank.deposited = deposited);
    }
}

/// Rejects an amount that is zero or negative.
pub(crate) fn positive_amount(amount: Fen) -> Result<(), Rejection> {
    if amount.0 > 0 {
        return Ok(());
    }
    Err(Rejection::new(Reason::NotPositive, AMOUNT, messages::amount_not_positive(AMOUNT, amount)))
}

/// Adds two amounts of money. An overflow cannot happen in practice, because all money in the
/// market together fits in a `Fen`.
pub(crate) fn plus(amount: Fen, more: Fen) -> Result<Fen, Rejection> {
    amount.checked_add(more).ok_or_else(|| overflow(AMOUNT))
}

pub(crate) fn minus(amount: Fen, less: Fen) -> Result<Fen, Rejection> {
    amount.checked_sub(less).ok_or_else(|| overflow(AMOUNT))
}

/// Returns a posting that adds `amount` to one position of an account's cash balance.
pub(crate) fn cash_credit_posting(
    account: AccountId,
    bank: BankId,
    position: CashPosition,
    amount: Fen,
) -> Posting {
    Posting::Cash { account, bank, position, amount }
}

/// Returns a posting that subtracts `amount` from one position of an account's cash balance.
pub(crate) fn cash_debit_posting(
    account: AccountId,
    bank: BankId,
    position: CashPosition,
    amount: Fen,
) -> Posting {
    cash_credit_posting(account, bank, position, negative(amount))
}

/// Returns the postings that move money from `available` to `pending_out`. A zero amount needs no
/// postings.
pub(crate) fn reserve_money(account: AccountId, bank: BankId, amount: Fen) -> Vec<Posting> {
    moved(account, bank, [CashPosition::Available, CashPosition::PendingOut], amount)
}

/// Returns the postings that move money from `pending_out` to `available`. A zero amount needs no
/// postings.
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
        _ => vec![
            cash_debit_posting(account, bank, from, amount),
            cash_credit_posting(account, bank, to, amount),
        ],
    }
}

/// Returns a posting that adds `amount` to a control account.
pub(crate) fn into_control_account(bank: BankId, control: CashControl, amount: Fen) -> Posting {
    Posting::CashControl { bank, control, amount }
}

/// Returns a posting that subtracts `amount` from a control account.
pub(crate) fn out_of_control_account(bank: BankId, control: CashControl, amount: Fen) -> Posting {
    into_control_account(bank, control, negative(amount))
}

fn negative(amount: Fen) -> Fen {
    Fen(amount.0.saturating_neg())
}
