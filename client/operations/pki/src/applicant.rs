//! The identity for which a TLS certificate is requested and signed.

use std::path::{Path, PathBuf};

use rcgen::{DnType, KeyPair, SubjectPublicKeyInfo};
use registry_core::revocation::{RevocationList, Revoked};
use registry_wording::text;

use super::certificates::Names;
use super::issue::Subject;
use super::{
    AuthorityOf, Certificates, PkiError, Role, SigningRequest, check_number, checked, history,
    unusable,
};

/// A node or a user with a valid name. It determines every name and usage in its certificates, so
/// nothing but the public key is taken from a signing request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applicant {
    role: &'static str,
    name: String,
    node_id: Option<u64>,
    stem: String,
}

impl Applicant {
    /// Names a node.
    ///
    /// # Errors
    /// `Name` or `Number` if the name or the id is invalid.
    pub fn node(id: u64, name: &str) -> Result<Self, PkiError> {
        if id == 0 {
            return Err(PkiError::Number { role: "node", name: id.to_string() });
        }
        Self::new("node", name, Some(id))
    }

    /// Names a user.
    ///
    /// # Errors
    /// `Name` or `Number` if the name is invalid for the role.
    pub fn user(role: Role, name: &str) -> Result<Self, PkiError> {
        check_number(role, name)?;
        Self::new(role.as_str(), name, None)
    }

    fn new(role: &'static str, name: &str, node_id: Option<u64>) -> Result<Self, PkiError> {
        let stem = format!("{role}-{}", checked(name)?);
        Ok(Self { role, name: name.to_owned(), node_id, stem })
    }

    /// Returns the role, which is `node` for a node.
    #[must_use]
    pub fn role(&self) -> &'static str {
        self.role
    }

    /// Returns the name within the role.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the id of a node, or `None` for a user.
    #[must_use]
    pub fn node_id(&self) -> Option<u64> {
        self.node_id
    }

    /// Returns `<role>-<name>`, as used in file names.
    #[must_use]
    pub fn stem(&self) -> &str {
        &self.stem
    }

    /// Returns the ports for which the applicant needs a certificate.
    #[must_use]
    pub fn ports(&self) -> &'static [AuthorityOf] {
        match self.node_id {
            Some(_) => &[AuthorityOf::Client, AuthorityOf::Peer],
            None => &[AuthorityOf::Client],
        }
    }

    /// Returns the common name in the subject of the applicant's certificates.
    #[must_use]
    pub fn common_name(&self) -> &str {
        if self.node_id.is_some() { &self.name } else { &self.stem }
    }

    /// Returns the path of the applicant's certificate in a PKI folder.
    #[must_use]
    pub fn file_in(&self, dir: &Path, port: AuthorityOf) -> PathBuf {
        match self.node_id {
            Some(_) => dir.join("nodes").join(&self.name).join(port.as_str()),
            None => dir.join("users").join(&self.stem),
        }
        .with_extension("pem")
    }

    fn subject(&self, port: AuthorityOf) -> Subject<'_> {
        match self.node_id {
            Some(id) => super::node(id, &self.name, port),
            None => super::user(self.role, &self.name, &self.stem),
        }
    }

    fn names(&self, port: AuthorityOf) -> Names {
        let Subject { uri, dns_name, .. } = self.subject(port);
        Names::new(&uri, dns_name.as_deref())
    }

    /// Creates a signing request for a private key in PEM. `unit` becomes the organisational unit
    /// of the request's subject, so the request's signature covers it.
    ///
    /// # Errors
    /// `Certificate` if the key is not an unencrypted PKCS #8 key.
    pub fn request(
        &self,
        port: AuthorityOf,
        key_pem: &str,
        unit: Option<&str>,
    ) -> Result<String, PkiError> {
        let mut params = self.subject(port).params(0)?;
        if let Some(unit) = unit {
            params.distinguished_name.push(DnType::OrganizationalUnitName, unit);
        }
        Ok(params.serialize_request(&KeyPair::from_pem(key_pem)?)?.pem()?)
    }

    /// Checks that a request asks for nothing but this applicant's names.
    ///
    /// # Errors
    /// Fails with the names that the request asks for.
    pub fn check_request(&self, port: AuthorityOf, request: &SigningRequest) -> Result<(), String> {
        let (found, expected) = (&request.names, self.names(port));
        // A user may create a request without names with another tool. A node's request needs them,
        // because they show which key is for which port.
        if *found == expected || (found.is_empty() && self.node_id.is_none()) {
            return Ok(());
        }
        Err(text!(
            "the request is for [{found}], but you approved [{expected}]: correct the approval, or \
             ask the sender for a new request"
        ))
    }

    /// Returns the certificate's extensions in the syntax of an OpenSSL extension file.
    #[must_use]
    pub fn openssl_extensions(&self, port: AuthorityOf) -> String {
        let usage = if self.node_id.is_some() { r"serverAuth,clientAuth" } else { r"clientAuth" };
        let extensions = [
            ("basicConstraints", r"critical,CA:FALSE"),
            ("keyUsage", r"critical,digitalSignature"),
            ("extendedKeyUsage", usage),
            ("subjectAltName", &self.names(port).to_string()),
            ("subjectKeyIdentifier", "hash"),
            ("authorityKeyIdentifier", "keyid"),
        ];
        extensions.map(|(name, value)| [name, "=", value, "\n"].concat()).concat()
    }

    /// Issues a certificate with the built-in CA in `dir`, without recording it.
    ///
    /// # Errors
    /// `File` if `dir` has no key of that CA.
    pub fn certify(
        &self,
        dir: &Path,
        port: AuthorityOf,
        request: &SigningRequest,
        days: i64,
    ) -> Result<Certificates, PkiError> {
        let key = SubjectPublicKeyInfo::from_der(&request.public_key)?;
        let pem = port.load(dir)?.certify(&self.subject(port), &key, days)?;
        Certificates::parse(pem.as_bytes()).map_err(|why| unusable(dir, why))
    }

    /// Checks that a certificate has exactly this applicant's names, and that TLS would accept it
    /// now from a holder that trusts `authorities`.
    ///
    /// # Errors
    /// Fails with the reason.
    pub fn check_certificate(
        &self,
        port: AuthorityOf,
        chain: &Certificates,
        authorities: &Certificates,
    ) -> Result<(), String> {
        let (found, expected) = (chain.names()?, self.names(port));
        if found != expected {
            return Err(text!(
                "the certificate is for [{found}] instead of [{expected}]: have the CA issue it \
                 again with exactly these names"
            ));
        }
        chain.verify(authorities, self.node_id.is_some())
    }

    /// Stores a certificate in a PKI folder as the applicant's current certificate, and adds it to
    /// the history.
    ///
    /// # Errors
    /// `File` if the folder cannot be written.
    pub fn record(
        &self,
        dir: &Path,
        port: AuthorityOf,
        chain: &Certificates,
    ) -> Result<(), PkiError> {
        let path = self.file_in(dir, port);
        if path.exists() {
            history::record(dir, &path)?;
        }
        history::write(&path, &chain.to_pem())?;
        history::record(dir, &path)
    }

    /// Returns the certificates that a PKI folder has recorded for the applicant, each alone.
    ///
    /// # Errors
    /// `File` if a recorded file cannot be read.
    pub fn history(&self, dir: &Path, port: AuthorityOf) -> Result<Vec<Certificates>, PkiError> {
        let path = self.file_in(dir, port);
        let mut all = Vec::new();
        for file in [history::file_of(dir, &path), path].iter().filter(|file| file.exists()) {
            all.extend(Certificates::read(file)?.0.into_iter().map(Certificates::from_der));
        }
        Ok(all)
    }
}

impl Certificates {
    /// Returns whether the revocation list of a port's CA in a PKI folder revokes this chain.
    ///
    /// # Errors
    /// `File` if the list cannot be read.
    pub fn is_revoked_in(&self, dir: &Path, port: AuthorityOf) -> Result<bool, PkiError> {
        let (path, mut lists) = (port.file(dir, "crl"), Vec::new());
        for file in [history::file_of(dir, &path), path].iter().filter(|file| file.exists()) {
            let bytes = std::fs::read(file);
            let bytes = bytes.map_err(|cause| PkiError::File { path: file.clone(), cause })?;
            let parsed = RevocationList::parse_file(&bytes);
            lists.extend(parsed.map_err(|why| unusable(file, why.to_string()))?);
        }
        Ok(Revoked::new(lists, &[]).has(&self.0))
    }
}
