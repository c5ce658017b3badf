//! Proof certificates and the public transparency log: the RPCs, and offline verification of their
//! responses. The crate `registry-audit` decodes the event that a certificate proves.
//!
//! ```no_run
//! # async fn example(connector: registry_client::Connector, policy: &str) -> Result<(), Box<dyn std::error::Error>> {
//! use registry_client::proof::{Certificate, ProofClient};
//! use registry_client::proto::CertifyPledgeRequest;
//!
//! let proofs = ProofClient::new(connector);
//! let asked = CertifyPledgeRequest { pledge_id: 17, ..Default::default() };
//! let proof = proofs.prove(proofs.certify_pledge(asked).await?).await?;
//! let certificate: Certificate = proof.certificate.parse()?;
//! certificate.verify(&policy.parse()?)?;
//! # Ok(())
//! # }
//! ```

pub use registry_proof::*;
use registry_proto::calls;
use registry_proto::registry as proto;
use registry_wording::text;

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{read_calls, role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for proofs, usable with any identity. `docs/reference/access.md` lists the calls that
/// each role may make.
#[derive(Clone, Debug)]
pub struct ProofClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(ProofClient);

impl ProofClient {
    calls!(proof_service, write_calls);
    read_calls! { at Leader:
        /// Returns an event's proof certificate, which proves that the latest log checkpoint
        /// includes the event.
        proof_service::get_proof(GetProofRequest) -> GetProofReply;
        /// Returns the latest log checkpoint.
        proof_service::get_checkpoint(GetCheckpointRequest) -> GetCheckpointReply;
    }
    read_calls! {
        /// Returns one tile, which is a fixed-size block of hashes from the journal's Merkle tree.
        proof_service::get_tile(GetTileRequest) -> GetTileReply;
        /// Returns all policies, oldest first. A policy lists the keys that must sign a log
        /// checkpoint.
        proof_service::list_policies(ListPoliciesRequest) -> ListPoliciesReply;
        /// Returns one page of participants' signing keys, and the roles that must sign.
        proof_service::list_signing_keys(ListSigningKeysRequest) -> ListSigningKeysReply;
    }

    /// Fetches the proof certificate for the event that a `certify_*` call recorded.
    ///
    /// # Errors
    /// Same as [`ProofClient::get_proof`].
    pub async fn prove(
        &self,
        it: proto::CertifyReply,
    ) -> Result<proto::GetProofReply, ClientError> {
        self.get_proof(proto::GetProofRequest { event: it.event, canonical: it.canonical }).await
    }
}

/// Drafts a policy, which lists the keys that must sign a log checkpoint. The draft requires the
/// same quorum as a Raft commit.
///
/// In the two-city layout, that is a majority of each city's nodes. In the other layouts, it is a
/// majority of all nodes. The policy lists the first key in each node's key files.
///
/// # Errors
/// `Setup` if a node has no keys, or if `origin` is not a valid log name.
pub fn draft_policy(origin: &str, nodes: &[proto::GetStatusReply]) -> Result<String, ClientError> {
    let key = |node: &proto::GetStatusReply, name: &str, kind, text: &str| {
        let node = &node.node_name;
        let public = text.parse().map_err(|_| {
            ClientError::Setup(text!(
                "{node} has no keys for signing log checkpoints: see `registryctl runbook \
                 checkpoints`"
            ))
        })?;
        NamedKey::new(name, kind, public)
            .map_err(|why| ClientError::Setup(format!("{name}: {why}")))
    };
    let (mut logs, mut lines) = (Vec::new(), Vec::new());
    let mut groups = std::collections::BTreeMap::<&str, Vec<&str>>::new();
    for node in nodes {
        let log = ["log", &key(node, origin, KeyKind::Log, &node.log_key)?.to_string()].join(" ");
        logs.extend((!logs.contains(&log)).then_some(log));
        let name = node.node_name.as_str();
        let own = key(node, &format!("{origin}/{name}"), KeyKind::Cosigner, &node.cosigner_key)?;
        lines.push(["witness", name, &own.to_string()].join(" "));
        let group = if node.layout == "dual-city" { &node.city } else { "nodes" };
        groups.entry(group).or_default().push(name);
    }
    for (group, members) in &groups {
        let most = (members.len() / 2 + 1).to_string();
        lines.push(["group", group, &most, &members.join(" ")].join(" "));
    }
    let all = groups.into_keys().collect::<Vec<_>>().join(" ");
    lines.extend([["group", "registry", "all", &all].join(" "), ["quorum", "registry"].join(" ")]);
    Ok([logs, lines].concat().join("\n") + "\n")
}
