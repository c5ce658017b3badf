//! A participant's signature of a command. Every node checks it when it applies the command, so
//! a leader that was taken over cannot forge what a role must sign.

use prost::Message as _;
use registry_ledger::{Reason, Rejection, Request, Signed};
use registry_proof::request::RequestSignature;
use registry_proto::storage::Signature;
use registry_proto::storage::log_command::Command as Wire;

use super::table;

const FIELD: &str = "signature";

/// Key and signature, with the request's bytes as its event keeps them.
pub(super) fn read(
    wire: &Wire,
    signature: &Signature,
) -> Result<(RequestSignature, Vec<u8>), Rejection> {
    let malformed = |text| Rejection::new(Reason::Malformed, FIELD, text);
    let request = match wire {
        Wire::SubmitTrades(_) => Vec::new(),
        Wire::SubmitManifest(request) => request.encode_to_vec(),
        Wire::Approve(approve) => approve.request.clone().unwrap_or_default().encode_to_vec(),
        Wire::AcceptPledge(request) | Wire::AcceptSubstitution(request) => request.encode_to_vec(),
        Wire::ReleasePledge(request) => request.encode_to_vec(),
        Wire::DeclareDefault(request) => request.encode_to_vec(),
        _ => return Err(malformed("this call takes no signature; send it without")),
    };
    let read = RequestSignature::from_bytes(&signature.key_and_signature);
    Ok((read.ok_or_else(|| malformed("a key with its signature has 96 bytes"))?, request))
}

/// The request with what the ledger needs to know of its signature.
pub(super) fn add(
    wire: &Wire,
    signature: &Signature,
    asked: Request,
) -> Result<Request, Rejection> {
    let (read, request) = read(wire, signature)?;
    let cluster_id = &signature.cluster_id;
    let signed = Signed {
        operation: table::tag(wire),
        request,
        key: read.key.0,
        signature: read.signature,
        made_for: read.fits(cluster_id, &asked.fingerprint).then(|| cluster_id.clone()),
    };
    Ok(Request { signed: Some(Box::new(signed)), ..asked })
}
