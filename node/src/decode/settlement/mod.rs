//! Decodes the steps of a settlement day.

pub(crate) mod chunk;
pub(crate) mod trade;
pub(crate) mod trading;

use registry_ledger::{
    Command, DEFAULT_TOPUP_WINDOW_MS, DELIVERY_STEP_LIMIT, Date, Fen, HELD_TRADES_LIMIT,
    HOLIDAYS_LIMIT, Manifest, Quantity, Reason, Rejection, TOPUP_WINDOW_LIMIT_MS, Trade,
    TradeNumber, amount,
};
use registry_proto::registry::{
    AmendTradeRequest, ConfirmClearingRequest, DayRequest, HeldTradesRequest, OpenDayRequest,
    RaiseObjectionRequest, ResolveObjectionRequest, Resumption, SetHolidaysRequest,
    SettleTradeRequest, SubmitManifestRequest, Suspension,
};
use registry_proto::storage::DeliverTrades;

use super::wire::{plain_bytes, plain_text};
use super::{CanonicalTrades, fields};
use crate::decode::messages;

pub(crate) fn set_holidays(message: &SetHolidaysRequest) -> Result<Command, Rejection> {
    if message.dates.len() > HOLIDAYS_LIMIT {
        return fields::too_long("dates", message.dates.len(), HOLIDAYS_LIMIT, "dates");
    }
    let dates = message
        .dates
        .iter()
        .enumerate()
        .map(|(i, date)| fields::date(date, &format!("dates[{i}]")))
        .collect::<Result<_, _>>()?;
    Ok(Command::SetHolidays(dates))
}

pub(crate) fn open_day(message: &OpenDayRequest) -> Result<Command, Rejection> {
    const WINDOW: &str = "topup_window_ms";
    let topup_window_ms = match message.topup_window_ms {
        0 => DEFAULT_TOPUP_WINDOW_MS,
        negative if negative < 0 => return fields::not_positive(WINDOW, negative),
        window if window > TOPUP_WINDOW_LIMIT_MS => {
            return out_of_range(WINDOW, window, TOPUP_WINDOW_LIMIT_MS);
        }
        window => window,
    };
    Ok(Command::OpenDay { date: fields::date(&message.date, "date")?, topup_window_ms })
}

pub(crate) fn submit_manifest(message: &SubmitManifestRequest) -> Result<Command, Rejection> {
    // A day may have no trades, so zero is valid. Negative totals are not.
    let amount: Fen = amount::parse_yuan(&message.amount_yuan, "amount_yuan")?;
    for (field, value) in [("quantity_tco2e", message.quantity_tco2e), ("amount_yuan", amount.0)] {
        if value < 0 {
            let message = messages::is_negative(field);
            return Err(Rejection::new(Reason::OutOfRange, field, message));
        }
    }
    Ok(Command::SubmitManifest {
        date: fields::date(&message.date, "date")?,
        manifest: Manifest {
            trade_count: message.trade_count,
            quantity: Quantity(message.quantity_tco2e),
            amount,
            trades_sha256: fields::sha256(&message.trades_sha256, "trades_sha256")?,
        },
    })
}

/// Defines decoders for commands whose only field is a date.
macro_rules! of_day {
    ($($name:ident: $message:ident => $command:ident;)+) => {$(
        pub(crate) fn $name(message: &$message) -> Result<Command, Rejection> {
            Ok(Command::$command(fields::date(&message.date, "date")?))
        }
    )+};
}

of_day! {
    open_next_day: DayRequest => OpenNextDay;
    clear_day: DayRequest => ClearDay;
    issue_statements: DayRequest => IssueStatements;
    finalize_day: DayRequest => FinalizeDay;
    suspension: Suspension => SuspendDay;
    resumption: Resumption => ResumeDay;
}

pub(crate) fn retry_held(message: &HeldTradesRequest) -> Result<Command, Rejection> {
    let (date, numbers) = held_trades(message)?;
    Ok(Command::RetryHeld { date, numbers })
}

pub(crate) fn fail_held(message: &HeldTradesRequest) -> Result<Command, Rejection> {
    let (date, numbers) = held_trades(message)?;
    Ok(Command::FailHeld { date, numbers })
}

pub(crate) fn confirm_clearing(message: &ConfirmClearingRequest) -> Result<Command, Rejection> {
    Ok(Command::ConfirmClearing {
        date: fields::date(&message.date, "date")?,
        clearing_sha256: fields::sha256(&message.clearing_sha256, "clearing_sha256")?,
    })
}

pub(crate) fn settle_day(message: &ConfirmClearingRequest) -> Result<Command, Rejection> {
    Ok(Command::SettleDay {
        date: fields::date(&message.date, "date")?,
        clearing_sha256: fields::sha256(&message.clearing_sha256, "clearing_sha256")?,
    })
}

pub(crate) fn amend_trade(message: &AmendTradeRequest) -> Result<Command, Rejection> {
    if message.trade_number == 0 {
        return fields::missing("trade_number");
    }
    let replacement = message
        .replacement
        .as_ref()
        .map(|replacement| {
            trade::trade(&replacement.into()).map_err(|r| fields::inside("replacement", r))
        })
        .transpose()?;
    if replacement.is_some_and(|trade| trade.number.0 != message.trade_number) {
        return Err(Rejection::new(
            Reason::Malformed,
            "replacement.trade_number",
            messages::replacement_number_differs(),
        ));
    }
    Ok(Command::AmendTrade {
        date: fields::date(&message.date, "date")?,
        number: TradeNumber(message.trade_number),
        replacement,
        reason: fields::text(&message.reason, "reason", fields::LINE_BYTES)?,
    })
}

pub(crate) fn deliver_trades(step: &DeliverTrades) -> Result<Command, Rejection> {
    if step.from_sequence == 0 {
        return fields::missing("from_sequence");
    }
    if step.max_trades == 0 {
        return fields::missing("max_trades");
    }
    if step.max_trades > DELIVERY_STEP_LIMIT {
        let most = i64::from(DELIVERY_STEP_LIMIT);
        return out_of_range("max_trades", i64::from(step.max_trades), most);
    }
    Ok(Command::DeliverTrades {
        date: fields::date(&step.date, "date")?,
        from_sequence: step.from_sequence,
        max_trades: step.max_trades,
    })
}

fn held_trades(message: &HeldTradesRequest) -> Result<(Date, Vec<TradeNumber>), Rejection> {
    const NUMBERS: &str = "trade_numbers";
    let date = fields::date(&message.date, "date")?;
    if message.trade_numbers.is_empty() {
        return fields::missing(NUMBERS);
    }
    if message.trade_numbers.len() > HELD_TRADES_LIMIT {
        return fields::too_long(
            NUMBERS,
            message.trade_numbers.len(),
            HELD_TRADES_LIMIT,
            "numbers",
        );
    }
    if let Some(i) = message.trade_numbers.iter().position(|number| *number == 0) {
        return fields::missing(&format!("{NUMBERS}[{i}]"));
    }
    Ok((date, message.trade_numbers.iter().copied().map(TradeNumber).collect()))
}

pub(crate) fn raise_objection(message: &RaiseObjectionRequest) -> Result<Command, Rejection> {
    Ok(Command::RaiseObjection {
        date: fields::date(&message.date, "date")?,
        account: fields::account(message.account_id, "account_id")?,
        text: fields::text(&message.text, "text", fields::LETTER_BYTES)?,
    })
}

pub(crate) fn resolve_objection(message: &ResolveObjectionRequest) -> Result<Command, Rejection> {
    Ok(Command::ResolveObjection {
        date: fields::date(&message.date, "date")?,
        account: fields::account(message.account_id, "account_id")?,
        resolution: fields::text(&message.resolution, "resolution", fields::LETTER_BYTES)?,
    })
}

pub(crate) fn settle_trade(message: &SettleTradeRequest) -> Result<Command, Rejection> {
    let Some(wire) = &message.trade else {
        return fields::missing("trade");
    };
    Ok(Command::SettleTrade {
        date: fields::date(&message.date, "date")?,
        trade: trade::trade(&wire.into()).map_err(|r| fields::inside("trade", r))?,
    })
}

/// Decodes a `SettleTradeRequest` quickly into its request id, date and trade. Returns `None`
/// unless the request is in canonical form and [`settle_trade`] would accept it.
pub(crate) fn canonical_settle_trade<'a>(
    mut request: &'a [u8],
    trades: &mut CanonicalTrades<'a>,
) -> Option<(&'a str, Date, Trade)> {
    let bytes = &mut request;
    let (request_id, date) = (plain_text(1, bytes)?, Date::parse(plain_text(2, bytes)?)?);
    let trade = trades.read(plain_bytes(3, bytes)?)?;
    bytes.is_empty().then_some((request_id, date, trade))
}

fn out_of_range<T>(field: &str, value: i64, most: i64) -> Result<T, Rejection> {
    let message = messages::too_large(field, value, most);
    Err(Rejection::new(Reason::OutOfRange, field, message))
}
