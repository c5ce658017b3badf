//! A group of commands from one caller, to be proposed together. Each command is validated
//! separately. The group is checked for leadership once, is queued as a unit, and goes into one log
//! entry.

use std::collections::BTreeMap;
use std::future::Future;

use registry_ledger::{Answer, LedgerTime, Rejection};
use registry_proto::storage::LogCommand;

use super::batcher::Commands;
use super::clocks::clock::now_ms;
use super::consensus::{Consensus, Unavailable};
use super::response_quota::HeavyCaller;
use super::rules::{self, Rules};
use crate::operations::{check_command, decode_command};

/// Collects commands for one log entry. It is the only way to put commands into the log, so its
/// checks ensure that every member can decode and apply every logged command.
pub(crate) struct Proposal<'a> {
    /// This node's consensus handle and rules versions if it can accept commands as the leader.
    /// Otherwise, the reason why it cannot.
    leader: Result<(&'a Consensus, Rules), Unavailable>,
    commands: Commands,
}

impl Consensus {
    /// Starts an empty proposal for a client's commands. Clients retry while the leader activates
    /// newer rules or records a failover, because both can change a command's result.
    pub(crate) fn proposal(&self) -> Proposal<'_> {
        let proposal = self.own_proposal();
        match proposal.leader {
            Ok((_, Rules { in_force, known }))
                if (in_force < known && in_force < self.rules_of_all_members())
                    || !self.directory().is_epoch_recorded() =>
            {
                Proposal::refused(Unavailable::NotLeader { leader_id: None })
            }
            _ => proposal,
        }
    }

    fn own_proposal(&self) -> Proposal<'_> {
        let leader_id = self.current_leader();
        let leader = self.serves().and_then(|()| {
            if leader_id != Some(self.inner.config.node.id) {
                // A caller that followed a hint to a silent leader would wait for its own timeout.
                let leader_id = leader_id.filter(|id| !self.inner.peers.timing.is_silent(*id));
                Err(Unavailable::NotLeader { leader_id })
            } else if self.has_lost_quorum() {
                Err(Unavailable::NoQuorum)
            } else {
                Ok((self, self.rules()))
            }
        });
        Proposal { leader, commands: Commands::default() }
    }

    /// Returns the callers whose stored responses have reached half of their limit.
    pub(crate) async fn heavy_callers(&self) -> BTreeMap<String, HeavyCaller> {
        let applied = &self.inner.applied;
        applied.response_quota.update(&applied.view.read().await.ledger, LedgerTime(now_ms()));
        applied.response_quota.heavy_callers()
    }

    /// Proposes one of the node's own commands. See [`Proposal::of_one`].
    pub(super) fn propose(
        &self,
        command: LogCommand,
    ) -> Result<impl Future<Output = Result<Answer, Unavailable>> + Send + use<>, Rejection> {
        self.own_proposal().of_one(&command)
    }
}

impl Proposal<'_> {
    /// Creates a proposal that fails with `why` when it is sent. A malformed command is still
    /// rejected as malformed when it is added.
    pub(super) fn refused(why: Unavailable) -> Self {
        Self { leader: Err(why), commands: Commands::default() }
    }

    /// Refuses a new request of a caller whose stored responses have reached their limit. A retry
    /// passes, because it stores nothing.
    ///
    /// The check never waits. While an entry is being applied, it cannot recognise a retry, so it
    /// fails with `Overloaded` and the caller tries again.
    fn check_quota(&self, command: &LogCommand) -> Result<(), Unavailable> {
        let Ok((leader, _)) = self.leader else { return Ok(()) };
        let applied = &leader.inner.applied;
        let Some(limit_bytes) = applied.response_quota.reached_limit(&command.actor) else {
            return Ok(());
        };
        let Ok((Some(request), _)) = decode_command(command) else { return Ok(()) };
        let view = applied.view.try_read().map_err(|_| Unavailable::Overloaded)?;
        // Refused writes do not advance ledger time, so the clock decides which responses count.
        let stored_bytes = view.ledger.response_bytes(&command.actor, LedgerTime(now_ms()));
        if stored_bytes < limit_bytes || view.ledger.has_answered(&command.actor, &request.id) {
            return Ok(());
        }
        Err(Unavailable::ResponsesAtLimit { limit_bytes })
    }

    /// Adds a command, which gets its own response.
    ///
    /// # Errors
    /// Fails if the command is malformed, if the rules in force do not support it, or if its caller
    /// has too many stored responses. The command is then not added.
    pub(crate) fn add(&mut self, command: &LogCommand) -> Result<(), Refusal> {
        let decoded = check_command(command).map_err(Refusal::Rejected)?;
        self.check_quota(command).map_err(Refusal::Unavailable)?;
        let Ok((leader, rules)) = self.leader else { return Ok(()) };
        match rules::check_proposal(command, &decoded, rules) {
            Ok(()) => self.commands.push(command),
            // This new leader has not yet applied all entries of earlier terms, and one of them may
            // activate the required rules. Make the caller retry instead of rejecting the command.
            Err(_) if !leader.has_applied_own() => {
                self.leader = Err(Unavailable::NotLeader { leader_id: None });
            }
            // Check again, because the rules may have been activated since this proposal was
            // started.
            Err(_) => {
                rules::check_proposal(command, &decoded, leader.rules())
                    .map_err(Refusal::Rejected)?;
                self.commands.push(command);
            }
        }
        Ok(())
    }

    /// Queues the commands immediately, in call order.
    ///
    /// The future resolves with one response per command once this node has applied them. On a
    /// timeout it fails with `OutcomeUnknown`.
    pub(crate) fn send(
        self,
    ) -> impl Future<Output = Result<Vec<Answer>, Unavailable>> + Send + use<> {
        let Self { leader, commands } = self;
        let queued = leader.and_then(|(leader, _)| {
            Ok((leader.request_timeout(), leader.inner.batcher.submit(commands)?))
        });
        async move {
            let (deadline, answers) = queued?;
            match tokio::time::timeout(deadline, answers).await {
                Ok(Ok(answers)) => answers,
                #[cfg(feature = "planted")]
                Err(_) if crate::planted::is(crate::planted::Bug::UnknownSaidNotDone) => {
                    Err(Unavailable::NoQuorum)
                }
                // The request timed out, or the batcher dropped it because the node is stopping.
                Ok(Err(_)) | Err(_) => Err(Unavailable::OutcomeUnknown),
            }
        }
    }

    /// Adds a single command and sends it.
    ///
    /// # Errors
    /// Fails immediately if [`Proposal::add`] rejects the command.
    pub(crate) fn of_one(
        mut self,
        command: &LogCommand,
    ) -> Result<impl Future<Output = Result<Answer, Unavailable>> + Send + use<>, Rejection> {
        match self.add(command) {
            Ok(()) => {}
            Err(Refusal::Rejected(rejection)) => return Err(rejection),
            Err(Refusal::Unavailable(reason)) => self.leader = Err(reason),
        }
        let answers = self.send();
        Ok(async move { answers.await?.pop().ok_or(Unavailable::OutcomeUnknown) })
    }
}

/// Why a command was not added to a proposal.
pub(crate) enum Refusal {
    Rejected(Rejection),
    Unavailable(Unavailable),
}
