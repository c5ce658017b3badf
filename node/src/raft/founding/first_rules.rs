//! A new registry begins with the newest rules that every member knows. Its genesis means
//! the first version, as every genesis does; behind it come the commands by which maker and
//! checker put a later one in force, here the node that founds the cluster and the operator
//! who asked it to. Members of every release know them, and auditors of every release take
//! both for the registry's own, which its founding is; no certificate has such a name.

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

/// What the decision refers to.
const DOCUMENT: &str = "founding of the registry";
/// How long a command may find no leader, or no quorum: a new cluster settles first.
const PATIENCE: Duration = Duration::from_secs(30);
/// In whose name, with who it is behind it.
const FOUNDING: &str = "registry/founding";

impl Consensus {
    /// Puts the versions of the rules in force up to this one, each in the name of the
    /// operator who founds the cluster.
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
        anyhow::ensure!(!is_restored, "a restored registry keeps its parameters");
        let change = ParameterChange {
            name: ParameterName::Controls.into(),
            value: "strict".to_owned(),
            document: DOCUMENT.to_owned(),
            ..Default::default()
        };
        self.decide_at_bootstrap(operator, vec![Controlled::ParameterChange(change)]).await
    }

    /// Proposes the commands in this node's name, and approves them in order in the operator's.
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
            let answer =
                self.propose_as(maker.clone(), Command::Propose(propose), PATIENCE).await?;
            anyhow::Ok((answer, content))
        });
        let proposed = try_join_all(proposing).await?;
        // One version after the other.
        for (answer, content) in proposed {
            let Receipt::Proposed { proposal, content_sha256, .. } = answer.outcome? else {
                anyhow::bail!("a proposal was answered with something else");
            };
            let approval = ApproveRequest {
                request_id: new_request_id()?,
                proposal_id: proposal.0,
                content_sha256: content_sha256.to_vec().into(),
            };
            let approve = Approve { request: Some(approval), content: content.into() };
            self.propose_as(checker.clone(), Command::Approve(approve), PATIENCE).await?.outcome?;
        }
        Ok(())
    }
}
