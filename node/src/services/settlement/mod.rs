//! The settlement service. Each step of a day is one command. The streaming RPCs are in their own
//! files.

pub(super) mod auction;
pub(super) mod deliver_day;
mod events;
pub(super) mod settle_trades;
mod statement;
pub(super) mod submit_trades;

use std::sync::Arc;

use futures::{StreamExt as _, TryStreamExt as _};
use registry_ledger::{Date, DaySummary, Reason, Rejection, StatusFilter};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::TradeRecord;
use registry_proto::registry::settlement_service_server::SettlementService;
use registry_proto::storage::log_command::Command;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming};

use crate::decode::fields;
use crate::security::{Caller, Scope};
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::writes::writes;
use crate::services::view::Audience;
use crate::services::view::trade::{corrected, day_for_participant};
use crate::services::{encode, messages};

pub(super) struct Settlement(pub(super) Gateway, pub(super) Arc<submit_trades::Turns>);

#[tonic::async_trait]
impl SettlementService for Settlement {
    type SubmitTradesStream = BoxStream<proto::SubmitTradesReply>;
    type SubmitSignedTradesStream = Self::SubmitTradesStream;
    type SettleTradesStream = BoxStream<proto::SettleTradesReply>;
    type DeliverDayStream = BoxStream<proto::DeliverDayReply>;

    plain_writes!(settlement_service, writes);

    async fn submit_trades(
        &self,
        request: Request<Streaming<proto::SubmitTradesRequest>>,
    ) -> Result<Response<Self::SubmitTradesStream>, Status> {
        let caller = Caller::of(request.extensions())?;
        let offers = request.into_inner().map_ok(|chunk| (chunk, None)).boxed();
        let answers = submit_trades::answers(self.0.clone(), self.1.clone(), caller, offers);
        Ok(Response::new(Box::pin(answers)))
    }

    async fn submit_signed_trades(
        &self,
        request: Request<Streaming<proto::SignedTrades>>,
    ) -> Result<Response<Self::SubmitSignedTradesStream>, Status> {
        let caller = Caller::of(request.extensions())?;
        let offer = |it: proto::SignedTrades| (it.request.unwrap_or_default(), Some(it.signature));
        let offers = request.into_inner().map_ok(offer).boxed();
        let answers = submit_trades::answers(self.0.clone(), self.1.clone(), caller, offers);
        Ok(Response::new(Box::pin(answers)))
    }

    async fn get_clearing(
        &self,
        request: Request<proto::GetDayRequest>,
    ) -> Result<Response<proto::ClearingReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let (stamp, clearing) = self
            .0
            .read(message.consistency, |ledger| {
                let date = fields::date(&message.date, "date")?;
                let day = ledger.day(date).ok_or_else(|| unknown_day(date))?;
                let clearing = ledger.clearing(date).or_else(|| ledger.disputed_clearing(date));
                clearing.ok_or_else(|| not_cleared(&day))
            })
            .await?;
        Ok(Response::new(encode::clearing(stamp, &clearing)))
    }

    async fn deliver_day(
        &self,
        request: Request<proto::DeliverDayRequest>,
    ) -> Result<Response<Self::DeliverDayStream>, Status> {
        let caller = Caller::of(request.extensions())?;
        let results = deliver_day::results(self.0.clone(), caller, request.into_inner());
        Ok(Response::new(Box::pin(results)))
    }

    async fn get_statement(
        &self,
        request: Request<proto::GetStatementRequest>,
    ) -> Result<Response<proto::GetStatementReply>, Status> {
        let caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        statement::get(&self.0, &caller, request.get_ref()).await.map(Response::new)
    }

    async fn raise_objection(
        &self,
        request: Request<proto::RaiseObjectionRequest>,
    ) -> Result<Response<proto::DayReply>, Status> {
        let sees_all = Caller::of_party(request.extensions())?.scope == Scope::All;
        let reply = self.0.carry_out(request, Command::RaiseObjection).await?;
        if sees_all {
            return Ok(reply);
        }
        Ok(reply.map(|proto::DayReply { stamp, day }| proto::DayReply {
            stamp,
            day: day.map(day_for_participant),
        }))
    }

    async fn settle_trades(
        &self,
        request: Request<Streaming<proto::SettleTradeRequest>>,
    ) -> Result<Response<Self::SettleTradesStream>, Status> {
        let caller = Caller::of(request.extensions())?;
        let answers = settle_trades::answers(self.0.clone(), caller, request.into_inner());
        Ok(Response::new(Box::pin(answers)))
    }

    async fn get_day(
        &self,
        request: Request<proto::GetDayRequest>,
    ) -> Result<Response<proto::DayReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let (stamp, day) = self
            .0
            .read(message.consistency, |ledger| {
                let date = fields::date(&message.date, "date")?;
                ledger.day(date).ok_or_else(|| unknown_day(date))
            })
            .await?;
        Ok(Response::new(proto::DayReply { stamp: Some(stamp), day: Some(encode::day(&day)) }))
    }

    async fn list_days(
        &self,
        request: Request<proto::ListDaysRequest>,
    ) -> Result<Response<proto::ListDaysReply>, Status> {
        let sees_all = Caller::of(request.extensions())?.scope == Scope::All;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let (stamp, (mut days, more)) = self
            .0
            .read(message.consistency, |ledger| {
                let before = fields::any_date(&message.before_date, "before_date")?;
                let mut days = ledger.days_before(before, limit + 1);
                let more = days.len() > limit;
                days.truncate(limit);
                Ok((days.iter().map(encode::day).collect::<Vec<_>>(), more))
            })
            .await?;
        if !sees_all {
            days = days.into_iter().map(day_for_participant).collect();
        }
        let last = days.last().filter(|_| more).map(|day| day.date.clone());
        Ok(Response::new(proto::ListDaysReply {
            stamp: Some(stamp),
            days,
            next_before_date: last.unwrap_or_default(),
        }))
    }

    async fn list_trades(
        &self,
        request: Request<proto::ListTradesRequest>,
    ) -> Result<Response<proto::ListTradesReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let _held = self.0.fetch_day(&message.date).await?;
        let (stamp, (trades, more, corrections)) = self
            .0
            .read(message.consistency, |ledger| {
                let date = fields::date(&message.date, "date")?;
                let filter = status_filter(message.status)?;
                let mut records = ledger
                    .trades_after(date, filter, message.after_sequence, limit + 1)
                    .ok_or_else(|| unknown_day(date))?;
                let more = records.len() > limit;
                records.truncate(limit);
                let trades = records.iter().map(|record| TradeRecord {
                    reversal_event: ledger
                        .trade_reversal(date, record.trade.number)
                        .unwrap_or_default(),
                    ..encode::trade_record(record)
                });
                let corrections = match (filter, message.after_sequence) {
                    (None, 0) => ledger.corrected_trades_on(date),
                    _ => Vec::new(),
                };
                Ok((trades.collect::<Vec<_>>(), more, corrections))
            })
            .await?;
        let last = trades.last().map_or(0, |record| record.sequence);
        Ok(Response::new(proto::ListTradesReply {
            stamp: Some(stamp),
            trades,
            next_after_sequence: if more { last } else { 0 },
            corrections: corrected(Audience::Registry, &corrections),
        }))
    }
}

fn status_filter(status: i32) -> Result<Option<StatusFilter>, Rejection> {
    match proto::TradeStatus::try_from(status) {
        Ok(proto::TradeStatus::Unspecified) => Ok(None),
        Ok(proto::TradeStatus::Accepted) => Ok(Some(StatusFilter::Accepted)),
        Ok(proto::TradeStatus::Delivered) => Ok(Some(StatusFilter::Delivered)),
        Ok(proto::TradeStatus::Held) => Ok(Some(StatusFilter::Held)),
        Ok(proto::TradeStatus::Failed) => Ok(Some(StatusFilter::Failed)),
        Ok(proto::TradeStatus::Voided) => Ok(Some(StatusFilter::Voided)),
        Ok(proto::TradeStatus::ReserveCovered) => Ok(Some(StatusFilter::Covered)),
        Err(_) => fields::unknown_value("status", status),
    }
}

pub(super) fn unknown_day(date: Date) -> Rejection {
    let message = messages::unknown_day(date);
    Rejection::new(Reason::UnknownDay, "date", message)
}

fn not_cleared(day: &DaySummary) -> Rejection {
    let message = messages::day_not_cleared(day.date, day.state);
    Rejection::new(Reason::DayState, "date", message)
}
