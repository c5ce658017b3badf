//! This node's TLS certificates, loaded at startup and reloaded whenever their files change.
//!
//! New connections use the reloaded certificates. Open connections continue unless the remote
//! certificate is revoked. Inconsistent files, such as a new certificate with the old key, are not
//! loaded. The node then keeps its current certificates and raises an alarm.
//!
//! Revocation lists are loaded separately from these files (see `revocation`), so a half-finished
//! renewal never delays a revocation, and a damaged list never delays a renewal.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use registry_core::chain::{self, ClientOnlyIssuers, peer_name};
use registry_core::crypto::crypto_provider;
use registry_core::dial::HTTP_2;
use registry_core::revocation::{Revoked, UnlessRevoked};
use registry_ledger::Message;
use registry_proto::registry::{CertificateAuthority, ServedCertificate};
use rustls::client::{ClientConfig, WebPkiServerVerifier};
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ServerConfig, WebPkiClientVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{InconsistentKeys, RootCertStore};
use sha2::{Digest as _, Sha256};
use x509_parser::prelude::{FromDer as _, Validity, X509Certificate};

use super::Port;
use super::messages;
use super::open::{ClosableConnection, OpenConnections};
use super::peer_port::{DialledPeer, PeerRules};
use super::revocation::{
    AcceptedLists, ListStore, OfferedLists, list_file, read_optional, read_stored,
};
use super::time::{self, TrustedTimeProvider};
use super::tls::{
    TlsError, certificate_pem, certificates, check_name, check_own_certificates,
    check_peer_certificate, key_pem, not_pem,
};
use crate::config::{Config, TlsConfig};
use crate::env::{Hangups, blocking, now_ms};

/// How often the certificate files are checked.
const FILE_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How often the revocation list files are read.
const LIST_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// An alarm is raised when a certificate in use expires within this time (30 days).
const CERTIFICATE_LEFT_S: i64 = 30 * DAY_S;
/// An alarm is raised when a CA expires within this time (90 days). The warning is early because
/// the new CA must be distributed to everyone before the old CA expires.
const AUTHORITY_LEFT_S: i64 = 90 * DAY_S;
const DAY_S: i64 = 24 * 3_600;
/// Changed certificate files are loaded once they have not changed again for this long.
const SETTLED_AFTER: Duration = Duration::from_millis(200);

/// The kind of a certificate alarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Concern {
    /// A certificate in use, or a CA, expires soon.
    Ends,
    /// The certificate files or the revocation list file could not be loaded.
    NotTaken,
    /// A revocation list is in force, but its file was lost or it could not be stored.
    ListAtRisk,
}

/// A peer's revocation list that was not signed by any CA that this node trusts.
#[derive(Clone, Debug)]
pub(crate) struct UnverifiedList {
    pub(crate) issuer: String,
    /// This node's CA file for the port to which the list applies.
    pub(crate) authority_file: PathBuf,
    /// This node's revocation list file for the port to which the list applies.
    pub(crate) list_file: PathBuf,
}

/// This node's certificates and trusted CAs for both ports.
pub(crate) struct Certificates {
    /// The state of each port. A read-only copy has no peer port.
    ports: Vec<OfPort>,
    /// An additional check that must pass before changed certificate files are loaded for the peer
    /// port.
    condition: OnceLock<Condition>,
}

/// A check that must pass before changed certificate files are loaded. The error gives the reason
/// for rejecting the files.
type Condition = Box<dyn Fn() -> Result<(), String> + Send + Sync>;

struct OfPort {
    port: Port,
    node_id: u64,
    tls: TlsConfig,
    state: RwLock<State>,
    /// The accepted revocation lists. Acquire this lock before `state`, and hold it for every
    /// change of `state.in_use`.
    lists: Mutex<AcceptedLists>,
    /// Writes the accepted revocation lists to the data folder. Unset until the storage is open,
    /// and never set on a read-only copy.
    store: OnceLock<ListStore>,
    open: OpenConnections,
}

struct State {
    in_use: Arc<InUse>,
    /// Hash of the certificate files at the last check. `None` if the files matched the
    /// certificates in use.
    seen: Option<[u8; 32]>,
    /// Why the changed certificate files were not loaded.
    not_taken: Option<String>,
}

/// One port's certificate and key, and the CAs that the port trusts.
#[derive(Clone)]
pub(crate) struct InUse {
    /// How many times the certificates or revocation lists have changed since the node started.
    pub(crate) number: u64,
    key: Arc<CertifiedKey>,
    roots: Arc<RootCertStore>,
    pub(crate) revoked: Arc<Revoked>,
    server: Arc<ServerConfig>,
    authorities: Vec<CertificateDer<'static>>,
    /// The CAs above this node's certificate, from the certificate file and the CA file.
    issuers: Vec<CertificateDer<'static>>,
    /// The CAs whose certificates the peer port refuses. Empty on the client port.
    client_only: ClientOnlyIssuers,
    /// When a CA must have been replaced, in seconds since 1970-01-01 UTC.
    authority_end_s: Option<i64>,
    validity: Validity,
    files_sha256: [u8; 32],
}

/// The contents of a port's PEM files.
struct Pems {
    authorities: Vec<u8>,
    chain: Vec<u8>,
    key: Vec<u8>,
}

impl Certificates {
    /// Loads the certificates of a cluster member.
    ///
    /// # Errors
    /// If a file is unreadable, has the wrong content, or names another node.
    ///
    /// Revocation lists come from a file and from the data folder. If one source is unusable, that
    /// is an error only if the other source has no list.
    pub(crate) fn load(config: &Config) -> Result<Self, TlsError> {
        check_own_certificates(config)?;
        Self::of_ports(config, &[Port::Client, Port::Peer], &config.node.data_dir)
    }

    /// Loads the client port's certificates for a read-only copy.
    ///
    /// A copy has no peers, and its certificate need not name the copied node. It enforces the
    /// revocation lists that are stored in the served `folder`, and never writes there.
    ///
    /// # Errors
    /// See [`Certificates::load`].
    pub(crate) fn load_for_copy(config: &Config, folder: &Path) -> Result<Self, TlsError> {
        Self::of_ports(config, &[Port::Client], folder)
    }

    fn of_ports(config: &Config, ports: &[Port], data_dir: &Path) -> Result<Self, TlsError> {
        let open = |port: &Port| OfPort::open(*port, config, data_dir);
        let ports = ports.iter().map(open).collect::<Result<_, _>>()?;
        let certificates = Self { ports, condition: OnceLock::new() };
        certificates.exclude_client_issuers();
        Ok(certificates)
    }

    /// Makes the peer port refuse the CAs that currently issue only for the client port.
    fn exclude_client_issuers(&self) {
        let peer = self.ports.iter().find(|of| of.port == Port::Peer);
        let (Some(client), Some(peer)) = (self.of(Port::Client), peer) else { return };
        let _lists = peer.lists.lock();
        let before = peer.state.read().in_use.clone();
        let client_only =
            ClientOnlyIssuers::new(&client.authorities, &client.key.cert, &before.key.cert);
        if client_only != before.client_only {
            let number = before.number + 1;
            peer.state.write().in_use =
                Arc::new(InUse { number, client_only, ..(*before).clone() });
        }
    }

    /// Sets a check that must pass before changed certificate files are loaded for the peer port.
    pub(crate) fn set_reload_check(
        &self,
        holds: impl Fn() -> Result<(), String> + Send + Sync + 'static,
    ) {
        // This cannot fail, because the check is set only once, when the node starts.
        let _ = self.condition.set(Box::new(holds));
    }

    /// Returns the certificates that a port currently uses.
    pub(crate) fn of(&self, port: Port) -> Option<Arc<InUse>> {
        let of_port = self.ports.iter().find(|of| of.port == port)?;
        Some(of_port.state.read().in_use.clone())
    }

    /// Checks the certificate files every few seconds, and immediately on SIGHUP. Never returns.
    pub(crate) async fn follow_files(self: Arc<Self>, hangups: Hangups) {
        futures::future::join(self.clone().follow_certificates(hangups), self.follow_lists()).await;
    }

    async fn follow_lists(self: Arc<Self>) {
        loop {
            tokio::time::sleep(LIST_CHECK_INTERVAL).await;
            let certificates = self.clone();
            // Ignore the error: the task fails only while the node is stopping.
            let _ = blocking(move || certificates.check_list_files()).await;
        }
    }

    async fn follow_certificates(self: Arc<Self>, mut hangups: Hangups) {
        let mut wait = FILE_CHECK_INTERVAL;
        loop {
            tokio::select! {
                biased;
                () = hangups.next() => tracing::info!("SIGHUP: checking the certificate files"),
                () = tokio::time::sleep(wait) => {}
            }
            let certificates = self.clone();
            let is_changing = blocking(move || certificates.look()).await.unwrap_or(false);
            wait = if is_changing { SETTLED_AFTER } else { FILE_CHECK_INTERVAL };
        }
    }

    /// Reloads certificate files that have changed, if they are valid and were also unchanged since
    /// the previous check. Returns whether any file has changed since the previous check.
    pub(super) fn look(&self) -> bool {
        let condition = self.condition.get();
        let is_changing = self.ports.iter().fold(false, |is, of_port| of_port.look(condition) | is);
        self.exclude_client_issuers();
        self.check_list_files();
        self.end_connections(now_ms() / 1_000);
        is_changing
    }

    /// Accepts newer revocation lists from the files.
    fn check_list_files(&self) {
        self.ports.iter().for_each(OfPort::check_list_file);
        self.persist_lists();
    }

    /// Accepts a peer's revocation lists if they are newer and signed by a trusted CA. Returns the
    /// first list that this node needs but cannot verify, if any.
    pub(crate) fn accept_lists(&self, offered: &OfferedLists) -> Option<UnverifiedList> {
        let mut unverified = None;
        for of_port in &self.ports {
            let offered = offered.of(of_port.port);
            if let Some(list) = of_port.change_lists(|lists| lists.accept_from_peer(offered)) {
                let (authority, ..) = files(of_port.port, &of_port.tls);
                unverified = Some(UnverifiedList {
                    issuer: list.issuer_name().to_owned(),
                    authority_file: authority.clone(),
                    list_file: list_file(authority),
                });
            }
        }
        self.persist_lists();
        unverified
    }

    /// The revocation lists that peers may fetch.
    pub(crate) fn offered_lists(&self) -> OfferedLists {
        let offered = |port| {
            let of_port = self.ports.iter().find(|of| of.port == port);
            of_port.map(|of| of.lists.lock().offered()).unwrap_or_default()
        };
        OfferedLists { client: offered(Port::Client), peer: offered(Port::Peer) }
    }

    /// Stores the accepted revocation lists in the data folder, now and after every change.
    pub(crate) fn store_lists_in(&self, data_dir: &Path) {
        for of_port in &self.ports {
            of_port.store.get_or_init(|| ListStore::new(data_dir, of_port.port));
        }
        self.persist_lists();
    }

    fn persist_lists(&self) {
        for of_port in &self.ports {
            if let Some(store) = of_port.store.get() {
                store.persist(&of_port.lists);
            }
        }
    }

    fn end_connections(&self, now_s: i64) {
        self.ports.iter().for_each(|of_port| of_port.end_connections(now_s));
    }

    /// Registers an open connection with its remote certificate chain.
    pub(super) fn opened(
        &self,
        port: Port,
        it: &ClosableConnection,
        chain: Vec<CertificateDer<'static>>,
    ) {
        if let Some(of_port) = self.ports.iter().find(|of| of.port == port) {
            of_port.open.add(it, chain);
        }
    }

    /// Returns the certificates in use, as reported to operators.
    pub(crate) fn served(&self) -> Vec<ServedCertificate> {
        self.ports.iter().map(OfPort::served).collect()
    }

    /// Returns the active certificate alarms, one sentence each.
    pub(crate) fn alarms(&self, now_s: i64) -> Vec<(Concern, Message)> {
        self.ports.iter().flat_map(|of_port| of_port.alarms(now_s)).collect()
    }

    /// Returns the earliest expiry of the certificates in use, in seconds since 1970-01-01 UTC.
    pub(crate) fn first_end_s(&self) -> Option<i64> {
        self.ports.iter().map(|of| of.state.read().in_use.end_s()).min()
    }
}

impl OfPort {
    fn open(port: Port, config: &Config, data_dir: &Path) -> Result<Self, TlsError> {
        let (tls, node_id) = (config.tls.clone(), config.node.id);
        let in_use = InUse::of(port, &tls, &Pems::read(port, &tls)?)?;
        let path = list_file(files(port, &tls).0);
        let lists = AcceptedLists::load(path, &in_use.list_signers(), read_stored(data_dir, port))?;
        let in_use = Arc::new(InUse { revoked: lists.revoked().clone(), ..in_use });
        Ok(Self {
            port,
            node_id,
            tls,
            state: RwLock::new(State { in_use, seen: None, not_taken: None }),
            lists: Mutex::new(lists),
            store: OnceLock::new(),
            open: OpenConnections::default(),
        })
    }

    fn check_list_file(&self) {
        let read = read_optional(&list_file(files(self.port, &self.tls).0));
        // Ignore the error: an unusable file has already been logged, and raises an alarm.
        let _ = self.change_lists(|lists| lists.accept_file(read));
    }

    /// Applies `change` to the accepted revocation lists, puts them in force, and closes the
    /// connections whose certificates they revoke.
    fn change_lists<T>(&self, change: impl FnOnce(&mut AcceptedLists) -> T) -> T {
        let mut lists = self.lists.lock();
        let result = change(&mut lists);
        let before = self.state.read().in_use.clone();
        if before.revoked != *lists.revoked() {
            let (number, revoked) = (before.number + 1, lists.revoked().clone());
            self.state.write().in_use = Arc::new(InUse { number, revoked, ..(*before).clone() });
            drop(lists);
            tracing::info!(port = self.port.as_str(), "a new revocation list is in force");
            self.end_connections(now_ms() / 1_000);
        }
        result
    }

    /// Closes connections with a revoked certificate, and client connections with an expired
    /// certificate. Expiry does not close a peer connection, because that would stop replication.
    fn end_connections(&self, now_s: i64) {
        let revoked = self.state.read().in_use.revoked.clone();
        let has_expired = |der: &CertificateDer<'_>| {
            self.port == Port::Client
                && validity(der).is_some_and(|it| it.not_after.timestamp() < now_s)
        };
        self.open.end_where(|chain| revoked.has(chain) || chain.first().is_some_and(has_expired));
    }

    fn look(&self, condition: Option<&Condition>) -> bool {
        let before = self.state.read().in_use.clone();
        let found = Pems::read(self.port, &self.tls);
        let seen = found.as_ref().ok().map(Pems::sha256);
        if seen == Some(before.files_sha256) {
            let mut state = self.state.write();
            (state.seen, state.not_taken) = (None, None);
            return false;
        }
        if std::mem::replace(&mut self.state.write().seen, seen) != seen {
            return true;
        }
        let renewed = found.and_then(|pems| self.check(&pems, &before, condition));
        let mut lists = self.lists.lock();
        if let Ok(renewed) = &renewed {
            lists.trust(&renewed.list_signers());
        }
        let mut state = self.state.write();
        match renewed {
            Ok(renewed) => {
                let (port, until) = (self.port.as_str(), renewed.validity.not_after);
                tracing::info!(port, %until, "renewed certificates are in use");
                let (number, revoked) = (state.in_use.number + 1, lists.revoked().clone());
                state.in_use = Arc::new(InUse { number, revoked, ..renewed });
                (state.seen, state.not_taken) = (None, None);
            }
            Err(why) => {
                let why = Some(why.to_string());
                if state.not_taken != why {
                    let port = self.port.as_str();
                    tracing::error!(port, why, "the changed certificate files were not loaded");
                }
                state.not_taken = why;
            }
        }
        false
    }

    /// Validates changed certificate files, and returns their contents if they can replace the
    /// certificates in use.
    fn check(
        &self,
        pems: &Pems,
        before: &InUse,
        condition: Option<&Condition>,
    ) -> Result<InUse, TlsError> {
        let renewed = InUse::of(self.port, &self.tls, pems)?;
        let (_, path, _) = files(self.port, &self.tls);
        check_name(path, &renewed.key.cert, self.node_id)?;
        if self.port == Port::Peer {
            let (authorities, chain) = (&renewed.authorities, &renewed.key.cert);
            check_peer_certificate(&self.tls, authorities, chain, self.node_id)?;
        }
        if !renewed.is_good_now() && before.is_good_now() {
            let Validity { not_before, not_after } = renewed.validity;
            let (from, until) = (not_before.to_string(), not_after.to_string());
            return Err(TlsError::NotGoodNow { path: path.clone(), from, until });
        }
        if let Some(condition) = condition.filter(|_| self.port == Port::Peer) {
            condition().map_err(TlsError::StillNeeded)?;
        }
        Ok(InUse { client_only: before.client_only.clone(), ..renewed })
    }

    fn alarms(&self, now_s: i64) -> Vec<(Concern, Message)> {
        let mut alarms = self.list_alarms();
        let (state, port) = (self.state.read(), self.port.as_str());
        if let Some(why) = &state.not_taken {
            alarms.push((Concern::NotTaken, messages::certificates_not_loaded(port, why)));
        }
        let left_s = state.in_use.end_s() - now_s;
        if left_s < CERTIFICATE_LEFT_S {
            let text = match left_s {
                ..0 => messages::certificate_expired(port),
                _ => messages::certificate_expires(port, left_s / DAY_S),
            };
            alarms.push((Concern::Ends, text));
        }
        let last = state.in_use.authority_end_s;
        if let Some(left_s) =
            last.map(|end_s| end_s - now_s).filter(|left| *left < AUTHORITY_LEFT_S)
        {
            alarms.push((Concern::Ends, messages::authority_expires(port, left_s / DAY_S)));
        }
        alarms
    }

    fn list_alarms(&self) -> Vec<(Concern, Message)> {
        let (lists, port) = (self.lists.lock(), self.port.as_str());
        let mut alarms = Vec::new();
        if let Some(why) = lists.file_fault() {
            alarms.push((Concern::NotTaken, messages::revocation_list_ignored(port, why)));
        }
        if let Some(file) = lists.regressed_file().map(Path::display) {
            alarms.push((Concern::ListAtRisk, messages::revocation_list_regressed(file)));
        }
        if let Some(why) = self.store.get().and_then(ListStore::fault) {
            alarms.push((Concern::ListAtRisk, messages::revocation_list_not_stored(port, why)));
        }
        alarms
    }

    fn served(&self) -> ServedCertificate {
        let list_fault = self.lists.lock().file_fault().map(str::to_owned);
        let state = self.state.read();
        let not_taken = state.not_taken.clone().or(list_fault);
        let leaf = state.in_use.key.cert.first();
        ServedCertificate {
            port: self.port.as_str().to_owned(),
            expires_at_ms: state.in_use.end_s().saturating_mul(1_000),
            certificate_sha256: leaf.map(|leaf| sha256(leaf)).unwrap_or_default(),
            files_differ: state.seen.is_some() || not_taken.is_some(),
            not_taken_because: not_taken.unwrap_or_default(),
            authorities: state.in_use.authorities.iter().map(authority).collect(),
        }
    }
}

/// Returns the paths of a port's CA, certificate and key files.
fn files(port: Port, tls: &TlsConfig) -> (&PathBuf, &PathBuf, &PathBuf) {
    match port {
        Port::Client => (&tls.client_ca, &tls.client_cert, &tls.client_key),
        Port::Peer => (&tls.peer_ca, &tls.peer_cert, &tls.peer_key),
    }
}

impl Pems {
    fn read(port: Port, tls: &TlsConfig) -> Result<Self, TlsError> {
        let (authorities, chain, key) = files(port, tls);
        Ok(Self {
            key: key_pem(key)?,
            chain: certificate_pem(chain)?,
            authorities: certificate_pem(authorities)?,
        })
    }

    fn sha256(&self) -> [u8; 32] {
        let mut hash = Sha256::new();
        for file in [&self.authorities, &self.chain, &self.key] {
            hash.update(file.len().to_be_bytes());
            hash.update(file);
        }
        hash.finalize().into()
    }
}

impl InUse {
    /// Parses and validates a port's PEM files. The caller must then set `number` and `revoked`.
    fn of(port: Port, tls: &TlsConfig, pems: &Pems) -> Result<Self, TlsError> {
        let (ca_path, path, key_path) = files(port, tls);
        let unusable = |path: &PathBuf, why: &dyn std::fmt::Display| TlsError::Unusable {
            path: path.clone(),
            why: why.to_string(),
        };
        let authorities = certificates(ca_path, &pems.authorities)?;
        let chain = certificates(path, &pems.chain)?;
        let key = PrivateKeyDer::from_pem_slice(&pems.key);
        let key = key.map_err(|_| not_pem(key_path, "private key"))?;
        let key = any_supported_type(&key).map_err(|error| unusable(key_path, &error))?;
        let validity = chain.first().and_then(|leaf| validity(leaf));
        let validity = validity.ok_or_else(|| not_pem(path, "certificate"))?;
        let issuers = chain::issuers(&chain, &authorities);
        let key = CertifiedKey::new(chain, key);
        match key.keys_match() {
            // For some key types, rustls cannot check that the key matches the certificate.
            Ok(()) | Err(rustls::Error::InconsistentKeys(InconsistentKeys::Unknown)) => {}
            Err(rustls::Error::InconsistentKeys(_)) => {
                let (certificate, key) = (path.clone(), key_path.clone());
                return Err(TlsError::NotAPair { certificate, key });
            }
            Err(error) => return Err(unusable(path, &error)),
        }
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(authorities.iter().cloned());
        let (key, roots) = (Arc::new(key), Arc::new(roots));
        let server = server_config(key.clone(), roots.clone());
        Ok(Self {
            number: 0,
            server: Arc::new(server.map_err(|why| unusable(ca_path, &why))?),
            key,
            roots,
            revoked: Arc::default(),
            authority_end_s: authority_end_s(&authorities, &issuers),
            authorities,
            issuers,
            client_only: ClientOnlyIssuers::default(),
            validity,
            files_sha256: pems.sha256(),
        })
    }

    /// Returns the CAs whose revocation lists this port can verify. They include an intermediate CA
    /// that is only in this node's certificate file.
    fn list_signers(&self) -> Vec<CertificateDer<'static>> {
        [&self.authorities[..], &self.issuers].concat()
    }

    pub(super) fn peer_rules(&self) -> PeerRules {
        PeerRules { authorities: self.authorities.clone(), client_only: self.client_only.clone() }
    }

    fn is_good_now(&self) -> bool {
        let now = time::now().as_secs();
        let begin = self.validity.not_before.timestamp();
        i64::try_from(now).is_ok_and(|now| (begin..=self.end_s()).contains(&now))
    }

    /// Returns the certificate's expiry, in seconds since 1970-01-01 UTC.
    fn end_s(&self) -> i64 {
        self.validity.not_after.timestamp()
    }

    /// Returns the port's own certificate, followed by its intermediate CAs.
    pub(super) fn own_chain(&self) -> &[CertificateDer<'static>] {
        &self.key.cert
    }

    /// Returns the trust anchors of the port.
    pub(super) fn trust_anchors(&self) -> Arc<RootCertStore> {
        self.roots.clone()
    }

    /// Returns the certificates in the port's CA file.
    pub(crate) fn authority_certificates(&self) -> &[CertificateDer<'static>] {
        &self.authorities
    }

    /// Returns the server TLS configuration, which requires a client certificate from a trusted CA.
    pub(super) fn server(&self) -> Arc<ServerConfig> {
        self.server.clone()
    }

    /// Returns the client TLS configuration and server name for dialling a peer. The peer's
    /// certificate must name `node_id`.
    ///
    /// # Errors
    /// Fails if no CA is trusted. Building the server name cannot fail, because every node id
    /// yields a valid DNS name.
    pub(crate) fn dialling(
        &self,
        node_id: u64,
    ) -> anyhow::Result<(Arc<ClientConfig>, ServerName<'static>)> {
        let mut config = ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(self.peer_verifier()?))
            .with_client_cert_resolver(Arc::new(SingleCertAndKey::from(self.key.clone())));
        config.alpn_protocols.push(HTTP_2.to_vec());
        config.time_provider = Arc::new(TrustedTimeProvider);
        Ok((Arc::new(config), ServerName::try_from(peer_name(node_id))?))
    }

    fn peer_verifier(&self) -> anyhow::Result<UnlessRevoked> {
        let provider = Arc::new(crypto_provider());
        let usual = WebPkiServerVerifier::builder_with_provider(self.roots.clone(), provider);
        let usual = Arc::new(DialledPeer { usual: usual.build()?, rules: self.peer_rules() });
        Ok(UnlessRevoked { usual, revoked: self.revoked.clone() })
    }
}

fn server_config(
    key: Arc<CertifiedKey>,
    roots: Arc<RootCertStore>,
) -> Result<ServerConfig, String> {
    let provider = Arc::new(crypto_provider());
    let callers = WebPkiClientVerifier::builder_with_provider(roots, provider.clone()).build();
    let mut config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .with_client_cert_verifier(callers.map_err(|error| error.to_string())?)
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
    config.alpn_protocols.push(HTTP_2.to_vec());
    config.time_provider = Arc::new(TrustedTimeProvider);
    Ok(config)
}

/// Returns when the first needed CA expires.
///
/// During a rotation the CA file has both the old and the new CA, so its latest expiry counts. An
/// intermediate CA above this node's certificate always counts, because its root expires later.
fn authority_end_s(
    authorities: &[CertificateDer<'_>],
    issuers: &[CertificateDer<'_>],
) -> Option<i64> {
    let end_s = |der: &CertificateDer<'_>| Some(validity(der)?.not_after.timestamp());
    let intermediates = issuers.iter().filter(|der| !chain::is_issued_by(der, der));
    intermediates.filter_map(end_s).chain(authorities.iter().filter_map(end_s).max()).min()
}

fn validity(der: &[u8]) -> Option<Validity> {
    let (_, certificate) = X509Certificate::from_der(der).ok()?;
    Some(certificate.validity().clone())
}

fn sha256(der: &[u8]) -> Bytes {
    Bytes::copy_from_slice(&Sha256::digest(der))
}

fn authority(der: &CertificateDer<'static>) -> CertificateAuthority {
    let until_s = validity(der).map_or(0, |validity| validity.not_after.timestamp());
    let expires_at_ms = until_s.saturating_mul(1_000);
    CertificateAuthority { certificate_sha256: sha256(der), expires_at_ms }
}

#[cfg(test)]
#[path = "certificates_tests.rs"]
mod tests;
