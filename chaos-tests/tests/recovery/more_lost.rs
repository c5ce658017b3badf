//! Neither what else was being decided nor the loss of more nodes is a dead end.

use std::time::Duration;

use registry_client::ClientError;
use registry_client::proto::PreferCityRequest;

use super::uncertain::led_by;
use super::{lose, recover, recovery_report, start};

#[tokio::test(flavor = "multi_thread")]
async fn a_decision_that_lets_nobody_go_on_alone_stops_no_recovery() -> anyhow::Result<()> {
    let mut cluster = led_by("wuhan", "decided-otherwise").await?;
    let operator = cluster.operator()?.with_timeout(Duration::from_secs(2));
    lose(&mut cluster, "shanghai")?;
    // The leader does not know yet that it lacks a quorum.
    let prefer = PreferCityRequest { city: "wuhan".to_owned(), ..Default::default() };
    let unknown = operator.prefer_city(prefer).await.expect_err("nobody else is there");
    assert!(matches!(unknown, ClientError::Unknown { .. }), "{unknown}");
    let told = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!(told["rpo_entries"], 0, "{told}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn most_of_the_city_that_goes_on_alone_is_lost_as_well() -> anyhow::Result<()> {
    let mut cluster = start("more-lost", &[]).await?;
    lose(&mut cluster, "shanghai")?;
    recover(&cluster, "shanghai", &[]).await?;
    cluster.kill(22)?;
    cluster.kill(23)?;
    // They might live, and go on.
    let refused = recover(&cluster, "shanghai", &[]).await.expect_err("one of three");
    assert!(refused.to_string().contains("1 of 3 voters survived, but 2 are needed"), "{refused}");
    let told = recover(&cluster, "shanghai", &["--accept-loss"]).await;
    cluster.with_logs(told)?;
    cluster.registryctl("operator-1", ["failover", "prefer", "--city", "wuhan"]).await?;
    assert_eq!(cluster.leader().await?.recovery_epoch, 2);
    Ok(())
}
