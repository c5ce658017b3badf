//! The eight accounts with which scenarios and other tests of business rules begin.

use registry_client::proto::{AccountKind, OpenAccountRequest};

use crate::cluster::Cluster;
use crate::market::{Market, credit_code, let_act_alone};
use crate::year::YearEnd;

/// The administrative code of the market's only province.
pub const HUBEI: u32 = 42;

/// Opens the accounts, and returns the clients for the compliance year 2025.
///
/// Emitters 1 to 4 each have 1,000 t in trading and 10,000 yuan. The institutions 5 and 8, Hubei's
/// account 6 and emitter 7 have nothing.
///
/// # Errors
/// When the cluster already has accounts, or does not respond.
pub async fn open(cluster: &Cluster) -> anyhow::Result<YearEnd> {
    let year = YearEnd::new(cluster, 2025, &[HUBEI])?;
    Market::take_over(year.officers(), 4, 1_000, 1_000_000).await?;
    year.registry().open_account(holder(5, AccountKind::Institution)).await?;
    year.open_authority(HUBEI, credit_code(6)).await?;
    year.registry().open_account(holder(7, AccountKind::Emitter)).await?;
    year.registry().open_account(holder(8, AccountKind::Institution)).await?;
    Ok(year)
}

/// Gives every firm of the market daily limits within which one representative can act.
///
/// # Errors
/// When the cluster refuses or does not respond.
pub async fn set_limits(year: &YearEnd) -> anyhow::Result<()> {
    for account_id in [1, 2, 3, 4, 5, 7, 8] {
        let_act_alone(year.officers(), account_id).await?;
    }
    Ok(())
}

fn holder(number: u64, kind: AccountKind) -> OpenAccountRequest {
    let (uscc, name) = (credit_code(number), format!("Holder {number}"));
    OpenAccountRequest { uscc, name, kind: kind.into(), ..Default::default() }
}
