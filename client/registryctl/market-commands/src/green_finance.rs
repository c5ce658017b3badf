//! Helpers for `GreenFinanceService`, whose calls belong to the topics `emissions` and `pledge`.

use anyhow::Result;
use registry_client::GreenFinanceClient;
use registry_client::amount::{format_fen, parse_fen};
use registry_command_context::global::Global;

pub(crate) fn client(global: &Global) -> Result<GreenFinanceClient> {
    Ok(GreenFinanceClient::new(global.connector()?))
}

/// Writes an amount with two decimals, as the registry's lists show it. An invalid amount is
/// unchanged, so that the node rejects it and names its field.
pub(crate) fn with_two_decimals(yuan: &str) -> String {
    parse_fen(yuan).map_or_else(|_| yuan.to_owned(), format_fen)
}
