//! The emissions service: installations, declarations, factors and forecasts.

use registry_ledger::history::Source as _;
use registry_ledger::{
    AccountId, EntryFilter, FirmIdentity, Forecast, Ledger, MarketReceipt, Receipt, Rejection,
};
use registry_proto::registry as proto;
use registry_proto::registry::emissions_service_server::EmissionsService;
use registry_proto::storage::log_command::Command;
use tonic::{Request, Response, Status};

use crate::decode::{emissions, fields};
use crate::operations;
use crate::security::Caller;
use crate::services::encode::events::events;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::parameters::today;
use crate::services::query::source::LiveHistory;
use crate::services::rpc::gateway::{Gateway, page_size_of, unexpected};
use crate::services::rpc::page::Page;
use crate::services::rpc::reading::Basis;
use crate::services::view::event::readers;

type Reply<T> = Result<Response<T>, Status>;

/// Maximum number of firms on one page. Each firm can have 100 installations.
pub(super) const FIRMS_PER_PAGE: u32 = 100;

pub(super) struct Emissions(pub(super) Gateway);

#[tonic::async_trait]
impl EmissionsService for Emissions {
    async fn declare_emissions(
        &self,
        request: Request<proto::DeclareEmissionsRequest>,
    ) -> Reply<proto::DeclarationsReply> {
        let (_, call, message) = request.into_parts();
        let (account, year, count) = (message.account_id, message.year, message.months.len());
        let command = Command::DeclareEmissions(message);
        let caller = operations::caller(&command, &call)?;
        let (stamp, receipt) = self.0.write(&caller, command).await?;
        let (account, year) = (fields::account(account, ""), fields::year(year, ""));
        let (Receipt::Market(market), Ok(account), Ok(year)) = (&receipt, account, year) else {
            return Err(unexpected(&receipt));
        };
        let MarketReceipt::Declared { first } = **market else { return Err(unexpected(&receipt)) };
        // Declarations never change, so local state suffices. If a linearizable read failed here, the
        // caller would get an error although the declarations were recorded.
        let view = self.0.replica.ledger().read().await;
        let recorded = view.ledger.declarations_after(account, year, first.saturating_sub(1));
        let declarations = recorded.take(count).map(|it| it.on_wire()).collect();
        Ok(Response::new(proto::DeclarationsReply { stamp: Some(stamp), declarations }))
    }

    async fn preview_declarations(
        &self,
        request: Request<proto::PreviewDeclarationsRequest>,
    ) -> Reply<proto::DeclarationsReply> {
        Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let asked = request.into_inner();
        let months = emissions::months(&asked.months);
        let preview = |ledger: &Ledger| {
            let account = fields::account(asked.account_id, "account_id")?;
            let year = fields::year(asked.year, "year")?;
            let months = months.as_ref().map_err(Rejection::clone)?;
            ledger.preview_declarations(account, year, months, today(ledger))
        };
        let (stamp, declarations) = self.0.read(asked.consistency, preview).await?;
        Ok(Response::new(proto::DeclarationsReply {
            stamp: Some(stamp),
            declarations: declarations.on_wire(),
        }))
    }

    async fn list_declarations(
        &self,
        request: Request<proto::ListDeclarationsRequest>,
    ) -> Reply<proto::ListDeclarationsReply> {
        let asked = *request.get_ref();
        Caller::of_account_in_province(request.extensions(), asked.account_id, asked.province)?;
        let look = |ledger: &Ledger, limit| {
            let account = firm_of_province(ledger, asked.account_id, asked.province)?;
            let after = u32::try_from(asked.after_number).unwrap_or(u32::MAX);
            let later =
                ledger.declarations_after(account, fields::year(asked.year, "year")?, after);
            Ok(later.take(limit).map(|it| it.on_wire()).collect())
        };
        let number = |it: &proto::Declaration| it.number.into();
        let page = self.0.page(asked.consistency, asked.page_size, number, look).await?;
        let Page { stamp, entries: declarations, next_after: next_after_number } = page;
        Ok(Response::new(proto::ListDeclarationsReply { stamp, declarations, next_after_number }))
    }

    async fn list_emitters(
        &self,
        request: Request<proto::ListFirmsRequest>,
    ) -> Reply<proto::ListEmittersReply> {
        let asked = *request.get_ref();
        Caller::of_account_in_province(request.extensions(), asked.account_id, asked.province)?;
        let limit = page_size_of(asked.page_size, FIRMS_PER_PAGE, FIRMS_PER_PAGE)?;
        let look = |ledger: &Ledger| {
            let year = fields::year(asked.year, "year")?;
            let (firms, next) =
                firms(ledger, [asked.account_id, asked.after_account_id], asked.province, limit)?;
            let planned = |firm: &FirmIdentity| ledger.planned_pre_allocation(firm.account, year);
            let emitter = |firm: &FirmIdentity| proto::Emitter {
                firm: firm.on_wire(),
                installations: ledger
                    .installations_of(firm.account)
                    .iter()
                    .map(|it| it.on_wire())
                    .collect(),
                verified: ledger
                    .verified_figures(firm.account, year)
                    .iter()
                    .map(|it| it.on_wire())
                    .collect(),
                deductions: deductions(ledger, firm.account),
                deduction_remaining_tco2e: ledger.deduction_remaining(firm.account).0,
                planned_pre_allocation_tco2e: planned(firm).map_or(0, |it| it.0),
                is_pre_allocation_planned: planned(firm).is_some(),
                outdated_allocation_years: ledger
                    .outdated_allocations(firm.account)
                    .into_iter()
                    .map(Into::into)
                    .collect(),
            };
            Ok((firms.iter().map(emitter).collect(), next))
        };
        let (stamp, (emitters, next_after_account_id)) =
            self.0.read(asked.consistency, look).await?;
        Ok(Response::new(proto::ListEmittersReply {
            stamp: Some(stamp),
            emitters,
            next_after_account_id,
        }))
    }

    async fn list_factors(
        &self,
        request: Request<proto::ListFactorsRequest>,
    ) -> Reply<proto::ListFactorsReply> {
        Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let look = |ledger: &Ledger| {
            Ok((ledger.factors_of(fields::year(asked.year, "year")?), ledger.free_factor_rows()))
        };
        let (stamp, (factors, free_rows)) = self.0.read(asked.consistency, look).await?;
        Ok(Response::new(proto::ListFactorsReply {
            stamp: Some(stamp),
            factors: factors.on_wire(),
            free_rows: free_rows as u32,
            rows_limit: registry_ledger::FACTOR_ROWS_LIMIT as u32,
        }))
    }

    async fn list_forecasts(
        &self,
        request: Request<proto::ListFirmsRequest>,
    ) -> Reply<proto::ListForecastsReply> {
        let asked = *request.get_ref();
        Caller::of_account_in_province(request.extensions(), asked.account_id, asked.province)?;
        let limit = page_size_of(asked.page_size, FIRMS_PER_PAGE, FIRMS_PER_PAGE)?;
        let look = |ledger: &Ledger| {
            let year = fields::year(asked.year, "year")?;
            let (firms, next) =
                firms(ledger, [asked.account_id, asked.after_account_id], asked.province, limit)?;
            Ok((firms, year, ledger.allocation_plan(year), next))
        };
        let (stamp, (firms, year, plan, next_after_account_id)) =
            self.0.read(asked.consistency, look).await?;
        // Declarations are read from disk, so the ledger is locked for one firm at a time.
        let forecasts = LiveHistory::of(&self.0, Basis::OwnState).read(move |history| {
            let forecasts = firms.iter().map(|firm| {
                let input = history.ledger(|ledger| ledger.forecast_input(firm.account, year));
                forecast(firm, asked.year, input.forecast(&plan))
            });
            Ok(forecasts.collect())
        });
        let forecasts = forecasts.await?;
        Ok(Response::new(proto::ListForecastsReply {
            stamp: Some(stamp),
            forecasts,
            next_after_account_id,
        }))
    }
}

/// Validates an account. If `province` is not 0, the account must be that province's firm.
pub(super) fn firm_of_province(
    ledger: &Ledger,
    account: u64,
    province: u32,
) -> Result<AccountId, Rejection> {
    let account = fields::account(account, "account_id")?;
    if province != 0 {
        ledger.require_firm_of(fields::province(province, "province")?, account)?;
    }
    Ok(account)
}

/// Returns a page of firms, and the cursor for the next page. An account or a province of 0 selects
/// all firms.
pub(super) fn firms(
    ledger: &Ledger,
    [account, after]: [u64; 2],
    province: u32,
    limit: usize,
) -> Result<(Vec<FirmIdentity>, u64), Rejection> {
    let filter = EntryFilter {
        account: fields::any_account(account, "account_id")?,
        province: (province != 0).then(|| fields::province(province, "province")).transpose()?,
    };
    let after = AccountId(u32::try_from(after).unwrap_or(u32::MAX));
    let mut firms = ledger.firms_after(filter, after, limit + 1)?;
    let has_more = firms.len() > limit;
    firms.truncate(limit);
    let next = firms.last().filter(|_| has_more).map_or(0, |last| last.account.0.into());
    Ok((firms, next))
}

fn deductions(ledger: &Ledger, account: AccountId) -> Vec<proto::Deduction> {
    let orders = ledger.deductions_of(account).map(|(event, it)| proto::Deduction {
        event,
        quantity_tco2e: it.quantity.0,
        reason: it.reason.clone(),
        document: it.document.clone(),
    });
    orders.collect()
}

fn forecast(firm: &FirmIdentity, year: u32, forecast: Forecast) -> proto::Forecast {
    let months = (1..).zip(forecast.months).map(|(month, it)| proto::ForecastMonth {
        month,
        declared_tco2e: it.declared.tonnes().0,
        estimated_tco2e: it.estimated.tonnes().0,
    });
    let position = forecast.position;
    let close =
        position.close.map(|(code, price, date)| (code.on_wire(), price.on_wire(), date.on_wire()));
    let (price_instrument, price_yuan, price_date) = close.unwrap_or_default();
    proto::Forecast {
        firm: firm.on_wire(),
        year,
        basis: forecast.basis as i32,
        risk: forecast.risk as i32,
        months: months.collect(),
        emissions: forecast.emissions.on_wire(),
        allocation: forecast.allocation.on_wire(),
        allocated_tco2e: position.received.0.saturating_add(position.withheld.0),
        deduction_remaining_tco2e: position.deduction_remaining.0,
        to_come_tco2e: forecast.to_come.0,
        usable_tco2e: position.usable.0,
        encumbered_tco2e: position.encumbered.0,
        surrendered_tco2e: position.surrendered.0,
        ccer_room_tco2e: forecast.ccer_room.0,
        gap: forecast.gap.on_wire(),
        gap_yuan: forecast.gap_value.map(|it| it.on_wire()).unwrap_or_default(),
        price_yuan,
        price_instrument,
        price_date,
        missing_factors: forecast.missing_factors,
        installations_without_figures: forecast.installations_without_figures,
    }
}

events! {
    EmissionsEvent;

    InstallationsSet { account_id: account, installations: installations };
    InstallationsVerified { account_id: account, year: year, verified: verified };
    EmissionsDeclared { account_id: account, year: year, declarations: declarations };
    FactorSet { factor: factor };
    IntensityConsentSet { account_id: account, bank_id: bank, until_date: until };
    MeasureRecorded { account_id: account, measure: measure };
}

readers! {
    EmissionsEvent for reader;

    reader.holds(account) =>
        InstallationsSet { account installations } MeasureRecorded { account measure }
        InstallationsVerified { account year verified }
        EmissionsDeclared { account year declarations };
    reader.holds(account) || reader.is_bank(bank) => IntensityConsentSet { account bank until };
}
