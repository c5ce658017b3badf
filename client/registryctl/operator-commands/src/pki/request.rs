//! `pki request`: creates a holder's private keys and its signing request.

use std::path::{Path, PathBuf};

use age::secrecy::ExposeSecret as _;
use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use registry_client::proof::SecretKey;
use registry_pki as pki;
use registry_pki::{Applicant, AuthorityOf, Certificates, SigningRequest};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use sha2::{Digest as _, Sha256};

use super::files::{self, DELIVERY_KEY, HolderFolder, Readers};
use super::{IssueRole, holders};

#[derive(Debug, Args)]
pub struct Request {
    /// Role of the certificate's holder.
    #[arg(long, value_enum)]
    role: IssueRole,
    /// Name of the holder: a bank's code, a firm's account number, a province's code, or any name
    /// of letters, digits and hyphens.
    #[arg(long)]
    name: String,
    /// Id of the node, for --role node. The number must never have been used in its cluster.
    #[arg(long, required_if_eq("role", "node"))]
    id: Option<u64>,
    /// Folder for the keys and certificates. A node needs this option. Default for a user: a folder
    /// next to the contexts file.
    #[arg(long)]
    dir: Option<PathBuf>,
    /// Folder in which to write the file ROLE-NAME.request.
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    out: PathBuf,
    /// Create new TLS keys. The present keys stay in use until you accept the reply.
    #[arg(long)]
    new_key: bool,
    /// Do not create a node's cosigner.key, because a hardware module holds that key.
    #[arg(long)]
    no_cosigner_key: bool,
}

/// Returns the fingerprint of a request file: the SHA-256 of its public keys.
pub(super) fn fingerprint(requests: &[SigningRequest]) -> String {
    let keys = requests.iter().map(|request| &request.public_key);
    registry_client::hex(&keys.fold(Sha256::new(), Sha256::chain_update).finalize())
}

pub(super) fn delivery_key(dir: &Path) -> Result<age::x25519::Identity> {
    let path = dir.join(DELIVERY_KEY);
    files::read_text(&path)?.trim().parse().map_err(|_| {
        anyhow!(say!("{} is damaged: delete it, and create a new request", path.display()))
    })
}

/// Writes a key unless the file exists, and returns whether it did.
fn create(path: &Path, readers: Readers, key: impl FnOnce() -> Result<String>) -> Result<bool> {
    let exists = path.try_exists().with_context(|| say!("cannot read {}", path.display()))?;
    Ok(!exists && files::install(path, &key()?, readers)?)
}

impl Request {
    pub(super) fn run(&self) -> Result<Page> {
        let holder = holders::applicant(self.role, &self.name, self.id)?;
        let dir = HolderFolder::locate(self.dir.as_deref(), &holder)?;
        let folder = HolderFolder::open(dir, &holder)?;
        let (mut changed, mut recipient) = (false, None);
        if holder.node_id().is_some() {
            check_same_node(&folder, &holder)?;
            changed |= self.create_node_keys(&folder.dir)?;
            recipient = Some(delivery_key(&folder.dir)?.to_public().to_string());
        }
        let mut text = String::new();
        for &port in holder.ports() {
            let (current, next) = (folder.key(port), folder.next_key(port));
            let is_next = next.exists() || (self.new_key && current.exists());
            let path = if is_next { next } else { current };
            changed |= create(&path, folder.key_readers(), || Ok(pki::new_tls_key()?))?;
            // The peer key signs the recipient, so nobody can redirect the log key in transit.
            let unit = recipient.as_deref().filter(|_| port == AuthorityOf::Peer);
            let request = holder.request(port, &files::read_text(&path)?, unit);
            text += &request.with_context(|| say!("cannot read {}", path.display()))?;
        }
        let requests = SigningRequest::parse_file(text.as_bytes()).map_err(|why| anyhow!(why))?;
        let path = self.out.join(holder.stem()).with_extension("request");
        if !is_written(&path, &requests) {
            changed |= files::install(&path, &text, Readers::Everyone)?;
        }
        let headline = "send the request file to the signer, and confirm its fingerprint by \
                        another channel, such as a telephone call";
        let record = Record::default()
            .with("request_file", path.display().to_string())
            .with("fingerprint", fingerprint(&requests))
            .with("folder", folder.dir.display().to_string())
            .with("changed", changed);
        Ok(Page::default().with_headline(headline.to_owned()).one(record))
    }

    fn create_node_keys(&self, dir: &Path) -> Result<bool> {
        let mut changed = create(&dir.join(DELIVERY_KEY), Readers::Owner, || {
            Ok([age::x25519::Identity::generate().to_string().expose_secret(), "\n"].concat())
        })?;
        if !self.no_cosigner_key {
            changed |=
                create(&dir.join("cosigner.key"), Readers::Node, || Ok(SecretKey::new_pem()?))?;
        }
        Ok(changed)
    }
}

/// Refuses to give a new node the keys of the node that it replaces.
fn check_same_node(folder: &HolderFolder<'_>, holder: &Applicant) -> Result<()> {
    let installed = Certificates::read(&folder.certificate(AuthorityOf::Peer)).ok();
    if let Some(found) = installed.and_then(|chain| chain.holder().ok()) {
        let (dir, id) = (folder.dir.display(), &found.name);
        ensure!(
            id.parse().ok() == holder.node_id(),
            say!(
                "{dir} has the keys of node {id}, which another node must not use: correct --id, or \
             empty the folder"
            )
        );
    }
    Ok(())
}

/// Returns whether the file already has these requests. The text differs on each run, because ECDSA
/// signatures are random.
fn is_written(path: &Path, requests: &[SigningRequest]) -> bool {
    let found = std::fs::read(path).ok().and_then(|bytes| SigningRequest::parse_file(&bytes).ok());
    found.is_some_and(|found| {
        found.len() == requests.len() && found.iter().zip(requests).all(|(a, b)| a.asks_the_same(b))
    })
}
