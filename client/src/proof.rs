//! Certificates and the public log: the calls, and what verifies their answers without a node.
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
//! let event = registry_client::journal::Event::from_bytes(&certificate.event)?;
//! # Ok(())
//! # }
//! ```

pub use registry_proof::*;
use registry_proto::registry as proto;
use registry_proto::registry::proof_service_client::ProofServiceClient;

use crate::calls::{read_calls, role_client, write_calls};
use crate::connect::Connector;
use crate::error::ClientError;
use crate::reads::ReadClient;

/// Of any identity; `docs/reference/access.md` says who may ask for what.
#[derive(Clone, Debug)]
pub struct ProofClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(ProofClient);

impl ProofClient {
    write_calls! { ProofServiceClient:
        /// Writes down as an event how a pledge stands.
        certify_pledge(proto::CertifyPledgeRequest) -> proto::CertifyReply;
        /// The same of a year whose obligation is met.
        certify_compliance(proto::CertifyComplianceRequest) -> proto::CertifyReply;
        /// The same of a voluntary cancellation.
        certify_cancellation(proto::CertifyCancellationRequest) -> proto::CertifyReply;
        /// The same of a surrender that is approved.
        certify_surrender(proto::CertifySurrenderRequest) -> proto::CertifyReply;
        /// The same of an account's period.
        certify_statement(proto::CertifyStatementRequest) -> proto::CertifyReply;
    }
    read_calls! { ProofServiceClient at Leader:
        /// An event under the newest checkpoint.
        get_proof(proto::GetProofRequest) -> proto::GetProofReply;
        /// The newest checkpoint.
        get_checkpoint(proto::GetCheckpointRequest) -> proto::GetCheckpointReply;
    }
    read_calls! { ProofServiceClient:
        /// Hashes of the tree.
        get_tile(proto::GetTileRequest) -> proto::GetTileReply;
        /// Every policy, the latest last.
        list_policies(proto::ListPoliciesRequest) -> proto::ListPoliciesReply;
        /// One page of participants' keys, and who must sign.
        list_signing_keys(proto::ListSigningKeysRequest) -> proto::ListSigningKeysReply;
    }

    /// The certificate of what was just written down.
    ///
    /// # Errors
    /// As [`ProofClient::get_proof`].
    pub async fn prove(
        &self,
        it: proto::CertifyReply,
    ) -> Result<proto::GetProofReply, ClientError> {
        self.get_proof(proto::GetProofRequest { event: it.event, canonical: it.canonical }).await
    }
}

/// The text of a policy that asks what a commit asks: most nodes of each of two cities, or of all
/// nodes together in the other layouts. It names the first key of each node's files.
///
/// # Errors
/// `Setup` when a node has no keys, or the origin cannot be one.
pub fn draft_policy(origin: &str, nodes: &[proto::GetStatusReply]) -> Result<String, ClientError> {
    let key = |node: &proto::GetStatusReply, name: &str, kind, text: &str| {
        let node = &node.node_name;
        let public = text.parse().map_err(|_| {
            ClientError::Setup(format!(
                "{node} has no keys for checkpoints: `registryctl runbook checkpoints`"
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
