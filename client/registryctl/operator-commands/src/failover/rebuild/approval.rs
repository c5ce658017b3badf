//! `failover approve-rebuild`: the second operator approves a city's return and the new override.

use anyhow::{Result, bail};
use registry_client::proto::ApproveRequest;
use registry_client::{OperatorClient, new_request_id};
use registry_command_context::awaited::awaited;
use registry_command_context::global::Global;
use registry_command_context::proposals::display;
use registry_command_context::{confirmation, interrupt};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::errors::Usage;

use super::proposals::{self, Candidate};
use super::state::ClusterState;
use super::{RESUME, unfinished};
use crate::failover::CityAndDocument;

pub(in crate::failover) async fn approve(
    global: &Global,
    decision: &CityAndDocument,
) -> Result<Page> {
    interrupt::set_resume_advice(RESUME.to_owned());
    let (operator, city) = (global.operator()?, &decision.city);
    // A wrong city or identity fails here, instead of after the wait.
    ClusterState::read(&operator, city).await?;
    let found =
        awaited(global, "the proposals of `failover rebuild` and healthy new nodes", async || {
            find_candidates(global, &operator, city).await
        });
    let (state, candidates) = match found.await {
        Ok(found) => found,
        Err(missing) => return Ok(unfinished(missing)),
    };
    let chosen = choose(candidates, &decision.document)?;
    if chosen.is_empty() {
        let headline = say!("the return of {city} needs no further approval");
        return Ok(Page::default().with_headline(headline));
    }
    if confirmation::is_asked(global) {
        let effects: Vec<String> = chosen.iter().map(|it| effect(it, &state, city)).collect();
        confirmation::ask(global, &effects, city)?;
    }
    let registry = global.registry()?;
    for Candidate { proposal, .. } in &chosen {
        let (proposal_id, content_sha256) = (proposal.proposal_id, proposal.content_sha256.clone());
        let request = ApproveRequest { request_id: new_request_id()?, proposal_id, content_sha256 };
        registry.approve(request).await?;
    }
    let lines = chosen.iter().map(|it| display::line(&it.proposal)).collect();
    let headline = say!("approved: the first operator's command completes the return of {city}");
    Ok(Page::default().with_headline(headline).many("proposals", lines))
}

/// Returns the open proposals once every remaining step has one. The error names the missing step.
async fn find_candidates(
    global: &Global,
    operator: &OperatorClient,
    city: &str,
) -> Result<(ClusterState, Vec<Candidate>), String> {
    let state = ClusterState::poll(operator, city).await?;
    let candidates = proposals::read(global, &state).await.map_err(|it| it.to_string())?;
    let has = |is_override| candidates.iter().any(|it| it.is_override() == is_override);
    if (state.awaits_proposal() && !has(false)) || !(state.has_override() || has(true)) {
        return Err("the first operator's `failover rebuild` has not made its proposals".to_owned());
    }
    // A return that waits for dead nodes blocks every other change of voters.
    if state.awaits_proposal() {
        state.check_nodes()?;
    }
    Ok((state, candidates))
}

/// Selects the proposals with the operator's document, at most one of each kind.
fn choose(candidates: Vec<Candidate>, document: &str) -> Result<Vec<Candidate>> {
    let (chosen, others): (Vec<_>, Vec<_>) =
        candidates.into_iter().partition(|it| it.document == document);
    let of_kind = |is_override| chosen.iter().filter(move |it| it.is_override() == is_override);
    if let Some(other) = others.iter().find(|it| of_kind(it.is_override()).next().is_none()) {
        let (number, named) = (other.proposal.proposal_id, &other.document);
        bail!(Usage(say!(
            "proposal {number} names the document {named:?}, so nothing was approved: correct \
             --document, or decline the proposal with `control decline`"
        )));
    }
    if let Some(second) = of_kind(true).nth(1).or_else(|| of_kind(false).nth(1)) {
        let number = second.proposal.proposal_id;
        bail!(Usage(say!(
            "proposal {number} repeats an earlier proposal, so nothing was approved: find the \
             right one with `control list`, and decline the other with `control decline`"
        )));
    }
    Ok(chosen)
}

fn effect(candidate: &Candidate, state: &ClusterState, city: &str) -> String {
    let (maker, standby) = (&candidate.proposal.maker, &state.standby_city);
    if candidate.is_override() {
        return say!("{maker} gets an override with which {standby} can fail over once");
    }
    let nodes = state.city_node_names();
    say!("{city} rejoins the quorum with the voters {nodes}, as {maker} has proposed")
}
