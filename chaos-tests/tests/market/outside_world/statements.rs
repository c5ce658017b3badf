//! Imports a bank's statement with `registryctl`, and applies the documented remedy to each entry
//! that needs review.

use anyhow::{Context as _, Result, bail, ensure};
use registry_chaos_tests::cluster::registryctl_command;
use registry_client::amount::format_fen;
use registry_client::proto::{ConfirmInstructionRequest, ReportBalanceRequest};
use serde_json::Value;
use time::Date;

use super::bank::{Entry, Purpose, statement};
use super::incidents::Incident;
use super::payments::MISTYPED_FACTOR;
use super::registry::FIRST_DATE;
use super::world::World;

impl World {
    pub(super) async fn import_statement(&mut self, bank: u32) -> Result<()> {
        Box::pin(self.reconcile(bank))
            .await
            .with_context(|| format!("the statement of bank {bank}"))
    }

    async fn reconcile(&mut self, bank: u32) -> Result<()> {
        let entries = std::mem::take(&mut self.bank(bank).entries);
        let (mut files, date) = (vec![&entries[..]], entries[0].date);
        // A bank's first statement has no earlier balance that could reveal a gap.
        let can_have_gap = entries.len() > 1 && date > FIRST_DATE;
        if can_have_gap && self.incidents.occurs(Incident::StatementOmitted) {
            let (morning, evening) = entries.split_at(1);
            let outcome = format!("{:?}", self.import(bank, &[evening], &[]).await);
            ensure!(outcome.contains("add the missing statements"), "no gap was found: {outcome}");
            files = vec![evening, morning];
        }
        let is_in_parts = entries.iter().any(|it| matches!(it.purpose, Purpose::SettlementPart(_)));
        let is_paid_wrongly = is_in_parts || self.late_payment.is_some();
        let mut matches = Vec::new();
        for (entry, line) in entries.iter().zip(self.import(bank, &files, &[]).await?) {
            // Every other reason for a review has its own mistake in the entry's purpose.
            let is_doubtful = line["reason"] == "POSSIBLY_SETTLEMENT";
            ensure!(is_paid_wrongly || !is_doubtful, "a needless review of {entry:?}");
            self.review(entry, &line).await.with_context(|| format!("{entry:?}: {line}"))?;
            if line["reason"] == "POSSIBLY_BOOKED" {
                let words = line["explanation"].as_str().unwrap_or_default().split([' ', ',']);
                let named = words.skip_while(|word| *word != "--match").nth(1);
                matches.push(format!("--match={}", named.context("the review has no remedy")?));
            }
        }
        if !matches.is_empty() {
            self.import(bank, &files, &matches).await?;
        }
        self.reject_unpaid_withdrawal(bank).await?;
        if self.incidents.occurs(Incident::ImportRepeated) {
            for (entry, line) in entries.iter().zip(self.import(bank, &files, &[]).await?) {
                let expected = match entry.purpose {
                    Purpose::Settlement(_) => "SETTLEMENT",
                    Purpose::SettlementPart(_) => "REVIEW",
                    _ if entry.fen < 0 => "PAID_OUT",
                    _ => "ALREADY_BOOKED",
                };
                ensure!(line["result"] == expected, "the repeated import of {entry:?} gave {line}");
            }
        }
        if self.incidents.occurs(Incident::ReportMistyped) {
            let fen = self.bank(bank).balance_fen;
            self.report(bank, date, fen / MISTYPED_FACTOR).await?;
            self.report(bank, date, fen).await?;
        }
        Ok(())
    }

    /// Runs `bank import` as the bank, and returns its result for each entry.
    async fn import(&self, bank: u32, files: &[&[Entry]], flags: &[String]) -> Result<Vec<Value>> {
        let (plan, mut command) = (self.registry.cluster.plan(), registryctl_command()?);
        command.args(["bank", "import", "--output", "json"]).args(flags);
        for (index, entries) in files.iter().enumerate() {
            let path = plan.work_dir().join(format!("statement-{bank}-{index}.csv"));
            std::fs::write(&path, statement(entries))?;
            command.arg(path);
        }
        command.arg("--endpoints").arg(plan.endpoints().join(","));
        command.arg("--identity").arg(plan.pki_dir().join(format!("bank-{bank}")));
        let output = command.output().await?;
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        let page: Value = serde_json::from_slice(&output.stdout).context(error)?;
        let code = if page["review_count"] == 0 { 0 } else { 3 };
        ensure!(output.status.code() == Some(code), "{}: {page}", output.status);
        let lines = page["entries"].as_array().cloned().unwrap_or_default();
        ensure!(lines.len() == files.concat().len(), "entries are missing: {page}");
        Ok(lines)
    }

    /// Checks the import's result against the entry's real purpose, and does the clerk's part.
    async fn review(&mut self, entry: &Entry, line: &Value) -> Result<()> {
        let text = |key: &str| line[key].as_str().unwrap_or_default();
        let result = if text("result") == "REVIEW" { text("reason") } else { text("result") };
        match (&entry.purpose, result) {
            (Purpose::Deposit, "DEPOSIT")
            | (Purpose::BookedByHand, "ALREADY_BOOKED")
            | (Purpose::BookedUnderInventedReference, "POSSIBLY_BOOKED")
            | (Purpose::Payout, "PAID_OUT")
            | (Purpose::Settlement(_), "SETTLEMENT")
            | (Purpose::SettlementPart(None), "POSSIBLY_SETTLEMENT") => {}
            (Purpose::SettlementPart(Some((number, fen))), "POSSIBLY_SETTLEMENT") => {
                let request = ConfirmInstructionRequest {
                    bank_id: entry.bank,
                    instruction_number: number.clone(),
                    amount_yuan: format_fen(*fen),
                    bank_reference: entry.booking_reference(),
                    bank_date: entry.date.to_string(),
                    ..Default::default()
                };
                self.registry.banks[&entry.bank].confirm_instruction(request).await?;
            }
            (Purpose::Anonymous, "SUSPENSE") => {
                self.suspense.push((entry.clone(), text("bank_reference").to_owned()));
            }
            (Purpose::Deposit | Purpose::Anonymous, "POSSIBLY_SETTLEMENT") => {
                self.book_after_review(entry).await?
            }
            (Purpose::Mistyped(reversal), "BOOKED_DIFFERENTLY") => {
                self.registry.reverse(reversal.clone()).await?;
                self.book_after_review(entry).await?;
            }
            (Purpose::UnconfirmedWithdrawal(withdrawal), "UNCONFIRMED_WITHDRAWAL") => {
                self.confirm_withdrawal(entry.bank, *withdrawal, entry.date).await?;
            }
            _ => bail!("the import misjudged the entry"),
        }
        Ok(())
    }

    async fn book_after_review(&mut self, entry: &Entry) -> Result<()> {
        if entry.account.is_none() {
            self.suspense.push((entry.clone(), entry.booking_reference()));
        }
        Ok(self.book_by_hand(entry).await?)
    }

    async fn report(&self, bank_id: u32, date: Date, fen: i64) -> Result<()> {
        let (as_of_date, balance_yuan) = (date.to_string(), format_fen(fen));
        let request =
            ReportBalanceRequest { bank_id, as_of_date, balance_yuan, ..Default::default() };
        self.registry.banks[&bank_id].report_balance(request).await?;
        Ok(())
    }
}
