//! The read-only subcommands of `compliance`.

use anyhow::Result;
use clap::Args;
use registry_client::proto::{
    GetObligationRequest, GetProvinceRequest, ListCancellationsRequest, ListCarryOversRequest,
    ListComplianceRequest, ListObligationsRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::{next, stamp};

use super::view;
use crate::holder::account;

#[derive(Debug, Args)]
pub struct Province {
    /// Province code: the first two digits of its administrative division code, such as 42 for
    /// Hubei. Default for a province: its own code.
    #[arg(long)]
    province: Option<u32>,
}

#[derive(Debug, Args)]
pub struct Obligation {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// Code of your own province, such as 42. Default for a province: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
}

#[derive(Debug, Args)]
pub struct Shortfall {
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// List only the entries of this province. Default for a province: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    /// Also list the firms that have surrendered in full.
    #[arg(long)]
    all: bool,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Firms per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct EntryList {
    /// List only the entries of this account. Default for a firm: its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// List only the entries of this province. Default for a province: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Entries per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct CarryOversList {
    /// List only the entries of this account. Default for a firm: its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Entries per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct CancellationsList {
    /// Only this account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Entries per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

impl Province {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = GetProvinceRequest {
            province: own::province(self.province, global)?,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.get_province(request).await?;
        let record = Record::default()
            .with("province", reply.province)
            .with("account_id", reply.account_id)
            .with("firms", reply.firm_count);
        Ok(Page::default()
            .one(record)
            .list("holdings", &reply.holdings, account::view::holding)
            .stamp(stamp(reply.stamp)))
    }
}

impl Obligation {
    pub(super) async fn request(&self, global: &Global) -> Result<GetObligationRequest> {
        Ok(GetObligationRequest {
            account_id: own::account(self.account.as_ref(), global).await?,
            year: self.year,
            province: own::province_filter(self.province, global)?,
            consistency: global.consistency(),
        })
    }

    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = self.request(global).await?;
        let reply = global.reads()?.get_obligation(request).await?;
        let line = view::obligation(&reply.obligation.unwrap_or_default());
        Ok(Page::default().one(line).stamp(stamp(reply.stamp)))
    }
}

impl Shortfall {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListObligationsRequest {
            year: self.year,
            province: own::province_filter(self.province, global)?,
            only_short: !self.all,
            after_account_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_obligations(request).await?;
        Ok(Page::default()
            .list("obligations", &reply.obligations, view::obligation)
            .one(next("next_after_account_id", reply.next_after_account_id))
            .stamp(stamp(reply.stamp)))
    }
}

impl EntryList {
    async fn request(&self, global: &Global) -> Result<ListComplianceRequest> {
        Ok(ListComplianceRequest {
            account_id: own::account_filter(&self.account, global).await?,
            province: own::province_filter(self.province, global)?,
            after_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
            open_only: false,
        })
    }

    pub(crate) async fn emissions(&self, global: &Global) -> Result<Page> {
        let reply = global.reads()?.list_emissions(self.request(global).await?).await?;
        Ok(Page::default()
            .list("emissions", &reply.emissions, view::emissions)
            .one(next("next_after_id", reply.next_after_id))
            .stamp(stamp(reply.stamp)))
    }

    pub(crate) async fn surrenders(&self, global: &Global) -> Result<Page> {
        let reply = global.reads()?.list_surrenders(self.request(global).await?).await?;
        Ok(Page::default()
            .list("surrenders", &reply.surrenders, view::surrender)
            .one(next("next_after_id", reply.next_after_id))
            .stamp(stamp(reply.stamp)))
    }

    pub(crate) async fn allocations(&self, global: &Global) -> Result<Page> {
        let reply = global.reads()?.list_allocations(self.request(global).await?).await?;
        Ok(Page::default()
            .list("allocations", &reply.allocations, view::allocation)
            .one(next("next_after_id", reply.next_after_id))
            .stamp(stamp(reply.stamp)))
    }
}

impl CarryOversList {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListCarryOversRequest {
            account_id: own::account_filter(&self.account, global).await?,
            after_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_carry_overs(request).await?;
        Ok(Page::default()
            .list("carry_overs", &reply.carry_overs, view::carry_over)
            .one(next("next_after_id", reply.next_after_id))
            .stamp(stamp(reply.stamp)))
    }
}

impl CancellationsList {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListCancellationsRequest {
            account_id: self.account.number(global).await?,
            after_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_cancellations(request).await?;
        Ok(Page::default()
            .list("cancellations", &reply.cancellations, view::cancellation)
            .one(next("next_after_id", reply.next_after_id))
            .stamp(stamp(reply.stamp)))
    }
}
