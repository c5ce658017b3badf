//! Money movements outside trades: withdrawals, fees, suspense, the reserve and banks' balances.

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::amount::parse_signed_fen;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{
    AllocateSuspenseRequest, ChargeFeeRequest, ConfirmWithdrawalRequest, DepositToSuspenseRequest,
    FundReserveRequest, GetReconciliationRequest, ListWithdrawalsRequest, Payout, PotsReply,
    RejectWithdrawalRequest, RepayReserveRequest, ReportBalanceRequest, RequestWithdrawalRequest,
    ReserveUse, ReturnSuspenseRequest, ReturnTonnesRequest, WithdrawalReply,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::{self, Format, Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::bank::in_yuan;
use super::bank_date::BankDate;
use super::view;
use crate::compliance::Tonnes;
use crate::controls::officer_order::propose_if_needed;
use crate::controls::{control, correction};
use crate::holder::account;
use crate::holder::order::{self, SecondPerson};

/// An account and an amount at one of its banks.
#[derive(Debug, Args)]
pub struct AccountMoney {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    money: BankMoney,
}

#[derive(Debug, Args)]
pub struct Withdraw {
    #[command(flatten)]
    from: AccountMoney,
    #[command(flatten)]
    second: SecondPerson,
}

/// A bank and an amount.
#[derive(Debug, Args)]
pub(crate) struct BankMoney {
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    /// Amount in yuan with at most two decimals, such as 1200.50.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
}

/// The withdrawal that a bank confirms or rejects.
#[derive(Debug, Args)]
struct WithdrawalRef {
    /// Code of your own bank, as `whoami` shows it.
    #[arg(long)]
    bank: u32,
    /// Number of the withdrawal, as `cash withdrawals` shows it.
    #[arg(long)]
    withdrawal: u64,
}

#[derive(Debug, Args)]
pub struct Confirm {
    #[command(flatten)]
    answer: WithdrawalRef,
    #[command(flatten)]
    date: BankDate,
}

#[derive(Debug, Args)]
pub struct Reject {
    #[command(flatten)]
    answer: WithdrawalRef,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct Withdrawals {
    /// List only the entries of this bank. Default for a bank: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    bank: u32,
    /// List only the withdrawals of this account. Default for a firm: its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Withdrawals per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
#[command(mut_arg("account", own::of_another))]
pub struct Fee {
    #[command(flatten)]
    money: AccountMoney,
    /// Reference of the tariff or the bill, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct PayOut {
    /// Source of the payout: the collected fees or the reserve.
    #[arg(long, value_enum)]
    from: OwnMoney,
    #[command(flatten)]
    money: BankMoney,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum OwnMoney {
    /// The fees that the registry has collected.
    Fees,
    /// The settlement risk reserve.
    Reserve,
}

#[derive(Debug, Args)]
pub struct ReturnTonnes {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    tonnes: Tonnes,
}

/// Money in suspense, whose owner is unknown.
#[derive(Debug, Subcommand)]
pub enum SuspenseCommand {
    /// Book money whose owner is not known yet.
    Deposit(SuspenseDeposit),
    /// Allocate money in suspense to its owner's account.
    Allocate(Allocate),
    /// Return money in suspense to its sender.
    Return(SuspenseReturnArgs),
}

#[derive(Debug, Args)]
pub struct SuspenseDeposit {
    #[command(flatten)]
    money: BankMoney,
    /// The bank's description of the payment, such as the sender's name.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reference: String,
    #[command(flatten)]
    payment: NewPayment,
}

#[derive(Debug, Args)]
#[command(mut_arg("account", own::of_another))]
pub struct Allocate {
    #[command(flatten)]
    money: AccountMoney,
    /// Reference of the document that proves who owns the money, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    payment: SuspendedPayment,
}

#[derive(Debug, Args)]
pub struct SuspenseReturnArgs {
    #[command(flatten)]
    money: BankMoney,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    payment: SuspendedPayment,
}

#[derive(Debug, Args)]
pub struct Fund {
    #[command(flatten)]
    money: BankMoney,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    payment: NewPayment,
}

/// The bank reference and the date of an incoming payment.
#[derive(Debug, Args)]
struct NewPayment {
    /// Reference of the payment in the bank's statement. The registry accepts each reference only
    /// once, even from different users.
    #[arg(long)]
    bank_reference: Option<String>,
    #[command(flatten)]
    date: BankDate,
}

/// The bank reference of a payment that is already in suspense.
#[derive(Debug, Args)]
struct SuspendedPayment {
    /// Bank reference of the payment that was booked to suspense. You cannot move more than the
    /// remaining amount of that payment.
    #[arg(long)]
    bank_reference: Option<String>,
}

/// Warns that a booking without a bank reference can be duplicated. Prints only with table output,
/// so that scripts are not affected.
pub(crate) fn note_missing(bank_reference: Option<&String>, global: &Global) {
    if bank_reference.is_none() && global.output == Format::Table {
        output::note(
            "note: booked without --bank-reference, so nothing prevents another officer from \
             booking the same payment again",
        );
    }
}

/// The settlement risk reserve (结算风险准备金).
#[derive(Debug, Subcommand)]
pub enum ReserveCommand {
    /// Pay money into the reserve at a bank (registry, bank).
    Fund(Fund),
    /// Repay money that the reserve paid for an account (registry, firm).
    ///
    /// `cash reconciliation` lists the accounts' debts.
    Repay(AccountMoney),
    /// Propose to cover a buyer's missing money from the reserve (registry).
    ///
    /// The trade is delivered, and the buyer owes the reserve the amount covered.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Use(Cover),
    /// Propose to take the security for an overdue debt to the reserve (registry).
    ///
    /// When the reserve pays for a buyer, the buyer's allowances are locked as security. This
    /// command moves enough of them to the reserve's account to cover the debt, valued at the last
    /// delivered price, and unlocks the rest. If a seller owes allowances instead, give --instrument.
    /// The reserve then takes the seller's locked sale proceeds.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    TakeSecurity(correction::TakeSecurity),
}

#[derive(Debug, Args)]
pub struct Cover {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Number of the trade, as `day held` shows it.
    #[arg(long)]
    trade: u64,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Report {
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    /// Date of the closing balance, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Balance at the end of that day, in yuan with at most two decimals.
    #[arg(long, allow_hyphen_values = true)]
    balance: String,
}

#[derive(Debug, Args)]
pub struct Reconciliation {
    /// List only the entries of this bank. Default for a bank: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    bank: u32,
    /// Compare the books at the end of this date with the bank's report for it, YYYY-MM-DD.
    #[arg(long)]
    date: Option<registry_support::date::Day>,
}

impl Withdraw {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let AccountMoney { account, money } = &self.from;
        let request = RequestWithdrawalRequest {
            request_id: self.second.request_id(global),
            account_id: own::account(account.as_ref(), global).await?,
            bank_id: money.bank,
            amount_yuan: money.amount.clone(),
        };
        if self.second.propose {
            return order::propose(global, request.account_id, Order::Withdrawal(request)).await;
        }
        let reply = global.registry()?.request_withdrawal(request).await;
        Ok(withdrawal_page(&reply.map_err(|error| money.told(error))?, "ASKED"))
    }
}

impl AccountMoney {
    async fn repay(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let request = RepayReserveRequest {
            request_id: global.write_id(),
            account_id,
            bank_id: self.money.bank,
            amount_yuan: self.money.amount.clone(),
        };
        let reply = global.registry()?.repay_reserve(request).await;
        let reply = reply.map_err(|error| self.money.told(error))?;
        let record = Record::default()
            .with("account_id", account_id)
            .and(account::view::cash(&reply.balance.unwrap_or_default()))
            .with("claim_yuan", reply.claim_yuan);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl BankMoney {
    /// Rewrites a rejection of a non-positive amount so that it quotes `--amount` as the user typed
    /// it, in yuan. Nodes report amounts in fen.
    fn told(&self, error: registry_client::ClientError) -> registry_client::ClientError {
        in_yuan(error, "--amount", &self.amount)
    }
}

impl Confirm {
    pub(crate) async fn confirm(&self, global: &Global) -> Result<Page> {
        let request = ConfirmWithdrawalRequest {
            request_id: global.write_id(),
            bank_id: self.answer.bank,
            withdrawal_id: self.answer.withdrawal,
            bank_entry: self.date.entry(),
        };
        Ok(withdrawal_page(&global.bank()?.confirm_withdrawal(request).await?, "PAID"))
    }
}

impl Reject {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = RejectWithdrawalRequest {
            request_id: global.write_id(),
            bank_id: self.answer.bank,
            withdrawal_id: self.answer.withdrawal,
            reason: self.reason.clone(),
        };
        Ok(withdrawal_page(&global.bank()?.reject_withdrawal(request).await?, "REFUSED"))
    }
}

/// Builds the output for a withdrawal that was just requested, confirmed or rejected. `status` is
/// the withdrawal's new state, as listed in `docs/market/money.md`.
fn withdrawal_page(reply: &WithdrawalReply, status: &'static str) -> Page {
    let balance = reply.balance.clone().unwrap_or_default();
    let withdrawal = reply.withdrawal.clone().unwrap_or_default();
    let record = view::withdrawal(&withdrawal)
        .with("status", status)
        .with("available_yuan", balance.available_yuan)
        .with("pending_out_yuan", balance.pending_out_yuan);
    let page = Page::default().one(record).stamp(stamp(reply.stamp));
    match status {
        "ASKED" => page.with_headline(view::set_aside(withdrawal.bank_id)),
        _ => page,
    }
}

impl Withdrawals {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListWithdrawalsRequest {
            bank_id: own::bank_filter(self.bank, global)?,
            account_id: own::account_filter(&self.account, global).await?,
            after_withdrawal_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_withdrawals(request).await?;
        let next = reply.next_after_withdrawal_id;
        let frozen = &reply.frozen_withdrawal_ids;
        let reopened = &reply.reopened_withdrawal_ids;
        let mut page = Page::default()
            .list("withdrawals", &reply.withdrawals, |withdrawal| {
                let is_frozen = frozen.contains(&withdrawal.withdrawal_id);
                let record = view::withdrawal(withdrawal).with("account_frozen", is_frozen);
                view::mark_reopened(record, reopened.contains(&withdrawal.withdrawal_id))
            })
            .one(Record::default().with("next_after_withdrawal_id", next));
        if !reopened.is_empty() {
            page = page.with_warning(
                "A reopened withdrawal is not a new request. The bank must check whether it has \
                 already paid, and must not pay twice."
                    .to_owned(),
            );
            page = page.note(
                "The original request and its date are in the journal. Find them with \
                 `events list --bank` or `events list --account`."
                    .to_owned(),
            );
        }
        if !frozen.is_empty() {
            page = page.with_notice(
                "Do not pay a withdrawal from a frozen account. If it is already paid, confirm it \
                 and inform the registry.",
            );
        }
        Ok(page.stamp(stamp(reply.stamp)))
    }
}

impl Fee {
    pub(crate) async fn charge(&self, global: &Global) -> Result<Page> {
        let AccountMoney { account, money } = &self.money;
        let account_id = own::account(account.as_ref(), global).await?;
        let request = ChargeFeeRequest {
            request_id: global.write_id(),
            account_id,
            bank_id: money.bank,
            amount_yuan: money.amount.clone(),
            document: self.document.clone(),
        };
        let reply = global.registry()?.charge_fee(request.clone()).await;
        if let Some(page) = propose_if_needed(global, &reply, OfficersOrder::Fee(request)).await? {
            return Ok(page);
        }
        let reply = reply.map_err(|error| money.told(error))?;
        let balance = account::view::cash(&reply.balance.unwrap_or_default());
        let record = Record::default().with("account_id", account_id).and(balance);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl PayOut {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let payout = Payout {
            bank_id: self.money.bank,
            from_reserve: self.from == OwnMoney::Reserve,
            amount_yuan: self.money.amount.clone(),
            document: self.document.clone(),
        };
        control::propose(global, Command::Payout(payout)).await
    }
}

impl ReturnTonnes {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let request = ReturnTonnesRequest {
            request_id: global.write_id(),
            account_id,
            instrument: self.tonnes.instrument.clone(),
            quantity_tco2e: self.tonnes.quantity,
        };
        let reply = global.firm()?.return_tonnes(request).await?;
        let record = Record::default()
            .with("account_id", account_id)
            .with("instrument", self.tonnes.instrument.as_str())
            .with("owed_tco2e", reply.owed_tco2e.to_string());
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl Allocate {
    async fn run(&self, global: &Global) -> Result<Page> {
        let AccountMoney { account, money } = &self.money;
        let account_id = own::account(account.as_ref(), global).await?;
        let request = AllocateSuspenseRequest {
            request_id: global.write_id(),
            bank_id: money.bank,
            account_id,
            amount_yuan: money.amount.clone(),
            document: self.document.clone(),
            bank_reference: self.payment.bank_reference.clone().unwrap_or_default(),
        };
        let reply = global.registry()?.allocate_suspense(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::SuspenseAllocation(request)).await?
        {
            return Ok(page);
        }
        let reply = reply.map_err(|error| money.told(error))?;
        let balance = account::view::cash(&reply.balance.unwrap_or_default());
        let record = Record::default().with("account_id", account_id).and(balance);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl SuspenseCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Deposit(deposit) => deposit.run(global).await,
            Self::Allocate(allocate) => allocate.run(global).await,
            Self::Return(back) => back.run(global).await,
        }
    }
}

impl ReserveCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Fund(fund) => fund.run(global).await,
            Self::Repay(money) => money.repay(global).await,
            Self::TakeSecurity(take) => take.propose(global).await,
            Self::Use(cover) => {
                let cover = ReserveUse {
                    date: cover.date.to_string(),
                    trade_number: cover.trade,
                    document: cover.document.clone(),
                };
                control::propose(global, Command::ReserveUse(cover)).await
            }
        }
    }
}

impl SuspenseDeposit {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = DepositToSuspenseRequest {
            request_id: global.write_id(),
            bank_id: self.money.bank,
            amount_yuan: self.money.amount.clone(),
            reference: self.reference.clone(),
            bank_reference: self.payment.bank_reference.clone().unwrap_or_default(),
            bank_entry: self.payment.date.entry(),
        };
        let reply = global.registry()?.deposit_to_suspense(request).await;
        let page = pots_page(&reply.map_err(|error| self.money.told(error))?);
        note_missing(self.payment.bank_reference.as_ref(), global);
        Ok(page)
    }
}

impl SuspenseReturnArgs {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ReturnSuspenseRequest {
            request_id: global.write_id(),
            bank_id: self.money.bank,
            amount_yuan: self.money.amount.clone(),
            document: self.document.clone(),
            bank_reference: self.payment.bank_reference.clone().unwrap_or_default(),
        };
        let reply = global.registry()?.return_suspense(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::SuspenseReturn(request)).await?
        {
            return Ok(page);
        }
        Ok(pots_page(&reply.map_err(|error| self.money.told(error))?))
    }
}

impl Fund {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = FundReserveRequest {
            request_id: global.write_id(),
            bank_id: self.money.bank,
            amount_yuan: self.money.amount.clone(),
            document: self.document.clone(),
            bank_reference: self.payment.bank_reference.clone().unwrap_or_default(),
            bank_entry: self.payment.date.entry(),
        };
        let reply = global.registry()?.fund_reserve(request).await;
        let page = pots_page(&reply.map_err(|error| self.money.told(error))?);
        note_missing(self.payment.bank_reference.as_ref(), global);
        Ok(page)
    }
}

fn pots_page(reply: &PotsReply) -> Page {
    let pots = view::pots(&reply.pots.clone().unwrap_or_default());
    Page::default().one(pots).stamp(stamp(reply.stamp))
}

impl Report {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ReportBalanceRequest {
            request_id: global.write_id(),
            bank_id: self.bank,
            as_of_date: self.date.to_string(),
            balance_yuan: self.balance.clone(),
        };
        let reply = global.bank()?.report_balance(request).await?;
        let record = Record::default()
            .with("bank_id", reply.bank_id)
            .with("expected_yuan", reply.expected_yuan)
            .with("reported_yuan", reply.reported_yuan)
            .with("difference_yuan", reply.difference_yuan.as_str());
        let page = Page::default().one(record).stamp(stamp(reply.stamp));
        Ok(match parse_signed_fen(&reply.difference_yuan) {
            Ok(0) => page,
            _ => page.with_headline(say!(
                "the reported balance was recorded, but it differs from the expected balance by \
                 {} yuan: see `cash reconciliation` for details",
                reply.difference_yuan
            )),
        })
    }
}

impl Reconciliation {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let consistency = global.consistency();
        let bank_id = own::bank_filter(self.bank, global)?;
        let as_of_date = self.date.as_ref().map(ToString::to_string).unwrap_or_default();
        let request =
            GetReconciliationRequest { bank_id, consistency, as_of_date, ..Default::default() };
        let reply = global.reads()?.whole_reconciliation(request).await?;
        if let Some(date) = &self.date {
            return Ok(Page::default()
                .one(Record::default().with("date", date.as_str()))
                .list("banks", &reply.banks, view::dated_reconciliation)
                .stamp(stamp(reply.stamp)));
        }
        Ok(Page::default()
            .list("banks", &reply.banks, view::reconciliation)
            .many(
                "open_instructions",
                reply.banks.iter().flat_map(view::open_instructions).collect(),
            )
            .list("claims", &reply.claims, view::claim)
            .stamp(stamp(reply.stamp)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answered_withdrawal_tells_what_became_of_it() {
        let told = withdrawal_page(&WithdrawalReply::default(), "PAID").json();
        assert_eq!((&told["status"], told.get("verdict")), (&"PAID".into(), None));
        let told = withdrawal_page(&WithdrawalReply::default(), "ASKED").json();
        assert!(told["verdict"].as_str().is_some_and(|told| told.contains("not paid out yet")));
    }
}
