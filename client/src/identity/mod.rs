//! The client's identity: its TLS certificate and key, and the CA that it trusts.

pub(crate) mod holder;
pub(crate) mod signer;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use registry_core::revocation::{RevocationList, Revoked, UnlessRevoked};
use registry_keys::SigningKey;
use registry_wording::text;
use rustls::client::WebPkiServerVerifier;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};

use crate::error::ClientError;
use crate::identity::holder::Holder;
use registry_core::dial::HTTP_2;

/// A TLS certificate, its private key and the client CA's certificate, as PEM text.
#[derive(Clone)]
pub struct Identity {
    pub(crate) ca_pem: String,
    pub(crate) cert_pem: String,
    pub(crate) key_pem: String,
    /// Description of the source files, for error messages.
    pub(crate) files: String,
    pub(crate) signing_key: Option<SigningKey>,
    /// The revocation lists against which the nodes' certificates are checked. Empty if the caller
    /// has no such list.
    revocation_lists: Vec<Arc<RevocationList>>,
}

impl Identity {
    /// Reads the CA certificate, the client certificate and the private key from PEM files.
    ///
    /// If a signing key is in the same directory as the private key, the identity
    /// [signs requests with that key](Identity::signing_with). For `bank-102.key`, the signing key
    /// is `bank-102.signing.key`.
    ///
    /// If a revocation list is in the same directory as the CA certificate, the identity
    /// [refuses revoked nodes](Identity::checking_revocation). For `client-ca.pem`, the list is
    /// `client-ca.crl`.
    ///
    /// # Errors
    /// `Setup`, naming the file that cannot be read or contains no PEM.
    pub fn from_files(ca: &Path, cert: &Path, key: &Path) -> Result<Self, ClientError> {
        let identity = Self {
            signing_key: None,
            revocation_lists: Vec::new(),
            ca_pem: read_pem(ca, "CERTIFICATE")?,
            cert_pem: read_pem(cert, "CERTIFICATE")?,
            key_pem: read_pem(key, "PRIVATE KEY")?,
            files: text!("CA certificate {} and certificate {}", ca.display(), cert.display()),
        };
        let list = ca.with_extension("crl");
        // A link to a missing file is an error, because somebody meant the list to be checked.
        let has_list = list.symlink_metadata().is_ok();
        let identity = if has_list { identity.checking_revocation(&list)? } else { identity };
        let beside = key.with_extension("signing.key");
        if beside.exists() { identity.signing_with(&beside) } else { Ok(identity) }
    }

    /// Makes this identity sign its binding requests with the first Ed25519 key in a key file.
    ///
    /// The signed requests are acceptances, releases, default declarations, approvals, chunks and
    /// manifests. Nodes refuse a key unless two officers have registered it.
    ///
    /// The file contains the key in PEM, or [refers to a key in a hardware module](crate::keys).
    /// The module is first called when a request needs a signature. If the module fails or takes
    /// more than 20 seconds, the call fails with `Setup`, and the request is not sent.
    ///
    /// # Errors
    /// `Setup` if the file contains neither an Ed25519 private key nor a valid reference.
    pub fn signing_with(self, key: &Path) -> Result<Self, ClientError> {
        let keys = registry_keys::read(key).map_err(|why| ClientError::Setup(why.to_string()))?;
        Ok(Self { signing_key: keys.into_iter().next(), ..self })
    }

    /// Returns whether both identities have the same CA, certificate, key and revocation lists. If
    /// these differ, a long-running program should call
    /// [`Connector::renew`](crate::Connector::renew).
    #[must_use]
    pub fn has_same_tls_files(&self, other: &Self) -> bool {
        (&self.ca_pem, &self.cert_pem, &self.key_pem)
            == (&other.ca_pem, &other.cert_pem, &other.key_pem)
            && (self.revocation_lists.iter().map(|list| list.id()))
                .eq(other.revocation_lists.iter().map(|list| list.id()))
    }

    /// Returns the CA certificates against which the nodes are checked, in PEM.
    #[must_use]
    pub fn ca_pem(&self) -> &str {
        &self.ca_pem
    }

    /// Adds the revocation lists in the file `crl` (PEM or DER).
    ///
    /// The client refuses a node if the node's certificate or its issuing CA is revoked, and calls
    /// the remaining nodes instead.
    ///
    /// The file is read once. A long-running program should read it again, and pass the new
    /// identity to [`Connector::renew`](crate::Connector::renew).
    ///
    /// # Errors
    /// `Setup` if the file is missing or damaged. Also `Setup` if a list in the file was not signed
    /// by a CA that this identity trusts.
    pub fn checking_revocation(self, crl: &Path) -> Result<Self, ClientError> {
        let unusable = |why: &dyn std::fmt::Display| {
            ClientError::Setup(text!("{} cannot be used: {why}", crl.display()))
        };
        let bytes = std::fs::read(crl).map_err(|error| unusable(&error))?;
        let text = crate::pem::decode(&bytes);
        let bytes = if text.contains("-----BEGIN") { text.into_bytes() } else { bytes };
        let lists = RevocationList::parse_file(&bytes).map_err(|error| unusable(&error))?;
        let [mut authorities, chain]: [Vec<_>; 2] = [&self.ca_pem, &self.cert_pem]
            .map(|pem| CertificateDer::pem_slice_iter(pem.as_bytes()).flatten().collect());
        // The CA file may have only the root, while an intermediate CA signs the list.
        authorities.extend(registry_core::chain::issuers(&chain, &authorities));
        if let Some(list) = lists.iter().find(|list| list.signer(&authorities).is_none()) {
            let issuer = list.issuer_name();
            return Err(unusable(&text!(
                "the revocation list of \"{issuer}\" was not signed by any CA in the client CA \
                 file"
            )));
        }
        Ok(self.with_revocation_lists(&lists))
    }

    /// Adds revocation lists to this identity. An existing list is dropped only when a later
    /// edition replaces it.
    pub(crate) fn with_revocation_lists(mut self, lists: &[Arc<RevocationList>]) -> Self {
        let own = &mut self.revocation_lists;
        for list in lists {
            if !own.iter().any(|it| it.id() == list.id() || it.supersedes(list)) {
                own.retain(|it| !list.supersedes(it));
                own.push(Arc::clone(list));
            }
        }
        self
    }

    /// Builds the TLS client configuration for this identity.
    fn client_config(&self) -> Result<ClientConfig, ClientError> {
        let unusable = |why: &dyn std::fmt::Display| {
            ClientError::Setup(text!("{} cannot be used: {why}", self.files))
        };
        let chain = |pem: &str| {
            let read = CertificateDer::pem_slice_iter(pem.as_bytes());
            read.collect::<Result<Vec<_>, _>>().map_err(|error| unusable(&error))
        };
        let (mut roots, authorities) = (RootCertStore::empty(), chain(&self.ca_pem)?);
        let revoked = Arc::new(Revoked::new(self.revocation_lists.clone(), &authorities));
        if roots.add_parsable_certificates(authorities).0 == 0 {
            return Err(unusable(&"the CA file contains no usable CA certificate"));
        }
        let key = PrivateKeyDer::from_pem_slice(self.key_pem.as_bytes());
        let key = key.map_err(|error| unusable(&error))?;
        let provider = Arc::new(crate::crypto_provider());
        let usual = WebPkiServerVerifier::builder_with_provider(roots.into(), provider.clone());
        let usual = usual.build().map_err(|error| unusable(&error))?;
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| unusable(&error))?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(UnlessRevoked { usual, revoked }))
            .with_client_auth_cert(chain(&self.cert_pem)?, key)
            .map_err(|error| unusable(&error))?;
        config.alpn_protocols.push(HTTP_2.to_vec());
        Ok(config)
    }

    /// Returns an empty identity, for connections without TLS.
    #[cfg(test)]
    pub(crate) fn none() -> Self {
        let [ca_pem, cert_pem, key_pem, files] = std::array::from_fn(|_| String::new());
        Self { ca_pem, cert_pem, key_pem, files, signing_key: None, revocation_lists: Vec::new() }
    }

    /// Reads the identity of a user, e.g. `exchange-sh`, from a folder created by `registryctl pki
    /// init`.
    ///
    /// # Errors
    /// Same as [`Identity::from_files`].
    pub fn from_pki(pki_dir: &Path, user: &str) -> Result<Self, ClientError> {
        let [ca, cert, key] = Self::files_in_pki(pki_dir, user);
        Self::from_files(&ca, &cert, &key)
    }

    /// Returns the paths of the CA certificate and of a user's certificate and key in a folder
    /// created by `registryctl pki init`.
    #[must_use]
    pub fn files_in_pki(pki_dir: &Path, user: &str) -> [PathBuf; 3] {
        let users = pki_dir.join("users");
        let [cert, key] = ["pem", "key"].map(|kind| users.join(format!("{user}.{kind}")));
        [pki_dir.join("client-ca.pem"), cert, key]
    }
}

impl std::fmt::Debug for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Print no fields, so that the private key is never logged.
        f.debug_struct("Identity").finish_non_exhaustive()
    }
}

/// The caller's identity, prepared for use on connections.
#[derive(Debug)]
pub(crate) struct Credentials {
    /// The TLS configuration. `None` for services that a unit test runs itself.
    pub(crate) tls: Option<(ClientConfig, ServerName<'static>)>,
    /// Description of the source files, for error messages.
    pub(crate) files: String,
    /// The certificate's holder, if the certificate names one.
    pub(crate) holder: Option<Holder>,
    pub(crate) signing_key: Option<SigningKey>,
    pub(crate) revocation_lists: Vec<Arc<RevocationList>>,
}

impl Credentials {
    pub(crate) fn new(identity: &Identity, server_name: &str) -> Result<Self, ClientError> {
        let name = ServerName::try_from(server_name.to_owned()).map_err(|_| {
            ClientError::Setup(text!("server name {server_name:?}: not a valid DNS name"))
        })?;
        let tls = Some((identity.client_config()?, name));
        let (files, signing_key) = (identity.files.clone(), identity.signing_key.clone());
        let revocation_lists = identity.revocation_lists.clone();
        Ok(Self { tls, files, holder: identity.holder().ok(), signing_key, revocation_lists })
    }

    #[cfg(test)]
    pub(crate) fn none() -> Self {
        Self {
            tls: None,
            files: String::new(),
            holder: None,
            signing_key: None,
            revocation_lists: Vec::new(),
        }
    }
}

fn read_pem(path: &Path, kind: &str) -> Result<String, ClientError> {
    let text = crate::pem::read(path)
        .map_err(|error| ClientError::Setup(text!("cannot read {}: {error}", path.display())))?;
    if !text.contains(&format!("{kind}-----")) {
        return Err(ClientError::Setup(text!("{} contains no PEM {kind}", path.display())));
    }
    Ok(text)
}

#[cfg(test)]
mod encoding_tests;
