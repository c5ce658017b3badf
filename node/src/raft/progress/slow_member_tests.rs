//! A member that answers, and takes nothing of the log for a while.

use std::sync::mpsc;
use std::time::Duration;

use registry_proto::storage::LogCommand;
use tokio::sync::oneshot;
use tokio::task::block_in_place;

use crate::raft::cluster_tests::{Cities, answer, open_bank, start_cities_with, within};
use crate::raft::consensus::Consensus;

const LAGGING_LOG_BYTES: u64 = 24 << 10;

async fn cities_with_little_log() -> Cities {
    let cities = start_cities_with(|raft| {
        raft.election_timeout_min_ms = 2_000;
        raft.election_timeout_max_ms = 4_000;
        raft.snapshot_log_bytes = 8 << 10;
        raft.snapshot_keep_entries = 4;
        raft.lagging_log_bytes = LAGGING_LOG_BYTES;
    });
    cities.await.form().await
}

/// A command of about 500 bytes, which fills the log with few commits.
fn large_command() -> LogCommand {
    LogCommand { actor: format!("registry/{}", "o".repeat(450)), ..open_bank(100) }
}

/// What a node's log holds, as far as its entries are like those of its whole life.
fn kept_bytes(node: &Consensus) -> u64 {
    let status = node.status();
    let entries = status.last_log_index - status.purged_log_index;
    entries * status.counters.log_appended_bytes / status.counters.log_appended_entries
}

/// Writes while a member takes nothing, and answers once it has caught up after that.
async fn held_up(leader: &Consensus, slow: &Consensus) {
    // Its part in the consensus stands still, as behind a disk that hangs; its port answers.
    let (let_go, held) = mpsc::channel::<()>();
    let (stands, stood) = oneshot::channel();
    let raft = slow.raft().clone();
    let holding = tokio::spawn(async move {
        raft.with_raft_state(move |_| {
            stands.send(()).expect("it is waited for");
            block_in_place(|| held.recv().is_err())
        })
        .await
    });
    within(stood).await.expect("it runs");
    // The second time nothing is on the line to it: what it was sent before is gone by then.
    for _ in 0..2 {
        let before = leader.status().counters.log_appended_bytes;
        while leader.status().counters.log_appended_bytes < before + 4 * LAGGING_LOG_BYTES {
            within(answer(leader, large_command())).await.expect("five nodes go on");
        }
        within(async {
            while kept_bytes(leader) > 2 * LAGGING_LOG_BYTES {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        })
        .await;
    }
    drop(let_go);
    assert!(within(holding).await.expect("no panic").expect("it runs"), "it was held until now");
    let (last, mut applied) =
        (leader.status().last_log_index, slow.inner.applied.index.subscribe());
    within(applied.wait_for(|index| *index >= last)).await.expect("it runs");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_is_bounded_though_a_member_that_lives_takes_nothing_of_it() {
    let cities = cities_with_little_log().await;
    let leader = cities.leader().await;
    let slow = cities.nodes.values().find(|node| !node.leads()).expect("six nodes");
    for is_second in [false, true] {
        let installed = slow.status().counters.snapshots_installed;
        held_up(leader, slow).await;
        assert!(slow.status().counters.snapshots_installed > installed, "the log was gone");
        assert!(!is_second || leader.status().too_slow.contains(&slow.inner.config.node.id));
        let digest = leader.ledger().read().await.digest;
        assert_eq!(slow.ledger().read().await.digest, digest);
    }
}
