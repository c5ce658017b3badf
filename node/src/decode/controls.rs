//! Decodes corrections, and orders that need two registry officers.

use bytes::Bytes;
use registry_ledger::journal::{CashControl, Event};
use registry_ledger::{
    AllowanceBooking, AllowanceBookingKind, BookingDetails, CarriedSteps, Command, ControlsCommand,
    IDENTITIES_PER_PERSON_LIMIT, LedgerTime, PledgeId, Quantity, Reason, Rejection, Reversible,
    TradeNumber, amount,
};
use registry_proto::registry as proto;
use registry_proto::registry::ReversalKind;
use registry_proto::registry::officer_order::Order;

use super::compliance::{self, carry_over};
use super::{cash, fields, instrument, messages, pledge, settlement};

type Decoded = Result<Command, Rejection>;

pub(crate) fn officer_order(message: &proto::OfficerOrder) -> Decoded {
    let Some(order) = &message.order else { return fields::missing("order") };
    let (name, request_id, command) = match order {
        Order::BankOpening(it) => ("bank_opening", &it.request_id, cash::open_bank(it)),
        Order::InstrumentRegistration(it) => {
            ("instrument_registration", &it.request_id, instrument::register_instrument(it))
        }
        Order::LastUsableDay(it) => {
            ("last_usable_day", &it.request_id, pledge::set_usable_until(it))
        }
        Order::Holidays(it) => ("holidays", &it.request_id, settlement::set_holidays(it)),
        Order::DayOpening(it) => ("day_opening", &it.request_id, settlement::open_day(it)),
        Order::Fee(it) => ("fee", &it.request_id, cash::charge_fee(it)),
        Order::SuspenseAllocation(it) => {
            ("suspense_allocation", &it.request_id, cash::allocate_suspense(it))
        }
        Order::SuspenseReturn(it) => ("suspense_return", &it.request_id, cash::return_suspense(it)),
        Order::ProvinceAssignment(it) => {
            ("province_assignment", &it.request_id, compliance::assign_province(it))
        }
        Order::Emissions(it) => ("emissions", &it.request_id, compliance::record_emissions(it)),
        Order::CarryOverRefusal(it) => {
            ("carry_over_refusal", &it.request_id, carry_over::decline_carry_over(it))
        }
        Order::PledgeRefusal(it) => ("pledge_refusal", &it.request_id, pledge::decline_pledge(it)),
    };
    Ok(Command::Controls(ControlsCommand::Order(fields::ordered(name, request_id, command)?)))
}

pub(crate) fn reversal(message: &proto::Reversal) -> Decoded {
    let (event, original) = reversed(message)?;
    let document = fields::line(&message.document, "document")?;
    Ok(Command::Controls(ControlsCommand::Reverse {
        event,
        original,
        details: Box::default(),
        document,
    }))
}

/// Decodes the events that the node attached to the approval of a reversal.
pub(crate) fn booking_details(events: &[Bytes]) -> Result<BookingDetails, Rejection> {
    let events = events.iter().map(|bytes| Event::from_bytes(bytes)).collect::<Result<Vec<_>, _>>();
    events.map_or_else(
        |_| fields::missing("reversed_events"),
        |events| Ok(BookingDetails::of(&events)),
    )
}

/// Decodes a reversal. Returns the number of the event to reverse, and the request's description of
/// that event.
pub(crate) fn reversed(message: &proto::Reversal) -> Result<(u64, Reversible), Rejection> {
    let event = fields::number(message.event, "event")?;
    if let Some(original) = of_control_account(message)? {
        return Ok((event, original));
    }
    let account = fields::account(message.account_id, "account_id")?;
    let money = || {
        Ok::<_, Rejection>((
            fields::bank(message.bank_id, "bank_id")?,
            cash::positive(&message.amount_yuan)?,
        ))
    };
    let allowances = |kind| {
        let instrument = fields::instrument(&message.instrument, "instrument")?;
        let quantity = fields::quantity(message.quantity_tco2e, "quantity_tco2e")?;
        Ok::<_, Rejection>(Reversible::Allowances(AllowanceBooking {
            kind,
            account,
            instrument,
            quantity,
        }))
    };
    let has_money = message.bank_id != 0 || !message.amount_yuan.is_empty();
    if has_money && (message.quantity_tco2e != 0 || !message.instrument.is_empty()) {
        let message = messages::reversal_of_both();
        return Err(Rejection::new(Reason::Malformed, "kind", message));
    }
    let original = match ReversalKind::try_from(message.kind) {
        Ok(ReversalKind::Deposit) => {
            money().map(|(bank, amount)| Reversible::Deposit { account, bank, amount })?
        }
        Ok(ReversalKind::Fee) => {
            money().map(|(bank, amount)| Reversible::Fee { account, bank, amount })?
        }
        Ok(ReversalKind::Withdrawal) => {
            money().map(|(bank, amount)| Reversible::Withdrawal { account, bank, amount })?
        }
        Ok(ReversalKind::SuspenseAllocation) => money()
            .map(|(bank, amount)| Reversible::SuspenseAllocation { account, bank, amount })?,
        Ok(ReversalKind::Issuance) => Reversible::Issuance {
            account,
            instrument: fields::instrument(&message.instrument, "instrument")?,
            quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
        },
        Ok(ReversalKind::Allocation) => allowances(AllowanceBookingKind::Allocation)?,
        Ok(ReversalKind::Recall) => allowances(AllowanceBookingKind::Recall)?,
        Ok(ReversalKind::Surrender) => allowances(AllowanceBookingKind::Surrender)?,
        Ok(ReversalKind::EntrustedSurrender) => {
            allowances(AllowanceBookingKind::EntrustedSurrender)?
        }
        Ok(ReversalKind::LockTaking) => allowances(AllowanceBookingKind::LockTaking)?,
        Ok(ReversalKind::Unspecified) => return fields::missing("kind"),
        _ => return fields::unknown_value("kind", message.kind),
    };
    Ok((event, original))
}

/// Decodes the reversal of a payment that entered or left a control account. Returns `None` for the
/// other kinds.
fn of_control_account(message: &proto::Reversal) -> Result<Option<Reversible>, Rejection> {
    let (control, is_receipt) = match message.kind() {
        ReversalKind::SuspenseDeposit => (CashControl::Suspense, true),
        ReversalKind::ReserveFunding => (CashControl::Reserve, true),
        ReversalKind::SuspenseReturn => (CashControl::Suspense, false),
        ReversalKind::ReservePayout => (CashControl::Reserve, false),
        ReversalKind::FeePayout => (CashControl::Fees, false),
        ReversalKind::ProceedsPayout => (CashControl::Proceeds, false),
        _ => return Ok(None),
    };
    if message.account_id != 0 || message.quantity_tco2e != 0 || !message.instrument.is_empty() {
        return Err(Rejection::new(
            Reason::Malformed,
            "kind",
            messages::reversal_without_account(),
        ));
    }
    let (bank, amount) =
        (fields::bank(message.bank_id, "bank_id")?, cash::positive(&message.amount_yuan)?);
    Ok(Some(match is_receipt {
        true => Reversible::Receipt { control, bank, amount },
        false => Reversible::Payout { control, bank, amount },
    }))
}

pub(crate) fn excess_return(message: &proto::ExcessReturn) -> Decoded {
    Ok(Command::Controls(ControlsCommand::ReturnExcess {
        surrender: fields::number(message.surrender_id, "surrender_id")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn trade_reversal(message: &proto::TradeReversal) -> Decoded {
    Ok(Command::Controls(ControlsCommand::ReverseTrade {
        date: fields::date(&message.date, "date")?,
        number: TradeNumber(fields::number(message.trade_number, "trade_number")?),
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn trade_correction(message: &proto::TradeCorrection) -> Decoded {
    let Some(wire) = &message.trade else { return fields::missing("trade") };
    let trade = super::settlement::trade::trade(&wire.into());
    Ok(Command::Controls(ControlsCommand::CorrectTrade {
        date: fields::date(&message.date, "date")?,
        trade: Box::new(trade.map_err(|refused| fields::inside("trade", refused))?),
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn carried_entitlements(message: &proto::CarriedEntitlements) -> Decoded {
    let lines = message.lines.iter().enumerate().map(|(index, line)| {
        carried_steps(line)
            .map_err(|it| Rejection { field: format!("lines[{index}].{}", it.field), ..it })
    });
    Ok(Command::Controls(ControlsCommand::CarryEntitlements {
        lines: lines.collect::<Result<_, _>>()?,
        document: fields::line(&message.document, "document")?,
    }))
}

fn carried_steps(line: &proto::CarriedSteps) -> Result<CarriedSteps, Rejection> {
    let due = Quantity(line.final_allocation_tco2e);
    Ok(CarriedSteps {
        account: fields::account(line.account_id, "account_id")?,
        instrument: fields::instrument(&line.instrument, "instrument")?,
        given: Quantity(line.given_tco2e),
        withheld: Quantity(line.withheld_tco2e),
        due: (line.is_final || due.0 != 0).then_some(due),
    })
}

pub(crate) fn pending_recall(message: &proto::PendingRecall) -> Decoded {
    Ok(Command::Controls(ControlsCommand::SetPendingRecall {
        account: fields::account(message.account_id, "account_id")?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        quantity: match message.quantity_tco2e {
            0 => Quantity(0),
            tonnes => fields::quantity(tonnes, "quantity_tco2e")?,
        },
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn security_taking(message: &proto::SecurityTaking) -> Decoded {
    let account = fields::account(message.account_id, "account_id")?;
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let document = fields::line(&message.document, "document")?;
    Ok(Command::Controls(match &*message.instrument {
        "" => ControlsCommand::TakeSecurity { account, bank, document },
        code => {
            let instrument = fields::instrument(code, "instrument")?;
            ControlsCommand::TakeLockedProceeds { account, bank, instrument, document }
        }
    }))
}

pub(crate) fn topup_shortening(message: &proto::TopupShortening) -> Decoded {
    Ok(Command::Controls(ControlsCommand::ShortenTopups {
        date: fields::date(&message.date, "date")?,
        deadline: LedgerTime(message.deadline_ms),
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn max_secured_amount(message: &proto::MaxSecuredAmount) -> Decoded {
    Ok(Command::Controls(ControlsCommand::SetPledgeCeiling {
        pledge: PledgeId(fields::number(message.pledge_id, "pledge_id")?),
        ceiling: amount::parse_yuan(&message.max_secured_yuan, "max_secured_yuan")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn account_sectors(message: &proto::AccountSectors) -> Decoded {
    let sectors = message.sectors.iter().map(|sector| carry_over::sector(*sector, "sectors"));
    Ok(Command::Controls(ControlsCommand::SetSectors {
        account: fields::account(message.account_id, "account_id")?,
        sectors: sectors.collect::<Result<_, _>>()?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn person_registration(message: &proto::PersonRegistration) -> Decoded {
    const FIELD: &str = "identities";
    let count = message.identities.len();
    if count > IDENTITIES_PER_PERSON_LIMIT {
        return fields::too_long(FIELD, count, IDENTITIES_PER_PERSON_LIMIT, "identities");
    }
    let identities = message.identities.iter().map(|identity| fields::line(identity, FIELD));
    Ok(Command::Controls(ControlsCommand::RegisterPerson {
        person: fields::line(&message.person, "person")?,
        identities: identities.collect::<Result<_, _>>()?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn time_setback(message: &proto::TimeSetback) -> Decoded {
    if message.now_ms == 0 {
        return fields::missing("now_ms");
    }
    Ok(Command::Controls(ControlsCommand::SetTimeBack {
        stated: LedgerTime(message.now_ms),
        document: fields::line(&message.document, "document")?,
    }))
}
