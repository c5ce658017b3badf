//! Every node of both cities gives the same response about a pledge, or says that it cannot.

use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::pledging::{offer, pledge};
use registry_client::proto::verify_pledges_reply::Outcome;
use registry_client::proto::{Consistency, PledgeRequest, VerifyPledgeReply, VerifyPledgeRequest};
use registry_client::{ClientError, ReadClient};

use super::{bank_in, firm_in, start, verification};
use crate::reason;
use crate::scene::Scene;

/// Verifies pledge 1 at each node, and returns their common response.
async fn verify_everywhere(scene: &Scene, user: &str) -> anyhow::Result<VerifyPledgeReply> {
    let mut first: Option<VerifyPledgeReply> = None;
    for node in scene.cluster.node_ids() {
        let reads = ReadClient::new(scene.cluster.connect_to(user, &[node])?);
        let found = reads.verify_pledge(verification(1)).await?;
        let stamp = found.stamp.context("a stamp")?;
        assert_eq!((stamp.served_by_node, stamp.stale), (node, false));
        let activated = found.pledge.as_ref().context("a pledge")?.activated_log_index;
        assert!(stamp.log_index >= activated, "{stamp:?} before the activation");
        let alike = VerifyPledgeReply { stamp: None, ..found };
        let first = first.get_or_insert_with(|| alike.clone());
        assert_eq!(*first, alike, "every node of both cities says the same");
    }
    first.context("nodes")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_city_cut_off_says_unavailable_and_never_that_there_is_none() -> anyhow::Result<()> {
    let (scene, close) = start("cut", 4, 1_000).await?;
    let (firm, bank) = (firm_in(&scene, 1, "wuhan")?, bank_in(&scene, 105, "shanghai")?);
    let active = pledge(&firm, &bank, scene.year.officers(), offer(1, 105, 500, &close)).await?;
    assert!(verify_everywhere(&scene, "bank-105").await?.recognised);
    let foreign = bank_in(&scene, 103, "wuhan")?.reads().verify_pledge(verification(1)).await;
    assert_eq!(reason(foreign), "NO_CONSENT");

    scene.cluster.links()?.cut("wuhan", "shanghai");
    // Each refused read retries until its timeout, so the reads run concurrently.
    let ask_in = async |city: &str| {
        let reads =
            bank_in(&scene, 105, city)?.with_timeout(Duration::from_secs(3)).reads().clone();
        let ask = async |id| (id, reads.verify_pledge(verification(id)).await);
        for (id, refused) in futures::future::join_all([ask(1), ask(99)]).await {
            let unavailable = matches!(refused, Err(ClientError::Unavailable { .. }));
            assert!(unavailable, "{city} says of pledge {id}: {refused:?}");
        }
        let stale =
            VerifyPledgeRequest { consistency: Consistency::StaleOk.into(), ..verification(1) };
        let found = reads.verify_pledge(stale).await?;
        assert!(found.recognised && found.stamp.is_some_and(|stamp| stamp.stale));
        // The other city may have a pledge that is missing from the local state.
        let unheard = VerifyPledgeRequest { pledge_id: 99, ..stale };
        let refused = reads.verify_pledge(unheard).await;
        assert!(refused.as_ref().is_err_and(ClientError::is_not_known_here), "{city}: {refused:?}");
        anyhow::Ok(())
    };
    tokio::try_join!(Box::pin(ask_in("wuhan")), Box::pin(ask_in("shanghai")))?;

    scene.cluster.links()?.heal();
    verify_everywhere(&scene, "bank-105").await?;
    assert_eq!(reason(bank.reads().verify_pledge(verification(99)).await), "UNKNOWN_PLEDGE");
    // A stream of verifications responds like single calls.
    let many = bank.reads().verify_pledges(&[1, 99, 1], Consistency::Linearizable).await?;
    let is_recognised = |it: &Outcome| matches!(it, Outcome::Verified(found) if found.recognised);
    assert_eq!(many.iter().map(is_recognised).collect::<Vec<_>>(), [true, false, true]);

    let all = PledgeRequest { pledge_id: 1, version: active.version, ..Default::default() };
    bank.release_whole_pledge(all).await?;
    assert!(!verify_everywhere(&scene, "bank-105").await?.recognised);
    Ok(())
}
