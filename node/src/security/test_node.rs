//! The files of a node in a temporary folder, for tests of revocation.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use super::test_pki::{Authority, Holder};
use super::tls::TlsError;
use super::{Certificates, Concern, Port};
use crate::config::Config;

pub(crate) struct TestNode {
    folder: tempfile::TempDir,
    pub(crate) config: Config,
    pub(crate) certificates: Arc<Certificates>,
}

impl TestNode {
    /// Starts node 11, which trusts `authority` on both ports and has no revocation list.
    pub(crate) fn new(authority: &Authority) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let shipped = PathBuf::from("../deploy/shanghai/sh-1.toml");
        let mut config = Config::load(&shipped).unwrap();
        let write = |name: &str, text: String| {
            fs::write(folder.path().join(name), text).unwrap();
            folder.path().join(name)
        };
        let own =
            authority.issue(&["spiffe://carbon-registry/node/11"], &["node-11.carbon-registry"]);
        config.tls.client_ca = write("client-ca.pem", authority.pem());
        config.tls.client_cert = write("client.pem", own.certificate.pem());
        config.tls.client_key = write("client.key", own.key.serialize_pem());
        config.tls.peer_ca = write("peer-ca.pem", authority.pem());
        config.tls.peer_cert = write("peer.pem", own.certificate.pem());
        config.tls.peer_key = write("peer.key", own.key.serialize_pem());
        config.node.data_dir = folder.path().join("data");
        fs::create_dir(&config.node.data_dir).unwrap();
        Self { certificates: Self::load(&config).unwrap(), folder, config }
    }

    fn load(config: &Config) -> Result<Arc<Certificates>, TlsError> {
        let certificates = Certificates::load(config)?;
        certificates.store_lists_in(&config.node.data_dir);
        Ok(Arc::new(certificates))
    }

    pub(crate) fn restart(&mut self) -> Result<(), TlsError> {
        self.certificates = Self::load(&self.config)?;
        Ok(())
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file, and lets the node read its files.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).unwrap();
        self.read_files();
    }

    /// Removes a file, and lets the node read its files.
    pub(crate) fn remove(&self, name: &str) {
        fs::remove_file(self.path(name)).unwrap();
        self.read_files();
    }

    pub(crate) fn read_files(&self) {
        while self.certificates.look() {}
    }

    /// Whether the port refuses a holder that sends its certificate without a chain.
    pub(crate) fn refuses(&self, port: Port, holder: &Holder) -> bool {
        self.certificates.of(port).unwrap().revoked.has([holder.certificate.der()])
    }

    pub(crate) fn concerns(&self) -> Vec<Concern> {
        self.certificates.alarms(0).into_iter().map(|(concern, _)| concern).collect()
    }
}
