//! Financial products that build on emissions and pledges. Their proof certificates are in `proof`.

pub(crate) mod insurer;
pub(crate) mod intensity_consent;
pub(crate) mod measure;
pub(crate) mod undertaking;

use anyhow::Result;
use registry_client::GreenFinanceClient;
use registry_client::amount::{format_fen, parse_fen};

use crate::global::Global;

const FIRM: &[&str] = &["firm"];
const READERS: &[&str] = &["registry", "auditor", "firm", "bank"];

fn client(global: &Global) -> Result<GreenFinanceClient> {
    Ok(GreenFinanceClient::new(global.connector()?))
}

/// Writes an amount with two decimals, as the registry's lists show it. An invalid amount is
/// unchanged, so that the node rejects it and names its field.
fn with_two_decimals(yuan: &str) -> String {
    parse_fen(yuan).map_or_else(|_| yuan.to_owned(), format_fen)
}
