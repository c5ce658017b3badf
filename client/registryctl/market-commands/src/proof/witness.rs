//! Requests a cosignature from an external witness (c2sp.org/tlog-witness).

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use data_encoding::BASE64;
use hyper::StatusCode;
use hyper::body::Bytes;
use registry_client::proof::{NamedKey, NoteSignature, SignedCheckpoint};
use registry_presentation::say;

use super::source::Source;
use super::web;

/// Maximum number of attempts to get a cosignature. A request must state the log size that the
/// witness signed last. If that size is wrong, the witness returns the right size, but the other
/// city's publisher may change it again before the retry.
const ATTEMPTS: usize = 3;
/// The delays before each retry of a request. Three requests of at most 15 s each and these delays
/// fit into the minute between two runs of the publisher.
const RETRY_DELAYS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(3)];

/// The witness has already signed a newer checkpoint, sent by the other city's publisher.
#[derive(Debug, thiserror::Error)]
#[error("the witness has already signed a newer checkpoint")]
pub(super) struct Overtaken;

pub(super) async fn cosignature(
    (url, key): (&str, &NamedKey),
    signed: &SignedCheckpoint,
    source: &Source<'_>,
    mut old: u64,
) -> Result<NoteSignature> {
    let (size, text) = (signed.checkpoint.size, signed.checkpoint.to_string());
    for _ in 0..ATTEMPTS {
        if old > size {
            bail!(Overtaken);
        }
        let proof = source.with_tree(size, |tree| tree.proof_from(old)).await?;
        let hashes = proof.iter().map(|hash| BASE64.encode(hash));
        let head: Vec<String> =
            [["old", &old.to_string()].join(" ")].into_iter().chain(hashes).collect();
        let body = head.join("\n") + "\n\n" + &signed.to_string();
        let (status, answer) = add_checkpoint(url, &body).await?;
        let answer = String::from_utf8_lossy(&answer);
        match (status, answer.trim().parse()) {
            (StatusCode::OK, _) => {
                let mut lines = answer.lines().filter_map(|line| line.parse().ok());
                let own = lines.find(|line| key.signed_at_s(&text, line).is_some());
                return own.context(
                    "the witness's response contains no valid signature by the witness's key",
                );
            }
            (StatusCode::CONFLICT, Ok(last)) if last != old => old = last,
            (StatusCode::CONFLICT, Ok(_)) | (StatusCode::UNPROCESSABLE_ENTITY, _) => {
                bail!("the witness has signed a conflicting history of this log")
            }
            (status, _) => bail!(say!("the witness returned the HTTP status {status}")),
        }
    }
    bail!("other publishers keep sending the witness newer checkpoints of this log")
}

/// Sends the request, and repeats it while the witness is busy or unreachable. Repeating is safe: a
/// witness that has already processed the request responds with the log size that it has now
/// signed.
async fn add_checkpoint(url: &str, body: &str) -> Result<(StatusCode, Bytes)> {
    let mut delays = RETRY_DELAYS.into_iter();
    loop {
        let response = web::ask(url, "add-checkpoint", Some(body.to_owned())).await;
        let is_final = response.as_ref().is_ok_and(|(status, _)| !is_temporary(*status));
        match delays.next() {
            Some(delay) if !is_final => tokio::time::sleep(delay).await,
            _ => return response,
        }
    }
}

fn is_temporary(status: StatusCode) -> bool {
    status.is_server_error()
        || [StatusCode::TOO_MANY_REQUESTS, StatusCode::REQUEST_TIMEOUT].contains(&status)
}
