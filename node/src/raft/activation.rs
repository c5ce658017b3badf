//! Activates, in a new registry, the newest rules version that every member supports.
//!
//! The genesis always starts a ledger at version 1 of the rules. Ordinary maker-checker commands,
//! which every release understands, then activate the later versions. The maker is the
//! bootstrapping node and the checker is the operator who requested the bootstrap. Their actor
//! names start with `registry/founding`, so auditors of every release treat both as the registry
//! itself. No TLS certificate can have such a name.

use std::time::Duration;

use futures::future::try_join_all;
use prost::Message as _;
use registry_core::ids::new_request_id;
use registry_ledger::{FIRST_RULES, Receipt};
use registry_proto::registry::controlled_command::Command as Controlled;
use registry_proto::registry::{
    ApproveRequest, ControlledCommand, ParameterChange, ParameterName, ProposeRequest,
    RulesActivation,
};
use registry_proto::storage::Approve;
use registry_proto::storage::log_command::Command;

use crate::raft::consensus::Consensus;

/// The document reference that the ledger stores with the decisions made during the bootstrap.
const DOCUMENT: &str = "founding of the registry";
/// How long a command is retried while the new cluster has no leader or no quorum.
const BOOTSTRAP_COMMAND_TIMEOUT: Duration = Duration::from_secs(30);
/// Prefix of the maker's and the checker's actor names during the bootstrap. The node id or the
/// operator's name is appended to it.
const FOUNDING: &str = "registry/founding";

impl Consensus {
    /// Activates each rules version up to and including `through`, with the bootstrapping operator
    /// as the checker.
    pub(in crate::raft) async fn begin_with_rules(
        &self,
        operator: &str,
        through: u32,
    ) -> anyhow::Result<()> {
        let activations = (FIRST_RULES + 1..=through).map(|rules_version| {
            Controlled::RulesActivation(RulesActivation {
                rules_version,
                document: DOCUMENT.to_owned(),
            })
        });
        self.decide_at_bootstrap(operator, activations.collect()).await
    }

    /// Sets the parameter `controls` of a new registry to `strict`.
    pub(crate) async fn begin_with_strict_controls(&self, operator: &str) -> anyhow::Result<()> {
        let is_restored = self.ledger().read().await.ledger.restoration().is_some();
        anyhow::ensure!(
            !is_restored,
            "cannot set strict controls at bootstrap: a restored registry keeps the parameters \
             of its backup"
        );
        let change = ParameterChange {
            name: ParameterName::Controls.into(),
            value: "strict".to_owned(),
            document: DOCUMENT.to_owned(),
            ..Default::default()
        };
        self.decide_at_bootstrap(operator, vec![Controlled::ParameterChange(change)]).await
    }

    /// Proposes the commands with this node as the maker, then approves them in order with the
    /// operator as the checker.
    async fn decide_at_bootstrap(
        &self,
        operator: &str,
        commands: Vec<Controlled>,
    ) -> anyhow::Result<()> {
        let own = self.inner.config.node.id;
        let (maker, checker) = (format!("{FOUNDING}/node/{own}"), format!("{FOUNDING}/{operator}"));
        let proposing = commands.into_iter().map(async |command| {
            let content = ControlledCommand { command: Some(command) }.encode_to_vec();
            let request_id = new_request_id()?;
            let propose =
                ProposeRequest { request_id, content: content.clone().into(), time_to_live_ms: 0 };
            let answer = self
                .propose_as(maker.clone(), Command::Propose(propose), BOOTSTRAP_COMMAND_TIMEOUT)
                .await?;
            anyhow::Ok((answer, content))
        });
        let proposed = try_join_all(proposing).await?;
        // Approve sequentially, because versions must be activated in order.
        for (answer, content) in proposed {
            let Receipt::Proposed { proposal, content_sha256, .. } = answer.outcome? else {
                anyhow::bail!("unexpected response to a proposal");
            };
            let approval = ApproveRequest {
                request_id: new_request_id()?,
                proposal_id: proposal.0,
                content_sha256: content_sha256.to_vec().into(),
            };
            let approve =
                Approve { request: Some(approval), content: content.into(), ..Default::default() };
            self.propose_as(checker.clone(), Command::Approve(approve), BOOTSTRAP_COMMAND_TIMEOUT)
                .await?
                .outcome?;
        }
        Ok(())
    }
}
