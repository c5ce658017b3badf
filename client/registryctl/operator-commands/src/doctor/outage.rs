//! Tells a lost city from a broken link, when the cluster does not serve.

use registry_cluster::health::Ailment;
use registry_presentation::sentence;

use super::finding::{Code, Finding, Findings};
use super::survey::{Node, Survey};

/// Adds a finding if the outage concerns a whole city.
pub(super) fn check(survey: &Survey, findings: &mut Findings) {
    let health = survey.health();
    let Some(topology) = survey.topology().filter(|_| !health.faults().is_empty()) else { return };
    // With a witness site, or with a city out of the quorum, a failover is not the remedy.
    let ([one, other], None) = (&topology.cities[..], &topology.one_city) else { return };
    let members = survey.members();
    let nodes_in =
        |city: &str| members.iter().filter(|it| it.status.city == city).collect::<Vec<_>>();
    let reaches = |node: &Node<'_>, city: &str| {
        let is_there = |id| topology.nodes.iter().any(|it| it.node_id == id && it.city == city);
        let mut links = node.links().iter().filter(|link| is_there(link.node_id));
        node.diagnosis.is_none() || links.any(|link| link.failure.is_empty())
    };
    for (lost, own) in [(&one.city, &other.city), (&other.city, &one.city)] {
        let survivors = nodes_in(own);
        if survivors.is_empty() || survivors.iter().any(|node| reaches(node, lost)) {
            continue;
        }
        if !nodes_in(lost).is_empty() {
            let cause = "both cities are running, but they cannot reach each other";
            return findings.add(Code::CitiesCutOff.because(cause));
        }
        let is_sick =
            |node: &&&Node<'_>| !health.ailment_of(node.status).is_none_or(Ailment::is_only_behind);
        let sick: Vec<&str> = survivors.iter().filter(is_sick).map(|node| node.name()).collect();
        let mut cause = sentence!("no node of {lost} responds to this machine or to {own}");
        if !sick.is_empty() {
            let sick = sentence!(
                "these survivors are not healthy: {}. Give a running repair a minute. If the repair \
                 is waiting, fail over now, and replace that node afterwards",
                sick.join(", ")
            );
            cause = [cause, sick].join("; ");
        }
        let sealed = if topology.recovery_city == *own { "" } else { " --override FILE" };
        let remedy = sentence!(
            "have the staff in {lost} confirm that the site is lost, and call a second operator. \
             Then run `registryctl failover recover --lost {lost}{sealed} --dry-run`, and continue \
             with `registryctl runbook city-lost`"
        );
        findings.add(Finding { remedy, ..Code::CityLost.because(cause) });
    }
}
