//! The messages of a restore.

registry_ledger::messages! {
    "restore";
    same_cluster_id(cluster_id: Text) =
        "{cluster_id} is the cluster that the backup was taken from, and its nodes may still be \
         running: give the new cluster an id that was never used";
}
