//! The `bank` and `cash` commands, which manage settlement banks and the money that accounts hold
//! at them.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::ClientError;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{DepositRequest, ListBanksRequest, OpenBankRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::exit::replace_message;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;

use super::bank_date::BankDate;
use super::bank_import::Import;
use super::bank_layout::WriteLayout;
use super::flows::{
    Confirm, Fee, PayOut, Reconciliation, Reject, Report, ReserveCommand, ReturnTonnes,
    SuspenseCommand, Withdraw, Withdrawals, note_missing,
};
use super::instructions::Instructions;
use super::settlement_account::SetAccount;
use super::trading_fees::TradingFees;
use crate::controls::correction;
use crate::controls::officer_order::propose_if_needed;
use crate::holder::account;
use crate::pledge::bank_order::SetSecondPerson;

/// Settlement banks.
#[derive(Debug, Subcommand)]
pub enum BankCommand {
    /// Register a settlement bank, so that accounts can hold money there (registry).
    Open(Open),
    /// Register or replace a bank's settlement account (registry, bank).
    ///
    /// `bank import` then refuses the statements of any other account. `cash reconciliation` shows
    /// the registered account.
    SetAccount(SetAccount),
    /// List settlement banks with their codes (registry, auditor, exchange, bank, firm).
    ///
    /// The registry and auditors also see each bank's expected balance, which is the money that the
    /// bank should hold according to the registry's books. A bank sees only its own expected
    /// balance.
    List,
    /// Book the incoming payments of bank statements (bank, registry).
    ///
    /// A statement is a table (CSV, xlsx or xls) or an ISO 20022 message (camt.053 or camt.054,
    /// version 02 or later). All files are checked before anything is booked.
    ///
    /// A payment that names exactly one registry account becomes a deposit. Other payments go to
    /// suspense, where they wait until their owner is identified. Each payment is booked only once
    /// under the bank's reference, so you can safely repeat an import.
    ///
    /// Reversals, unexplained debits and payments without a reference are listed for review and are
    /// not booked. The exit code is then 3. If the bank itself runs the import, the command also
    /// reports the closing balance to the registry.
    Import(Import),
    /// Write out a layout of bank statements, to adjust it for `bank import --layout`.
    Layout(WriteLayout),
    /// Propose to switch your bank's second person on or off (bank).
    ///
    /// While it is on, a release, a default, a correction of a claim, the acceptance of a
    /// substitution, the removal of an insurer and the ending of an undertaking become proposals.
    /// Another staff member approves each proposal, including this one, with `control approve`.
    /// Both persons need personal TLS certificates.
    SecondPerson(SetSecondPerson),
}

#[derive(Debug, Args)]
pub struct Open {
    /// First three digits of the bank's interbank code, 100 to 999, such as 102.
    #[arg(long)]
    bank: u32,
    /// Name of the bank.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    name: String,
}

/// Deposits, withdrawals and other movements of money.
#[derive(Debug, Subcommand)]
pub enum CashCommand {
    /// Book money that a bank has received for an account (registry, bank).
    ///
    /// Only the bank that received the money can book it.
    ///
    /// The account can use the money immediately. Always give --bank-reference, which prevents the
    /// same payment from being booked twice.
    Deposit(Deposit),
    /// Request a withdrawal from an account (registry, firm).
    ///
    /// The money is set aside immediately. The bank then pays it and runs `cash
    /// confirm-withdrawal`, or refuses with `cash reject-withdrawal`.
    Withdraw(Withdraw),
    /// Confirm that your bank has paid a withdrawal out (bank).
    ConfirmWithdrawal(Confirm),
    /// Reject a withdrawal and return the money to the account (bank).
    RejectWithdrawal(Reject),
    /// List withdrawals that are not paid yet (registry, auditor, bank, firm).
    Withdrawals(Withdrawals),
    /// Charge an account a fee (registry).
    Fee(Fee),
    /// Charge trading fees to one account or to all accounts (registry).
    ///
    /// The parameter trading-fee sets the rate. An account is charged for every day that it has not
    /// paid for. No day is charged twice.
    ///
    /// With --traded-since, the command charges every account that has a delivered trade since that
    /// date. Accounts that cannot pay are listed in `unpaid`, and the exit code is 3. You can
    /// safely run the command again.
    ChargeTradingFees(TradingFees),
    /// Propose to pay fees or reserve money out of the market (registry).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Payout(PayOut),
    /// Propose to reverse a wrong booking of money (registry).
    ///
    /// It reverses a deposit, a fee, the confirmation of a withdrawal, a payout, or a booking in
    /// suspense or into the reserve.
    ///
    /// The reversal is a new entry, and both entries stay on the statement. The bank reference of a
    /// reversed payment can be booked again, with `--bank-date` if it arrived on an earlier day.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Reverse(correction::Reverse),
    /// Return allowances that the reserve delivered for a seller (registry, firm).
    ///
    /// The allowances are taken from the seller's registered position. `query overview` shows how
    /// many tonnes an account owes the reserve.
    ReturnTonnes(ReturnTonnes),
    /// Book, allocate or return money whose owner is unknown (registry).
    #[command(subcommand)]
    Suspense(SuspenseCommand),
    /// Fund, use or repay the settlement risk reserve (结算风险准备金) (registry).
    ///
    /// A firm may repay its own debt to the reserve.
    #[command(subcommand)]
    Reserve(ReserveCommand),
    /// Report a bank's balance, to be compared with the books (bank, registry).
    Report(Report),
    /// Compare banks' expected and reported balances (registry, auditor, bank).
    ///
    /// The output also lists the accounts' debts to the risk reserve.
    Reconciliation(Reconciliation),
    /// Save a bank's payments of a delivered day to a file (registry, auditor, bank).
    ///
    /// If the output shows that `held trades` is not 0, those trades may still be delivered and
    /// change the payments. Export the file again later.
    ///
    /// A CSV file has one `payment_yuan` row for each account, negative if the account pays. It
    /// then has one row each for `date`, `bank_id`, `received_yuan`, `paid_yuan`, `net_yuan`,
    /// `interbank_yuan`, `held_trades` and `payments_sha256` (see `registryctl runbook formats`). A
    /// JSON file has the same names and a list `payments`.
    Instructions(Instructions),
    /// Confirm a payment between banks by its instruction's number (bank).
    ///
    /// No money is booked. `bank import` confirms each payment whose text has the number. To correct
    /// a confirmation, confirm the instruction again.
    ConfirmInstruction(super::confirmation::ConfirmInstruction),
}

#[derive(Debug, Args)]
pub struct Deposit {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    /// Amount in yuan with at most two decimals, such as 1200.50.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
    /// Reference of the payment in the bank's statement. The registry accepts each reference only
    /// once, even from different users.
    #[arg(long, visible_alias = "reference")]
    bank_reference: Option<String>,
    #[command(flatten)]
    date: BankDate,
}

impl BankCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Open(open) => open.run(global).await,
            Self::SetAccount(account) => account.run(global).await,
            Self::List => list(global).await,
            Self::Import(import) => import.run(global).await,
            Self::SecondPerson(setting) => setting.propose(global).await,
            Self::Layout(layout) => layout.run(),
        }
    }
}

impl CashCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Deposit(deposit) => deposit.run(global).await,
            Self::Withdraw(withdraw) => withdraw.run(global).await,
            Self::ConfirmWithdrawal(answer) => answer.confirm(global).await,
            Self::RejectWithdrawal(reject) => reject.run(global).await,
            Self::Withdrawals(list) => list.run(global).await,
            Self::Fee(fee) => fee.charge(global).await,
            Self::ChargeTradingFees(fees) => fees.run(global).await,
            Self::Payout(payout) => payout.propose(global).await,
            Self::Reverse(reverse) => reverse.propose(global).await,
            Self::ReturnTonnes(back) => back.run(global).await,
            Self::Suspense(command) => command.run(global).await,
            Self::Reserve(command) => command.run(global).await,
            Self::Report(report) => report.run(global).await,
            Self::Reconciliation(asked) => asked.run(global).await,
            Self::Instructions(asked) => asked.run(global).await,
            Self::ConfirmInstruction(confirm) => confirm.run(global).await,
        }
    }
}

impl Open {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = OpenBankRequest {
            request_id: global.write_id(),
            bank_id: self.bank,
            name: self.name.clone(),
        };
        let reply = global.registry()?.open_bank(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::BankOpening(request)).await?
        {
            return Ok(page);
        }
        let reply = reply?;
        Ok(Page::default()
            .one(Record::default().with("bank_id", self.bank))
            .stamp(stamp(reply.stamp)))
    }
}

async fn list(global: &Global) -> Result<Page> {
    let request = ListBanksRequest { consistency: global.consistency() };
    let reply = global.reads()?.list_banks(request).await?;
    Ok(Page::default().list("banks", &reply.banks, account::view::bank).stamp(stamp(reply.stamp)))
}

impl Deposit {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = self.account.number(global).await?;
        let request = DepositRequest {
            request_id: global.write_id(),
            account_id,
            bank_id: self.bank,
            amount_yuan: self.amount.clone(),
            bank_reference: self.bank_reference.clone().unwrap_or_default(),
            bank_entry: self.date.entry(),
        };
        let reply = global
            .registry()?
            .deposit(request)
            .await
            .map_err(|error| in_yuan(error, "--amount", &self.amount))?;
        note_missing(self.bank_reference.as_ref(), global);
        let record = Record::default()
            .with("account_id", account_id)
            .and(account::view::cash(&reply.balance.unwrap_or_default()));
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

/// Rewrites a `NOT_POSITIVE` rejection to quote the amount as the user entered it, with its flag.
pub(crate) fn in_yuan(mut error: ClientError, flag: &str, text: &str) -> ClientError {
    if let ClientError::Rejected(rejected) = &mut error
        && rejected.reason == "NOT_POSITIVE"
        && rejected.field.ends_with("_yuan")
    {
        replace_message(rejected, say!("{flag} {text}: must be greater than 0 yuan"));
    }
    // People read the message that is built from these arguments, so it names their flag.
    if let ClientError::Rejected(rejected) = &mut error
        && let Some(field) = rejected.metadata.get_mut("arg_field")
        && field.ends_with("_yuan")
    {
        flag.clone_into(field);
    }
    error
}

#[cfg(test)]
mod tests {
    use registry_client::RejectedError;

    use super::*;

    #[test]
    fn amounts_are_told_as_typed() {
        let error = ClientError::Rejected(Box::new(RejectedError {
            reason: "NOT_POSITIVE".to_owned(),
            field: "amount_yuan".to_owned(),
            message: "amount_yuan = -500: must be greater than 0".to_owned(),
            code: tonic::Code::InvalidArgument,
            metadata: Default::default(),
        }));
        let told = in_yuan(error, "--amount", "-5").to_string();
        assert_eq!(told, "NOT_POSITIVE (amount_yuan): --amount -5: must be greater than 0 yuan");
    }
}
