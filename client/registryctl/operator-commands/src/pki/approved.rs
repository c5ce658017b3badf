//! Matches request files with the holders that the signer has approved, and checks each request
//! before anything is signed.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use registry_pki as pki;
use registry_pki::{Applicant, AuthorityOf, Certificates, SigningRequest};
use registry_presentation::say;
use registry_support::application::{ApplicationFile, Person};
use registry_support::errors::Place;

use super::holders::Approval;
use super::{files, request};

/// A request that matches its approval.
pub(super) struct Approved {
    pub(super) holder: Applicant,
    pub(super) file: PathBuf,
    /// One request for each of the holder's ports.
    pub(super) requests: Vec<SigningRequest>,
}

/// Reads a request file or a folder of them. Also returns the approved holders without a request.
pub(super) fn read(
    source: &Path,
    mut approvals: Vec<Approval>,
) -> Result<(Vec<Approved>, Vec<Applicant>)> {
    let paths = request_files(source)?;
    // A single request for a single holder may have any file name.
    let is_single = !source.is_dir() && approvals.len() == 1;
    let mut all = Vec::new();
    for path in paths {
        let is_of = |it: &Approval| path.file_stem().is_some_and(|stem| stem == it.holder.stem());
        let Some(index) = approvals.iter().position(|it| is_single || is_of(it)) else {
            bail!(say!(
                "{} is not the request of an approved holder: approve the holder, or remove the \
                 file",
                path.display()
            ));
        };
        let approved = Approved::read(&path, approvals.remove(index));
        all.push(approved.with_context(|| Place(path.display().to_string()))?);
    }
    Ok((all, approvals.into_iter().map(|it| it.holder).collect()))
}

/// Returns the hash and the person of an application, or `None` if the file is not an application.
pub(super) fn person_of_application(path: &Path) -> Result<Option<([u8; 32], Person)>> {
    if path.extension().is_none_or(|extension| extension != "apply") {
        return Ok(None);
    }
    let ApplicationFile { application, sha256 } = ApplicationFile::read(path)?;
    let person = application
        .person
        .context("this application names no person, so it needs no certificate")?;
    Ok(Some((sha256, person)))
}

fn request_files(source: &Path) -> Result<Vec<PathBuf>> {
    if !source.is_dir() {
        return Ok(vec![source.to_owned()]);
    }
    let entries = std::fs::read_dir(source).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let entries = entries.with_context(|| say!("cannot read {}", source.display()))?;
    let mut paths: Vec<_> = entries.iter().map(std::fs::DirEntry::path).collect();
    paths.retain(|path| path.extension().is_some_and(|it| it == "request"));
    paths.sort();
    ensure!(
        !paths.is_empty(),
        say!(
            "{} has no .request file: copy the holders' requests into this folder",
            source.display()
        )
    );
    Ok(paths)
}

impl Approved {
    fn read(path: &Path, Approval { holder, fingerprint }: Approval) -> Result<Self> {
        let requests = match person_of_application(path)? {
            Some((_, person)) => SigningRequest::parse_file(person.tls_request.as_bytes()),
            None => SigningRequest::parse_file(&files::read_bytes(path)?),
        };
        let requests = requests.map_err(|why| anyhow!(why))?;
        for (&port, request) in holder.ports().iter().zip(&requests) {
            holder.check_request(port, request).map_err(|why| anyhow!(why))?;
        }
        let shares_key = matches!(&requests[..], [a, b] if a.public_key == b.public_key);
        ensure!(
            requests.len() == holder.ports().len() && !shares_key,
            "a user's file must have one request, and a node's file two requests with different \
             keys: use the file that `registryctl pki request` wrote"
        );
        let found = request::fingerprint(&requests);
        ensure!(
            fingerprint.is_none_or(|expected| expected == found),
            say!(
                "the request has the fingerprint {found}, which you did not approve: find out who \
             sent this file"
            )
        );
        Ok(Self { holder, file: path.to_owned(), requests })
    }

    pub(super) fn by_port(&self) -> impl Iterator<Item = (AuthorityOf, &SigningRequest)> {
        self.holder.ports().iter().copied().zip(&self.requests)
    }

    pub(super) fn place(&self) -> Place {
        Place(self.file.display().to_string())
    }

    /// Returns the public key to which a node's log key is encrypted.
    pub(super) fn recipient(&self) -> Result<age::x25519::Recipient> {
        let unit = self.requests.last().and_then(|request| request.unit.as_deref());
        unit.and_then(|unit| unit.parse().ok()).context(
            "the request has no key to which the log key can be encrypted: create it with \
             `registryctl pki request`, or add --no-log-key",
        )
    }

    /// Checks the request against the certificates that the PKI folder has recorded.
    pub(super) fn check_history(&self, dir: &Path, allows_new_key: bool) -> Result<()> {
        for (port, request) in self.by_port() {
            for earlier in self.holder.history(dir, port)? {
                ensure!(
                    !(earlier.is_for_key(&request.public_key)
                        && earlier.is_revoked_in(dir, port)?),
                    "a certificate for this key was revoked: ask the sender for a request from \
                     `registryctl pki request --new-key`"
                );
            }
            let current = self.holder.file_in(dir, port);
            ensure!(
                allows_new_key
                    || !current.exists()
                    || Certificates::read(&current)?.is_for_key(&request.public_key),
                "this holder already has a certificate for another key: confirm with the holder \
                 that the key has changed, and add --new-key"
            );
        }
        Ok(())
    }
}

/// Refuses a node whose id or name belongs to another node in the PKI folder.
pub(super) fn check_node_ids(dir: &Path, all: &[Approved]) -> Result<()> {
    let nodes: Vec<_> = all.iter().filter(|it| it.holder.node_id().is_some()).collect();
    if nodes.is_empty() {
        return Ok(());
    }
    for issued in pki::list(dir)?.iter().filter(|it| it.of == AuthorityOf::Peer) {
        for node in &nodes {
            let is_same_id = issued.holder.name.parse().ok() == node.holder.node_id();
            if is_same_id != (issued.path == node.holder.file_in(dir, AuthorityOf::Peer)) {
                let error = anyhow!(say!(
                    "{} belongs to another node with the same id or name: give a new node a new \
                     id and a new name",
                    issued.path.display()
                ));
                return Err(error.context(node.place()));
            }
        }
    }
    Ok(())
}
