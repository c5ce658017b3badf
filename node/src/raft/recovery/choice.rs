//! Lets two operators choose the ledger that the fixed rule of a split has stopped.
//!
//! Both operators approve on one node of the stopped ledger, which then signs its epoch's
//! statement with a higher choice. That statement supersedes the other ledger. The operator's
//! command passes it to the other ledger's nodes first, so that the two ledgers never both serve.

use std::collections::BTreeMap;
use std::time::Duration;

use registry_proto::registry::{ApplyChoiceReply, ApproveChoiceReply, SignedDocument};
use tokio::time::Instant;

use super::epochs;
use super::plan::RecoveryError;
use super::survivors::Closed;
use crate::raft::consensus::Consensus;
use crate::storage::recovery::epoch::{RecoveryEpochRecord, Standing};

/// How long an approval counts. Without a limit, one operator could later act on an abandoned one.
const APPROVAL_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// The operators that have approved that this node's stopped ledger continues, and when.
#[derive(Default)]
pub(super) struct Choosers(BTreeMap<String, Instant>);

impl Choosers {
    /// Records an approval, and returns the operators whose approvals still count.
    fn approve(&mut self, actor: String, now: Instant) -> Vec<String> {
        self.0.retain(|_, at| now.duration_since(*at) <= APPROVAL_LIFETIME);
        self.0.insert(actor, now);
        self.0.keys().cloned().collect()
    }
}

impl Consensus {
    /// Records an operator's approval that this node's ledger continues.
    pub(crate) fn approve_choice(
        &self,
        actor: String,
    ) -> Result<ApproveChoiceReply, RecoveryError> {
        let later = self.later().filter(|_| self.split().is_some());
        let later = later.ok_or(RecoveryError::NoChoice)?;
        tracing::warn!(actor, "an operator approved that this node's ledger continues");
        let approved_by = self.inner.recovering.choosers.lock().approve(actor, Instant::now());
        if approved_by.len() < 2 {
            return Ok(ApproveChoiceReply { approved_by, choice: None });
        }
        let chosen = RecoveryEpochRecord {
            choice: later.choice.saturating_add(1),
            chosen_by: approved_by.clone(),
            overruled: Some(later.id),
            ..self.directory().epochs().ledger(Standing::used(self.epoch_id().number))
        };
        let choice = epochs::state(&self.inner.config, &chosen);
        let choice = choice.map_err(|error| RecoveryError::NotSigned(error.to_string()))?;
        Ok(ApproveChoiceReply { approved_by, choice: Some(choice) })
    }

    /// Stops this node if it has the other ledger. If it has the chosen ledger and `resumes` is
    /// set, it restarts and serves again.
    pub(crate) fn apply_choice(
        &self,
        choice: SignedDocument,
        resumes: bool,
    ) -> Result<ApplyChoiceReply, RecoveryError> {
        let epochs = self.directory().epochs();
        let applied = epochs.if_chosen(choice.clone()).and_then(|chosen| match chosen {
            Some(chosen) => {
                if resumes && epochs.adopt_choice(chosen)? {
                    self.close_for(Closed::Chosen);
                }
                Ok(true)
            }
            // A node without a log has no ledger to stop.
            None if !self.has_log() && !self.is_repairing() => Ok(false),
            None => epochs::accept_document(self, choice).map(|()| false),
        });
        let is_chosen = applied.map_err(|error| RecoveryError::NotChosen(format!("{error:#}")))?;
        Ok(ApplyChoiceReply { is_chosen, is_superseded: self.later().is_some() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_approval_expires() {
        let (mut choosers, start) = (Choosers::default(), Instant::now());
        let mut approve = |actor: &str, minute: u64| {
            choosers.approve(actor.to_owned(), start + Duration::from_secs(60 * minute))
        };
        assert_eq!(approve("a", 0), ["a"]);
        assert_eq!(approve("b", 16), ["b"]);
        assert_eq!(approve("a", 31), ["a", "b"]);
    }
}
