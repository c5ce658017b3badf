//! A node's signature of a checkpoint. It says: this is my own tree, and it goes on from all that
//! I have signed of this origin. What it signs is on its disk before the signature leaves.

use std::path::PathBuf;
use std::time::Duration;

use parking_lot::Mutex;
use registry_ledger::Ledger;
use registry_proof::merkle::Hash;
use registry_proof::{Checkpoint, KeyKind, NoteSignature, Policy, TiledTree, Tiles};
use tokio::time::Instant;

use crate::env::{blocking, now_ms};
use crate::raft::consensus::Consensus;
use crate::security::accepted_policies::AcceptedPolicies;
use crate::security::signing_keys;

/// So long a node waits for the events of a checkpoint.
pub(super) const APPLIED_WITHIN: Duration = Duration::from_secs(1);
/// So long people are told of two histories: the next leader may be honest, and the matter is not
/// over for that.
const CONFLICT_TOLD_FOR: Duration = Duration::from_secs(24 * 3_600);

/// Why a node does not sign.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::raft) enum NotSigned {
    #[error("it has not applied so many events")]
    Behind,
    #[error("it has signed {0} events already")]
    Shrunk(u64),
    #[error("nothing of this origin is signed under this policy")]
    NotInForce,
    #[error("{0}")]
    NoKey(String),
    #[error("{0}")]
    NotAccepted(String),
    #[error("the leader's first {0} events are not those of this node")]
    OtherHistory(u64),
    #[error("its first {0} events are not those that it has signed")]
    Rewritten(u64),
    #[error("its stored events do not add up to the root in its ledger")]
    Damaged,
    #[error("{0}")]
    Storage(String),
}

#[derive(Default)]
pub(in crate::raft) struct Cosigner {
    /// One signature after the other.
    turn: tokio::sync::Mutex<()>,
    /// Of the last attempt under the policy in force, until one succeeds.
    unable: Mutex<Option<NotSigned>>,
    conflict: Mutex<Option<(Instant, NotSigned)>>,
}

/// Whether a tree of so many leaves with that root may sign `asked`, after `last`.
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

/// The policy of an event, if it is in force or is still to sign the one after it.
pub(super) fn signing_under(ledger: &Ledger, policy_event: u64) -> Option<Policy> {
    let before = ledger.awaited_handovers().map(|(_, before)| before);
    let mut signing = ledger.signing_policy().into_iter().chain(before);
    signing.find(|(event, _)| *event == policy_event)?.1.text.parse().ok()
}

impl Consensus {
    /// This node's signature under a policy, by the number of its event.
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
            Ok(_)
            | Err(NotSigned::NoKey(_) | NotSigned::NotAccepted(_) | NotSigned::Storage(_)) => {
                // The keys of an earlier policy may be lost for good, which nobody can mend.
                if in_force == Some(policy_event) {
                    *cosigner.unable.lock() = signed.as_ref().err().cloned();
                }
            }
            Err(why) => {
                tracing::error!(%why, checkpoint = %asked, "a checkpoint is refused");
                *cosigner.conflict.lock() = Some((Instant::now(), why.clone()));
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
        // Whether it came so far is judged below.
        let _ = tokio::time::timeout(APPLIED_WITHIN, reached).await;
        // A recovery's record says whether the origin has ended.
        if self.serves().is_err() || !self.directory().is_epoch_recorded() {
            return Err(NotSigned::NotInForce);
        }
        let accepted = AcceptedPolicies::read(&self.inner.config.tls);
        let accepted = accepted.map_err(NotSigned::NotAccepted)?;
        let (policy, size, root) = {
            let ledger = &self.ledger().read().await.ledger;
            if let Some(accepted) = accepted {
                let mut all = ledger.signing_policies();
                all.try_for_each(|(_, it)| accepted.check(&it.text))
                    .map_err(NotSigned::NotAccepted)?;
            }
            (
                signing_under(ledger, policy_event),
                ledger.journal().leaves(),
                ledger.journal().root(),
            )
        };
        let policy = policy.filter(|policy| policy.origin() == asked.origin);
        let policy = policy.ok_or(NotSigned::NotInForce)?;
        let named = policy.witnesses().iter().map(|witness| &witness.key);
        let (key, secret) = signing_keys::among(&self.inner.config.tls, KeyKind::Cosigner, named)
            .map_err(NotSigned::NoKey)?;

        let _turn = self.inner.cosigner.turn.lock().await;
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
        Ok(key.sign(&secret, &asked.to_string(), now_s))
    }

    /// Why this node cannot sign, if it cannot.
    pub(crate) fn cannot_cosign(&self) -> Option<String> {
        self.inner.cosigner.unable.lock().as_ref().map(NotSigned::to_string)
    }

    /// The path of the list of accepted policies, if the ledger has a policy and the list does not
    /// exist. A registry without a policy signs nothing, so it needs no list.
    pub(crate) async fn missing_accepted_policies(&self) -> Option<PathBuf> {
        let has_policy = self.ledger().read().await.ledger.signing_policies().next().is_some();
        has_policy.then(|| AcceptedPolicies::missing_file(&self.inner.config.tls)).flatten()
    }

    /// Where this node has lately met two histories.
    pub(crate) fn conflict_of_histories(&self) -> Option<String> {
        let conflict = self.inner.cosigner.conflict.lock();
        let lately = conflict.as_ref().filter(|(at, _)| at.elapsed() < CONFLICT_TOLD_FOR);
        lately.map(|(_, why)| why.to_string())
    }
}

#[cfg(test)]
mod tests {
    use registry_proof::Tile;
    use registry_proof::merkle::{leaf_hash, root_of};

    use super::*;

    /// Fewer than a tile has.
    struct Leaves(Vec<Hash>);

    impl Tiles for Leaves {
        type Error = String;

        fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, String> {
            Ok(self.0[..tile.width.into()].to_vec())
        }
    }

    /// A history in which one event is another, if any is.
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
