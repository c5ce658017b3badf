//! `signing new-key`, `link-key` and `check-key`: create and test signing keys, in files or in
//! hardware modules.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use registry_client::keys::{self, KeyReference, ModuleError, SigningKey, Uri, UriError};
use registry_client::proof::PublicKey;
use registry_pki::new_signing_key;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;

/// How long a hardware module may take for one key, including the login.
const MODULE_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
pub struct NewKey {
    /// File to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Create the key in a hardware module, under this PKCS#11 URI.
    ///
    /// The private key cannot be exported, and the file only refers to it. The URI names the PIN's
    /// file with pin-source, and must not contain the PIN.
    // The URI is parsed later, because clap quotes an invalid value, which might contain a PIN.
    #[arg(long, value_name = "URI")]
    pkcs11: Option<String>,
}

#[derive(Debug, Args)]
pub struct LinkKey {
    /// File to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// The key's PKCS#11 URI, with module-path and pin-source.
    #[arg(long, value_name = "URI")]
    pkcs11: String,
}

#[derive(Debug, Args)]
pub struct CheckKey {
    /// The key file, such as cosigner.key or bank-102.signing.key.
    file: PathBuf,
}

impl NewKey {
    pub(super) async fn run(&self) -> Result<Page> {
        match &self.pkcs11 {
            Some(uri) => write_reference(&self.out, uri, keys::create_key).await,
            None => Ok(created(&self.out, new_signing_key(&self.out)?)),
        }
    }
}

impl LinkKey {
    pub(super) async fn run(&self) -> Result<Page> {
        write_reference(&self.out, &self.pkcs11, keys::find_key).await
    }
}

impl CheckKey {
    pub(super) async fn run(&self) -> Result<Page> {
        let mut rows = Vec::new();
        for key in keys::read(&self.file)? {
            let public = key.public().to_string();
            let location = match key {
                SigningKey::File(_) => self.file.display().to_string(),
                SigningKey::Module(reference) => {
                    let name = reference.uri.key_name().to_owned();
                    let checked = call_module(move || keys::check_key(&reference)).await;
                    checked.with_context(|| say!("the key {name} cannot sign"))?;
                    name
                }
            };
            // A table would shorten the public key, which people copy from here.
            let row = Record::default().with_text([&public, "  ", &location].concat());
            rows.push(row.with("public_key", public).with("location", location));
        }
        Ok(Page::default().told("keys", rows))
    }
}

fn created(file: &Path, public: PublicKey) -> Page {
    let record = Record::default().with("file", file.display().to_string());
    Page::default().one(record.with("public_key", public.to_string()))
}

async fn write_reference(
    out: &Path,
    uri: &str,
    obtain: fn(&Uri) -> Result<KeyReference, ModuleError>,
) -> Result<Page> {
    let uri: Uri = uri.trim().parse().map_err(|why: UriError| {
        Usage(say!("--pkcs11 is invalid at column {}: {why}", why.column))
    })?;
    // Check first, so that this mistake leaves no unused key in the token.
    ensure!(!out.exists(), say!("{} already exists: choose another file for --out", out.display()));
    let reference = call_module(move || obtain(&uri)).await?;
    reference.write_new(out).with_context(|| {
        say!(
            "the key is in the token, and `signing link-key` can still write its file, but {} \
             cannot be written",
            out.display()
        )
    })?;
    Ok(created(out, reference.public))
}

/// Calls a module on a detached thread, so that a module that hangs cannot keep the command alive.
async fn call_module<T: Send + 'static>(
    call: impl FnOnce() -> Result<T, ModuleError> + Send + 'static,
) -> Result<T> {
    let (sender, result) = tokio::sync::oneshot::channel();
    std::thread::Builder::new().spawn(move || drop(sender.send(call())))?;
    let result = tokio::time::timeout(MODULE_TIMEOUT, result).await;
    Ok(result.map_err(|_| ModuleError::Timeout(MODULE_TIMEOUT.as_secs()))???)
}
