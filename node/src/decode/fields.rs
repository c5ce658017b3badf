//! Validates request fields, with one function per kind of field. Every rejection names the field.

use std::ops::RangeInclusive;

use registry_ledger::{
    AccountId, AccountKind, BankId, ComplianceYear, Date, FreePosition, InstrumentCode,
    ProvinceCode, Quantity, Reason, Rejection,
};
use registry_proto::registry;

use super::messages;

/// Maximum length of a name, document reference or reason, in bytes.
pub(crate) const LINE_BYTES: usize = 200;
/// Maximum length of an objection or resolution, in bytes.
pub(crate) const LETTER_BYTES: usize = 1_000;
/// Default time to live of a proposal or offer: one day.
pub(crate) const DEFAULT_TIME_TO_LIVE_MS: i64 = 86_400_000;
/// Maximum length of a request id, in bytes.
pub(crate) const REQUEST_ID_BYTES: usize = 64;

/// Validates a request id: 1 to 64 characters from `[A-Za-z0-9._:-]`.
pub(crate) fn request_id(id: &str) -> Result<String, Rejection> {
    const FIELD: &str = "request_id";
    if id.is_empty() {
        return missing(FIELD);
    }
    if id.len() > REQUEST_ID_BYTES {
        return too_long(FIELD, id.len(), REQUEST_ID_BYTES, "bytes");
    }
    if !registry_ledger::is_request_id(id) {
        let message = messages::invalid_request_id();
        return Err(Rejection::new(Reason::BadCharacter, FIELD, message));
    }
    Ok(id.to_owned())
}

/// Parses a required `YYYY-MM-DD` date.
pub(crate) fn date(text: &str, field: &str) -> Result<Date, Rejection> {
    if text.is_empty() {
        return missing(field);
    }
    Date::parse(text).ok_or_else(|| {
        let message = messages::invalid_date(field);
        Rejection::new(Reason::BadDate, field, message)
    })
}

/// Parses an optional `YYYY-MM-DD` date. An empty string gives `None`.
pub(crate) fn any_date(text: &str, field: &str) -> Result<Option<Date>, Rejection> {
    (!text.is_empty()).then(|| date(text, field)).transpose()
}

/// Parses an instrument code. The ledger checks that the instrument is registered.
pub(crate) fn instrument(code: &str, field: &str) -> Result<InstrumentCode, Rejection> {
    if code.is_empty() {
        return missing(field);
    }
    InstrumentCode::parse(code).ok_or_else(|| {
        let message = messages::invalid_instrument(field);
        Rejection::new(Reason::WrongInstrument, field, message)
    })
}

/// Validates the range of an account number. The ledger checks that the account exists.
pub(crate) fn account(id: u64, field: &str) -> Result<AccountId, Rejection> {
    if id == 0 {
        return missing(field);
    }
    u32::try_from(id).map(AccountId).map_err(|_| {
        Rejection::new(Reason::UnknownAccount, field, messages::unknown_account(field, id))
    })
}

/// Validates an optional account number. Zero gives `None`.
pub(crate) fn any_account(id: u64, field: &str) -> Result<Option<AccountId>, Rejection> {
    (id != 0).then(|| account(id, field)).transpose()
}

/// Validates the range of a bank id. The ledger checks that the bank exists.
pub(crate) fn bank(id: u32, field: &str) -> Result<BankId, Rejection> {
    if id == 0 {
        return missing(field);
    }
    u16::try_from(id)
        .map(BankId)
        .map_err(|_| Rejection::new(Reason::UnknownBank, field, messages::unknown_bank(field, id)))
}

/// Validates a province's administrative division code.
pub(crate) fn province(code: u32, field: &str) -> Result<ProvinceCode, Rejection> {
    if code == 0 {
        return missing(field);
    }
    ProvinceCode::from_code(code).ok_or_else(|| {
        let message = messages::unknown_province(field, code);
        Rejection::new(Reason::UnknownProvince, field, message)
    })
}

/// Validates a compliance year.
pub(crate) fn year(year: u32, field: &str) -> Result<ComplianceYear, Rejection> {
    if year == 0 {
        return missing(field);
    }
    ComplianceYear::from_year(year).ok_or_else(|| {
        let message = messages::year_out_of_range(field, year);
        Rejection::new(Reason::OutOfRange, field, message)
    })
}

/// Validates a quantity in whole tonnes, which must be greater than zero.
pub(crate) fn quantity(tonnes: i64, field: &str) -> Result<Quantity, Rejection> {
    if tonnes <= 0 {
        return not_positive(field, tonnes);
    }
    Ok(Quantity(tonnes))
}

/// Validates text of 1 to `limit` bytes. Newlines and tabs are allowed only if `limit` is
/// `LETTER_BYTES`.
pub(crate) fn text(text: &str, field: &str, limit: usize) -> Result<String, Rejection> {
    if text.trim().is_empty() {
        return missing(field);
    }
    if text.len() > limit {
        return too_long(field, text.len(), limit, "bytes");
    }
    let letter = limit == LETTER_BYTES;
    if text.chars().any(|c| c.is_control() && !(letter && matches!(c, '\n' | '\t'))) {
        let message = messages::control_character(field);
        return Err(Rejection::new(Reason::BadCharacter, field, message));
    }
    Ok(text.to_owned())
}

/// Validates one line of text, such as a name, a reference or a reason.
pub(crate) fn line(text: &str, field: &str) -> Result<String, Rejection> {
    self::text(text, field, LINE_BYTES)
}

/// Validates an optional line of text.
pub(crate) fn any_line(text: &str, field: &str) -> Result<String, Rejection> {
    if text.is_empty() { Ok(String::new()) } else { line(text, field) }
}

/// Decodes a required message inside a request.
pub(crate) fn nested<M, T>(
    message: Option<&M>,
    field: &str,
    decode: impl FnOnce(&M) -> Result<T, Rejection>,
) -> Result<T, Rejection> {
    let Some(message) = message else { return missing(field) };
    decode(message).map_err(|refused| inside(field, refused))
}

/// Decodes a repeated field whose length must be in `lengths`.
pub(crate) fn list<M, T>(
    messages: &[M],
    field: &str,
    lengths: RangeInclusive<usize>,
    decode: impl Fn(&M) -> Result<T, Rejection>,
) -> Result<Vec<T>, Rejection> {
    if messages.len() < *lengths.start() {
        return missing(field);
    }
    if messages.len() > *lengths.end() {
        return too_long(field, messages.len(), *lengths.end(), "entries");
    }
    let item =
        |(index, message)| decode(message).map_err(|no| inside(&format!("{field}[{index}]"), no));
    messages.iter().enumerate().map(item).collect()
}

/// Decodes a required enum value, given all of the ledger's values and their numbers on the wire.
pub(crate) fn variant<T: Copy>(
    value: i32,
    field: &str,
    all: impl IntoIterator<Item = T>,
    number: fn(T) -> i32,
) -> Result<T, Rejection> {
    match all.into_iter().find(|it| number(*it) == value) {
        Some(found) => Ok(found),
        None if value == 0 => missing(field),
        None => unknown_value(field, value),
    }
}

/// Validates an id or sequence number, which starts at 1. Zero means that the field is missing.
pub(crate) fn number(number: u64, field: &str) -> Result<u64, Rejection> {
    if number == 0 { missing(field) } else { Ok(number) }
}

/// Returns the requested time to live in milliseconds, or one day if the request omits it.
pub(crate) fn time_to_live_ms(asked_ms: i64) -> i64 {
    if asked_ms == 0 { DEFAULT_TIME_TO_LIVE_MS } else { asked_ms }
}

/// Validates a storage id, the random 16-byte id of a data folder.
pub(crate) fn storage_id(bytes: &[u8], field: &str) -> Result<[u8; 16], Rejection> {
    let malformed = |_| Rejection::new(Reason::Malformed, field, messages::invalid_storage_id());
    bytes.try_into().map_err(malformed)
}

/// Validates a SHA-256 hash, which must have exactly 32 bytes.
pub(crate) fn sha256(bytes: &[u8], field: &str) -> Result<[u8; 32], Rejection> {
    if bytes.is_empty() {
        return missing(field);
    }
    <[u8; 32]>::try_from(bytes).map_err(|_| {
        let message = messages::invalid_sha256(field, bytes.len());
        Rejection::new(Reason::Malformed, field, message)
    })
}

/// Decodes the kind of an account holder.
pub(crate) fn account_kind(kind: i32, field: &str) -> Result<AccountKind, Rejection> {
    match registry::AccountKind::try_from(kind) {
        Ok(registry::AccountKind::Emitter) => Ok(AccountKind::Emitter),
        Ok(registry::AccountKind::Institution) => Ok(AccountKind::Institution),
        Ok(registry::AccountKind::Province) => Ok(AccountKind::Province),
        Ok(registry::AccountKind::Person) => Ok(AccountKind::Person),
        Ok(registry::AccountKind::Unspecified) => missing(field),
        Err(_) => unknown_value(field, kind),
    }
}

/// Decodes a position, which must be `registered` or `trading`. These two hold an account's
/// unencumbered allowances.
pub(crate) fn position(position: i32, field: &str) -> Result<FreePosition, Rejection> {
    match registry::Position::try_from(position) {
        Ok(registry::Position::Registered) => Ok(FreePosition::Registered),
        Ok(registry::Position::Trading) => Ok(FreePosition::Trading),
        Ok(registry::Position::Unspecified) => missing(field),
        Err(_) => unknown_value(field, position),
    }
}

/// Rejects an absent or empty field.
pub(crate) fn missing<T>(field: &str) -> Result<T, Rejection> {
    Err(Rejection::new(Reason::FieldMissing, field, messages::missing(field)))
}

/// Rejects a value of zero or less. Pass an amount as the caller's text, and not in fen.
pub(crate) fn not_positive<T>(field: &str, value: impl ToString) -> Result<T, Rejection> {
    let message = messages::not_positive(field, value.to_string());
    Err(Rejection::new(Reason::NotPositive, field, message))
}

/// Rejects a field whose length exceeds `limit`.
pub(crate) fn too_long<T>(
    field: &str,
    length: usize,
    limit: usize,
    unit: &str,
) -> Result<T, Rejection> {
    let message = messages::too_many(field, length, unit, limit);
    Err(Rejection::new(Reason::TooLong, field, message))
}

/// Rejects a number that is not a value of the field's enum.
pub(crate) fn unknown_value<T>(field: &str, value: i32) -> Result<T, Rejection> {
    let message = messages::unknown_value(field, value);
    Err(Rejection::new(Reason::Malformed, field, message))
}

/// Prefixes the rejection's field with the path of the enclosing message.
pub(crate) fn inside(path: &str, rejection: Rejection) -> Rejection {
    Rejection { field: format!("{path}.{}", rejection.field), ..rejection }
}

/// Validates the command that is nested in the field `name` of a maker-checker order.
///
/// The nested command must have no request id. The ledger would not remember that id, so a later
/// direct request with the same id would book the command a second time.
pub(crate) fn ordered<C>(
    name: &str,
    request_id: &str,
    command: Result<C, Rejection>,
) -> Result<Box<C>, Rejection> {
    if !request_id.is_empty() {
        let message = messages::order_has_request_id();
        return Err(Rejection::new(Reason::Malformed, format!("{name}.request_id"), message));
    }
    command.map(Box::new).map_err(|refused| inside(name, refused))
}
