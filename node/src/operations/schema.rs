//! Finds the fields of a log entry that a node would not understand.
//!
//! Protocol Buffers skips an unknown field, so a node that does not know the field would reach a
//! different result from the other nodes. Two checks prevent that:
//!
//! - A node stops at a log entry that has a field which the node does not know.
//! - During a rolling upgrade, the leader refuses a command that has a field which the last release
//!   does not know. A new command, field or enum value therefore needs no declaration.
//!
//! A chunk of trades is not searched, because every release ignores unknown fields in it. The
//! ledger must not use a new field of a chunk before the field's rules are in force.

use std::collections::HashMap;
use std::sync::LazyLock;

use prost::Message as _;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost_types::field_descriptor_proto::Type;
use prost_types::{FieldDescriptorProto, FileDescriptorSet};
use registry_proto::storage::LogCommand;

/// The messages and enums in the last release's log, with the numbers of their fields and values.
const RELEASED: &str = include_str!("schema/released.txt");
const COMMAND: &str = "storage.v1.LogCommand";
/// The `bytes` fields that hold an encoded `ControlledCommand`, as (message, field number).
const CONTENTS: [(&str, i32); 2] = [("registry.v1.ProposeRequest", 2), ("storage.v1.Approve", 2)];

/// A field or an enum value that a node does not know.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct UnknownField {
    /// The full name of the message or enum.
    pub(crate) of: &'static str,
    pub(crate) number: u32,
    /// The field's name, or an empty string if this release does not know the field either.
    pub(crate) name: &'static str,
}

/// Checks that this release knows every field of an encoded `LogBatch`.
pub(crate) fn check_known(batch: &[u8]) -> Result<(), UnknownField> {
    check_message("storage.v1.LogBatch", batch, |_| true)
}

/// Checks that the last release knows every field of a command.
pub(crate) fn check_released(command: &LogCommand) -> Result<(), UnknownField> {
    check_message(COMMAND, &command.encode_to_vec(), |field| field.is_released)
}

/// A field of a message, or a value of an enum.
struct Field {
    name: String,
    is_released: bool,
    content: Content,
}

enum Content {
    Scalar,
    /// A message with this full name.
    Message(String),
    /// A value of the enum with this full name.
    Enum(String),
}

/// The fields of each message and the values of each enum, by full name and number.
static SCHEMA: LazyLock<HashMap<String, HashMap<u32, Field>>> = LazyLock::new(|| {
    let released: HashMap<_, _> = RELEASED.lines().filter_map(|it| it.split_once(": ")).collect();
    let field = |of: &str, number: i32, name: &str, content| {
        let mut numbers = released.get(of).unwrap_or(&"").split(' ');
        let is_released = numbers.any(|it| it.parse() == Ok(number));
        (number.cast_unsigned(), Field { name: name.to_owned(), is_released, content })
    };
    let mut schema = HashMap::new();
    // The descriptors are compiled into this binary. A test would fail if they did not decode.
    for file in FileDescriptorSet::decode(registry_proto::SCHEMA).unwrap_or_default().file {
        for message in &file.message_type {
            let of = format!("{}.{}", file.package(), message.name());
            let fields = message.field.iter();
            let fields = fields.map(|it| field(&of, it.number(), it.name(), content(&of, it)));
            schema.insert(of.clone(), fields.collect());
        }
        for enumeration in &file.enum_type {
            let of = format!("{}.{}", file.package(), enumeration.name());
            let values = enumeration.value.iter();
            let values = values.map(|it| field(&of, it.number(), it.name(), Content::Scalar));
            schema.insert(of.clone(), values.collect());
        }
    }
    schema
});

fn content(message: &str, field: &FieldDescriptorProto) -> Content {
    let name = field.type_name().trim_start_matches('.').to_owned();
    match field.r#type() {
        Type::Message => Content::Message(name),
        Type::Enum => Content::Enum(name),
        _ if CONTENTS.contains(&(message, field.number())) => {
            Content::Message("registry.v1.ControlledCommand".to_owned())
        }
        _ => Content::Scalar,
    }
}

/// Checks an encoded message of the type `of`. Malformed bytes pass, because the decoder rejects
/// them.
fn check_message(
    of: &'static str,
    mut bytes: &[u8],
    is_known: fn(&Field) -> bool,
) -> Result<(), UnknownField> {
    while let Ok((number, wire_type)) = decode_key(&mut bytes) {
        let field = known_field(of, number, is_known)?;
        let start = bytes;
        if skip_field(wire_type, number, &mut bytes, DecodeContext::default()).is_err() {
            break;
        }
        let mut value = &start[..start.len() - bytes.len()];
        if wire_type == WireType::LengthDelimited && decode_varint(&mut value).is_err() {
            break;
        }
        match &field.content {
            Content::Scalar => {}
            Content::Message(inner) => check_message(inner, value, is_known)?,
            Content::Enum(inner) => {
                while let Ok(number) = decode_varint(&mut value) {
                    known_field(inner, number as u32, is_known)?;
                }
            }
        }
    }
    Ok(())
}

fn known_field(
    of: &'static str,
    number: u32,
    is_known: fn(&Field) -> bool,
) -> Result<&'static Field, UnknownField> {
    match SCHEMA.get(of).and_then(|fields| fields.get(&number)) {
        Some(field) if is_known(field) => Ok(field),
        field => Err(UnknownField { of, number, name: field.map_or("", |it| &it.name) }),
    }
}

#[cfg(test)]
mod tests;
