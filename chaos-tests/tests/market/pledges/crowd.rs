//! Many callers of one connector verify at once: they share a stream, and nobody can tell from
//! an answer.

use futures::future::join_all;
use registry_client::{ClientError, ReadClient};

use super::{start, verification};
use crate::reason;

const CALLERS: u64 = 90;

/// Of pledge 1, pledge 2 and one that is not there, in turn.
async fn verified_together(reads: &ReadClient) {
    let asked = (0..CALLERS).map(|at| reads.verify_pledge(verification(at % 3 + 1)));
    for (at, answer) in (0..).zip(join_all(asked).await) {
        let id = at % 3 + 1;
        if id == 3 {
            assert_eq!(reason(answer), "UNKNOWN_PLEDGE");
            continue;
        }
        let found = answer.expect("a pledge");
        assert!(found.stamp.is_some_and(|stamp| !stamp.stale));
        assert_eq!(found.pledge.map(|it| (it.pledge_id, it.pledgor_account)), Some((id, id)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_of_many_callers_gets_its_own_answer_also_when_their_node_dies() -> anyhow::Result<()>
{
    let (mut scene, close) = start("crowd", 4, 1_000).await?;
    for account in [1, 2] {
        scene.pledge(account, 105, 500, &close).await?;
    }
    let leader = scene.cluster.leader().await?.node_id;
    let mut followers = scene.cluster.nodes_in("wuhan");
    followers.retain(|node| *node != leader);
    let reads = ReadClient::new(scene.cluster.connect_to("bank-105", &followers)?);
    verified_together(&reads).await;
    scene.cluster.kill(followers[0])?;
    verified_together(&reads).await;

    // A refusal of the role names the call that was made.
    let operator = ReadClient::new(scene.cluster.operator()?.connector().clone());
    let refused = join_all((0..CALLERS).map(|_| operator.verify_pledge(verification(1)))).await;
    let names_stream = |error: &ClientError| error.to_string().contains("VerifyPledges");
    let shared = refused.iter().filter(|answer| answer.as_ref().is_err_and(names_stream));
    assert!(shared.count() > 0, "{refused:?}");
    refused.into_iter().for_each(|answer| assert_eq!(reason(answer), "NOT_AUTHORISED"));
    Ok(())
}
