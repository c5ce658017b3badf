//! The situations that drills bring about, and the alerts that must and must not fire in each.

use super::scrape::{NodeMetrics, Scrape};

/// A state of the cluster, and the alerts that are expected if it lasts. Any alert with the
/// severity `page` is an error unless it is listed in `must_page` or `may_page`.
#[derive(Debug)]
pub struct Situation {
    pub name: &'static str,
    /// Whether at least one node serves requests in this situation.
    serves: bool,
    /// The alarms expected in this situation from the nodes that serve requests.
    alarms_of_serving_nodes: &'static [&'static str],
    /// The alarms expected in this situation from the nodes that do not serve requests.
    alarms_of_other_nodes: &'static [&'static str],
    pub(super) must_page: &'static [&'static str],
    /// Alerts that must fire, but must not page an operator.
    pub(super) must_fire: &'static [&'static str],
    /// Alerts that must not fire, because they would mislead the operator.
    pub(super) must_not_fire: &'static [&'static str],
    pub(super) may_page: &'static [&'static str],
}

/// Paging alerts that drills ignore, because they depend on the machines or the market rather than
/// on the injected fault.
pub(super) const UNRELATED_PAGES: [&str; 3] =
    ["RegistryOutageAhead", "RegistrySettlementBlocked", "RegistryWritesSlow"];

impl Situation {
    const SERVING: Self = Self {
        name: "",
        serves: true,
        alarms_of_serving_nodes: &[],
        alarms_of_other_nodes: &[],
        must_page: &[],
        must_fire: &[],
        must_not_fire: &[],
        may_page: &[],
    };

    pub(crate) const NODES_LOST: Self = Self {
        name: "nodes-lost",
        alarms_of_serving_nodes: &["MEMBER_UNREACHABLE"],
        must_fire: &["RegistryMemberUnreachable"],
        must_not_fire: &["RegistryMemberStopped"],
        ..Self::SERVING
    };

    pub(crate) const NODE_STOPPED: Self = Self {
        name: "node-stopped",
        alarms_of_serving_nodes: &["MEMBER_STOPPED"],
        must_fire: &["RegistryMemberStopped"],
        must_not_fire: &["RegistryMemberUnreachable"],
        ..Self::SERVING
    };

    pub(crate) const CLOCK_BEHIND: Self = Self {
        name: "clock-behind",
        alarms_of_serving_nodes: &["CLOCK_BEHIND"],
        must_fire: &["RegistryClockBehind"],
        ..Self::SERVING
    };

    pub(crate) const CERTIFICATES_EXPIRING: Self = Self {
        name: "certificates-expiring",
        alarms_of_serving_nodes: &["CERTIFICATE_ENDS"],
        must_fire: &["RegistryCertificateEnds"],
        must_not_fire: &["RegistryCertificateNotTaken"],
        ..Self::SERVING
    };

    pub(crate) const NODE_FENCED: Self = Self {
        name: "node-fenced",
        alarms_of_serving_nodes: &["MEMBER_FENCED"],
        alarms_of_other_nodes: &["MEMBER_FENCED"],
        must_fire: &["RegistryMemberFenced", "RegistryNodeNotServing"],
        ..Self::SERVING
    };

    /// The old leader and its city report an outage, while the other sites serve.
    pub(crate) const LEADER_CUT_OFF: Self = Self {
        name: "leader-cut-off",
        alarms_of_serving_nodes: &["MEMBER_UNREACHABLE"],
        alarms_of_other_nodes: &["COMMITS_STALL", "CITY_WITHOUT_QUORUM"],
        must_fire: &["RegistryMemberUnreachable", "RegistryNodeNotServing"],
        // Each run of the drill stops writes until the other sites have elected a leader.
        may_page: &["RegistryWritesInterrupted"],
        ..Self::SERVING
    };

    pub(crate) const OUTAGE: Self = Self {
        name: "outage",
        serves: false,
        alarms_of_serving_nodes: &[],
        alarms_of_other_nodes: &["COMMITS_STALL", "CITY_WITHOUT_QUORUM"],
        must_page: &["RegistryCommitsStall"],
        must_fire: &["RegistryCityWithoutQuorum"],
        must_not_fire: &["RegistryNodeNotServing"],
        may_page: &["RegistryRequestsFail", "RegistryWritesInterrupted"],
    };

    /// One city serves, and the nodes of the other city are stopped for maintenance.
    pub(crate) const CITY_OUT: Self = Self {
        name: "city-out",
        alarms_of_serving_nodes: &["ONE_CITY"],
        must_fire: &["RegistryOneCity"],
        ..Self::SERVING
    };

    /// One city serves after a failover, and the lost city's old nodes have been started again.
    pub(crate) const OLD_NODES_BACK: Self = Self {
        name: "old-nodes-back",
        alarms_of_serving_nodes: &["ONE_CITY"],
        alarms_of_other_nodes: &["SUPERSEDED"],
        must_fire: &["RegistryOneCity", "RegistrySuperseded"],
        ..Self::SERVING
    };

    /// Returns whether the nodes' own alarms show this situation. The alert rules are not used.
    pub(super) fn is_shown_by(&self, scrape: &Scrape) -> bool {
        let are_raised = |codes: &[&str], serving: bool| {
            let nodes = || scrape.nodes.values().filter(|node| node.is_serving() == serving);
            codes.iter().all(|code| nodes().any(|node| node.has_alarm(code)))
        };
        scrape.nodes.values().any(NodeMetrics::is_serving) == self.serves
            && are_raised(self.alarms_of_serving_nodes, true)
            && are_raised(self.alarms_of_other_nodes, false)
    }

    /// Returns whether all alarms of this situation have ended on every node.
    pub(super) fn is_over_in(&self, scrape: &Scrape) -> bool {
        let mut codes = self.alarms_of_serving_nodes.iter().chain(self.alarms_of_other_nodes);
        codes.all(|code| !scrape.nodes.values().any(|node| node.has_alarm(code)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alerts::SHIPPED_RULES;

    /// A misspelt name in `must_not_fire` would pass every drill.
    #[test]
    fn every_alert_that_a_situation_names_is_a_shipped_rule() {
        let situations = [
            Situation::NODES_LOST,
            Situation::NODE_STOPPED,
            Situation::CLOCK_BEHIND,
            Situation::CERTIFICATES_EXPIRING,
            Situation::NODE_FENCED,
            Situation::LEADER_CUT_OFF,
            Situation::OUTAGE,
            Situation::CITY_OUT,
            Situation::OLD_NODES_BACK,
        ];
        let named = situations
            .iter()
            .flat_map(|of| [of.must_page, of.must_fire, of.must_not_fire, of.may_page]);
        for alert in named.flatten().chain(&UNRELATED_PAGES) {
            assert!(SHIPPED_RULES.contains(&format!("- alert: {alert}\n")), "{alert}");
        }
    }

    #[test]
    fn stalled_nodes_are_an_outage_only_while_no_other_node_serves() {
        let stalled = "registry_serving 0\nregistry_alarm{code=\"COMMITS_STALL\"} 1\n\
                       registry_alarm{code=\"CITY_WITHOUT_QUORUM\"} 1\n";
        let serving = "registry_serving 1\nregistry_alarm{code=\"MEMBER_UNREACHABLE\"} 1\n";
        let scrape = |other: &str| {
            let nodes = [("sh-1", stalled), ("wh-1", other)];
            let nodes = nodes.map(|(name, text)| (name.to_owned(), NodeMetrics::parse(text, "")));
            Scrape { at_ms: 0, nodes: nodes.into() }
        };
        assert!(Situation::OUTAGE.is_shown_by(&scrape(stalled)));
        assert!(!Situation::OUTAGE.is_shown_by(&scrape(serving)));
        assert!(Situation::LEADER_CUT_OFF.is_shown_by(&scrape(serving)));
        assert!(!Situation::OUTAGE.is_over_in(&scrape(serving)));
    }
}
