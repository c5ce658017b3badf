//! Checks that this node matches the member that the ledger lists under its id. A node stops if its
//! data folder is incomplete or belongs to another node.

use registry_ledger::{Standing, Topology};
use registry_wording::text;

use crate::config::Config;
use crate::raft::consensus::Consensus;
use crate::storage::recovery::epoch::RecoveryEpochRecord;

/// The error for a data folder that does not belong to this node. Restarting with the same folder
/// does not help.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) struct OtherFolder(anyhow::Error);

/// Marks a failed check as a data folder error, which has its own exit code.
pub(in crate::raft) fn of_folder(checked: anyhow::Result<()>) -> Result<(), OtherFolder> {
    checked.map_err(OtherFolder)
}

/// Fails if the ledger records this node with a different storage id or city.
pub(in crate::raft) fn check_own_record(
    topology: &Topology,
    config: &Config,
    own: [u8; 16],
) -> anyhow::Result<()> {
    let data = config.node.data_dir.display();
    let Some(member) = topology.members.get(&config.node.id) else { return Ok(()) };
    anyhow::ensure!(
        member.storage_id == own,
        text!(
            "the file storage.id under {data} does not match the storage id that the cluster \
         recorded for node {}: part of the folder is damaged or comes from another node; move \
         the folder away, and let the node rejoin with an empty data folder under a new node id",
            config.node.id
        )
    );
    anyhow::ensure!(
        member.city == config.node.city,
        text!(
            "the cluster has recorded node {} in the city {}, but the node is configured for {}: \
         correct node.city",
            config.node.id,
            member.city,
            config.node.city
        )
    );
    Ok(())
}

/// Checks this node's recovery epoch against the epoch in its ledger. The node's epoch may be newer
/// in two cases:
///
/// - The node is a survivor of that recovery.
/// - The ledger does not list the node as a member yet. The node then joined after the recovery,
///   and is still catching up.
pub(in crate::raft) fn check_own_epoch(
    topology: &Topology,
    config: &Config,
    begun: Option<&RecoveryEpochRecord>,
) -> anyhow::Result<()> {
    let (data, id) = (config.node.data_dir.display(), config.node.id);
    let (own, recorded) = (begun.map_or(0, |begun| begun.id.number), topology.recovery_epoch);
    let is_known =
        topology.members.get(&id).is_some_and(|member| member.standing != Standing::Retired);
    let survived = begun.is_some_and(|begun| begun.names(id));
    anyhow::ensure!(
        recorded <= own,
        text!(
            "the ledger under {data} is in recovery epoch {recorded}, but the file recovery.epoch \
         says {own}: that file is damaged or comes from another node; move the data folder \
         away, and let the node rejoin with an empty data folder under a new node id"
        )
    );
    anyhow::ensure!(
        recorded == own || survived || !is_known,
        text!(
            "recovery.epoch under {data} says {own}, but the ledger is in epoch {recorded} and node \
         {id} is not a survivor of that recovery: the file comes from another node; remove it \
         to return the node to its ledger's epoch"
        )
    );
    Ok(())
}

/// Resolves when the ledger records a different storage id or city under this node's id.
pub(in crate::raft) async fn refused(consensus: &Consensus) -> anyhow::Error {
    let inner = &consensus.inner;
    let mut changed = inner.applied.topology.subscribe();
    loop {
        let topology = changed.borrow_and_update().clone();
        let own = consensus.directory().storage_id();
        if let Some(Err(refused)) =
            topology.map(|topology| check_own_record(&topology, &inner.config, own))
        {
            return OtherFolder(refused).into();
        }
        if changed.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use registry_ledger::{Genesis, Member};
    use registry_proto::registry::{RecoveryPlan, Survivor};

    use super::*;
    use crate::storage::recovery::epoch::EpochId;

    fn config() -> Config {
        let deploy = Path::new("../deploy/shanghai/sh-1.toml").canonicalize().expect("a path");
        Config::load(&deploy).expect("a shipped configuration")
    }

    fn topology(city: &str, node_id: u64) -> Topology {
        Topology::founded(&Genesis {
            cluster_id: "test".to_owned(),
            layout: "dual-city".to_owned(),
            cities: vec![(city.to_owned(), vec![Member { node_id, storage_id: [7; 16] }])],
        })
    }

    #[test]
    fn a_node_is_who_the_ledger_knows() {
        let (config, id) = (config(), config().node.id);
        let check = |of: &Topology, storage_id| check_own_record(of, &config, storage_id);
        let told = |refused: anyhow::Result<()>| refused.expect_err("refused").to_string();
        check(&topology("shanghai", id), [7; 16]).expect("its own");
        assert!(told(check(&topology("shanghai", id), [8; 16])).contains("storage.id"));
        check(&topology("shanghai", id + 100), [8; 16]).expect("formed without this node");
        assert!(told(check(&topology("wuhan", id), [7; 16])).contains("node.city"));
    }

    #[test]
    fn an_epoch_needs_a_recovery_of_this_node_or_the_ledger_behind_it() {
        let (config, id) = (config(), config().node.id);
        let begun = |number: u64, survivor: u64| RecoveryEpochRecord {
            id: EpochId { number, plan_sha256: [3; 32] },
            plan: RecoveryPlan {
                survivors: vec![Survivor { node_id: survivor, ..Survivor::default() }],
                ..RecoveryPlan::default()
            },
            ..RecoveryEpochRecord::default()
        };
        let at = |recorded: u64, known: u64| {
            let mut topology = topology("shanghai", known);
            topology.recovery_epoch = recorded;
            topology
        };
        let check = |of: &Topology, begun: Option<&RecoveryEpochRecord>| {
            check_own_epoch(of, &config, begun)
        };
        check(&at(0, id), None).expect("no recovery ever was");
        check(&at(0, id), Some(&begun(1, id))).expect("it survived, and that is not recorded yet");
        check(&at(1, id), Some(&begun(1, 99))).expect("it joined after a recovery");
        check(&at(0, 99), Some(&begun(1, 99))).expect("it has not its own record yet");
        let stray = check(&at(0, id), Some(&begun(1, 99))).expect_err("a file from elsewhere");
        assert!(stray.to_string().contains("remove it"), "{stray}");
        let lost = check(&at(1, id), None).expect_err("the file is gone");
        assert!(lost.to_string().contains("says 0"), "{lost}");
    }
}
