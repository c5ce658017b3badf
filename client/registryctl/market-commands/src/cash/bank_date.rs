//! The flag with which a payment states its date in the bank's own books.

use clap::Args;
use registry_client::proto::BankEntry;
use registry_support::date::Day;

#[derive(Debug, Args)]
pub(crate) struct BankDate {
    /// Date on which the bank booked the payment, YYYY-MM-DD. The payment counts in the bank's
    /// balance from that date on. Default: today.
    #[arg(long)]
    bank_date: Option<Day>,
}

impl BankDate {
    pub(crate) fn entry(&self) -> Option<BankEntry> {
        let date = self.bank_date.as_ref()?.to_string();
        Some(BankEntry { date, ..BankEntry::default() })
    }
}
