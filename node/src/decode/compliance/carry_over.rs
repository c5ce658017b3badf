//! Decodes carry-over applications, limits and processing orders.

use registry_ledger::{
    CARRY_OVERS_PER_ORDER, CarryOverCommand, CarryOverFigures, Command, Quantity, Rejection, Sector,
};
use registry_proto::registry as proto;
use registry_proto::registry::{
    ApplyCarryOverRequest, CarryOverLimits, CarryOverProcessing, DeclineCarryOverRequest,
};

use crate::decode::fields;

type Decoded = Result<Command, Rejection>;

pub(crate) fn apply_carry_over(message: &ApplyCarryOverRequest) -> Decoded {
    Ok(Command::CarryOver(CarryOverCommand::Apply {
        account: fields::account(message.account_id, "account_id")?,
        from: fields::instrument(&message.from_instrument, "from_instrument")?,
        to: fields::instrument(&message.to_instrument, "to_instrument")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
    }))
}

pub(crate) fn decline_carry_over(message: &DeclineCarryOverRequest) -> Decoded {
    Ok(Command::CarryOver(CarryOverCommand::Decline {
        account: fields::account(message.account_id, "account_id")?,
        application: fields::number(message.application_id, "application_id")?,
        reason: fields::line(&message.reason, "reason")?,
    }))
}

pub(crate) fn carry_over_limits(order: &CarryOverLimits) -> Decoded {
    check_count(order.firms.len(), "firms")?;
    let firms = order.firms.iter().enumerate().map(|(index, firm)| {
        figures(firm).map_err(|refused| fields::inside(&format!("firms[{index}]"), refused))
    });
    Ok(Command::CarryOver(CarryOverCommand::FixLimits {
        to: fields::instrument(&order.to_instrument, "to_instrument")?,
        cut_off: fields::date(&order.cut_off_date, "cut_off_date")?,
        firms: firms.collect::<Result<_, _>>()?,
        document: fields::line(&order.document, "document")?,
    }))
}

pub(in crate::decode) fn sector(sector: i32, field: &str) -> Result<Sector, Rejection> {
    match proto::Sector::try_from(sector) {
        Ok(proto::Sector::Power) => Ok(Sector::Power),
        Ok(proto::Sector::Steel) => Ok(Sector::Steel),
        Ok(proto::Sector::Cement) => Ok(Sector::Cement),
        Ok(proto::Sector::Aluminium) => Ok(Sector::Aluminium),
        Ok(proto::Sector::Unspecified) => fields::missing(field),
        Err(_) => fields::unknown_value(field, sector),
    }
}

fn figures(message: &proto::CarryOverFigures) -> Result<CarryOverFigures, Rejection> {
    let sector = sector(message.sector, "sector")?;
    Ok(CarryOverFigures {
        account: fields::account(message.account_id, "account_id")?,
        sector,
        held: Quantity(message.held_tco2e),
        net_sold: Quantity(message.net_sold_tco2e),
        is_taken_over: message.taken_over,
        apply_until: fields::any_date(&message.apply_until_date, "apply_until_date")?,
    })
}

pub(crate) fn carry_over_processing(order: &CarryOverProcessing) -> Decoded {
    check_count(order.application_ids.len(), "application_ids")?;
    Ok(Command::CarryOver(CarryOverCommand::Process {
        applications: order.application_ids.clone(),
        document: fields::line(&order.document, "document")?,
    }))
}

fn check_count(count: usize, field: &str) -> Result<(), Rejection> {
    match count {
        0 => fields::missing(field),
        1..=CARRY_OVERS_PER_ORDER => Ok(()),
        _ => fields::too_long(field, count, CARRY_OVERS_PER_ORDER, "lines"),
    }
}
