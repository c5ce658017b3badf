//! Decides what happens to a write whose caller gave no request id.
//!
//! A random id protects only the retries of one call. A restarted program would get another id and
//! book the write again, so only the writes in `proto/natural-keys.txt` get a random id.

use std::fmt;
use std::sync::Arc;

use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use registry_core::ids::new_request_id;
use registry_wording::text;
use rust_decimal::Decimal;
use sha2::{Digest as _, Sha256};

use crate::error::ClientError;
use crate::transport::connect::Connector;
use crate::transport::write_tracker;

const NATURAL_KEYS: &str = include_str!("../../../proto/natural-keys.txt");

/// A program's own function that names its writes. See [`crate::Cluster::with_request_ids`].
#[derive(Clone)]
pub struct RequestIdSource(pub(crate) Arc<NameWrite>);

type NameWrite = dyn Fn([u8; 32]) -> Result<String, ClientError> + Send + Sync;

impl fmt::Debug for RequestIdSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RequestIdSource").finish_non_exhaustive()
    }
}

/// Returns the id for a request that has no id. `path` is the HTTP path of the RPC, and `body` is
/// the encoded request.
pub(crate) fn choose(
    connector: &Connector,
    path: &str,
    body: &[u8],
) -> Result<String, ClientError> {
    let call = path.trim_start_matches("/registry.v1.");
    // A previewed write is never sent, so it cannot book anything.
    if has_natural_key(call, body) || write_tracker::blocks_writes() {
        return new_request_id();
    }
    let Some(source) = connector.request_id_source() else {
        return Err(ClientError::Setup(text!(
            "{call} was not sent, because it has no request_id, and repeating it would book it \
             again. Choose an id for this operation, store it in your own records, and give it as \
             request_id in every attempt"
        )));
    };
    source.0(content_hash(body))
}

/// Hashes the values in an encoded request, but neither their places nor their spelling. A write
/// and its proposal therefore have the same hash, and so have the amounts `402` and `402.00`.
///
/// Two different writes with the same values get one hash too. The registry then refuses the second
/// write under the first write's id, which is safer than booking a write twice.
fn content_hash(body: &[u8]) -> [u8; 32] {
    let mut values = value_hashes(body);
    values.sort_unstable();
    Sha256::digest(values.as_flattened()).into()
}

/// Returns the hash of a number or a text, or the hashes of all values in a message.
fn value_hashes(value: &[u8]) -> Vec<[u8; 32]> {
    let number = str::from_utf8(value).ok().and_then(|text| Decimal::from_str_exact(text).ok());
    if let Some(number) = number {
        return vec![Sha256::digest(number.normalize().to_string()).into()];
    }
    let (mut hashes, mut rest) = (Vec::new(), value);
    while !rest.is_empty() {
        let Some((_, mut field, wire_type)) = next_field(&mut rest) else {
            return vec![Sha256::digest(value).into()];
        };
        match wire_type == WireType::LengthDelimited && decode_varint(&mut field).is_ok() {
            true => hashes.extend(value_hashes(field)),
            false => hashes.push(Sha256::digest(field).into()),
        }
    }
    hashes
}

/// Consumes a field of an encoded message, and returns its number, its bytes and its wire type.
fn next_field<'a>(message: &mut &'a [u8]) -> Option<(u32, &'a [u8], WireType)> {
    let (number, wire_type) = decode_key(message).ok()?;
    let start = *message;
    skip_field(wire_type, number, message, DecodeContext::default()).ok()?;
    Some((number, &start[..start.len() - message.len()], wire_type))
}

fn has_natural_key(call: &str, body: &[u8]) -> bool {
    let mut lines = NATURAL_KEYS.lines().map(str::split_whitespace);
    lines.any(|mut words| {
        words.next() == Some(call)
            && words.next().is_none_or(|field| {
                let number = field.split_once('=').and_then(|(_, number)| number.parse().ok());
                number.is_some_and(|number| has_field(body, number))
            })
    })
}

/// Returns whether an encoded message has a field. Protobuf leaves out an empty text.
fn has_field(mut message: &[u8], number: u32) -> bool {
    std::iter::from_fn(|| next_field(&mut message)).any(|(found, ..)| found == number)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use prost::Message as _;
    use registry_proto::registry::{DepositRequest, ProposeRequest, RequestWithdrawalRequest};

    use super::*;
    use crate::transport::fake_node::{FakeNode, Script};
    use crate::{RegistryClient, TwoOfficers, WriteTracker};

    fn needs_id<T>(outcome: Result<T, ClientError>) -> bool {
        matches!(outcome, Err(ClientError::Setup(why)) if why.contains("request_id"))
    }

    #[tokio::test]
    async fn only_a_write_with_a_natural_key_is_sent_without_the_callers_id() {
        let node = FakeNode::start(Script::default()).await;
        let addresses = std::slice::from_ref(&node.address);
        let client = RegistryClient::new(Connector::plaintext(addresses, Duration::from_secs(20)));
        let withdrawal = RequestWithdrawalRequest::default;
        let deposit = DepositRequest { amount_yuan: "5.00".to_owned(), ..Default::default() };
        let officers = TwoOfficers::new(client.clone(), client.clone());
        assert!(needs_id(client.request_withdrawal(withdrawal()).await));
        assert!(needs_id(client.deposit(deposit.clone()).await));
        assert!(needs_id(officers.suspend_day("", "2021-12-16").await));
        assert!(node.asked().is_empty());

        let named = RequestWithdrawalRequest { request_id: "w-1".to_owned(), ..withdrawal() };
        let referenced = DepositRequest { bank_reference: "in-1".to_owned(), ..deposit };
        assert!(!needs_id(client.request_withdrawal(named).await));
        assert!(!needs_id(client.deposit(referenced).await));
        let previewed = WriteTracker::until_first_write(client.request_withdrawal(withdrawal()));
        assert!(previewed.await.is_none());
    }

    #[test]
    fn a_write_has_the_hash_of_its_proposal_however_its_amount_is_spelled() {
        let hashes = |amount: &str, account_id| {
            let amount_yuan = amount.to_owned();
            let write = RequestWithdrawalRequest { account_id, amount_yuan, ..Default::default() };
            let content = write.encode_to_vec();
            let proposal = ProposeRequest { content: content.clone().into(), ..Default::default() };
            [content, proposal.encode_to_vec()].map(|body| content_hash(&body))
        };
        let [write, proposal] = hashes("402", 1);
        assert_eq!(write, proposal);
        for same in ["402.0", "402.00", "0402"] {
            assert_eq!(hashes(same, 1), hashes("402", 1), "{same}");
        }
        for other in [hashes("402.01", 1), hashes("4020", 1), hashes("402", 2)] {
            assert!(other.iter().all(|hash| !hashes("402", 1).contains(hash)));
        }
    }

    #[test]
    fn a_call_that_is_not_listed_needs_an_id() {
        assert!(has_natural_key("AccountService/OpenAccount", &[]));
        assert!(!has_natural_key("AccountService/Open", &[]));
    }
}
