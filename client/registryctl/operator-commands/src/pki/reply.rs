//! The reply file, which carries a holder's certificates from the signer. `docs/formats.md`
//! describes it.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, ensure};
use data_encoding::BASE64;
use registry_client::proof::SecretKey;
use registry_presentation::say;
use registry_support::errors::Place;
use serde::{Deserialize, Serialize};

use super::files;

pub(super) const FORMAT: u32 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Reply {
    pub(super) reply_format: u32,
    pub(super) role: String,
    pub(super) name: String,
    pub(super) node_id: Option<u64>,
    pub(super) cluster_id: Option<String>,
    #[serde(default)]
    pub(super) endpoints: Vec<String>,
    pub(super) client_ca: String,
    pub(super) peer_ca: String,
    pub(super) client_certificate: String,
    pub(super) peer_certificate: Option<String>,
    pub(super) log_key: Option<EncryptedLogKey>,
}

/// The file `log.key`, encrypted for one node.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
pub(super) struct EncryptedLogKey {
    recipient: String,
    public_keys: Vec<String>,
    /// An age file in Base64.
    age: String,
}

/// Ignores the ciphertext, which differs each time that the same keys are encrypted.
impl PartialEq for EncryptedLogKey {
    fn eq(&self, other: &Self) -> bool {
        (&self.recipient, &self.public_keys) == (&other.recipient, &other.public_keys)
    }
}

/// Returns the public keys of a `log.key` file, the newest first.
pub(super) fn public_keys(pem: &str) -> Result<Vec<String>> {
    let keys = SecretKey::all_in_pem(pem.as_bytes()).context(files::LOG_KEY)?;
    Ok(keys.iter().map(|key| key.public().to_string()).collect())
}

impl EncryptedLogKey {
    pub(super) fn encrypt(pem: &str, recipient: &age::x25519::Recipient) -> Result<Self> {
        let age = BASE64.encode(&age::encrypt(recipient, pem.as_bytes())?);
        Ok(Self { recipient: recipient.to_string(), public_keys: public_keys(pem)?, age })
    }

    pub(super) fn decrypt(&self, key: &age::x25519::Identity) -> Result<String> {
        let encrypted = BASE64.decode(self.age.as_bytes()).ok();
        let pem =
            encrypted.and_then(|bytes| String::from_utf8(age::decrypt(key, &bytes).ok()?).ok());
        pem.context(
            "the log key in the reply is damaged, or is not encrypted for this node's \
             delivery.key: create a new request, and have it signed",
        )
    }
}

impl Reply {
    pub(super) fn read(path: &Path) -> Result<Self> {
        let text = registry_client::pem::decode(&files::read_bytes(path)?);
        let reply: Self = toml_edit::de::from_str(&text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start));
            let line = before.map_or(1, |before| before.matches('\n').count() + 1);
            let (shown, why) = (path.display(), error.message().replace('\n', ", "));
            anyhow!(say!(
                "the file is not a complete reply ({why}): use the .reply file that `registryctl \
                 pki sign` wrote"
            ))
            .context(Place(say!("line {line} of {shown}")))
        })?;
        ensure!(
            reply.reply_format == FORMAT,
            "the reply was written by a newer release: upgrade registryctl"
        );
        Ok(reply)
    }

    /// Writes the reply, unless the file already says the same.
    pub(super) fn write(&self, path: &Path) -> Result<()> {
        if !Self::read(path).is_ok_and(|found| found == *self) {
            files::install(
                path,
                &toml_edit::ser::to_string_pretty(self)?,
                files::Readers::Everyone,
            )?;
        }
        Ok(())
    }
}

/// Checks that each of the endpoints for a user's context has a host and a port.
pub(super) fn check_endpoints(endpoints: &[String]) -> Result<()> {
    for endpoint in endpoints {
        let is_host = |host: &str| !host.is_empty() && host.bytes().all(|it| it.is_ascii_graphic());
        let parts = endpoint.rsplit_once(':');
        ensure!(
            parts.is_some_and(|(host, port)| is_host(host) && port.parse::<u16>().is_ok()),
            say!("the endpoint {endpoint:?} is not HOST:PORT: correct --endpoints of `pki sign`")
        );
    }
    Ok(())
}
