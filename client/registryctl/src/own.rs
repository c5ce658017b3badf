//! Defaults for `--account` and `--bank`. If the flag is omitted, a firm acts on its own account,
//! and a bank acts as itself.

use anyhow::Result;

use crate::account_arg::{AccountArg, own_account};
use crate::args::Global;
use crate::exit::Usage;

/// Returns the given account, or else the caller's own account.
pub(crate) async fn account(named: Option<&AccountArg>, global: &Global) -> Result<u64> {
    if let Some(named) = named {
        return named.number(global).await;
    }
    let refused =
        || Usage("give --account: only a firm can omit it, to mean its own account".to_owned());
    Ok(global.holder()?.as_ref().and_then(own_account).ok_or_else(refused)?)
}

/// Returns the given account, or else the caller's own account. If the caller has no account
/// either, returns 0, which means all accounts.
pub(crate) async fn account_or_all(named: Option<&AccountArg>, global: &Global) -> Result<u64> {
    match named {
        Some(named) => named.number(global).await,
        None => Ok(global.holder()?.as_ref().and_then(own_account).unwrap_or_default()),
    }
}

/// Returns the given bank, or else the calling bank.
pub(crate) fn bank(named: Option<u32>, global: &Global) -> Result<u32> {
    if let Some(named) = named {
        return Ok(named);
    }
    let refused = || Usage("give --bank: only a bank can leave it out".to_owned());
    let bank = global.holder()?.filter(|holder| holder.role == "bank");
    Ok(bank.and_then(|bank| bank.name.parse().ok()).ok_or_else(refused)?)
}

#[cfg(test)]
mod tests {
    use registry_client::pki::{self, Layout};

    use super::*;
    use crate::args::Command;
    use crate::{exit, help};

    #[tokio::test]
    async fn what_is_left_out_is_the_callers_own() {
        let dir = tempfile::tempdir().expect("a folder");
        pki::init(dir.path(), &Layout { nodes: Vec::new(), users: Vec::new() })
            .expect("authorities");
        let folder = dir.path().display();
        let cli = |line: String| help::parse(line.split(' ')).expect("a command");
        let [firm, of_bank] = [("firm", "17-a"), ("bank", "102")].map(|(role, name)| {
            let line = format!("r pki issue --dir {folder} --role {role} --name {name}");
            let Command::Pki(issue) = cli(line).command else { panic!("no pki") };
            issue.run().expect("a certificate");
            cli(format!("r account get --identity {folder}/{role}-{name}")).global
        });
        assert_eq!(account(None, &firm).await.expect("its own"), 17);
        assert_eq!(account(Some(&AccountArg::Number(4)), &firm).await.expect("named"), 4);
        assert_eq!(bank(None, &of_bank).expect("itself"), 102);
        assert_eq!(bank(Some(105), &of_bank).expect("named"), 105);
        assert_eq!(exit::code(&account(None, &of_bank).await.expect_err("no firm")), 2);
        assert_eq!(exit::code(&bank(None, &firm).expect_err("no bank")), 2);
    }
}
