//! Sends an import's writes, one at a time, so that at most one outcome can be unknown.

use anyhow::{Error, Result};
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason, SuspenseReason};
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::Entry;
use registry_client::amount::format_fen;
use registry_client::proto::{
    BankEntry, ConfirmInstructionRequest, DepositRequest, DepositToSuspenseRequest,
    FindAccountsRequest, ReportBalanceReply, ReportBalanceRequest, Stamp,
};
use registry_client::{BankClient, ClientError, RegistryClient};
use registry_command_context::global::Global;
use registry_command_context::progress;
use registry_presentation::say;
use registry_support::text;

use super::history::History;

/// The ledger's limit for the description of a payment in suspense.
const DESCRIPTION_LIMIT_BYTES: usize = 200;

pub(super) struct Booker {
    /// The client that sends deposits. The node takes the caller's role from its TLS certificate,
    /// so a bank can use a `RegistryClient` too.
    registry: RegistryClient,
    bank_client: BankClient,
    bank: u32,
    /// The number of the settlement account, as far as it is known.
    bank_account: String,
    /// The response metadata of the most recent write.
    pub(super) stamp: Option<Stamp>,
}

impl Booker {
    pub(super) fn new(global: &Global, bank: u32, bank_account: String) -> Result<Self> {
        let (registry, bank_client) = (global.registry()?, global.bank()?);
        Ok(Self { registry, bank_client, bank, bank_account, stamp: None })
    }

    /// Books the planned payments and updates their outcomes. Stops at the first failure.
    pub(super) async fn book(
        &mut self,
        items: &mut [Item<'_>],
        history: &mut History,
        is_continuous: &[bool],
    ) -> Result<()> {
        let total = items.iter().filter(|item| item.outcome.is_booking()).count();
        let bar = progress::bar("payments");
        bar.set_length(total as u64);
        for (done, item) in items.iter_mut().filter(|item| item.outcome.is_booking()).enumerate() {
            self.book_once(item, history, is_continuous[item.statement]).await.map_err(
                |error| {
                    let stopped = say!("the import stopped after {done} of {total} new payments");
                    error.context(stopped).context(item.entry.position.place())
                },
            )?;
            bar.inc(1);
        }
        bar.finish_and_clear();
        Ok(())
    }

    /// Confirms the instruction that an entry has paid.
    pub(super) async fn confirm(&mut self, item: &mut Item<'_>, number: String) -> Result<()> {
        let request = ConfirmInstructionRequest {
            request_id: String::new(),
            bank_id: self.bank,
            amount_yuan: format_fen(item.entry.fen),
            bank_reference: item.reference().unwrap_or(&number).to_owned(),
            bank_date: item.entry.date.to_string(),
            instruction_number: number,
        };
        match self.bank_client.confirm_instruction(request).await {
            Ok(reply) => self.stamp = reply.stamp,
            Err(ClientError::Rejected(rejected)) if rejected.field == "bank_date" => {
                item.outcome = Outcome::Review(ReviewReason::OutsidePeriod);
            }
            Err(error) => return Err(Error::new(error).context(item.entry.position.place())),
        }
        Ok(())
    }

    async fn book_once(
        &mut self,
        item: &mut Item<'_>,
        history: &mut History,
        is_continuous: bool,
    ) -> Result<()> {
        loop {
            let error = match self.send_dated(item).await {
                Err(error) if error.is_rejected_with("PAYMENT_BOOKED") => error,
                result => return Ok(result?),
            };
            // Somebody else has booked the payment since the history was read.
            history.journal.catch_up().await?;
            let refused_reference = item.dated_reference.clone();
            if history.mark_if_booked(item, is_continuous) {
                return Ok(());
            }
            if item.dated_reference == refused_reference {
                return Err(error.into());
            }
        }
    }

    async fn send_dated(&mut self, item: &mut Item<'_>) -> Result<(), ClientError> {
        let (date, account) = (item.entry.date.to_string(), self.bank_account.clone());
        match self.send(item, Some(BankEntry { date, account })).await {
            Err(ClientError::Rejected(rejected)) if rejected.field == "bank_entry.date" => {
                item.outcome = Outcome::Review(ReviewReason::OutsidePeriod);
                Ok(())
            }
            result => result,
        }
    }

    /// Books a payment as a deposit to the account that it names. Books it to suspense if no
    /// account is named, or if the account is unknown or closed.
    async fn send(
        &mut self,
        item: &mut Item<'_>,
        bank_entry: Option<BankEntry>,
    ) -> Result<(), ClientError> {
        let bank_reference = item.reference().expect("a planned booking has one").to_owned();
        let amount_yuan = format_fen(item.entry.fen);
        if item.outcome == Outcome::Deposit {
            self.resolve_credit_code(item).await?;
        }
        if let Some(account_id) = item.account {
            let request = DepositRequest {
                request_id: String::new(),
                account_id,
                bank_id: self.bank,
                amount_yuan: amount_yuan.clone(),
                bank_reference: bank_reference.clone(),
                bank_entry: bank_entry.clone(),
            };
            let reason = match self.registry.deposit(request).await {
                Ok(reply) => {
                    self.stamp = reply.stamp;
                    return Ok(());
                }
                Err(e) if e.is_rejected_with("UNKNOWN_ACCOUNT") => SuspenseReason::UnknownAccount,
                Err(e) if e.is_rejected_with("ACCOUNT_CLOSED") => SuspenseReason::AccountClosed,
                Err(error) => return Err(error),
            };
            (item.outcome, item.account) = (Outcome::Suspense(reason), None);
        }
        let request = DepositToSuspenseRequest {
            request_id: String::new(),
            bank_id: self.bank,
            amount_yuan,
            reference: description(item.entry),
            bank_reference,
            bank_entry,
        };
        self.stamp = self.registry.deposit_to_suspense(request).await?.stamp;
        Ok(())
    }

    /// Finds the account by the payee's credit code. If the payment also names an account number,
    /// both must identify the same account.
    async fn resolve_credit_code(&self, item: &mut Item<'_>) -> Result<(), ClientError> {
        let Some(code) = item.payee.credit_codes.first() else { return Ok(()) };
        let request = FindAccountsRequest { text: code.clone(), ..Default::default() };
        let accounts = self.registry.reads().find_accounts(request).await?.accounts;
        let found = accounts.iter().find(|account| account.uscc == *code);
        (item.outcome, item.account) = match found.map(|account| account.account_id) {
            None => (Outcome::Suspense(SuspenseReason::UnknownAccount), None),
            Some(found) if item.account.is_some_and(|number| number != found) => {
                (Outcome::Suspense(SuspenseReason::AmbiguousAccount), None)
            }
            found => (Outcome::Deposit, found),
        };
        Ok(())
    }

    pub(super) async fn report(&mut self, closing: DatedBalance) -> Result<ReportBalanceReply> {
        let request = ReportBalanceRequest {
            request_id: String::new(),
            bank_id: self.bank,
            as_of_date: closing.date.to_string(),
            balance_yuan: format_fen(closing.fen),
        };
        let reply = self.bank_client.report_balance(request).await.map_err(|error| {
            Error::new(error)
                .context("the payments are booked, but the balance report did not finish")
        })?;
        self.stamp = reply.stamp;
        Ok(reply)
    }
}

/// Joins the payer's name and the entry's texts into one line, cut to the ledger's length limit.
pub(super) fn description(entry: &Entry) -> String {
    let parts = std::iter::once(&entry.counterparty).chain(&entry.texts);
    let words: Vec<&str> = parts.flat_map(|part| part.split_whitespace()).collect();
    let line = text::plain(&words.join(" "));
    match &line[..line.floor_char_boundary(DESCRIPTION_LIMIT_BYTES)] {
        "" => entry.reference.clone().unwrap_or_default(),
        line => line.to_owned(),
    }
}
