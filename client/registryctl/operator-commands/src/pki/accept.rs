//! `pki accept`: checks a reply against the local keys and the expected CAs, and installs it.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use registry_command_context::context::{Contexts, Settings, command};
use registry_command_context::global::Global;
use registry_pki as pki;
use registry_pki::{Applicant, AuthorityOf, Certificates};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::{Place, Usage};

use super::files::{self, HolderFolder, LOG_KEY, Readers, authority_file};
use super::reply::{self, Reply};
use super::trust::{PORTS, Trust};
use super::{holders, request};

#[derive(Debug, Args)]
pub struct Accept {
    /// The reply file from the signer.
    reply: PathBuf,
    /// Folder that you gave to `pki request`, if any.
    #[arg(long)]
    dir: Option<PathBuf>,
    /// The client CA that you expect, as a file or a fingerprint. Get it separately from the reply.
    /// Default: the CA that is already installed.
    #[arg(long, value_name = "FILE|SHA256")]
    client_ca: Option<String>,
    /// Like --client-ca, for the peer port. A user needs this CA only to verify documents that a
    /// node has signed.
    #[arg(long, value_name = "FILE|SHA256")]
    peer_ca: Option<String>,
    /// The log's public key that you expect, as `pki sign` printed it. A node needs this option to
    /// change its log key.
    #[arg(long, value_name = "KEY", value_parser = holders::fingerprint)]
    log_key: Option<String>,
    /// Name of the context to save, if the reply has the nodes' addresses. Default: ROLE-NAME.
    #[arg(long, value_name = "NAME", value_parser = command::name)]
    save_context: Option<String>,
}

/// A verified certificate, with the file that has its private key.
struct Pair {
    port: AuthorityOf,
    chain: Certificates,
    key: PathBuf,
}

/// A decrypted log key.
struct LogKey {
    public: String,
    /// The new content of the key file, unless the file already has the reply's keys.
    file: Option<String>,
}

fn parse(pem: &str) -> Result<Certificates> {
    Certificates::parse(pem.as_bytes()).map_err(|why| anyhow!(why))
}

impl Accept {
    pub(super) fn run(&self, global: &Global) -> Result<Page> {
        let reply = Reply::read(&self.reply)?;
        self.install(&reply, global).with_context(|| Place(self.reply.display().to_string()))
    }

    fn install(&self, reply: &Reply, global: &Global) -> Result<Page> {
        let holder = holders::named(&reply.role, &reply.name, reply.node_id)?;
        let dir = HolderFolder::locate(self.dir.as_deref(), &holder)?;
        ensure!(dir.is_dir(), no_key(&dir));
        let folder = HolderFolder::open(dir, &holder)?;
        let trust = Trust::new(parse(&reply.client_ca)?, parse(&reply.peer_ca)?)?;
        let has_peer_ca = holder.node_id().is_some() || self.peer_ca.is_some();
        let trusted = if has_peer_ca { &PORTS[..] } else { holder.ports() };
        for &port in trusted {
            self.check_authority(&folder.dir, port, trust.of(port))?;
        }
        let pairs = holder.ports().iter().map(|&port| pair(&folder, &holder, reply, port, &trust));
        let pairs = pairs.collect::<Result<Vec<_>>>()?;
        let log_key = self.log_key(&folder.dir, reply)?;
        let context = self.context(&folder.dir, &holder, reply, global)?;

        // Everything is verified. A command that is interrupted below can be run again.
        let mut changed = false;
        for &port in trusted {
            changed |= trust.install(&folder.dir, port)?;
        }
        for Pair { port, chain, key } in &pairs {
            let current = folder.key(*port);
            if *key != current {
                std::fs::rename(key, &current)
                    .with_context(|| say!("cannot write {}", current.display()))?;
            }
            let pem = chain.to_pem();
            changed |= files::install(&folder.certificate(*port), &pem, Readers::Everyone)?;
        }
        if let Some(text) = log_key.as_ref().and_then(|key| key.file.as_ref()) {
            changed |= files::install(&folder.dir.join(LOG_KEY), text, Readers::Node)?;
        }
        let expiries = pairs.iter().flat_map(|pair| pair.chain.holder());
        let mut record = Record::default()
            .with("role", holder.role())
            .with("name", holder.name())
            .with("expires_at_ms", expiries.map(|holder| holder.expires_at_ms).min())
            .with("folder", folder.dir.display().to_string());
        if let Some(LogKey { public, .. }) = log_key {
            record = record.with("log_public_key", public);
        }
        if holder.node_id().is_none() {
            record = record.with("identity", folder.dir.join(holder.stem()).display().to_string());
        }
        // The contexts file has its own lock, which may be on the same folder.
        drop(folder);
        let mut page = Page::default();
        if let Some((name, settings)) = context {
            let (_, headline) = command::save(&name, &settings, global, |before| {
                changed |= before.named(&name).ok() != Some(&settings);
                Ok(())
            })?;
            (page, record) = (page.with_headline(headline), record.with("context", name));
        }
        Ok(page.one(record.with("changed", changed)))
    }

    /// Checks that the reply's CAs are those that the user expects. A reply cannot prove that
    /// itself, because anybody can sign a request with a CA of their own.
    fn check_authority(&self, dir: &Path, port: AuthorityOf, found: &Certificates) -> Result<()> {
        let (flag, given) = match port {
            AuthorityOf::Client => ("--client-ca", &self.client_ca),
            AuthorityOf::Peer => ("--peer-ca", &self.peer_ca),
        };
        let installed = authority_file(dir, port);
        let is_expected = match given.as_deref().map(|it| (holders::fingerprint(it), it)) {
            Some((Ok(fingerprint), _)) => fingerprint == found.fingerprint(),
            Some((Err(_), path)) => Certificates::read(Path::new(path))? == *found,
            None if installed.exists() && Certificates::read(&installed)? == *found => true,
            None => bail!(Usage(say!(
                "the reply has a CA that this folder does not trust yet: ask the signer for the \
                 CA's fingerprint by another channel, and give it with {flag}"
            ))),
        };
        ensure!(
            is_expected,
            say!(
                "the reply's CA differs from {flag}, so nothing was installed: check the option, and \
             find out who sent this reply"
            )
        );
        Ok(())
    }

    fn log_key(&self, dir: &Path, reply: &Reply) -> Result<Option<LogKey>> {
        let encrypted = reply.log_key.as_ref().filter(|_| reply.node_id.is_some());
        let new = encrypted.map(|it| it.decrypt(&request::delivery_key(dir)?)).transpose()?;
        let keys = new.as_deref().map(reply::public_keys).transpose()?.unwrap_or_default();
        ensure!(
            self.log_key.is_none() || self.log_key.as_ref() == keys.first(),
            "the reply's log key differs from --log-key, so nothing was installed: check the \
             option, and find out who sent this reply"
        );
        let (Some(new), Some(public)) = (new, keys.first().cloned()) else { return Ok(None) };
        let path = dir.join(LOG_KEY);
        if !path.exists() {
            return Ok(Some(LogKey { public, file: Some(new) }));
        }
        let old = files::read_text(&path)?;
        let old_keys = reply::public_keys(&old)?;
        if old_keys.contains(&public) {
            return Ok(Some(LogKey { public, file: None }));
        }
        ensure!(
            self.log_key.is_some(),
            "the reply has a new log key: if you are replacing that key, ask the signer for its \
             public key by another channel, and give it with --log-key"
        );
        // The policy in force may still name an installed key, so no key is ever dropped.
        let has_all = old_keys.iter().all(|key| keys.contains(key));
        Ok(Some(LogKey { public, file: Some(if has_all { new } else { new + "\n" + &old }) }))
    }

    /// Returns the context that the reply describes. An existing context keeps its other settings.
    fn context(
        &self,
        dir: &Path,
        holder: &Applicant,
        reply: &Reply,
        global: &Global,
    ) -> Result<Option<(String, Settings)>> {
        if holder.node_id().is_some() || reply.endpoints.is_empty() {
            return Ok(None);
        }
        reply::check_endpoints(&reply.endpoints)?;
        Contexts::writable_path()?;
        let name = self.save_context.as_deref().unwrap_or(holder.stem());
        let identity = Some(std::path::absolute(dir.join(holder.stem()))?);
        let before = global.connection.contexts()?.named(name).ok().cloned();
        if let Some(before) = &before {
            let ids = before.cluster_id.as_ref().zip(reply.cluster_id.as_ref());
            ensure!(
                before.identity == identity && ids.is_none_or(|(old, new)| old == new),
                say!(
                    "the context {name} exists for another identity or cluster: choose a name with \
                 --save-context"
                )
            );
        }
        let before = before.unwrap_or_default();
        let cluster_id = reply.cluster_id.clone().or(before.cluster_id.clone());
        let settings =
            Settings { endpoints: reply.endpoints.clone(), identity, cluster_id, ..before };
        Ok(Some((name.to_owned(), settings)))
    }
}

fn no_key(dir: &Path) -> String {
    say!(
        "{} has no private key for this reply: run this command on the computer that created the \
         request and with the same --dir, or have the latest request signed",
        dir.display()
    )
}

/// Verifies a port's certificate, and finds its private key.
fn pair(
    folder: &HolderFolder<'_>,
    holder: &Applicant,
    reply: &Reply,
    port: AuthorityOf,
    trust: &Trust,
) -> Result<Pair> {
    let chain = parse(match port {
        AuthorityOf::Client => &reply.client_certificate,
        AuthorityOf::Peer => reply.peer_certificate.as_deref().unwrap_or_default(),
    })?;
    holder.check_certificate(port, &chain, trust.of(port)).map_err(|why| anyhow!(why))?;
    for key in [folder.next_key(port), folder.key(port)] {
        if key.exists() && chain.is_for_key(&pki::public_key_of(&files::read_text(&key)?)?) {
            return Ok(Pair { port, chain, key });
        }
    }
    bail!(no_key(&folder.dir))
}
