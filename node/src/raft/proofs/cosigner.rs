//! Cosigns log checkpoints.
//!
//! A signature attests that the checkpoint matches this node's own Merkle tree. It also attests
//! that the checkpoint is consistent with every checkpoint that the node has signed for the same
//! log name (origin). The checkpoint is persisted before the signature is returned.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use registry_ledger::Ledger;
use registry_proof::merkle::Hash;
use registry_proof::{Checkpoint, KeyKind, NoteSignature, Policy, TiledTree, Tiles};
use registry_wording::error_texts;

use super::conflict::ConflictRecord;
use crate::env::{blocking, now_ms, simulation};
use crate::raft::consensus::Consensus;
use crate::security::accepted_policies::AcceptedPolicies;
use crate::security::module_keys::ModuleKeys;
use crate::security::signing_keys;

/// Maximum time that a node waits to apply the events of a log checkpoint that it was asked to
/// sign.
pub(super) const APPLIED_WITHIN: Duration = Duration::from_secs(1);

/// Why a node refuses to sign a log checkpoint.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::raft) enum NotSigned {
    #[error("the node has not yet applied all events that the log checkpoint covers")]
    Behind,
    #[error("the node has already signed a newer log checkpoint, which covers {0} events")]
    Shrunk(u64),
    #[error(
        "the node does not currently sign log checkpoints with this log name (origin) under \
         this signing policy"
    )]
    NotInForce,
    #[error("{0}")]
    NoKey(String),
    #[error("{0}")]
    NotAccepted(String),
    /// The hardware module failed. It has an alarm of its own.
    #[error("{0}")]
    Module(String),
    #[error("the leader's first {0} events differ from this node's")]
    OtherHistory(u64),
    #[error("the node's first {0} events differ from the events that it signed earlier")]
    Rewritten(u64),
    #[error("the node's stored events do not match the Merkle root in its ledger")]
    Damaged,
    #[error("{0}")]
    Storage(String),
}

#[derive(Default)]
pub(in crate::raft) struct Cosigner {
    /// Ensures that only one log checkpoint is signed at a time.
    turn: tokio::sync::Mutex<()>,
    /// The error of the last attempt to sign a log checkpoint under the signing policy in force.
    /// The next successful attempt clears it.
    unable: Mutex<Option<NotSigned>>,
    conflict: ConflictRecord,
    pub(super) module_keys: Arc<ModuleKeys>,
}

/// Checks that the checkpoint `asked` matches the first events of this node's journal, and is
/// consistent with `last`, the previous checkpoint that this node signed.
fn judge<T: Tiles<Error: ToString>>(
    (tree, root): (&TiledTree<'_, T>, Hash),
    last: Option<&Checkpoint>,
    asked: &Checkpoint,
) -> Result<(), NotSigned> {
    #[cfg(feature = "planted")]
    if crate::planted::is(crate::planted::Bug::SignsUnseen) {
        return Ok(());
    }
    let root_at = |size| tree.root_at(size).map_err(|why| NotSigned::Storage(why.to_string()));
    if asked.size > tree.size {
        return Err(NotSigned::Behind);
    }
    if root_at(tree.size)? != root {
        return Err(NotSigned::Damaged);
    }
    if asked.root != if asked.size == tree.size { root } else { root_at(asked.size)? } {
        return Err(NotSigned::OtherHistory(asked.size));
    }
    #[cfg(feature = "planted")]
    let last = last.filter(|_| !crate::planted::is(crate::planted::Bug::SignsLess));
    match last {
        Some(last) if last.size > asked.size => Err(NotSigned::Shrunk(last.size)),
        Some(last) if last.root != root_at(last.size)? => Err(NotSigned::Rewritten(last.size)),
        _ => Ok(()),
    }
}

/// Returns the signing policy that the event `policy_event` introduced, if it may still be used.
///
/// It may be used while it is in force, and afterwards until its keys have signed a checkpoint that
/// contains the next policy (the handover).
pub(super) fn signing_under(ledger: &Ledger, policy_event: u64) -> Option<Policy> {
    let before = ledger.awaited_handovers().map(|(_, before)| before);
    let mut signing = ledger.signing_policy().into_iter().chain(before);
    signing.find(|(event, _)| *event == policy_event)?.1.text.parse().ok()
}

impl Consensus {
    /// Signs a log checkpoint under the signing policy that the event with the number
    /// `policy_event` introduced.
    pub(in crate::raft) async fn cosign(
        &self,
        policy_event: u64,
        asked: &Checkpoint,
    ) -> Result<NoteSignature, NotSigned> {
        let signed = self.sign(policy_event, asked).await;
        let cosigner = &self.inner.cosigner;
        let in_force = self.ledger().read().await.ledger.signing_policy().ok().map(|it| it.0);
        match &signed {
            Err(NotSigned::Behind | NotSigned::Shrunk(_) | NotSigned::NotInForce) => {}
            Err(NotSigned::Module(_)) => {}
            Ok(_)
            | Err(NotSigned::NoKey(_) | NotSigned::NotAccepted(_) | NotSigned::Storage(_)) => {
                // Report only failures under the signing policy in force. An earlier policy's keys
                // may be permanently lost, which an operator cannot fix.
                if in_force == Some(policy_event) {
                    *cosigner.unable.lock() = signed.as_ref().err().cloned();
                }
            }
            Err(why) => {
                tracing::error!(%why, checkpoint = %asked, "refusing to sign a log checkpoint");
                let data_dir = &self.inner.config.node.data_dir;
                cosigner.conflict.save(data_dir, why.to_string(), asked.to_string()).await;
            }
        }
        signed
    }

    async fn sign(
        &self,
        policy_event: u64,
        asked: &Checkpoint,
    ) -> Result<NoteSignature, NotSigned> {
        let storage = |why: &dyn ToString| NotSigned::Storage(why.to_string());
        let mut applied = self.journal().last();
        let reached = async { applied.wait_for(|last| *last >= asked.size).await.map(drop) };
        // Ignore a timeout here. The check below then fails with `NotSigned::Behind`.
        let _ = tokio::time::timeout(APPLIED_WITHIN, reached).await;
        // A recovery may change the name (origin) under which checkpoints are signed. Only the
        // ledger's record of the recovery shows whether it did, so sign nothing until that record
        // is applied.
        if self.serves().is_err() || !self.directory().is_epoch_recorded() {
            return Err(NotSigned::NotInForce);
        }
        let accepted = AcceptedPolicies::read(&self.inner.config.tls);
        let accepted = accepted.map_err(NotSigned::NotAccepted)?;
        let (policy, size, root) = {
            let ledger = &self.ledger().read().await.ledger;
            let mut all = ledger.signing_policies();
            all.try_for_each(|(_, it)| accepted.check(&it.text)).map_err(NotSigned::NotAccepted)?;
            (
                signing_under(ledger, policy_event),
                ledger.journal().leaves(),
                ledger.journal().root(),
            )
        };
        let policy = policy.filter(|policy| policy.origin() == asked.origin);
        let policy = policy.ok_or(NotSigned::NotInForce)?;
        let named = policy.witnesses().iter().map(|witness| &witness.key);
        let key = signing_keys::among(&self.inner.config.tls, KeyKind::Cosigner, named)
            .map_err(NotSigned::NoKey)?;

        let turn = self.inner.cosigner.turn.lock().await;
        let mut signed = self.inner.log.cosigned().map_err(|why| storage(&why))?;
        let at = signed.iter().position(|last| last.origin == asked.origin);
        let last = at.map(|at| signed.remove(at));
        let (journal, checked) = (self.journal().clone(), (last.clone(), asked.clone()));
        let judged = blocking(move || {
            judge((&TiledTree { tiles: &journal, size }, root), checked.0.as_ref(), &checked.1)
        });
        judged.await.map_err(|why| storage(&why))??;
        if last.as_ref() != Some(asked) {
            signed.push(asked.clone());
            self.inner.log.write_cosigned(&signed).await.map_err(|why| storage(&why))?;
        }
        let now_s = u64::try_from(now_ms() / 1_000).unwrap_or(0);
        // The checkpoint is persisted, so a slow module need not hold up the next checkpoint.
        drop(turn);
        let keys = &self.inner.cosigner.module_keys;
        keys.sign(key, &asked.to_string(), now_s).await.map_err(NotSigned::Module)
    }

    /// Starts the periodic tests of this node's hardware modules. A simulation has no modules.
    pub(super) fn watch_key_modules(&self) {
        if simulation().is_none() {
            let keys = Arc::clone(&self.inner.cosigner.module_keys);
            tokio::spawn(keys.watch(self.inner.config.tls.clone()));
        }
    }

    /// Describes each of this node's keys whose hardware module fails or is slow.
    pub(crate) fn key_module_problems(&self) -> Vec<String> {
        self.inner.cosigner.module_keys.problems()
    }

    /// Returns why this node cannot sign, if its last attempt failed.
    pub(crate) fn cannot_cosign(&self) -> Option<String> {
        self.inner.cosigner.unable.lock().as_ref().map(NotSigned::to_string)
    }

    /// Describes the two conflicting versions of the journal that this node detected, unless an
    /// operator has removed the record of that conflict.
    pub(crate) fn conflict_of_histories(&self) -> Option<String> {
        self.inner.cosigner.conflict.describe(&self.inner.config.node.data_dir)
    }
}

#[cfg(test)]
mod tests {
    use registry_proof::Tile;
    use registry_proof::merkle::{leaf_hash, root_of};

    use super::*;

    /// The leaf hashes of a small Merkle tree. They all fit in one tile, the unit in which a tree's
    /// hashes are stored.
    struct Leaves(Vec<Hash>);

    impl Tiles for Leaves {
        type Error = String;

        fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, String> {
            Ok(self.0[..tile.width.into()].to_vec())
        }
    }

    /// Builds the leaf hashes of a history, with a different event at `other_at` if given.
    fn history(size: u8, other_at: Option<u8>) -> Vec<Hash> {
        (0..size).map(|at| leaf_hash(&[at, u8::from(other_at == Some(at))])).collect()
    }

    fn checkpoint(size: u8, other_at: Option<u8>) -> Checkpoint {
        let root = root_of(&history(size, other_at));
        Checkpoint { origin: "log".to_owned(), size: size.into(), root }
    }

    #[test]
    fn a_node_signs_only_its_own_tree_and_only_onwards() {
        let own = Leaves(history(30, None));
        let tree = (&TiledTree { tiles: &own, size: 30 }, root_of(&own.0));
        let signed = checkpoint(20, None);
        for (last, asked, judged) in [
            (None, checkpoint(20, None), Ok(())),
            (Some(&signed), checkpoint(20, None), Ok(())),
            (Some(&signed), checkpoint(25, None), Ok(())),
            (Some(&signed), checkpoint(30, None), Ok(())),
            (Some(&signed), checkpoint(31, None), Err(NotSigned::Behind)),
            (Some(&signed), checkpoint(18, None), Err(NotSigned::Shrunk(20))),
            (Some(&signed), checkpoint(25, Some(12)), Err(NotSigned::OtherHistory(25))),
            (None, checkpoint(30, Some(29)), Err(NotSigned::OtherHistory(30))),
            (Some(&checkpoint(20, Some(15))), checkpoint(25, None), Err(NotSigned::Rewritten(20))),
        ] {
            assert_eq!(judge(tree, last, &asked), judged, "{asked} after {last:?}");
        }
        let rotten = (tree.0, root_of(&history(30, Some(3))));
        assert_eq!(judge(rotten, None, &signed), Err(NotSigned::Damaged));
    }
}
