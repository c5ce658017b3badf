//! `failover rebuild`: brings a city back into the quorum with new nodes, and seals a new override.
//!
//! Each step first reads the cluster's state and is skipped if it has already happened. The command
//! therefore resumes after an interruption, and needs no file of its progress.

mod approval;
mod proposals;
mod state;

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{AdmitNodeRequest, CityReturn, GetStatusReply};
use registry_client::{OperatorClient, new_request_id};
use registry_command_context::awaited::awaited;
use registry_command_context::global::Global;
use registry_command_context::lists::item;
use registry_command_context::proposals::OpenProposals;
use registry_command_context::proposals::cluster::propose_unless_open;
use registry_command_context::{exit, interrupt};
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_support::errors::{Alarm, Usage};

pub(super) use self::approval::approve;
use self::proposals::Candidate;
use self::state::ClusterState;
use super::CityAndDocument;
use super::sealed::{Override, Seal, SealedFile};

const RESUME: &str = "run the same command again: it continues where it stopped";

#[derive(Debug, Args)]
pub struct Rebuild {
    #[command(flatten)]
    decision: CityAndDocument,
    /// Client addresses of the city's new nodes, which must be running. Omit this option if the
    /// nodes have already been admitted.
    #[arg(long, value_name = "ADDRESSES", value_delimiter = ',', value_parser = item::<String>)]
    nodes: Vec<String>,
    /// File to create for the new override. Store it offline afterwards.
    #[arg(long, value_name = "FILE", value_parser = registry_command_context::files::plain_name)]
    out: PathBuf,
}

/// The next step for the override.
enum OverrideStep {
    /// The ledger has an override whose file is stored elsewhere.
    Nothing,
    Propose,
    /// The override in the file has been proposed or approved.
    Seal,
}

impl Rebuild {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        interrupt::set_resume_advice(RESUME.to_owned());
        let (operator, city) = (global.operator()?, &self.decision.city);
        let state = ClusterState::read(&operator, city).await?;
        // A file or a proposal that is in the way stops the command before it changes anything.
        let step = self.override_step(global, &state).await?;
        let mut orders = Vec::new();
        if state.awaits_proposal() {
            self.admit(&operator, &state).await?;
            let is_ready = awaited(global, "the new nodes to catch up", async || {
                ClusterState::poll(&operator, city).await?.check_nodes()
            });
            if let Err(missing) = is_ready.await {
                return Ok(unfinished(missing));
            }
            let (city, document) = (city.clone(), self.decision.document.clone());
            orders.push(Command::CityReturn(CityReturn { city, document }));
        }
        // The override is proposed first, so that the second operator finds it with the return.
        if let OverrideStep::Propose = step {
            orders.insert(0, self.new_override(&state).order(&state.leader)?);
        }
        let open = OpenProposals::read(global).await?;
        for order in orders {
            propose_unless_open(global, order, &open).await?;
        }
        let has_file = !matches!(step, OverrideStep::Nothing);
        let is_back = awaited(global, "the city to rejoin the quorum", async || {
            self.check_done(&operator, has_file).await
        });
        match is_back.await {
            Ok(state) => self.finish(global, &state, has_file).await,
            Err(missing) => Ok(unfinished(missing)),
        }
    }

    fn new_override(&self, state: &ClusterState) -> Override {
        let (city, document) = (state.standby_city.clone(), self.decision.document.clone());
        Override { city, document, out: self.out.clone() }
    }

    async fn override_step(&self, global: &Global, state: &ClusterState) -> Result<OverrideStep> {
        let (file, standby) = (self.out.display(), &state.standby_city);
        let is_proposed = self.check_open_proposals(global, state).await?;
        if is_proposed || self.is_override_recorded(&global.operator()?, state).await {
            return Ok(OverrideStep::Seal);
        }
        if state.has_override() {
            ensure!(
                !self.out.exists(),
                Usage(say!(
                    "{file} is not the override that {standby} has: name that override's file in \
                     --out, or replace the override as `registryctl runbook sealed-override` \
                     describes"
                ))
            );
            return Ok(OverrideStep::Nothing);
        }
        ensure!(
            !self.new_override(state).is_obstructed(&state.leader),
            Usage(say!(
                "{file} already exists, and was not made for this document and this failover: \
                 correct --document, or choose another --out"
            ))
        );
        Ok(OverrideStep::Propose)
    }

    /// Fails if an open proposal has another document or another override file. Otherwise returns
    /// whether the override in the file has been proposed.
    async fn check_open_proposals(&self, global: &Global, state: &ClusterState) -> Result<bool> {
        let open = proposals::read(global, state).await?;
        let own = self.secret_sha256();
        let differs = |it: &&Candidate| {
            let is_own = |sha256: &Vec<u8>| own.is_some_and(|own| own[..] == sha256[..]);
            it.document != self.decision.document || !it.secret_sha256.as_ref().is_none_or(is_own)
        };
        if let Some(other) = open.iter().find(differs) {
            let (number, named) = (other.proposal.proposal_id, &other.document);
            bail!(Usage(say!(
                "proposal {number}, with the document {named:?}, is open for another --document \
                 or --out: repeat the earlier command, or have its maker run `registryctl control \
                 withdraw --proposal {number}`"
            )));
        }
        Ok(open.iter().any(Candidate::is_override))
    }

    /// Returns the hash of the secret in the file, or `None` if there is no valid file.
    fn secret_sha256(&self) -> Option<[u8; 32]> {
        SealedFile::read(&self.out).and_then(|file| file.secret_sha256()).ok()
    }

    /// Returns whether the ledger has the override whose secret is in the file.
    async fn is_override_recorded(&self, operator: &OperatorClient, state: &ClusterState) -> bool {
        let Some(sha256) = self.secret_sha256() else { return false };
        matches!(operator.override_statement(&state.leader_endpoint, sha256).await, Ok(Some(_)))
    }

    /// Admits the nodes that are not members yet. No node is admitted unless all are suitable.
    async fn admit(&self, operator: &OperatorClient, state: &ClusterState) -> Result<()> {
        let mut requests: Vec<AdmitNodeRequest> = Vec::new();
        for address in &self.nodes {
            let status = operator.status(address, 0).await;
            let status = status.with_context(|| say!("the new node at {address}"))?;
            let is_listed = requests.iter().any(|request| request.node_id == status.node_id);
            if !is_listed && !state.city_nodes().any(|node| node.node_id == status.node_id) {
                requests.push(self.admission(address, &status)?);
            }
        }
        let (city, seats) = (&self.decision.city, state.seats);
        let count = state.city_nodes().count() + requests.len();
        ensure!(
            count == seats,
            Usage(say!(
                "{city} needs {seats} nodes, but would have {count}: list its new nodes in \
                 --nodes, and remove any other node with `cluster retire`"
            ))
        );
        for request in requests {
            let name = request.node_name.clone();
            operator.admit_node(request).await.with_context(|| say!("node {name}"))?;
        }
        Ok(())
    }

    fn admission(&self, address: &str, status: &GetStatusReply) -> Result<AdmitNodeRequest> {
        let (city, name) = (&self.decision.city, &status.node_name);
        let own = status.members.iter().find(|member| member.node_id == status.node_id);
        let own = own.filter(|_| !status.bootstrapped && status.city == *city).ok_or_else(|| {
            Usage(say!(
                "{name} at {address} is not an empty node of {city}: an old node cannot rejoin, \
                 so start a node with a new id and an empty data folder"
            ))
        })?;
        Ok(AdmitNodeRequest {
            request_id: new_request_id()?,
            node_id: status.node_id,
            node_name: name.clone(),
            city: city.clone(),
            peer_address: own.peer_address.clone(),
            client_address: own.client_address.clone(),
        })
    }

    /// Returns the cluster's state once the city is back and the override is approved. The error
    /// names the missing step.
    async fn check_done(
        &self,
        operator: &OperatorClient,
        has_file: bool,
    ) -> Result<ClusterState, String> {
        let state = ClusterState::poll(operator, &self.decision.city).await?;
        let is_approved = !state.awaits_proposal()
            && (!has_file || self.is_override_recorded(operator, &state).await);
        if !is_approved {
            let (city, document) = (&self.decision.city, output::word(&self.decision.document));
            return Err(say!(
                "a second operator must run `registryctl failover approve-rebuild --city {city} \
                 --document {document}`"
            ));
        }
        state.check_nodes()?;
        match state.is_out() {
            true => Err("the leader has not yet made the new nodes voters".to_owned()),
            false => Ok(state),
        }
    }

    async fn finish(&self, global: &Global, state: &ClusterState, has_file: bool) -> Result<Page> {
        let (city, standby, file) = (&self.decision.city, &state.standby_city, self.out.display());
        let headline = if has_file {
            Seal { file: self.out.clone() }.run(global).await?;
            say!(
                "{city} is in the quorum, and the override for {standby} is sealed: store {file} \
                 offline in {standby}, and delete it here"
            )
        } else {
            say!("{city} is in the quorum, and {standby} keeps the override that it already has")
        };
        let record = Record::default()
            .with("city", city.as_str())
            .with("voters", state.city_node_names())
            .with("override_file", has_file.then(|| file.to_string()));
        Ok(Page::default().with_headline(headline).one(record))
    }
}

fn unfinished(missing: String) -> Page {
    let text = say!("the return is not complete: {missing}");
    let alarm = Alarm { text: text.clone(), exit_code: exit::OTHER, hint: RESUME.to_owned() };
    Page::default().with_headline(text).with_alarm(alarm)
}
