//! Preflight checks before leadership moves to another city or a city leaves the quorum. They use
//! the status that each node reports.

mod stop;

use std::collections::BTreeSet;

use registry_client::NodeStatus;
use registry_client::proto::{GetStatusReply, NodeRecord, Topology, VoterSet};
use registry_wording::text;

use crate::compared::comparable;
use crate::health::{Ailment, Health, Observation};

pub use stop::{Stopping, VotersLeft, check_stop};

/// Maximum lag, in log entries, of a node that counts as caught up.
pub const CAUGHT_UP_ENTRIES: u64 = 256;
/// Maximum clock difference between nodes for a switchover. It matters because offers and proposals
/// expire by the leader's clock.
pub const CLOCK_OFFSET_LIMIT_MS: i64 = 500;
/// Minimum remaining validity of a TLS certificate: one day.
const CERTIFICATE_LEFT_MS: i64 = 24 * 3_600 * 1_000;
/// At least 1/`DISK_PARTS` of each disk (5%) must be free.
const DISK_PARTS: u64 = 20;

/// The result of one preflight check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// Name of the check, e.g. `quorum after the step`.
    pub what: &'static str,
    /// Whether the check passed.
    pub passed: bool,
    /// A description of the state that the check found, for the operator.
    pub found: String,
}

impl Check {
    /// Returns whether the check failed for a reason that may clear within seconds, such as an
    /// election in progress, or a late response that looks like lag or clock skew.
    #[must_use]
    pub fn may_pass_soon(&self) -> bool {
        !self.passed && ["leader", "lag", "state digests", "clocks", "service"].contains(&self.what)
    }
}

/// A planned step to check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planned<'a> {
    /// Leadership will move to this city.
    Lead(&'a str),
    /// This city will leave the quorum.
    Leave(&'a str),
}

/// Runs all preflight checks and returns their results in display order. Each status in `nodes`
/// must include the state digest at `at_log_index`.
#[must_use]
pub fn preflight(nodes: &[NodeStatus], at_log_index: u64, planned: Planned<'_>) -> Vec<Check> {
    Observation::at(nodes, at_log_index).preflight(planned)
}

impl Observation {
    /// Wraps a single round of statuses, in which no node was given time to catch up.
    fn at(nodes: &[NodeStatus], compared_index: u64) -> Self {
        Self { nodes: nodes.to_vec(), compared_index, required_index: 0 }
    }

    /// Runs all preflight checks and returns their results in display order.
    #[must_use]
    pub fn preflight(&self, planned: Planned<'_>) -> Vec<Check> {
        let seen = match ClusterView::of(self) {
            Ok(seen) => seen,
            Err(failed) => return vec![failed],
        };
        seen.with_service_check(vec![
            seen.city(planned),
            seen.settled(),
            seen.leader(),
            seen.quorum(planned),
            seen.lag(planned),
            seen.digests(self.compared_index),
            seen.clocks(),
            seen.disks(),
            seen.certificates(),
            seen.versions(),
        ])
    }
}

struct ClusterView<'a> {
    health: Health<'a>,
    answers: Vec<(&'a NodeStatus, &'a GetStatusReply)>,
    /// The statuses of the responding nodes that should hold identical state. Empty, fenced,
    /// superseded and retired nodes are excluded.
    comparable: Vec<&'a GetStatusReply>,
    topology: Topology,
}

fn check(what: &'static str, passed: bool, found: impl Into<String>) -> Check {
    Check { what, passed, found: found.into() }
}

fn names<'a>(of: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<&str> = of.collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

impl<'a> ClusterView<'a> {
    /// Collects the statuses. Returns a failed check if no responding node knows the cluster
    /// topology.
    fn of(observation: &'a Observation) -> Result<Self, Check> {
        let health = observation.health();
        match health.newest().and_then(|status| status.topology.clone()) {
            Some(topology) => {
                let (answers, comparable) =
                    (health.responding().to_vec(), comparable(&observation.nodes));
                Ok(Self { health, answers, comparable, topology })
            }
            None => {
                let found = "no node of a bootstrapped cluster responds";
                Err(check("cluster", false, found))
            }
        }
    }
}

impl ClusterView<'_> {
    fn voters_in<'b>(&'b self, city: &'b str) -> impl Iterator<Item = &'b NodeRecord> {
        let nodes = self.topology.nodes.iter();
        nodes.filter(move |node| node.city == city && node.standing == "voter")
    }

    fn status_of(&self, node_id: u64) -> Option<&GetStatusReply> {
        self.answers.iter().map(|(_, status)| *status).find(|status| status.node_id == node_id)
    }

    fn is_healthy(&self, node_id: u64) -> bool {
        self.health.ailment(node_id).is_none()
    }

    /// Adds a failed check if the cluster does not serve, unless another check already fails.
    fn with_service_check(&self, mut checks: Vec<Check>) -> Vec<Check> {
        let faults = self.health.faults();
        if !faults.is_empty() && checks.iter().all(|check| check.passed) {
            checks.push(check("service", false, faults.join("; ")));
        }
        checks
    }

    fn city(&self, planned: Planned<'_>) -> Check {
        let (Planned::Lead(city) | Planned::Leave(city)) = planned;
        let cities = names(self.topology.cities.iter().map(|of| of.city.as_str()));
        match self.topology.cities.iter().find(|of| of.city == city) {
            None => check(
                "city",
                false,
                text!("{city} is not a city of this cluster, which has {cities}"),
            ),
            Some(of) if of.is_witness => check(
                "city",
                false,
                text!("{city} is the witness site, which cannot host the leader"),
            ),
            Some(_) => {
                check("city", true, text!("{city} is one of the cluster's cities ({cities})"))
            }
        }
    }

    fn settled(&self) -> Check {
        let Topology { commanded, in_force, one_city, .. } = &self.topology;
        match one_city {
            _ if commanded != in_force => check(
                "membership",
                false,
                "the set of voters is changing; wait until the change is complete",
            ),
            Some(one) => check(
                "membership",
                false,
                text!("{} is out of the quorum; bring that city back first", one.city_out),
            ),
            None => check(
                "membership",
                true,
                "the voters match the desired membership, and both cities are in the quorum",
            ),
        }
    }

    fn leader(&self) -> Check {
        match self.health.leader() {
            Some(leader) => {
                let found = text!("{} in {}, term {}", leader.node_name, leader.city, leader.term);
                check("leader", true, found)
            }
            None => check("leader", false, "no node reports being the leader"),
        }
    }

    /// Returns the voter sets that remain after the step.
    fn sets_after(&self, planned: Planned<'_>) -> Vec<Vec<u64>> {
        let leaving: BTreeSet<u64> = match planned {
            Planned::Leave(city) => self.voters_in(city).map(|node| node.node_id).collect(),
            Planned::Lead(_) => BTreeSet::new(),
        };
        let sets = self.topology.commanded.iter().map(|set: &VoterSet| {
            let left = set.node_ids.iter().filter(|id| !leaving.contains(id));
            left.copied().collect::<Vec<u64>>()
        });
        sets.filter(|set| !set.is_empty()).collect()
    }

    /// Counts the voters that are healthy or merely behind. The check `lag` covers the latter.
    fn count_intact(&self, set: &[u64]) -> usize {
        let is_intact = |id: &&u64| self.health.ailment(**id).is_none_or(Ailment::is_only_behind);
        set.iter().filter(is_intact).count()
    }

    /// Checks that in each voter set that remains after the step, a majority responds and can vote.
    fn quorum(&self, planned: Planned<'_>) -> Check {
        const WHAT: &str = "quorum after the step";
        let mut found = Vec::new();
        let mut passed = true;
        for set in self.sets_after(planned) {
            let up = self.count_intact(&set);
            passed &= up * 2 > set.len();
            found.push(text!("{up} of {} voters respond", set.len()));
            for id in set {
                if let Some(ailment @ Ailment::Sick(_)) = self.health.ailment(id) {
                    found.push(text!("{} is not healthy: {ailment}", self.name_of(id)));
                }
            }
        }
        check(WHAT, passed && !found.is_empty(), found.join("; "))
    }

    /// Returns whether a voter set would have its majority only together with lagging voters.
    fn needs_lagging_voters(&self, planned: Planned<'_>) -> bool {
        self.sets_after(planned).iter().any(|set| {
            let healthy = set.iter().filter(|id| self.is_healthy(**id)).count();
            healthy * 2 <= set.len() && self.count_intact(set) * 2 > set.len()
        })
    }

    fn lag(&self, planned: Planned<'_>) -> Check {
        let last = self.health.leader().map_or(0, |leader| leader.last_log_index);
        let lag = |id: u64| {
            self.status_of(id).map(|status| last.saturating_sub(status.applied_log_index))
        };
        let stays = |city: &str| match planned {
            Planned::Lead(to) => city == to,
            Planned::Leave(out) => city != out,
        };
        let voters = self.topology.nodes.iter().filter(|node| node.standing == "voter");
        let next: Vec<&NodeRecord> = voters.filter(|node| stays(&node.city)).collect();
        let ready = next.iter().filter(|node| self.is_healthy(node.node_id)).count();
        let each = next.iter().map(|node| {
            let behind = lag(node.node_id).map_or("silent".to_owned(), |of| of.to_string());
            format!("{} {behind}", node.node_name)
        });
        let found =
            text!("log entries behind the leader: {}", each.collect::<Vec<String>>().join(", "));
        let enough = match planned {
            Planned::Lead(_) => ready > 0,
            Planned::Leave(_) => ready * 2 > next.len(),
        };
        if enough && self.needs_lagging_voters(planned) {
            return check("lag", false, "too few voters have stored the newest log entries");
        }
        check("lag", enough, found)
    }

    fn digests(&self, at_log_index: u64) -> Check {
        let digests: BTreeSet<&[u8]> = self
            .comparable
            .iter()
            .map(|status| status.digest_at_index.as_ref())
            .filter(|digest| !digest.is_empty())
            .collect();
        let found = match digests.len() {
            0 => text!("no node has a state digest for log index {at_log_index}"),
            1 => text!("identical state at log index {at_log_index}"),
            different => {
                text!("the nodes have {different} different states at log index {at_log_index}")
            }
        };
        check("state digests", digests.len() == 1, found)
    }

    fn clocks(&self) -> Check {
        let offsets = || self.answers.iter().map(|(node, _)| node.clock_offset_ms);
        let (least, most) = (offsets().min().unwrap_or(0), offsets().max().unwrap_or(0));
        let apart = most.saturating_sub(least);
        let found =
            text!("the clocks differ by {apart} ms, and the limit is {CLOCK_OFFSET_LIMIT_MS} ms");
        check("clocks", apart <= CLOCK_OFFSET_LIMIT_MS, found)
    }

    fn disks(&self) -> Check {
        let short = self
            .answers
            .iter()
            .filter(|(_, status)| status.disk_free_bytes < status.disk_total_bytes / DISK_PARTS);
        let short: Vec<&str> = short.map(|(_, status)| status.node_name.as_str()).collect();
        let least = self.answers.iter().map(|(_, status)| status.disk_free_bytes >> 30).min();
        let found = match short.is_empty() {
            true => text!("every node has at least {} GiB free", least.unwrap_or(0)),
            false => text!("less than 5% of the disk is free on {}", short.join(", ")),
        };
        check("disks", short.is_empty(), found)
    }

    fn certificates(&self) -> Check {
        let ending = self.answers.iter().filter(|(_, status)| {
            status.certificate_expires_at_ms.saturating_sub(status.clock_ms) < CERTIFICATE_LEFT_MS
        });
        let ending: Vec<&str> = ending.map(|(_, status)| status.node_name.as_str()).collect();
        let left = self.answers.iter().map(|(_, status)| {
            status.certificate_expires_at_ms.saturating_sub(status.clock_ms) / CERTIFICATE_LEFT_MS
        });
        let found = match ending.is_empty() {
            true => {
                text!("the earliest TLS certificate expiry is in {} days", left.min().unwrap_or(0))
            }
            false => {
                text!("the TLS certificate has less than a day left on {}", ending.join(", "))
            }
        };
        check("certificates", ending.is_empty(), found)
    }

    /// Nodes of different releases pass, so that a rolling upgrade can move the leader. Each node
    /// must support the rules in force, because it would stop at their activation otherwise.
    fn versions(&self) -> Check {
        let versions: BTreeSet<(&str, u32)> = self
            .answers
            .iter()
            .map(|(_, status)| (status.version.as_str(), status.rules_known))
            .collect();
        let told = versions.iter().map(|(version, rules)| text!("{version} (rules {rules})"));
        let passed = versions.iter().all(|(_, rules)| *rules >= self.topology.rules_version);
        check("versions", passed, told.collect::<Vec<String>>().join(", "))
    }
}

#[cfg(test)]
#[path = "preflight_tests.rs"]
pub(crate) mod tests;
