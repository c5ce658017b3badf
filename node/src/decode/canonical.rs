//! Computes the canonical form of a request, so that a retry is recognised by its values and not by
//! their encoding or formatting.
//!
//! Each type of field has one rule, selected by the field's name in the protos, so the rules cover
//! every command. The hash of the canonical form is stored with the response. Every release must
//! therefore produce the same form for the same request. Once a field has been in a log, its rule
//! may change only with a new rules version.
//!
//! In the canonical form:
//!
//! - Fields are in field-number order, and fields with their default value are omitted.
//! - Amounts and prices have two decimals and no leading zeros.
//! - A duration that equals its documented default is omitted.
//! - Holidays are in ascending order, without duplicates.
//! - Bank references are normalised.
//! - Emission figures have no redundant zeros, and a figure of 0 is omitted.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use prost::Message as _;
use prost::encoding::{WireType, encode_key, encode_varint};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use registry_ledger::amount::{format_yuan, parse_yuan};
use registry_ledger::{BankReference, Figure};
use registry_proto::registry::TradeChunk;

use super::{fields, inclusive, parameters, repo, wire};

/// How the values of a request's field are compared, in order to recognise a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Compared {
    /// Compared unchanged.
    Plain,
    /// The field is compared as an amount, so 1000, 1000.0 and 01000.00 are equal.
    Yuan,
    /// The field is compared as an emission figure, so 12.5 and 012.50 are equal.
    Figure,
    /// The field is a bank's payment reference, which is normalised before it is compared.
    BankReference,
    /// The field is compared as a number. If the field is omitted, it counts as this default value.
    Default(i64),
    /// The field is compared as a set, so order and duplicates are ignored.
    Set,
    /// The field is a parameter change. The parameter's name determines how its value is parsed for
    /// the comparison.
    Parameter,
    /// The field is a nested message, which is compared field by field. The value is the message's
    /// index in `Messages::fields`.
    Message(usize),
}

/// The `bytes` fields that hold an encoded message, each with the type of that message.
const ENCODED: [(&str, &str); 2] = [
    ("registry.v1.ProposeRequest.content", "registry.v1.ControlledCommand"),
    ("registry.v1.SubmitTradesRequest.chunk", CHUNK),
];
/// Repeated fields that the ledger treats as sets.
const SETS: [&str; 1] = ["registry.v1.SetHolidaysRequest.dates"];
/// The fields that hold an emission figure.
const FIGURES: [&str; 6] = [
    "registry.v1.Activity.emissions",
    "registry.v1.Activity.output",
    "registry.v1.Activity.heat",
    "registry.v1.Activity.running_hours",
    "registry.v1.Installation.capacity",
    "registry.v1.Factor.value",
];
const CHUNK: &str = "registry.v1.TradeChunk";
/// The message that has one field for each command.
const COMMANDS: &str = "storage.v1.LogCommand";
/// Name of the field that holds the client's original request, in commands to which the node adds
/// data of its own.
const REQUEST_FIELD: &str = "request";

/// Returns the value that applies when the named field is omitted.
fn default_of(field: &str) -> Option<i64> {
    match field {
        "time_to_live_ms" => Some(fields::DEFAULT_TIME_TO_LIVE_MS),
        "topup_window_ms" => Some(registry_ledger::DEFAULT_TOPUP_WINDOW_MS),
        "valid_for_ms" => Some(inclusive::DEFAULT_VALID_FOR_MS),
        "grace_ms" => Some(repo::DEFAULT_GRACE_MS),
        _ => None,
    }
}

/// For every message in the protos, the rules by which its fields are compared to recognise a
/// retry.
struct Messages {
    /// For each message, how each of its fields is compared, indexed by field number.
    fields: Vec<Vec<Compared>>,
    /// For each command, the index in `fields` of the request message that a client sends. The list
    /// is indexed by the command's field number.
    commands: Vec<Option<usize>>,
    chunk: usize,
}

static MESSAGES: LazyLock<Messages> = LazyLock::new(|| {
    // Decoding cannot fail: the descriptors come from the same build, and a test decodes them.
    let protos = FileDescriptorSet::decode(registry_proto::SCHEMA).unwrap_or_default();
    Messages::of(&protos)
});

impl Messages {
    fn of(protos: &FileDescriptorSet) -> Self {
        let messages: Vec<(String, &DescriptorProto)> = protos
            .file
            .iter()
            .flat_map(|file| {
                let name = move |message: &str| format!("{}.{message}", file.package());
                file.message_type.iter().map(move |message| (name(message.name()), message))
            })
            .collect();
        let place = |name: &str| messages.iter().position(|(known, _)| known == name);
        let fields = messages.iter().map(|(name, message)| {
            by_number(&message.field, Compared::Plain, |field| compared(name, field, &place))
        });
        let asked = |field: &FieldDescriptorProto| {
            let (_, message) = messages.get(place(type_name(field))?)?;
            let own = message.field.iter().find(|inside| inside.name() == REQUEST_FIELD);
            place(type_name(own.unwrap_or(field)))
        };
        let commands = place(COMMANDS).and_then(|commands| messages.get(commands));
        Self {
            fields: fields.collect(),
            commands: commands
                .map_or_else(Vec::new, |(_, commands)| by_number(&commands.field, None, asked)),
            chunk: place(CHUNK).unwrap_or_default(),
        }
    }

    /// Returns the canonical form of a message, or `None` if `bytes` is already canonical. The
    /// input must have its fields in field-number order and omit defaults.
    fn canonical(&self, message: usize, bytes: &[u8]) -> Option<Vec<u8>> {
        let fields = self.fields.get(message).map_or(&[][..], Vec::as_slice);
        let mut written: Option<Vec<u8>> = None;
        let mut rest = bytes;
        while !rest.is_empty() {
            let before = rest;
            let (number, wire_type) = wire::next_key(&mut rest).ok()??;
            let compared = usize::try_from(number).ok().and_then(|number| fields.get(number));
            let replaced = match *compared.unwrap_or(&Compared::Plain) {
                Compared::Plain => {
                    wire::skip(wire_type, number, &mut rest).ok()?;
                    None
                }
                Compared::Default(default) => {
                    let given = wire::number(wire_type, &mut rest).ok()?.cast_signed();
                    (given == default).then(Vec::new)
                }
                Compared::Yuan => {
                    let text = wire::text(wire_type, &mut rest).ok()?;
                    yuan(text).map(|text| delimited(number, text.as_bytes()))
                }
                Compared::Figure => {
                    let figure = Figure::parse(wire::text(wire_type, &mut rest).ok()?, "").ok();
                    figure.map(|it| {
                        if it == Figure::ZERO {
                            Vec::new()
                        } else {
                            delimited(number, it.to_string().as_bytes())
                        }
                    })
                }
                Compared::BankReference => {
                    let text = wire::text(wire_type, &mut rest).ok()?;
                    let reference = BankReference::parse(text).ok();
                    reference.map(|reference| delimited(number, reference.as_str().as_bytes()))
                }
                Compared::Message(inner) => {
                    let inside = wire::delimited(wire_type, &mut rest).ok()?;
                    self.canonical(inner, inside).map(|inside| delimited(number, &inside))
                }
                Compared::Parameter => {
                    let inside = wire::delimited(wire_type, &mut rest).ok()?;
                    parameters::canonical(inside).map(|inside| delimited(number, &inside))
                }
                Compared::Set => {
                    let mut items = BTreeSet::from([wire::delimited(wire_type, &mut rest).ok()?]);
                    let mut following = rest;
                    while let Ok(Some((next, wire_type))) = wire::next_key(&mut following)
                        && next == number
                    {
                        items.insert(wire::delimited(wire_type, &mut following).ok()?);
                        rest = following;
                    }
                    Some(items.into_iter().flat_map(|item| delimited(number, item)).collect())
                }
            };
            let as_it_was = &before[..before.len() - rest.len()];
            match (replaced, &mut written) {
                (None, None) => {}
                (None, Some(written)) => written.extend_from_slice(as_it_was),
                (Some(field), None) if field == as_it_was => {}
                (Some(field), written) => {
                    let so_far = || bytes[..bytes.len() - before.len()].to_vec();
                    written.get_or_insert_with(so_far).extend(field);
                }
            }
        }
        written
    }
}

/// Builds a table with one value per field, indexed by field number. Unused numbers get the value
/// `none`.
fn by_number<T: Clone>(
    fields: &[FieldDescriptorProto],
    none: T,
    value: impl Fn(&FieldDescriptorProto) -> T,
) -> Vec<T> {
    let number = |field: &FieldDescriptorProto| usize::try_from(field.number()).unwrap_or_default();
    let mut values = vec![none; fields.iter().map(number).max().unwrap_or_default() + 1];
    for field in fields {
        values[number(field)] = value(field);
    }
    values
}

fn type_name(field: &FieldDescriptorProto) -> &str {
    field.type_name().trim_start_matches('.')
}

fn compared(
    message: &str,
    field: &FieldDescriptorProto,
    place: &impl Fn(&str) -> Option<usize>,
) -> Compared {
    let name = format!("{message}.{}", field.name());
    let encoded = ENCODED.iter().find(|(holder, _)| *holder == name);
    let inside = encoded.map_or_else(|| type_name(field), |(_, inside)| inside);
    if inside == "registry.v1.ParameterChange" {
        return Compared::Parameter;
    }
    if let Some(inside) = place(inside) {
        return Compared::Message(inside);
    }
    match field.r#type() {
        _ if SETS.contains(&name.as_str()) => Compared::Set,
        _ if FIGURES.contains(&name.as_str()) => Compared::Figure,
        Type::String if field.name().ends_with("_yuan") => Compared::Yuan,
        Type::String if field.name() == "bank_reference" => Compared::BankReference,
        _ => default_of(field.name()).map_or(Compared::Plain, Compared::Default),
    }
}

/// Returns the canonical form of a command's message, or `None` if it is already canonical.
///
/// `tag` is the command's number in the log. `message` must have been encoded by this binary.
pub(crate) fn command(tag: u32, message: &[u8]) -> Option<Vec<u8>> {
    let place = usize::try_from(tag).ok()?;
    MESSAGES.canonical((*MESSAGES.commands.get(place)?)?, message)
}

/// Returns the canonical form of a `TradeChunk` in any valid encoding.
pub(crate) fn chunk(bytes: &[u8]) -> Option<Vec<u8>> {
    let in_order = TradeChunk::decode(bytes).ok()?.encode_to_vec();
    let canonical = MESSAGES.canonical(MESSAGES.chunk, &in_order);
    Some(canonical.unwrap_or(in_order))
}

/// Returns whether an amount or price has exactly two decimals and no redundant leading zero.
#[inline]
pub(crate) fn is_canonical_yuan(text: &str) -> bool {
    let [whole @ .., b'.', tens, ones] = text.as_bytes() else { return false };
    let short = match whole {
        [] => false,
        [_] => true,
        [first, ..] => *first != b'0',
    };
    short && whole.iter().chain([tens, ones]).all(u8::is_ascii_digit)
}

/// Returns the canonical form of an amount, or `None` if it is invalid or already canonical.
fn yuan(text: &str) -> Option<String> {
    if is_canonical_yuan(text) {
        return None;
    }
    parse_yuan(text, "").ok().map(format_yuan)
}

fn delimited(number: u32, content: &[u8]) -> Vec<u8> {
    let mut field = Vec::with_capacity(content.len() + 8);
    encode_key(number, WireType::LengthDelimited, &mut field);
    encode_varint(content.len() as u64, &mut field);
    field.extend_from_slice(content);
    field
}

#[cfg(test)]
#[path = "canonical_tests.rs"]
mod tests;
