//! The forms for deposits, withdrawals, fees and the reserve.

use super::input::{
    ACCOUNT, ACCOUNTS_BANK, AMOUNT, ANY_BANK, DOCUMENT, INSTRUMENT, PARTY, QUANTITY, REASON,
    SECOND_PERSON, input, lookup,
};
use super::settlement::FINAL_DAY;
use super::{Input, OFFICER, Operation, form};

/// The forms require it, because it keeps two persons from booking the same payment.
const BANK_DATE: Input = input("bank-date", "Date in the bank's books");
const BANK_REFERENCE: Input = input("bank-reference", "Bank reference")
    .hint("The payment's reference in the bank's statement. Each reference is booked only once.")
    .required();
const WITHDRAWAL: Input = input("withdrawal", "Withdrawal").chosen(
    lookup("cash withdrawals --page-size=1000", "withdrawals", "withdrawal_id").details(&[
        "account_id",
        "amount_yuan",
        "requested_at_ms",
        "account_frozen",
        "reopened",
    ]),
);

pub(super) const OPERATIONS: &[Operation] = &[
    form("cash withdraw", "RequestWithdrawal", "Withdraw money")
        .inputs(&[PARTY, ACCOUNTS_BANK, AMOUNT, SECOND_PERSON])
        .effect("{amount} of {account} are set aside, and {bank} is asked to pay them out."),
    form("cash confirm-withdrawal", "ConfirmWithdrawal", "Confirm that a withdrawal was paid")
        .inputs(&[ANY_BANK, WITHDRAWAL, BANK_DATE])
        .effect("Withdrawal {withdrawal} is recorded as paid, and the money leaves the registry's books. This cannot be undone."),
    form("cash reject-withdrawal", "RejectWithdrawal", "Reject a withdrawal")
        .inputs(&[ANY_BANK, WITHDRAWAL, REASON])
        .effect("The money of withdrawal {withdrawal} becomes available to the account again."),
    form("bank import", "Deposit", "Import a bank statement")
        .inputs(&[
            ANY_BANK,
            input("files", "Statements").hint("One or more files: CSV, Excel, camt XML or zip."),
            input("layout", "Layout file").hint("Needed only if the table's headings are not recognised."),
            input("skip", "Bank references to leave out").hint("Separate several with commas."),
            input("match", "Credits that are already booked by hand").hint("The credit's bank reference and the booking's event, such as B20211216001=57. Separate several with commas."),
            input("accept-gap", "Import even if the opening balance does not continue the last statement"),
            input("new-account", "The bank has moved the settlement money to this account"),
        ])
        .except(&[OFFICER]).effect("The incoming payments in the statements are booked at {bank}. A payment that is already booked is not booked again.")
        .template("bank-statement"),
    form("cash deposit", "Deposit", "Book a deposit")
        .inputs(&[ACCOUNT, ANY_BANK, AMOUNT, BANK_REFERENCE, BANK_DATE])
        .except(&[OFFICER]).effect("{amount} at {bank} are credited to {account}."),
    form("cash suspense deposit", "DepositToSuspense", "Book money whose owner is unknown")
        .inputs(&[ANY_BANK, AMOUNT, input("reference", "Sender or remittance text"), BANK_REFERENCE, BANK_DATE])
        .except(&[OFFICER]).effect("{amount} at {bank} are held in suspense until their owner is known."),
    form("cash suspense allocate", "AllocateSuspense", "Allocate money in suspense")
        .inputs(&[ACCOUNT, ANY_BANK, AMOUNT, BANK_REFERENCE, DOCUMENT])
        .officers_order().effect("{amount} at {bank} move from suspense to {account}."),
    form("cash suspense return", "ReturnSuspense", "Return money in suspense")
        .inputs(&[ANY_BANK, AMOUNT, BANK_REFERENCE, DOCUMENT])
        .officers_order().effect("{amount} in suspense at {bank} are recorded as returned to their sender."),
    form("cash report", "ReportBalance", "Report a bank's balance")
        .inputs(&[ANY_BANK, input("date", "Date"), AMOUNT.named("balance", "Balance at the end of that day")])
        .except(&[OFFICER]).effect("The balance of {balance} on {date} is recorded for {bank}, and compared with the registry's books."),
    form("cash confirm-instruction", "ConfirmInstruction", "Confirm a payment between banks")
        .inputs(&[
            input("instruction", "Number of the instruction").hint("Such as PAY-20211216-0."),
            input("amount", "Amount in yuan").hint("Negative if your bank has paid."),
            input("bank-reference", "The bank's reference"),
            input("bank-date", "Date"),
        ])
        .effect("Instruction {instruction} is recorded as paid. No money is booked."),
    form("cash fee", "ChargeFee", "Charge a fee")
        .inputs(&[ACCOUNT, ACCOUNTS_BANK, AMOUNT, DOCUMENT])
        .officers_order().effect("{account} pays a fee of {amount} at {bank}."),
    form("cash charge-trading-fees", "ChargeTradingFees", "Charge an account's trading fees")
        .inputs(&[ACCOUNT.required(), ACCOUNTS_BANK.required(), FINAL_DAY.named("through", "Last day to charge")])
        .effect("{account} pays at {bank} the trading fees of all days through {through} that it has not paid for. No day is charged twice."),
    form("cash payout", "Payout", "Pay out fees or money of the reserve")
        .inputs(&[input("from", "Source"), ANY_BANK, AMOUNT, DOCUMENT])
        .effect("{amount} at {bank} leave the market once a second officer approves."),
    form("bank open", "OpenBank", "Admit a settlement bank")
        .inputs(&[input("bank", "Bank code").hint("The first three digits of the bank's interbank code."), input("name", "Name of the bank")])
        .officers_order().effect("Accounts can then hold money at {name}, under the code {bank}."),
    form("bank set-account", "SetSettlementAccount", "Register the settlement account")
        .inputs(&[ANY_BANK, input("bank-account", "Number of the bank account")])
        .effect("Only statements of the account {bank-account} can then be imported for {bank}."),
    form("bank second-person", "BankSecondPerson", "Set the bank's second person").except(&[OFFICER])
        .inputs(&[input("set", "Requirement"), DOCUMENT])
        .effect("Once another staff member approves, this setting applies to your bank's releases, defaults, corrections of claims, substitutions, removals of insurers and endings of undertakings."),
    form("cash reserve fund", "FundReserve", "Pay into the reserve")
        .inputs(&[ANY_BANK, AMOUNT, BANK_REFERENCE, BANK_DATE, DOCUMENT])
        .except(&[OFFICER]).effect("{amount} are credited to the settlement risk reserve at {bank}."),
    form("cash reserve repay", "RepayReserve", "Repay money to the reserve")
        .inputs(&[PARTY, ACCOUNTS_BANK, AMOUNT])
        .effect("{account} pays {amount} towards its debt to the reserve at {bank}."),
    form("cash return-tonnes", "ReturnTonnes", "Return allowances to the reserve")
        .inputs(&[PARTY, INSTRUMENT, QUANTITY])
        .effect("{account} returns {quantity} of {instrument} to the reserve."),
];
