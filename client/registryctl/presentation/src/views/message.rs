//! Converts message fields to JSON values using the proto descriptors, so that a field looks the
//! same in every message and command.

use prost::bytes::Buf as _;
use prost::encoding::{DecodeContext, decode_key, skip_field};
use prost::{Message, Name};
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, ReflectMessage as _, Value as Field};
use registry_client::hex;
use serde_json::{Map, Value};

use super::descriptors::descriptor;
use crate::language::{self, Language};
use crate::output::Record;

/// The message types whose fields are flattened into the enclosing message.
const FLATTENED_TYPES: [&str; 9] = [
    "PledgeParties",
    "RepoTerms",
    "DailyLimits",
    "AuctionNotice",
    "OffsetItem",
    "CarryOverLimit",
    "CarryOverFigures",
    "EarlierTotals",
    "EncumbranceReport",
];
/// The key suffixes of quantities that may be too large for the integers of JSON parsers. Such
/// values are output as strings.
const LARGE: [&str; 2] = ["_tco2e", "_grams"];

/// Returns the named fields of a message, in this order. If the message is absent or hidden from
/// the caller, tables show blanks and JSON has null instead of zero.
pub fn columns(message: &impl Name, columns: &[&'static str]) -> Record {
    let is_absent = is_absent(message);
    let Some(message) = described(message) else { return Record::default() };
    let column = |record: Record, name: &&'static str| {
        let field = message.descriptor().get_field_by_name(name);
        let value =
            field.as_ref().map_or(Value::Null, |field| shown(&message, field, Language::En));
        let word = field.as_ref().and_then(|field| translated_enum_value(&message, field));
        match (is_absent, word) {
            (true, _) if value == 0 || value == "0" => record.with(*name, Value::Null),
            (true, _) => record.with_nothing(*name, value),
            (false, Some(word)) => record.with_words(*name, value, word.to_owned()),
            (false, None) => record.with(*name, value),
        }
    };
    columns.iter().fold(Record::default(), column)
}

/// Returns whether a message is empty, which means that the node did not send it. A message that
/// the node does send always has an id or a name.
pub fn is_absent(message: &impl Message) -> bool {
    message.encoded_len() == 0
}

/// Returns the name of the variant that is set in a `oneof`, and all fields of that variant's
/// message.
pub fn alternative(message: &impl Name, one_of: &str) -> Option<(String, Vec<(String, Value)>)> {
    alternative_in(message, one_of, Language::En)
}

/// Returns the fields of the variant that is set in a `oneof`, with enum values in the user's
/// language.
pub fn translated_alternative(message: &impl Name, one_of: &str) -> Map<String, Value> {
    let (_, fields) = alternative_in(message, one_of, language::chosen()).unwrap_or_default();
    Map::from_iter(fields)
}

/// Returns the fields of the variant that is set in a `oneof`, except its request id. Tables show
/// enum values in the user's language.
pub fn alternative_record(message: &impl Name, one_of: &str) -> Record {
    let (_, fields) = alternative(message, one_of).unwrap_or_default();
    let translated = translated_alternative(message, one_of);
    let fields = fields.into_iter().filter(|(key, _)| key != "request_id");
    fields.fold(Record::default(), |record, (key, value)| {
        match translated.get(&key).filter(|words| **words != value) {
            Some(Value::String(word)) => record.with_words(key, value, word.clone()),
            Some(Value::Array(words)) if words.iter().all(Value::is_string) => {
                let words: Vec<&str> = words.iter().filter_map(Value::as_str).collect();
                record.with_words(key, value, words.join(" "))
            }
            _ => record.with(key, value),
        }
    })
}

fn alternative_in(
    message: &impl Name,
    one_of: &str,
    language: Language,
) -> Option<(String, Vec<(String, Value)>)> {
    let message = described(message)?;
    let one_of = message.descriptor().oneofs().find(|found| found.name() == one_of)?;
    let field = one_of.fields().find(|field| message.has_field(field))?;
    let value = message.get_field(&field);
    Some((
        field.name().to_owned(),
        value.as_message().map(|of| fields(of, language)).unwrap_or_default(),
    ))
}

/// Returns the name of the `oneof` variant that is set in an encoded message, without decoding the
/// variant's content. If the encoding has several variants, the last one counts.
pub fn alternative_named<M: Name>(mut encoded: &[u8]) -> Option<String> {
    let descriptor = descriptor::<M>()?;
    let mut last = None;
    while encoded.has_remaining() {
        let (number, wire_type) = decode_key(&mut encoded).ok()?;
        skip_field(wire_type, number, &mut encoded, DecodeContext::default()).ok()?;
        last = descriptor.get_field(number).or(last);
    }
    last.map(|field| field.name().to_owned())
}

fn described<M: Message + Name>(message: &M) -> Option<DynamicMessage> {
    DynamicMessage::decode(descriptor::<M>()?, &*message.encode_to_vec()).ok()
}

fn fields(message: &DynamicMessage, language: Language) -> Vec<(String, Value)> {
    let mut all = Vec::new();
    for field in message.descriptor().fields() {
        let value = message.get_field(&field);
        match (field.kind(), value.as_message()) {
            (Kind::Message(kind), Some(inside)) if FLATTENED_TYPES.contains(&kind.name()) => {
                if message.has_field(&field) || kind.name() == "RepoTerms" {
                    all.extend(fields(inside, language));
                } else if kind.name() == "DailyLimits" {
                    // If the account has no daily limits, output null. A zero would mean a limit of
                    // zero.
                    all.extend(kind.fields().map(|of| (of.name().to_owned(), Value::Null)));
                }
            }
            _ => all.push((field.name().to_owned(), shown(message, &field, language))),
        }
    }
    all
}

fn shown(message: &DynamicMessage, field: &FieldDescriptor, language: Language) -> Value {
    // Output null for a nested message that is absent, instead of a message whose fields are all
    // zero.
    match field.supports_presence() && !message.has_field(field) {
        true => Value::Null,
        false => value(field, &message.get_field(field), language),
    }
}

fn value(field: &FieldDescriptor, of: &Field, language: Language) -> Value {
    match of {
        Field::Bool(value) => (*value).into(),
        Field::I32(number) => (*number).into(),
        Field::U32(number) => (*number).into(),
        Field::U64(number) => (*number).into(),
        Field::I64(number) if LARGE.iter().any(|end| field.name().ends_with(end)) => {
            number.to_string().into()
        }
        Field::I64(number) => (*number).into(),
        Field::String(text) => text.as_str().into(),
        Field::Bytes(bytes) => hex(bytes).into(),
        Field::EnumNumber(number) => word(field, *number, language).into(),
        Field::Message(inside) => Map::from_iter(fields(inside, language)).into(),
        Field::List(items) => items.iter().map(|item| value(field, item, language)).collect(),
        Field::F32(_) | Field::F64(_) | Field::Map(_) => Value::Null,
    }
}

/// Returns the translated name of an enum field's value, if there is one.
fn translated_enum_value(
    message: &DynamicMessage,
    field: &FieldDescriptor,
) -> Option<&'static str> {
    let Kind::Enum(kind) = field.kind() else { return None };
    let value = kind.get_value(message.get_field(field).as_enum_number()?)?;
    language::chosen().field(value.name())
}

/// Returns an enum value's title in `language`. In English, that is its name without the enum's
/// prefix.
fn word(field: &FieldDescriptor, number: i32, language: Language) -> String {
    let Kind::Enum(kind) = field.kind() else { return String::new() };
    // An enum's default value is named `PREFIX_UNSPECIFIED`, which gives the prefix of all its
    // values. The default is also shown in place of a value that only a newer release knows.
    let none = kind.default_value().name().to_owned();
    let value = kind.get_value(number).unwrap_or_else(|| kind.default_value());
    let prefix = none.trim_end_matches("UNSPECIFIED");
    let word = value.name().strip_prefix(prefix).unwrap_or(value.name());
    language.field(value.name()).unwrap_or(word).to_owned()
}
