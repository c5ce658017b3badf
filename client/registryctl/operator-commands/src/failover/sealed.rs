//! Sealed overrides. An override is a secret that is stored offline. The ledger records its hash,
//! and nodes of both cities sign a statement that confirms this.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use prost::Message as _;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{GetStatusReply, RecoveryOverride, SignedDocument};
use registry_client::sealed_override::{OverrideError, VerifiedOverride, verify_override};
use registry_client::signed::PeerAuthority;
use registry_client::{SealedOverride, hex, unhex};
use registry_command_context::global::Global;
use registry_command_context::proposals::{self, OpenProposals};
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::cluster::health::Health;

const SECRET_BYTES: usize = 32;

#[derive(Debug, Args)]
pub struct Override {
    /// City that may use the override, named as in `cluster record`, such as shanghai.
    #[arg(long)]
    pub(super) city: String,
    /// Reference number of the decision, stored for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    pub document: String,
    /// File to create for the override's secret. Store it offline, in the city that may use the
    /// override.
    #[arg(long, value_name = "FILE", value_parser = registry_command_context::files::plain_name)]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct Seal {
    /// File that `failover override` made.
    pub file: PathBuf,
}

#[derive(Debug, Args)]
pub struct VerifyOverride {
    /// Override file that was signed with `failover seal`.
    pub file: PathBuf,
    /// PEM file of the peer CA, which is `tls.peer_ca` in the nodes' configuration.
    #[arg(long, value_name = "FILE")]
    pub peer_ca: PathBuf,
}

impl Override {
    /// Creates the secret and proposes its hash, which another operator must then approve.
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let nodes = global.operator()?.statuses_of_all(0).await;
        let newest = Health::new(&nodes).newest().context("no node responds")?;
        let (order, open) = (self.order(newest)?, OpenProposals::read(global).await?);
        let page = proposals::cluster::propose_unless_open(global, order, &open).await?;
        let file = output::word(&self.out.display().to_string());
        let headline = say!(
            "{file} is not usable yet: another operator must approve the proposal, then \
             `failover seal {file}` has nodes of both cities sign it"
        );
        Ok(page.with_headline(headline))
    }

    /// Returns the command to propose. It creates the secret, unless an interrupted run left one.
    pub(super) fn order(&self, newest: &GetStatusReply) -> Result<Command> {
        let description = self.description(newest);
        let secret = match self.secret_of_earlier_run(&description) {
            Some(secret) => secret,
            None => self.create_secret(description)?,
        };
        Ok(Command::RecoveryOverride(RecoveryOverride {
            city: self.city.clone(),
            secret_sha256: Sha256::digest(secret).to_vec().into(),
            document: self.document.clone(),
        }))
    }

    /// Returns whether [`Self::order`] would find another file in its way.
    pub(super) fn is_obstructed(&self, newest: &GetStatusReply) -> bool {
        self.out.exists() && self.secret_of_earlier_run(&self.description(newest)).is_none()
    }

    fn description(&self, newest: &GetStatusReply) -> Value {
        json!({
            "what": "sealed override: lets the city's survivors recover once in this recovery epoch",
            "cluster_id": newest.cluster_id,
            "recovery_epoch": newest.recovery_epoch,
            "city": self.city,
            "document": self.document,
        })
    }

    /// Writes a new secret to a new file.
    fn create_secret(&self, mut description: Value) -> Result<Vec<u8>> {
        let secret = registry_client::random_bytes::<SECRET_BYTES>()?;
        description["secret"] = hex(&secret).into();
        let text = serde_json::to_string_pretty(&description)?;
        output_file::create_new(&self.out, text.as_bytes(), Audience::Owner)?;
        Ok(secret.to_vec())
    }

    /// Returns the secret that an interrupted run of the same command left in the file. A file that
    /// another user could have written or read is not trusted, and a signed file is never reused.
    fn secret_of_earlier_run(&self, description: &Value) -> Option<Vec<u8>> {
        let mut earlier = is_private(&self.out).then(|| SealedFile::read(&self.out))?.ok()?;
        let secret = earlier.secret().ok()?;
        earlier.content.as_object_mut()?.remove("secret");
        (earlier.content == *description).then_some(secret)
    }
}

/// Returns whether `path` is a regular file of this user that no other user can read or write.
#[cfg(unix)]
fn is_private(path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt as _;

    let own = tempfile::tempfile().and_then(|own| own.metadata());
    let (Ok(file), Ok(own)) = (std::fs::symlink_metadata(path), own) else { return false };
    file.is_file() && file.uid() == own.uid() && file.mode() & 0o077 == 0
}

/// The permissions of Windows are not checked, so no existing file is trusted there.
#[cfg(windows)]
fn is_private(_path: &Path) -> bool {
    false
}

/// The file of a sealed override, parsed but not yet validated.
pub(super) struct SealedFile {
    path: PathBuf,
    content: Value,
}

impl Seal {
    /// Has every responding node sign that its ledger contains the override. At least one node of
    /// each main city must sign.
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let mut sealed = SealedFile::read(&self.file)?;
        let secret_sha256 = sealed.secret_sha256()?;
        let operator = global.operator()?;
        let nodes = operator.statuses_of_all(0).await;
        let topology = Health::new(&nodes).newest().and_then(|status| status.topology.as_ref());
        let topology = topology.context("no node of a bootstrapped cluster responds")?;
        let (mut signed, mut cities) = (Vec::new(), Vec::new());
        for node in &nodes {
            let Ok(status) = &node.status else { continue };
            let statement = operator.override_statement(&node.endpoint, secret_sha256).await?;
            let Some(statement) = statement else { continue };
            signed.push(hex(&statement.encode_to_vec()));
            cities.push(status.city.as_str());
        }
        let leading = topology.cities.iter().filter(|of| !of.is_witness);
        let silent = leading.filter(|of| !cities.contains(&of.city.as_str()));
        let silent: Vec<&str> = silent.map(|of| of.city.as_str()).collect();
        if !silent.is_empty() {
            bail!(say!(
                "no node of {} signed the override: check that a second operator has approved \
                 it, that no recovery has happened since it was created, and that a node of \
                 each city responds; the file is unchanged",
                silent.join(" and ")
            ));
        }
        let count = signed.len();
        sealed.content["signed"] = signed.into();
        sealed.write()?;
        let headline = say!(
            "sealed: {count} nodes of {} signed the override",
            distinct(&cities).join(" and ")
        );
        Ok(Page::default().with_headline(headline))
    }
}

impl VerifyOverride {
    pub fn run(&self) -> Result<Page> {
        let authority = PeerAuthority::from_file(&self.peer_ca);
        let authority = authority.map_err(|error| Usage(say!("--peer-ca: {error}")))?;
        let verified = verify_file(&self.file, &authority)?;
        let said = &verified.statement;
        let signed_by: Vec<String> = verified.signed_by.iter().map(u64::to_string).collect();
        let cities: Vec<String> = verified.cities.iter().cloned().collect();
        let record = Record::default()
            .with("cluster_id", said.cluster_id.as_str())
            .with("recovery_epoch", said.recovery_epoch)
            .with("city", said.city.as_str())
            .with("issued_at_ms", said.issued_at_ms)
            .with("signed_by_nodes", signed_by.join(", "))
            .with("signed_in", cities.join(", "));
        let headline = say!(
            "this override lets {} fail over once, in recovery epoch {} of the cluster {}",
            said.city,
            said.recovery_epoch,
            said.cluster_id
        );
        Ok(Page::default().with_headline(headline).one(record))
    }
}

/// Checks that nodes of this CA signed the override in `file`, and that its secret is intact.
pub(crate) fn verify_file(file: &Path, authority: &PeerAuthority) -> Result<VerifiedOverride> {
    let sealed = SealedFile::read(file)?;
    let opened = sealed.opened()?;
    let verified = verify_override(&opened.statements, authority)?;
    let said = &verified.statement;
    let differs = |what: &str| OverrideError::Contradiction {
        place: 1,
        why: say!("the {what} in the file differs from the one that the nodes signed"),
    };
    let own: [u8; 32] = Sha256::digest(&opened.secret).into();
    if own[..] != said.secret_sha256[..] {
        bail!(differs("secret"));
    }
    let of = (&sealed.content["cluster_id"], &sealed.content["city"]);
    if of != (&json!(said.cluster_id), &json!(said.city)) {
        bail!(differs("cluster or city"));
    }
    if sealed.content["recovery_epoch"] != json!(said.recovery_epoch) {
        bail!(differs("recovery epoch"));
    }
    Ok(verified)
}

fn distinct<'a>(cities: &[&'a str]) -> Vec<&'a str> {
    let mut distinct = cities.to_vec();
    distinct.sort_unstable();
    distinct.dedup();
    distinct
}

impl SealedFile {
    pub(super) fn read(path: &Path) -> Result<Self> {
        let text = std::fs::read_to_string(path)
            .with_context(|| say!("reading the override {}", path.display()))?;
        let content = serde_json::from_str(&text).map_err(|error| {
            Usage(say!("{} is not a valid sealed override: {error}", path.display()))
        })?;
        Ok(Self { path: path.to_owned(), content })
    }

    /// Returns the secret and the nodes' signed statements.
    pub(super) fn opened(&self) -> Result<SealedOverride> {
        let signed = self.content["signed"].as_array().map(Vec::as_slice).unwrap_or_default();
        let documents =
            signed.iter().map(|of| SignedDocument::decode(&unhex(of.as_str()?)?[..]).ok());
        let statements: Option<Vec<SignedDocument>> = documents.collect();
        let path = self.path.display();
        let statements =
            statements.ok_or_else(|| Usage(say!("{path} contains damaged signatures")))?;
        Ok(SealedOverride { secret: self.secret()?, statements })
    }

    /// Replaces the file atomically.
    fn write(&self) -> Result<()> {
        let text = serde_json::to_string_pretty(&self.content)?;
        output_file::replace(&self.path, text.as_bytes(), Audience::Owner)
    }

    pub(super) fn secret_sha256(&self) -> Result<[u8; 32]> {
        Ok(Sha256::digest(self.secret()?).into())
    }

    fn secret(&self) -> Result<Vec<u8>> {
        let digits = self.content["secret"].as_str().unwrap_or_default();
        match unhex(digits).filter(|bytes| bytes.len() == SECRET_BYTES) {
            Some(bytes) => Ok(bytes),
            None => {
                bail!(Usage(say!("the secret in {} is missing or damaged", self.path.display())))
            }
        }
    }
}
