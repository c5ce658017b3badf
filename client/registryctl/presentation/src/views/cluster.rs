//! The cluster topology that the ledger records.

use registry_client::hex;
use registry_client::proto::{CityRecord, NodeRecord, OneCity, Restoration, Topology, VoterSet};

use super::message::columns;
use crate::language;
use crate::output::Record;
use crate::sentence;

pub fn topology(topology: &Topology) -> Record {
    topology_with_unreachable(topology, &[])
}

/// Returns the cluster topology as a record. `silent` lists the voters that did not respond. Table
/// output names them, because a filled voter slot does not mean that the node is running.
pub fn topology_with_unreachable(topology: &Topology, silent: &[&NodeRecord]) -> Record {
    let city = |of: &CityRecord| {
        // Each pair holds two wordings. The first is for JSON, where scripts may compare it, and
        // the second is for tables.
        let (json_witness, witness) =
            if of.is_witness { (", third place", ", witness site") } else { ("", "") };
        let is_out = topology.one_city.as_ref().is_some_and(|one| one.city_out == of.city);
        let (json_out, out) = match part(topology) {
            _ if !is_out => ("", ""),
            CityPhase::Leaving => (", on its way out", ", leaving the quorum"),
            CityPhase::Out => (", out", ", out of the quorum"),
            CityPhase::Returning => (", out, on its way back", ", rejoining the quorum"),
        };
        let (taken, seats) = (of.voters, of.seats);
        let names = silent.iter().filter(|node| node.city == of.city);
        let names: Vec<&str> = names.map(|node| node.node_name.as_str()).collect();
        let silent = match names.is_empty() {
            true => String::new(),
            false => sentence!(", no answer from {}", names.join(", ")),
        };
        let told = sentence!("{} ({taken} of {seats} voters{json_witness}{json_out})", of.city);
        let words =
            sentence!("{} ({taken} of {seats} voter slots filled{silent}{witness}{out})", of.city);
        (told, words)
    };
    let (cities, words): (Vec<String>, Vec<String>) = topology.cities.iter().map(city).unzip();
    let overrides: Vec<&str> = topology.overrides.iter().map(|of| of.city.as_str()).collect();
    let record = Record::default()
        .with("layout", topology.layout.as_str())
        .with_words("cities", cities.join(", "), words.join(", "))
        .with("voters_commanded", voter_sets(&topology.commanded))
        .with("voters_in_force", voter_sets(&topology.in_force));
    // A blank value beside the label "one city" would look like a warning.
    let record = match topology.one_city {
        Some(_) => record.with("one_city", one_city(topology)),
        None => record.with_words("one_city", "", language::say("no").into_owned()),
    };
    record
        .with("preferred_city", topology.preferred_city.as_str())
        .with("recovery_epoch", topology.recovery_epoch)
        .with("recovery_city", topology.recovery_city.as_str())
        .with("overrides_issued", overrides.join(", "))
        .with("rules_version", topology.rules_version)
}

/// Returns the cluster and the log position from which a registry was restored.
pub fn restoration(of: &Restoration) -> Record {
    Record::default()
        .with("restored_from", of.source_cluster_id.as_str())
        .with("restored_to_log_index", of.log_index)
        .with("restored_to_state_digest", hex(&of.state_digest))
        .with("restored_events", of.event_count)
        .with("restored_root_sha256", hex(&of.root_sha256))
        .with("former_cluster_ids", of.former_cluster_ids.join(", "))
}

/// Returns the warning that is shown while a city is out of the quorum, or an empty string.
pub fn one_city(topology: &Topology) -> String {
    let Some(OneCity { city_out, durable_city, document, document_parts, .. }) = &topology.one_city
    else {
        return String::new();
    };
    let document = crate::language::messages::in_result(document_parts, document);
    match part(topology) {
        CityPhase::Leaving => sentence!(
            "{city_out} is leaving the quorum ({document}): commits no longer have to be durable \
             there, but keep its nodes running until `voters in force` equals `voters commanded`"
        ),
        CityPhase::Out => {
            sentence!(
                "commits are durable in {durable_city} only: {city_out} is out of the quorum \
                 ({document})"
            )
        }
        CityPhase::Returning => sentence!(
            "commits are durable in {durable_city} only: {city_out} is rejoining the quorum \
             ({document})"
        ),
    }
}

/// Returns the operators' next step after a city leaves or rejoins the quorum, or an empty string
/// if there is none.
pub fn next_step(topology: &Topology) -> String {
    let Some(OneCity { city_out, .. }) = &topology.one_city else { return String::new() };
    match part(topology) {
        CityPhase::Leaving => sentence!(
            "decided, not done yet: stop no node of {city_out} until `cluster record` shows \
             `voters in force` equal to `voters commanded`"
        ),
        CityPhase::Out => sentence!("{city_out} is out; its nodes may be stopped"),
        CityPhase::Returning if topology.preferred_city.is_empty() => sentence!(
            "{city_out} is rejoining the quorum; it has rejoined when `cluster record` shows an \
             empty `one city`. No city is preferred since it left: choose the leader's city \
             with `failover prefer --city`"
        ),
        CityPhase::Returning => sentence!(
            "{city_out} is rejoining the quorum; it has rejoined when `cluster record` shows an \
             empty `one city`"
        ),
    }
}

/// Returns a warning while a membership change is in progress, or an empty string.
pub fn changing(topology: &Topology) -> String {
    match topology.in_force == topology.commanded {
        true => String::new(),
        false => {
            "decided, not done yet: stop no other node of the city until `cluster record` shows \
             `voters in force` equal to `voters commanded`"
                .to_owned()
        }
    }
}

/// The phase of a city that is leaving the quorum, is out of it, or is rejoining it.
#[derive(Clone, Copy)]
enum CityPhase {
    /// The city is leaving, and its nodes may still be needed.
    Leaving,
    Out,
    Returning,
}

fn part(topology: &Topology) -> CityPhase {
    let returning = topology.one_city.as_ref().is_some_and(|one| one.returning);
    match topology.in_force == topology.commanded {
        _ if returning => CityPhase::Returning,
        true => CityPhase::Out,
        false => CityPhase::Leaving,
    }
}

/// Returns a row for every node, including retired nodes.
pub fn nodes(topology: &Topology) -> Vec<Record> {
    topology.nodes.iter().map(|of| node(of, topology)).collect()
}

fn node(node: &NodeRecord, topology: &Topology) -> Record {
    let in_force = topology.in_force.iter().any(|set| set.node_ids.contains(&node.node_id));
    let of_city = topology.one_city.as_ref().is_some_and(|one| one.city_out == node.city);
    // The topology still lists the nodes of a city outside the quorum as voters. Show instead
    // whether their city is leaving, out or rejoining.
    let shown = match part(topology) {
        _ if !of_city || node.standing != "voter" => node.standing.as_str(),
        CityPhase::Leaving => "voter, leaving",
        CityPhase::Out => "out",
        CityPhase::Returning => "out, rejoining",
    };
    let shown = language::chosen().field(shown).unwrap_or(shown);
    columns(node, &["node_id", "node_name", "city"])
        .with_words("standing", node.standing.as_str(), shown.to_owned())
        .with("client_address", node.client_address.as_str())
        .with_wide("peer_address", node.peer_address.as_str())
        .with_detail("in_force", in_force)
}

pub fn voter_sets(sets: &[VoterSet]) -> String {
    let set = |set: &VoterSet| {
        let ids: Vec<String> = set.node_ids.iter().map(u64::to_string).collect();
        format!("{{{}}}", ids.join(","))
    };
    format!("[{}]", sets.iter().map(set).collect::<Vec<String>>().join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOTH: [&[u64]; 2] = [&[11], &[21]];
    const WUHAN: [&[u64]; 1] = [&[21]];

    fn sets(of: &[&[u64]]) -> Vec<VoterSet> {
        of.iter().map(|ids| VoterSet { node_ids: ids.to_vec() }).collect()
    }

    fn record(commanded: &[&[u64]], in_force: &[&[u64]], returning: bool) -> Topology {
        let node = |node_id, city: &str| NodeRecord {
            node_id,
            city: city.to_owned(),
            standing: "voter".to_owned(),
            ..Default::default()
        };
        let one_city = OneCity {
            city_out: "shanghai".to_owned(),
            durable_city: "wuhan".to_owned(),
            document: "change 7".to_owned(),
            returning,
            ..Default::default()
        };
        Topology {
            nodes: vec![node(11, "shanghai"), node(21, "wuhan")],
            commanded: sets(commanded),
            in_force: sets(in_force),
            one_city: Some(one_city),
            ..Default::default()
        }
    }

    fn standings(topology: &Topology) -> Vec<String> {
        let shown = nodes(topology).into_iter().map(|node| {
            assert_eq!(node.clone().into_json()["standing"], "voter", "for programs");
            node.words("standing")
        });
        shown.collect()
    }

    #[test]
    fn a_city_is_told_to_be_out_only_once_its_nodes_are_not_needed() {
        let leaving = record(&WUHAN, &BOTH, false);
        assert!(
            one_city(&leaving).contains("leaving the quorum (change 7)"),
            "{}",
            one_city(&leaving)
        );
        assert!(!one_city(&leaving).contains("wuhan only"), "{}", one_city(&leaving));
        assert!(next_step(&leaving).contains("stop no node of shanghai"));
        assert_eq!(standings(&leaving), ["voter, leaving", "voter"]);

        let out = record(&WUHAN, &WUHAN, false);
        assert!(
            one_city(&out)
                .contains("durable in wuhan only: shanghai is out of the quorum (change 7)")
        );
        assert!(next_step(&out).contains("may be stopped"));
        assert_eq!(standings(&out), ["out", "voter"]);

        let mut back = record(&BOTH, &WUHAN, true);
        assert!(one_city(&back).contains("is rejoining the quorum"));
        assert!(next_step(&back).contains("`failover prefer --city`"));
        back.preferred_city = "wuhan".to_owned();
        assert!(!next_step(&back).contains("failover prefer"));
        assert_eq!(standings(&back), ["out, rejoining", "voter"]);

        // If a city's return to the quorum is cancelled, the city is shown as leaving again,
        // regardless of how far it had rejoined.
        let mut taken_back = leaving.clone();
        taken_back.one_city.as_mut().expect("out").document = "change 9".to_owned();
        let told = one_city(&taken_back);
        assert!(
            told.contains("leaving the quorum (change 9)") && told.contains("running"),
            "{told}"
        );
        assert!(next_step(&taken_back).contains("decided, not done yet"));
        let (city, seats, voters) = ("shanghai".to_owned(), 1, 1);
        taken_back.cities = vec![CityRecord { city, seats, voters, is_witness: false }];
        let cities = topology(&taken_back).words("cities");
        assert_eq!(cities, "shanghai (1 of 1 voter slots filled, leaving the quorum)");

        // An occupied voter slot does not imply that the voter responds.
        let mut dead = taken_back.nodes[0].clone();
        dead.node_name = "sh-1".to_owned();
        let beside = topology_with_unreachable(&taken_back, &[&dead]);
        let cities = beside.words("cities");
        assert_eq!(
            cities,
            "shanghai (1 of 1 voter slots filled, no answer from sh-1, leaving the quorum)"
        );
        let for_programs = "shanghai (1 of 1 voters, on its way out)";
        assert_eq!(beside.into_json()["cities"], for_programs);

        let whole = Topology { one_city: None, ..record(&BOTH, &BOTH, false) };
        assert_eq!((one_city(&whole), next_step(&whole)), (String::new(), String::new()));
        assert_eq!(changing(&whole), "");
        assert!(changing(&leaving).starts_with("decided, not done yet"));
        assert_eq!(standings(&whole), ["voter", "voter"]);
    }
}
