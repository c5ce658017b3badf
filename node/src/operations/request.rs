//! Builds the ledger's record of a client request: its id and a hash of its content.

use prost::Message;
use registry_ledger::{Command, Rejection, Request, Sha256};
use registry_proto::registry::{SettleTradeRequest, SubmitTradesRequest};
use registry_proto::storage::{AdmitNode, Approve, CertifyStatement, IssuePledgeCertificate};

use super::control;
use crate::decode::settlement::{self, chunk};
use crate::decode::{canonical, cluster, fields, proof};

type DecodedRequest = Result<(Request, Command), Rejection>;

/// Validates the request id and hashes the request, so that a retry can be recognised. The message
/// is hashed as it was sent, and also in its canonical form if that form differs.
pub(super) fn request(tag: u32, id: &str, message: &impl Message) -> Result<Request, Rejection> {
    let id = fields::request_id(id)?;
    let content = message.encode_to_vec();
    let canonical = canonical::command(tag, &content);
    let canonical = canonical.map(|content| Box::new(fingerprint(tag, &content)));
    Ok(Request { canonical, ..Request::new(id, fingerprint(tag, &content)) })
}

/// Computes a request's fingerprint, which is the hash that matches a retry to its stored response.
///
/// The hash covers the command's tag (its field number in `storage.v1.LogCommand`) and the protobuf
/// encoding of the request. Since rules version 5, the canonical form is hashed. Responses stored
/// before that are found by the hash of the request as it was written.
///
/// The tag distinguishes commands that share a message type, such as clearing a day and finalizing
/// it.
pub(super) fn fingerprint(tag: u32, content: &[u8]) -> [u8; 32] {
    Sha256::new().chain_update(tag.to_be_bytes()).chain_update(content).finalize()
}

/// Decodes a chunk of trades. The request's hash covers the chunk's bytes, which can be large and
/// are hashed without copying.
pub(super) fn submit_trades(tag: u32, message: &SubmitTradesRequest) -> DecodedRequest {
    let id = fields::request_id(&message.request_id)?;
    let (chunk, is_canonical) = chunk::chunk(&message.chunk)?;
    let canonical = if is_canonical { None } else { canonical::chunk(&message.chunk) };
    let canonical = canonical.map(|content| Box::new(fingerprint(tag, &content)));
    let fingerprint = fingerprint(tag, &message.chunk);
    Ok((Request { canonical, ..Request::new(id, fingerprint) }, Command::SubmitTrades(chunk)))
}

/// Decodes a single trade, the most frequent request. Only its price can be written in several
/// ways, so the canonical form is computed only if the price is not canonical.
pub(super) fn settle_trade(tag: u32, message: &SettleTradeRequest) -> DecodedRequest {
    let price = message.trade.as_ref().map(|trade| trade.price_yuan.as_str());
    let request = match price.is_none_or(canonical::is_canonical_yuan) {
        false => request(tag, &message.request_id, message)?,
        true => {
            let id = fields::request_id(&message.request_id)?;
            Request::new(id, fingerprint(tag, &message.encode_to_vec()))
        }
    };
    Ok((request, settlement::settle_trade(message)?))
}

/// Decodes an approval. The request's hash covers only the client's fields, and not the proposal's
/// content that the node added.
pub(super) fn approve(tag: u32, message: &Approve) -> DecodedRequest {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, control::approve(message)?))
}

/// Decodes the command that admits a node. The request's hash covers only the client's fields, and
/// not the storage id that the leader added.
pub(super) fn admit_node(tag: u32, message: &AdmitNode) -> DecodedRequest {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, cluster::add_learner(message)?))
}

/// Decodes a request for a pledge's certificate. The request's hash covers only the client's fields,
/// and not the time that the leader added.
pub(super) fn issue_pledge_certificate(
    tag: u32,
    message: &IssuePledgeCertificate,
) -> DecodedRequest {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, proof::dated_pledge(message)?))
}

/// Decodes a request to certify an account statement. The request's hash covers only the client's
/// fields, and not the totals that the leader added.
pub(super) fn certify_statement(tag: u32, message: &CertifyStatement) -> DecodedRequest {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, proof::statement(message)?))
}
