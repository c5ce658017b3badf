//! Suppresses elections during a bootstrap, and proposes the genesis.
//!
//! The bootstrapping node must stay leader throughout, because only it knows the request's
//! parameters. On a busy machine, a late heartbeat could trigger an election halfway. A member that
//! has promised to join the bootstrap therefore starts no election until the bootstrap completes or
//! the promise expires.

use std::time::Duration;

use registry_ledger::Reason;
use registry_proto::storage::LogCommand;
use tokio::time::Instant;

use crate::raft::consensus::{Consensus, Unavailable};
use crate::raft::founding::bootstrap::{BootstrapError, STEP_TIMEOUT, failed};

const INTERVAL: Duration = Duration::from_millis(50);
/// Time allowed after the genesis for the bootstrapping node to activate the initial rules.
const RULES_TIMEOUT: Duration = Duration::from_secs(5);

impl Consensus {
    /// Disables this node's elections while `founder` bootstraps the cluster.
    pub(in crate::raft) fn suspend_elections(&self, founder: u64) {
        if self.has_genesis() {
            return;
        }
        self.raft().runtime_config().elect(false);
        let consensus = self.clone();
        tokio::spawn(async move {
            consensus.founded_by(founder).await;
            consensus.raft().runtime_config().elect(true);
            // Keep elections disabled if this node must no longer serve, because it has lost
            // entries or the cluster was recovered without it.
            if consensus.serves().is_err() {
                consensus.raft().runtime_config().elect(false);
            }
        });
    }

    /// Waits until the bootstrap completes or the promise to `founder` expires.
    async fn founded_by(&self, founder: u64) {
        let mut genesis_at: Option<Instant> = None;
        while self.inner.promise.holder() == Some(founder) {
            if self.has_genesis() {
                let since = genesis_at.get_or_insert_with(Instant::now);
                let rules = self.rules();
                if rules.in_force == rules.known || since.elapsed() >= RULES_TIMEOUT {
                    return;
                }
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Proposes the genesis and returns its log index. Retries while the outcome is unknown,
    /// because a brief delay in one city can make an attempt time out.
    pub(in crate::raft) async fn found(&self, genesis: LogCommand) -> Result<u64, BootstrapError> {
        let (begun, mut may_be_there) = (Instant::now(), false);
        loop {
            let why = match self.propose(genesis.clone()).map_err(failed)?.await {
                Ok(answer) => {
                    return match answer.outcome {
                        Ok(_) => Ok(answer.log_index),
                        Err(rejection) if rejection.reason != Reason::AlreadyBootstrapped => {
                            Err(failed(rejection))
                        }
                        // An earlier attempt with an unknown outcome was committed after all.
                        Err(_) if may_be_there => Ok(answer.log_index),
                        Err(_) => Err(self.already_bootstrapped()),
                    };
                }
                Err(why) => why,
            };
            match why {
                Unavailable::NotLeader { leader_id: Some(_) } => {
                    return Err(failed("this node lost the leadership during the bootstrap"));
                }
                why if begun.elapsed() >= STEP_TIMEOUT => return Err(failed(format!("{why:?}"))),
                why => may_be_there |= why == Unavailable::OutcomeUnknown,
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
}
