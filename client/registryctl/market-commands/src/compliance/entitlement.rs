//! `compliance entitlement` and `compliance carry-entitlement`.

use anyhow::Result;
use clap::Args;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{CarriedEntitlements, CarriedSteps};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

use super::listing::Obligation;
use crate::controls::control;

#[derive(Debug, Args)]
pub struct CarryEntitlement {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Vintage of the allocation, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Tonnes that the previous system gave the firm, minus recalls. Enter 0 if it gave nothing.
    #[arg(long, allow_negative_numbers = true)]
    given: i64,
    /// Tonnes that the previous system withheld for deductions.
    #[arg(long, allow_negative_numbers = true)]
    withheld: Option<i64>,
    /// Final allocation in tonnes before deductions, if it was already decided.
    #[arg(long, allow_negative_numbers = true)]
    final_allocation: Option<i64>,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl CarryEntitlement {
    pub(super) async fn propose(&self, global: &Global) -> Result<Page> {
        let line = CarriedSteps {
            account_id: self.account.number(global).await?,
            instrument: self.instrument.clone(),
            given_tco2e: self.given,
            withheld_tco2e: self.withheld.unwrap_or_default(),
            final_allocation_tco2e: self.final_allocation.unwrap_or_default(),
            is_final: self.final_allocation.is_some(),
        };
        let order = CarriedEntitlements { lines: vec![line], document: self.document.clone() };
        control::propose(global, Command::CarriedEntitlements(order)).await
    }
}

pub(super) async fn show(query: &Obligation, global: &Global) -> Result<Page> {
    let request = query.request(global).await?;
    let record = Record::default().with("account_id", request.account_id);
    let reply = global.reads()?.get_entitlement(request).await?;
    let once_final = |tonnes: i64| reply.is_final.then(|| tonnes.to_string());
    let record = record
        .with("instrument", reply.instrument.as_str())
        .with("final_allocation_tco2e", once_final(reply.final_allocation_tco2e))
        .with("given_tco2e", reply.given_tco2e.to_string())
        .with("withheld_tco2e", reply.withheld_tco2e.to_string())
        .with("recalled_tco2e", reply.recalled_tco2e.to_string())
        .with("pending_recall_tco2e", reply.pending_recall_tco2e.to_string())
        .with("still_due_tco2e", once_final(reply.still_due_tco2e))
        .with("inherited_tco2e", reply.inherited_tco2e.to_string())
        .with("unexplained_tco2e", reply.unexplained_tco2e.to_string());
    let page = Page::default().one(record);
    // A row of zeros would look like a statement that the previous system gave nothing.
    let carried =
        reply.carried.filter(|it| it.given_tco2e != 0 || it.withheld_tco2e != 0 || it.is_final);
    Ok(page.list("earlier_steps", carried.as_slice(), carried_view).stamp(stamp(reply.stamp)))
}

pub(crate) fn carried_view(line: &CarriedSteps) -> Record {
    let due = line.final_allocation_tco2e;
    Record::default()
        .with("account_id", line.account_id)
        .with("instrument", line.instrument.as_str())
        .with("given_tco2e", line.given_tco2e.to_string())
        .with("withheld_tco2e", line.withheld_tco2e.to_string())
        .with("final_allocation_tco2e", (line.is_final || due != 0).then(|| due.to_string()))
}
