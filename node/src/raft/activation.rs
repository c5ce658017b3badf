//! Activates the newest rules version that every member supports.
//!
//! The genesis starts a ledger at version 1 of the rules, and a restored or upgraded ledger has the
//! version of an earlier release. The leader activates each later version with ordinary
//! maker-checker commands, which every release understands. It accepts no client's write meanwhile.

use std::time::Duration;

use futures::future::try_join_all;
use prost::Message as _;
use registry_core::actor::UPGRADE_ACTOR;
use registry_core::ids::new_request_id;
use registry_ledger::Receipt;
use registry_proto::registry::controlled_command::Command as Controlled;
use registry_proto::registry::{
    ApproveRequest, ControlledCommand, ProposeRequest, RulesActivation,
};
use registry_proto::storage::Approve;
use registry_proto::storage::log_command::Command;

use super::consensus::Consensus;

/// The newest rules version of release 1.0.0. A rolling upgrade starts from that release, so every
/// member supports this version.
pub(super) const RELEASED_RULES: u32 = 16;
/// How long a command is retried while the cluster has no leader or no quorum.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval between the checks whether newer rules can be activated.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Delay after an activation has failed.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Why rules are activated. The journal shows the occasion in the actors' names and the document.
#[derive(Clone, Copy)]
pub(super) enum Occasion<'a> {
    /// This operator bootstraps a new registry.
    Founding {
        operator: &'a str,
    },
    Upgrade,
}

/// Activates newer rules whenever this node is the leader and every member supports them. Runs
/// until the node stops.
pub(super) async fn run(consensus: Consensus) {
    let mut topology = consensus.inner.applied.topology.subscribe();
    let known = consensus.rules().known;
    while topology
        .wait_for(|it| it.as_ref().is_some_and(|it| it.rules_version < known))
        .await
        .is_ok()
    {
        tokio::time::sleep(CHECK_INTERVAL).await;
        // An entry of an earlier term may already activate the rules.
        if !(consensus.leads() && consensus.has_genesis() && consensus.has_applied_own()) {
            continue;
        }
        let _exclusive = consensus.inner.activation.lock().await;
        let through = consensus.rules_of_all_members();
        if let Err(error) = consensus.activate_rules(through, Occasion::Upgrade).await {
            tracing::warn!(%error, through, "newer rules could not be activated");
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

impl Consensus {
    /// Returns the newest rules version that every member is known to support.
    pub(super) fn rules_of_all_members(&self) -> u32 {
        let of_peers = self.inner.peer_health.rules_known().unwrap_or(RELEASED_RULES);
        of_peers.max(RELEASED_RULES).min(self.inner.config.rules_known)
    }

    /// Activates the versions after the one in force, up to `through`. The caller must hold the lock
    /// `activation`.
    pub(super) async fn activate_rules(
        &self,
        through: u32,
        occasion: Occasion<'_>,
    ) -> anyhow::Result<()> {
        // Auditors of every release treat these actors as the registry itself. No TLS certificate
        // can have such a name.
        let (prefix, checker, document) = match occasion {
            Occasion::Founding { operator } => {
                ("registry/founding", operator, "founding of the registry")
            }
            Occasion::Upgrade => (UPGRADE_ACTOR, "members", "upgrade of the nodes"),
        };
        let maker = format!("{prefix}/node/{}", self.inner.config.node.id);
        let proposing = (self.rules().in_force + 1..=through).map(async |rules_version| {
            let activation = RulesActivation { rules_version, document: document.to_owned() };
            let command = Some(Controlled::RulesActivation(activation));
            let content = ControlledCommand { command }.encode_to_vec();
            let request_id = new_request_id()?;
            let propose =
                ProposeRequest { request_id, content: content.clone().into(), time_to_live_ms: 0 };
            let answer =
                self.propose_as(maker.clone(), Command::Propose(propose), COMMAND_TIMEOUT).await?;
            anyhow::Ok((rules_version, answer, content))
        });
        // Approve sequentially, because versions must be activated in order.
        for (rules_version, answer, content) in try_join_all(proposing).await? {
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
            let checker = format!("{prefix}/{checker}");
            self.propose_as(checker, Command::Approve(approve), COMMAND_TIMEOUT).await?.outcome?;
            if matches!(occasion, Occasion::Upgrade) {
                tracing::info!(rules_version, "newer rules are in force");
            }
        }
        Ok(())
    }
}
