//! The registry's PKI: two CAs, two TLS certificates per node and one per user.
//!
//! ```text
//! client-ca.{pem,key}  peer-ca.{pem,key}
//! client-ca.crl  peer-ca.crl                 once something is revoked
//! issued/                                    the history of CAs, certificates and revocations
//! log.key
//! nodes/<node-name>/{client,peer}.{pem,key}
//! nodes/<node-name>/{cosigner,log}.key
//! users/<role>-<name>.{pem,key}
//! ```
//!
//! [`init`] and the `issue` functions create every private key in this folder, which suits trials
//! and tests. In production each holder creates its own keys and sends a [`SigningRequest`]. The
//! folder then has the holders' certificates but not their keys. If the organisation's own CAs
//! sign, the folder has no CA keys either.

mod applicant;
mod certificates;
mod history;
mod inventory;
mod issue;
mod renew;
mod revoke;
mod signing_keys;
mod signing_request;
#[cfg(test)]
mod tests;

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

pub use applicant::Applicant;
pub use certificates::Certificates;
pub use inventory::{Inventory, InventoryEntry, inventory};
use issue::{Authority, Subject, Usage};
use registry_wording::error_texts;
pub use renew::{
    AuthorityOf, Issued, Renewal, forget_authority, keep_authorities, list, renew_node, renew_user,
    replace_authority,
};
pub use revoke::{revoke_node, revoke_user};
pub use signing_keys::{add_signing_keys, new_signing_key};
pub use signing_request::{SigningRequest, new_tls_key, public_key_of, request_without_names};

/// The banks for which [`Layout::dual_city`] creates users: the interbank codes of the sample day's
/// settlement banks.
pub const SAMPLE_BANKS: [u32; 8] = [102, 103, 104, 105, 301, 302, 308, 310];

/// The platform for which [`Layout::dual_city`] creates a user.
pub const SAMPLE_PLATFORM: &str = "sh-carbon";

/// Why a PKI operation failed.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    /// The file already exists. It is never overwritten, because a new key under the same name
    /// would be mistaken for the old key.
    #[error("{} already exists; choose another folder or name", .0.display())]
    Exists(PathBuf),
    /// A file cannot be read or written.
    #[error("{}: {cause}", path.display())]
    File {
        /// The certificate file, key file or folder that could not be accessed.
        path: PathBuf,
        /// The underlying I/O error.
        cause: std::io::Error,
    },
    /// The name is not valid as a component of a file name and of a URI.
    #[error("name {0:?} must be 1 to 40 characters of [a-z0-9-]")]
    Name(String),
    /// The role requires a positive number without leading zeros as its name. Nodes would refuse
    /// any other name, because it cannot match an id in the registry.
    #[error(
        "invalid name {name:?}: the name of a {role} must be its number without leading zeros, \
         such as 17"
    )]
    Number {
        /// The role's name, as in the certificate.
        role: &'static str,
        /// The invalid name.
        name: String,
    },
    /// A key or a certificate could not be generated or parsed.
    #[error("certificate: {0}")]
    Certificate(#[from] rcgen::Error),
}

/// The role of a user. Nodes have their own kind of certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Sends trades and confirms clearing.
    Exchange,
    /// Registry officer.
    Registry,
    /// Settlement bank; the name is its bank id.
    Bank,
    /// Holder of an account; the name is its account id.
    Firm,
    /// Runs the cluster.
    Operator,
    /// Reads everything.
    Auditor,
    /// Provincial authority; the name is its administrative division code.
    Province,
    /// Inclusive platform (碳普惠平台), which credits emission reductions to its individual users.
    Platform,
    /// A public price display, such as a screen in a trading hall.
    Display,
    /// The bridge to the CCER registry.
    Bridge,
    /// A clearing house; the name is its account id.
    Clearing,
}

impl Role {
    /// Every role.
    pub const ALL: [Self; 11] = [
        Self::Exchange,
        Self::Registry,
        Self::Bank,
        Self::Firm,
        Self::Operator,
        Self::Auditor,
        Self::Province,
        Self::Platform,
        Self::Display,
        Self::Bridge,
        Self::Clearing,
    ];

    /// Returns the role's name in the certificate's URI.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Exchange => "exchange",
            Self::Registry => "registry",
            Self::Bank => "bank",
            Self::Firm => "firm",
            Self::Operator => "operator",
            Self::Auditor => "auditor",
            Self::Province => "province",
            Self::Platform => "platform",
            Self::Display => "display",
            Self::Bridge => "bridge",
            Self::Clearing => "clearing",
        }
    }
}

/// The nodes and users for which certificates are issued.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// Id and name of each node.
    pub nodes: Vec<(u64, String)>,
    /// Role and name of each user.
    pub users: Vec<(Role, String)>,
}

impl Layout {
    /// Returns a layout with three nodes in each city, the exchange, two registry officers, two
    /// operators, an auditor, an inclusive platform and eight settlement banks.
    #[must_use]
    pub fn dual_city() -> Self {
        let node = |id: u64, name: &str| (id, name.to_owned());
        let mut users = vec![
            (Role::Exchange, "sh".to_owned()),
            (Role::Registry, "officer-1".to_owned()),
            (Role::Registry, "officer-2".to_owned()),
            (Role::Operator, "1".to_owned()),
            (Role::Operator, "2".to_owned()),
            (Role::Auditor, "1".to_owned()),
            (Role::Platform, SAMPLE_PLATFORM.to_owned()),
        ];
        users.extend(SAMPLE_BANKS.map(|bank| (Role::Bank, bank.to_string())));
        Self {
            nodes: vec![
                node(11, "sh-1"),
                node(12, "sh-2"),
                node(13, "sh-3"),
                node(21, "wh-1"),
                node(22, "wh-2"),
                node(23, "wh-3"),
            ],
            users,
        }
    }
}

/// Creates both CAs, and issues all certificates of a layout with a validity of 825 days.
///
/// # Errors
/// `Exists` if `dir` already contains a CA. Nothing is changed in that case.
pub fn init(dir: &Path, layout: &Layout) -> Result<(), PkiError> {
    for name in ["client-ca", "peer-ca"] {
        for path in [dir.join(format!("{name}.pem")), dir.join(format!("{name}.key"))] {
            if path.exists() {
                return Err(PkiError::Exists(path));
            }
        }
    }
    let client_ca = Authority::create(AuthorityOf::Client.name())?;
    let peer_ca = Authority::create(AuthorityOf::Peer.name())?;
    write_pair(dir, "client-ca", &client_ca.cert_pem, &client_ca.key_pem())?;
    write_pair(dir, "peer-ca", &peer_ca.cert_pem, &peer_ca.key_pem())?;
    for (id, name) in &layout.nodes {
        write_node(dir, &client_ca, &peer_ca, *id, name)?;
    }
    for (role, name) in &layout.users {
        write_user(dir, &client_ca, *role, name)?;
    }
    Ok(())
}

/// Adds a user to a folder made by [`init`].
///
/// # Errors
/// `Exists` if the user already has a certificate, or `File` if `dir` contains no CA.
pub fn issue_user(dir: &Path, role: Role, name: &str) -> Result<PathBuf, PkiError> {
    let client_ca = AuthorityOf::Client.load(dir)?;
    write_user(dir, &client_ca, role, name)
}

/// Adds a node to a folder made by [`init`]. A node id must never be reused.
///
/// # Errors
/// `Exists` if a node of this name already has certificates, or `File` if `dir` contains no CA.
pub fn issue_node(dir: &Path, id: u64, name: &str) -> Result<PathBuf, PkiError> {
    let (client_ca, peer_ca) = (AuthorityOf::Client.load(dir)?, AuthorityOf::Peer.load(dir)?);
    write_node(dir, &client_ca, &peer_ca, id, name)
}

fn write_node(
    dir: &Path,
    client_ca: &Authority,
    peer_ca: &Authority,
    id: u64,
    name: &str,
) -> Result<PathBuf, PkiError> {
    let folder = dir.join("nodes").join(checked(name)?);
    if id == 0 {
        return Err(PkiError::Number { role: "node", name: id.to_string() });
    }
    let on_client_port = client_ca.sign(&node(id, name, AuthorityOf::Client))?;
    let on_peer_port = peer_ca.sign(&node(id, name, AuthorityOf::Peer))?;
    write_pair(&folder, "client", &on_client_port.cert_pem, &on_client_port.key_pem)?;
    write_pair(&folder, "peer", &on_peer_port.cert_pem, &on_peer_port.key_pem)?;
    for port in [AuthorityOf::Client, AuthorityOf::Peer] {
        history::record(dir, &folder.join(format!("{}.pem", port.as_str())))?;
    }
    signing_keys::add_to_node(dir, &folder)?;
    Ok(folder)
}

fn write_user(
    dir: &Path,
    client_ca: &Authority,
    role: Role,
    name: &str,
) -> Result<PathBuf, PkiError> {
    check_number(role, name)?;
    let user = format!("{}-{}", role.as_str(), checked(name)?);
    let pair = client_ca.sign(&self::user(role.as_str(), name, &user))?;
    write_pair(&dir.join("users"), &user, &pair.cert_pem, &pair.key_pem)?;
    let path = dir.join("users").join(format!("{user}.pem"));
    history::record(dir, &path)?;
    Ok(path)
}

/// Checks that the holder of a numbered role is named by its number.
fn check_number(role: Role, name: &str) -> Result<(), PkiError> {
    let is_valid = match role {
        // One person of a firm, a bank or a province is named `<number>-<person>`.
        Role::Bank | Role::Firm | Role::Province => {
            let person = name.split_once('-').filter(|(_, who)| !who.is_empty());
            is_number(person.map_or(name, |(number, _)| number))
        }
        Role::Clearing => is_number(name),
        _ => true,
    };
    if !is_valid {
        return Err(PkiError::Number { role: role.as_str(), name: name.to_owned() });
    }
    Ok(())
}

/// Builds the subject of a node's certificate for one of its ports.
fn node(id: u64, name: &str, port: AuthorityOf) -> Subject<'_> {
    let dns_name = match port {
        AuthorityOf::Client => registry_core::chain::SERVER_NAME.to_owned(),
        AuthorityOf::Peer => registry_core::chain::peer_name(id),
    };
    Subject {
        common_name: name,
        uri: spiffe("node", &id.to_string()),
        dns_name: Some(dns_name),
        usage: Usage::ServerAndClient,
    }
}

fn user<'a>(role: &str, name: &str, common_name: &'a str) -> Subject<'a> {
    let uri = spiffe(role, name);
    Subject { common_name, uri, dns_name: None, usage: Usage::Client }
}

/// Returns the error for a file with unusable content.
fn unusable(path: &Path, why: impl Into<String>) -> PkiError {
    PkiError::File { path: path.to_owned(), cause: std::io::Error::other(why.into()) }
}

/// Returns whether the name is a positive decimal number without a sign or leading zeros.
fn is_number(name: &str) -> bool {
    name.parse::<u64>().is_ok_and(|number| number > 0 && number.to_string() == name)
}

fn spiffe(role: &str, name: &str) -> String {
    format!("spiffe://carbon-registry/{role}/{name}")
}

fn checked(name: &str) -> Result<&str, PkiError> {
    let allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    if (1..=40).contains(&name.len()) && name.bytes().all(allowed) {
        Ok(name)
    } else {
        Err(PkiError::Name(name.to_owned()))
    }
}

fn write_pair(folder: &Path, stem: &str, cert_pem: &str, key_pem: &str) -> Result<(), PkiError> {
    fs::create_dir_all(folder)
        .map_err(|cause| PkiError::File { path: folder.to_owned(), cause })?;
    write_new(&folder.join(format!("{stem}.key")), key_pem)?;
    write_new(&folder.join(format!("{stem}.pem")), cert_pem)
}

/// Creates a new file. A file with a private key is protected from the start, so other users can
/// never read the key.
fn write_new(path: &Path, text: &str) -> Result<(), PkiError> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o644);
    let written = match text.contains("PRIVATE KEY-----") {
        true => registry_core::key_file::create(path, text),
        false => options.open(path).and_then(|mut file| file.write_all(text.as_bytes())),
    };
    written.map_err(|cause| match cause.kind() {
        std::io::ErrorKind::AlreadyExists => PkiError::Exists(path.to_owned()),
        _ => PkiError::File { path: path.to_owned(), cause },
    })
}
