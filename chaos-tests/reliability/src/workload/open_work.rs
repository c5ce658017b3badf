//! Pledges that are begun under `basic` controls and finished after the upgrade.
//!
//! They have no maximum secured amount and a cure period of 1 ms, which today's rules would refuse
//! in a new pledge. Each pledge waits for the upgrade after a different step of its life.

use anyhow::Context as _;
use futures::future::try_join_all;
use prost::Message as _;
use registry_chaos_tests::market::bank_of;
use registry_chaos_tests::pledging::{activation, offer};
use registry_client::proto::approve_reply::Result as Approved;
use registry_client::proto::{
    ControlledCommand, PledgeRequest, PledgeStatus, PledgeStep, ProposePledgeRequest,
};
use registry_client::{FirmClient, RegistryClient};
use sha2::{Digest as _, Sha256};
use tokio::time::sleep;

use super::pledges::last_close;
use super::{Desk, INTERVAL, Stage};
use crate::message::message;

const PLEDGOR: u64 = 2;
const TONNES: i64 = 100;

/// The step after which a pledge waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Offer,
    Acceptance,
    Proposal,
    Approval,
}

const STEPS: [Step; 4] = [Step::Offer, Step::Acceptance, Step::Proposal, Step::Approval];

impl Stage {
    /// Returns whether every pledge has reached the step at which it waits for the upgrade.
    pub(crate) fn has_open_work(&self) -> bool {
        self.waiting_pledges.get() == STEPS.len()
    }
}

pub(super) async fn run(desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    try_join_all(STEPS.map(|step| lend_and_release(&desk, step))).await?;
    desk.finished();
    Ok(())
}

async fn lend_and_release(desk: &Desk, waits_after: Step) -> anyhow::Result<()> {
    let done = async |step| {
        if step == waits_after {
            desk.stage.waiting_pledges.set(desk.stage.waiting_pledges.get() + 1);
            while !desk.stage.is_upgraded.get() {
                sleep(INTERVAL).await;
            }
        }
    };
    let officer = |number: u32| {
        let cluster = desk.cluster(&format!("registry-officer-{number}"))?;
        let calls = desk.caller(format!("registry/officer-{number}"));
        anyhow::Ok((RegistryClient::new(cluster.connector()?), calls))
    };
    let ((maker, maker_calls), (checker, checker_calls)) = (officer(1)?, officer(2)?);
    let bank = desk.bank(bank_of(PLEDGOR))?;
    let bank_calls = desk.caller(format!("bank/{}", bank_of(PLEDGOR)));
    let id = format!("open-work-{waits_after:?}");

    let PledgeStep { pledge_id, version, .. } = offer_basic_terms(desk, &maker, &id).await?;
    done(Step::Offer).await;

    let accept = async |request_id| {
        bank.accept_pledge(PledgeRequest { request_id, pledge_id, version }).await
    };
    let accepted = bank_calls.insist("accept", &id, accept).await?.pledge.context("a pledge")?;
    done(Step::Acceptance).await;

    let command = Some(activation(pledge_id, accepted.version));
    let content = ControlledCommand { command }.encode_to_vec();
    let propose = async |id: String| {
        maker.propose(message!(ProposeRequest { request_id: id, content: content.clone() })).await
    };
    let proposal = maker_calls.insist("propose: recognise", &id, propose).await?.proposal_id;
    done(Step::Proposal).await;

    let approve = async |id: String| {
        let hash = Sha256::digest(&content).to_vec();
        let request = message!(ApproveRequest {
            request_id: id,
            proposal_id: proposal,
            content_sha256: hash
        });
        checker.approve(request).await
    };
    let approved = checker_calls.insist("approve: recognise", &id, approve).await?;
    let Some(Approved::Pledge(PledgeStep { version, .. })) = approved.result else {
        anyhow::bail!("the activation of pledge {pledge_id} returned {approved:?}");
    };
    done(Step::Approval).await;

    let release = async |request_id| {
        bank.release_whole_pledge(PledgeRequest { request_id, pledge_id, version }).await
    };
    let released = bank_calls.insist("release", &format!("{id}:release"), release).await?;
    let status = released.pledge.context("a pledge")?.status();
    anyhow::ensure!(status == PledgeStatus::Released, "pledge {pledge_id} is {status:?}");
    Ok(())
}

/// Repeats the offer until it is made. It needs a close, and fails if another close comes first.
async fn offer_basic_terms(
    desk: &Desk,
    registry: &RegistryClient,
    id: &str,
) -> anyhow::Result<PledgeStep> {
    let firm = FirmClient::new(desk.cluster(&format!("firm-{PLEDGOR}"))?.connector()?);
    let calls = desk.caller(format!("firm/{PLEDGOR}"));
    let mut attempt = 0_u64;
    loop {
        attempt += 1;
        sleep(10 * INTERVAL).await;
        let Some(close) = last_close(registry.reads()).await? else { continue };
        let mut offered = offer(PLEDGOR, bank_of(PLEDGOR), TONNES, &close);
        offered.max_secured_yuan.clear();
        offered.terms.as_mut().context("an offer's terms")?.cure_period_ms = 1;
        let propose = async |request_id| {
            firm.propose_pledge(ProposePledgeRequest { request_id, ..offered.clone() }).await
        };
        if let Some(reply) = calls.write("pledge", &format!("{id}.{attempt}"), propose).await {
            return reply.pledge.context("a pledge");
        }
    }
}
