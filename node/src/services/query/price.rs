//! The price service: daily prices and the price board.

use registry_ledger::amount::format_price;
use registry_ledger::{DailyPrice, InstrumentCode, Ledger, Price, Reason, Rejection};
use registry_proto::registry as proto;
use registry_proto::registry::price_service_server::PriceService;
use registry_proto::registry::{
    GetDailyPriceReply, GetDailyPriceRequest, GetPriceBoardReply, GetPriceBoardRequest,
    ListDailyPricesReply, ListDailyPricesRequest,
};
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::settlement::unknown_day;
use crate::services::{encode, messages};

pub(in crate::services) struct Prices(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl PriceService for Prices {
    async fn get_daily_price(
        &self,
        request: Request<GetDailyPriceRequest>,
    ) -> Result<Response<GetDailyPriceReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let (stamp, price) = self
            .0
            .read(message.consistency, |ledger| {
                let instrument = known_instrument(ledger, &message.instrument)?;
                let date = fields::date(&message.date, "date")?;
                let price = ledger.daily_price(instrument, date).ok_or_else(|| {
                    let message = messages::no_price(instrument, date);
                    Rejection::new(Reason::UnknownDay, "date", message)
                })?;
                Ok(line(ledger, &price))
            })
            .await?;
        Ok(Response::new(GetDailyPriceReply { stamp: Some(stamp), price: Some(price) }))
    }

    async fn list_daily_prices(
        &self,
        request: Request<ListDailyPricesRequest>,
    ) -> Result<Response<ListDailyPricesReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let (stamp, (prices, next)) = self
            .0
            .read(message.consistency, |ledger| {
                let instrument = known_instrument(ledger, &message.instrument)?;
                let from = fields::any_date(&message.from_date, "from_date")?;
                let to = fields::any_date(&message.to_date, "to_date")?;
                let mut prices = ledger.daily_prices(instrument, from, to, limit + 1);
                let next = prices.get(limit).map(|price| price.date.to_string());
                prices.truncate(limit);
                Ok((prices.iter().map(|price| line(ledger, price)).collect(), next))
            })
            .await?;
        Ok(Response::new(ListDailyPricesReply {
            stamp: Some(stamp),
            prices,
            next_from_date: next.unwrap_or_default(),
        }))
    }

    async fn get_price_board(
        &self,
        request: Request<GetPriceBoardRequest>,
    ) -> Result<Response<GetPriceBoardReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let (stamp, (date, prices)) = self
            .0
            .read(message.consistency, |ledger| {
                let code = message.instrument.as_str();
                let instrument = match code.is_empty() {
                    true => None,
                    false => Some(known_instrument(ledger, code)?),
                };
                let date = match fields::any_date(&message.date, "date")? {
                    Some(date) => date,
                    None => ledger.last_day_traded(instrument).ok_or_else(nothing_traded)?,
                };
                let mut prices = ledger.price_board(date).ok_or_else(|| unknown_day(date))?;
                prices.retain(|price| instrument.is_none_or(|only| only == price.instrument));
                Ok((date, prices.iter().map(|price| line(ledger, price)).collect()))
            })
            .await?;
        Ok(Response::new(GetPriceBoardReply { stamp: Some(stamp), date: date.to_string(), prices }))
    }
}

/// Encodes a daily price with that day's price limits.
fn line(ledger: &Ledger, price: &DailyPrice) -> proto::DailyPrice {
    let limits = ledger.price_limits(price.instrument, price.date, price.previous_close);
    let both = |limits: Option<(Price, Price)>| {
        limits.map(|(lower, upper)| (format_price(lower), format_price(upper))).unwrap_or_default()
    };
    let (listed_lower_limit_yuan, listed_upper_limit_yuan) = both(limits.listed);
    let (block_lower_limit_yuan, block_upper_limit_yuan) = both(limits.block);
    proto::DailyPrice {
        listed_lower_limit_yuan,
        listed_upper_limit_yuan,
        block_lower_limit_yuan,
        block_upper_limit_yuan,
        corrected_trade_count: ledger.corrected_trade_count(price.date, price.instrument),
        ..encode::daily_price(price)
    }
}

fn nothing_traded() -> Rejection {
    Rejection::new(Reason::UnknownDay, "date", messages::no_trades())
}

pub(in crate::services) fn known_instrument(
    ledger: &Ledger,
    code: &str,
) -> Result<InstrumentCode, Rejection> {
    const FIELD: &str = "instrument";
    let instrument = fields::instrument(code, FIELD)?;
    if ledger.instruments().iter().any(|view| view.code == instrument) {
        return Ok(instrument);
    }
    let message = messages::instrument_not_registered(instrument);
    Err(Rejection::new(Reason::WrongInstrument, FIELD, message))
}
