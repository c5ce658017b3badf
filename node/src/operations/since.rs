//! Since which version of the rules a command, and a field of one, may be in the log.
//!
//! A program reads a command that it does not know as an empty one, and passes over a
//! field that it does not know: it would decide otherwise than the others. So a leader
//! lets neither into the log until a version of the rules is in force that every member
//! must know, and a node stops at what it does not know itself.
//!
//! That holds for the leader's own commands too, and for those that are to wait for a checker.

use std::collections::HashMap;
use std::sync::LazyLock;

use prost::Message as _;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use registry_ledger::{ACCOUNTS_LIVE, FIRST_RULES, PROOFS};
use registry_proto::storage::LogCommand;

use super::rows::Operation;
use super::table::{CONTROLLED, OPERATIONS, tag};

/// Fields of a message, or values of an enum, that came after the first release.
struct Later {
    /// With its package, e.g. `registry.v1.DepositRequest`.
    of: &'static str,
    /// Numbers of the fields or values.
    numbers: &'static [u32],
    /// The version of the rules that brings them.
    since: u32,
}

/// Fields and values that came later; commands have it in the table of operations. What is
/// not here the first release knew, or a test fails that says what to add.
const LATER: &[Later] = &[
    // Programs that do not know it pass over it, and it counts from version 5 on only.
    Later { of: "storage.v1.LogBatch", numbers: &[4], since: FIRST_RULES },
    // The node that takes the answer compares it, and leaves it out of the log.
    Later { of: "registry.v1.AnswerInstructionRequest", numbers: &[5], since: 9 },
    // The bank's reference of a payment.
    Later { of: "registry.v1.DepositRequest", numbers: &[5], since: 5 },
    Later { of: "registry.v1.DepositToSuspenseRequest", numbers: &[5], since: 5 },
    Later { of: "registry.v1.AllocateSuspenseRequest", numbers: &[6], since: 5 },
    Later { of: "registry.v1.ReturnSuspenseRequest", numbers: &[5], since: 5 },
    Later { of: "registry.v1.FundReserveRequest", numbers: &[5], since: 5 },
    Later { of: "registry.v1.AccountKind", numbers: &[4], since: 8 },
    Later { of: "registry.v1.NonTradeTransfer", numbers: &[8, 9], since: 8 },
    Later { of: "registry.v1.ParameterName", numbers: &[15, 16], since: 8 },
    Later { of: "registry.v1.TradeKind", numbers: &[3], since: 9 },
    Later { of: "registry.v1.ApplySurrenderRequest", numbers: &[6], since: 9 },
    Later { of: "registry.v1.FirmOrder", numbers: &[12], since: 9 },
    Later {
        of: "registry.v1.ParameterName",
        numbers: &[17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34],
        since: 9,
    },
    Later { of: COMMAND, numbers: &[2], since: 11 },
    Later { of: "registry.v1.ParameterName", numbers: &[35, 36, 37, 38, 39, 40], since: 12 },
    Later { of: "registry.v1.ProposePledgeRequest", numbers: &[9], since: 12 },
    Later { of: "registry.v1.FreezeOrder", numbers: &[4, 5], since: 13 },
    Later { of: "registry.v1.FreezeTarget", numbers: &[4], since: 13 },
    Later { of: "registry.v1.OfficerOrder", numbers: &[12], since: 13 },
    Later { of: "registry.v1.SecurityTaking", numbers: &[4], since: 13 },
];

/// Commands say it in their own table.
fn operations_of(message: &str) -> &'static [Operation] {
    match message {
        COMMAND => OPERATIONS,
        CONTENT => CONTROLLED,
        _ => &[],
    }
}

/// Bytes that are a message themselves: the field that has them, and which.
const INSIDE_BYTES: &[(&str, u32, &str)] = &[
    ("registry.v1.ProposeRequest", 2, CONTENT),
    ("storage.v1.Approve", 2, CONTENT),
    (SUBMIT_TRADES, 2, "registry.v1.TradeChunk"),
];
/// Its chunk is kept byte for byte, and what nobody knows in there was always passed over.
const SUBMIT_TRADES: &str = "registry.v1.SubmitTradesRequest";

const BATCH: &str = "storage.v1.LogBatch";
const COMMAND: &str = "storage.v1.LogCommand";
const CONTENT: &str = "registry.v1.ControlledCommand";

/// A command, a field or a value that may not be there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unready {
    /// A later version of the rules brings it.
    Later {
        name: String,
        /// That version.
        since: u32,
    },
    /// This program does not know it.
    Unknown {
        number: u32,
        /// The message or enum that it is of, with its package.
        of: String,
    },
}

/// Refuses a command with anything that a later version of the rules brings
/// than the one in force.
pub(crate) fn check_in_force(command: &LogCommand, in_force: u32) -> Result<(), Unready> {
    // Earlier rules know a firm by one name only.
    let firm = command.actor.strip_prefix("firm/");
    if in_force < ACCOUNTS_LIVE && firm.is_some_and(|name| name.contains('-')) {
        return Err(Unready::Later { name: command.actor.clone(), since: ACCOUNTS_LIVE });
    }
    if in_force < PROOFS && command.signature.is_some() {
        return Err(Unready::Later { name: "signature".to_owned(), since: PROOFS });
    }
    // Most commands have nothing in them that is new: those are not encoded for it.
    let newest = command.command.as_ref().map_or(0, |asked| SCHEMA.newest_in(tag(asked)));
    match newest <= in_force {
        true => Ok(()),
        false => SCHEMA.check(SCHEMA.command, &command.encode_to_vec(), Some(in_force)),
    }
}

/// Refuses an encoded `LogBatch` with anything that this program does not know.
pub(crate) fn check_known(batch: &[u8]) -> Result<(), Unready> {
    SCHEMA.check(SCHEMA.batch, batch, None)
}

static SCHEMA: LazyLock<Schema> = LazyLock::new(|| Schema::read(LATER));

/// Every message and enum that a log entry can have.
struct Schema {
    kinds: Vec<Kind>,
    /// Their places in the list.
    batch: usize,
    command: usize,
}

/// A message or an enum.
struct Kind {
    /// With its package.
    name: String,
    /// Its fields or values, each in the place of its number.
    members: Vec<Option<Member>>,
    is_enum: bool,
    /// The latest version of the rules that brings anything in it.
    newest: u32,
}

struct Member {
    name: String,
    since: u32,
    /// The message or enum that the field has.
    inside: Option<usize>,
    is_chunk: bool,
}

/// What the schema is made of: the protocol's own descriptions by name, and the table.
struct Descriptors<'a> {
    messages: HashMap<String, DescriptorProto>,
    enums: HashMap<String, EnumDescriptorProto>,
    later: &'a [Later],
}

impl<'a> Descriptors<'a> {
    fn read(later: &'a [Later]) -> Self {
        let mut all = Self { messages: HashMap::new(), enums: HashMap::new(), later };
        // They are part of this program: a test would see that they cannot be read.
        let files = FileDescriptorSet::decode(registry_proto::DESCRIPTORS).unwrap_or_default();
        for file in files.file {
            let package = file.package().to_owned();
            let named = |name: &str| format!("{package}.{name}");
            all.messages.extend(file.message_type.into_iter().map(|of| (named(of.name()), of)));
            all.enums.extend(file.enum_type.into_iter().map(|of| (named(of.name()), of)));
        }
        all
    }

    /// The version of the rules that brings a field or value.
    fn since(&self, of: &str, number: u32) -> u32 {
        let mut later = self.later.iter();
        if let Some(later) = later.find(|row| row.of == of && row.numbers.contains(&number)) {
            return later.since;
        }
        let operation = operations_of(of).iter().find(|operation| operation.tag == number);
        operation.map_or(FIRST_RULES, |operation| operation.since)
    }
}

impl Schema {
    fn read(later: &[Later]) -> Self {
        let (descriptors, mut places) = (Descriptors::read(later), HashMap::new());
        let mut schema = Self { kinds: Vec::new(), batch: 0, command: 0 };
        schema.batch = schema.place(BATCH, &descriptors, &mut places);
        schema.command = schema.place(COMMAND, &descriptors, &mut places);
        schema
    }

    /// The latest version of the rules that brings a command or anything in it.
    fn newest_in(&self, tag: u32) -> u32 {
        let member = self.kinds[self.command].members.get(tag as usize).and_then(Option::as_ref);
        member.map_or(u32::MAX, |member| {
            member.since.max(member.inside.map_or(FIRST_RULES, |inside| self.kinds[inside].newest))
        })
    }

    /// Where a message or enum stands; a new one is read with all that it has.
    fn place(
        &mut self,
        name: &str,
        descriptors: &Descriptors<'_>,
        places: &mut HashMap<String, usize>,
    ) -> usize {
        if let Some(place) = places.get(name) {
            return *place;
        }
        let place = self.kinds.len();
        places.insert(name.to_owned(), place);
        let is_enum = descriptors.enums.contains_key(name);
        // What has itself inside is always looked through.
        let (members, newest) = (Vec::new(), u32::MAX);
        self.kinds.push(Kind { name: name.to_owned(), members, is_enum, newest });
        let mut members = Vec::new();
        for value in descriptors.enums.get(name).into_iter().flat_map(|of| &of.value) {
            members.push((value.number(), value.name(), None));
        }
        for field in descriptors.messages.get(name).into_iter().flat_map(|of| &of.field) {
            let inside = inside(name, field);
            let inside = inside.map(|inside| self.place(&inside, descriptors, places));
            members.push((field.number(), field.name(), inside));
        }
        let mut newest = FIRST_RULES;
        for (number, named, inside) in members {
            let number = number.cast_unsigned();
            let since = descriptors.since(name, number);
            newest =
                inside.map_or(since, |inside| since.max(self.kinds[inside].newest)).max(newest);
            let is_chunk = name == SUBMIT_TRADES && inside.is_some();
            let member = Member { name: named.to_owned(), since, inside, is_chunk };
            let own = &mut self.kinds[place].members;
            let at = number as usize;
            own.resize_with(own.len().max(at + 1), || None);
            own[at] = Some(member);
        }
        self.kinds[place].newest = newest;
        place
    }

    /// Looks through a message: for what is not in force, or else for what is not known.
    /// What cannot be read at all is for its decoder to refuse.
    fn check(&self, place: usize, mut bytes: &[u8], in_force: Option<u32>) -> Result<(), Unready> {
        while let Ok((number, wire_type)) = decode_key(&mut bytes) {
            let inside = self.member(place, number, in_force)?.and_then(|member| {
                let inside = member.inside.map(|inside| (inside, &self.kinds[inside]))?;
                let is_wanted = match in_force {
                    Some(in_force) => inside.1.newest > in_force,
                    None => !member.is_chunk,
                };
                is_wanted.then_some(inside)
            });
            match (wire_type, inside) {
                (WireType::LengthDelimited, Some((inside, kind))) => {
                    let Some(mut content) = delimited(&mut bytes) else { return Ok(()) };
                    if !kind.is_enum {
                        self.check(inside, content, in_force)?;
                        continue;
                    }
                    while let Ok(value) = decode_varint(&mut content) {
                        self.member(inside, value as u32, in_force)?;
                    }
                }
                (WireType::Varint, Some((inside, kind))) if kind.is_enum => {
                    let Ok(value) = decode_varint(&mut bytes) else { return Ok(()) };
                    self.member(inside, value as u32, in_force)?;
                }
                _ => {
                    let context = DecodeContext::default();
                    if skip_field(wire_type, number, &mut bytes, context).is_err() {
                        return Ok(());
                    }
                }
            }
        }
        Ok(())
    }

    /// A field or value, unless it is not what is looked for.
    fn member(
        &self,
        place: usize,
        number: u32,
        in_force: Option<u32>,
    ) -> Result<Option<&Member>, Unready> {
        let kind = &self.kinds[place];
        let member = kind.members.get(number as usize).and_then(Option::as_ref);
        match (member, in_force) {
            (Some(Member { name, since, .. }), Some(in_force)) if *since > in_force => {
                Err(Unready::Later { name: name.clone(), since: *since })
            }
            (None, None) => Err(Unready::Unknown { number, of: kind.name.clone() }),
            (member, _) => Ok(member),
        }
    }
}

/// The message or enum that a field has.
fn inside(message: &str, field: &FieldDescriptorProto) -> Option<String> {
    let number = field.number().cast_unsigned();
    match field.r#type() {
        Type::Message | Type::Enum => Some(field.type_name().trim_start_matches('.').to_owned()),
        Type::Bytes => {
            let mut all = INSIDE_BYTES.iter();
            let found = all.find(|(of, at, _)| (*of, *at) == (message, number));
            found.map(|(_, _, inside)| (*inside).to_owned())
        }
        _ => None,
    }
}

/// The content of a field with a length.
fn delimited<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(decode_varint(bytes).ok()?).ok()?;
    let (content, rest) = bytes.split_at_checked(length)?;
    *bytes = rest;
    Some(content)
}

#[cfg(test)]
mod tests;
