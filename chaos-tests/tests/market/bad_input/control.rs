//! Maker-checker: the proposals and approvals that `registryctl` never sends.

use std::time::Duration;

use prost::Message as _;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ApproveRequest, ControlledCommand, ListProposalsRequest, ProposeRequest, Suspension,
    WithdrawRequest,
};
use sha2::{Digest as _, Sha256};
use tonic::Code::{FailedPrecondition, InvalidArgument, NotFound};

use super::{Bench, Refused};

/// Generous: the leader looks twice a second.
const EXPIRY_TIMEOUT: Duration = Duration::from_secs(60);

fn suspension(date: &str) -> Vec<u8> {
    let command = Command::Suspension(Suspension { date: date.to_owned() });
    ControlledCommand { command: Some(command) }.encode_to_vec()
}

fn propose(content: Vec<u8>) -> ProposeRequest {
    ProposeRequest { content: content.into(), ..Default::default() }
}

pub(crate) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    proposals(bench).await;
    approvals(bench).await?;
    expiry(bench).await
}

async fn proposals(bench: &mut Bench) {
    let unknown_kind = vec![0xfa, 0x3f, 0];
    let life =
        |time_to_live_ms| ProposeRequest { time_to_live_ms, ..propose(suspension(super::DATE)) };
    let rows: [(&str, ProposeRequest, Refused); 5] = [
        ("nothing", propose(Vec::new()), (InvalidArgument, "FIELD_MISSING", "content")),
        ("no message", propose(vec![0xff]), (InvalidArgument, "MALFORMED", "content")),
        ("of a later version", propose(unknown_kind), (InvalidArgument, "MALFORMED", "content")),
        ("for no time", life(-1), (InvalidArgument, "NOT_POSITIVE", "time_to_live_ms")),
        ("for years", life(i64::MAX), (InvalidArgument, "OUT_OF_RANGE", "time_to_live_ms")),
    ];
    for (what, request, expected) in rows {
        let outcome = bench.registry.propose(request).await;
        bench.refusals.row(&format!("proposal of {what}"), outcome, expected).await;
    }
}

async fn approvals(bench: &mut Bench) -> anyhow::Result<()> {
    let (maker, checker) = (bench.registry.clone(), bench.officers.checker().clone());
    let content = suspension(super::DATE);
    let proposal_id = maker.propose(propose(content.clone())).await?.proposal_id;
    bench.refusals.accept_changes().await?;
    let content_sha256 = Sha256::digest(&content).to_vec();
    let approve = |proposal_id, hash: &[u8]| ApproveRequest {
        proposal_id,
        content_sha256: hash.to_vec().into(),
        ..Default::default()
    };
    let rows: [(&str, ApproveRequest, Refused); 4] = [
        (
            "of another content",
            approve(proposal_id, &[7; 32]),
            (FailedPrecondition, "CONTENT_MISMATCH", "content_sha256"),
        ),
        (
            "without a hash",
            approve(proposal_id, &[]),
            (InvalidArgument, "FIELD_MISSING", "content_sha256"),
        ),
        (
            "of half a hash",
            approve(proposal_id, &[7; 16]),
            (InvalidArgument, "MALFORMED", "content_sha256"),
        ),
        (
            "of nothing",
            approve(1_000_000, &content_sha256),
            (NotFound, "UNKNOWN_PROPOSAL", "proposal_id"),
        ),
    ];
    for (what, request, expected) in rows {
        let outcome = checker.approve(request).await;
        bench.refusals.row(&format!("approval {what}"), outcome, expected).await;
    }
    maker.withdraw(WithdrawRequest { proposal_id, ..Default::default() }).await?;
    bench.refusals.accept_changes().await
}

/// Nobody asks for it: the leader ends what has had its time.
async fn expiry(bench: &mut Bench) -> anyhow::Result<()> {
    let request = ProposeRequest { time_to_live_ms: 1, ..propose(suspension(super::DATE)) };
    let proposal_id = bench.registry.propose(request).await?.proposal_id;
    let list = || ListProposalsRequest { after_proposal_id: proposal_id - 1, ..Default::default() };
    let registry = bench.registry.clone();
    let gone = || async {
        let page = registry.reads().list_proposals(list()).await?;
        anyhow::Ok(page.proposals.is_empty().then_some(()))
    };
    eventually("the proposal to expire", EXPIRY_TIMEOUT, gone).await?;
    bench.refusals.accept_changes().await
}
