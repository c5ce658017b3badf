//! Decides for each city whether the registry could continue without it right now, and keep every
//! acknowledged write.

use std::path::Path;

use anyhow::{Result, ensure};
use registry_client::proto::{Topology, VoterSet};
use registry_cluster::health::Ailment;
use registry_presentation::language::worded;
use registry_presentation::output::Record;
use registry_presentation::{say, sentence};

use super::finding::{Code, Finding, Findings, Severity};
use super::survey::{Node, Survey};
use crate::failover::sealed::verify_file;

/// The result of verifying the file given with `--override`.
enum OverrideFile {
    NotVerified,
    ValidFor(String),
    Invalid(Finding),
}

/// Adds the findings about failover, and returns a row for each main city.
pub(super) fn check(survey: &Survey, file: Option<&Path>, findings: &mut Findings) -> Vec<Record> {
    let Some(topology) = survey.topology() else { return Vec::new() };
    let (health, mut members) = (survey.health(), survey.members());
    // A failover continues without the nodes that it cannot count on.
    members.retain(|node| health.ailment_of(node.status).is_none_or(Ailment::is_only_behind));
    let sealed = file.map_or(OverrideFile::NotVerified, |file| verify(file, topology, &members));
    if let OverrideFile::Invalid(finding) = &sealed {
        findings.add(finding.clone());
    }
    let mut rows = Vec::new();
    for lost in topology.cities.iter().filter(|city| !city.is_witness).map(|city| &city.city) {
        let (answer, word, reason) = match judge(lost, topology, &members, &sealed) {
            Ok(how) => ("yes", worded("yes"), how),
            Err(finding) => {
                let (severity, cause) = (finding.severity, finding.cause.clone());
                findings.add(finding);
                match severity {
                    Severity::NotChecked => ("not_checked", worded("NOT CHECKED"), cause),
                    Severity::Error | Severity::Warning => ("no", worded("no"), cause),
                }
            }
        };
        rows.push(
            Record::default()
                .with("lost_city", lost.as_str())
                .with_words("could_continue", answer, word)
                .with_words("cause", reason.as_str(), reason.clone()),
        );
    }
    rows
}

/// Returns how the registry would continue without the city `lost`, or why it could not.
fn judge(
    lost: &str,
    topology: &Topology,
    members: &[Node<'_>],
    sealed: &OverrideFile,
) -> Result<String, Finding> {
    let unsafe_because =
        |why: &str| Code::CityLossUnsafe.because(sentence!("if {lost} were lost, {why}"));
    let other = topology.cities.iter().find(|city| city.city != lost && !city.is_witness);
    let is_only_copy = topology.one_city.as_ref().is_some_and(|it| it.durable_city == lost);
    let Some(other) = other.map(|city| &city.city).filter(|_| !is_only_copy) else {
        let finding = unsafe_because("no other city would be sure to have all acknowledged writes");
        let remedy = "keep backups and the log archive at another site until two cities are in the \
                      quorum";
        return Err(Finding { remedy: remedy.to_owned(), ..finding });
    };
    let is_lost = |id: &u64| topology.nodes.iter().any(|it| it.node_id == *id && it.city == lost);
    // A recovery removes the voter sets that consist of the lost city's nodes.
    let (removed, remaining): (Vec<&VoterSet>, Vec<&VoterSet>) =
        topology.in_force.iter().partition(|set| set.node_ids.iter().all(is_lost));
    let votes = |node: &Node<'_>| remaining.iter().any(|set| set.node_ids.contains(&node.id()));
    let survivors: Vec<Node<'_>> =
        members.iter().copied().filter(|node| !is_lost(&node.id()) && votes(node)).collect();
    if !survivors.iter().any(|leader| has_quorum(*leader, &survivors, &remaining)) {
        return Err(unsafe_because("too few voters would be running and connected to each other"));
    }
    let how = match removed.is_empty() {
        true => Ok("the remaining voters continue automatically".to_owned()),
        false => {
            for node in &survivors {
                if let Some(obstacle) = node.diagnosis.and_then(|it| it.obstacles.first()) {
                    let name = node.name();
                    return Err(unsafe_because(&sentence!(
                        "{name} could not fail over: {obstacle}"
                    )));
                }
            }
            authorization(other, topology, sealed)
        }
    };
    match survivors.iter().find(|node| node.diagnosis.is_none()).map(|node| node.name()) {
        Some(name) if how.is_ok() => Err(Code::NodeNotChecked
            .because(sentence!("it is unknown whether {name} could continue without {lost}"))),
        _ => how,
    }
}

/// Returns whether `leader` reaches a majority of each voter set. A link that was not checked is
/// assumed to work here, and makes the answer "not checked" later.
fn has_quorum(leader: Node<'_>, survivors: &[Node<'_>], sets: &[&VoterSet]) -> bool {
    let is_reached = |id: &&u64| {
        survivors.iter().any(|node| node.id() == **id)
            && leader.link_to(**id).is_none_or(|link| link.failure.is_empty())
    };
    sets.iter().all(|set| set.node_ids.iter().filter(is_reached).count() * 2 > set.node_ids.len())
}

/// Returns what entitles `city` to fail over, or why nothing does.
fn authorization(
    city: &str,
    topology: &Topology,
    sealed: &OverrideFile,
) -> Result<String, Finding> {
    if topology.recovery_city == city {
        return Ok(sentence!("two operators can fail over to {city}, the recovery city"));
    }
    if !topology.overrides.iter().any(|issued| issued.city == city) {
        let cause =
            sentence!("{city} is not the recovery city, and has no override to fail over with");
        return Err(Code::NoOverride.because(cause));
    }
    match sealed {
        OverrideFile::ValidFor(holder) if holder == city => {
            Ok(sentence!("two operators can fail over to {city} with the verified override"))
        }
        OverrideFile::Invalid(finding) => Err(finding.clone()),
        OverrideFile::ValidFor(_) | OverrideFile::NotVerified => Err(Code::OverrideNotChecked
            .because(sentence!("an override was issued to {city}, but its file was not verified"))),
    }
}

/// Verifies the file with each node's own peer CA, as that node would during a recovery.
fn verify(file: &Path, topology: &Topology, members: &[Node<'_>]) -> OverrideFile {
    let mut result = OverrideFile::NotVerified;
    for node in members {
        match verify_for(*node, file, topology) {
            Ok(None) => {}
            Ok(Some(city)) => result = OverrideFile::ValidFor(city),
            Err(error) => {
                let (file, why) = (file.display(), format!("{error:#}"));
                let cause = sentence!("the override {file} would be refused: {why}");
                return OverrideFile::Invalid(Code::OverrideInvalid.because(cause));
            }
        }
    }
    result
}

/// Returns the city that may use the override, or `None` if the node did not report its peer CA.
fn verify_for(node: Node<'_>, file: &Path, topology: &Topology) -> Result<Option<String>> {
    let Some(authority) = node.peer_authority() else { return Ok(None) };
    let verified = verify_file(file, &authority)?;
    let stated = verified.statement;
    let is_current = stated.cluster_id == node.status.cluster_id
        && stated.recovery_epoch == topology.recovery_epoch
        && (topology.overrides.iter())
            .any(|issued| issued.city == stated.city && issued.issued_at_ms == stated.issued_at_ms);
    ensure!(is_current, "it was used or replaced, or belongs to another cluster");
    let signers = || topology.nodes.iter().filter(|it| verified.signed_by.contains(&it.node_id));
    for city in topology.cities.iter().filter(|city| !city.is_witness).map(|city| &city.city) {
        ensure!(
            signers().any(|it| it.city == *city),
            say!("no node in {city} signed the override")
        );
    }
    Ok(Some(stated.city))
}
