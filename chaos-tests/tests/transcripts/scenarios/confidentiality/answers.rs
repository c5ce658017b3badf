//! Sends the generated calls to a registry, and reduces each response to what two registries can
//! have in common.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use prost::Message as _;
use prost_reflect::{DynamicMessage, MessageDescriptor, ReflectMessage as _, Value};
use registry_chaos_tests::cluster::Cluster;
use registry_client::proto::PreviewRequest;
use registry_client::proto::preview_service_client::PreviewServiceClient;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::Channel;
use tonic::{Code, Request, Status};
use tonic_types::StatusExt as _;

use super::super::users::Actors;
use super::calls::{Call, rpc};

/// The values of each field, by the field's path, in all messages of a response or in its error.
pub(super) type Answer = BTreeMap<String, Vec<String>>;

/// Fields that tell a node's progress, or that depend on its keys and its random salts.
const IGNORED: [&str; 8] = [
    "stamp",
    "through_event",
    "cursor",
    "history",
    "root_sha256",
    "checkpoint",
    "policy",
    "canonical",
];

pub(super) async fn collect(
    cluster: &Cluster,
    calls: &[Call],
    at_once: usize,
) -> anyhow::Result<Vec<Answer>> {
    let (leader, mut channels) = (cluster.leader().await?.node_id, BTreeMap::new());
    for call in calls {
        if !channels.contains_key(call.user) {
            let user = Actors::resolve(cluster, call.user)?.user;
            channels.insert(call.user, cluster.channel(&user, leader).await?);
        }
    }
    let last_event = cluster.registry()?.reads().get_journal(Default::default()).await?.event_count;
    let answers = calls.iter().map(|call| answer(channels[call.user].clone(), call, last_event));
    stream::iter(answers).buffered(at_once).try_collect().await
}

async fn answer(channel: Channel, call: &Call, last_event: u64) -> anyhow::Result<Answer> {
    let mut answer = Answer::new();
    let ended = if call.is_preview {
        let (method, request) = (rpc(&call.method), call.request.encode_to_vec().into());
        let mut previews = PreviewServiceClient::new(channel);
        previews.preview(PreviewRequest { method, request }).await.map(drop)
    } else {
        read(channel, call, last_event, &mut answer).await?
    };
    if let Err(status) = ended {
        // An overloaded node would otherwise look like a leak.
        ensure!(status.code() != Code::Unavailable, "{call}: {status}");
        let info = status.get_details_error_info().with_context(|| format!("{call}: {status}"))?;
        let mut details = BTreeMap::from_iter(info.metadata);
        details.retain(|key, _| !["log_index", "term"].contains(&key.as_str()));
        answer.insert("error.code".to_owned(), vec![format!("{:?}", status.code())]);
        answer.insert("error.details".to_owned(), vec![without_times(&format!("{details:?}"))]);
        answer.insert("error".to_owned(), vec![info.reason, without_times(status.message())]);
    }
    Ok(answer)
}

/// Removes the Unix times in milliseconds from a text.
fn without_times(text: &str) -> String {
    let is_time = |digits: &&str| digits.len() == 13;
    let times = text.split(|letter: char| !letter.is_ascii_digit()).filter(is_time);
    times.fold(text.to_owned(), |text, time| text.replace(time, "TIME"))
}

/// Reads a response to its end, and a feed until it has passed the journal's last event.
async fn read(
    channel: Channel,
    call: &Call,
    last_event: u64,
    answer: &mut Answer,
) -> anyhow::Result<Result<(), Status>> {
    let (mut client, path) = (Grpc::new(channel), format!("/{}", rpc(&call.method)).parse()?);
    client.ready().await?;
    let (request, codec) = (Request::new(call.request.clone()), Dynamic(call.method.output()));
    let messages = async {
        let mut messages = client.server_streaming(request, path, codec).await?.into_inner();
        while let Some(message) = messages.message().await? {
            add_fields("", &message, answer);
            let through = message.get_field_by_name("through_event").and_then(|it| it.as_u64());
            if through >= Some(last_event) {
                break;
            }
        }
        Ok(())
    };
    Ok(messages.await)
}

pub(super) fn flatten(message: &DynamicMessage) -> Answer {
    let mut fields = Answer::new();
    add_fields("", message, &mut fields);
    fields
}

fn add_fields(prefix: &str, message: &DynamicMessage, to: &mut Answer) {
    for (field, value) in message.fields().filter(|(field, _)| !IGNORED.contains(&field.name())) {
        let path = format!("{prefix}{}", field.name());
        for item in value.as_list().unwrap_or(std::slice::from_ref(value)) {
            let shown = match item {
                // The node signs a copy of the response's other fields with its own key.
                Value::Message(inner) if inner.descriptor().name() == "SignedDocument" => continue,
                Value::Message(inner) => {
                    add_fields(&format!("{path}."), inner, to);
                    "present".to_owned()
                }
                // No two registries have the same times and log indexes, but both must have one.
                _ if path.ends_with("_ms") || path.ends_with("log_index") => "present".to_owned(),
                _ => format!("{item:?}"),
            };
            to.entry(path.clone()).or_default().push(shown);
        }
    }
}

/// Encodes any request, and decodes responses of this type.
#[derive(Clone)]
struct Dynamic(MessageDescriptor);

impl Codec for Dynamic {
    type Encode = DynamicMessage;
    type Decode = DynamicMessage;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        self.clone()
    }

    fn decoder(&mut self) -> Self {
        self.clone()
    }
}

impl Encoder for Dynamic {
    type Item = DynamicMessage;
    type Error = Status;

    fn encode(&mut self, request: DynamicMessage, to: &mut EncodeBuf<'_>) -> Result<(), Status> {
        request.encode(to).map_err(|error| Status::internal(error.to_string()))
    }
}

impl Decoder for Dynamic {
    type Item = DynamicMessage;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<DynamicMessage>, Status> {
        let decoded = DynamicMessage::decode(self.0.clone(), from);
        decoded.map(Some).map_err(|error| Status::internal(error.to_string()))
    }
}
