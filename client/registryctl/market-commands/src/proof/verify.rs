//! `verify`: checks a proof certificate against a policy, offline. Other signed documents are passed
//! to their own checks.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use registry_audit::{Event, EventKind as What};
use registry_client::proof::{Cosigned, Policy, SignedCheckpoint};
use registry_command_context::duration::Period;
use registry_command_context::exit::CERTIFICATE_REFUSED;
use registry_command_context::files;
use registry_command_context::node_signed::{NodeSigned, VerifyDocument};
use registry_presentation::language::say;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::words::moment;
use registry_support::errors::{Coded, Usage};
use registry_support::text::read_text;
use time::OffsetDateTime;

use super::claim::Claim;
use super::policy::follows;
use super::text;
use crate::compliance::document;

/// Verify a proof certificate or another signed document; works offline.
///
/// A proof certificate needs --policy. A compliance notice or certificate, a recovery report, a
/// sealed override, a drill report and a backup folder need --peer-ca.
///
/// Exit code 7 means that the certificate proves nothing, and the message gives the cause.
/// Otherwise, read the output for the scope of the proof: a genuine certificate may show that a
/// pledge was released.
#[derive(Debug, Args)]
pub struct Verify {
    /// File of the document, or folder of the backup.
    file: PathBuf,
    /// Policy file (the registry's verification keys). Get it from the registry, never from the
    /// party that gave you the certificate.
    #[arg(
        long,
        value_name = "FILE",
        required_unless_present = "peer_ca",
        conflicts_with = "peer_ca"
    )]
    policy: Option<PathBuf>,
    /// PEM file of the CA that issues the nodes' certificates (the peer CA). Get it from the
    /// registry, never from the person who gave you the document.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["max_age", "any_event", "checkpoint", "out"])]
    peer_ca: Option<PathBuf>,
    /// Reject a proof certificate if the state that it shows is older than this duration, such as
    /// 30m, 24h or 7d. Default: 24h for a pledge certificate or a search report, and no limit for
    /// a certificate of a past fact.
    #[arg(long, value_name = "AGE")]
    max_age: Option<Period>,
    /// Accept the inclusion proof of any event, as made by `journal proof`. Such a proof is not a
    /// certificate.
    #[arg(long)]
    any_event: bool,
    /// Accept a log checkpoint, as made by `journal publish`. It is not a certificate.
    #[arg(long, conflicts_with_all = ["max_age", "out"])]
    checkpoint: bool,
    /// File in which to save the new policy, if the file being verified is the proof of a newer
    /// policy.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: Option<PathBuf>,
}

/// The default age limit of a certificate whose facts can change at any time. A pledge that was
/// active last week may have been released since.
const CURRENT_STATE_MAX_AGE_MS: i64 = 24 * 3_600_000;

pub(super) fn refused(file: &Path, why: &dyn Display) -> Coded {
    Coded {
        reason: CERTIFICATE_REFUSED,
        text: say!("do not rely on {}: {why}", file.display()),
        hint: "check that your policy file is the one that the registry used when it issued the \
             certificate; if so, ask for the original certificate file, or for a new or renewed \
             certificate",
    }
}

/// Verifies the text of a certificate. Returns its event and its signers, or the reason for
/// rejection.
pub(super) fn proven(text: &str, policy: &Policy) -> Result<(Event, Vec<Cosigned>), String> {
    let certificate = text::certificate(text)?;
    let cosigned = certificate.verify(policy).map_err(|why| why.to_string())?;
    match Event::from_bytes(&certificate.event) {
        Ok(event) if event.number.checked_sub(1) == Some(certificate.index) => {
            Ok((event, cosigned))
        }
        _ => Err("this release of registryctl cannot decode the event in the proof certificate"
            .to_owned()),
    }
}

impl Verify {
    /// Verifies the file. `of_operators` verifies the documents about a cluster's operation.
    pub fn run(&self, of_operators: VerifyDocument) -> Result<Page> {
        if let Some(kind) = NodeSigned::recognize(&self.file)? {
            let peer_ca = self.peer_ca.clone().ok_or_else(|| kind.needs_peer_ca(&self.file))?;
            return match kind {
                NodeSigned::Compliance => {
                    document::Verify { file: self.file.clone(), peer_ca }.run()
                }
                _ => of_operators(&kind, &self.file, &peer_ca),
            };
        }
        let policy = self.policy.as_deref().ok_or_else(|| {
            Usage(say!(
                "{} is not a document that --peer-ca can verify; for a proof certificate, give \
                 --policy",
                self.file.display()
            ))
        })?;
        self.verify_proof(policy)
    }

    /// Verifies a log checkpoint, as `journal publish` writes it.
    fn verify_checkpoint(&self, signed: &SignedCheckpoint, policy: &Policy) -> Result<Page> {
        // A log checkpoint proves nothing about an account or a pledge. A script that expects a
        // proof certificate must not succeed with one.
        if !self.checkpoint {
            let why = "the file is a log checkpoint, not a proof certificate; use --checkpoint to \
                 verify its signatures";
            return Err(refused(&self.file, &why).into());
        }
        let cosigned = policy.check(signed).map_err(|why| refused(&self.file, &why))?;
        let record = Record::default()
            .with("origin", signed.checkpoint.origin.as_str())
            .with("events", signed.checkpoint.size)
            .with("root_sha256", registry_client::hex(&signed.checkpoint.root));
        let headline = "genuine: a log checkpoint, which is not a proof certificate";
        let page = Page::default().with_headline(headline.to_owned());
        Ok(page.one(record).many("cosigned", signers(&cosigned)))
    }

    fn check_age(&self, event: &Event) -> Result<(), Coded> {
        let shows_current_state = matches!(
            event.what,
            What::PledgeCertified { .. }
                | What::PledgeCertificateIssued { .. }
                | What::AmendedPledgeCertified { .. }
                | What::EncumbrancesCertified { .. }
        );
        let default = shows_current_state.then_some(CURRENT_STATE_MAX_AGE_MS);
        let age_s = OffsetDateTime::now_utc().unix_timestamp() - event.ledger_time_ms / 1_000;
        if self.max_age.map(Period::ms).or(default).is_none_or(|limit| age_s <= limit / 1_000) {
            return Ok(());
        }
        let when = moment(event.ledger_time_ms);
        let why = say!("the certificate is too old: it shows the state at {when}");
        Err(Coded {
            hint: "ask for a new certificate, because a renewed certificate shows the same old \
                   state; to verify the state at that past time, give a longer --max-age, such as \
                   3650d",
            ..refused(&self.file, &why)
        })
    }

    fn verify_proof(&self, policy: &Path) -> Result<Page> {
        let (policy, policy_text) = text::policy(policy)?;
        let refused = |why: String| refused(&self.file, &why);
        let text = read_text(&self.file)?;
        if let Ok(signed) = text.replace("\r\n", "\n").parse() {
            return self.verify_checkpoint(&signed, &policy);
        }
        let (event, cosigned) = proven(&text, &policy).map_err(refused)?;
        let any = || self.any_event.then(|| Claim::of_any(&event, policy.origin()));
        let mut claim = Claim::of(&event, policy.origin()).or_else(any).ok_or_else(|| {
            refused(
                "the file proves that an event is in the journal, but that event is not a proof \
                 certificate"
                    .to_owned(),
            )
        })?;
        self.check_age(&event)?;
        if let What::PolicySet { policy: next } = &event.what {
            if follows(&policy_text).is_some_and(|before| event.number <= before) {
                let why = "the policy in this proof is older than your policy file, and is no longer \
                     valid";
                return Err(refused(why.to_owned()).into());
            }
            claim.record = claim.record.and(changes(&policy, next).unwrap_or_default());
        }
        match (&self.out, &event.what) {
            (Some(out), What::PolicySet { policy }) => text::save_policy(out, policy)?,
            (Some(_), _) => {
                return Err(Usage(
                    "--out can be used only when verifying the proof of a policy".to_owned(),
                )
                .into());
            }
            (None, _) => {}
        }
        let headline = say!("genuine: {}", say(claim.title));
        Ok(claim.on(Page::default().with_headline(headline)).many("cosigned", signers(&cosigned)))
    }
}

/// Summarizes how the next policy differs: the number of required signatures, and the new keys.
pub(super) fn changes(held: &Policy, next: &str) -> Option<Record> {
    let next: Policy = next.parse().ok()?;
    let is_known = |key| held.witnesses().iter().any(|known| known.key.public() == key);
    let new = next.witnesses().iter().filter(|it| !is_known(it.key.public()));
    let record = Record::default()
        .with("signatures_needed", next.fewest_witnesses())
        .with("signatures_needed_before", held.fewest_witnesses());
    Some(record.with("new_keys", &new.map(|it| it.name.as_str()).collect::<Vec<_>>()[..]))
}

pub(super) fn signers(cosigned: &[Cosigned]) -> Vec<Record> {
    let row = |it: &Cosigned| {
        let signed_at_ms = it.at_s.saturating_mul(1_000);
        Record::default().with("witness", it.witness.as_str()).with("signed_at_ms", signed_at_ms)
    };
    cosigned.iter().map(row).collect()
}
