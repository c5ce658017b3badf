//! Every read that the protos have, asked of a copy of a small registry for what that
//! cannot know: no answer denies anything. A new read is among them by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::{BufMut as _, Bytes};
use http_body_util::{BodyExt as _, Full};
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FileDescriptorSet};
use registry_proto::dispatch::Dispatcher;
use registry_proto::registry::{Consistency, Stamp, VerifyPledgesReply, verify_pledges_reply};
use tokio::sync::watch;
use tonic::body::Body;
use tonic::codegen::http;
use tonic::service::Routes;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;
use tower::ServiceExt as _;

use super::gateway::Gateway;
use crate::raft::Replica;
use crate::raft::copies::served_copy_tests::Stored;
use crate::security::{Caller, Certificates, Principal, Role, Scope};
use crate::services::dispatcher;
use crate::services::quota::Quotas;
use crate::services::rpc::requests::Requests;

/// What the small registry has nothing of under that number.
const UNKNOWN: u64 = 60_000;

/// A call of `registry.v1`.
pub(in crate::services) struct Method {
    /// `package.Service/Method`.
    pub(in crate::services) rpc: String,
    pub(in crate::services) streams_replies: bool,
    pub(in crate::services) request: DescriptorProto,
    pub(in crate::services) reply: DescriptorProto,
}

fn messages(files: &FileDescriptorSet) -> BTreeMap<String, DescriptorProto> {
    let named = files.file.iter().flat_map(|file| {
        let full = |of: &DescriptorProto| format!(".{}.{}", file.package(), of.name());
        file.message_type.iter().map(move |of| (full(of), of.clone()))
    });
    named.collect()
}

fn files() -> FileDescriptorSet {
    FileDescriptorSet::decode(registry_proto::DESCRIPTORS).expect("our own descriptors")
}

pub(in crate::services) fn methods() -> Vec<Method> {
    let (files, mut found) = (files(), Vec::new());
    let messages = messages(&files);
    for file in files.file.iter().filter(|file| file.package() == "registry.v1") {
        for service in &file.service {
            found.extend(service.method.iter().map(|method| Method {
                rpc: format!("{}.{}/{}", file.package(), service.name(), method.name()),
                streams_replies: method.server_streaming(),
                request: messages[method.input_type()].clone(),
                reply: messages[method.output_type()].clone(),
            }));
        }
    }
    found
}

/// A copy of a small registry that is served.
pub(in crate::services) struct Served {
    pub(in crate::services) gateway: Gateway,
    _stored: Stored,
    _stop: watch::Sender<bool>,
}

impl Served {
    pub(in crate::services) async fn new() -> Self {
        let (stored, (stop, stopping)) = (Stored::new().await, watch::channel(false));
        let certificates =
            Certificates::load_for_copy(&stored.config, &stored.config.node.data_dir);
        let gateway = Gateway::new(
            Arc::new(stored.config.clone()),
            Arc::new(certificates.expect("a pki")),
            Replica::Copy(stored.open().expect("a whole copy")),
            Quotas::new(&stored.config.limits),
            stopping,
        );
        Self { gateway, _stored: stored, _stop: stop }
    }
}

pub(in crate::services) fn reason(status: &Status) -> String {
    status.get_details_error_info().map(|info| info.reason).unwrap_or_default()
}

/// Who and what is asked for.
#[derive(Clone, Copy)]
struct Asked {
    account: u64,
    bank: u64,
    /// Which member of each oneof.
    choice: usize,
}

/// A request with STALE_OK, all its fields filled.
fn request(
    messages: &BTreeMap<String, DescriptorProto>,
    of: &DescriptorProto,
    asked: Asked,
) -> Vec<u8> {
    let mut bytes = Vec::new();
    for field in &of.field {
        let members = of
            .field
            .iter()
            .filter(|other| field.oneof_index.is_some() && other.oneof_index == field.oneof_index);
        let members: Vec<i32> = members.map(|member| member.number()).collect();
        if !members.is_empty() && members[asked.choice % members.len()] != field.number() {
            continue;
        }
        let tag = u32::try_from(field.number()).expect("a field's number");
        let content = match (field.r#type(), field.name()) {
            (Type::Message, _) => request(messages, &messages[field.type_name()], asked),
            (Type::Bytes, "application_sha256") => vec![7; 32],
            (Type::Bytes, _) => vec![7; 16],
            (Type::String, "cursor" | "history" | "after_public_key") => continue,
            (Type::String, "instrument") => b"CEA-2031".to_vec(),
            (Type::String, "platform") => b"nowhere".to_vec(),
            (Type::String, _) => b"2031-01-06".to_vec(),
            (kind, name) => {
                let number = match name {
                    "consistency" => Consistency::StaleOk as u64,
                    "account_id" | "pledgor_account" => asked.account,
                    "bank_id" | "pledgee_bank" => asked.bank,
                    "year" => 2030,
                    "province" => 42,
                    // Behind the end, where that is told from the beginning.
                    "after_log_index" if asked.account != UNKNOWN => UNKNOWN,
                    "page_size" | "fall_bp" => 0,
                    name if name.starts_with("after_") => 0,
                    _ if matches!(kind, Type::Enum | Type::Bool) => 0,
                    _ => UNKNOWN,
                };
                encode_key(tag, WireType::Varint, &mut bytes);
                encode_varint(number, &mut bytes);
                continue;
            }
        };
        encode_key(tag, WireType::LengthDelimited, &mut bytes);
        encode_varint(content.len() as u64, &mut bytes);
        bytes.extend(content);
    }
    bytes
}

/// The first message of the answer.
async fn ask(routes: &Dispatcher, rpc: &str, message: &[u8]) -> Result<Bytes, Status> {
    let mut frame = vec![0];
    frame.put_u32(u32::try_from(message.len()).expect("a small message"));
    frame.extend(message);
    let mut request = http::Request::post(format!("/{rpc}"))
        .header("content-type", "application/grpc")
        .body(Body::new(Full::new(Bytes::from(frame))))
        .expect("a request");
    request.extensions_mut().insert(Caller {
        principal: Principal { role: Role::Registry, name: "officer-1".to_owned() },
        rpc: "as the gate found it",
        signature: None,
        scope: Scope::All,
    });
    let response = routes.clone().oneshot(request).await.expect("it cannot fail");
    let refused = |headers: &http::HeaderMap| {
        Status::from_header_map(headers).filter(|status| status.code() != Code::Ok)
    };
    if let Some(status) = refused(response.headers()) {
        return Err(status);
    }
    let body = response.into_body().collect().await?;
    if let Some(status) = body.trailers().and_then(refused) {
        return Err(status);
    }
    Ok(body.to_bytes().slice(5..))
}

/// The beginning of every answer to a read.
#[derive(Clone, PartialEq, Message)]
struct Stamped {
    #[prost(message, optional, tag = "1")]
    stamp: Option<Stamp>,
}

/// What the copy's own state says of it, when it does not answer.
fn own_reason(rpc: &str, answer: Result<Bytes, Status>) -> Option<String> {
    let refused = match answer {
        Ok(reply) if rpc.ends_with("/VerifyPledges") => {
            let reply = VerifyPledgesReply::decode(reply).expect("a reply");
            match reply.outcome.expect("an outcome") {
                verify_pledges_reply::Outcome::Refused(refused) => {
                    let code = Code::from_i32(refused.code);
                    Status::with_details(code, refused.message, refused.status)
                }
                verify_pledges_reply::Outcome::Verified(found) => panic!("{found:?}"),
            }
        }
        Ok(reply) => {
            let stamp = Stamped::decode(reply).expect("a reply").stamp.expect("a stamp");
            assert!(stamp.stale && stamp.log_index > 0 && stamp.stale_ms == -1, "{rpc}: {stamp:?}");
            return None;
        }
        Err(status) if status.code() == Code::InvalidArgument => return Some(reason(&status)),
        Err(status) => status,
    };
    let info = refused.get_details_error_info().expect("every status has an ErrorInfo");
    let got = (refused.code(), info.reason.as_str());
    assert_eq!(got, (Code::Unavailable, "NOT_KNOWN_HERE"), "{rpc}: {refused}");
    let number = |key: &str| info.metadata[key].parse::<i64>().expect("a number");
    assert!(number("log_index") > 0 && number("ledger_time_ms") > 0, "{rpc}: {info:?}");
    assert_eq!(number("stale_ms"), -1, "nobody knows how old a copy is");
    assert!(
        refused.message().contains("no record of the requested item up to log index"),
        "{refused}"
    );
    Some(info.metadata["own_reason"].clone())
}

#[tokio::test]
async fn no_read_denies_what_this_node_may_not_have_heard_of() {
    let copy = Served::new().await;
    let routes = dispatcher(&copy.gateway, None, Requests::new(), Routes::default());
    let messages = messages(&files());
    let reads: Vec<Method> = methods()
        .into_iter()
        .filter(|method| method.request.field.iter().any(|field| field.name() == "consistency"))
        .collect();
    assert!(reads.len() > 30, "{} reads", reads.len());
    let mut reasons = BTreeSet::new();
    for read in &reads {
        let stamp = read.reply.field.iter().find(|field| field.name() == "stamp");
        let is_stamped = stamp.is_some_and(|stamp| stamp.number() == 1);
        assert!(is_stamped || read.rpc.ends_with("/VerifyPledges"), "{} has no stamp", read.rpc);
        // Nobody that is known, then somebody who is, elsewhere and at other times.
        for (account, bank) in [(UNKNOWN, UNKNOWN), (1, 0)] {
            let questions: BTreeSet<Vec<u8>> = (0..8)
                .map(|choice| request(&messages, &read.request, Asked { account, bank, choice }))
                .collect();
            for question in questions {
                let reason = own_reason(&read.rpc, ask(&routes, &read.rpc, &question).await);
                let is_malformed = reason.as_deref() == Some("FIELD_MISSING");
                assert!(!is_malformed || bank == 0, "{}: fill its new field above", read.rpc);
                reasons.extend(reason);
            }
        }
    }
    for reason in [
        "UNKNOWN_ACCOUNT",
        "UNKNOWN_BANK",
        "UNKNOWN_DAY",
        "UNKNOWN_PLATFORM",
        "UNKNOWN_PLEDGE",
        "WRONG_INSTRUMENT",
        "POSITION_AHEAD",
    ] {
        assert!(reasons.contains(reason), "{reason} was never met: {reasons:?}");
    }
    for reason in ["MALFORMED", "OUT_OF_RANGE", "BAD_CHARACTER", "BAD_DATE"] {
        assert!(!reasons.contains(reason), "{reason}: fill the new field as it must be");
    }
}
