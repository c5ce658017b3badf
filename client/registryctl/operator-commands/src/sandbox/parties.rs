//! The sandbox's participants, and clients that act for them.

use anyhow::Result;
use registry_client::{
    BankClient, Cluster, Connector, ExchangeClient, FirmClient, Identity, OperatorClient,
    RegistryClient, TwoOfficers,
};
use registry_market_files::sample::SETTLEMENT_BANKS;
use registry_pki::{Layout, Role};

use super::folder::{Folder, PKI, Settings};

/// Returns the account number and the bank code of each sample firm. Every bank has one customer.
pub(super) fn customers() -> impl Iterator<Item = (u64, u32)> {
    (1..).zip(SETTLEMENT_BANKS.map(|bank| bank.bank_id))
}

/// Returns the role and name of everybody who gets a TLS certificate.
pub(super) fn users() -> Vec<(Role, String)> {
    let mut users = Layout::dual_city().users;
    users.extend(customers().map(|(account_id, _)| (Role::Firm, account_id.to_string())));
    users
}

/// Creates clients for the sandbox's node. They never use the user's own connection settings.
pub(super) struct Parties<'a> {
    folder: &'a Folder,
    settings: &'a Settings,
}

impl<'a> Parties<'a> {
    pub(super) fn new(folder: &'a Folder, settings: &'a Settings) -> Self {
        Self { folder, settings }
    }

    pub(super) fn operator(&self) -> Result<OperatorClient> {
        Ok(OperatorClient::new(self.connect("operator-1")?))
    }

    pub(super) fn exchange(&self) -> Result<ExchangeClient> {
        Ok(ExchangeClient::new(self.connect("exchange-sh")?))
    }

    pub(super) fn bank(&self, bank_id: u32) -> Result<BankClient> {
        Ok(BankClient::new(self.connect(&format!("bank-{bank_id}"))?))
    }

    pub(super) fn firm(&self, account_id: u64) -> Result<FirmClient> {
        Ok(FirmClient::new(self.connect(&format!("firm-{account_id}"))?))
    }

    pub(super) fn officers(&self) -> Result<TwoOfficers> {
        let maker = RegistryClient::new(self.connect("registry-officer-1")?);
        let checker = RegistryClient::new(self.connect("registry-officer-2")?);
        Ok(TwoOfficers::new(maker, checker))
    }

    fn connect(&self, user: &str) -> Result<Connector> {
        let identity = Identity::from_pki(&self.folder.join(PKI), user)?;
        let mut cluster = Cluster::new([self.settings.endpoint()], identity);
        cluster.cluster_id = Some(self.settings.cluster_id.clone());
        cluster.learns_nodes = false;
        // The sandbox never repeats a write after a restart, so its ids need not be stored.
        Ok(cluster.with_request_ids(|_| registry_client::new_request_id()).connector()?)
    }
}
