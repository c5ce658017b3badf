//! The client of a settlement bank: its queries, and the operations that only a bank may perform.

use registry_proto::calls;
use registry_proto::registry::{
    Bank, Consistency, DailyPrice, GetDailyPriceRequest, ListBanksRequest,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with a settlement bank's identity.
#[derive(Clone, Debug)]
pub struct BankClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(BankClient);

impl BankClient {
    calls!(bank, write_calls);

    /// Lists all settlement banks. Balances are included only for the caller's own bank.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn banks(&self) -> Result<Vec<Bank>, ClientError> {
        let consistency = Consistency::Linearizable.into();
        Ok(self.reads.list_banks(ListBanksRequest { consistency }).await?.banks)
    }

    /// Returns the price board's entry for an instrument and a date.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn daily_price(
        &self,
        instrument: &str,
        date: &str,
    ) -> Result<DailyPrice, ClientError> {
        let request = GetDailyPriceRequest {
            instrument: instrument.to_owned(),
            date: date.to_owned(),
            consistency: Consistency::Linearizable.into(),
        };
        let reply = self.reads.get_daily_price(request).await?;
        let nothing = || ClientError::Protocol("the response contains no price".to_owned());
        reply.price.ok_or_else(nothing)
    }
}
