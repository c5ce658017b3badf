//! Serves inclusion proofs, log checkpoints and tiles from the journal's Merkle tree. A tile is a
//! block of up to 256 hashes from one level of the tree.

use std::sync::Arc;

use registry_ledger::history::Source as _;
use registry_ledger::journal::{ClusterEvent, EventKind};
use registry_ledger::{Ledger, Reason, Rejection};
use registry_proof::merkle::leaf_hash;
use registry_proof::{Certificate, SignedCheckpoint, TILE_WIDTH, Tile, TiledTree, Tiles as _};
use registry_proto::registry as proto;
use tonic::Status;

use crate::decode::fields;
use crate::raft::Collected;
use crate::security::{AccessError, Caller, Role};
use crate::services::messages;
use crate::services::query::{HistoryError, LiveHistory};
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;

/// The consistency of most reads in this module: they use this node's local state. If an item is
/// missing there, the read is repeated as a linearizable read.
const OWN_STATE: i32 = proto::Consistency::StaleOk as i32;

fn sees_every_event(caller: &Caller) -> bool {
    matches!(caller.principal.role, Role::Registry | Role::Auditor)
}

fn denied(caller: &Caller, what: &str) -> Status {
    let (role, rpc) = (caller.principal.role, caller.rpc.to_owned());
    AccessError::NotAuthorised { role, rpc, what: what.to_owned() }.into()
}

fn history(gateway: &Gateway) -> LiveHistory {
    LiveHistory::of(gateway, Basis::Quorum)
}

async fn collected(
    gateway: &Gateway,
    policy_event: u64,
    size: u64,
) -> Result<Arc<Collected>, Status> {
    let unavailable = |why| gateway.unavailable(&why);
    let leader = gateway.replica.leading().map_err(unavailable)?;
    leader.checkpoint(policy_event, size).await.map_err(unavailable)
}

pub(super) async fn proof(
    gateway: &Gateway,
    caller: &Caller,
    asked: proto::GetProofRequest,
) -> Result<proto::GetProofReply, Status> {
    gateway.replica.leading().map_err(|why| gateway.unavailable(&why))?;
    let number = asked.event;
    let look = |ledger: &Ledger| {
        let last = ledger.journal().leaves();
        if fields::number(number, "event")? > last {
            let text = messages::unknown_event(number, last);
            return Err(Rejection::new(Reason::PositionAhead, "event", text));
        }
        let set = ledger.signing_policies().find(|(event, _)| *event == number);
        Ok((ledger.signing_policy()?.0, set.map(|(_, policy)| policy.handover.clone())))
    };
    let (_, (policy_event, handover)) = gateway.read(OWN_STATE, look).await?;
    let read =
        move |it: &LiveHistory| Ok((it.journal().event(number)?.bytes, it.event(number)?.salt));
    let (event, salt) = history(gateway).look_up(read).await?;
    // A caller that presents an event's bytes may get a proof of that event. This applies only to a
    // salted event, whose bytes cannot be guessed. Compare hashes, because the timing of a byte
    // comparison would leak the content.
    let is_shown = salt.is_some() && leaf_hash(&asked.canonical) == leaf_hash(&event);
    if !(is_shown || handover.is_some() || (sees_every_event(caller) && asked.canonical.is_empty()))
    {
        return Err(denied(
            caller,
            "request the proof of an event without presenting the event's bytes",
        ));
    }
    let (signed, lacking) = match handover.and_then(|text| text.parse::<SignedCheckpoint>().ok()) {
        Some(signed) => (signed, String::new()),
        None => {
            let it = collected(gateway, policy_event, number).await?;
            (it.signed.clone(), it.lacking.clone().unwrap_or_default())
        }
    };
    let prove = move |it: &LiveHistory| {
        let (index, size) = (number - 1, signed.checkpoint.size);
        let path = TiledTree { tiles: it.journal(), size }.path_of(index)?;
        Ok(Certificate { event, index, path, signed }.to_string())
    };
    Ok(proto::GetProofReply { certificate: history(gateway).look_up(prove).await?, lacking })
}

pub(super) async fn checkpoint(gateway: &Gateway) -> Result<proto::GetCheckpointReply, Status> {
    gateway.replica.leading().map_err(|why| gateway.unavailable(&why))?;
    let look = |ledger: &Ledger| Ok((ledger.signing_policy()?.0, ledger.journal().leaves()));
    let (_, (policy_event, size)) =
        gateway.read(proto::Consistency::Linearizable.into(), look).await?;
    let it = collected(gateway, policy_event, size).await?;
    Ok(proto::GetCheckpointReply {
        checkpoint: it.signed.to_string(),
        lacking: it.lacking.clone().unwrap_or_default(),
        first_public_leaf: history(gateway).look_up(move |it| first_public_leaf(it, size)).await?,
    })
}

/// Returns the index of the first leaf whose hash may be published.
///
/// An event without a salt could be guessed from its hash, so every tile (block of 256 hashes) with
/// such an event stays private. The unsalted events that a new registry writes at bootstrap are not
/// confidential, and are ignored.
fn first_public_leaf(history: &LiveHistory, size: u64) -> Result<u64, HistoryError> {
    let (mut unsalted, mut salted) = (0, size + 1);
    while salted - unsalted > 1 {
        let middle = unsalted.midpoint(salted);
        *if history.event(middle)?.salt.is_some() { &mut salted } else { &mut unsalted } = middle;
    }
    for number in 1..=unsalted {
        let event = history.event(number)?;
        let is_of_founding = matches!(event.what, EventKind::Cluster(ClusterEvent::Founded { .. }))
            || event.actor.starts_with("registry/founding/");
        if !is_of_founding {
            return Ok(unsalted.next_multiple_of(TILE_WIDTH.into()));
        }
    }
    Ok(0)
}

pub(super) async fn tile(
    gateway: &Gateway,
    caller: &Caller,
    asked: proto::GetTileRequest,
) -> Result<proto::GetTileReply, Status> {
    let level = u8::try_from(asked.level).ok();
    let width = u16::try_from(asked.width).ok().filter(|width| (1..=TILE_WIDTH).contains(width));
    let Some(tile) =
        level.zip(width).map(|(level, width)| Tile { level, index: asked.index, width })
    else {
        let text = messages::invalid_tile();
        return Err(status::rejected(&Rejection::new(Reason::OutOfRange, "width", text)));
    };
    let look = |ledger: &Ledger| {
        ledger.signing_policy()?;
        let size = ledger.journal().leaves();
        match Tile::of_tree(size, tile.level, tile.index) {
            Some(held) if held.width >= tile.width => Ok(size),
            _ => {
                let text = messages::tile_beyond_tree(size, tile.path());
                Err(Rejection::new(Reason::PositionAhead, "index", text))
            }
        }
    };
    let (_, size) = gateway.read(OWN_STATE, look).await?;
    let is_limited = tile.level == 0 && !sees_every_event(caller);
    let read = move |it: &LiveHistory| {
        if is_limited && tile.index * u64::from(TILE_WIDTH) < first_public_leaf(it, size)? {
            return Ok(None);
        }
        Ok(Some(it.journal().hashes(tile)?))
    };
    let hashes = history(gateway).look_up(read).await?;
    let hashes = hashes.ok_or_else(|| {
        denied(caller, "read the hashes of early, unsalted events, whose content could be guessed")
    })?;
    Ok(proto::GetTileReply { hashes: hashes.concat().into() })
}
