//! The commands that change a loan: amendments, repayments, agreed sales and early defaults.

use std::path::PathBuf;

use anyhow::Result;
use clap::{ArgGroup, Args};
use registry_client::proto::amend_pledge_request::Step;
use registry_client::proto::bank_order::Order as BankOrder;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    AmendPledgeRequest, Amendment, PledgeReply, Repayment, VerifyPledgeReply, VerifyPledgeRequest,
};
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_support::date::Day;

use super::bank_order::page_or_propose;
use super::party::hash_of;
use super::{PledgeVersion, loan_view, stepped};
use crate::holder::order::{self, SecondPerson};

/// The flags of which an amendment needs at least one.
const TERMS: [&str; 6] =
    ["principal", "max_secured", "maturity", "warning_price", "disposal_price", "assign_to"];

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("terms").args(TERMS).required(true).multiple(true))]
pub struct Amend {
    #[command(flatten)]
    seen: PledgeVersion,
    /// New outstanding debt, in yuan.
    #[arg(long, value_name = "YUAN")]
    principal: Option<String>,
    /// New maximum secured amount, in yuan. Registry officers must confirm a higher amount.
    #[arg(long, value_name = "YUAN")]
    max_secured: Option<String>,
    /// New day on which the loan is due, YYYY-MM-DD.
    #[arg(long)]
    maturity: Option<Day>,
    /// New warning line, in yuan per tonne.
    #[arg(long)]
    warning_price: Option<String>,
    /// New disposal line, in yuan per tonne. 0 removes the line.
    #[arg(long)]
    disposal_price: Option<String>,
    /// Code of the bank that takes the loan over. That bank must accept too, and registry officers
    /// must confirm.
    #[arg(long, value_name = "BANK", value_parser = clap::value_parser!(u32).range(1..))]
    assign_to: Option<u32>,
    /// Reference of the agreement between the parties.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Repay {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Principal that the firm has repaid, in yuan. It must be less than the outstanding debt.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
    /// Reference of the payment.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct ProposeSale {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Most whole tonnes that may be sold.
    #[arg(long, value_parser = clap::value_parser!(i64).range(1..))]
    quantity: i64,
    /// Lowest price of the sale, in yuan per tonne.
    #[arg(long)]
    lowest_price: String,
    /// Reference of the agreement between the parties.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct EarlyDefault {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Amount that the firm owes the bank, in yuan with at most two decimals.
    #[arg(long, allow_hyphen_values = true)]
    claim: String,
    /// Clause of the contract that makes the loan due, and the event that it names.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    cause: String,
    /// File with the evidence of the default. Only its hash is sent and stored, so keep the file.
    #[arg(long)]
    evidence: PathBuf,
}

#[derive(Debug, Args)]
pub struct Accept {
    #[command(flatten)]
    seen: PledgeVersion,
    #[command(flatten)]
    second: SecondPerson,
}

impl Amend {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let amendment = Amendment {
            principal_yuan: self.principal.clone().unwrap_or_default(),
            max_secured_yuan: self.max_secured.clone().unwrap_or_default(),
            maturity_date: self.maturity.as_deref().unwrap_or_default().to_owned(),
            warning_price_yuan: self.warning_price.clone().unwrap_or_default(),
            disposal_price_yuan: self.disposal_price.clone().unwrap_or_default(),
            assignee_bank: self.assign_to.unwrap_or_default(),
            document: self.document.clone(),
            ..Amendment::default()
        };
        send(global, &self.seen, Step::Amendment(amendment), self.second.propose).await
    }
}

impl Repay {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        // If the read fails, the write reports the cause.
        let pledge = current(global, self.seen.pledge).await.pledge;
        let pledge = pledge.filter(|it| it.version == self.seen.version);
        let (amount_yuan, document) = (self.amount.clone(), self.document.clone());
        let step = Step::Repayment(Repayment { amount_yuan, document });
        let page = send(global, &self.seen, step, false).await?;
        Ok(match pledge.and_then(|it| it.amendment) {
            Some(_) => page.note(
                "a repayment ends the pending amendment or early default: ask again if you need it"
                    .to_owned(),
            ),
            None => page,
        })
    }
}

impl ProposeSale {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let amendment = Amendment {
            sale_tco2e: self.quantity,
            sale_lowest_price_yuan: self.lowest_price.clone(),
            document: self.document.clone(),
            ..Amendment::default()
        };
        send(global, &self.seen, Step::Amendment(amendment), self.second.propose).await
    }
}

impl EarlyDefault {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let amendment = Amendment {
            claim_yuan: self.claim.clone(),
            evidence_sha256: hash_of(&self.evidence)?.into(),
            document: self.cause.clone(),
            ..Amendment::default()
        };
        send(global, &self.seen, Step::Amendment(amendment), false).await
    }
}

impl Accept {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        send(global, &self.seen, Step::Acceptance(true), self.second.propose).await
    }
}

/// Sends a step, or proposes it to a colleague if the firm asks for that or the bank requires it.
async fn send(global: &Global, seen: &PledgeVersion, step: Step, propose: bool) -> Result<Page> {
    let PledgeVersion { pledge: pledge_id, version } = *seen;
    let order = AmendPledgeRequest { pledge_id, version, step: Some(step), ..Default::default() };
    if propose {
        return order::propose_own(global, Order::PledgeAmendment(order)).await;
    }
    let request = AmendPledgeRequest { request_id: global.write_id(), ..order.clone() };
    let page = match global.bank()?.amend_pledge(request).await {
        Ok(reply) => Ok(amended(global, &reply).await),
        Err(error) => Err(error),
    };
    page_or_propose(global, page, BankOrder::PledgeAmendment(order)).await
}

/// Shows the result of a step with the party that must act next. The step has succeeded, so a
/// failed read only leaves these details out.
async fn amended(global: &Global, reply: &PledgeReply) -> Page {
    let (page, step) = (stepped(reply), reply.pledge.unwrap_or_default());
    let found = current(global, step.pledge_id).await;
    let Some(pledge) = found.pledge.filter(|it| it.version == step.version) else { return page };
    let page = page.with_headline(loan_view::next_step(&pledge).to_owned());
    page.one_more(loan_view::debt(found.value.as_ref()))
}

/// Reads a pledge. The response is empty if the read fails.
async fn current(global: &Global, pledge_id: u64) -> VerifyPledgeReply {
    let request = VerifyPledgeRequest { pledge_id, ..Default::default() };
    let read = async { anyhow::Ok(global.reads()?.verify_pledge(request).await?) };
    read.await.unwrap_or_default()
}
