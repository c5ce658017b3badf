//! `failover`: chooses the leader's city, takes cities out of the quorum and back in, and recovers
//! from the loss of a city.

mod choose;
mod compare;
mod proof;
mod rebuild;
mod recover;
pub mod report;
mod resumption;
pub mod sealed;
mod switchover;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{CityLeave, CityReturn, PreferCityRequest, RecoveryRight};
use registry_command_context::global::Global;
use registry_command_context::proposals;
use registry_presentation::output::Page;
use registry_presentation::say;

use crate::cluster::health::Health;
use crate::cluster::node;
pub(crate) use switchover::check_lines;

/// Switchover and failover between the cities (operator).
#[derive(Debug, Subcommand)]
pub enum FailoverCommand {
    /// Check that a city is ready, then move the leader there (operator).
    ///
    /// The switchover takes about a second, and no request fails.
    Switchover(switchover::Switchover),
    /// Set the preferred city for the leader (operator).
    Prefer(Prefer),
    /// Propose to take a city out of the quorum, for maintenance (operator).
    ///
    /// After the approval, writes are durable only in the other city. The command also cancels a
    /// city's return that is waiting for failed nodes.
    ///
    /// This only creates a proposal. Another operator reviews it with `control show` and executes
    /// it with `control approve`.
    Leave(CityAndDocument),
    /// Propose to bring a city back into the quorum (operator).
    ///
    /// The city rejoins once a majority of its nodes have the complete log. `cluster record` shows
    /// the progress.
    ///
    /// This only creates a proposal. Another operator reviews it with `control show` and executes
    /// it with `control approve`.
    Return(CityAndDocument),
    /// Bring a lost city back with new nodes, and seal a new override (two operators).
    ///
    /// The command admits the new nodes, waits until they have caught up, and proposes the city's
    /// return and the override. It then waits up to --timeout for the second operator's `failover
    /// approve-rebuild`. After an interruption, run the same command again.
    Rebuild(rebuild::Rebuild),
    /// Approve both proposals of `failover rebuild`, as the second operator.
    ///
    /// Take the city and the document from the written decision. The command waits up to --timeout
    /// for the proposals, and approves them only if they have this city and this document.
    ApproveRebuild(CityAndDocument),
    /// Propose which city may continue alone if the other is lost (operator).
    ///
    /// This only creates a proposal. Another operator reviews it with `control show` and executes
    /// it with `control approve`.
    Right(CityAndDocument),
    /// Create a single-use override for the standby city to fail over (operator).
    ///
    /// Normally only the recovery city may continue alone. Create the override in advance, while
    /// both cities are up, and store it offline. Another operator then approves it with `control
    /// approve`, and `failover seal` has the nodes sign it.
    Override(sealed::Override),
    /// Have nodes of both cities sign an approved failover override (operator).
    Seal(sealed::Seal),
    /// Verify a sealed override and its signatures; works offline.
    VerifyOverride(sealed::VerifyOverride),
    /// Fail over from a lost city to the surviving nodes (two operators).
    ///
    /// Review the plan with --dry-run first. The second operator approves it with `failover
    /// approve` while this command waits. Never run it for both cities: that would create two
    /// registries with conflicting ledgers.
    Recover(recover::Recover),
    /// Approve a recovery as the second operator, while `failover recover` waits.
    Approve(recover::Approve),
    /// Have the survivors of the last recovery sign its report again (operator).
    Report(report::Report),
    /// Verify a recovery report and its signatures; works offline.
    VerifyReport(report::VerifyReport),
    /// List the bookings that differ after the ledger has split (registry, auditor).
    ///
    /// A ledger splits if both cities fail over, or if a failover loses acknowledged writes. List
    /// the nodes of both cities in --endpoints. The command also reads nodes that have stopped
    /// serving, and changes nothing.
    Compare(compare::Compare),
    /// Let the stopped ledger of a split continue instead of the other (two operators).
    ///
    /// Each operator runs the command, with the nodes of both cities in --endpoints. The second run
    /// stops the ledger that serves, and then resumes the chosen ledger.
    Choose(choose::Choose),
    /// Erase the data of a node that a failover has superseded (operator).
    ///
    /// The node's process stops. It may join again with `cluster admit`, with a new id and new TLS
    /// certificates.
    Wipe(recover::Wipe),
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct Prefer {
    /// Preferred city for the leader, such as wuhan.
    #[arg(long)]
    city: Option<String>,
    /// Clear the preferred city, so that the leader may be in any city.
    #[arg(long)]
    anywhere: bool,
}

#[derive(Debug, Args)]
pub struct CityAndDocument {
    /// Name of the city as in `cluster record`, such as wuhan.
    #[arg(long)]
    city: String,
    /// Reference number of the decision, stored for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl FailoverCommand {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let order = |of: &CityAndDocument| (of.city.clone(), of.document.clone());
        match self {
            Self::Switchover(switchover) => switchover.run(global).await,
            Self::Prefer(prefer) => prefer.run(global).await,
            Self::Leave(of) => {
                let (city, document) = order(of);
                proposals::cluster::propose(
                    global,
                    Command::CityLeave(CityLeave { city, document }),
                )
                .await
            }
            Self::Return(of) => {
                let (city, document) = order(of);
                proposals::cluster::propose(
                    global,
                    Command::CityReturn(CityReturn { city, document }),
                )
                .await
            }
            Self::Override(sealed) => sealed.run(global).await,
            Self::Rebuild(rebuild) => Box::pin(rebuild.run(global)).await,
            Self::ApproveRebuild(of) => Box::pin(rebuild::approve(global, of)).await,
            Self::Seal(seal) => seal.run(global).await,
            Self::VerifyOverride(sealed) => sealed.run(),
            Self::Recover(recover) => recover.run(global).await,
            Self::Approve(approve) => approve.run(global).await,
            Self::Report(report) => report.run(global).await,
            Self::VerifyReport(report) => report.run(),
            Self::Compare(compare) => compare.run(global).await,
            Self::Choose(choose) => Box::pin(choose.run(global)).await,
            Self::Wipe(wipe) => wipe.run(global).await,
            Self::Right(of) => {
                let (city, document) = order(of);
                let right = RecoveryRight { city, document };
                proposals::cluster::propose(global, Command::RecoveryRight(right)).await
            }
        }
    }
}

impl Prefer {
    async fn run(&self, global: &Global) -> Result<Page> {
        let city = self.city.clone().unwrap_or_default();
        let request = PreferCityRequest { request_id: global.write_id(), city: city.clone() };
        let operator = global.operator()?;
        let page = node::page(&operator.prefer_city(request).await?);
        let nodes = operator.statuses_of_all(0).await;
        let leads_in = Health::new(&nodes).leader().map(|leader| leader.city.as_str());
        Ok(page.with_headline(preferred(&city, leads_in)))
    }
}

/// Describes the leader's current city in relation to the preferred city.
fn preferred(city: &str, leads_in: Option<&str>) -> String {
    match leads_in {
        _ if city.is_empty() => "the leader may be in any city".to_owned(),
        Some(leads_in) if leads_in == city => say!("the leader is in {city}, as preferred"),
        other => say!(
            "{city} is preferred, and the leader is {}: the leadership moves to {city} once a \
             voter there has been up to date for five seconds; check with `cluster status`",
            other.map_or("not yet elected".to_owned(), |other| say!("in {other}"))
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preference_does_not_say_that_the_leader_has_moved() {
        assert_eq!(preferred("wuhan", Some("wuhan")), "the leader is in wuhan, as preferred");
        let not_yet = preferred("wuhan", Some("shanghai"));
        assert!(not_yet.contains("is in shanghai: the leadership moves"), "{not_yet}");
        assert!(preferred("wuhan", None).contains("not yet elected"));
        assert!(preferred("", None).contains("any city"));
    }
}
