//! Builds the descriptor of a `registry.v1` message when a command first displays that message.
//!
//! Building the descriptors of all messages takes longer than the rest of a typical command. Each
//! message therefore gets its own pool, with only the types that its fields can reach.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{LazyLock, Mutex, PoisonError};

use prost::bytes::Bytes;
use prost::{Message, Name};
use prost_reflect::prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorProto};
use prost_reflect::{DescriptorPool, MessageDescriptor};

const PACKAGE: &str = "registry.v1";

/// A `FileDescriptorSet` whose definitions stay encoded.
#[derive(Message)]
struct EncodedFiles {
    #[prost(message, repeated, tag = "1")]
    file: Vec<EncodedFile>,
}

/// The fields of a `FileDescriptorProto` that define types.
#[derive(Message)]
struct EncodedFile {
    #[prost(string, tag = "2")]
    package: String,
    #[prost(bytes = "bytes", repeated, tag = "4")]
    message_type: Vec<Bytes>,
    #[prost(bytes = "bytes", repeated, tag = "5")]
    enum_type: Vec<Bytes>,
}

/// The field that a `DescriptorProto` and an `EnumDescriptorProto` have in common.
#[derive(Message)]
struct TypeName {
    #[prost(string, tag = "1")]
    name: String,
}

/// The encoded definitions of the package's top-level types, by name.
#[derive(Default)]
struct Definitions {
    messages: BTreeMap<String, Bytes>,
    enums: BTreeMap<String, Bytes>,
}

impl Definitions {
    fn read() -> Option<Self> {
        let files = EncodedFiles::decode(Bytes::from_static(registry_proto::SCHEMA)).ok()?;
        let named = |encoded: Bytes| Some((TypeName::decode(&*encoded).ok()?.name, encoded));
        let mut definitions = Self::default();
        for file in files.file.into_iter().filter(|file| file.package == PACKAGE) {
            definitions.messages.extend(file.message_type.into_iter().filter_map(named));
            definitions.enums.extend(file.enum_type.into_iter().filter_map(named));
        }
        Some(definitions)
    }

    /// Builds a message's descriptor from one file, which defines every type that the message uses.
    fn describe(&self, full_name: &str) -> Option<MessageDescriptor> {
        let mut file = FileDescriptorProto {
            name: Some(format!("{full_name}.proto")),
            package: Some(PACKAGE.to_owned()),
            syntax: Some("proto3".to_owned()),
            ..Default::default()
        };
        let mut added = BTreeSet::new();
        let mut needed = vec![top_level_name(full_name)?.to_owned()];
        while let Some(name) = needed.pop() {
            if !added.insert(name.clone()) {
                continue;
            }
            if let Some(encoded) = self.enums.get(&name) {
                file.enum_type.push(EnumDescriptorProto::decode(&**encoded).ok()?);
            } else {
                let message = DescriptorProto::decode(&**self.messages.get(&name)?).ok()?;
                add_field_types(&message, &mut needed);
                file.message_type.push(message);
            }
        }
        let mut pool = DescriptorPool::new();
        pool.add_file_descriptor_proto(file).ok()?;
        pool.get_message_by_name(full_name)
    }
}

/// Returns the top-level type that defines a type, such as `Event` for `.registry.v1.Event.Kind`.
fn top_level_name(full_name: &str) -> Option<&str> {
    full_name.trim_start_matches('.').strip_prefix(PACKAGE)?.split('.').nth(1)
}

fn add_field_types(message: &DescriptorProto, names: &mut Vec<String>) {
    let types = message.field.iter().filter_map(|field| top_level_name(field.type_name()));
    names.extend(types.map(str::to_owned));
    message.nested_type.iter().for_each(|nested| add_field_types(nested, names));
}

/// Returns the descriptor of `M`, or `None` if `M` is not a message of `registry.v1`.
pub(super) fn descriptor<M: Name>() -> Option<MessageDescriptor> {
    cached_descriptor(M::full_name())
}

fn cached_descriptor(full_name: String) -> Option<MessageDescriptor> {
    static DEFINITIONS: LazyLock<Option<Definitions>> = LazyLock::new(Definitions::read);
    static BUILT: Mutex<BTreeMap<String, Option<MessageDescriptor>>> = Mutex::new(BTreeMap::new());
    let mut built = BUILT.lock().unwrap_or_else(PoisonError::into_inner);
    built.entry(full_name).or_insert_with_key(|name| DEFINITIONS.as_ref()?.describe(name)).clone()
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{Event, Stamp};

    use super::*;

    #[test]
    fn every_message_has_the_same_descriptor_as_in_the_whole_schema() {
        let whole = DescriptorPool::decode(registry_proto::SCHEMA).expect("the schema is valid");
        let ours = whole.all_messages().filter(|message| message.package_name() == PACKAGE);
        let ours: Vec<MessageDescriptor> = ours.collect();
        assert!(ours.iter().any(|message| message.full_name() == Event::full_name()));
        for expected in ours {
            let name = expected.full_name();
            let found = cached_descriptor(name.to_owned()).expect(name);
            assert_eq!(found.descriptor_proto(), expected.descriptor_proto(), "{name}");
        }
    }

    #[test]
    fn a_pool_has_only_the_types_that_its_message_uses() {
        let stamp = descriptor::<Stamp>().expect("a descriptor");
        let messages = stamp.parent_pool().all_messages();
        let names: Vec<String> = messages.map(|message| message.name().to_owned()).collect();
        assert_eq!(names, ["Stamp"]);
    }
}
