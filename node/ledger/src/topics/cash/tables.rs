//! The state of the topic `cash`, and the records that store it.

use std::collections::BTreeMap;

use super::bank::Banks;
use super::{LockedProceeds, OpenWithdrawals, Payment, PaymentKey, Security};
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::ledger::Ledger;
use crate::store::by_account_and_bank::ByAccountAndBank;
use crate::store::{Archive, tables};
use crate::topics::cash::ControlPayments;
use crate::topics::cash::loans::Loan;

tables! {
    pub(super) CashTables in cash;

    Bank(bank: BankId) in banks: Banks;
    /// The proceeds that a bank has received as pledgee.
    Proceeds(bank: BankId), also in banks: Banks, unless default;
    /// A bank's control accounts and its latest balance report.
    ControlAccounts(bank: BankId), also in banks: Banks, unless default;
    /// An open withdrawal, by its number.
    Withdrawal(number: u64) in withdrawals: OpenWithdrawals, by hand;
    /// An account's cash debt to the reserve at a bank. A zero debt has no record.
    Claim(account: AccountId, bank: BankId) in claims: ByAccountAndBank<Fen>;
    /// A payment that was booked with a bank reference.
    Payment(payment: PaymentKey) in payments: Archive<record::Payment, Payment>;
    /// The last day whose trades an account has paid fees for.
    FeesCharged(account: AccountId) in fees_charged: BTreeMap<AccountId, Date>;
    /// All banks' balances at the start of a day, stored only for days on which a balance changed.
    /// The key is the number of days since 1970.
    OpeningBalances(day: u32) in opening_balances: BTreeMap<u32, Vec<(BankId, Fen)>>;
    /// The actor that submitted a bank's latest balance report.
    Reporter(bank: BankId) in reporters: BTreeMap<BankId, String>;
    /// The security for an account's debt to the reserve at a bank.
    Security(account: AccountId, bank: BankId)
        in securities: BTreeMap<(AccountId, BankId), Security>;
    /// The proceeds that secure a seller's debt of allowances to the reserve.
    LockedProceeds(account: AccountId, instrument: InstrumentCode, bank: BankId)
        in locked_proceeds: BTreeMap<(AccountId, InstrumentCode, BankId), LockedProceeds>;
    /// The reserve's loan to an account for one trade, until the account's debt is repaid.
    Loan(account: AccountId, date: Date, trade: u64)
        in loans: BTreeMap<(AccountId, Date, u64), Loan>;
    /// The amount that reversals add to an account's next trading fee. It can be negative.
    FeeAdjustment(account: AccountId) in fee_adjustments: BTreeMap<AccountId, Fen>;
    /// An account's net receipts other than from trades, in the payment instructions of one day.
    /// `day` counts settlement days from 1.
    InstructedPayment(day: u32, bank: BankId, account: AccountId)
        in instructed_payments: Archive<record::InstructedPayment, Fen>;
    /// The net receipts of a bank's control accounts in the payment instructions of one day.
    InstructedControls(day: u32, bank: BankId)
        in instructed_controls: BTreeMap<(u32, BankId), ControlPayments>;
    /// A bank's net receipts from other banks, according to all instructions that were issued.
    InstructedInterbank(bank: BankId) in instructed_interbank: BTreeMap<BankId, Fen>;
    /// The number of the event that reopened a withdrawal, while that withdrawal is open.
    ReopenedWithdrawal(number: u64) in reopened_withdrawals: BTreeMap<u64, u64>;
    /// An account's uncharged trading fees up to the day `FeesAccrued`. A zero sum has no record.
    AccruedFee(account: AccountId) in accrued_fees: BTreeMap<AccountId, Fen>;
    /// The last day whose trading fees are accrued. It has a fee rate above zero.
    FeesAccrued() in fees_accrued: Option<Date>;
    /// A bank's payment for a day's delivery (trade 0), or for a held trade.
    Instruction(bank: BankId, date: Date, trade: u64)
        in instructions: BTreeMap<(BankId, Date, u64), super::Instruction>;
    /// The latest bank reference with leading zeros, keyed by that reference without the zeros.
    PaddedReference(payment: PaymentKey) in padded_references: Archive<record::PaddedReference, String>;
    /// The account that a bank's latest payment with an account has named.
    SettlementAccount(bank: BankId) in settlement_accounts: BTreeMap<BankId, String>;
    /// A payment that an event booked by hand, until a statement lists it under its own reference.
    ManualPayment(event: u64) in manual_payments: Archive<record::ManualPayment, super::ManualPayment>;
    /// An index of the manual payments that no statement has listed. `place` is the bitwise
    /// complement of the event's number.
    UnmatchedPayment(bank: BankId, fen: u64, place: u64)
        in unmatched_payments: Archive<record::UnmatchedPayment, bool>;
    /// A bank's last report for a date, and the actor that submitted it.
    DatedReport(bank: BankId, date: Date)
        in dated_reports: BTreeMap<(BankId, Date), (super::ReportedBalance, String)>;
}

impl Claimant for CashTables {
    const CLAIMS: &[ClaimCheck] = &[(Claim::ReserveDebt, Ledger::owes_reserve)];
}
