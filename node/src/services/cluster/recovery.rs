//! The recovery service, with which operators fail over from a lost city, one node at a time.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use prost::Message as _;
use registry_core::recovery_report::REPORT_PURPOSE;
use registry_core::sealed_override::OVERRIDE_PURPOSE;
use registry_ledger::{Ledger, TradeNumber};
use registry_proto::registry::event::What;
use registry_proto::registry::recovery_service_server::RecoveryService;
use registry_proto::registry::{
    AppliedRequest, ApplyChoiceReply, ApplyChoiceRequest, ApproveChoiceReply, ApproveChoiceRequest,
    ApproveRecoveryReply, ApproveRecoveryRequest, Event, InspectReply, InspectRequest,
    ListLocalEventsReply, ListLocalEventsRequest, RecoverReply, RecoverRequest, RecoveryReport,
    SignedDocument, TradeParty, WipeNodeReply, WipeNodeRequest,
};
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::raft::{Consensus, Replica, Split, Unavailable};
use crate::security::Caller;
use crate::security::signed::sign;
use crate::services::encode::{self, topology};
use crate::services::messages;
use crate::services::query::LiveHistory;
use crate::services::query::event::local_events;
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;
use crate::storage::recovery::epoch::RecoveryEpochRecord;

/// Format version of a recovery report.
const REPORT_FORMAT: u32 = 1;

pub(in crate::services) struct Recovery(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl RecoveryService for Recovery {
    async fn inspect(
        &self,
        request: Request<InspectRequest>,
    ) -> Result<Response<InspectReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let consensus = self.consensus()?;
        let lost_city = &request.get_ref().lost_city;
        let (answering, obstacles) = match lost_city.as_str() {
            "" => (Vec::new(), Vec::new()),
            city => futures::join!(consensus.answering_in(city), consensus.recovery_obstacles()),
        };
        let rehearsal = request.get_ref().rehearsal.as_ref();
        if let Some(rehearsal) = rehearsal {
            let rehearsed = consensus.rehearse_recovery(rehearsal).await;
            rehearsed.map_err(|why| status::not_recovered(&why))?;
        }
        let (config, directory) = (&self.0.config, consensus.directory());
        let end = consensus.log_end();
        let topology = directory.topology();
        let recovery_report = self.report(consensus, request.get_ref().at_log_index).await?;
        let stated = consensus.override_statement(&request.get_ref().override_secret_sha256);
        let override_statement = stated.map(|stated| self.sign(OVERRIDE_PURPOSE, &stated));
        let uncertain = consensus.uncertain();
        let origins = registry_wording::export(&[&obstacles[..], &uncertain].concat().join("; "));
        Ok(Response::new(InspectReply {
            cluster_id: config.cluster_id.clone(),
            node_id: config.node.id,
            node_name: config.node.name.clone(),
            city: config.node.city.clone(),
            recovery_epoch: directory.recovery_epoch(),
            failover_id: directory.failover_id(),
            vote_term: end.vote_term,
            last_term: end.last_term,
            last_leader_node_id: end.last_leader_node_id,
            last_log_index: end.last_index,
            committed_log_index: end.committed_index,
            topology: topology.map(|of| topology::topology(&of, directory)),
            answering,
            obstacles,
            alarm_codes: consensus.own_alarms(),
            rehearsed: rehearsal.is_some(),
            kept_plan: consensus.survived().map(|begun| encoded(&begun)).unwrap_or_default(),
            later_plan: consensus.later().map(|begun| encoded(&begun)).unwrap_or_default(),
            recovery_report,
            uncertain,
            origins,
            override_statement: override_statement.transpose()?,
            evidence: Some(consensus.evidence()),
            kept_evidence: consensus.survived().and_then(|begun| begun.evidence.clone()),
        }))
    }

    async fn approve_recovery(
        &self,
        request: Request<ApproveRecoveryRequest>,
    ) -> Result<Response<ApproveRecoveryReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let consensus = self.consensus()?;
        let plan = &request.get_ref().plan;
        let approved = consensus.approve_recovery(plan, caller.principal.actor()).await;
        approved.map(Response::new).map_err(|why| status::not_recovered(&why))
    }

    async fn recover(
        &self,
        request: Request<RecoverRequest>,
    ) -> Result<Response<RecoverReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let consensus = self.consensus()?;
        tracing::warn!(actor = caller.principal.actor(), "recovery asked");
        let asked = request.get_ref();
        let (plan, statements) = (&asked.plan, &asked.override_statements);
        let begun = consensus.recover(plan, &asked.override_secret, statements).await;
        begun.map_err(|why| status::not_recovered(&why))?;
        Ok(Response::new(RecoverReply { node_id: self.0.config.node.id }))
    }

    async fn wipe_node(
        &self,
        request: Request<WipeNodeRequest>,
    ) -> Result<Response<WipeNodeReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let consensus = self.consensus()?;
        let own = &self.0.config.node;
        let typed = &request.get_ref().node_name;
        if *typed != own.name {
            return Err(status::not_wiped(messages::wipe_of_other_node(&own.name, typed)));
        }
        if !consensus.may_be_wiped() {
            let name = &own.name;
            return Err(status::not_wiped(match consensus.directory().unfinished() {
                Some(_) => messages::wipe_during_recovery(name),
                None => messages::wipe_of_member(name),
            }));
        }
        let discards = request.get_ref().discard_split_ledger;
        if consensus.split() == Some(Split::RivalFailover) && !discards {
            return Err(status::not_wiped(messages::wipe_of_split_ledger(&own.name)));
        }
        tracing::warn!(actor = caller.principal.actor(), "this node is being wiped");
        consensus.wipe();
        Ok(Response::new(WipeNodeReply { node_id: own.id }))
    }

    async fn list_local_events(
        &self,
        request: Request<ListLocalEventsRequest>,
    ) -> Result<Response<ListLocalEventsReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let (consensus, request) = (self.consensus()?, request.into_inner());
        let (_, event_count) = self.0.applied_here().await;
        let limit = page_size(request.page_size)?;
        let events = local_events(&self.0, request.after_event, event_count, limit).await?;
        let requests = match events.first().zip(events.last()).filter(|_| request.with_requests) {
            Some((first, last)) => self.requests(first.log_index..=last.log_index).await?,
            None => Vec::new(),
        };
        let mut first_events = BTreeMap::new();
        for event in events.iter().filter(|_| request.with_requests) {
            for account in self.trade_parties(event).await? {
                first_events.entry(account).or_insert(event.event);
            }
        }
        let party = |(account_id, event)| TradeParty { account_id, event };
        let epoch = consensus.epoch_id();
        Ok(Response::new(ListLocalEventsReply {
            node_name: self.0.config.node.name.clone(),
            recovery_epoch: epoch.number,
            plan_sha256: encode::digest(epoch.plan_sha256),
            is_superseded: consensus.later().is_some(),
            event_count,
            events,
            failover_id: consensus.directory().failover_id(),
            requests,
            trade_parties: first_events.into_iter().map(party).collect(),
        }))
    }

    async fn approve_choice(
        &self,
        request: Request<ApproveChoiceRequest>,
    ) -> Result<Response<ApproveChoiceReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let approved = self.consensus()?.approve_choice(caller.principal.actor());
        approved.map(Response::new).map_err(|why| status::not_recovered(&why))
    }

    async fn apply_choice(
        &self,
        request: Request<ApplyChoiceRequest>,
    ) -> Result<Response<ApplyChoiceReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let ApplyChoiceRequest { choice, resumes } = request.into_inner();
        let applied = self.consensus()?.apply_choice(choice.unwrap_or_default(), resumes);
        applied.map(Response::new).map_err(|why| status::not_recovered(&why))
    }
}

fn encoded(begun: &RecoveryEpochRecord) -> bytes::Bytes {
    begun.plan.encode_to_vec().into()
}

impl Recovery {
    /// Returns the requests that some log entries have applied.
    async fn requests(&self, entries: RangeInclusive<u64>) -> Result<Vec<AppliedRequest>, Status> {
        let read =
            move |history: &LiveHistory| Ok(history.stamped(|it| it.applied_requests(entries)).1);
        let applied = LiveHistory::of(&self.0, Basis::OwnState).read(read).await?;
        let request = |(log_index, actor, write_request_id)| AppliedRequest {
            log_index,
            actor,
            write_request_id,
        };
        Ok(applied.into_iter().map(request).collect())
    }

    /// Returns the buyers and sellers of the trades that an event accepts, amends or delivers.
    async fn trade_parties(&self, event: &Event) -> Result<Vec<u64>, Status> {
        let (date, first, count, numbers) = match &event.what {
            Some(What::TradesAccepted(it)) => {
                (&it.date, it.first_sequence, it.trade_count, &[][..])
            }
            Some(What::TradesSettled(it)) => (&it.date, it.first_sequence, it.trade_count, &[][..]),
            Some(What::TradesDelivered(it)) => {
                (&it.date, it.first_sequence, it.trade_count, &[][..])
            }
            Some(What::HeldTradesTried(it)) => (&it.date, 0, 0, &it.results[..]),
            Some(What::TradeAmended(it)) => {
                let trades = it.before.iter().chain(&it.after);
                return Ok(trades.flat_map(|it| [it.buyer_account, it.seller_account]).collect());
            }
            _ => return Ok(Vec::new()),
        };
        // Give the turn back, because the read below waits for its own.
        let (_, _held) = self.0.fetch_own_day(date).await?;
        let date = fields::date(date, "date").map_err(|no| status::rejected(&no))?;
        let numbers: Vec<_> = numbers.iter().map(|it| TradeNumber(it.trade_number)).collect();
        let parties = move |ledger: &Ledger| {
            let range = ledger.trades_after(date, None, first.saturating_sub(1), count as usize);
            let named = numbers.iter().filter_map(|number| ledger.trade(date, *number));
            let trades = range.into_iter().flatten().chain(named).map(|record| record.trade);
            trades.flat_map(|it| [it.buyer, it.seller]).map(|it| it.0.into()).collect()
        };
        let read = move |history: &LiveHistory| Ok(history.stamped(parties).1);
        LiveHistory::of(&self.0, Basis::OwnState).read(read).await
    }

    /// Returns this node's signed report on the recovery in which it participated, if any.
    async fn report(
        &self,
        consensus: &Consensus,
        at_log_index: u64,
    ) -> Result<Option<SignedDocument>, Status> {
        let kept = consensus.survived().filter(|_| at_log_index > 0);
        let digest = consensus.ledger().read().await.digest_at(at_log_index);
        let (Some(kept), Some(digest)) = (kept, digest) else { return Ok(None) };
        let (config, directory) = (&self.0.config, consensus.directory());
        let report = RecoveryReport {
            format: REPORT_FORMAT,
            cluster_id: config.cluster_id.clone(),
            node_id: config.node.id,
            node_name: config.node.name.clone(),
            city: config.node.city.clone(),
            recovery_epoch: directory.recovery_epoch(),
            plan: encoded(&kept),
            approved_by: kept.approved_by.clone(),
            log_index: at_log_index,
            state_digest: encode::digest(digest.0),
        };
        self.sign(REPORT_PURPOSE, &report).map(Some)
    }

    fn sign(&self, purpose: &str, said: &impl prost::Message) -> Result<SignedDocument, Status> {
        let signed = sign(&self.0.config.tls, purpose, said.encode_to_vec());
        signed.map_err(|error| status::fault(&error.to_string()))
    }

    fn consensus(&self) -> Result<&Consensus, Status> {
        match &self.0.replica {
            Replica::Member(consensus) => Ok(consensus),
            Replica::Copy(_) => Err(self.0.unavailable(&Unavailable::ReadOnlyCopy)),
        }
    }
}
