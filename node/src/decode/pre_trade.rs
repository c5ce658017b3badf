//! Decodes the commands that reserve and release assets for orders at the exchange.

use registry_ledger::{Asset, Command, PreTradeCommand, Reason, Rejection, ReleaseScope};
use registry_proto::registry::{ReleaseReservationsRequest, ReserveRequest};

use super::{cash, fields, messages};

pub(crate) fn reserve(message: &ReserveRequest) -> Result<Command, Rejection> {
    let date = fields::date(&message.date, "date")?;
    let account = fields::account(message.account_id, "account_id")?;
    let allowances = (message.instrument.as_str(), message.quantity_tco2e);
    let Some(asset) = asset(allowances, (message.bank_id, &message.amount_yuan))? else {
        return fields::missing("instrument");
    };
    Ok(Command::PreTrade(match message.order_id.as_str() {
        "" => PreTradeCommand::Reserve { date, account, asset },
        order => PreTradeCommand::ReserveOrder {
            date,
            account,
            order: fields::line(order, "order_id")?,
            asset,
        },
    }))
}

pub(crate) fn release_reservations(
    message: &ReleaseReservationsRequest,
) -> Result<Command, Rejection> {
    let date = fields::date(&message.date, "date")?;
    let allowances = (message.instrument.as_str(), message.quantity_tco2e);
    let asset = asset(allowances, (message.bank_id, &message.amount_yuan))?;
    if message.all && (asset.is_some() || !message.order_id.is_empty()) {
        return Err(Rejection::new(Reason::Malformed, "all", messages::all_with_part()));
    }
    let scope = if !message.all_accounts {
        let account = fields::account(message.account_id, "account_id")?;
        if !message.order_id.is_empty() {
            let order = fields::line(&message.order_id, "order_id")?;
            return Ok(Command::PreTrade(PreTradeCommand::ReleaseOrder {
                date,
                account,
                order,
                part: asset,
            }));
        }
        asset.map_or(ReleaseScope::Account(account), |asset| ReleaseScope::Part(account, asset))
    } else if message.account_id == 0 && asset.is_none() && message.order_id.is_empty() {
        ReleaseScope::AllAccounts
    } else {
        let text = messages::release_all_with_amount();
        return Err(Rejection::new(Reason::Malformed, "all_accounts", text));
    };
    Ok(Command::PreTrade(PreTradeCommand::Release { date, scope }))
}

/// Decodes either allowances or money. Returns `None` if all four fields are empty.
fn asset(
    (instrument, tonnes): (&str, i64),
    (bank, yuan): (u32, &str),
) -> Result<Option<Asset>, Rejection> {
    let has_allowances = !instrument.is_empty() || tonnes != 0;
    let has_money = bank != 0 || !yuan.is_empty();
    match (has_allowances, has_money) {
        (false, false) => Ok(None),
        (true, false) => Ok(Some(Asset::TradingAllowances(
            fields::instrument(instrument, "instrument")?,
            fields::quantity(tonnes, "quantity_tco2e")?,
        ))),
        (false, true) => {
            Ok(Some(Asset::Money(fields::bank(bank, "bank_id")?, cash::positive(yuan)?)))
        }
        (true, true) => {
            let text = messages::allowances_or_money();
            Err(Rejection::new(Reason::Malformed, "bank_id", text))
        }
    }
}
