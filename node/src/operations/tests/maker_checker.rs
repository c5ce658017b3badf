//! The rows and the ledger agree about what is under maker-checker.
//!
//! A message for each row is made from the wire's descriptions, so a new row is walked
//! without a line here, unless its decoder wants a value that `text` or `number` lacks.

use prost::Message as _;
use prost::encoding::{bytes, int64};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use registry_proto::DESCRIPTORS;
use registry_proto::registry::ControlledCommand;
use registry_proto::storage::LogCommand;

use super::CODE;
use crate::operations::decode_command;
use crate::operations::decoders::{CONTROLLED, OPERATIONS, decode_content};

struct Messages(FileDescriptorSet);

impl Messages {
    fn of_the_wire() -> Self {
        Self(FileDescriptorSet::decode(DESCRIPTORS).unwrap())
    }

    fn named(&self, name: &str) -> &DescriptorProto {
        let (package, own) = name.trim_start_matches('.').rsplit_once('.').unwrap();
        let files = self.0.file.iter().filter(|file| file.package() == package);
        files.flat_map(|file| &file.message_type).find(|of| of.name() == own).expect(name)
    }

    /// A message that has this one field.
    fn with_only(&self, message: &str, tag: u32) -> Vec<u8> {
        let mut fields = self.named(message).field.iter();
        self.field(fields.find(|field| field.number().unsigned_abs() == tag).unwrap())
    }

    /// A message that has all its fields; of a `oneof` the last counts.
    fn full(&self, message: &str) -> Vec<u8> {
        // A parameter's scope is an instrument or a year, and an offset is of CCER only.
        // A reversal or a reservation is of money or of allowances.
        let left_out = [
            (".ApplicationApproval", "participant"),
            (".ParameterChange", "year"),
            (".ApplySurrenderRequest", "offset_id"),
            (".Reversal", "instrument"),
            (".Reversal", "quantity_tco2e"),
            (".ReserveRequest", "bank_id"),
            (".ReserveRequest", "amount_yuan"),
            (".ReleaseReservationsRequest", "bank_id"),
            (".ReleaseReservationsRequest", "amount_yuan"),
            (".ReleaseReservationsRequest", "all_accounts"),
            (".ReleaseReservationsRequest", "all"),
            (".NonTradeTransfer", "all"),
        ];
        let fits = |field: &&FieldDescriptorProto| {
            !left_out.iter().any(|(of, name)| message.ends_with(of) && field.name() == *name)
        };
        self.named(message).field.iter().filter(fits).flat_map(|field| self.field(field)).collect()
    }

    fn without_request_id(&self, message: &str) -> Vec<u8> {
        let fields = self.named(message).field.iter().filter(|field| field.name() != "request_id");
        fields.flat_map(|field| self.field(field)).collect()
    }

    fn field(&self, field: &FieldDescriptorProto) -> Vec<u8> {
        let (tag, name, mut encoded) = (field.number().unsigned_abs(), field.name(), Vec::new());
        let content = match (field.r#type(), name) {
            // An order has no request id.
            (
                Type::Message,
                "claim_payment" | "lock" | "draft_acceptance" | "pledge_amendment"
                | "pledge_refusal",
            ) => self.without_request_id(field.type_name()),
            (Type::Message, _) => self.full(field.type_name()),
            (Type::String, _) => text(name).into(),
            (Type::Bytes, "chunk") => self.full("registry.v1.TradeChunk"),
            (Type::Bytes, "content") => self.with_only(CONTENT, CONTROLLED[0]),
            (Type::Bytes, _) => vec![7; if name.ends_with("sha256") { 32 } else { 16 }],
            _ => {
                int64::encode(tag, &number(name), &mut encoded);
                return encoded;
            }
        };
        bytes::encode(tag, &content, &mut encoded);
        encoded
    }
}

const CONTENT: &str = "registry.v1.ControlledCommand";

fn text(field: &str) -> &'static str {
    match field {
        "uscc" => CODE,
        "value" | "capacity" | "emissions" | "output" | "heat" | "running_hours" => "10",
        "hours" => "10:00-11:00",
        "policy" => include_str!("../../../../proto/proof/tests/example/policy.txt"),
        "public_key" | "signing_key" => {
            "c376957fd36f2739c8414b5b2aa42678ec8365191dc1e8c12171e41e3cdd17ac"
        }
        "holder" => "bank/102",
        "role" => "bank",
        _ if field.ends_with("instrument") => "CEA-2020",
        _ if field == "instruction_number" => "PAY-20211216-0",
        _ if field.ends_with("date") || field == "dates" => "2021-12-16",
        _ if field.ends_with("_yuan") => "43.16",
        _ => "text",
    }
}

fn number(field: &str) -> i64 {
    match field {
        "province" => 42,
        _ if field.ends_with("year") => 2020,
        "buyer_account" => 2,
        _ if field.contains("bank") => 102,
        _ => 1,
    }
}

#[test]
fn the_ledger_wants_a_checker_for_every_controlled_row() {
    let messages = Messages::of_the_wire();
    for row in CONTROLLED {
        let message = ControlledCommand::decode(&*messages.with_only(CONTENT, *row)).unwrap();
        let command = decode_content(&message.command.unwrap())
            .unwrap_or_else(|refused| panic!("the example of {row:?} is malformed: {refused:?}"));
        assert!(command.needs_checker(), "{row:?} is not in `needs_checker`: {command:?}");
    }
}

#[test]
fn no_other_row_leads_to_what_needs_a_checker() {
    let messages = Messages::of_the_wire();
    for row in OPERATIONS {
        let encoded = messages.with_only("storage.v1.LogCommand", *row);
        let (_, command) = decode_command(&LogCommand::decode(&*encoded).unwrap())
            .unwrap_or_else(|refused| panic!("the example of {row:?} is malformed: {refused:?}"));
        assert!(!command.needs_checker(), "{row:?} lets one person alone do {command:?}");
    }
}
