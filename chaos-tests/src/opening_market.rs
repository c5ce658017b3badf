//! The eight accounts with which scenarios and other tests of business rules begin.

use registry_client::proto::{AccountKind, OpenAccountRequest};

use crate::cluster::Cluster;
use crate::market::{Market, credit_code};
use crate::year::YearEnd;

/// The administrative code of the market's only province.
pub const HUBEI: u32 = 42;

/// Opens the accounts, and returns the clients for the compliance year 2025.
///
/// Emitters 1 to 4 each have 1,000 t in trading and 10,000 yuan. The institutions 5 and 8, Hubei's
/// account 6 and emitter 7 have nothing.
///
/// # Errors
/// When the cluster already has accounts, has strict controls, or does not respond.
pub async fn open(cluster: &Cluster) -> anyhow::Result<YearEnd> {
    let year = YearEnd::new(cluster, 2025, &[HUBEI])?;
    Market::take_over(year.officers(), 4, 1_000, 1_000_000).await?;
    year.registry().open_account(holder(5, AccountKind::Institution)).await?;
    year.open_authority(HUBEI, credit_code(6)).await?;
    year.registry().open_account(holder(7, AccountKind::Emitter)).await?;
    year.registry().open_account(holder(8, AccountKind::Institution)).await?;
    Ok(year)
}

fn holder(number: u64, kind: AccountKind) -> OpenAccountRequest {
    let (uscc, name) = (credit_code(number), format!("Holder {number}"));
    OpenAccountRequest { uscc, name, kind: kind.into(), ..Default::default() }
}
