//! Insured loans that default. The insurer takes each claim over, and then waives it.
//!
//! A cure period lasts at least a day, so a loan defaults only after the simulation has left all
//! nodes down for weeks. One loan is made before the faults begin, so that it precedes those weeks.
//! Another loan follows each close. The warning price is the close itself, so that any lower price
//! makes a margin call.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::market::{bank_of, deposit};
use registry_chaos_tests::pledging::{Close, activation, offer};
use registry_client::proto::{PledgeRequest, PledgeStep, ProposePledgeRequest};
use registry_client::{BankClient, Connector, FirmClient, GreenFinanceClient, TwoOfficers};
use tokio::time::sleep;

use super::officers::Officers;
use super::pledges::last_close;
use super::{Caller, Desk, HOLDER as INSURER, INSURED};
use crate::message::message;

const RETRY_INTERVAL: Duration = Duration::from_millis(60);
const TONNES: i64 = 100;
const CLAIM_YUAN: &str = "1000.00";

/// Gives the insurer the money for the claims, and makes the first loan.
pub(super) async fn set_up(desk: &Desk, officers: &TwoOfficers) -> anyhow::Result<()> {
    officers.deposit(deposit("", INSURER, "1000000.00")).await.context("funding the insurer")?;
    let loans = Loans::new(desk)?;
    if let Some(close) = last_close(loans.officers.reads()).await? {
        desk.stage.first_loan.set(loans.lend("insured-0", &terms(desk, &close)?).await);
    }
    Ok(())
}

fn terms(desk: &Desk, close: &Close) -> anyhow::Result<ProposePledgeRequest> {
    let mut offered = offer(INSURED, bank_of(INSURER), TONNES, close);
    let terms = offered.terms.as_mut().context("an offer's terms")?;
    terms.warning_price_yuan.clone_from(&terms.reference_price_yuan);
    // A lower claim than the debt would wait for officers.
    CLAIM_YUAN.clone_into(&mut terms.principal_yuan);
    terms.maturity_date = desk.date_after(2)?;
    Ok(offered)
}

struct Party {
    connector: Connector,
    calls: Caller,
}

impl Party {
    fn new(desk: &Desk, role: &str, number: u64) -> anyhow::Result<Self> {
        let connector = desk.cluster(&format!("{role}-{number}"))?.connector()?;
        Ok(Self { connector, calls: desk.caller(format!("{role}/{number}")) })
    }

    /// Names an insurer, or removes the insurer if `insurer` is 0.
    async fn set_insurer(&self, id: &str, pledge: u64, insurer: u64) -> Option<()> {
        let finance = GreenFinanceClient::new(self.connector.clone());
        let policy = if insurer == 0 { "" } else { "Policy 1" };
        let set = async |id: String| {
            let request = message!(SetInsurerRequest {
                request_id: id,
                pledge_id: pledge,
                insurer_account_id: insurer,
                insurance_policy: policy
            });
            finance.set_insurer(request).await
        };
        self.calls.insist("SetInsurer", id, set).await.ok().map(drop)
    }
}

struct Loans {
    borrower: Party,
    bank: Party,
    insurer: Party,
    officers: Officers,
}

pub(super) async fn run(desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let loans = Loans::new(&desk)?;
    let mut running: VecDeque<PledgeStep> = desk.stage.first_loan.get().into_iter().collect();
    let mut last_loan_date = String::new();
    for round in 1_u64.. {
        // The last day ends after the faults, so the last round finds a working cluster.
        let (id, is_last) = (format!("insured-{round}"), desk.stage.are_days_over.get());
        if let Some(&oldest) = running.front()
            && Box::pin(loans.declare_default(&format!("{id}:default"), oldest)).await
        {
            Box::pin(loans.settle_claim(&id, oldest.pledge_id)).await;
            running.pop_front();
        }
        if desk.works()
            && let Some(close) = last_close(loans.officers.reads()).await?
            && close.date != last_loan_date
            && let Some(pledge) = Box::pin(loans.lend(&id, &terms(&desk, &close)?)).await
        {
            running.push_back(pledge);
            last_loan_date = close.date;
        }
        if is_last {
            break;
        }
        sleep(RETRY_INTERVAL).await;
    }
    desk.finished();
    Ok(())
}

impl Loans {
    fn new(desk: &Desk) -> anyhow::Result<Self> {
        Ok(Self {
            borrower: Party::new(desk, "firm", INSURED)?,
            bank: Party::new(desk, "bank", bank_of(INSURER).into())?,
            insurer: Party::new(desk, "firm", INSURER)?,
            officers: Officers::new(desk)?,
        })
    }

    /// Returns an active and insured pledge, unless a step fails.
    async fn lend(&self, id: &str, offered: &ProposePledgeRequest) -> Option<PledgeStep> {
        let firm = FirmClient::new(self.borrower.connector.clone());
        let propose = async |request_id| {
            firm.propose_pledge(ProposePledgeRequest { request_id, ..offered.clone() }).await
        };
        let proposed = self.borrower.calls.write("pledge", id, propose).await?;
        let PledgeStep { pledge_id, version, .. } = proposed.pledge?;
        let bank = BankClient::new(self.bank.connector.clone());
        let accept = async |request_id| {
            bank.accept_pledge(PledgeRequest { request_id, pledge_id, version }).await
        };
        let accepted = self.bank.calls.insist("accept", id, accept).await.ok()?.pledge?;
        self.officers.carry_out("recognise", id, activation(pledge_id, accepted.version)).await?;
        self.borrower.set_insurer(&format!("{id}:name"), pledge_id, INSURER).await?;
        self.bank.set_insurer(&format!("{id}:remove"), pledge_id, 0).await?;
        self.borrower.set_insurer(&format!("{id}:again"), pledge_id, INSURER).await?;
        Some(accepted)
    }

    /// Returns whether the registry accepted the default.
    async fn declare_default(&self, id: &str, pledge: PledgeStep) -> bool {
        let bank = BankClient::new(self.bank.connector.clone());
        let declare = async |id: String| {
            let request = message!(DeclareDefaultRequest {
                request_id: id,
                pledge_id: pledge.pledge_id,
                version: pledge.version,
                claim_yuan: CLAIM_YUAN,
                evidence_sha256: vec![7_u8; 32]
            });
            bank.declare_default(request).await
        };
        self.bank.calls.write("default", id, declare).await.is_some()
    }

    async fn settle_claim(&self, id: &str, pledge: u64) {
        let finance = GreenFinanceClient::new(self.insurer.connector.clone());
        let take_over = async |id: String| {
            let request = message!(TakeOverClaimRequest {
                request_id: id,
                account_id: INSURER,
                pledge_id: pledge,
                amount_yuan: CLAIM_YUAN
            });
            finance.take_over_claim(request).await
        };
        self.insurer.calls.write("TakeOverClaim", id, take_over).await;
        let waive = async |id: String| {
            let request = message!(WaiveClaimRequest {
                request_id: id,
                account_id: INSURER,
                pledge_id: pledge
            });
            finance.waive_claim(request).await
        };
        self.insurer.calls.write("WaiveClaim", &format!("{id}:waive"), waive).await;
    }
}
