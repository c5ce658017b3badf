//! The applicant's side of an application: the private keys, which never leave this computer, and the
//! application's file.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use registry_client::proof::SecretKey;
use registry_client::{folder, key_file, new_request_id, pem};
use registry_command_context::identities::{self, NEXT_SIGNING_KEY, SIGNING_KEY};
use registry_command_context::passphrase;
use registry_pki as pki;
use registry_presentation::say;
use registry_support::application::{Application, FORMAT, Person};
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};

/// The longest short name. With a ten-digit account number, it fits a TLS certificate's name.
const SHORT_NAME_LIMIT: usize = 32;

/// Returns the path of the entries of the last application, with which a returned application can be
/// corrected.
fn draft_path() -> Result<PathBuf> {
    Ok(identities::folder()?.join("last-application.json"))
}

/// Returns the last application that was made on this computer, without its documents.
pub fn last_application() -> Option<Application> {
    serde_json::from_slice(&std::fs::read(draft_path().ok()?).ok()?).ok()
}

/// Validates the end of a person's identity.
pub fn short_name(text: &str) -> Result<String, String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    match is_plain && (1..=SHORT_NAME_LIMIT).contains(&text.len()) {
        true => Ok(text.to_owned()),
        false => Err(say!(
            "a short name has 1 to {SHORT_NAME_LIMIT} Latin letters, digits or hyphens, such as li"
        )),
    }
}

/// Validates the form of an e-mail address.
pub fn email(text: &str) -> Result<String, String> {
    // A domain without a full stop is valid, but is far more often a typing error.
    let has_full_domain = text.rsplit('@').next().is_some_and(|domain| domain.contains('.'));
    match has_full_domain && registry_notifier::is_email_address(text) {
        true => Ok(text.to_owned()),
        false => Err("this is not an e-mail address, such as li@example.cn".to_owned()),
    }
}

/// Creates new keys for the application's person in a new folder, and returns the application's file.
pub fn with_new_keys(mut application: Application) -> Result<Vec<u8>> {
    let (tls_key, signing_key) = (pki::new_tls_key()?, SecretKey::new_pem()?);
    let person = application.person.get_or_insert_default();
    (person.tls_request, person.signing_key) =
        (pki::request_without_names(&tls_key)?, public_key(&signing_key)?);
    let bytes = finished(&mut application)?;

    let parent = identities::folder()?;
    let own_folder = &parent.join(format!("application-{}", &application.salt[..12]));
    let [_, _, key] = identities::FILES.map(|name| own_folder.join(name));
    let write = || {
        std::fs::create_dir_all(own_folder)?;
        key_file::create(&key, &tls_key)?;
        key_file::create(&key.with_extension(SIGNING_KEY), &signing_key)?;
        folder::sync(own_folder).and_then(|()| folder::sync(&parent))
    };
    write().with_context(|| say!("cannot write {}", key.display()))?;
    let draft = serde_json::to_vec(&Application { documents: Vec::new(), ..application })?;
    output_file::replace(&draft_path()?, &draft, Audience::Owner)?;
    Ok(bytes)
}

/// Fills in the keys of a person who keeps the TLS key at `key`. A signing key is created if the
/// person has none, and is used once the reply is installed.
pub(super) fn with_present_keys(person: Person, key: &Path) -> Result<Person> {
    let read =
        |path: &Path| pem::read(path).with_context(|| say!("cannot read {}", path.display()));
    let (current, next) = (key.with_extension(SIGNING_KEY), key.with_extension(NEXT_SIGNING_KEY));
    let signing_key = if current.exists() {
        // The key is registered already, and may be in a hardware module.
        String::new()
    } else {
        if !next.exists() {
            let created =
                key_file::create(&next, &passphrase::protect_like(key, &SecretKey::new_pem()?)?);
            created.with_context(|| say!("cannot write {}", next.display()))?;
        }
        public_key(&read(&next)?)?
    };
    Ok(Person { tls_request: pki::request_without_names(&read(key)?)?, signing_key, ..person })
}

/// Completes an application, and returns its file.
pub(super) fn finished(application: &mut Application) -> Result<Vec<u8>> {
    (application.application_format, application.salt) = (FORMAT, new_request_id()?);
    if application.documents.is_empty() {
        bail!(Usage("attach at least one document, such as the sealed letter".to_owned()));
    }
    application.to_bytes()
}

fn public_key(signing_key: &str) -> Result<String> {
    Ok(SecretKey::from_pem(signing_key.as_bytes())?.public().to_string())
}
