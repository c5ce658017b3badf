//! The annual compliance service: applications, decisions and queries.

pub(super) mod carry_over;
pub(super) mod document;
mod entitlement;
mod events;
pub(super) mod files;
mod late_days;
pub(super) mod offset;
mod report;

use registry_ledger::{
    AccountId, ComplianceReceipt, EntryFilter, EntryPage, Holding, InstrumentCode, Ledger,
    Rejection,
};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::compliance_service_server::ComplianceService;
use registry_proto::storage::log_command::Command;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::operations;
use crate::security::Caller;
use crate::services::encode::{self, obligations};
use crate::services::holder;
use crate::services::rpc::gateway::{Gateway, page_size, unexpected};
use crate::services::rpc::page::Page;
use crate::services::rpc::writes;
use crate::services::rpc::writes::writes;

pub(super) struct Compliance(pub(super) Gateway);

type Reply<T> = Result<Response<T>, Status>;

#[tonic::async_trait]
impl ComplianceService for Compliance {
    plain_writes!(compliance_service, writes);

    async fn cancel_units(
        &self,
        request: Request<proto::CancelUnitsRequest>,
    ) -> Reply<proto::CancelUnitsReply> {
        let (_, call, message) = request.into_parts();
        let command = Command::CancelUnits(message);
        let caller = operations::caller(&command, &call)?;
        let (stamp, receipt) = self.0.write(&caller, command).await?;
        let receipt = writes::compliance(receipt)?;
        let ComplianceReceipt::Cancelled { cancellation, holding } = receipt else {
            return Err(unexpected(&receipt.into()));
        };
        // Read the holder's name from local state. If a linearizable read failed here, the caller
        // would get an error although the cancellation succeeded.
        let stale = proto::Consistency::StaleOk.into();
        let (_, name) = self
            .0
            .read(stale, |ledger| Ok(holder::public_name(ledger, cancellation.account)))
            .await?;
        Ok(Response::new(proto::CancelUnitsReply {
            stamp: Some(stamp),
            holding: Some(encode::holding(cancellation.instrument, &holding)),
            cancellation: Some(obligations::cancellation(&cancellation, name)),
        }))
    }

    async fn get_province(
        &self,
        request: Request<proto::GetProvinceRequest>,
    ) -> Reply<proto::GetProvinceReply> {
        let _caller = Caller::of_province(request.extensions(), request.get_ref().province)?;
        let message = request.into_inner();
        let (stamp, mut reply) = self
            .0
            .read(message.consistency, |ledger| {
                let view = ledger.province(fields::province(message.province, "province")?);
                let account = view.account.and_then(|account| ledger.account(account));
                let holdings = account.map(|account| account.holdings).unwrap_or_default();
                let held = |(code, held): &(InstrumentCode, Holding)| encode::holding(*code, held);
                Ok(proto::GetProvinceReply {
                    stamp: None,
                    province: message.province,
                    account_id: view.account.map_or(0, |account| account.0.into()),
                    holdings: holdings.iter().map(held).collect(),
                    firm_count: view.firms,
                })
            })
            .await?;
        reply.stamp = Some(stamp);
        Ok(Response::new(reply))
    }

    async fn get_obligation(
        &self,
        request: Request<proto::GetObligationRequest>,
    ) -> Reply<proto::GetObligationReply> {
        let asked = request.get_ref();
        let (account, province) = (asked.account_id, asked.province);
        let _caller = Caller::of_account_in_province(request.extensions(), account, province)?;
        let message = request.into_inner();
        self.0.load_late_days_of(account).await?;
        let (stamp, obligation) = self
            .0
            .read(message.consistency, |ledger| {
                let account = fields::account(message.account_id, "account_id")?;
                let year = fields::year(message.year, "year")?;
                let province =
                    optional(message.province, |code| fields::province(code, "province"))?;
                Ok(obligations::obligation(ledger, &ledger.obligation(account, year, province)?))
            })
            .await?;
        let obligation = Some(obligation);
        Ok(Response::new(proto::GetObligationReply { stamp: Some(stamp), obligation }))
    }

    async fn get_entitlement(
        &self,
        request: Request<proto::GetObligationRequest>,
    ) -> Reply<proto::GetEntitlementReply> {
        let asked = request.get_ref();
        let (account, province) = (asked.account_id, asked.province);
        let _caller = Caller::of_account_in_province(request.extensions(), account, province)?;
        let message = request.into_inner();
        let (stamp, reply) =
            self.0.read(message.consistency, |ledger| entitlement::reply(ledger, &message)).await?;
        Ok(Response::new(proto::GetEntitlementReply { stamp: Some(stamp), ..reply }))
    }

    async fn get_compliance_document(
        &self,
        request: Request<proto::GetComplianceDocumentRequest>,
    ) -> Reply<proto::GetComplianceDocumentReply> {
        let asked = request.get_ref();
        let (account, province) = (asked.account_id, asked.province);
        let _caller = Caller::of_account_in_province(request.extensions(), account, province)?;
        self.0.load_late_days_of(account).await?;
        document::issue(&self.0, asked).await.map(Response::new)
    }

    async fn list_obligations(
        &self,
        request: Request<proto::ListObligationsRequest>,
    ) -> Reply<proto::ListObligationsReply> {
        let _caller = Caller::of_province(request.extensions(), request.get_ref().province)?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        // A cursor above the largest possible account number gives an empty page.
        let after = AccountId(u32::try_from(message.after_account_id).unwrap_or(u32::MAX));
        self.0
            .load_late_days_of_page(
                message.year,
                message.province,
                message.only_short,
                after,
                limit,
            )
            .await?;
        let (stamp, (obligations, more)) = self
            .0
            .read(message.consistency, |ledger| {
                let year = fields::year(message.year, "year")?;
                let province =
                    optional(message.province, |code| fields::province(code, "province"))?;
                let short = message.only_short;
                let mut found = ledger.obligations_after(year, province, short, after, limit + 1);
                let more = found.len() > limit;
                found.truncate(limit);
                Ok((
                    found
                        .iter()
                        .map(|line| obligations::obligation(ledger, line))
                        .collect::<Vec<_>>(),
                    more,
                ))
            })
            .await?;
        let last = obligations.last().map_or(0, |line| line.account_id);
        Ok(Response::new(proto::ListObligationsReply {
            stamp: Some(stamp),
            obligations,
            next_after_account_id: if more { last } else { 0 },
        }))
    }

    async fn list_emissions(
        &self,
        request: Request<proto::ListComplianceRequest>,
    ) -> Reply<proto::ListEmissionsReply> {
        let Page { stamp, entries, next_after: next_after_id } =
            self.page(&request, Ledger::emissions_page, |it| it.number).await?;
        let emissions = entries.iter().map(obligations::emissions).collect();
        Ok(Response::new(proto::ListEmissionsReply { stamp, emissions, next_after_id }))
    }

    async fn list_surrenders(
        &self,
        request: Request<proto::ListComplianceRequest>,
    ) -> Reply<proto::ListSurrendersReply> {
        let look = match request.get_ref().open_only {
            true => Ledger::open_surrender_page,
            false => Ledger::surrender_page,
        };
        let Page { stamp, entries, next_after: next_after_id } =
            self.page(&request, look, |it| it.number).await?;
        let surrenders = entries.iter().map(obligations::surrender).collect();
        Ok(Response::new(proto::ListSurrendersReply { stamp, surrenders, next_after_id }))
    }

    async fn list_allocations(
        &self,
        request: Request<proto::ListComplianceRequest>,
    ) -> Reply<proto::ListAllocationsReply> {
        let Page { stamp, entries, next_after: next_after_id } =
            self.page(&request, Ledger::allocation_page, |it| it.number).await?;
        let allocations = entries.iter().map(obligations::allocation).collect();
        Ok(Response::new(proto::ListAllocationsReply { stamp, allocations, next_after_id }))
    }

    async fn list_carry_overs(
        &self,
        request: Request<proto::ListCarryOversRequest>,
    ) -> Reply<proto::ListCarryOversReply> {
        let _caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let asked = request.into_inner();
        let list = List::of_account(asked.account_id, asked.after_id, asked.page_size);
        let Page { stamp, entries, next_after: next_after_id } = self
            .read_page(asked.consistency, list, Ledger::carry_over_page, |it| it.number)
            .await?;
        let carry_overs = entries.iter().map(obligations::carry_over).collect();
        Ok(Response::new(proto::ListCarryOversReply { stamp, carry_overs, next_after_id }))
    }

    async fn list_cancellations(
        &self,
        request: Request<proto::ListCancellationsRequest>,
    ) -> Reply<proto::ListCancellationsReply> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let list = List::of_account(asked.account_id, asked.after_id, asked.page_size);
        let Page { stamp, entries, next_after: next_after_id } = self
            .read_page(asked.consistency, list, Ledger::cancellation_page, |it| it.number)
            .await?;
        let ledger = &self.0.replica.ledger().read().await.ledger;
        let cancellations = entries
            .iter()
            .map(|it| obligations::cancellation(it, holder::public_name(ledger, it.account)))
            .collect();
        Ok(Response::new(proto::ListCancellationsReply { stamp, cancellations, next_after_id }))
    }

    async fn list_reorganisations(
        &self,
        request: Request<proto::ListReorganisationsRequest>,
    ) -> Reply<proto::ListReorganisationsReply> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let number = |entry: &proto::Reorganisation| entry.reorganisation_id;
        let page = self.0.page(asked.consistency, asked.page_size, number, |ledger, limit| {
            let found = ledger.reorganisations_after(asked.after_id).take(limit);
            Ok(found.map(|entry| holder::reorganisation(ledger, entry)).collect())
        });
        let Page { stamp, entries: reorganisations, next_after: next_after_id } = page.await?;
        Ok(Response::new(proto::ListReorganisationsReply { stamp, reorganisations, next_after_id }))
    }
}

/// The unvalidated filter and paging fields of a list request.
#[derive(Clone, Copy)]
struct List {
    account_id: u64,
    province: u32,
    after: u64,
    page_size: u32,
}

impl List {
    fn of_account(account_id: u64, after: u64, page_size: u32) -> Self {
        Self { account_id, province: 0, after, page_size }
    }
}

/// Selects the matching entries after a number, up to a limit.
type PageQuery<T> = fn(&Ledger, EntryFilter, u64, usize) -> EntryPage<T>;

impl Compliance {
    /// Reads one page of a list. A province sees only its own firms, and a firm only its own
    /// account.
    async fn page<T: Send + 'static>(
        &self,
        request: &Request<proto::ListComplianceRequest>,
        look: PageQuery<T>,
        number: fn(&T) -> u64,
    ) -> Result<Page<T>, Status> {
        let asked = *request.get_ref();
        let (account, province) = (asked.account_id, asked.province);
        let _caller = Caller::of_account_in_province(request.extensions(), account, province)?;
        let (after, page_size) = (asked.after_id, asked.page_size);
        let list = List { account_id: account, province, after, page_size };
        self.read_page(asked.consistency, list, look, number).await
    }

    async fn read_page<T: Send + 'static>(
        &self,
        consistency: i32,
        list: List,
        look: PageQuery<T>,
        number: fn(&T) -> u64,
    ) -> Result<Page<T>, Status> {
        let page = self.0.entry_page(consistency, list.page_size, number, |ledger, limit| {
            let filter = EntryFilter {
                account: optional(list.account_id, |id| fields::account(id, "account_id"))?,
                province: optional(list.province, |code| fields::province(code, "province"))?,
            };
            Ok(look(ledger, filter, list.after, limit))
        });
        page.await
    }
}

/// Decodes an optional field, where the default value means "not set".
fn optional<N: PartialEq + Default, T>(
    number: N,
    read: impl FnOnce(N) -> Result<T, Rejection>,
) -> Result<Option<T>, Rejection> {
    if number == N::default() { Ok(None) } else { read(number).map(Some) }
}
