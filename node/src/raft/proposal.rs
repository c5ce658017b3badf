//! Commands of one caller on their way into the log. They are checked one by one, and share
//! the rest: the question who leads, a place in the queue, an entry and a deadline.

use std::future::Future;

use registry_ledger::{Answer, Rejection};
use registry_proto::storage::LogCommand;

use super::batcher::Commands;
use super::consensus::{Consensus, Unavailable};
use super::rules::{self, Rules};
use crate::operations::check_command;

/// Nothing else puts commands into the log, so that it holds none which a member could not
/// read, or not yet.
pub(crate) struct Proposal<'a> {
    /// Who takes it, or why nobody does.
    leader: Result<(&'a Consensus, Rules), Unavailable>,
    commands: Commands,
}

impl Consensus {
    /// Without commands so far.
    pub(crate) fn proposal(&self) -> Proposal<'_> {
        let leader_id = self.current_leader();
        let leader = self.serves().and_then(|()| {
            if leader_id != Some(self.inner.config.node.id) {
                Err(Unavailable::NotLeader { leader_id })
            } else if self.has_lost_quorum() {
                Err(Unavailable::NoQuorum)
            } else {
                Ok((self, self.rules()))
            }
        });
        Proposal { leader, commands: Commands::default() }
    }

    /// As [`Proposal::of_one`].
    pub(crate) fn propose(
        &self,
        command: LogCommand,
    ) -> Result<impl Future<Output = Result<Answer, Unavailable>> + Send + use<>, Rejection> {
        self.proposal().of_one(&command)
    }
}

impl Proposal<'_> {
    /// One that nobody takes. What is malformed is refused as such all the same.
    pub(super) fn refused(why: Unavailable) -> Self {
        Self { leader: Err(why), commands: Commands::default() }
    }

    /// Adds a command, which gets an answer of its own.
    ///
    /// # Errors
    /// When it is malformed, or the rules in force do not have it; then it is no part of this.
    pub(crate) fn add(&mut self, command: &LogCommand) -> Result<(), Rejection> {
        let decoded = check_command(command)?;
        let Ok((leader, rules)) = self.leader else { return Ok(()) };
        match rules::check_proposal(command, &decoded, rules) {
            Ok(()) => self.commands.push(command),
            // What was decided before this node led may bring it.
            Err(_) if !leader.has_applied_own() => {
                self.leader = Err(Unavailable::NotLeader { leader_id: None });
            }
            // The leader may have applied it since this was begun.
            Err(_) => {
                rules::check_proposal(command, &decoded, leader.rules())?;
                self.commands.push(command);
            }
        }
        Ok(())
    }

    /// Queues the commands now, in call order; the future resolves when they are applied here,
    /// with an answer for each in their order, or their outcome cannot be known in time.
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
                // The batcher dropped the question with the node.
                Ok(Err(_)) | Err(_) => Err(Unavailable::OutcomeUnknown),
            }
        }
    }

    /// Adds the only command, and sends it.
    ///
    /// # Errors
    /// At once, as [`Proposal::add`].
    pub(crate) fn of_one(
        mut self,
        command: &LogCommand,
    ) -> Result<impl Future<Output = Result<Answer, Unavailable>> + Send + use<>, Rejection> {
        self.add(command)?;
        let answers = self.send();
        Ok(async move { answers.await?.pop().ok_or(Unavailable::OutcomeUnknown) })
    }
}
