//! The maker-checker service: propose, approve, decline, withdraw and list proposals.

use bytes::Bytes;
use registry_ledger::amount::format_yuan;
use registry_ledger::{
    ComplianceReceipt, InclusiveReceipt, Ledger, LedgerTime, MarketReceipt, Proposal, ProposalId,
    Quantity, Reason, Receipt, Rejection, institution,
};
use registry_proto::access::Proposers;
use registry_proto::registry::approve_reply::Result as Approved;
use registry_proto::registry::control_service_server::ControlService;
use registry_proto::registry::controlled_command::Command as Content;
use registry_proto::registry::{
    AccountsOpened, ApproveReply, ApproveRequest, CarryOverLimitsFixed, CarryOversProcessed,
    Consistency, ControlReply, DeclineRequest, EntrustedDone, ListOutcomesReply,
    ListOutcomesRequest, ListProposalsReply, ListProposalsRequest, ProposeReply, ProposeRequest,
    Topology, TradeCovered, WithdrawRequest,
};
use registry_proto::storage::Approve;
use registry_proto::storage::log_command::Command;
use tonic::transport::server::{TcpConnectInfo, TlsConnectInfo};
use tonic::{Request, Response, Status};

use crate::env::recorded_certificate;
use crate::operations;
use crate::security::{AccessError, Caller, Port, Role, Scope};
use crate::services::compliance::{carry_over, files};
use crate::services::controls::{outcomes, reversal};
use crate::services::encode::{self, obligations, pledges, topology};
use crate::services::query::publication;
use crate::services::rpc::gateway::{Gateway, page_size_of, unexpected};
use crate::services::rpc::status;
use crate::services::rpc::writes::Reply as _;
use crate::services::settlement::auction;
use crate::services::{holder, inclusive, lock, messages, parameters, repo};

/// Maximum number of proposals on one page. The default is `USUAL_PER_PAGE`.
const MOST_PER_PAGE: u32 = 100;
const USUAL_PER_PAGE: u32 = 20;
/// Maximum bytes of proposal content on one page, unless a single proposal is larger.
const BYTES_PER_PAGE: usize = 1 << 20;
/// Most bytes of proposals that are decoded for a list without a permit for long reads.
const QUICK_DECODE_BYTES: usize = 64 << 10;

pub(in crate::services) struct Control(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl ControlService for Control {
    async fn propose(
        &self,
        request: Request<ProposeRequest>,
    ) -> Result<Response<ProposeReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        require_own_matter(&caller, operations::proposers(&request.get_ref().content))?;
        let certificate = Self::maker_certificate(&request);
        let command = Command::Propose(request.into_inner());
        let (stamp, receipt) = self.0.propose_certified(&caller, command, certificate)?.await?;
        Ok(Response::new(ProposeReply::of(stamp, receipt)?))
    }

    async fn approve(
        &self,
        request: Request<ApproveRequest>,
    ) -> Result<Response<ApproveReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        let message = request.into_inner();
        let id = ProposalId(message.proposal_id);
        // If the proposal is no longer open, `content` is empty. The approval still goes into the
        // log, so that a retry gets its stored response.
        let look = |ledger: &Ledger| {
            let certificate = ledger.maker_certificate(id).map(<[u8]>::to_vec);
            Ok(ledger.proposal(id).map(|it| (it.content.clone(), it.maker.clone(), certificate)))
        };
        let (_, open) = self.0.read(Consistency::Linearizable.into(), look).await?;
        let (content, maker, certificate) = open.unwrap_or_default();
        let decoded = operations::content(&content);
        if !content.is_empty() {
            require_own_matter(&caller, decoded.as_ref().map(Proposers::of).unwrap_or_default())?;
        }
        if certificate.is_some_and(|certificate| self.is_revoked(certificate)) {
            let message = messages::maker_revoked(id.0, maker);
            let rejection = Rejection::new(Reason::MakerRevoked, "proposal_id", message);
            return Err(status::rejected(&rejection));
        }
        let reversed_events = check_before_approval(&self.0, decoded).await?;
        let approve = Approve { request: Some(message), content: content.into(), reversed_events };
        let (stamp, receipt) = self.0.write(&caller, Command::Approve(approve)).await?;
        let result = match receipt {
            Receipt::Holding(instrument, holding) => {
                Approved::Holding(encode::holding(instrument, &holding))
            }
            Receipt::Account(id) => Approved::Accounts(AccountsOpened {
                first_account_id: id.0.into(),
                account_count: 1,
            }),
            Receipt::AccountsOpened { first, count } => Approved::Accounts(AccountsOpened {
                first_account_id: first.0.into(),
                account_count: count,
            }),
            Receipt::Day(day) => Approved::Day(encode::day(&day)),
            Receipt::Covered { number, shortfall, claim } => Approved::Covered(TradeCovered {
                trade_number: number.0,
                shortfall_yuan: format_yuan(shortfall),
                claim_yuan: format_yuan(claim),
            }),
            Receipt::Compliance(receipt) => self.approved(*receipt).await,
            Receipt::Withdrawal(step, _) => Approved::Withdrawal(encode::withdrawal(&step)),
            Receipt::Repo(step) => Approved::Repo(repo::repo(&step)),
            Receipt::Pledge { pledge, state, version, quantity } => {
                Approved::Pledge(pledges::step(pledge, state, version, quantity))
            }
            Receipt::Inclusive(InclusiveReceipt::Platform(view)) => {
                Approved::Platform(inclusive::encode_platform(&view))
            }
            Receipt::Parameter(row) => Approved::Parameter(parameters::row(&row)),
            Receipt::ControlAccounts(bank, pots) => Approved::Pots(encode::pots(bank, &pots)),
            Receipt::Market(receipt) => approved_of_market(*receipt)?,
            Receipt::Done => Approved::Topology(self.topology().await?),
            Receipt::Freeze { freeze, account, frozen, stayed } => {
                Approved::Freeze(pledges::freeze_step(freeze, account, frozen, &stayed))
            }
            // No maker-checker command produces these receipts.
            other @ (Receipt::Cash(..)
            | Receipt::Chunk { .. }
            | Receipt::Clearing(_)
            | Receipt::Trades(_)
            | Receipt::Trade(_)
            | Receipt::Delivered { .. }
            | Receipt::Proposed { .. }
            | Receipt::Repaid { .. }
            | Receipt::Proceeds { .. }
            | Receipt::Reported { .. }
            | Receipt::Inclusive(_)) => return Err(unexpected(&other)),
        };
        let is_of_pledge = matches!(result, Approved::Pledge(_));
        let notice = if is_of_pledge { pledges::NOTICE } else { 0 };
        Ok(Response::new(ApproveReply { stamp: Some(stamp), result: Some(result), notice }))
    }

    async fn decline(
        &self,
        request: Request<DeclineRequest>,
    ) -> Result<Response<ControlReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        let message = request.into_inner();
        let id = ProposalId(message.proposal_id);
        let (_, matter) = self
            .0
            .read(Consistency::Linearizable.into(), |ledger| {
                // Reject the request here if the proposal does not exist. Otherwise the proposal
                // might be created before this request is applied, and be declined without a check
                // of the caller's right to do so.
                if !ledger.was_proposed(id) {
                    let message = messages::unknown_proposal(id.0);
                    return Err(Rejection::new(Reason::UnknownProposal, "proposal_id", message));
                }
                Ok(ledger.proposal(id).map(|open| operations::proposers(&open.content)))
            })
            .await?;
        if let Some(matter) = matter {
            require_own_matter(&caller, matter)?;
        }
        self.done(&caller, Command::Decline(message)).await
    }

    async fn withdraw(
        &self,
        request: Request<WithdrawRequest>,
    ) -> Result<Response<ControlReply>, Status> {
        // The ledger allows only the maker to withdraw a proposal.
        let caller = Caller::of_party(request.extensions())?;
        self.done(&caller, Command::WithdrawProposal(request.into_inner())).await
    }

    async fn list_outcomes(
        &self,
        request: Request<ListOutcomesRequest>,
    ) -> Result<Response<ListOutcomesReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        outcomes::list(&self.0, &caller, request.into_inner()).await.map(Response::new)
    }

    async fn list_proposals(
        &self,
        request: Request<ListProposalsRequest>,
    ) -> Result<Response<ListProposalsReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size_of(message.page_size, USUAL_PER_PAGE, MOST_PER_PAGE)?;
        let after = ProposalId(message.after_proposal_id);
        let (stamp, (proposals, more)) =
            if caller.scope != Scope::Own && caller.principal.role != Role::Operator {
                let look = |ledger: &Ledger| {
                    Ok(page(ledger.proposals_after(after), limit, ledger.ledger_time()))
                };
                self.0.read(message.consistency, look).await?
            } else {
                // Whether this caller may see a proposal depends on its content, which is decoded
                // after the ledger's lock has been released.
                let actor = caller.principal.actor();
                let look = |ledger: &Ledger| Ok(ledger.proposals_for(&actor, after));
                let (stamp, open) = self.0.read(message.consistency, look).await?;
                let bytes: usize = open.iter().map(|open| open.content.len()).sum();
                let now = LedgerTime(stamp.ledger_time_ms);
                let filter = move || {
                    let open = open.iter().map(|open| &**open);
                    page(open.filter(|open| may_see(&caller, &actor, open)), limit, now)
                };
                (stamp, self.0.unlocked(bytes > QUICK_DECODE_BYTES, filter).await?)
            };
        let last = proposals.last().map_or(0, |open| open.proposal_id);
        Ok(Response::new(ListProposalsReply {
            stamp: Some(stamp),
            proposals,
            next_after_proposal_id: if more { last } else { 0 },
        }))
    }
}

/// Checks the parts of a proposal that the ledger cannot check, because they need the journal or a
/// long read. Returns the events of a booking that the proposal reverses.
pub(in crate::services) async fn check_before_approval(
    gateway: &Gateway,
    content: Option<Content>,
) -> Result<Vec<Bytes>, Status> {
    match content {
        Some(Content::CarryOverLimits(order)) => carry_over::check_holdings(gateway, order).await?,
        Some(Content::FileApproval(order)) => files::check_before_approval(gateway, &order).await?,
        Some(Content::Reversal(order)) => return reversal::check_original(gateway, order).await,
        _ => {}
    }
    Ok(Vec::new())
}

/// Returns whether the caller, whose name in the ledger is `actor`, may see an open proposal.
fn may_see(caller: &Caller, actor: &str, open: &Proposal) -> bool {
    let role = caller.principal.role;
    let authority = || operations::proposers(&open.content);
    let decides = || matches!(role, Role::Firm | Role::Bank) && caller.is_party(authority().party);
    // A province's staff see each other's proposals, so that they do not propose the same twice.
    let is_own = institution(&open.maker) == institution(actor);
    (caller.scope != Scope::Own || is_own || decides())
        && (role != Role::Operator || authority().is_of_operators)
}

/// Encodes the first proposals that fit on one page, and returns whether more proposals follow.
fn page<'a>(
    proposals: impl Iterator<Item = &'a Proposal>,
    limit: usize,
    now: LedgerTime,
) -> (Vec<registry_proto::registry::Proposal>, bool) {
    let (mut page, mut bytes) = (Vec::new(), 0);
    for open in proposals {
        bytes += open.content.len();
        if page.len() >= limit || (bytes > BYTES_PER_PAGE && !page.is_empty()) {
            return (page, true);
        }
        page.push(encode::proposal(open, now));
    }
    (page, false)
}

/// Checks that the caller may propose, approve or decline this kind of proposal.
fn require_own_matter(caller: &Caller, matter: Proposers) -> Result<(), AccessError> {
    caller.require_party(matter.party)?;
    caller.require_control_of_cluster(matter.is_of_operators)
}

fn approved_of_market(receipt: MarketReceipt) -> Result<Approved, Status> {
    Ok(match &receipt {
        MarketReceipt::Limits { limits } => Approved::CarryOverLimits(CarryOverLimitsFixed {
            limits: limits.iter().map(carry_over::limit).collect(),
        }),
        MarketReceipt::Processed { applications } => Approved::CarryOvers(CarryOversProcessed {
            applications: applications.iter().map(carry_over::application).collect(),
        }),
        MarketReceipt::Auction { number, notice } => {
            Approved::Auction(auction::auction(*number, notice, Quantity(0)))
        }
        MarketReceipt::EarlierTotals { totals } => {
            Approved::EarlierTotals(publication::earlier_totals(totals))
        }
        MarketReceipt::Lock { lock } => Approved::Lock(lock::lock(lock)),
        MarketReceipt::Recorded { event } => Approved::Event(*event),
        // No maker-checker command produces these receipts.
        MarketReceipt::Offset { .. }
        | MarketReceipt::Instruction { .. }
        | MarketReceipt::Application { .. }
        | MarketReceipt::Consent { .. }
        | MarketReceipt::Declared { .. }
        | MarketReceipt::TonnesReturned { .. }
        | MarketReceipt::FeesCharged { .. } => return Err(unexpected(&receipt.into())),
    })
}

impl Control {
    /// Returns the caller's TLS certificate.
    fn maker_certificate<T>(request: &Request<T>) -> Bytes {
        let connection = request.extensions().get::<TlsConnectInfo<TcpConnectInfo>>();
        let chain = connection.and_then(TlsConnectInfo::peer_certs);
        chain.and_then(|chain| Some(recorded_certificate(chain.first()?))).unwrap_or_default()
    }

    fn is_revoked(&self, certificate: Vec<u8>) -> bool {
        let in_use = self.0.certificates.of(Port::Client);
        in_use.is_some_and(|in_use| in_use.revoked.has(&[certificate.into()]))
    }

    /// Converts the receipt of an approved compliance command.
    async fn approved(&self, receipt: ComplianceReceipt) -> Approved {
        match receipt {
            ComplianceReceipt::Allocated { allocation, .. } => {
                Approved::Allocation(obligations::allocation(&allocation))
            }
            ComplianceReceipt::Emissions { emissions } => {
                Approved::Emissions(obligations::emissions(&emissions))
            }
            ComplianceReceipt::CarriedOver { carry_over, .. } => {
                Approved::CarryOver(obligations::carry_over(&carry_over))
            }
            ComplianceReceipt::Transferred { from, to, moved } => {
                Approved::Transfer(obligations::transfer(from, to, &moved))
            }
            ComplianceReceipt::Entrusted { surrender, surplus, shortfall } => {
                Approved::Entrusted(EntrustedDone {
                    surrender: Some(obligations::surrender(&surrender)),
                    surplus_tco2e: surplus.0,
                    shortfall_tco2e: shortfall.0,
                })
            }
            ComplianceReceipt::Surrender { surrender, .. } => {
                Approved::Surrender(obligations::surrender(&surrender))
            }
            ComplianceReceipt::Cancelled { cancellation, .. } => {
                // Read the holder's name from local state. If a linearizable read failed here, the
                // caller would get an error although the cancellation succeeded.
                let view = self.0.replica.ledger().read().await;
                let name = holder::public_name(&view.ledger, cancellation.account);
                Approved::Cancellation(obligations::cancellation(&cancellation, name))
            }
        }
    }

    /// Returns the cluster topology, for the response to a command that changed it.
    async fn topology(&self) -> Result<Topology, Status> {
        let view = self.0.replica.ledger().read().await;
        let (topology, directory) = (view.ledger.topology(), self.0.replica.directory());
        Ok(topology.map(|of| topology::topology(of, directory)).unwrap_or_default())
    }

    async fn done(
        &self,
        caller: &Caller,
        command: Command,
    ) -> Result<Response<ControlReply>, Status> {
        let (stamp, receipt) = self.0.write(caller, command).await?;
        Ok(Response::new(ControlReply::of(stamp, receipt)?))
    }
}
