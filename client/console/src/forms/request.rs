//! A request that was entered in a form, as it is stored on disk. `docs/formats.md` describes the
//! format.

use registry_client::hex;
use registry_presentation::language::Language;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::filling::Entered;

/// The version of the stored format.
pub(super) const FORMAT: u32 = 1;
pub(super) const MINUTE_MS: i64 = 60_000;
pub(super) const DAY_MS: i64 = 24 * 60 * MINUTE_MS;
/// A draft can be confirmed for this long. After that, what it shows may be out of date.
pub(super) const DRAFT_LIFETIME_MS: i64 = 30 * MINUTE_MS;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum State {
    /// The request was shown to the person, who has not confirmed it. Nothing was sent.
    #[default]
    Draft,
    /// The request was confirmed, and may or may not have been applied.
    Unknown,
    /// The registry applied the request.
    Done,
    /// The request was not applied, and never will be.
    Refused,
    /// A command with several steps failed, and its earlier steps may have been applied.
    Stopped,
    /// The outcome is still unknown, and the person has stopped the attempts to find it out.
    Abandoned,
}

/// A file that the person uploaded.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Upload {
    /// The name of the file on the person's computer.
    pub name: String,
    /// The name of the copy in the request's folder.
    pub stored: String,
    pub(super) sha256: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Request {
    pub format: u32,
    /// The request id that every attempt sends.
    pub id: String,
    pub command: String,
    /// The whole command line, with all names resolved to numbers.
    pub line: Vec<String>,
    pub(super) uploads: Vec<Upload>,
    /// The names of the files that the command writes into the request's folder.
    pub(super) outputs: Vec<String>,
    /// What the person typed, for opening the form again.
    pub(super) entered: Entered,
    /// A hash of what the person asked for. Two requests with the same hash are probably one
    /// request that was entered twice.
    pub(super) intent: String,
    /// What the person was shown before the confirmation.
    pub(super) review: Value,
    pub language: Language,
    /// The secret in the address of the printable page.
    pub(super) print_key: String,
    pub(super) created_at_ms: i64,
    pub(super) confirmed_at_ms: Option<i64>,
    /// The number of attempts that were begun.
    pub(super) attempts: u32,
    pub state: State,
    /// The result of the last attempt, formatted for the page.
    pub(super) result: Value,
    /// The proposal that the request created.
    #[serde(default)]
    pub(super) proposal_id: Option<u64>,
    /// The error of the last attempt.
    pub(super) fault: Value,
}

impl Request {
    /// Hashes everything that the person saw and everything that will be sent.
    pub(super) fn content_sha256(&self) -> String {
        sha256(json!([self.id, self.line, self.uploads, self.review]).to_string().as_bytes())
    }

    pub(super) fn is_expired_draft(&self, now_ms: i64) -> bool {
        self.state == State::Draft && (now_ms - self.created_at_ms).abs() > DRAFT_LIFETIME_MS
    }
}

pub(super) fn sha256(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}
