//! Asks a witness from outside to cosign (c2sp.org/tlog-witness).

use anyhow::{Context as _, Result, bail};
use data_encoding::BASE64;
use hyper::StatusCode;
use registry_client::proof::{NamedKey, NoteSignature, SignedCheckpoint};

use super::source::Source;
use super::web;

/// The witness says what it signed last when it is told another size; the other city's publisher
/// may come between.
const ATTEMPTS: usize = 3;

/// The witness has signed a later checkpoint already, of the other city's publisher.
#[derive(Debug, thiserror::Error)]
#[error("it has signed a later checkpoint already")]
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
        let (status, answer) = web::ask(url, "add-checkpoint", Some(body)).await?;
        let answer = String::from_utf8_lossy(&answer);
        match (status, answer.trim().parse()) {
            (StatusCode::OK, _) => {
                let mut lines = answer.lines().filter_map(|line| line.parse().ok());
                let own = lines.find(|line| key.signed_at_s(&text, line).is_some());
                return own.context("its answer has no signature of its key");
            }
            (StatusCode::CONFLICT, Ok(last)) if last != old => old = last,
            (StatusCode::CONFLICT | StatusCode::UNPROCESSABLE_ENTITY, _) => {
                bail!("it has signed another history of this log")
            }
            (status, _) => bail!("it answers {status}"),
        }
    }
    bail!("others keep it busy with this log")
}
