//! The open proposals that belong to a city's return.

use anyhow::Result;
use registry_client::proto::Proposal;
use registry_client::proto::controlled_command::Command;
use registry_command_context::global::Global;
use registry_command_context::proposals::{self, display};

use super::state::ClusterState;

/// An open proposal for a step that the return still needs.
pub(super) struct Candidate {
    pub(super) proposal: Proposal,
    pub(super) document: String,
    /// The hash of the override's secret, or `None` if the proposal is for the return itself.
    pub(super) secret_sha256: Option<Vec<u8>>,
}

impl Candidate {
    pub(super) fn is_override(&self) -> bool {
        self.secret_sha256.is_some()
    }
}

/// Reads the open proposals for the steps that remain.
///
/// A proposal that would replace an issued override is not among them, because its approval would
/// invalidate a file that is already stored offline.
pub(super) async fn read(global: &Global, state: &ClusterState) -> Result<Vec<Candidate>> {
    let (open, _) = proposals::unexpired_proposals(global).await?;
    let candidate = |proposal: Proposal| {
        let (document, secret_sha256) = match display::command(&proposal)? {
            Command::CityReturn(of) if of.city == state.city && state.awaits_proposal() => {
                (of.document, None)
            }
            Command::RecoveryOverride(of)
                if of.city == state.standby_city && !state.has_override() =>
            {
                (of.document, Some(of.secret_sha256.to_vec()))
            }
            _ => return None,
        };
        Some(Candidate { proposal, document, secret_sha256 })
    };
    Ok(open.into_iter().filter_map(candidate).collect())
}
