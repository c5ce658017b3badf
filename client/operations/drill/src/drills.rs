//! The steps and limits of each drill. A run leaves the target as healthy as it found it.

use std::time::Instant;

use anyhow::Result;
use registry_client::proto::{Consistency, GetAccountRequest};
use registry_wording::text;

use crate::alerts::Situation;
use crate::rehearsal::Rehearsal;
use crate::{certificates, city_loss, clock, disks, one_city, restore};

/// The available drills.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drill {
    Switchover,
    LeaderKill,
    NodeLoss,
    RollingRestart,
    ClockBehind,
    CertificateRenewal,
    DiskFull,
    DiskPutBack,
    CityIsolation,
    OneCity,
    CityLoss,
    RecoveryCityLoss,
    Restore,
}

/// The maximum duration of an interruption, from `docs/operation/drills.md`. A limit is `None` if
/// no target is promised.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    pub(super) p50_ms: Option<u64>,
    pub(super) p99_ms: Option<u64>,
}

impl Drill {
    pub const ALL: [Self; 13] = [
        Self::Switchover,
        Self::LeaderKill,
        Self::NodeLoss,
        Self::RollingRestart,
        Self::ClockBehind,
        Self::CertificateRenewal,
        Self::DiskFull,
        Self::DiskPutBack,
        Self::CityIsolation,
        Self::OneCity,
        Self::CityLoss,
        Self::RecoveryCityLoss,
        Self::Restore,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::Switchover => "switchover",
            Self::LeaderKill => "leader-kill",
            Self::NodeLoss => "node-loss",
            Self::RollingRestart => "rolling-restart",
            Self::ClockBehind => "clock-behind",
            Self::CertificateRenewal => "certificate-renewal",
            Self::DiskFull => "disk-full",
            Self::DiskPutBack => "disk-put-back",
            Self::CityIsolation => "city-isolation",
            Self::OneCity => "one-city",
            Self::CityLoss => "city-loss",
            Self::RecoveryCityLoss => "recovery-city-loss",
            Self::Restore => "restore",
        }
    }

    /// Returns a one-line description of the drill for the help and the console.
    pub fn purpose(self) -> &'static str {
        match self {
            Self::Switchover => "The leader moves to the other city",
            Self::LeaderKill => "The leader's process is killed and started again",
            Self::NodeLoss => "A follower's process is killed and started again",
            Self::RollingRestart => "Every node is restarted, the leader last",
            Self::ClockBehind => "The leader's clock is set back by ten minutes",
            Self::CertificateRenewal => {
                "Every node's TLS certificates are renewed without a restart"
            }
            Self::DiskFull => "A node's disk is full for a while",
            Self::DiskPutBack => "A node's disk is rolled back to an older copy",
            Self::CityIsolation => "The leader's city is disconnected and then reconnected",
            Self::CityLoss => "Every node of the leader's city is killed",
            Self::OneCity => "One city serves alone for a while, and then the other city returns",
            Self::RecoveryCityLoss => {
                "The recovery city is lost, and the other city uses its override"
            }
            Self::Restore => "A backup is taken and restored as another cluster",
        }
    }

    /// Returns the optional commands of a target file that this drill needs.
    pub fn commands(self) -> &'static [&'static str] {
        match self {
            Self::ClockBehind => &["set_clock"],
            Self::CertificateRenewal => &["renew_certificates"],
            Self::DiskFull => &["fill_disk", "free_disk"],
            Self::DiskPutBack => &["copy_disk", "put_back_disk"],
            _ => &[],
        }
    }

    /// Returns whether a run consumes spare or restored nodes, so that it cannot be repeated on the
    /// same cluster.
    pub fn uses_up_nodes(self, layout: &str) -> bool {
        match self {
            Self::DiskPutBack | Self::Restore => true,
            Self::CityLoss | Self::RecoveryCityLoss => layout == "dual-city",
            _ => false,
        }
    }

    /// Returns whether the drill applies to a layout. With a witness site, no city leaves the quorum.
    pub fn applies_to(self, layout: &str) -> bool {
        layout == "dual-city" || !matches!(self, Self::OneCity | Self::RecoveryCityLoss)
    }

    pub async fn run(self, rehearsal: &mut Rehearsal) -> Result<()> {
        match self {
            Self::Switchover => switchover(rehearsal).await,
            Self::LeaderKill => leader_kill(rehearsal).await,
            Self::NodeLoss => node_loss(rehearsal).await,
            Self::RollingRestart => rolling_restart(rehearsal).await,
            Self::ClockBehind => clock::behind(rehearsal).await,
            Self::CertificateRenewal => certificates::renewed(rehearsal).await,
            Self::DiskFull => disks::full(rehearsal).await,
            Self::DiskPutBack => disks::put_back(rehearsal).await,
            Self::CityIsolation => city_isolation(rehearsal).await,
            Self::CityLoss => match rehearsal.target.layout.as_str() {
                "dual-city" => city_loss::recovered(rehearsal, self).await,
                _ => city_loss::survived(rehearsal).await,
            },
            Self::OneCity => one_city::served(rehearsal).await,
            Self::RecoveryCityLoss => city_loss::recovered(rehearsal, self).await,
            Self::Restore => restore::from_backup(rehearsal).await,
        }
    }
}

/// Returns the limits for a measured event in the given layout.
pub(super) fn limits(event: &str, layout: &str) -> Limits {
    let by_p99 = |ms| Limits { p50_ms: None, p99_ms: Some(ms) };
    match (event, layout) {
        (
            "switchover"
            | "failback"
            | "one-city"
            | "rolling-restart"
            | "node-loss"
            | "backup"
            | "clock-behind"
            | "certificate-renewal"
            | "disk-full"
            | "disk-put-back"
            | "replacement",
            _,
        ) => by_p99(1_000),
        ("leader-kill", _) => Limits { p50_ms: Some(2_000), ..by_p99(4_000) },
        ("city-loss" | "city-isolation", "witnessed") => by_p99(5_000),
        // This time limit is measured from the second operator's approval.
        ("city-loss" | "recovery-city-loss", _) => by_p99(30_000),
        // This time limit is measured from the moment at which the cities are reconnected.
        ("city-isolation", _) => by_p99(5_000),
        _ => Limits::default(),
    }
}

async fn switchover(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let from_city = rehearsal.leader().await?.city;
    let to = rehearsal.other_city(&from_city).await?;
    let from = Instant::now();
    rehearsal.switch_over(&to).await?;
    rehearsal.measured("switchover", from).await
}

async fn leader_kill(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let leader = rehearsal.leader().await?;
    let node = rehearsal.target.node(leader.node_id)?;
    let from = Instant::now();
    rehearsal.kill_temporarily(std::slice::from_ref(&node)).await?;
    let next = rehearsal.next_leader(|next| next.term > leader.term).await?;
    rehearsal.note(text!("the leader is now {} in {}", next.node_name, next.city));
    rehearsal.measured("leader-kill", from).await?;
    rehearsal.observe(&Situation::NODES_LOST).await;
    rehearsal.start(&[node]).await?;
    rehearsal.whole().await
}

async fn node_loss(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let node = rehearsal.follower().await?;
    let from = Instant::now();
    rehearsal.kill_temporarily(std::slice::from_ref(&node)).await?;
    rehearsal.measured("node-loss", from).await?;
    rehearsal.observe(&Situation::NODES_LOST).await;
    rehearsal.start(&[node]).await?;
    rehearsal.whole().await
}

/// Restarts the followers one by one, and then the leader.
async fn rolling_restart(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let leader = rehearsal.leader().await?.node_id;
    let mut nodes: Vec<_> = rehearsal.target.members().collect();
    nodes.sort_by_key(|node| node.id == leader);
    let from = Instant::now();
    for node in nodes {
        rehearsal.note(text!("stopped {}", node.name));
        rehearsal.target.stop_temporarily(&node).await?;
        rehearsal.observe(&Situation::NODE_STOPPED).await;
        rehearsal.start(&[node]).await?;
        rehearsal.whole().await?;
    }
    rehearsal.measured("rolling-restart", from).await
}

/// Disconnects the leader's city from the other sites, and then reconnects it.
async fn city_isolation(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let leader = rehearsal.leader().await?;
    let (city, witnessed) = (leader.city.clone(), rehearsal.target.layout == "witnessed");
    let other = rehearsal.other_city(&city).await?;
    let cut_at = Instant::now();
    rehearsal.note(text!("disconnecting {city} from the other sites"));
    rehearsal.faulted = Some(cut_at);
    rehearsal.target.isolate(&city).await?;
    if witnessed {
        let next = rehearsal.next_leader(|next| next.term > leader.term).await?;
        rehearsal.note(text!("the leader is now {} in {}", next.node_name, next.city));
        rehearsal.measured("city-isolation", cut_at).await?;
    }
    refused(rehearsal, &city).await?;
    if !witnessed {
        refused(rehearsal, &other).await?;
    }
    let situation = if witnessed { &Situation::LEADER_CUT_OFF } else { &Situation::OUTAGE };
    rehearsal.observe(situation).await;
    let healed_at = Instant::now();
    rehearsal.note(text!("reconnecting {city} to the other sites"));
    rehearsal.target.heal().await?;
    rehearsal.whole().await?;
    if !witnessed {
        rehearsal.measured("city-isolation", healed_at).await?;
    }
    Ok(())
}

/// Reads from a city without a quorum until it refuses linearizable reads. Records the refusal, and
/// the age of the stale reads that the city still serves.
async fn refused(rehearsal: &mut Rehearsal, city: &str) -> Result<()> {
    let registry = rehearsal.bound_to(city)?;
    let account_id = rehearsal.target.account(0).account_id;
    let read = async |consistency: Consistency| {
        let request = GetAccountRequest { account_id, consistency: consistency.into() };
        registry.reads().get_account(request).await
    };
    let deadline = Instant::now() + super::rehearsal::PATIENCE;
    let error = loop {
        match read(Consistency::Linearizable).await {
            Err(error) => break error,
            Ok(_) if Instant::now() > deadline => {
                anyhow::bail!(text!(
                    "{city} still serves linearizable reads although it has no quorum"
                ))
            }
            Ok(_) => {}
        }
    };
    let stale = read(Consistency::StaleOk).await?;
    let stale_ms = stale.stamp.unwrap_or_default().stale_ms;
    rehearsal.note(text!("{city} refuses linearizable reads: {error}"));
    rehearsal.note(text!(
        "{city} still serves stale reads, and reports that their data is {stale_ms} ms old"
    ));
    Ok(())
}
