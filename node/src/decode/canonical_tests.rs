use std::collections::BTreeSet;

use registry_ledger::Command;
use registry_proto::storage::LogCommand;

use super::*;
use crate::operations::decode_command;

/// Texts that can be written in one way only, or that are what was written.
const TEXTS: &[&str] = &[
    "account",
    "answer",
    "beneficiary",
    "city",
    "client_address",
    "contract",
    "court",
    "date",
    "dates",
    "description",
    "document",
    "exemption",
    "filing_reference",
    "holder",
    "hours",
    "identities",
    "identity",
    "installation",
    "instrument",
    "name",
    "node_name",
    "order_id",
    "participant",
    "patent",
    "payee",
    "peer_address",
    "person",
    "platform",
    "policy",
    "project",
    "project_type",
    "public_key",
    "reason",
    "reference",
    "representative",
    "request_id",
    "resolution",
    "role",
    "signing_key",
    "source",
    "text",
    "uscc",
];
/// Spans and moments that have no default.
const MILLISECONDS: &[&str] =
    &["cure_period_ms", "deadline_ms", "issued_at_ms", "now_ms", "traded_at_ms"];

/// How an example is written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Written {
    AsTheRegistryDoes,
    Otherwise,
}

/// Messages made from the protos, with a value in every field.
struct Examples {
    messages: Vec<(String, DescriptorProto)>,
    /// Which of the commands under maker-checker a proposal holds.
    controlled: usize,
}

impl Examples {
    fn new() -> Self {
        let protos = FileDescriptorSet::decode(registry_proto::DESCRIPTORS).expect("descriptors");
        let messages = protos.file.into_iter().flat_map(|file| {
            let package = file.package().to_owned();
            file.message_type.into_iter().map(move |m| (format!("{package}.{}", m.name()), m))
        });
        Self { messages: messages.collect(), controlled: 0 }
    }

    fn message(&self, name: &str) -> &DescriptorProto {
        let found = self.messages.iter().find(|(known, _)| known == name);
        &found.unwrap_or_else(|| panic!("no message {name}")).1
    }

    fn encoded(&self, name: &str, written: Written) -> Vec<u8> {
        let mut fields: Vec<_> = self.message(name).field.iter().collect();
        if fields.iter().all(|field| field.oneof_index.is_some()) {
            let choice = if name.ends_with("ControlledCommand") { self.controlled } else { 0 };
            fields = vec![fields[choice]];
        }
        fields.sort_by_key(|field| field.number());
        fields.into_iter().flat_map(|field| self.field(name, field, written)).collect()
    }

    fn field(&self, message: &str, field: &FieldDescriptorProto, written: Written) -> Vec<u8> {
        let number = field.number().cast_unsigned();
        let name = field.name();
        let otherwise = written == Written::Otherwise;
        match field.r#type() {
            Type::Message => delimited(number, &self.encoded(type_name(field), written)),
            Type::String if name == "dates" => {
                let one = delimited(number, b"2021-12-16");
                let two = delimited(number, b"2021-12-17");
                if otherwise { [&two[..], &one, &two].concat() } else { [one, two].concat() }
            }
            Type::String => delimited(number, text(message, name, written).as_bytes()),
            Type::Bytes => delimited(number, &self.bytes(name, written)),
            _ => {
                let value = match name {
                    "bank_id" | "pledgee_bank" | "buyer_bank" | "seller_bank" => 102,
                    "province" => 42,
                    _ if name.ends_with("year") => 2_021,
                    "traded_at_ms" => 1_639_641_600_000,
                    _ => 1,
                };
                let open = default_of(name);
                assert!(
                    !name.ends_with("_ms") || open.is_some() || MILLISECONDS.contains(&name),
                    "{message}.{name}: what is meant when it is left out? See default_of"
                );
                match open {
                    Some(default) if otherwise => varint(number, default.cast_unsigned()),
                    Some(_) => Vec::new(),
                    None => varint(number, value),
                }
            }
        }
    }

    fn bytes(&self, name: &str, written: Written) -> Vec<u8> {
        match name {
            "content" => self.encoded("registry.v1.ControlledCommand", written),
            "chunk" => self.encoded("registry.v1.TradeChunk", written),
            "owner_id" | "owner_ids" | "storage_id" => vec![7; 16],
            _ => vec![7; 32],
        }
    }
}

fn varint(number: u32, value: u64) -> Vec<u8> {
    let mut field = Vec::new();
    encode_key(number, WireType::Varint, &mut field);
    encode_varint(value, &mut field);
    field
}

fn text(message: &str, name: &str, written: Written) -> &'static str {
    if name.ends_with("_yuan") {
        return if written == Written::Otherwise { "0100.5" } else { "100.50" };
    }
    if name == "value" || FIGURES.contains(&&*format!("{message}.{name}")) {
        return if written == Written::Otherwise { "07.50" } else { "7.5" };
    }
    if name == "instruction_number" {
        return "PAY-20211216-0";
    }
    if name == "bank_reference" {
        return if written == Written::Otherwise { "ab－１２ 34" } else { "AB-1234" };
    }
    let known = |text: &&str| name == *text || name.ends_with(&format!("_{text}"));
    assert!(
        TEXTS.iter().any(known),
        "{message}.{name}: can one value be written in several ways? Then canonical.rs needs a \
         rule for it"
    );
    match name {
        "uscc" => "91110000802100433B",
        _ if name.ends_with("instrument") => "CEA-2020",
        _ if name.ends_with("date") => "2021-12-16",
        _ => "x",
    }
}

/// The message of each command that a client asks for, with its name.
fn commands(examples: &Examples) -> Vec<(u32, String)> {
    let fields = &examples.message(COMMANDS).field;
    let asked = fields.iter().filter(|field| field.oneof_index.is_some()).map(|field| {
        let message = examples.message(type_name(field));
        let asked =
            message.field.iter().find(|inside| inside.name() == REQUEST_FIELD).unwrap_or(field);
        (field.number().cast_unsigned(), type_name(asked).to_owned())
    });
    let has_id = |(_, message): &(u32, String)| {
        examples.message(message).field.iter().any(|field| field.name() == "request_id")
    };
    asked.filter(has_id).collect()
}

#[test]
fn every_command_has_one_canonical_form() {
    let mut examples = Examples::new();
    let mut rewritten = BTreeSet::new();
    let proposals = examples.message("registry.v1.ControlledCommand").field.len();
    for (tag, message) in commands(&examples) {
        let alternatives = if message.ends_with(".ProposeRequest") { proposals } else { 1 };
        for controlled in 0..alternatives {
            examples.controlled = controlled;
            let as_ours = examples.encoded(&message, Written::AsTheRegistryDoes);
            let otherwise = examples.encoded(&message, Written::Otherwise);
            assert_eq!(command(tag, &as_ours), None, "{message} is canonical");
            if as_ours != otherwise {
                assert_eq!(command(tag, &otherwise).as_ref(), Some(&as_ours), "{message}");
                rewritten.insert((tag, controlled));
            }
        }
    }
    assert!(rewritten.len() > 25, "{rewritten:?}");
}

/// What is one form here must be one command there.
#[test]
fn what_has_the_same_form_is_the_same_command() {
    let examples = Examples::new();
    let mut compared = 0;
    for (tag, message) in commands(&examples) {
        // What a node adds to a command has no example, and a proposal is kept as it is.
        if [40, 41, 140, 155, 158].contains(&tag) {
            continue;
        }
        let decoded = [Written::AsTheRegistryDoes, Written::Otherwise].map(|written| {
            let logged = delimited(tag, &examples.encoded(&message, written));
            let logged = LogCommand::decode(&*logged).expect("a command");
            let (request, mut command) = decode_command(&logged).ok()?;
            if let Command::SetHolidays(dates) = &mut command {
                dates.sort_unstable();
                dates.dedup();
            }
            Some((request, command))
        });
        let [Some((Some(ours), command)), Some((Some(other), same))] = decoded else { continue };
        assert_eq!(command, same, "{message}");
        assert_eq!(ours.canonical, None, "{message}");
        assert_eq!(
            other.canonical.map_or(other.fingerprint, |said| *said),
            ours.fingerprint,
            "{message}"
        );
        compared += 1;
    }
    assert!(compared > 40, "{compared} commands decode");
}

/// Answers are kept under it: it must never change.
#[test]
fn the_form_of_a_deposit_stays_as_it_is() {
    let message = |amount: &str| {
        let parts =
            [delimited(1, b"r-1"), varint(2, 7), varint(3, 102), delimited(4, amount.as_bytes())];
        parts.concat()
    };
    let canonical = b"\x0a\x03r-1\x10\x07\x18\x66\x22\x071000.00";
    assert_eq!(message("1000.00"), canonical);
    for other in ["1000", "1000.0", "001000.00"] {
        assert_eq!(command(14, &message(other)).as_deref(), Some(&canonical[..]), "{other}");
    }
}

#[test]
fn amounts_have_one_form() {
    for (text, expected) in [
        ("0", Some("0.00")),
        ("0.5", Some("0.50")),
        ("00.50", Some("0.50")),
        ("-0.00", Some("0.00")),
        ("-3", Some("-3.00")),
        ("0.50", None),
        ("12.34", None),
        ("1,000", None),
        ("1.005", None),
        ("", None),
        (".50", None),
    ] {
        assert_eq!(yuan(text).as_deref(), expected, "{text:?}");
    }
}
