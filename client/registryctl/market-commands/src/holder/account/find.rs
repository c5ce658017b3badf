//! `account find`: finds accounts by the holder's name, the credit code or the account number.

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;
use registry_client::proto::{FindAccountsReply, FindAccountsRequest, GetAccountRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record, word};
use registry_presentation::say;
use registry_presentation::views::stamp;

use super::view;

#[derive(Debug, Args)]
pub struct Find {
    /// Part of the holder's name, a complete credit code, or an account number. The search ignores
    /// case and spaces, and treats full-width characters like ASCII.
    text: String,
    /// Continue the search after the account with this number.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Accounts per page, 1 to 1000.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=1000))]
    page_size: u32,
}

impl Find {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let reply = match self.text.parse() {
            Ok(AccountArg::Number(account_id)) => numbered(global, account_id).await?,
            _ => self.named(global).await?,
        };
        // The node rejects a certificate without a role, so that is not checked here.
        let role = global.own_identity()?.holder().map(|holder| holder.role);
        Ok(self.page(&reply, &role.unwrap_or_default()))
    }

    /// Searches by name or credit code. A node scans a limited number of accounts per request, so
    /// this repeats the request until the page is full or the timeout expires.
    async fn named(&self, global: &Global) -> Result<FindAccountsReply> {
        let (reads, deadline) =
            (global.reads()?, Instant::now() + Duration::from_secs(global.timeout));
        let mut found = FindAccountsReply::default();
        let mut after_account_id = self.after;
        loop {
            let asked = self.page_size.saturating_sub(u32::try_from(found.accounts.len())?);
            let request = FindAccountsRequest {
                text: self.text.clone(),
                after_account_id,
                page_size: asked,
                consistency: global.consistency(),
            };
            let reply = reads.find_accounts(request).await?;
            found.stamp = found.stamp.or(reply.stamp);
            found.accounts.extend(reply.accounts);
            found.next_after_account_id = reply.next_after_account_id;
            let is_full = found.accounts.len() >= self.page_size as usize;
            if is_full || found.next_after_account_id == 0 || Instant::now() >= deadline {
                return Ok(found);
            }
            after_account_id = found.next_after_account_id;
        }
    }

    /// Builds the output, and omits the fields that the caller's role may not see. Showing them
    /// empty would wrongly suggest that the account holds nothing.
    fn page(&self, reply: &FindAccountsReply, role: &str) -> Page {
        let next = reply.next_after_account_id;
        let line = match role {
            "province" => view::emitter_line,
            "bank" => view::customer_line,
            _ => view::account_line,
        };
        let page = Page::default().many("accounts", reply.accounts.iter().map(line).collect());
        let page = match &reply.accounts[..] {
            [only] if next == 0 && !["province", "bank"].contains(&role) => {
                super::holdings(page, only)
            }
            _ => page,
        };
        let page = page.one(Record::default().with("next_after_account_id", next));
        let page = match next {
            0 => page,
            next => page.note(say!(
                "searched up to account {next}; to continue: registryctl account find {} \
                 --after {next}",
                word(&self.text)
            )),
        };
        page.stamp(stamp(reply.stamp))
    }
}

async fn numbered(global: &Global, account_id: u64) -> Result<FindAccountsReply> {
    let request = GetAccountRequest { account_id, consistency: global.consistency() };
    let reply = global.reads()?.get_account(request).await?;
    Ok(FindAccountsReply {
        stamp: reply.stamp,
        accounts: reply.account.into_iter().collect(),
        next_after_account_id: 0,
    })
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{Account, Holding};

    use super::*;

    fn shown_to(role: &str, accounts: &[Account], next: u64) -> serde_json::Value {
        let find = Find { text: "电力".to_owned(), after: 0, page_size: 20 };
        let (accounts, next_after_account_id) = (accounts.to_vec(), next);
        let reply = FindAccountsReply { accounts, next_after_account_id, stamp: None };
        find.page(&reply, role).json()
    }

    #[test]
    fn a_single_holder_is_shown_with_what_it_holds() {
        let held = Holding { instrument: "CEA-2021".to_owned(), ..Default::default() };
        let account = Account { account_id: 17, holdings: vec![held], ..Default::default() };
        let two = [account.clone(), account];
        let shown = |accounts: &[Account], next| shown_to("registry", accounts, next);
        let one = shown(&two[..1], 0);
        assert_eq!(one["accounts"][0]["account_id"], 17);
        assert_eq!(one["holdings"][0]["instrument"], "CEA-2021");
        // The search is incomplete, so other accounts may match too.
        assert!(shown(&two[..1], 17).get("holdings").is_none());
        assert!(shown(&two, 0).get("holdings").is_none());
    }

    #[test]
    fn what_a_role_may_not_see_is_left_out() {
        let account = [Account { account_id: 17, ..Default::default() }];
        let bank = shown_to("bank", &account, 0);
        let line = &bank["accounts"][0];
        assert!(bank.get("holdings").is_none() && line.get("holdings_tco2e").is_none(), "{bank}");
        assert!(line.get("cash_yuan").is_some());
        let province = shown_to("province", &account, 0);
        assert!(province["accounts"][0].get("cash_yuan").is_none(), "{province}");
    }
}
