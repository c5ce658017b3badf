//! `cash confirm-instruction`: a bank confirms a payment between banks by its number.

use anyhow::Result;
use clap::Args;
use registry_client::proto::ConfirmInstructionRequest;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::Advice;

#[derive(Debug, Args)]
pub struct ConfirmInstruction {
    /// Number of the instruction, as `cash instructions` shows it, such as PAY-20211216-0.
    #[arg(long)]
    instruction: String,
    /// Amount of the payment in yuan. It is negative if the bank has paid.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
    /// The bank's own reference of the payment.
    #[arg(long)]
    bank_reference: String,
    /// Date on which the bank booked the payment, YYYY-MM-DD.
    #[arg(long)]
    bank_date: Day,
}

impl ConfirmInstruction {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ConfirmInstructionRequest {
            request_id: global.write_id(),
            bank_id: own::bank(None, global)?,
            instruction_number: self.instruction.trim().to_uppercase(),
            amount_yuan: self.amount.clone(),
            bank_reference: self.bank_reference.clone(),
            bank_date: self.bank_date.to_string(),
        };
        let record = Record::default()
            .with("instruction_number", request.instruction_number.as_str())
            .with("bank_reference", request.bank_reference.as_str());
        let reply = match global.bank()?.confirm_instruction(request).await {
            Err(error) if error.is_rejected_with("PAYMENT_BOOKED") => {
                let advice = "compare that event's amount with this payment. If it is this payment, have \
                              officers reverse it, and confirm again. If the bank has used the \
                              reference for another payment, append @ and the date to it";
                return Err(anyhow::Error::new(error).context(Advice(advice.to_owned())));
            }
            reply => reply?,
        };
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}
