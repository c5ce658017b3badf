//! The settings that select a cluster and a caller. Each field is declared once, and serves as a
//! flag, an environment variable and a key in the contexts file.

use std::path::{Path, PathBuf};

use clap::Args;
use registry_presentation::language::Language;
use serde::Deserialize;

use crate::lists::item;

/// The connection settings from one source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Args, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// Client addresses of the nodes as host:port, comma separated, nearest first.
    #[arg(
        long,
        global = true,
        env = "REGISTRY_ENDPOINTS",
        value_delimiter = ',',
        value_parser = item::<String>
    )]
    pub endpoints: Vec<String>,
    /// The caller's identity: DIR/USER in a folder made by `pki init`, e.g. pki/exchange-sh. A bare
    /// USER is looked up in the folder of the context's identity. Overrides --ca, --cert and --key.
    #[arg(long, visible_alias = "as", global = true, env = "REGISTRY_IDENTITY")]
    pub identity: Option<PathBuf>,
    /// PEM file of the client CA's certificate, with which the nodes are verified.
    #[arg(long, global = true, env = "REGISTRY_CA")]
    pub ca: Option<PathBuf>,
    /// PEM file of your TLS certificate.
    #[arg(long, global = true, env = "REGISTRY_CERT")]
    pub cert: Option<PathBuf>,
    /// PEM file of your private key.
    #[arg(long, global = true, env = "REGISTRY_KEY")]
    pub key: Option<PathBuf>,
    /// Revocation list of the client CA, in PEM or DER. No connection is made to a node whose
    /// certificate is on the list.
    #[arg(long, global = true, env = "REGISTRY_CRL", value_name = "FILE")]
    pub crl: Option<PathBuf>,
    /// Id of the expected cluster. Nodes of any other cluster, such as a restored registry, reject
    /// the call.
    #[arg(long, global = true, env = "REGISTRY_CLUSTER_ID", value_name = "ID")]
    pub cluster_id: Option<String>,
    /// The user's language. Within these settings, it can come only from a context, not from the
    /// environment.
    #[arg(skip)]
    pub language: Option<Language>,
    /// For a registry with sample data: the file that lists the days whose figures the exchange
    /// really published. This setting can come only from a context.
    #[arg(skip)]
    pub published_days: Option<PathBuf>,
}

impl Settings {
    /// Returns a copy of these settings that keeps a value only if `kept` returns `true` for the
    /// name of its flag.
    pub fn only(self, kept: impl Fn(&str) -> bool) -> Self {
        Self {
            endpoints: if kept("endpoints") { self.endpoints } else { Vec::new() },
            identity: self.identity.filter(|_| kept("identity")),
            ca: self.ca.filter(|_| kept("ca")),
            cert: self.cert.filter(|_| kept("cert")),
            key: self.key.filter(|_| kept("key")),
            crl: self.crl.filter(|_| kept("crl")),
            cluster_id: self.cluster_id.filter(|_| kept("cluster_id")),
            ..self
        }
    }

    /// Returns whether these settings identify a caller. A CA alone does not.
    pub(super) fn names_caller(&self) -> bool {
        self.identity.is_some() || self.cert.is_some() || self.key.is_some()
    }

    /// Resolves relative paths against `folder`.
    pub(super) fn beneath(self, folder: &Path) -> Self {
        let whole = |path: PathBuf| folder.join(path);
        Self {
            identity: self.identity.map(whole),
            ca: self.ca.map(whole),
            cert: self.cert.map(whole),
            key: self.key.map(whole),
            crl: self.crl.map(whole),
            published_days: self.published_days.map(whole),
            ..self
        }
    }
}
