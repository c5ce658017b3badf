//! Calls the gRPC methods that `registryctl` does not use, as a generated client would.

use anyhow::{Context as _, bail};
use futures::{StreamExt as _, stream};
use prost::{Message, Name};
use prost_reflect::{DescriptorPool, DynamicMessage, Kind, ReflectMessage as _, Value as Field};
use registry_chaos_tests::cluster::Cluster;
use registry_client::proto::pledge_service_client::PledgeServiceClient;
use registry_client::proto::proof_service_client::ProofServiceClient;
use registry_client::proto::settlement_service_client::SettlementServiceClient;
use registry_client::proto::{CertifyPledgeRequest, SettleTradeRequest, VerifyPledgeRequest};
use serde_json::{Map, Value, json};
use tonic::Status;
use tonic_types::StatusExt as _;

use crate::transcript::Outcome;

/// Calls the leader with `METHOD REQUEST...`. The outcome's exit code is the gRPC status code.
pub(crate) async fn call(
    cluster: &Cluster,
    user: &str,
    arguments: &[String],
) -> anyhow::Result<Outcome> {
    let protos = DescriptorPool::decode(registry_proto::DESCRIPTORS)?;
    let channel = cluster.channel(user, cluster.leader().await?.node_id).await?;
    match arguments {
        [method, request] if method == "SettleTrade" => {
            let request: SettleTradeRequest = parse(&protos, request)?;
            let reply = SettlementServiceClient::new(channel).settle_trade(request).await;
            outcome(&protos, vec![reply.map(tonic::Response::into_inner)])
        }
        [method, request] if method == "CertifyPledge" => {
            let request: CertifyPledgeRequest = parse(&protos, request)?;
            let reply = ProofServiceClient::new(channel).certify_pledge(request).await;
            outcome(&protos, vec![reply.map(tonic::Response::into_inner)])
        }
        [method, requests @ ..] if method == "VerifyPledges" => {
            let requests = requests.iter().map(|request| parse(&protos, request));
            let requests = requests.collect::<anyhow::Result<Vec<VerifyPledgeRequest>>>()?;
            match PledgeServiceClient::new(channel).verify_pledges(stream::iter(requests)).await {
                Ok(replies) => outcome(&protos, replies.into_inner().collect().await),
                Err(status) => outcome::<VerifyPledgeRequest>(&protos, vec![Err(status)]),
            }
        }
        _ => bail!("unknown method, or the wrong number of requests"),
    }
}

/// Parses a request such as `date=2025-12-12,trade.trade_number=5`.
fn parse<M: Name + Default>(protos: &DescriptorPool, text: &str) -> anyhow::Result<M> {
    let mut request = empty::<M>(protos)?;
    for assignment in text.split(',') {
        let (path, value) = assignment.split_once('=').context("expected FIELD=VALUE")?;
        set(&mut request, path, value).with_context(|| path.to_owned())?;
    }
    Ok(request.transcode_to()?)
}

fn empty<M: Name>(protos: &DescriptorPool) -> anyhow::Result<DynamicMessage> {
    Ok(DynamicMessage::new(protos.get_message_by_name(&M::full_name()).context(M::NAME)?))
}

fn set(message: &mut DynamicMessage, path: &str, text: &str) -> anyhow::Result<()> {
    if let Some((name, rest)) = path.split_once('.') {
        let inner = message.get_field_by_name_mut(name).and_then(Field::as_message_mut);
        return set(inner.context("no such message field")?, rest, text);
    }
    let field = message.descriptor().get_field_by_name(path).context("no such field")?;
    let value = match field.kind() {
        Kind::String => Field::String(text.to_owned()),
        Kind::Int64 => Field::I64(text.parse()?),
        Kind::Uint32 => Field::U32(text.parse()?),
        Kind::Uint64 => Field::U64(text.parse()?),
        Kind::Enum(_) => Field::EnumNumber(text.parse()?),
        other => bail!("a transcript cannot set a field of type {other:?}"),
    };
    message.set_field(&field, value);
    Ok(())
}

fn outcome<M: Name + Message>(
    protos: &DescriptorPool,
    replies: Vec<Result<M, Status>>,
) -> anyhow::Result<Outcome> {
    let mut outcome = Outcome::default();
    for reply in replies {
        match reply {
            Ok(reply) => {
                let mut message = empty::<M>(protos)?;
                message.transcode_from(&reply)?;
                outcome.output.push(to_json(&Field::Message(message)));
            }
            Err(status) => {
                let reason = status.get_details_error_info().map(|info| info.reason);
                outcome.exit_code = status.code().into();
                outcome.error = Some(json!({ "reason": reason }));
            }
        }
    }
    Ok(outcome)
}

/// Keeps the fields that are on the wire, so a field that a later release sets is an additional key.
fn to_json(value: &Field) -> Value {
    match value {
        Field::Message(message) => {
            let fields =
                message.fields().map(|(field, value)| (field.name().into(), to_json(value)));
            fields.collect::<Map<_, _>>().into()
        }
        Field::List(items) => items.iter().map(to_json).collect(),
        Field::Bool(value) => json!(value),
        Field::EnumNumber(number) | Field::I32(number) => json!(number),
        Field::I64(number) => json!(number),
        Field::U32(number) => json!(number),
        Field::U64(number) => json!(number),
        Field::String(text) => json!(text),
        // The bytes in these replies are encoded sentences and hashes.
        _ => json!("bytes"),
    }
}
