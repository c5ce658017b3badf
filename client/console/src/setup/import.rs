//! Copies the uploaded files into a new folder next to the contexts file, tries them on a node, and
//! saves them as a context. If any step fails, nothing is stored and no context changes.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, ensure};
use registry_client::proto::{Consistency, ListInstrumentTotalsRequest};
use registry_client::{Cluster, Holder, Identity, ReadClient, folder, key_file};
use registry_command_context::context::{Connection, Contexts, Settings, command};
use registry_command_context::identities::{self, SIGNING_KEY};
use registry_market_commands::roster::reply::Reply;
use registry_presentation::say;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use tempfile::TempDir;

use super::upload::{self, Field, Form};
use crate::VIEW_TIMEOUT;
use crate::menu::Menu;

/// The PEM texts of an identity.
struct Files {
    ca: String,
    cert: String,
    key: String,
    signing_key: Option<String>,
}

/// Imports the form, and returns the name of the saved context.
pub(super) async fn run(form: &Form, makes_current: bool) -> Result<String> {
    let name = Field::Name.check(|| command::name(form.name.trim()).map_err(|why| anyhow!(why)))?;
    let replaced = Connection::of_context(&name);
    let previous_files = replaced.caller().and_then(|(_, caller)| caller.files()).ok();
    let (files, reply) = match &form.fingerprint {
        Some(fingerprint) => Files::of_reply(form, fingerprint).map(|(it, of)| (it, Some(of)))?,
        None => (Files::read(form, previous_files.as_ref())?, None),
    };
    let (listed, cluster_id) = reply.map(|it| (it.endpoints, it.cluster_id)).unwrap_or_default();
    let endpoints = match form.endpoints.trim() {
        "" => listed.join(","),
        typed => typed.to_owned(),
    };
    let endpoints = Field::Endpoints.check(|| upload::endpoints(&endpoints))?;
    let folder = files.store()?;
    let [ca, cert, key] = identities::FILES.map(|file| folder.path().join(file));
    let identity = Identity::from_files(&ca, &cert, &key)?;
    // A replaced context keeps its other settings, such as the expected cluster id.
    let previous = replaced.contexts()?.named(&name).ok().cloned().unwrap_or_default();
    let (ca, cert, key) = (Some(ca), Some(cert), Some(key));
    let cluster_id = cluster_id.or_else(|| previous.cluster_id.clone());
    let settings = Settings { endpoints, identity: None, ca, cert, key, cluster_id, ..previous };
    try_on_node(&settings, identity).await?;
    Contexts::change(|_, document| {
        command::write(document, &name, &settings)?;
        if makes_current {
            document["current"] = toml_edit::value(&name);
        }
        Ok(())
    })?;
    let _ = folder.keep();
    Ok(name)
}

impl Files {
    /// Combines the registry's reply with the private keys that this computer has for it.
    fn of_reply(form: &Form, fingerprint: &str) -> Result<(Self, Reply)> {
        let (files, reply) = Field::Reply.check(|| {
            let reply = Reply::parse(upload::text(form.reply.as_deref(), None)?.as_bytes())?;
            let cert = upload::certificates(&reply.client_certificate)?;
            Menu::of_role(&holder(&cert)?.role, true)?;
            let (key, signing_key) = reply.find_keys()?;
            let read = |path: PathBuf| upload::text(None, Some(&path));
            let (key, signing_key) = (read(key)?, signing_key.map(read).transpose()?);
            Ok((
                Self { ca: upload::certificates(&reply.client_ca)?, cert, key, signing_key },
                reply,
            ))
        })?;
        Field::Fingerprint.check(|| reply.check_authority(fingerprint))?;
        Ok((files, reply))
    }

    /// Reads and checks the form's files. `previous` has the CA certificate, the TLS certificate
    /// and the key of the replaced context, which stand in for files that were not chosen.
    fn read(form: &Form, previous: Option<&[PathBuf; 3]>) -> Result<Self> {
        let [old_ca, old_cert, old_key] = [0, 1, 2].map(|index| Some(previous?[index].as_path()));
        let (cert, holder) = Field::Cert.check(|| {
            let text = upload::text(form.cert.as_deref(), old_cert)?;
            ensure!(
                Reply::parse(text.as_bytes()).is_err(),
                "this file is a reply from the registry: choose “Open the registry's reply” above"
            );
            let cert = upload::certificates(&text)?;
            let holder = holder(&cert)?;
            Menu::of_role(&holder.role, true)?;
            Ok((cert, holder))
        })?;
        let key = Field::Key.check(|| upload::text(form.key.as_deref(), old_key))?;
        let plain = form.open(&key)?;
        Field::Key.check(|| upload::check_pair(&cert, upload::private_key(&plain)?))?;
        let ca =
            Field::Ca.check(|| upload::certificates(&upload::text(form.ca.as_deref(), old_ca)?))?;
        // A signing key is registered for one holder, so another holder must not inherit it.
        let old_signing_key = old_key
            .filter(|_| old_cert.is_some_and(|path| is_certificate_of(path, &holder)))
            .map(|path| path.with_extension(SIGNING_KEY))
            .filter(|path| path.exists());
        let has_signing_key = form.signing_key.is_some() || old_signing_key.is_some();
        let signing_key = has_signing_key.then(|| {
            Field::SigningKey.check(|| {
                let key = upload::text(form.signing_key.as_deref(), old_signing_key.as_deref())?;
                registry_client::keys::parse(&form.open(&key)?, Path::new(SIGNING_KEY))?;
                Ok(key)
            })
        });
        Ok(Self { ca, cert, key, signing_key: signing_key.transpose()? })
    }

    /// Writes the files into a new folder, which is removed again unless the caller keeps it.
    fn store(&self) -> Result<TempDir> {
        let parent = identities::folder()?;
        let write = || -> io::Result<TempDir> {
            std::fs::create_dir_all(&parent)?;
            let folder = tempfile::Builder::new().prefix("imported-").tempdir_in(&parent)?;
            let [ca, cert, key] = identities::FILES.map(|name| folder.path().join(name));
            for (path, text) in [(ca, &self.ca), (cert, &self.cert)] {
                let mut file = File::create_new(path)?;
                file.write_all(text.as_bytes())?;
                file.sync_all()?;
            }
            key_file::create(&key, &self.key)?;
            if let Some(signing_key) = &self.signing_key {
                key_file::create(&key.with_extension(SIGNING_KEY), signing_key)?;
            }
            folder::sync(folder.path())?;
            folder::sync(&parent)?;
            Ok(folder)
        };
        write().with_context(|| say!("cannot write {}", parent.display()))
    }
}

fn holder(certificates: &str) -> Result<Holder> {
    let first = CertificateDer::from_pem_slice(certificates.as_bytes())?;
    registry_client::holder_in_der(&first).ok().context(
        "this certificate does not name a user of the registry: choose your own TLS certificate, \
         not the CA certificate",
    )
}

fn is_certificate_of(path: &Path, expected: &Holder) -> bool {
    let found = upload::text(None, Some(path)).and_then(|text| holder(&text));
    found.is_ok_and(|found| found.role == expected.role && found.name == expected.name)
}

/// Makes a read that every role of the console may make. It needs no quorum, so a certificate can
/// be replaced while a city is cut off.
async fn try_on_node(settings: &Settings, identity: Identity) -> Result<()> {
    let identity = match &settings.crl {
        Some(crl) => identity.checking_revocation(crl)?,
        None => identity,
    };
    let mut cluster = Cluster::new(settings.endpoints.iter().cloned(), identity);
    cluster.cluster_id.clone_from(&settings.cluster_id);
    cluster.call_timeout = VIEW_TIMEOUT;
    let request = ListInstrumentTotalsRequest { consistency: Consistency::StaleOk.into() };
    let connector = Field::Endpoints.check(|| Ok(cluster.connector()?))?;
    ReadClient::new(connector).list_instrument_totals(request).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use registry_pki as pki;

    use super::*;

    #[test]
    fn a_reference_to_a_hardware_module_is_imported_unless_it_contains_the_pin() {
        let folder = tempfile::tempdir().expect("a folder");
        pki::init(folder.path(), &pki::Layout::dual_city()).expect("a PKI");
        let previous = Identity::files_in_pki(folder.path(), "bank-102");
        let import = |text: &str| {
            let form = Form {
                language: String::new(),
                name: String::new(),
                endpoints: String::new(),
                cert: None,
                key: None,
                ca: None,
                reply: None,
                fingerprint: None,
                passphrase: String::new(),
                signing_key: Some(data_encoding::BASE64.encode(text.as_bytes())),
            };
            Files::read(&form, Some(&previous)).map(|files| files.signing_key)
        };
        let reference = format!(
            "pkcs11-key-v1 {} pkcs11:token=t;id=1?module-path={}&pin-source=env:PIN",
            "11".repeat(32),
            folder.path().join("absent.so").display()
        );
        assert_eq!(import(&reference).expect("imported"), Some(reference.clone()));
        let refused = import(&format!("{reference}&pin-value=1")).expect_err("a PIN");
        assert!(refused.to_string().contains("must not contain the PIN"), "{refused}");
    }
}
