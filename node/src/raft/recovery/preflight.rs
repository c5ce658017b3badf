//! Checks, while a survivor is still running, that it could complete a recovery.
//!
//! A recovery closes the storage, copies it, and starts the node again from its files. Each of
//! those steps is rehearsed here. If a step would fail, the node refuses the recovery and keeps
//! running, instead of stopping halfway.

use std::sync::Arc;
use std::time::Duration;

use registry_wording::text;

use crate::config::Config;
use crate::env::blocking;
use crate::raft::consensus::Consensus;
use crate::security::Certificates;
use crate::storage::recovery::safety_copy;

/// A disk that needs longer than this for the rehearsal counts as hung. The timeout is shorter than
/// the five seconds for which clients wait, so that the operator learns the cause.
const REHEARSAL_TIMEOUT: Duration = Duration::from_secs(4);

impl Consensus {
    /// Returns one sentence for each reason why this node could not complete a recovery.
    pub(crate) async fn recovery_obstacles(&self) -> Vec<String> {
        let config = &self.inner.config;
        if let Some(sickness) = self.fitness(config.node.id).sickness() {
            return vec![text!("the node has raised the alarm {}", sickness.code())];
        }
        let rehearsed = tokio::time::timeout(REHEARSAL_TIMEOUT, rehearse(config)).await;
        rehearsed.unwrap_or_else(|_elapsed| {
            let seconds = REHEARSAL_TIMEOUT.as_secs();
            vec![text!("the node's disk did not complete a test write within {seconds} s")]
        })
    }
}

async fn rehearse(config: &Arc<Config>) -> Vec<String> {
    let config = config.clone();
    let checked = blocking(move || {
        let copy = safety_copy::rehearse(&config.node.data_dir).err();
        let copy = copy.map(|error| text!("the node cannot copy its data directory: {error}"));
        let restart = Certificates::load(&config).err();
        let restart = restart.map(|error| {
            text!(
                "the node would not be able to restart with its current certificate files: \
                 {error}"
            )
        });
        copy.into_iter().chain(restart).collect()
    });
    checked.await.unwrap_or_else(|error| vec![error.to_string()])
}
