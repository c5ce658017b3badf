//! Decodes data that the exchange has published: auction notices, previous closing prices and
//! historical totals.

use registry_ledger::{
    AuctionNotice, AuctionSide, Command, EarlierTotals, Hours, Quantity, Reason, Rejection, Volume,
    Volumes, amount,
};
use registry_proto::registry as proto;
use registry_proto::registry::{AnnounceAuctionRequest, AuthorityAuction, PreviousClose};

use crate::decode::{fields, messages};

type Decoded = Result<Command, Rejection>;

pub(crate) fn announce_auction(message: &AnnounceAuctionRequest) -> Decoded {
    Ok(Command::AnnounceAuction { notice: notice(message.notice.as_ref())?, province: None })
}

pub(crate) fn authority_auction(order: &AuthorityAuction) -> Decoded {
    let province = Some(fields::province(order.province, "province")?);
    Ok(Command::AnnounceAuction { notice: notice(order.notice.as_ref())?, province })
}

fn notice(message: Option<&proto::AuctionNotice>) -> Result<Box<AuctionNotice>, Rejection> {
    let Some(message) = message else { return fields::missing("notice") };
    terms(message).map(Box::new).map_err(|refused| fields::inside("notice", refused))
}

fn terms(message: &proto::AuctionNotice) -> Result<AuctionNotice, Rejection> {
    let side = match proto::AuctionSide::try_from(message.side) {
        Ok(proto::AuctionSide::Sell) => AuctionSide::Sell,
        Ok(proto::AuctionSide::Buy) => AuctionSide::Buy,
        Ok(proto::AuctionSide::Unspecified) => return fields::missing("side"),
        Err(_) => return fields::unknown_value("side", message.side),
    };
    let hours = match message.hours.as_str() {
        "" => Hours::all_day(),
        text => Hours::parse(text).ok_or_else(|| {
            let message = messages::invalid_hours();
            Rejection::new(Reason::Malformed, "hours", message)
        })?,
    };
    let highest = Some(&message.highest_price_yuan).filter(|text| !text.is_empty());
    Ok(AuctionNotice {
        reference: fields::line(&message.reference, "reference")?,
        date: fields::date(&message.date, "date")?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        side,
        applicant: fields::account(message.account_id, "account_id")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
        lowest: amount::parse_price(&message.lowest_price_yuan, "lowest_price_yuan")?,
        highest: highest.map(|text| amount::parse_price(text, "highest_price_yuan")).transpose()?,
        hours,
    })
}

pub(crate) fn previous_close(order: &PreviousClose) -> Decoded {
    Ok(Command::SetPreviousClose {
        date: fields::date(&order.date, "date")?,
        instrument: fields::instrument(&order.instrument, "instrument")?,
        price: amount::parse_price(&order.price_yuan, "price_yuan")?,
        document: fields::line(&order.document, "document")?,
    })
}

pub(crate) fn earlier_totals(order: &proto::EarlierTotals) -> Decoded {
    Ok(Command::SetEarlierTotals(Box::new(EarlierTotals {
        instrument: fields::instrument(&order.instrument, "instrument")?,
        through: fields::date(&order.through_date, "through_date")?,
        volumes: Volumes {
            listed: volume(order.listed.as_ref(), "listed")?,
            block: volume(order.block.as_ref(), "block")?,
            auction: volume(order.auction.as_ref(), "auction")?,
        },
        document: fields::line(&order.document, "document")?,
    })))
}

fn volume(message: Option<&proto::Volume>, field: &str) -> Result<Volume, Rejection> {
    let Some(message) = message else { return Ok(Volume::default()) };
    let amount = amount::parse_yuan(&message.amount_yuan, "amount_yuan");
    let amount = amount.map_err(|refused| fields::inside(field, refused))?;
    Ok(Volume { quantity: Quantity(message.quantity_tco2e), amount })
}
