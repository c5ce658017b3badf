//! The cluster service: node status and operators' administration commands.

mod events;
pub(super) mod health;
pub(super) mod recovery;

use std::collections::BTreeSet;

use bytes::Bytes;
use prost::Message as _;
use registry_core::attestation::ATTESTATION_PURPOSE;
use registry_ledger::Receipt;
use registry_proof::KeyKind;
use registry_proto::registry::cluster_service_server::ClusterService;
use registry_proto::registry::{
    AcceptTimeReply, AcceptTimeRequest, AdmitNodeRequest, AttestReply, AttestRequest, Attestation,
    BootstrapReply, BootstrapRequest, ClusterReply, DiagnoseReply, DiagnoseRequest, GetStatusReply,
    GetStatusRequest, HandOverReply, HandOverRequest, MemberStatus, MoveNodeRequest,
    PreferCityRequest, RetireNodeRequest, SeatNodeRequest, VoterSet,
};
use registry_proto::storage::AdmitNode;
use registry_proto::storage::log_command::Command;
use tonic::{Request, Response, Status};

use crate::config::MemberConfig;
use crate::decode::fields;
use crate::raft::{Consensus, RaftStatus, Replica, TransferError, Unavailable, time};
use crate::security::signed::sign;
use crate::security::{Caller, signing_keys};
use crate::services::alarms::{self, Alarm};
use crate::services::diagnosis::Diagnoser;
use crate::services::encode::{self, topology};
use crate::services::parameters::today;
use crate::services::rpc::gateway::{Gateway, milliseconds, unexpected};
use crate::services::rpc::status;

/// Format version of a node's attestation.
const ATTESTATION_FORMAT: u32 = 1;

pub(super) struct Cluster(pub(super) Gateway, pub(super) Diagnoser);

#[tonic::async_trait]
impl ClusterService for Cluster {
    async fn get_status(
        &self,
        request: Request<GetStatusRequest>,
    ) -> Result<Response<GetStatusReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let Gateway { config, certificates, replica, quotas, .. } = &self.0;
        let directory = replica.directory();
        // Read the next three values before the alarms. Otherwise the response could show a
        // condition, such as being superseded, without the alarm for it.
        let superseded_by_epoch = directory.superseded_by().unwrap_or(0);
        let unfinished_epoch = directory.unfinished().map_or(0, |begun| begun.id.number);
        let lacks_log_index = replica.lacks().unwrap_or(0);
        let raft = replica.status();
        let leader = raft.leader_id.and_then(|id| directory.member(id));
        let members = self.members(&raft);
        let disk = alarms::disk(config);
        let certificate_end_s = certificates.first_end_s().unwrap_or(0);
        let alarms = alarms::of(config, certificates, quotas, replica, &raft).await;
        let precautions = alarms::missing_precautions(replica);
        let view = replica.ledger().read().await;
        let digest_at_index = match request.get_ref().at_log_index {
            0 => None,
            log_index => view.digest_at(log_index),
        };
        let topology = view.ledger.topology();
        // Read the counters after the ledger, so that they include all work that the ledger
        // reflects.
        let counters = replica.status().counters;
        let copies = self.consensus().map(|of| of.copies().made()).unwrap_or_default();
        Ok(Response::new(GetStatusReply {
            cluster_id: config.cluster_id.clone(),
            node_id: config.node.id,
            node_name: config.node.name.clone(),
            city: config.node.city.clone(),
            layout: config.layout.as_str().to_owned(),
            bootstrapped: view.ledger.genesis().is_some(),
            raft_state: raft.state.to_owned(),
            term: raft.term,
            leader_id: raft.leader_id.unwrap_or(0),
            leader_client_address: leader.map_or_else(String::new, |leader| leader.client_address),
            last_log_index: raft.last_log_index,
            // Use the ledger's applied index rather than Raft's, so that the index matches the
            // state digest.
            applied_log_index: view.log_index,
            snapshot_log_index: raft.snapshot_log_index,
            state_digest: encode::digest(view.digest.0),
            ledger_time_ms: view.ledger.ledger_time().0,
            voter_sets: voter_sets(&raft),
            membership_as_layout: raft.membership_as_layout,
            members,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            purged_log_index: raft.purged_log_index,
            digest_at_index: digest_at_index.map_or_else(Bytes::new, |d| encode::digest(d.0)),
            counters: Some(counters),
            recovery_epoch: directory.recovery_epoch(),
            topology: topology.map(|of| topology::topology(of, directory)),
            clock_ms: time().reading.wall_ms,
            disk_free_bytes: disk.map_or(0, |disk| disk.free_bytes),
            disk_total_bytes: disk.map_or(0, |disk| disk.total_bytes),
            certificate_expires_at_ms: certificate_end_s.saturating_mul(1_000),
            rules_known: config.rules_known,
            quorum_age_ms: milliseconds(raft.quorum_age),
            alarms: alarms.iter().map(|alarm| alarm.message.to_string()).collect(),
            superseded_by_epoch,
            unfinished_epoch,
            restoration: view.ledger.restoration().map(topology::restoration),
            certificates: certificates.served(),
            cosigner_key: signing_keys::newest(&config.tls, KeyKind::Cosigner),
            log_key: signing_keys::newest(&config.tls, KeyKind::Log),
            verified_backup_at_ms: copies.verified_backup_at_ms,
            restore_tested_at_ms: copies.restore_tested_at_ms,
            lacks_log_index,
            is_lagging: replica.is_lagging(),
            strict_controls: view.ledger.is_strict_on(today(&view.ledger)),
            alarm_list: alarms.iter().map(Alarm::encoded).collect(),
            missing_precautions: precautions.iter().map(Alarm::encoded).collect(),
            commit_age_ms: raft.commit_age.map_or(-1, |age| milliseconds(Some(age)).max(1)),
        }))
    }

    async fn bootstrap(
        &self,
        request: Request<BootstrapRequest>,
    ) -> Result<Response<BootstrapReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let consensus = self.consensus()?;
        let actor = caller.principal.actor();
        tracing::info!(actor, "bootstrap asked");
        let BootstrapRequest { recovery_city, rules_version, .. } = request.get_ref();
        let formed = consensus.bootstrap(actor, recovery_city, *rules_version).await;
        let log_index = formed.map_err(|error| status::bootstrap(&error))?;
        let strict_controls = consensus.ledger().read().await.ledger.is_strict();
        Ok(Response::new(BootstrapReply {
            cluster_id: self.0.config.cluster_id.clone(),
            voter_sets: voter_sets(&consensus.status()),
            log_index,
            rules_version: consensus.rules().in_force,
            strict_controls,
        }))
    }

    async fn admit_node(
        &self,
        request: Request<AdmitNodeRequest>,
    ) -> Result<Response<ClusterReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let consensus = self.consensus()?;
        // A new node is admitted only if it responds. The leader makes this check, because the
        // leader will send the log to that node.
        consensus.must_lead().map_err(|reason| self.0.unavailable(&reason))?;
        let storage_id = consensus
            .meet(asked.node_id, &asked.city, &asked.peer_address)
            .await
            .map_err(|refused| status::not_met(&refused))?;
        let admitted = Command::AdmitNode(AdmitNode { request: Some(asked), storage_id });
        self.done(&caller, admitted).await
    }

    async fn seat_node(
        &self,
        request: Request<SeatNodeRequest>,
    ) -> Result<Response<ClusterReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let consensus = self.consensus()?;
        consensus.must_lead().map_err(|reason| self.0.unavailable(&reason))?;
        let has_log = consensus.wait_for_catch_up(asked.node_id).await;
        has_log.map_err(|refused| status::not_met(&refused))?;
        let can_finish = consensus.wait_for_staying_voters(asked.node_id, asked.replaces_node_id);
        can_finish.await.map_err(|refused| status::not_met(&refused))?;
        self.done(&caller, Command::SeatNode(asked)).await
    }

    async fn retire_node(
        &self,
        request: Request<RetireNodeRequest>,
    ) -> Result<Response<ClusterReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        self.done(&caller, Command::RetireNode(request.into_inner())).await
    }

    async fn move_node(
        &self,
        request: Request<MoveNodeRequest>,
    ) -> Result<Response<ClusterReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let consensus = self.consensus()?;
        consensus.must_lead().map_err(|reason| self.0.unavailable(&reason))?;
        let member = {
            let view = consensus.ledger().read().await;
            let MoveNodeRequest { node_id, peer_address, client_address, .. } = &asked;
            let moved = view.ledger.member_to_move(*node_id, peer_address, client_address);
            // Skip the check for a retry, which must get its stored response even if the moved node
            // is unreachable now.
            let actor = caller.principal.actor();
            let is_repeated = view.ledger.has_answered(&actor, &asked.request_id);
            moved.filter(|_| !is_repeated).cloned()
        };
        if let Some(member) = member {
            let found = consensus.is_found_at(&member, &asked.peer_address).await;
            found.map_err(|refused| status::not_met(&refused))?;
        }
        self.done(&caller, Command::MoveNode(asked)).await
    }

    async fn prefer_city(
        &self,
        request: Request<PreferCityRequest>,
    ) -> Result<Response<ClusterReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        self.done(&caller, Command::PreferCity(request.into_inner())).await
    }

    async fn hand_over(
        &self,
        request: Request<HandOverRequest>,
    ) -> Result<Response<HandOverReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let consensus = self.consensus()?;
        consensus.must_lead().map_err(|reason| self.0.unavailable(&reason))?;
        tracing::info!(
            actor = caller.principal.actor(),
            to_city = asked.to_city,
            to_node_id = asked.to_node_id,
            "hand-over asked"
        );
        let directory = consensus.directory();
        let own = &self.0.config.node;
        if asked.to_node_id == own.id || (asked.to_node_id == 0 && asked.to_city == own.city) {
            let term = consensus.status().term;
            let (from_node_id, to_node_id) = (own.id, own.id);
            return Ok(Response::new(HandOverReply { from_node_id, to_node_id, term, took_ms: 0 }));
        }
        let wanted = |member: &MemberConfig| match asked.to_node_id {
            0 => member.city == asked.to_city,
            to => member.id == to,
        };
        let chosen: BTreeSet<u64> =
            directory.present().iter().filter(|member| wanted(member)).map(|of| of.id).collect();
        // Spawned, so that the transfer continues if the caller disconnects.
        let consensus = consensus.clone();
        let moved =
            tokio::spawn(
                async move { consensus.transfer_leadership(|id| chosen.contains(&id)).await },
            );
        let moved = moved.await.unwrap_or(Err(TransferError::NotElected));
        let moved = moved.map_err(|why| status::not_transferred(&why))?;
        Ok(Response::new(HandOverReply {
            from_node_id: moved.from,
            to_node_id: moved.to,
            term: moved.term,
            took_ms: milliseconds(Some(moved.took)),
        }))
    }

    async fn accept_time(
        &self,
        request: Request<AcceptTimeRequest>,
    ) -> Result<Response<AcceptTimeReply>, Status> {
        let actor = Caller::of(request.extensions())?.principal.actor();
        let reply = self.consensus()?.accept_time(actor, request.get_ref().time_ms).await;
        reply.map(Response::new).map_err(|error| status::fault(&error.to_string()))
    }

    async fn attest(
        &self,
        request: Request<AttestRequest>,
    ) -> Result<Response<AttestReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let consensus = self.consensus()?;
        let AttestRequest { document_sha256, at_log_index } = request.get_ref();
        fields::sha256(document_sha256, "document_sha256")
            .map_err(|rejection| status::rejected(&rejection))?;
        let (log_index, digest) = {
            let view = consensus.ledger().read().await;
            match *at_log_index {
                0 => (view.log_index, Some(view.digest)),
                log_index => (log_index, view.digest_at(log_index)),
            }
        };
        let Some(digest) = digest else { return Ok(Response::new(AttestReply::default())) };
        let config = &self.0.config;
        let said = Attestation {
            format: ATTESTATION_FORMAT,
            cluster_id: config.cluster_id.clone(),
            node_id: config.node.id,
            node_name: config.node.name.clone(),
            city: config.node.city.clone(),
            recovery_epoch: consensus.directory().recovery_epoch(),
            log_index,
            state_digest: encode::digest(digest.0),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            document_sha256: document_sha256.clone(),
        };
        let signed = sign(&config.tls, ATTESTATION_PURPOSE, said.encode_to_vec());
        let attestation = signed.map_err(|error| status::fault(&error.to_string()))?;
        Ok(Response::new(AttestReply { attestation: Some(attestation) }))
    }

    async fn diagnose(
        &self,
        request: Request<DiagnoseRequest>,
    ) -> Result<Response<DiagnoseReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let reply = self.1.diagnose(&self.0, self.consensus()?, *request.get_ref());
        Box::pin(reply).await.map(Response::new)
    }
}

impl Cluster {
    fn consensus(&self) -> Result<&Consensus, Status> {
        match &self.0.replica {
            Replica::Member(consensus) => Ok(consensus),
            Replica::Copy(_) => Err(self.0.unavailable(&Unavailable::ReadOnlyCopy)),
        }
    }

    async fn done(
        &self,
        caller: &Caller,
        command: Command,
    ) -> Result<Response<ClusterReply>, Status> {
        match self.0.write(caller, command).await? {
            (stamp, Receipt::Done) => {
                let (stamp, directory) = (Some(stamp), self.0.replica.directory());
                let topology = directory.topology();
                let topology = topology.map(|of| topology::topology(&of, directory));
                Ok(Response::new(ClusterReply { stamp, topology }))
            }
            (_, other) => Err(unexpected(&other)),
        }
    }

    fn members(&self, raft: &RaftStatus) -> Vec<MemberStatus> {
        let matched = |id| raft.matched.iter().find(|(node, _)| *node == id);
        let present = self.0.replica.directory().present();
        let members = present.into_iter().map(|member| MemberStatus {
            matched_log_index: matched(member.id).map_or(0, |(_, index)| *index),
            node_id: member.id,
            node_name: member.name,
            city: member.city,
            client_address: member.client_address,
            peer_address: member.peer_address,
        });
        members.collect()
    }
}

fn voter_sets(raft: &RaftStatus) -> Vec<VoterSet> {
    raft.voter_sets.iter().map(|ids| VoterSet { node_ids: ids.clone() }).collect()
}
