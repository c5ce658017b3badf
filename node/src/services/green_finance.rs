//! The service for intensity consents, reduction measures, undertakings to pledge and insurers.

use registry_ledger::{AccountId, Ledger, PledgeId, PledgeView, Rejection};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::green_finance_service_server::GreenFinanceService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::emissions::firm_of_province;
use crate::services::encode::pledges;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::holder::consent::{self, ConsentKind};
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::page::Page;
use crate::services::rpc::writes::writes;

type Reply<T> = Result<Response<T>, Status>;

pub(super) struct GreenFinance(pub(super) Gateway);

#[tonic::async_trait]
impl GreenFinanceService for GreenFinance {
    plain_writes!(green_finance_service, writes);

    async fn list_intensity_consents(
        &self,
        request: Request<proto::ListConsentsRequest>,
    ) -> Reply<proto::ListConsentsReply> {
        consent::list(&self.0, request, ConsentKind::Intensity).await
    }

    async fn list_measures(
        &self,
        request: Request<proto::ListMeasuresRequest>,
    ) -> Reply<proto::ListMeasuresReply> {
        let asked = *request.get_ref();
        Caller::of_account_in_province(request.extensions(), asked.account_id, asked.province)?;
        let look = |ledger: &Ledger| {
            let own =
                ledger.measures_of(firm_of_province(ledger, asked.account_id, asked.province)?);
            Ok(own
                .map(|(measure_id, it)| proto::RecordedMeasure {
                    measure_id,
                    measure: it.on_wire(),
                })
                .collect())
        };
        let (stamp, measures) = self.0.read(asked.consistency, look).await?;
        Ok(Response::new(proto::ListMeasuresReply { stamp: Some(stamp), measures }))
    }

    async fn list_undertakings(
        &self,
        request: Request<proto::ListUndertakingsRequest>,
    ) -> Reply<proto::ListUndertakingsReply> {
        let asked = *request.get_ref();
        Caller::of_account_at_bank(request.extensions(), asked.account_id, asked.bank_id)?;
        let account = |own: &Vec<proto::Undertaking>| own.first().map_or(0, |it| it.account_id);
        let look = |ledger: &Ledger, limit| undertakings_by_account(ledger, asked, limit);
        let page = self.0.page(asked.consistency, asked.page_size, account, look).await?;
        let Page { stamp, entries, next_after: next_after_account_id } = page;
        let undertakings = entries.concat();
        Ok(Response::new(proto::ListUndertakingsReply {
            stamp,
            undertakings,
            next_after_account_id,
        }))
    }

    async fn list_insured_pledges(
        &self,
        request: Request<proto::ListInsuredPledgesRequest>,
    ) -> Reply<proto::ListInsuredPledgesReply> {
        let asked = *request.get_ref();
        Caller::of_account(request.extensions(), asked.account_id)?;
        let limit = page_size(asked.page_size)?;
        let look = |ledger: &Ledger| {
            let insurer = fields::account(asked.account_id, "account_id")?;
            let mut later = ledger.insured_after(insurer, PledgeId(asked.after_pledge_id));
            let (ids, insurances): (Vec<_>, Vec<_>) =
                later.by_ref().take(limit).map(|(id, it)| (id, it.clone())).unzip();
            let next = later.next().and(ids.last()).map_or(0, |id| id.0);
            Ok((ledger.pledge_page(&ids), insurances, next))
        };
        let (stamp, (page, insurances, next_after_pledge_id)) =
            self.0.read(asked.consistency, look).await?;
        let views: Vec<PledgeView> = self.0.read_pledges(page).await?;
        let pledges = views.iter().zip(insurances).map(|(view, insurance)| proto::InsuredPledge {
            pledge: Some(proto::PledgeWithValue {
                pledge: Some(pledges::pledge(&view.pledge)),
                value: Some(pledges::value(view)),
            }),
            insurance_policy: insurance.policy,
            paid_yuan: insurance.paid.map(|it| it.on_wire()).unwrap_or_default(),
        });
        let pledges = pledges.collect();
        Ok(Response::new(proto::ListInsuredPledgesReply {
            stamp: Some(stamp),
            pledges,
            next_after_pledge_id,
        }))
    }
}

/// Returns the undertakings of up to `limit` accounts, grouped by account.
fn undertakings_by_account(
    ledger: &Ledger,
    asked: proto::ListUndertakingsRequest,
    limit: usize,
) -> Result<Vec<Vec<proto::Undertaking>>, Rejection> {
    let only = fields::any_account(asked.account_id, "account_id")?;
    let first = asked.after_account_id.saturating_add(1).max(asked.account_id);
    let later = ledger.undertakings_from(AccountId(u32::try_from(first).unwrap_or(u32::MAX)));
    let wanted = later.take_while(|(account, ..)| only.is_none_or(|only| only == *account));
    let wanted = wanted.filter(|(.., terms)| [0, terms.bank.0.into()].contains(&asked.bank_id));
    let shown = wanted.map(|(account, undertaking_id, terms)| proto::Undertaking {
        undertaking_id,
        account_id: account.on_wire(),
        terms: terms.on_wire(),
    });
    Ok(consent::group_by_account(shown, |it| it.account_id, limit))
}
