//! Checks a participant's signature on a command. Every node checks it when applying the command,
//! so a compromised leader cannot forge a command that a role must sign.

use prost::Message as _;
use registry_ledger::{Reason, Rejection, Request, Signed};
use registry_proof::request::RequestSignature;
use registry_proto::storage::Signature;
use registry_proto::storage::log_command::Command as Wire;

use super::messages;

const FIELD: &str = "signature";

/// Parses the public key and the signature. Also returns the request's bytes, as the journal's
/// event will store them.
pub(super) fn read(
    wire: &Wire,
    signature: &Signature,
) -> Result<(RequestSignature, Vec<u8>), Rejection> {
    let malformed = |text| Rejection::new(Reason::Malformed, FIELD, text);
    let request = match wire {
        Wire::SubmitTrades(_) => Vec::new(),
        Wire::SubmitManifest(request) => request.encode_to_vec(),
        Wire::Approve(approve) => approve.request.clone().unwrap_or_default().encode_to_vec(),
        Wire::AcceptPledge(request)
        | Wire::AcceptSubstitution(request)
        | Wire::ReleaseWholePledge(request) => request.encode_to_vec(),
        Wire::ReleasePledge(request) | Wire::ReleasePartOfPledge(request) => {
            request.encode_to_vec()
        }
        Wire::DeclareDefault(request) | Wire::CorrectClaim(request) => request.encode_to_vec(),
        Wire::AmendPledge(request) => request.encode_to_vec(),
        Wire::DraftPledge(request) => request.encode_to_vec(),
        Wire::DeclareEmissions(request) => request.encode_to_vec(),
        _ => {
            return Err(malformed(messages::signature_not_accepted()));
        }
    };
    let read = RequestSignature::from_bytes(&signature.key_and_signature);
    Ok((read.ok_or_else(|| malformed(messages::invalid_signature()))?, request))
}

/// Verifies the signature and attaches the result to the request for the ledger.
pub(super) fn add(
    wire: &Wire,
    signature: &Signature,
    asked: Request,
) -> Result<Request, Rejection> {
    let (read, request) = read(wire, signature)?;
    let cluster_id = &signature.cluster_id;
    let signed = Signed {
        operation: wire.tag(),
        request,
        key: read.key.0,
        signature: read.signature,
        made_for: read.fits(cluster_id, &asked.fingerprint).then(|| cluster_id.clone()),
    };
    Ok(Request { signed: Some(Box::new(signed)), ..asked })
}
