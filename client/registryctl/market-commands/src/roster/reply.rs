//! Opens the reply to an application or to `pki request`, and finds its private keys.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use registry_client::{Identity, key_file, pem};
use registry_command_context::context::{Settings, Source, command, whoami};
use registry_command_context::global::Global;
use registry_command_context::identities::{self, NEXT_SIGNING_KEY, SIGNING_KEY};
use registry_command_context::passphrase;
use registry_pki as pki;
use registry_pki::Certificates;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::application::Returned;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use registry_support::text::plain;
use serde::Deserialize;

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
        let key = identities::files().find(|path| is_key_of(&chain, path)).context(
            "this computer has no private key for this reply: open the reply on the computer on \
             which you made the application",
        )?;
        let signing_key = identities::signing_keys(&key).next();
        Ok((key, signing_key))
    }

    /// Stores the certificates beside the application's keys, and saves them as a context.
    pub(super) fn install_first(&self, global: &Global, fingerprint: &str) -> Result<Page> {
        self.check_authority(fingerprint)?;
        let ((key, _), chain) = (self.find_keys()?, certificates(&self.client_certificate)?);
        let authority = certificates(&self.client_ca)?;
        chain.verify(&authority, false).map_err(|why| anyhow!(why))?;
        let [ca, cert, _] = identities::FILES.map(|name| key.with_file_name(name));
        check_not_older(&chain, &cert)?;
        let endpoints = match global.connection.endpoints()? {
            Some((Source::Typed, typed)) => typed,
            _ => self.endpoints.clone(),
        };
        if endpoints.is_empty() {
            bail!(Usage("the reply has no addresses: give them with --endpoints".to_owned()));
        }

        output_file::replace(&ca, authority.to_pem().as_bytes(), Audience::Public)?;
        output_file::replace(&cert, chain.to_pem().as_bytes(), Audience::Public)?;
        let identity = Identity::from_files(&ca, &cert, &key)?;
        let (ca, cert, key, cluster_id) =
            (Some(ca), Some(cert), Some(key), self.cluster_id.clone());
        let settings = Settings { endpoints, ca, cert, key, cluster_id, ..Settings::default() };
        let name = identity.holder()?.identity().replace('/', "-");
        let (_, headline) = command::save(&name, &settings, global, |before| {
            ensure!(
                before.named(&name).ok().is_none_or(|it| it.key == settings.key),
                say!("context {name} already exists with another key: remove it first")
            );
            Ok(())
        })?;
        Ok(Page::default().with_headline(headline).one(whoami::whose(&identity)?))
    }

    /// Replaces the caller's TLS certificate with the reply's certificate for the same key.
    pub(super) fn install_renewal(&self, global: &Global) -> Result<Page> {
        if global.connection.is_empty() {
            bail!(Usage(
                "this is the first reply on this computer: add --ca-fingerprint with the fingerprint \
                 that the registry has published"
                    .to_owned()
            ));
        }
        let [ca, cert, key] = global.connection.caller()?.1.files()?;
        let (chain, present) =
            (certificates(&self.client_certificate)?, global.own_identity()?.holder()?);
        let holder = chain.holder().map_err(|why| anyhow!("{why}"))?;
        ensure!(
            is_key_of(&chain, &key) && holder.identity() == present.identity(),
            "this reply is for another person or another computer, so nothing was installed"
        );
        chain.verify(&Certificates::read(&ca)?, false).map_err(|why| anyhow!(why))?;
        check_not_older(&chain, &cert)?;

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

/// Refuses a reply that would replace the certificate of a later renewal.
fn check_not_older(chain: &Certificates, installed: &Path) -> Result<()> {
    let expiry = |chain: &Certificates| Some(chain.holder().ok()?.expires_at_ms);
    ensure!(
        expiry(chain) >= Certificates::read(installed).ok().as_ref().and_then(expiry),
        "this reply's certificate expires before the installed certificate, so nothing was \
         installed: choose the latest reply"
    );
    Ok(())
}

fn is_key_of(chain: &Certificates, path: &Path) -> bool {
    let key = key_file::read(path).ok().and_then(|stored| passphrase::open_known(&stored));
    let public_key = key.and_then(|key| pki::public_key_of(&key).ok());
    public_key.is_some_and(|key| chain.is_for_key(&key))
}
