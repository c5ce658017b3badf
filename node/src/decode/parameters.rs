//! Decodes parameter changes.

use prost::Message as _;
use registry_ledger::{Command, ParameterName, Reason, Rejection, Scope, Setting};
use registry_proto::registry::ParameterChange;

use super::{fields, messages};

const VALUE_BYTES: usize = 1_000;

pub(crate) fn parameter_change(message: &ParameterChange) -> Result<Command, Rejection> {
    let name = match (named(message.name), message.name) {
        (Some(name), _) => name,
        (None, 0) => return fields::missing("name"),
        (None, other) => return fields::unknown_value("name", other),
    };
    let scope = match (message.instrument.as_str(), message.year) {
        ("", 0) => Scope::All,
        ("", year) => Scope::Year(fields::year(year, "year")?),
        (code, 0) => Scope::Instrument(fields::instrument(code, "instrument")?),
        _ => {
            let message = messages::instrument_and_year();
            return Err(Rejection::new(Reason::Malformed, "year", message));
        }
    };
    let setting =
        Setting::parse(name, scope, &fields::text(&message.value, "value", VALUE_BYTES)?)?;
    let valid_from = match message.valid_from_date.as_str() {
        "" => None,
        date => Some(fields::date(date, "valid_from_date")?),
    };
    let document = fields::line(&message.document, "document")?;
    Ok(Command::SetParameter { setting, valid_from, document })
}

/// Re-encodes a parameter change with its value in the form that the ledger stores.
pub(super) fn canonical(encoded: &[u8]) -> Option<Vec<u8>> {
    let change = ParameterChange::decode(encoded).ok()?;
    let value = named(change.name)?.value_of(&change.value)?.to_string();
    Some(ParameterChange { value, ..change }.encode_to_vec())
}

/// Looks up a parameter by its proto enum value, which equals the ledger's discriminant.
fn named(number: i32) -> Option<ParameterName> {
    ParameterName::ALL.iter().copied().find(|name| *name as i32 == number)
}
