//! `journal policy page`: writes the HTML page that verifies proof certificates offline.
//!
//! The page's sources are in `client/browser/verifier`. This module joins their committed bundle with a
//! policy and the Chinese texts, so building the program needs no Node.js.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use data_encoding::BASE64;
use registry_client::proto::ListPoliciesRequest;
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_presentation::language::{self, Language};
use registry_presentation::output::{Page, Record};
use registry_support::output_file::{self, Audience};
use registry_support::text::decode_text;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::claim::WORDINGS;
use super::encumbrances::OTHER_QUANTITIES;
use super::paper::LABELS;
use super::policy::sha256;
use super::{client, text};

const FRAME: &str = include_str!("../../../../browser/verifier/page.html");
const STYLE: &str = include_str!("../../../../browser/verifier/style.css");
const SCRIPT: &str = include_str!("../../../../browser/verifier/vendor/bundle.js");
const LICENCES: &str = include_str!("../../../../browser/verifier/vendor/licences.txt");

#[derive(Debug, Args)]
pub struct VerifierPage {
    /// HTML file to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: PathBuf,
    /// Policy file to put into the page instead of the policy in force; works offline.
    #[arg(long, value_name = "FILE")]
    policy: Option<PathBuf>,
}

impl VerifierPage {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        output_file::must_be_new(&self.out)?;
        let policy = match &self.policy {
            Some(file) => text::policy(file)?.1,
            None => policy_in_force(global).await?.context(
                "no page was written, because no policy (file of verification keys) is in \
                 force: see `registryctl runbook checkpoints`",
            )?,
        };
        output_file::create_new(&self.out, render(&policy).as_bytes(), Audience::Public)?;
        let record = Record::default()
            .with("file", self.out.display().to_string())
            .with("policy_sha256", sha256(&policy));
        let headline =
            "the verifier page is saved: open it in a browser, and drop a proof certificate on it";
        Ok(Page::default().with_headline(headline.to_owned()).one(record))
    }
}

/// Returns the policy in force, as `journal policy hash` would read it from a file. The
/// read is always confirmed by a quorum, because the page cannot show that its policy may be stale.
pub async fn policy_in_force(global: &Global) -> Result<Option<String>> {
    let policies = client(global)?.list_policies(ListPoliciesRequest::default()).await?.policies;
    let in_force = policies.last().filter(|last| !last.ended);
    Ok(in_force.map(|it| text::normalized(&decode_text(it.policy.as_bytes()))))
}

/// Returns the page that verifies proof certificates under `policy`, which must be normalized.
pub fn render(policy: &str) -> String {
    // A browser converts line endings before it hashes a style or a script, and Git may have
    // checked the sources out with Windows line endings.
    let [style, script] = [STYLE, SCRIPT].map(|source| source.replace("\r\n", "\n"));
    let [style_hash, script_hash] = [&style, &script].map(|it| BASE64.encode(&Sha256::digest(it)));
    // Without `<`, no comment in the policy can close the element that holds the settings.
    let settings = settings(policy).to_string().replace('<', r"\u003c");
    let filling = [script_hash, style_hash, style, settings, script, String::new()];
    // Fill the template in one pass, because the policy could contain the placeholder.
    let pieces = FRAME.split("<!--here-->").zip(&filling);
    pieces.flat_map(|(frame, filled)| [frame, filled.as_str()]).collect()
}

/// Returns the data that the page's script reads. `client/browser/verifier/settings.js` describes it.
fn settings(policy: &str) -> Value {
    let both = |text: &str| json!({ "zh": Language::Zh.say(text), "en": text });
    let wordings = WORDINGS.map(|(name, wording)| {
        let limits: Vec<Value> = wording.limits.iter().copied().map(both).collect();
        (name, json!({ "title": both(wording.title), "limits": limits }))
    });
    let encumbrances = OTHER_QUANTITIES.map(|(key, words, _)| (key, both(words)));
    let [sentences, mut fields] = language::for_verifier();
    fields.retain(|name, _| SCRIPT.contains(name.as_str()));
    json!({
        "policy": policy,
        "wordings": BTreeMap::from(wordings),
        "encumbrances": BTreeMap::from(encumbrances),
        "labels": *LABELS,
        "sentences": sentences,
        "fields": fields,
        "licences": LICENCES,
    })
}
