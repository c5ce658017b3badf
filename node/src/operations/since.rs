//! Tracks the rules version from which each command and field may appear in the log.
//!
//! An older binary decodes an unknown command as an empty command and ignores unknown fields, so it
//! would reach a different result from the other nodes. The leader therefore accepts a new command
//! or field only when the rules version that introduced it is in force. Every member must support
//! that version. A node stops if it finds anything in the log that it does not know.
//!
//! The same applies to the leader's own commands and to the content of proposals.

use std::collections::HashMap;
use std::sync::LazyLock;

use prost::Message as _;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use registry_ledger::{ACCOUNT_LIFECYCLE, FIRST_RULES, NAMED_STAFF, PROOFS, is_staff_member};
use registry_proto::storage::LogCommand;

use super::rows::Operation;
use super::table::{CONTROLLED, OPERATIONS, tag};

/// Fields of a message, or values of an enum, that were added after the first release.
struct Later {
    /// The full name of the message or enum, such as `registry.v1.DepositRequest`.
    of: &'static str,
    /// The protobuf numbers of the added fields or enum values.
    numbers: &'static [u32],
    /// The rules version that introduced these fields or values.
    since: u32,
}

/// Fields and enum values added after the first release.
///
/// Commands declare their version in the table of operations instead. A test fails if a new field
/// or value is missing here, and prints the row to add.
const LATER: &[Later] = &[
    // The entry's random salt. Older binaries may safely ignore it, because it has no effect before
    // rules version 5.
    Later { of: "storage.v1.LogBatch", numbers: &[4], since: FIRST_RULES },
    // `issued_at_ms`. The node that receives the request checks this field and omits it from the
    // log.
    Later { of: "registry.v1.AnswerInstructionRequest", numbers: &[5], since: 9 },
    // The bank's payment reference.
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
    Later { of: "registry.v1.FirmOrder", numbers: &[13, 14, 15], since: 15 },
    // The bank's own date and account.
    Later { of: "registry.v1.DepositRequest", numbers: &[6], since: 16 },
    Later { of: "registry.v1.DepositToSuspenseRequest", numbers: &[6], since: 16 },
    Later { of: "registry.v1.FundReserveRequest", numbers: &[6], since: 16 },
    Later { of: "registry.v1.ConfirmWithdrawalRequest", numbers: &[4], since: 16 },
    Later { of: "registry.v1.ParameterName", numbers: &[41, 42, 43, 44], since: 16 },
    Later {
        of: "registry.v1.ReversalKind",
        numbers: &[4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16],
        since: 16,
    },
    Later { of: "storage.v1.Approve", numbers: &[3], since: 16 },
    Later { of: "storage.v1.LogCommand", numbers: &[3], since: 16 },
    // The order's id.
    Later { of: "registry.v1.ReserveRequest", numbers: &[8], since: 16 },
    Later { of: "registry.v1.ReleaseReservationsRequest", numbers: &[9], since: 16 },
    // The explicit `all`.
    Later { of: "registry.v1.ReleaseReservationsRequest", numbers: &[10], since: 17 },
    Later { of: "registry.v1.NonTradeTransfer", numbers: &[10], since: 17 },
];

/// Returns the table of operations for a message whose fields are commands, and an empty table for
/// any other message.
fn operations_of(message: &str) -> &'static [Operation] {
    match message {
        COMMAND => OPERATIONS,
        CONTENT => CONTROLLED,
        _ => &[],
    }
}

/// `bytes` fields that hold an encoded message, as (containing message, field number, encoded
/// type).
const INSIDE_BYTES: &[(&str, u32, &str)] = &[
    ("registry.v1.ProposeRequest", 2, CONTENT),
    ("storage.v1.Approve", 2, CONTENT),
    (SUBMIT_TRADES, 2, "registry.v1.TradeChunk"),
];
/// The request that carries a chunk of trades. The chunk is stored byte for byte, and every release
/// ignores unknown fields in it.
const SUBMIT_TRADES: &str = "registry.v1.SubmitTradesRequest";

const BATCH: &str = "storage.v1.LogBatch";
const COMMAND: &str = "storage.v1.LogCommand";
const CONTENT: &str = "registry.v1.ControlledCommand";

/// A command, field or enum value that is not allowed in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum UnsupportedContent {
    /// The command, field or value needs a rules version that is not in force yet.
    Later {
        name: String,
        /// The rules version that is needed.
        since: u32,
    },
    /// This binary does not know the command, field or value.
    Unknown {
        number: u32,
        /// The full name of the message or enum that contains the unknown number.
        of: String,
    },
}

/// Refuses a command that uses anything introduced after the rules version `in_force`.
pub(crate) fn check_in_force(
    command: &LogCommand,
    in_force: u32,
) -> Result<(), UnsupportedContent> {
    // Older rules allow only one identity per firm, so they reject a representative's name such as
    // `firm/17-li`.
    let firm = command.actor.strip_prefix("firm/");
    if in_force < ACCOUNT_LIFECYCLE && firm.is_some_and(|name| name.contains('-')) {
        return Err(UnsupportedContent::Later {
            name: command.actor.clone(),
            since: ACCOUNT_LIFECYCLE,
        });
    }
    // An older node would not recognise `bank/102-li` as bank 102, and would decide differently.
    if in_force < NAMED_STAFF && is_staff_member(&command.actor) {
        return Err(UnsupportedContent::Later { name: command.actor.clone(), since: NAMED_STAFF });
    }
    if in_force < PROOFS && command.signature.is_some() {
        return Err(UnsupportedContent::Later { name: "signature".to_owned(), since: PROOFS });
    }
    // Skip encoding and scanning if no field of this command type is newer than the rules in force.
    let newest = command.command.as_ref().map_or(0, |asked| SCHEMA.newest_in(tag(asked)));
    match newest <= in_force {
        true => Ok(()),
        false => SCHEMA.check(SCHEMA.command, &command.encode_to_vec(), Some(in_force)),
    }
}

/// Refuses an encoded `LogBatch` that contains anything unknown to this binary.
pub(crate) fn check_known(batch: &[u8]) -> Result<(), UnsupportedContent> {
    SCHEMA.check(SCHEMA.batch, batch, None)
}

static SCHEMA: LazyLock<Schema> = LazyLock::new(|| Schema::read(LATER));

/// Every message and enum that a log entry can contain.
struct Schema {
    kinds: Vec<Kind>,
    /// The indexes of `LogBatch` and `LogCommand` in `kinds`.
    batch: usize,
    command: usize,
}

/// A message or an enum.
struct Kind {
    /// The full name, including the package.
    name: String,
    /// The fields or values, indexed by number.
    members: Vec<Option<Member>>,
    is_enum: bool,
    /// The newest rules version that introduced a field or value of this type, or of a message
    /// nested in it.
    newest: u32,
}

struct Member {
    name: String,
    since: u32,
    /// The index of the field's message or enum type, if it has one.
    inside: Option<usize>,
    is_chunk: bool,
}

/// The inputs of the schema: the protobuf descriptors by name, and the table of fields that were
/// added after the first release.
struct Descriptors<'a> {
    messages: HashMap<String, DescriptorProto>,
    enums: HashMap<String, EnumDescriptorProto>,
    later: &'a [Later],
}

impl<'a> Descriptors<'a> {
    fn read(later: &'a [Later]) -> Self {
        let mut all = Self { messages: HashMap::new(), enums: HashMap::new(), later };
        // The descriptors are compiled into this binary. A test would fail if they did not decode.
        let files = FileDescriptorSet::decode(registry_proto::SCHEMA).unwrap_or_default();
        for file in files.file {
            let package = file.package().to_owned();
            let named = |name: &str| format!("{package}.{name}");
            all.messages.extend(file.message_type.into_iter().map(|of| (named(of.name()), of)));
            all.enums.extend(file.enum_type.into_iter().map(|of| (named(of.name()), of)));
        }
        all
    }

    /// Returns the rules version that introduced a field or value.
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

    /// Returns the newest rules version that introduced the command `tag`, or any field or value
    /// that this command can contain.
    fn newest_in(&self, tag: u32) -> u32 {
        let member = self.kinds[self.command].members.get(tag as usize).and_then(Option::as_ref);
        member.map_or(u32::MAX, |member| {
            member.since.max(member.inside.map_or(FIRST_RULES, |inside| self.kinds[inside].newest))
        })
    }

    /// Returns the index of a message or enum, first adding it and its nested types if it is new.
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
        // `u32::MAX` is a placeholder for the newest rules version until the fields are known. A
        // recursive message keeps this value, so it is always scanned.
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

    /// Scans a message for fields that are newer than the rules version `in_force`. If `in_force`
    /// is `None`, scans for unknown fields instead.
    ///
    /// Malformed bytes pass this check, because the decoder rejects them later.
    fn check(
        &self,
        place: usize,
        mut bytes: &[u8],
        in_force: Option<u32>,
    ) -> Result<(), UnsupportedContent> {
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

    /// Looks up a field or an enum value by its number.
    ///
    /// If `in_force` is a rules version, fails for a field or value that is newer than that
    /// version. If `in_force` is `None`, fails for an unknown field or value.
    fn member(
        &self,
        place: usize,
        number: u32,
        in_force: Option<u32>,
    ) -> Result<Option<&Member>, UnsupportedContent> {
        let kind = &self.kinds[place];
        let member = kind.members.get(number as usize).and_then(Option::as_ref);
        match (member, in_force) {
            (Some(Member { name, since, .. }), Some(in_force)) if *since > in_force => {
                Err(UnsupportedContent::Later { name: name.clone(), since: *since })
            }
            (None, None) => Err(UnsupportedContent::Unknown { number, of: kind.name.clone() }),
            (member, _) => Ok(member),
        }
    }
}

/// Returns the name of the message or enum that a field holds, including one encoded in `bytes`.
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

/// Reads the content of a length-delimited field.
fn delimited<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(decode_varint(bytes).ok()?).ok()?;
    let (content, rest) = bytes.split_at_checked(length)?;
    *bytes = rest;
    Some(content)
}

#[cfg(test)]
mod tests;
