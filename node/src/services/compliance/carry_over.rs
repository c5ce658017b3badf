//! The carry-over service. It also checks firms' holdings at the cut-off date against the journal.
//! A carry-over limit depends on those past holdings, which the ledger does not store.

use registry_ledger::calendar::beijing_day_end;
use registry_ledger::history::{self, End};
use registry_ledger::{
    CarryOverApplication, CarryOverCommand, CarryOverLimit, CarryOverState, Command, EntryFilter,
    Reason, Rejection, Sector,
};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::Stamp;
use registry_proto::registry::carry_over_service_server::CarryOverService;
use tonic::{Request, Response, Status};

use crate::decode::compliance::carry_over;
use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::messages;
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::page::Page;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct CarryOvers(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl CarryOverService for CarryOvers {
    plain_writes!(carry_over_service, writes);

    async fn get_carry_over_limit(
        &self,
        request: Request<proto::GetCarryOverLimitRequest>,
    ) -> Result<Response<proto::GetCarryOverLimitReply>, Status> {
        let _caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let asked = request.into_inner();
        let answer = |basis| standing(&self.0, basis, asked.clone());
        self.0.answer(asked.consistency, answer).await.map(Response::new)
    }

    async fn list_carry_over_applications(
        &self,
        request: Request<proto::ListCarryOverApplicationsRequest>,
    ) -> Result<Response<proto::ListCarryOverApplicationsReply>, Status> {
        let asked = *request.get_ref();
        let _caller = Caller::of_account(request.extensions(), asked.account_id)?;
        let number = |entry: &CarryOverApplication| entry.number;
        let page =
            self.0.entry_page(asked.consistency, asked.page_size, number, |ledger, limit| {
                let account = fields::any_account(asked.account_id, "account_id")?;
                let filter = EntryFilter { account, province: None };
                Ok(match asked.open_only {
                    true => ledger.open_application_page(filter, asked.after_id, limit),
                    false => ledger.application_page(filter, asked.after_id, limit),
                })
            });
        let Page { stamp, entries, next_after: next_after_id } = page.await?;
        let applications = entries.iter().map(application).collect();
        Ok(Response::new(proto::ListCarryOverApplicationsReply {
            stamp,
            applications,
            next_after_id,
        }))
    }
}

pub(in crate::services) async fn present(
    gateway: &Gateway,
    basis: Basis,
) -> Result<(Stamp, End), Status> {
    let end =
        |ledger: &registry_ledger::Ledger| Ok((ledger.journal().leaves(), ledger.ledger_time()));
    let (stamp, (event, now)) = gateway.look(basis, end).await?;
    Ok((stamp, End { event, log_index: stamp.log_index, now }))
}

async fn standing(
    gateway: &Gateway,
    basis: Basis,
    asked: proto::GetCarryOverLimitRequest,
) -> Result<proto::GetCarryOverLimitReply, Status> {
    let (stamp, end) = present(gateway, basis).await?;
    let read = move |source: &LiveHistory| {
        let account = fields::account(asked.account_id, "account_id")?;
        let to = fields::instrument(&asked.to_instrument, "to_instrument")?;
        let found = history::carry_over_standing(source, account, to)?;
        let held = history::held_for_carry_over(source, end, account, to, found.terms.cut_off)?;
        Ok(proto::GetCarryOverLimitReply {
            stamp: Some(stamp),
            fixed: found.fixed.as_ref().map(limit),
            used_tco2e: found.used.0,
            sold_from_date: found.terms.sold_from.on_wire(),
            cut_off_date: found.terms.cut_off.on_wire(),
            deadline_date: found.terms.deadline.on_wire(),
            held_tco2e: held.0,
            net_sold_tco2e: found.net_sold.0,
            is_emitter: found.is_emitter,
            missed_years: found.missed_years.on_wire(),
        })
    };
    LiveHistory::of(gateway, basis).read(read).await
}

/// Rejects an order that sets carry-over limits, if its holdings for the cut-off date differ from
/// those in the journal.
///
/// Past events never change, so every node gives the same result at any time. The caller must have
/// just made a linearizable read, so that this node's journal is up to date.
pub(in crate::services) async fn check_holdings(
    gateway: &Gateway,
    order: proto::CarryOverLimits,
) -> Result<(), Status> {
    let (_, end) = present(gateway, Basis::Quorum).await?;
    let read = move |source: &LiveHistory| {
        let Command::CarryOver(CarryOverCommand::FixLimits { to, cut_off, firms, .. }) =
            carry_over::carry_over_limits(&order)?
        else {
            return Ok(());
        };
        if end.now < beijing_day_end(cut_off) {
            let message = messages::cut_off_not_ended(cut_off);
            return Err(Rejection::new(Reason::FutureDay, "cut_off_date", message).into());
        }
        for (index, firm) in firms.iter().enumerate().filter(|(_, firm)| !firm.is_taken_over) {
            let held = history::held_for_carry_over(source, end, firm.account, to, cut_off)?;
            if held != firm.held {
                let message =
                    messages::holding_differs(firm.account.0, held.0, cut_off, firm.held.0);
                let field = format!("firms[{index}].held_tco2e");
                return Err(Rejection::new(Reason::FiguresDiffer, field, message).into());
            }
        }
        Ok(())
    };
    LiveHistory::of(gateway, Basis::Quorum).read(read).await
}

pub(in crate::services) fn limit(limit: &CarryOverLimit) -> proto::CarryOverLimit {
    let figures = limit.figures;
    let sector = sector(figures.sector);
    proto::CarryOverLimit {
        figures: Some(proto::CarryOverFigures {
            account_id: figures.account.on_wire(),
            sector: sector.into(),
            held_tco2e: figures.held.0,
            net_sold_tco2e: figures.net_sold.0,
            taken_over: figures.is_taken_over,
            apply_until_date: figures.apply_until.on_wire(),
        }),
        to_instrument: limit.to.on_wire(),
        sold_from_date: limit.sold_from.on_wire(),
        cut_off_date: limit.cut_off.on_wire(),
        limit_tco2e: limit.limit.0,
        document: limit.document.clone(),
    }
}

pub(in crate::services) fn application(
    entry: &CarryOverApplication,
) -> proto::CarryOverApplication {
    let state = match entry.state {
        CarryOverState::Pending => proto::CarryOverState::Pending,
        CarryOverState::Done => proto::CarryOverState::Done,
        CarryOverState::Declined => proto::CarryOverState::Declined,
    };
    proto::CarryOverApplication {
        application_id: entry.number,
        account_id: entry.account.on_wire(),
        from_instrument: entry.from.on_wire(),
        to_instrument: entry.to.on_wire(),
        quantity_tco2e: entry.quantity.0,
        state: state.into(),
        applied_at_ms: entry.applied_at.0,
        decided_at_ms: entry.decided_at.map_or(0, |time| time.0),
        reason: entry.reason.clone(),
    }
}

pub(in crate::services) fn sector(sector: Sector) -> proto::Sector {
    match sector {
        Sector::Power => proto::Sector::Power,
        Sector::Steel => proto::Sector::Steel,
        Sector::Cement => proto::Sector::Cement,
        Sector::Aluminium => proto::Sector::Aluminium,
    }
}
