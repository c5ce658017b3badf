//! Somebody who has pledges certified and follows the checkpoints, while officers change the
//! policy; and the keys with which the exchange, the banks and the power plant sign.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::proving::accept_policy;
use registry_client::proof::{
    Certificate, Policy, ProofClient, SecretKey, SignedCheckpoint, draft_policy,
};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    CertifyPledgeRequest, GetCheckpointRequest, ListPoliciesRequest, PolicyChange, SignatureDemand,
    SigningKeyRegistration,
};
use registry_client::{OperatorClient, TwoOfficers};
use registry_pki::SAMPLE_BANKS;
use sha2::{Digest as _, Sha256};
use tokio::time::sleep;

use super::officers::Officers;
use super::{Desk, INTERVAL, PLANT};
use crate::check::Broken;

const ORIGIN: &str = "ets.example/reliability";
const ASKS_EVERY: Duration = Duration::from_millis(100);

/// As the log names them, and as their files do.
fn signers() -> impl Iterator<Item = (String, String)> {
    let banks = SAMPLE_BANKS.into_iter().map(|bank| ("bank", bank.to_string()));
    let all = banks.chain([("exchange", "sh".to_owned()), ("firm", PLANT.to_string())]);
    all.map(|(role, name)| (format!("{role}/{name}"), format!("{role}-{name}")))
}

/// Returns the path of a user's signing key. A client uses it only once the key is registered.
pub(super) fn key_file(pki: &Path, user: &str) -> PathBuf {
    pki.join(format!("{user}.signing.key"))
}

fn key_of(name: &str) -> String {
    SecretKey::pem_of_seed(&Sha256::digest(name).into())
}

/// Keys are in the ledger, so the same seed needs the same keys.
pub(super) fn fix_keys(pki: &Path) -> anyhow::Result<()> {
    std::fs::write(pki.join("log.key"), key_of("log"))?;
    for node in std::fs::read_dir(pki.join("nodes"))? {
        let node = node?;
        std::fs::write(node.path().join("log.key"), key_of("log"))?;
        std::fs::write(
            node.path().join("cosigner.key"),
            key_of(&node.file_name().to_string_lossy()),
        )?;
    }
    signers().try_for_each(|(_, user)| Ok(std::fs::write(key_file(pki, &user), key_of(&user))?))
}

/// The policy is in force, and the exchange and the banks must sign.
pub(super) async fn set_up(
    desk: &Desk,
    operator: &OperatorClient,
    officers: &TwoOfficers,
) -> anyhow::Result<()> {
    // Spare machines do not answer.
    let nodes = operator.statuses(0).await.into_iter().filter_map(|node| node.status.ok());
    let nodes: Vec<_> = nodes.collect();
    let policy = draft_policy(ORIGIN, &nodes)?;
    accept_policy(&desk.site.pki, &policy)?;
    let mut orders = vec![Command::PolicyChange(PolicyChange { policy })];
    for (holder, user) in signers() {
        let public_key = SecretKey::from_pem(key_of(&user).as_bytes())?.public().to_string();
        let document = "declaration 1".to_owned();
        orders.push(Command::SigningKeyRegistration(SigningKeyRegistration {
            holder,
            public_key,
            document,
        }));
    }
    orders.extend(["exchange", "bank"].map(|role| {
        let (role, from_date) = (role.to_owned(), "2021-01-01".to_owned());
        Command::SignatureDemand(SignatureDemand {
            role,
            from_date,
            document: "notice 1".to_owned(),
        })
    }));
    let carried_out = orders.into_iter().map(|order| officers.carry_out("", order));
    futures::future::try_join_all(carried_out).await.context("setting up proofs")?;
    desk.stage.signs.set(true);
    Ok(())
}

pub(super) async fn run(mut desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let proofs = ProofClient::new(desk.cluster("registry-officer-2")?.connector()?);
    let (officers, mut text, mut seen) = (Officers::new(&desk)?, None, 0);
    let mut changes = 0;
    loop {
        sleep(ASKS_EVERY).await;
        if !desk.works() {
            break;
        }
        if text.is_none() {
            let listed = proofs.list_policies(ListPoliciesRequest::default()).await;
            text = listed.ok().and_then(|mut all| all.policies.pop()).map(|first| first.policy);
        }
        let Some(text) = &text else { continue };
        // All of them have the same keys.
        if desk.rng.chance(5) {
            changes += 1;
            let policy = format!("# {changes}\n{text}");
            accept_policy(&desk.site.pki, &policy)?;
            let change = Command::PolicyChange(PolicyChange { policy });
            officers.carry_out("a policy", &format!("policy-{changes}"), change).await;
        }
        let policy: Policy = text.parse()?;
        let asked = CertifyPledgeRequest { pledge_id: 1 + desk.rng.below(3), ..Default::default() };
        seen = seen.max(certify(&desk, &proofs, &policy, asked).await?);
        seen = seen.max(checkpoint(&desk, &proofs, &policy, seen).await?.unwrap_or(0));
    }
    desk.finished();
    Ok(())
}

/// The event that was written; 0 without one.
async fn certify(
    desk: &Desk,
    proofs: &ProofClient,
    policy: &Policy,
    asked: CertifyPledgeRequest,
) -> anyhow::Result<u64> {
    let Ok(written) = proofs.certify_pledge(asked).await else { return Ok(0) };
    let event = written.event;
    if let Ok(proof) = proofs.prove(written).await {
        let certificate: Certificate = proof.certificate.parse()?;
        let verified = certificate.verify(policy);
        Broken::WrongRead.unless(verified.is_ok() == proof.lacking.is_empty(), || {
            format!("the certificate of event {event} lacks {:?}: {verified:?}", proof.lacking)
        })?;
        desk.history.signed(certificate.signed.checkpoint);
    }
    Ok(event)
}

/// The events of the newest checkpoint, if it has enough signatures.
async fn checkpoint(
    desk: &Desk,
    proofs: &ProofClient,
    policy: &Policy,
    seen: u64,
) -> anyhow::Result<Option<u64>> {
    let Ok(reply) = proofs.get_checkpoint(GetCheckpointRequest {}).await else { return Ok(None) };
    let signed: SignedCheckpoint = reply.checkpoint.parse()?;
    let (size, checked) = (signed.checkpoint.size, policy.check(&signed));
    Broken::Lost
        .unless(size >= seen, || format!("a checkpoint of {size} events after one of {seen}"))?;
    Broken::WrongRead.unless(checked.is_ok() == reply.lacking.is_empty(), || {
        format!("the checkpoint of {size} events lacks {:?}: {checked:?}", reply.lacking)
    })?;
    desk.history.signed(signed.checkpoint);
    Ok(checked.ok().map(|_| size))
}

/// No node has met two histories; and where all are there that the policy names, they sign, and
/// have signed each policy under the one before.
pub(super) async fn in_the_end(
    desk: &Desk,
    operator: &OperatorClient,
    are_all_there: bool,
) -> anyhow::Result<()> {
    let proofs = ProofClient::new(desk.cluster("registry-officer-2")?.connector()?);
    loop {
        for node in operator.statuses(0).await.into_iter().filter_map(|node| node.status.ok()) {
            let alarm = node.alarm_list.iter().find(|alarm| alarm.code == "HISTORIES_DIFFER");
            Broken::Divergent
                .unless(alarm.is_none(), || format!("{}: {alarm:?}", node.node_name))?;
        }
        if !are_all_there {
            return Ok(());
        }
        let policies = proofs.list_policies(ListPoliciesRequest::default()).await;
        if let Ok([first, later @ ..]) = policies.as_ref().map(|reply| &reply.policies[..])
            && later.iter().all(|policy| policy.handed_over)
            && checkpoint(desk, &proofs, &first.policy.parse()?, 0).await?.is_some()
        {
            return Ok(());
        }
        sleep(INTERVAL * 10).await;
    }
}
