//! Connects to the selected cluster with the caller's identity.

pub mod command;
mod contexts;
mod settings;
mod sources;
pub mod whoami;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use registry_client::proto::Consistency;
use registry_client::{
    BankClient, ClientError, Cluster, Connector, ExchangeClient, FirmClient, Holder, Identity,
    OperatorClient, PlatformClient, ReadClient, RegistryClient, RepoClient,
};
use registry_presentation::language::Language;
use registry_presentation::say;
use registry_support::errors::{Advice, Usage};

use crate::exit::client_error;
use crate::global::Global;
pub use contexts::Contexts;
pub use settings::Settings;
pub use sources::{Caller, Connection, Source};

/// Returns the language of the context whose name is in `typed`, or of the current context if no
/// name is given. Returns `None` if the contexts file cannot be read.
pub(crate) fn language(typed: Option<&str>) -> Option<Language> {
    let contexts = Contexts::read().ok()?;
    match typed {
        Some(name) => contexts.named(name).ok()?.language,
        None => contexts.current().ok()??.1.language,
    }
}

impl Global {
    pub fn registry(&self) -> Result<RegistryClient> {
        Ok(RegistryClient::new(self.connector()?))
    }

    pub fn exchange(&self) -> Result<ExchangeClient> {
        Ok(ExchangeClient::new(self.connector()?))
    }

    pub fn bank(&self) -> Result<BankClient> {
        Ok(BankClient::new(self.connector()?))
    }

    pub fn firm(&self) -> Result<FirmClient> {
        Ok(FirmClient::new(self.connector()?))
    }

    pub fn platform(&self) -> Result<PlatformClient> {
        Ok(PlatformClient::new(self.connector()?))
    }

    pub fn repos(&self) -> Result<RepoClient> {
        Ok(RepoClient::new(self.connector()?))
    }

    pub fn operator(&self) -> Result<OperatorClient> {
        Ok(OperatorClient::new(self.connector()?))
    }

    pub fn reads(&self) -> Result<ReadClient> {
        Ok(ReadClient::new(self.connector()?))
    }

    /// Returns the value of `--request-id`. Without that flag it returns an empty string, and the
    /// connector then takes an id from [`crate::unfinished`] if the write could book twice.
    pub fn write_id(&self) -> String {
        self.request_id.clone().unwrap_or_default()
    }

    pub fn consistency(&self) -> i32 {
        self.freshness().into()
    }

    /// Returns the consistency that reads require.
    pub fn freshness(&self) -> Consistency {
        match self.stale_ok {
            true => Consistency::StaleOk,
            false => Consistency::Linearizable,
        }
    }

    /// Returns a connector with the caller's own identity.
    pub fn connector(&self) -> Result<Connector> {
        self.held.clone().map_or_else(|| self.connector_as(self.own_identity()?), Ok)
    }

    /// Returns a copy of the global flags whose commands reuse `connector` instead of opening a new
    /// connection.
    pub fn holding(&self, connector: Connector) -> Self {
        Self { held: Some(connector), ..self.clone() }
    }

    /// Returns a connector with the identity DIR/USER, for commands that act for two parties.
    pub fn connector_of(&self, identity: &Path) -> Result<Connector> {
        self.connector_as(self.identity_of(identity)?)
    }

    /// Returns a connector to a single node.
    pub fn connector_at(&self, endpoint: &str) -> Result<Connector> {
        self.connector_to(vec![endpoint.to_owned()], self.own_identity()?)
    }

    fn connector_as(&self, identity: Identity) -> Result<Connector> {
        self.connector_to(self.endpoints()?, identity)
    }

    fn connector_to(&self, endpoints: Vec<String>, identity: Identity) -> Result<Connector> {
        let mut cluster = Cluster::new(endpoints, identity.clone());
        if let Some(unfinished) = self.unfinished.clone() {
            cluster = cluster.with_request_ids(move |write| unfinished.id_for(&identity, write));
        }
        cluster.cluster_id = self.connection.cluster_id()?.map(|(_, id)| id);
        cluster.call_timeout = Duration::from_secs(self.timeout);
        Ok(cluster.connector()?)
    }

    /// Returns the addresses of the nodes, nearest first.
    pub fn endpoints(&self) -> Result<Vec<String>> {
        let Some((_, endpoints)) = self.connection.endpoints()? else {
            bail!(Usage(
                "no node address is configured: give --endpoints, set REGISTRY_ENDPOINTS, or \
                 choose a context from `registryctl context list`"
                    .to_owned()
            ));
        };
        Ok(endpoints)
    }

    /// Loads the caller's own identity.
    pub fn own_identity(&self) -> Result<Identity> {
        let (_, caller) = self.connection.caller()?;
        self.checking_revocation(caller.identity()?)
    }

    /// If `--crl` gives a revocation list, configures the identity to refuse nodes whose TLS
    /// certificate is on that list.
    fn checking_revocation(&self, identity: Identity) -> Result<Identity> {
        Ok(match self.connection.crl()? {
            Some((_, crl)) => identity.checking_revocation(&crl)?,
            None => identity,
        })
    }

    /// Returns the role and name in the caller's certificate. Returns `None` for a certificate
    /// without a role, whose calls the node will deny.
    pub fn holder(&self) -> Result<Option<Holder>> {
        Ok(self.own_identity()?.holder().ok())
    }

    /// Loads the identity DIR/USER. A bare USER is looked up in the folder of the context's
    /// identity.
    pub fn identity_of(&self, identity: &Path) -> Result<Identity> {
        self.checking_revocation(Caller::User(self.connection.in_folder(identity)?).identity()?)
    }

    /// Adds advice to an `OTHER_CLUSTER` rejection, saying where the expected cluster id came from.
    /// The user may not know that a context or an environment variable set the id.
    pub fn explain_cluster_mismatch(&self, error: anyhow::Error) -> anyhow::Error {
        let Some(ClientError::Rejected(refused)) = client_error(&error) else { return error };
        let Ok(Some((source, meant))) = self.connection.cluster_id() else { return error };
        let of = refused.metadata.get("cluster_id");
        let Some(of) = of.filter(|of| refused.reason == "OTHER_CLUSTER" && **of != meant) else {
            return error;
        };
        let advice = match source {
            Source::Typed => return error,
            Source::Environment => say!(
                "REGISTRY_CLUSTER_ID is {meant}, but the nodes belong to cluster {of}: check \
                 which cluster you mean. To use {of}, give its id with --cluster-id, or choose \
                 a --context for it"
            ),
            Source::Context(name) | Source::Current(name) => say!(
                "context {name} expects cluster {meant}, but the nodes belong to cluster {of}: \
                 check which cluster you mean. To use {of}, give its id with --cluster-id, or \
                 choose a --context for it"
            ),
        };
        error.context(Advice(advice))
    }
}

impl Caller {
    /// Reads the TLS certificate, its key and the CA certificate.
    pub fn identity(&self) -> Result<Identity> {
        let [_, _, key] = self.clone().files()?;
        crate::passphrase::open(&key)?;
        match self {
            Self::Files { ca, cert, key } => Ok(Identity::from_files(ca, cert, key)?),
            Self::User(identity) => {
                let (dir, user) = parts(identity)?;
                Identity::from_pki(dir, user)
                    .with_context(|| say!("identity {}", identity.display()))
            }
        }
    }

    /// Returns the paths of the CA certificate, the TLS certificate and its key.
    pub fn files(self) -> Result<[PathBuf; 3]> {
        Ok(match self {
            Self::Files { ca, cert, key } => [ca, cert, key],
            Self::User(identity) => {
                let (dir, user) = parts(&identity)?;
                Identity::files_in_pki(dir, user)
            }
        })
    }

    /// Returns this caller with a different CA for verifying the nodes.
    fn believing(self, ca: PathBuf) -> Result<Self> {
        let [_, cert, key] = self.files()?;
        Ok(Self::Files { ca, cert, key })
    }
}

/// Splits an identity path into DIR and USER.
fn parts(identity: &Path) -> Result<(&Path, &str), Usage> {
    let user = identity.file_name().and_then(|name| name.to_str());
    let dir = identity.parent().filter(|dir| !dir.as_os_str().is_empty());
    dir.zip(user).ok_or_else(|| {
        let identity = identity.display();
        Usage(say!(
            "identity {identity}: must be DIR/USER, where DIR is a folder made by `pki init` \
             and USER is a user's name, e.g. pki/exchange-sh"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_identity_without_its_folder_is_a_usage_error() {
        for identity in ["officer", "/", ".."] {
            let error = Caller::User(identity.into()).identity().expect_err(identity);
            assert!(error.downcast_ref::<Usage>().is_some(), "{identity}: {error}");
        }
    }
}
