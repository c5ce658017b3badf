//! The caller's identity, read from the single `spiffe://` URI in its TLS certificate.

use registry_proto::access::{Party, Role, Scope};
use std::cell::RefCell;
use std::collections::HashMap;

use registry_wording::error_texts;
use tonic::transport::server::{TcpConnectInfo, TlsConnectInfo};
use tonic::{Extensions, Request};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use crate::env;

/// Trust domain of every certificate of the registry.
const TRUST_DOMAIN: &str = "spiffe://carbon-registry/";
/// How many parsed certificates each thread remembers. The cache is emptied when it is full.
const PARSED_CERTIFICATES_LIMIT: usize = 1_024;

/// The holder and expiry of certificates, by their DER bytes.
type ParsedCertificates = HashMap<Box<[u8]>, (Principal, i64)>;

thread_local! {
    /// The recently seen certificates. Every call needs its certificate, and parsing takes 10 µs.
    static PARSED: RefCell<ParsedCertificates> = RefCell::default();
}

/// A role with a name: one certificate holder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Principal {
    pub(crate) role: Role,
    pub(crate) name: String,
}

/// An authenticated caller, and the extent of its access to the RPC. The authorization layer
/// (`Gate`) attaches this to every request.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    pub(crate) principal: Principal,
    /// The RPC's name as in the access table.
    pub(crate) rpc: &'static str,
    pub(crate) scope: Scope,
    /// The caller's key and signature, if it signed the request.
    pub(crate) signature: Option<bytes::Bytes>,
}

/// Why a call is not allowed.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum AccessError {
    /// The caller has no valid certificate that names exactly one role.
    #[error("{0}")]
    NoIdentity(&'static str),
    /// The role may not call this RPC, or not for this account.
    #[error("{role} may not {what}")]
    NotAuthorised {
        /// The role in the certificate.
        role: Role,
        /// The RPC's path without the leading slash.
        rpc: String,
        /// The action that was denied.
        what: String,
    },
}

impl Principal {
    /// Returns the actor name as stored in the log: `<role>/<name>`.
    pub(crate) fn actor(&self) -> String {
        format!("{}/{}", self.role, self.name)
    }

    /// Returns the numeric id of a node, bank, firm, province or clearing house.
    pub(crate) fn id(&self) -> Option<u64> {
        self.role.has_numeric_name().then(|| self.number().parse().ok()).flatten()
    }

    fn number(&self) -> &str {
        let has_persons = matches!(self.role, Role::Firm | Role::Bank | Role::Province);
        match self.name.split_once('-') {
            Some((number, who)) if has_persons && !who.is_empty() => number,
            _ => &self.name,
        }
    }

    /// Reads a DER certificate that the TLS handshake has verified.
    pub(crate) fn from_certificate(der: &[u8]) -> Result<Self, AccessError> {
        Self::with_expiry(der).map(|(principal, _)| principal)
    }

    /// Like `from_certificate`, but also checks expiry at `now_ms`, because a connection may
    /// outlive its certificate.
    fn from_certificate_at(der: &[u8], now_ms: i64) -> Result<Self, AccessError> {
        let (principal, expires_at_s) = PARSED.with_borrow_mut(|parsed| {
            if let Some(known) = parsed.get(der) {
                return Ok(known.clone());
            }
            if parsed.len() >= PARSED_CERTIFICATES_LIMIT {
                parsed.clear();
            }
            Self::with_expiry(der).inspect(|found| drop(parsed.insert(der.into(), found.clone())))
        })?;
        if expires_at_s.saturating_mul(1_000) < now_ms {
            return Err(AccessError::NoIdentity("the client certificate has expired"));
        }
        Ok(principal)
    }

    /// Returns the principal and the certificate's expiry, in seconds since 1970-01-01 UTC.
    fn with_expiry(der: &[u8]) -> Result<(Self, i64), AccessError> {
        let refused = AccessError::NoIdentity;
        let (_, certificate) = X509Certificate::from_der(der)
            .map_err(|_| refused("the client certificate cannot be parsed"))?;
        let names = certificate
            .subject_alternative_name()
            .map_err(|_| refused("the certificate's subject alternative names cannot be parsed"))?
            .ok_or(refused(
                "the certificate has no subject alternative name, so it names no role",
            ))?;
        let mut uris = names.value.general_names.iter().filter_map(|name| match name {
            GeneralName::URI(uri) => Some(*uri),
            _ => None,
        });
        match (uris.next(), uris.next()) {
            (Some(uri), None) => {
                Ok((Self::from_uri(uri)?, certificate.validity().not_after.timestamp()))
            }
            (None, _) => Err(refused("the certificate has no URI that names a role")),
            // Each URI names a role, and a holder must not be able to choose between roles.
            (Some(_), Some(_)) => Err(refused("the certificate has more than one URI")),
        }
    }

    fn from_uri(uri: &str) -> Result<Self, AccessError> {
        let refused = AccessError::NoIdentity;
        let (role, name) =
            uri.strip_prefix(TRUST_DOMAIN).and_then(|path| path.split_once('/')).ok_or(refused(
                "the certificate's URI is not spiffe://carbon-registry/<role>/<name>",
            ))?;
        let role = Role::ALL
            .into_iter()
            .find(|known| known.as_str() == role)
            .ok_or(refused("the certificate's URI names an unknown role"))?;
        let plain = |b: u8| b.is_ascii_alphanumeric() || b == b'-';
        if !(1..=64).contains(&name.len()) || !name.bytes().all(plain) {
            return Err(refused(
                "the name in the certificate's URI must have 1 to 64 characters from A-Z, a-z, \
                 0-9 and -",
            ));
        }
        let principal = Self { role, name: name.to_owned() };
        let canonical_number =
            principal.id().is_some_and(|id| id > 0 && id.to_string() == principal.number());
        if role.has_numeric_name() && !canonical_number {
            return Err(refused(
                "the name of a node, bank, firm, province or clearing house must be its numeric \
                 id",
            ));
        }
        Ok(principal)
    }

    /// Identifies a request's caller from its TLS connection.
    pub(crate) fn from_connection(
        info: Option<&TlsConnectInfo<TcpConnectInfo>>,
    ) -> Result<Self, AccessError> {
        let refused = AccessError::NoIdentity;
        let certificates = info
            .and_then(TlsConnectInfo::peer_certs)
            .ok_or(refused("no client certificate on this connection"))?;
        let leaf =
            certificates.first().ok_or(refused("no client certificate on this connection"))?;
        Self::from_certificate_at(leaf, env::now_ms())
    }
}

impl Caller {
    /// Returns the caller of an RPC that concerns no particular account.
    ///
    /// A caller that may access only its own account is denied. A handler that forgets to check the
    /// account therefore exposes nothing.
    pub(crate) fn of(extensions: &Extensions) -> Result<Self, AccessError> {
        let caller = Self::any(extensions)?;
        match caller.scope {
            Scope::Own => Err(caller.denied("do this for any account other than its own")),
            Scope::All | Scope::Names => Ok(caller),
        }
    }

    /// Returns the caller of an RPC about one account, if it may access that account.
    pub(crate) fn of_account(
        extensions: &Extensions,
        account_id: u64,
    ) -> Result<Self, AccessError> {
        let caller = Self::any(extensions)?;
        match caller.scope {
            Scope::Own if !caller.is(Role::Firm, account_id) => {
                Err(caller.denied("act on an account other than its own"))
            }
            Scope::Own | Scope::All => Ok(caller),
            Scope::Names => Err(caller.denied("read accounts")),
        }
    }

    /// Like `of_account`, but also allows a clearing house for its own account.
    pub(crate) fn of_account_or_house(
        extensions: &Extensions,
        account_id: u64,
    ) -> Result<Self, AccessError> {
        let caller = Self::any(extensions)?;
        if caller.is(Role::Clearing, account_id) {
            return Ok(caller);
        }
        Self::of_account(extensions, account_id)
    }

    /// Returns the caller of an RPC about one bank. A bank may access only its own data.
    pub(crate) fn of_bank(extensions: &Extensions, bank_id: u32) -> Result<Self, AccessError> {
        let caller = Self::any(extensions)?;
        match caller.scope {
            Scope::Own if !caller.is(Role::Bank, bank_id.into()) => {
                Err(caller.denied("act for a bank other than itself"))
            }
            Scope::Own | Scope::All => Ok(caller),
            Scope::Names => Err(caller.denied("read the balances of banks")),
        }
    }

    /// Returns the caller without checking which party it may act for.
    ///
    /// This is for an RPC whose parties are known only after a lookup. The handler must then check
    /// the caller itself, for example with [`Caller::is`].
    pub(crate) fn of_party(extensions: &Extensions) -> Result<Self, AccessError> {
        Self::any(extensions)
    }

    /// Returns whether the caller may see current market totals under strict controls. Other roles
    /// see only the totals as of the last publication cut-off.
    pub(crate) fn sees_live_totals(&self) -> bool {
        matches!(self.principal.role, Role::Registry | Role::Auditor)
    }

    /// Checks that only operators handle proposals about the cluster, and that operators handle no
    /// other proposals.
    pub(crate) fn require_control_of_cluster(
        &self,
        about_cluster: bool,
    ) -> Result<(), AccessError> {
        match (self.principal.role == Role::Operator, about_cluster) {
            (true, true) | (false, false) => Ok(()),
            (true, false) => Err(self.denied("handle proposals that do not concern the cluster")),
            (false, true) => Err(self.denied("handle proposals that concern the cluster")),
        }
    }

    /// Returns whether the caller is the party that a proposal concerns.
    pub(crate) fn is_party(&self, party: Option<Party>) -> bool {
        match party {
            Some(Party::Province(code)) => self.is(Role::Province, code.into()),
            Some(Party::Firm(account)) => self.is(Role::Firm, account),
            Some(Party::Bank(code)) => self.is(Role::Bank, code.into()),
            Some(Party::Exchange) => self.principal.role == Role::Exchange,
            None => false,
        }
    }

    /// If the caller may act only for itself (`Scope::Own`), checks that it is the party that the
    /// proposal concerns.
    pub(crate) fn require_party(&self, party: Option<Party>) -> Result<(), AccessError> {
        match (self.scope == Scope::Own && !self.is_party(party), party, self.principal.role) {
            (false, ..) => Ok(()),
            (true, Some(Party::Province(_)), Role::Province) => {
                Err(self.denied("act for a province other than itself"))
            }
            (true, _, Role::Bank) => Err(self.denied("act for a bank other than itself")),
            (true, ..) => Err(self.denied("do this for any account other than its own")),
        }
    }

    /// Returns the caller of an RPC that filters by bank and account, where 0 means no filter. A
    /// bank must pass its own id as `bank_id`. A firm must pass its own account as `account_id`.
    pub(crate) fn of_account_at_bank(
        extensions: &Extensions,
        account_id: u64,
        bank_id: u32,
    ) -> Result<Self, AccessError> {
        match Self::any(extensions)?.principal.role {
            Role::Bank => Self::of_bank(extensions, bank_id),
            _ => Self::of_account(extensions, account_id),
        }
    }

    /// Returns the caller of an RPC about one province. A province may access only its own data.
    pub(crate) fn of_province(extensions: &Extensions, province: u32) -> Result<Self, AccessError> {
        let caller = Self::any(extensions)?;
        match caller.scope {
            Scope::Own if !caller.is(Role::Province, province.into()) => {
                Err(caller.denied("act for a province other than itself"))
            }
            Scope::Own | Scope::All => Ok(caller),
            Scope::Names => Err(caller.denied("read the decisions of provinces")),
        }
    }

    /// Returns the caller of an RPC that filters by province and account, where 0 means no filter.
    /// A province must pass its own code as `province`. A firm must pass its own account as
    /// `account_id`.
    pub(crate) fn of_account_in_province(
        extensions: &Extensions,
        account_id: u64,
        province: u32,
    ) -> Result<Self, AccessError> {
        match Self::any(extensions)?.principal.role {
            Role::Province => Self::of_province(extensions, province),
            _ => Self::of_account(extensions, account_id),
        }
    }

    /// Returns the caller of an RPC about one platform. An empty name means all platforms.
    pub(crate) fn of_platform(extensions: &Extensions, name: &str) -> Result<Self, AccessError> {
        let caller = Self::any(extensions)?;
        let own = caller.principal.role == Role::Platform && caller.principal.name == name;
        match caller.scope {
            Scope::Own if !own => Err(caller.denied("act for a platform other than itself")),
            Scope::Own | Scope::All => Ok(caller),
            Scope::Names => Err(caller.denied("read the credits of platforms")),
        }
    }

    /// Returns the caller of an RPC that filters vouchers by platform and bank. A bank must pass
    /// its own id, and a platform its own name. An id of 0 or an empty name means no filter.
    pub(crate) fn of_platform_at_bank(
        extensions: &Extensions,
        platform: &str,
        bank_id: u32,
    ) -> Result<Self, AccessError> {
        match Self::any(extensions)?.principal.role {
            Role::Bank => Self::of_bank(extensions, bank_id),
            _ => Self::of_platform(extensions, platform),
        }
    }

    /// Returns whether the caller has this role and id. The role matters because a firm, a bank and
    /// a province may share an id.
    pub(crate) fn is(&self, role: Role, id: u64) -> bool {
        self.principal.role == role && self.principal.id() == Some(id)
    }

    fn any(extensions: &Extensions) -> Result<Self, AccessError> {
        extensions
            .get::<Self>()
            .cloned()
            .ok_or(AccessError::NoIdentity("the call was not checked against the access table"))
    }

    pub(crate) fn denied(&self, what: &str) -> AccessError {
        AccessError::NotAuthorised {
            role: self.principal.role,
            rpc: self.rpc.to_owned(),
            what: what.to_owned(),
        }
    }
}

/// Returns the node id in the certificate of the peer that sent this request.
pub(crate) fn peer_node_id<T>(request: &Request<T>) -> Result<u64, AccessError> {
    let principal = Principal::from_connection(request.extensions().get())?;
    match (principal.role, principal.id()) {
        (Role::Node, Some(id)) => Ok(id),
        _ => Err(AccessError::NotAuthorised {
            role: principal.role,
            rpc: "peer.v1.RaftService".to_owned(),
            what: "call the peer port".to_owned(),
        }),
    }
}

#[cfg(test)]
#[path = "identity_tests.rs"]
mod tests;
