//! The proof service: proof certificates, log checkpoints, tiles, signing policies and
//! participants' keys.

mod activation;
mod events;
mod statement;
mod tree;

use registry_ledger::{Ledger, MarketReceipt, Receipt, SigningRole};
use registry_proof::PublicKey;
use registry_proto::registry as proto;
use registry_proto::registry::proof_service_server::ProofService;
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{CertifyStatement, IssuePledgeCertificate};
use tonic::{Extensions, Request, Response, Status};

pub(super) use statement::figures;

use crate::security::{Caller, Scope};
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::{Gateway, page_size, unexpected};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;
use crate::{decode, operations};

type Reply<T> = Result<Response<T>, Status>;

pub(super) struct Proofs(pub(super) Gateway);

impl Proofs {
    async fn certify<M>(
        &self,
        request: Request<M>,
        command: fn(M) -> Command,
    ) -> Reply<proto::CertifyReply> {
        let (_, call, message) = request.into_parts();
        self.written(&call, command(message)).await
    }

    async fn written(&self, call: &Extensions, command: Command) -> Reply<proto::CertifyReply> {
        record(&self.0, call, command).await.map(Response::new)
    }
}

/// Executes a command whose receipt is an event's number, and reads that event's bytes.
pub(super) async fn record(
    gateway: &Gateway,
    call: &Extensions,
    command: Command,
) -> Result<proto::CertifyReply, Status> {
    let caller = operations::caller(&command, call)?;
    let (stamp, receipt) = gateway.write(&caller, command).await?;
    let event = match &receipt {
        Receipt::Market(market) if let MarketReceipt::Recorded { event } = **market => event,
        other => return Err(unexpected(other)),
    };
    let history = LiveHistory::of(gateway, Basis::Quorum);
    // A new event is usually still in memory, and then need not wait behind historical queries.
    let recent = history.journal().in_memory(event);
    let bytes = match recent {
        Some(sealed) => sealed.bytes.clone(),
        None => history.look_up(move |it| Ok(it.journal().event(event)?)).await?.bytes,
    };
    Ok(proto::CertifyReply { stamp: Some(stamp), event, canonical: bytes.into() })
}

#[tonic::async_trait]
impl ProofService for Proofs {
    async fn certify_pledge(
        &self,
        request: Request<proto::CertifyPledgeRequest>,
    ) -> Reply<proto::CertifyReply> {
        self.certify(request, Command::CertifyPledge).await
    }

    async fn issue_pledge_certificate(
        &self,
        request: Request<proto::CertifyPledgeRequest>,
    ) -> Reply<proto::CertifyReply> {
        let (_, call, asked) = request.into_parts();
        self.0.replica.leading().map_err(|why| self.0.unavailable(&why))?;
        let activated_at_ms = activation::find_time_ms(&self.0, asked.pledge_id).await?;
        let dated = IssuePledgeCertificate { request: Some(asked), activated_at_ms };
        self.written(&call, Command::IssuePledgeCertificate(dated)).await
    }

    async fn certify_compliance(
        &self,
        request: Request<proto::CertifyComplianceRequest>,
    ) -> Reply<proto::CertifyReply> {
        self.certify(request, Command::CertifyCompliance).await
    }

    async fn certify_cancellation(
        &self,
        request: Request<proto::CertifyCancellationRequest>,
    ) -> Reply<proto::CertifyReply> {
        self.certify(request, Command::CertifyCancellation).await
    }

    async fn certify_surrender(
        &self,
        request: Request<proto::CertifySurrenderRequest>,
    ) -> Reply<proto::CertifyReply> {
        self.certify(request, Command::CertifySurrender).await
    }

    async fn certify_intensity(
        &self,
        request: Request<proto::CertifyIntensityRequest>,
    ) -> Reply<proto::CertifyReply> {
        self.certify(request, Command::CertifyIntensity).await
    }

    async fn certify_measure(
        &self,
        request: Request<proto::CertifyMeasureRequest>,
    ) -> Reply<proto::CertifyReply> {
        self.certify(request, Command::CertifyMeasure).await
    }

    async fn certify_statement(
        &self,
        request: Request<proto::CertifyStatementRequest>,
    ) -> Reply<proto::CertifyReply> {
        let (_, call, asked) = request.into_parts();
        Caller::of_account(&call, asked.account_id)?;
        self.0.replica.leading().map_err(|why| self.0.unavailable(&why))?;
        let figures = Some(figures(&statement::sum_up(&self.0, &asked).await?));
        let summed = CertifyStatement { request: Some(asked), figures };
        self.written(&call, Command::CertifyStatement(summed)).await
    }

    async fn get_proof(
        &self,
        request: Request<proto::GetProofRequest>,
    ) -> Reply<proto::GetProofReply> {
        let caller = Caller::of(request.extensions())?;
        tree::proof(&self.0, &caller, request.into_inner()).await.map(Response::new)
    }

    async fn get_checkpoint(
        &self,
        request: Request<proto::GetCheckpointRequest>,
    ) -> Reply<proto::GetCheckpointReply> {
        Caller::of(request.extensions())?;
        tree::checkpoint(&self.0).await.map(Response::new)
    }

    async fn get_tile(
        &self,
        request: Request<proto::GetTileRequest>,
    ) -> Reply<proto::GetTileReply> {
        let caller = Caller::of(request.extensions())?;
        tree::tile(&self.0, &caller, request.into_inner()).await.map(Response::new)
    }

    async fn list_policies(
        &self,
        request: Request<proto::ListPoliciesRequest>,
    ) -> Reply<proto::ListPoliciesReply> {
        Caller::of(request.extensions())?;
        let all = |ledger: &Ledger| {
            let shown = ledger.signing_policies().map(|(event, it)| proto::SigningPolicy {
                event,
                origin: it.origin.clone(),
                policy: it.text.clone(),
                handed_over: !it.handover.is_empty(),
                ended: it.is_void,
            });
            Ok(shown.collect())
        };
        let (stamp, policies) = self.0.read(request.get_ref().consistency, all).await?;
        Ok(Response::new(proto::ListPoliciesReply { stamp: Some(stamp), policies }))
    }

    async fn list_signing_keys(
        &self,
        request: Request<proto::ListSigningKeysRequest>,
    ) -> Reply<proto::ListSigningKeysReply> {
        let caller = Caller::of_party(request.extensions())?;
        let own = (caller.scope == Scope::Own).then(|| caller.principal.actor());
        let asked = request.into_inner();
        let limit = page_size(asked.page_size)?;
        let after = Some(&asked.after_public_key).filter(|text| !text.is_empty());
        let after = after.map(|text| decode::proof::public_key(text, "after_public_key"));
        let after = after.transpose().map_err(|refused| status::rejected(&refused))?;
        let page = |ledger: &Ledger| Ok(signing_keys(ledger, own.as_ref(), after, limit));
        let (stamp, page) = self.0.read(asked.consistency, page).await?;
        Ok(Response::new(proto::ListSigningKeysReply { stamp: Some(stamp), ..page }))
    }
}

fn signing_keys(
    ledger: &Ledger,
    own: Option<&String>,
    after: Option<[u8; 32]>,
    limit: usize,
) -> proto::ListSigningKeysReply {
    let mut visible = ledger.signing_keys_after(own.map(String::as_str), after);
    let shown = visible.by_ref().take(limit).map(|(key, it)| proto::SigningKey {
        holder: it.holder.clone(),
        public_key: PublicKey(*key).to_string(),
        registered_event: it.registered_event,
        revoked_event: it.revoked_event.unwrap_or(0),
    });
    let keys: Vec<_> = shown.collect();
    let next = visible.next().and(keys.last()).map(|last| last.public_key.clone());
    let demands = SigningRole::ALL.into_iter().filter_map(|role| {
        let from_date = ledger.signatures_demanded(role)?.to_string();
        Some(proto::RoleThatSigns { role: role.name().to_owned(), from_date })
    });
    let (demands, next_after_public_key) = (demands.collect(), next.unwrap_or_default());
    proto::ListSigningKeysReply { stamp: None, keys, demands, next_after_public_key }
}
