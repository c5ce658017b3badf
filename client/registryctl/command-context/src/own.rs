//! Defaults for `--account`, `--bank`, `--province` and `--platform`. If the flag is omitted, the
//! caller means itself, as named in its TLS certificate.

use anyhow::Result;
use registry_presentation::say;
use registry_support::errors::Usage;

use crate::account_arg::{AccountArg, own_account};
use crate::global::Global;

/// Returns the given account, or else the caller's own account.
pub async fn account(named: Option<&AccountArg>, global: &Global) -> Result<u64> {
    account_in("--account", named, global).await
}

/// Returns the account that was given with `flag`, or else the caller's own account.
pub async fn account_in(flag: &str, named: Option<&AccountArg>, global: &Global) -> Result<u64> {
    if let Some(named) = named {
        return named.number(global).await;
    }
    let refused = || Usage(say!("give {flag}: only a firm can omit it, to mean its own account"));
    Ok(global.holder()?.as_ref().and_then(own_account).ok_or_else(refused)?)
}

/// Makes `--account` mandatory, for a command of officers that shares its flags with a firm's
/// command.
#[must_use]
pub fn of_another(flag: clap::Arg) -> clap::Arg {
    flag.required(true).help("Number of the account, as `account list` shows it").long_help(None)
}

/// Returns the given account, or else the caller's own account. If the caller has no account
/// either, returns 0, which means all accounts.
pub async fn account_or_all(named: Option<&AccountArg>, global: &Global) -> Result<u64> {
    match named {
        Some(named) => named.number(global).await,
        None => Ok(global.holder()?.as_ref().and_then(own_account).unwrap_or_default()),
    }
}

/// Returns the given bank, or else the calling bank.
pub fn bank(named: Option<u32>, global: &Global) -> Result<u32> {
    if let Some(named) = named {
        return Ok(named);
    }
    let refused = || Usage("give --bank: only a bank can leave it out".to_owned());
    Ok(code_in_role("bank", global)?.ok_or_else(refused)?)
}

/// Returns the given province, or else the calling province.
pub fn province(named: Option<u32>, global: &Global) -> Result<u32> {
    if let Some(named) = named {
        return Ok(named);
    }
    let refused = || Usage("give --province: only a province can leave it out".to_owned());
    Ok(code_in_role("province", global)?.ok_or_else(refused)?)
}

/// Returns the account by which a list is filtered. Without a filter (0), a firm gets its own
/// account, because it may not list other accounts.
pub async fn account_filter(named: &AccountArg, global: &Global) -> Result<u64> {
    account_or_all(Some(named).filter(|named| **named != AccountArg::default()), global).await
}

/// Returns the bank by which a list is filtered. Without a filter (0), a bank gets its own code.
pub fn bank_filter(named: u32, global: &Global) -> Result<u32> {
    code_filter(named, "bank", global)
}

/// Returns whether the caller is the exchange.
pub fn is_exchange(global: &Global) -> Result<bool> {
    Ok(name_in_role("exchange", global)?.is_some())
}

/// Returns the province by which a list is filtered. Without a filter (0), a province gets its own
/// code.
pub fn province_filter(named: u32, global: &Global) -> Result<u32> {
    code_filter(named, "province", global)
}

/// Returns the platform by which a list is filtered. Without a filter (an empty name), a platform
/// gets its own name.
pub fn platform_filter(named: &str, global: &Global) -> Result<String> {
    match named {
        "" => Ok(name_in_role("platform", global)?.unwrap_or_default()),
        named => Ok(named.to_owned()),
    }
}

fn code_filter(named: u32, role: &str, global: &Global) -> Result<u32> {
    match named {
        0 => Ok(code_in_role(role, global)?.unwrap_or_default()),
        named => Ok(named),
    }
}

/// Returns the code in the caller's TLS certificate, if the caller has this role.
fn code_in_role(role: &str, global: &Global) -> Result<Option<u32>> {
    Ok(name_in_role(role, global)?.and_then(|name| name.parse().ok()))
}

/// Returns the name in the caller's TLS certificate without the person, if the caller has this role.
fn name_in_role(role: &str, global: &Global) -> Result<Option<String>> {
    Ok(global
        .holder()?
        .filter(|holder| holder.role == role)
        .map(|holder| holder.number().to_owned()))
}
