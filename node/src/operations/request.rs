//! A client's request: its id and a hash of its content.

use prost::Message;
use registry_ledger::{Command, Rejection, Request};
use registry_proto::registry::{SettleTradeRequest, SubmitTradesRequest};
use registry_proto::storage::{AdmitNode, Approve, CertifyStatement};
use sha2::{Digest as _, Sha256};

use super::control;
use crate::decode::{canonical, chunk, cluster, fields, proof, settlement};

type Asked = Result<(Request, Command), Rejection>;

/// The request that a message is.
pub(super) fn request(tag: u32, id: &str, message: &impl Message) -> Result<Request, Rejection> {
    let id = fields::request_id(id)?;
    let content = message.encode_to_vec();
    let canonical = canonical::command(tag, &content);
    let canonical = canonical.map(|content| Box::new(fingerprint(tag, &content)));
    Ok(Request { canonical, ..Request::new(id, fingerprint(tag, &content)) })
}

/// What a remembered answer knows its request by: the command's tag, which is its field in
/// `storage.v1.LogCommand`, and the request as Protocol Buffers encode it. Since version 5 of
/// the rules the canonical form counts; answers from before are found by the written one.
///
/// The tag keeps apart commands whose messages have the same type, such as clearing a day
/// and making it final.
pub(super) fn fingerprint(tag: u32, content: &[u8]) -> [u8; 32] {
    Sha256::new().chain_update(tag.to_be_bytes()).chain_update(content).finalize().into()
}

/// The chunk's own bytes are the content; they can be large, so they are hashed where they
/// lie.
pub(super) fn chunk(tag: u32, message: &SubmitTradesRequest) -> Asked {
    let id = fields::request_id(&message.request_id)?;
    let (chunk, is_canonical) = chunk::chunk(&message.chunk)?;
    let canonical = if is_canonical { None } else { canonical::chunk(&message.chunk) };
    let canonical = canonical.map(|content| Box::new(fingerprint(tag, &content)));
    let fingerprint = fingerprint(tag, &message.chunk);
    Ok((Request { canonical, ..Request::new(id, fingerprint) }, Command::SubmitTrades(chunk)))
}

/// A trade that is settled by itself, the request of which there are most: only its price
/// can be written in more than one way.
pub(super) fn single_trade(tag: u32, message: &SettleTradeRequest) -> Asked {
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

/// The content was added by a node and is no part of what was asked.
pub(super) fn approval(tag: u32, message: &Approve) -> Asked {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, control::approve(message)?))
}

/// The data folder's id was added by a node and is no part of what was asked.
pub(super) fn newcomer(tag: u32, message: &AdmitNode) -> Asked {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, cluster::add_learner(message)?))
}

/// So were the figures.
pub(super) fn statement(tag: u32, message: &CertifyStatement) -> Asked {
    let asked = message.request.clone().unwrap_or_default();
    Ok((request(tag, &asked.request_id, &asked)?, proof::statement(message)?))
}
