//! Generates requests for every call that the access table allows, from the protos' descriptors.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use anyhow::Context as _;
use prost::Message as _;
use prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, MethodDescriptor,
    Value,
};
use registry_chaos_tests::model::Rng;

use super::answers::{self, Answer};

/// The most requests that one caller sends to one read, and to one write.
const REQUESTS_PER_READ: usize = 24;
const REQUESTS_PER_WRITE: usize = 8;
/// Requests that are drawn to find that many different requests.
const DRAWS: usize = 100;

/// `Preview` is called for each write. `GetStatus` describes a node, and no two nodes are alike. The
/// rows of `UploadFilePart` must match a file that the caller has begun.
const SKIPPED: [&str; 3] = ["Preview", "GetStatus", "UploadFilePart"];

pub(super) struct Call {
    pub(super) user: &'static str,
    pub(super) method: MethodDescriptor,
    pub(super) request: DynamicMessage,
    /// Writes are previewed at first, so that the calls do not influence each other.
    pub(super) is_preview: bool,
}

impl Call {
    /// Returns the previewed write itself, under a request id of its own.
    pub(super) fn executed(&self, number: usize) -> Self {
        let mut request = self.request.clone();
        if let Some(id) = request.get_field_by_name_mut("request_id") {
            *id = Value::String(format!("executed-{number}"));
        }
        Self { user: self.user, method: self.method.clone(), request, is_preview: false }
    }
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {:?}", self.user, self.method.name(), answers::flatten(&self.request))
    }
}

/// Reads the access table from the manual, which another test keeps equal to the node's table.
pub(super) fn generate(users: &[&'static str], seed: u64) -> anyhow::Result<Vec<Call>> {
    let page =
        std::fs::read_to_string(registry_docs::repository().join("docs/reference/access.md"))?;
    let cells = |start: &str| {
        let row = page.lines().find(|line| line.starts_with(start));
        let row = row.with_context(|| format!("the access table has no row {start}"))?;
        anyhow::Ok(row.split('|').map(str::trim).collect::<Vec<_>>())
    };
    let (protos, titles) =
        (DescriptorPool::decode(registry_proto::DESCRIPTORS)?, cells("| RPC |")?);
    let services = protos.services().filter(|service| service.package_name() == "registry.v1");
    let (mut rng, mut calls) = (Rng::new(seed), Vec::new());
    for method in services.flat_map(|service| service.methods().collect::<Vec<_>>()) {
        let row = cells(&format!("| `{}`", rpc(&method)))?;
        let has = |title: &str| titles.iter().zip(&row).any(|(of, it)| *of == title && *it != "–");
        let is_write = has("Write");
        // The other streams of requests are forms of a write, and each write has its own preview.
        let is_stream_of_writes = method.is_client_streaming()
            && method.input().get_field_by_name("consistency").is_none();
        if is_stream_of_writes || SKIPPED.contains(&method.name()) {
            continue;
        }
        let limit = if is_write { REQUESTS_PER_WRITE } else { REQUESTS_PER_READ };
        for user in users {
            let (role, name) = user.split_once('-').context("a role and a name")?;
            let mut generator = Generator { rng: &mut rng, role, name };
            let mut seen = BTreeSet::new();
            let drawn = (0..if has(role) { DRAWS } else { 0 })
                .map(|_| generator.message(&method.input()))
                .filter(|request| seen.insert(request.encode_to_vec()));
            let call =
                |request| Call { user, method: method.clone(), request, is_preview: is_write };
            calls.extend(drawn.take(limit).map(call));
        }
    }
    Ok(calls)
}

/// Returns a method's name as in the access table.
pub(super) fn rpc(method: &MethodDescriptor) -> String {
    format!("{}/{}", method.parent_service().full_name(), method.name())
}

/// Reports each call whose requests were all malformed, because such requests read no secret.
pub(super) fn never_valid(calls: &[Call], answers: &[Answer]) -> Vec<String> {
    let mut errors = BTreeMap::new();
    for (call, answer) in calls.iter().zip(answers) {
        let error = errors.entry(call.method.name()).or_insert(answer.get("error"));
        if answer.get("error.code").is_none_or(|code| code[0] != "InvalidArgument") {
            *error = None;
        }
    }
    let report = |(method, error): (&str, Option<_>)| {
        Some(format!("no request to {method} is valid, so extend `candidates`: {:?}", error?))
    };
    errors.into_iter().filter_map(report).collect()
}

struct Generator<'a> {
    rng: &'a mut Rng,
    role: &'a str,
    /// The caller's name, which is the number of its account, bank or province.
    name: &'a str,
}

impl<'a> Generator<'a> {
    fn message(&mut self, of: &MessageDescriptor) -> DynamicMessage {
        let mut message = DynamicMessage::new(of.clone());
        let mut fields: Vec<_> = of.fields().filter(|it| it.containing_oneof().is_none()).collect();
        for oneof in of.oneofs() {
            fields.extend(self.rng.pick(&oneof.fields().collect::<Vec<_>>()).cloned());
        }
        // A request that can name both allowances and money must name only one of them.
        let assets = [["instrument", "quantity_tco2e"], ["bank_id", "amount_yuan"]];
        if assets.as_flattened().iter().all(|name| of.get_field_by_name(name).is_some()) {
            let omitted = assets[usize::from(self.rng.chance(50))];
            fields.retain(|field| !omitted.contains(&field.name()));
        }
        for field in fields {
            if let Some(value) = self.value(&field) {
                let value = if field.is_list() { Value::List(vec![value]) } else { value };
                message.set_field(&field, value);
            }
        }
        message
    }

    fn value(&mut self, field: &FieldDescriptor) -> Option<Value> {
        let candidates = self.candidates(field);
        let text = self.rng.pick(&candidates).copied();
        Some(match field.kind() {
            // A period without a start or an end covers the whole history.
            Kind::Message(_) if ["from", "to"].contains(&field.name()) && self.rng.chance(60) => {
                return None;
            }
            Kind::Bytes if field.name().starts_with("owner_id") => Value::Bytes(vec![7; 16].into()),
            Kind::Message(inner) => Value::Message(self.message(&inner)),
            Kind::Bytes if field.name() == "content" => {
                let command =
                    field.parent_pool().get_message_by_name("registry.v1.ControlledCommand");
                Value::Bytes(self.message(&command?).encode_to_vec().into())
            }
            Kind::Bytes => Value::Bytes(vec![7; 32].into()),
            Kind::String => Value::String(text?.to_owned()),
            Kind::Enum(_) => Value::EnumNumber(text?.parse().ok()?),
            Kind::Uint32 => Value::U32(text?.parse().ok()?),
            Kind::Uint64 => Value::U64(text?.parse().ok()?),
            Kind::Int64 => Value::I64(text?.parse().ok()?),
            _ => return None,
        })
    }

    /// Returns the values of a field that point at the caller or at the secrets. The field is left
    /// out if there are none.
    fn candidates(&self, field: &FieldDescriptor) -> Vec<&'a str> {
        let own = |role: &str, other: &'a str| if self.role == role { self.name } else { other };
        let name = field.name();
        let ends = |end: &str| name.ends_with(end);
        match (name, field.kind()) {
            (
                "consistency" | "page_size" | "cursor" | "history" | "time_to_live_ms" | "hours"
                | "order_id",
                _,
            ) => vec![],
            _ if name.starts_with("after_") || name.starts_with("before_") => vec![],
            ("buyer_account", _) if self.role != "firm" => vec!["2"],
            ("seller_account", _) if self.role != "firm" => vec!["1"],
            ("house_account_id", _) => vec!["5"],
            ("account_id" | "pledgor_account", _) if self.role == "firm" => {
                vec![self.name, self.name, self.name, "1"]
            }
            ("account_id" | "pledgor_account", _) => vec!["1", "1", "2", "0"],
            _ if ends("account_id") || ends("_account") => vec!["1", own("firm", "2")],
            _ if ends("bank_id") || ends("_bank") => match self.role {
                "bank" => vec![self.name],
                _ if field.parent_message().name() == "Trade" => vec!["103", "104"],
                _ => vec!["0", "103", "104"],
            },
            ("province", _) => vec![own("province", "0"), own("province", "42")],
            ("platform", _) => vec![own("platform", "city")],
            ("year", _) => vec!["2025"],
            ("version", _) => vec!["1", "3"],
            ("identity", _) => vec!["firm/1-a", "firm/2-a"],
            ("text", _) => vec!["Firm"],
            ("instruction_number", _) => vec!["PAY-20261012-0", "PAY-20261013-0"],
            ("filing_reference", _) => vec!["filing-1"],
            ("verification_code", _) => vec!["3F0A-91C2-77DE-0B45"],
            ("until_date" | "maturity_date" | "return_date", _) => vec!["2026-12-30"],
            ("from_date", _) => vec!["2026-10-12"],
            // The ledger's clock shows this day, so earlier calendar days have no events.
            ("to_date" | "as_of_date", _) => vec!["2026-10-14"],
            ("date", _) if field.parent_message().name() == "Moment" => vec!["2026-10-14"],
            ("date" | "settlement_day", _) => {
                vec!["2026-10-12", "2026-10-13", "2026-10-14"]
            }
            _ if ends("_date") => vec!["2026-10-12"],
            _ if ends("instrument") => vec!["CEA-2020"],
            _ if ends("price_yuan") => vec!["43.06"],
            _ if ends("_yuan") => vec!["10.00", "11500.00"],
            _ if ends("_tco2e") => vec!["10", "1400"],
            ("traded_at_ms", _) => vec!["1791856800000"],
            (_, Kind::String) => vec!["text"],
            _ => vec!["1", "2"],
        }
    }
}
