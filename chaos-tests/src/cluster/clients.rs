//! Clients of a running cluster, with the identities of its development CA.

use std::fs;

use registry_client::{
    BankClient, Connector, ExchangeClient, Identity, OperatorClient, RegistryClient, SERVER_NAME,
    TwoOfficers,
};
use registry_market_files::sample::SETTLEMENT_BANKS;
use tonic::transport::{self, Certificate, Channel, ClientTlsConfig};

use super::running::Cluster;

/// Connects with a random id for each write that has no id, because a test is never restarted.
fn connect(endpoints: Vec<String>, identity: Identity) -> anyhow::Result<Connector> {
    let cluster = registry_client::Cluster::new(endpoints, identity);
    Ok(cluster.with_request_ids(|_| registry_client::new_request_id()).connector()?)
}

impl Cluster {
    /// Connects as a user of the development authority, e.g. `exchange-sh`.
    ///
    /// # Errors
    /// When the user has no certificate.
    pub fn connect_as(&self, user: &str) -> anyhow::Result<Connector> {
        let identity = Identity::from_pki(&self.plan().pki_dir(), user)?;
        connect(self.plan().endpoints(), identity)
    }

    /// Connects as a user to these nodes only, the first one before the others.
    ///
    /// # Errors
    /// When the user has no certificate, or there is no such node.
    pub fn connect_to(&self, user: &str, nodes: &[u64]) -> anyhow::Result<Connector> {
        let identity = Identity::from_pki(&self.plan().pki_dir(), user)?;
        let endpoints: Result<Vec<_>, _> = nodes.iter().map(|id| self.endpoint(*id)).collect();
        connect(endpoints?, identity)
    }

    /// The operator's client.
    ///
    /// # Errors
    /// When the certificate cannot be read.
    pub fn operator(&self) -> anyhow::Result<OperatorClient> {
        Ok(OperatorClient::new(self.connect_as("operator-1")?))
    }

    /// The first registry officer's client.
    ///
    /// # Errors
    /// When the certificate cannot be read.
    pub fn registry(&self) -> anyhow::Result<RegistryClient> {
        Ok(RegistryClient::new(self.connect_as("registry-officer-1")?))
    }

    /// The first registry officer as maker, the second as checker. The banks that have a
    /// certificate book their deposits.
    ///
    /// # Errors
    /// When a certificate cannot be read.
    pub fn officers(&self) -> anyhow::Result<TwoOfficers> {
        let checker = RegistryClient::new(self.connect_as("registry-officer-2")?);
        let ids = SETTLEMENT_BANKS.iter().map(|bank| bank.bank_id);
        let banks = ids.filter_map(|id| Some((id, self.bank(id).ok()?)));
        Ok(TwoOfficers::new(self.registry()?, checker).with_banks(banks.collect()))
    }

    /// Returns the client of a settlement bank's own system.
    ///
    /// # Errors
    /// When the certificate cannot be read.
    pub fn bank(&self, bank_id: u32) -> anyhow::Result<BankClient> {
        Ok(BankClient::new(self.connect_as(&format!("bank-{bank_id}"))?))
    }

    /// Returns the client of the bank at which an account of the test market keeps its money.
    ///
    /// # Errors
    /// When the certificate cannot be read.
    pub fn bank_of(&self, account_id: u64) -> anyhow::Result<BankClient> {
        self.bank(crate::market::bank_of(account_id))
    }

    /// The exchange's client.
    ///
    /// # Errors
    /// When the certificate cannot be read.
    pub fn exchange(&self) -> anyhow::Result<ExchangeClient> {
        Ok(ExchangeClient::new(self.connect_as("exchange-sh")?))
    }

    /// Opens a plain gRPC connection to one node, without the client library's retries.
    ///
    /// # Errors
    /// When the user has no certificate, or the node does not accept the connection.
    pub async fn channel(&self, user: &str, id: u64) -> anyhow::Result<Channel> {
        let files = Identity::files_in_pki(&self.plan().pki_dir(), user);
        let [ca, certificate, key] = files.map(fs::read);
        let tls = ClientTlsConfig::new()
            .domain_name(SERVER_NAME)
            .ca_certificate(Certificate::from_pem(ca?))
            .identity(transport::Identity::from_pem(certificate?, key?));
        let address = format!("https://{}", self.endpoint(id)?);
        Ok(Channel::from_shared(address)?.tls_config(tls)?.connect().await?)
    }
}
