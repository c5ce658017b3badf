//! Opens the reply to an application or to `pki request`, and finds its private keys.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use registry_client::pki::{self, Certificates};
use registry_client::{Identity, pem};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::application::Returned;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use registry_support::text::plain;
use serde::Deserialize;

use super::applicant::{NEXT_SIGNING_KEY, SIGNING_KEY, identities_folder};

/// The fields of a reply that a user needs.
#[derive(Debug, Deserialize)]
pub struct Reply {
    reply_format: u32,
    pub cluster_id: Option<String>,
    #[serde(default)]
    pub endpoints: Vec<String>,
    pub client_ca: String,
    pub client_certificate: String,
}

fn certificates(pem: &str) -> Result<Certificates> {
    Certificates::parse(pem.as_bytes()).map_err(|why| anyhow!(why))
}

impl Reply {
    /// Parses a reply. Fails with the officer's reason if the reply returns the application.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        let text = pem::decode(bytes);
        if let Ok(Returned { returned_by, reason, .. }) = toml_edit::de::from_str(&text) {
            let (officer, reason) = (plain(&returned_by), plain(&reason));
            bail!(Usage(say!(
                "{officer} returned your application, so correct it and send it again: {reason}"
            )));
        }
        let reply: Self = toml_edit::de::from_str(&text).map_err(|_| {
            anyhow!("this is not a reply from the registry: choose the file that ends in .reply")
        })?;
        ensure!(
            reply.reply_format == 1,
            "the reply was written by a newer release: upgrade registryctl"
        );
        Ok(reply)
    }

    /// Checks that the reply's CA has the fingerprint that the user got in another way. A reply
    /// cannot prove that itself, because anybody can sign a request with a CA of their own.
    pub fn check_authority(&self, fingerprint: &str) -> Result<()> {
        let digits: String = fingerprint.chars().filter(char::is_ascii_hexdigit).collect();
        ensure!(
            digits.eq_ignore_ascii_case(&certificates(&self.client_ca)?.fingerprint()),
            "the reply's CA does not have the fingerprint that the registry published: check the \
             fingerprint, and find out who sent this reply"
        );
        Ok(())
    }

    /// Returns the files of the private key and of the signing key on this computer.
    pub fn find_keys(&self) -> Result<(PathBuf, Option<PathBuf>)> {
        let chain = certificates(&self.client_certificate)?;
        let entries = |folder: &Path| std::fs::read_dir(folder).into_iter().flatten().flatten();
        let folders = entries(&identities_folder()?).map(|entry| entry.path());
        let mut files = folders.flat_map(|folder| entries(&folder)).map(|entry| entry.path());
        let key = files.find(|path| is_key_of(&chain, path)).context(
            "this computer has no private key for this reply: open the reply on the computer on \
             which you made the application",
        )?;
        let signing_keys = [SIGNING_KEY, NEXT_SIGNING_KEY].map(|it| key.with_extension(it));
        Ok((key, signing_keys.into_iter().find(|path| path.exists())))
    }

    /// Replaces the caller's TLS certificate with the reply's certificate for the same key.
    pub(super) fn install(&self, global: &Global) -> Result<Page> {
        if global.connection.is_empty() {
            bail!(Usage(
                "this computer has no TLS certificate to replace: run `registryctl console --setup`, \
                 and open the reply there"
                    .to_owned()
            ));
        }
        let [ca, cert, key] = global.connection.caller()?.1.files()?;
        let (chain, present) =
            (certificates(&self.client_certificate)?, global.own_identity()?.holder()?);
        let holder = chain.holder().map_err(|why| anyhow!("{why}"))?;
        ensure!(
            is_key_of(&chain, &key)
                && (&holder.role, &holder.name) == (&present.role, &present.name),
            "this reply is for another person or another computer, so nothing was installed"
        );
        chain.verify(&Certificates::read(&ca)?, false).map_err(|why| anyhow!(why))?;

        // A running console loads the signing key again when the certificate changes.
        let next = key.with_extension(NEXT_SIGNING_KEY);
        if next.exists() {
            let moved = std::fs::rename(&next, key.with_extension(SIGNING_KEY));
            moved.with_context(|| say!("cannot write {}", next.display()))?;
        }
        output_file::replace(&cert, chain.to_pem().as_bytes(), Audience::Public)?;
        Identity::from_files(&ca, &cert, &key)?;
        let record = Record::default().with("expires_at_ms", holder.expires_at_ms);
        Ok(Page::default()
            .with_headline("your new TLS certificate is installed".to_owned())
            .one(record))
    }
}

fn is_key_of(chain: &Certificates, path: &Path) -> bool {
    let public_key = pem::read(path).ok().and_then(|key| pki::public_key_of(&key).ok());
    public_key.is_some_and(|key| chain.is_for_key(&key))
}
