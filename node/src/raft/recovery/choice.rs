//! Lets two operators choose the ledger that the fixed rule of a split has stopped.
//!
//! Both operators approve on one survivor of the stopped ledger, which then signs its epoch's
//! statement with a higher choice. That statement supersedes the other ledger. The operator's
//! command passes it to the other ledger's nodes first, so that the two ledgers never both serve.

use registry_proto::registry::{ApplyChoiceReply, ApproveChoiceReply, SignedDocument};

use super::epochs;
use super::plan::RecoveryError;
use super::split::Split;
use super::survivors::Closed;
use crate::raft::consensus::Consensus;
use crate::storage::recovery::epoch::{RecoveryEpochRecord, Standing};

impl Consensus {
    /// Records an operator's approval that this node's ledger continues.
    pub(crate) fn approve_choice(
        &self,
        actor: String,
    ) -> Result<ApproveChoiceReply, RecoveryError> {
        let is_rival = self.split() == Some(Split::RivalFailover);
        let sides = self.survived().zip(self.later());
        let sides = sides.filter(|(own, later)| is_rival && own.id.number == later.id.number);
        let (own, later) = sides.ok_or(RecoveryError::NoChoice)?;
        tracing::warn!(actor, "an operator approved that this node's ledger continues");
        let mut choosers = self.inner.recovering.choosers.lock();
        choosers.insert(actor);
        let approved_by: Vec<String> = choosers.iter().cloned().collect();
        if approved_by.len() < 2 {
            return Ok(ApproveChoiceReply { approved_by, choice: None });
        }
        let chosen = RecoveryEpochRecord {
            choice: later.choice.saturating_add(1),
            chosen_by: approved_by.clone(),
            standing: Standing::Used,
            ..(*own).clone()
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
