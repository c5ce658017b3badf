//! Estimates the memory that a request will take once it is decoded, without decoding it.
//!
//! An empty element of a list takes two bytes on the wire, but a whole struct in memory. A request
//! of 1 MB can therefore grow to more than 100 MB. Other fields take about as much memory as their
//! bytes, so only the elements of lists are counted. The sizes come from the protos' descriptors,
//! so a new call or field needs no declaration.

use std::collections::HashMap;
use std::sync::LazyLock;

use prost::Message as _;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorSet};

/// The decoder refuses messages that are nested more deeply.
const MAX_DEPTH: usize = 100;
/// The size of a number, a pointer, or the tag of a `oneof`.
const WORD_BYTES: usize = 8;
/// The size of a `Bytes`, which is more than that of a `String` or a `Vec`.
const HANDLE_BYTES: usize = 32;
/// The field that holds an encoded command, which the node decodes too, and that command's type.
const PROPOSED: (&str, &str, &str) =
    (".registry.v1.ProposeRequest", "content", ".registry.v1.ControlledCommand");

/// The fields of one type of message that contain lists, by number.
#[derive(Default)]
pub(super) struct Shape(HashMap<u32, Field>);

struct Field {
    /// The size of one element, or 0 if the field is not a list.
    element_bytes: usize,
    is_number: bool,
    /// The full name of the field's type of message.
    message: Option<String>,
}

struct Shapes {
    of_messages: HashMap<String, Shape>,
    /// The type of each method's request, by the method's name in the access table.
    requests: HashMap<String, String>,
}

static SHAPES: LazyLock<Shapes> = LazyLock::new(|| {
    // The descriptors are compiled into this binary. A test would fail if they did not decode.
    let files = FileDescriptorSet::decode(registry_proto::DESCRIPTORS).unwrap_or_default().file;
    let (mut messages, mut requests) = (Messages::default(), HashMap::new());
    for file in &files {
        messages.add(&format!(".{}", file.package()), &file.message_type);
        for service in &file.service {
            for method in &service.method {
                let rpc = format!("{}.{}/{}", file.package(), service.name(), method.name());
                requests.insert(rpc, method.input_type().to_owned());
            }
        }
    }
    let of_messages = messages.0.keys().map(|name| (name.clone(), messages.shape(name))).collect();
    Shapes { of_messages, requests }
});

impl Shape {
    /// Returns the shape of a method's request, or `None` if that request has no list.
    pub(super) fn of_request(rpc: &str) -> Option<&'static Self> {
        SHAPES.of_messages.get(SHAPES.requests.get(rpc)?).filter(|shape| !shape.0.is_empty())
    }

    /// Returns an upper bound for the bytes that the elements of a message's lists will take.
    pub(super) fn list_bytes(&self, message: &[u8]) -> usize {
        self.sum(message, 0)
    }

    /// Stops at malformed bytes, as the decoder will.
    fn sum(&self, mut bytes: &[u8], depth: usize) -> usize {
        let mut total = 0;
        while let Ok((number, wire_type)) = decode_key(&mut bytes) {
            let start = bytes;
            if skip_field(wire_type, number, &mut bytes, DecodeContext::default()).is_err() {
                break;
            }
            let Some(field) = self.0.get(&number) else { continue };
            let mut value = &start[..start.len() - bytes.len()];
            if wire_type != WireType::LengthDelimited || decode_varint(&mut value).is_err() {
                total += field.element_bytes;
                continue;
            }
            // A packed list has at most one number in each byte.
            total += field.element_bytes * if field.is_number { value.len() } else { 1 };
            let inner = field.message.as_ref().filter(|_| depth < MAX_DEPTH);
            let inner = inner.and_then(|name| SHAPES.of_messages.get(name));
            total += inner.map_or(0, |shape| shape.sum(value, depth + 1));
        }
        total
    }
}

/// The descriptor of each type of message, by full name.
#[derive(Default)]
struct Messages<'a>(HashMap<String, &'a DescriptorProto>);

impl<'a> Messages<'a> {
    fn add(&mut self, scope: &str, messages: &'a [DescriptorProto]) {
        for message in messages {
            let name = format!("{scope}.{}", message.name());
            self.add(&name, &message.nested_type);
            self.0.insert(name, message);
        }
    }

    fn fields(&self, name: &str) -> &'a [FieldDescriptorProto] {
        self.0.get(name).map_or(&[], |message| &message.field)
    }

    fn shape(&self, name: &'a str) -> Shape {
        let mut shape = Shape::default();
        for field in self.fields(name) {
            let message = message_in(name, field).filter(|it| self.has_list(it, &mut Vec::new()));
            let is_list = field.label() == Label::Repeated;
            if is_list || message.is_some() {
                let element_bytes =
                    if is_list { self.value_bytes(field, &mut Vec::new()) } else { 0 };
                let is_number =
                    !matches!(field.r#type(), Type::Message | Type::String | Type::Bytes);
                let message = message.map(str::to_owned);
                shape.0.insert(
                    field.number().cast_unsigned(),
                    Field { element_bytes, is_number, message },
                );
            }
        }
        shape
    }

    fn has_list(&self, name: &'a str, seen: &mut Vec<&'a str>) -> bool {
        if seen.contains(&name) {
            return false;
        }
        seen.push(name);
        self.fields(name).iter().any(|field| {
            field.label() == Label::Repeated
                || message_in(name, field).is_some_and(|inner| self.has_list(inner, seen))
        })
    }

    /// Returns an upper bound for the size of one value of a field. `outer` has the types that
    /// contain the field. A type that contains itself does so through a pointer.
    fn value_bytes(&self, field: &'a FieldDescriptorProto, outer: &mut Vec<&'a str>) -> usize {
        match field.r#type() {
            Type::String | Type::Bytes => HANDLE_BYTES,
            Type::Message if !outer.contains(&field.type_name()) => {
                outer.push(field.type_name());
                let bytes = self.struct_bytes(field.type_name(), outer);
                outer.pop();
                bytes
            }
            _ => WORD_BYTES,
        }
    }

    fn struct_bytes(&self, name: &str, outer: &mut Vec<&'a str>) -> usize {
        let (mut plain, mut oneofs) = (0, HashMap::new());
        for field in self.fields(name) {
            let bytes = match (field.label(), field.r#type()) {
                (Label::Repeated, _) => HANDLE_BYTES,
                (_, Type::Message) => WORD_BYTES + self.value_bytes(field, outer),
                _ => self.value_bytes(field, outer),
            };
            match field.oneof_index.map(|index| oneofs.entry(index).or_insert(0)) {
                Some(largest) => *largest = (WORD_BYTES + bytes).max(*largest),
                None => plain += bytes,
            }
        }
        plain + oneofs.values().sum::<usize>()
    }
}

/// Returns the type of the message in a field of the message `of`.
fn message_in<'a>(of: &str, field: &'a FieldDescriptorProto) -> Option<&'a str> {
    match field.r#type() {
        Type::Message => Some(field.type_name()),
        _ => ((of, field.name()) == (PROPOSED.0, PROPOSED.1)).then_some(PROPOSED.2),
    }
}

#[cfg(test)]
mod tests {
    use prost::encoding::{encode_key, encode_varint};
    use registry_proto::registry::{PreviewDeclarationsRequest, TradeChunk};

    use super::*;

    const ELEMENTS: usize = 1_000;

    fn field(number: i32, value: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode_key(number.cast_unsigned(), WireType::LengthDelimited, &mut bytes);
        encode_varint(value.len() as u64, &mut bytes);
        [&bytes, value].concat()
    }

    /// Returns one message for each list that a type contains at any depth, with that list filled.
    fn with_each_list(messages: &Messages<'_>, name: &str, depth: usize) -> Vec<(String, Vec<u8>)> {
        let mut found = Vec::new();
        for of in messages.fields(name) {
            if of.label() == Label::Repeated {
                let is_number = !matches!(of.r#type(), Type::Message | Type::String | Type::Bytes);
                let element = field(of.number(), if is_number { &[1] } else { &[] });
                found.push((of.name().to_owned(), element.repeat(ELEMENTS)));
            }
            if let Some(inner) = message_in(name, of).filter(|_| depth < 8) {
                let lists = with_each_list(messages, inner, depth + 1).into_iter();
                found.extend(
                    lists.map(|(path, it)| {
                        (format!("{}.{path}", of.name()), field(of.number(), &it))
                    }),
                );
            }
        }
        found
    }

    #[test]
    fn every_list_in_every_request_is_counted() {
        let files = FileDescriptorSet::decode(registry_proto::DESCRIPTORS).expect("valid").file;
        let (mut messages, mut lists) = (Messages::default(), 0);
        files.iter().for_each(|it| messages.add(&format!(".{}", it.package()), &it.message_type));
        for (rpc, request) in &SHAPES.requests {
            for (path, bytes) in with_each_list(&messages, request, 0) {
                let counted = Shape::of_request(rpc).map_or(0, |shape| shape.list_bytes(&bytes));
                assert!(counted >= ELEMENTS * WORD_BYTES, "{rpc} {path}: {counted}");
                lists += 1;
            }
        }
        assert!(lists > 20, "only {lists} lists were found");
    }

    #[test]
    fn the_estimate_is_at_most_twice_the_size_of_the_decoded_lists() {
        let bytes = field(3, &[]).repeat(ELEMENTS);
        let months = PreviewDeclarationsRequest::decode(&*bytes).expect("valid").months;
        let trades = TradeChunk::decode(&*bytes).expect("valid").trades;
        let sizes = [
            ("PreviewDeclarationsRequest", size_of_val(&*months)),
            ("TradeChunk", size_of_val(&*trades)),
        ];
        for (name, size) in sizes {
            let counted = SHAPES.of_messages[&format!(".registry.v1.{name}")].list_bytes(&bytes);
            assert!((size..=2 * size).contains(&counted), "{name}: {counted} for {size}");
        }
    }
}
