//! `inclusive`: grams of persons and what they are burned for.

mod file;
mod load;
mod opening;
mod stopped;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::OwnerId;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    GetInclusiveAccountRequest, InclusiveQuota, IssueVoucherRequest, ListInclusiveAccountsRequest,
    ListPlatformsRequest, ListVouchersRequest, RedeemVoucherRequest, VoucherReply, VoucherStatus,
};

use self::load::Load;
use super::control;
use crate::args::Global;
use crate::output::{Page, Record};
use crate::views::{inclusive, stamp};

/// The inclusive-platform instrument (碳普惠).
#[derive(Debug, Subcommand)]
pub(crate) enum InclusiveCommand {
    /// Propose to let a platform credit more grams (registry).
    ///
    /// The first quota admits the platform.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Quota(Quota),
    /// Open accounts of persons from a file, and credit their grams (platform).
    ///
    /// Whoever has an account without grams, as after a load that stopped, keeps it. Lines of 0
    /// grams only open accounts.
    ///
    /// It credits nobody who was credited before: that is for `inclusive credit`.
    Load(Load),
    /// Credit grams to persons who have accounts, from a file (platform).
    ///
    /// A person may stand in several lines. Give new persons, with 0 grams, to `inclusive load`
    /// first.
    Credit(Load),
    /// Show a person's account (registry, auditor, platform).
    Get(Person),
    /// List the accounts of all platforms' persons (registry, auditor).
    Accounts(Accounts),
    /// List platforms with their quotas and last batch (registry, auditor, platform).
    Platforms(Platforms),
    /// Turn a person's grams into a voucher at a bank, for good (platform).
    ///
    /// The bank says with `inclusive redeem` that it was taken.
    Burn(Burn),
    /// Say that a voucher was taken, which counts once (bank).
    Redeem(Redeem),
    /// List vouchers (registry, auditor, bank, platform).
    Vouchers(Vouchers),
}

#[derive(Debug, Args)]
pub(crate) struct Quota {
    /// Name of the platform, as in its certificate, such as sh-carbon.
    #[arg(long)]
    platform: String,
    /// Grams that it may credit in addition to those before.
    #[arg(long, allow_hyphen_values = true)]
    grams: i64,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub(crate) struct Person {
    /// Name of the platform, such as sh-carbon.
    #[arg(long)]
    platform: String,
    /// Person as the platform knows it, 32 hexadecimal digits.
    #[arg(long, value_parser = file::owner)]
    owner: OwnerId,
}

#[derive(Debug, Args)]
pub(crate) struct Accounts {
    /// For the next page: the number that the page before ends with.
    #[arg(long, default_value_t = 0)]
    after: u32,
    /// Accounts per page, 1 to 8192.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub(crate) struct Platforms {
    /// Only this platform; a platform must name itself.
    #[arg(long, default_value = "", hide_default_value = true)]
    platform: String,
}

#[derive(Debug, Args)]
pub(crate) struct Burn {
    #[command(flatten)]
    person: Person,
    /// Bank that takes the voucher, by its code, such as 102.
    #[arg(long)]
    bank: u32,
    /// Grams to burn, a multiple of 5: 5 g are worth 0.01 yuan.
    #[arg(long, allow_hyphen_values = true)]
    grams: i64,
    /// Time for the bank to take it, in milliseconds, at most 366 days; left out, it is 90 days.
    #[arg(long, default_value_t = 0, hide_default_value = true, allow_hyphen_values = true)]
    valid_for_ms: i64,
}

#[derive(Debug, Args)]
pub(crate) struct Redeem {
    /// Code of your own bank, as `whoami` shows it.
    #[arg(long)]
    bank: u32,
    /// Number of the voucher, as `inclusive vouchers` shows it.
    #[arg(long)]
    voucher: u32,
}

#[derive(Debug, Args)]
pub(crate) struct Vouchers {
    /// Only at this bank; a bank must name itself.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    bank: u32,
    /// Only of this platform; a platform must name itself.
    #[arg(long, default_value = "", hide_default_value = true)]
    platform: String,
    /// Only vouchers with this status.
    #[arg(long, value_enum)]
    status: Option<Status>,
    /// For the next page: the number that the page before ends with.
    #[arg(long, default_value_t = 0)]
    after: u32,
    /// Vouchers per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Status {
    /// The bank may take it.
    Issued,
    /// The bank has taken it.
    Redeemed,
    /// The time to take it is over.
    Expired,
}

impl InclusiveCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Quota(quota) => quota.propose(global).await,
            Self::Load(load) => load.run(global, true).await,
            Self::Credit(load) => load.run(global, false).await,
            Self::Get(person) => person.show(global).await,
            Self::Accounts(accounts) => accounts.run(global).await,
            Self::Platforms(platforms) => platforms.run(global).await,
            Self::Burn(burn) => burn.run(global).await,
            Self::Redeem(redeem) => redeem.run(global).await,
            Self::Vouchers(vouchers) => vouchers.run(global).await,
        }
    }
}

impl Quota {
    async fn propose(&self, global: &Global) -> Result<Page> {
        let quota = InclusiveQuota {
            platform: self.platform.clone(),
            quantity_grams: self.grams,
            document: self.document.clone(),
        };
        control::propose(global, Command::InclusiveQuota(quota)).await
    }
}

impl Person {
    async fn show(&self, global: &Global) -> Result<Page> {
        let request = GetInclusiveAccountRequest {
            platform: self.platform.clone(),
            owner_id: self.owner.to_vec().into(),
            consistency: global.consistency(),
        };
        let reply = global.reads()?.get_inclusive_account(request).await?;
        let account = reply.account.unwrap_or_default();
        Ok(Page::default().one(inclusive::account(&account)).stamp(stamp(reply.stamp)))
    }
}

impl Accounts {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListInclusiveAccountsRequest {
            after_inclusive_account_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_inclusive_accounts(request).await?;
        let next = Record::default().with("next_after", reply.next_after_inclusive_account_id);
        Ok(Page::default()
            .list("accounts", &reply.accounts, inclusive::account)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

impl Platforms {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListPlatformsRequest {
            platform: self.platform.clone(),
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_platforms(request).await?;
        Ok(Page::default()
            .list("platforms", &reply.platforms, inclusive::platform)
            .stamp(stamp(reply.stamp)))
    }
}

impl Burn {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = IssueVoucherRequest {
            request_id: global.write_id(),
            platform: self.person.platform.clone(),
            owner_id: self.person.owner.to_vec().into(),
            bank_id: self.bank,
            quantity_grams: self.grams,
            valid_for_ms: self.valid_for_ms,
        };
        Ok(voucher_page(&global.platform()?.issue_voucher(request).await?))
    }
}

impl Redeem {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = RedeemVoucherRequest {
            request_id: global.write_id(),
            bank_id: self.bank,
            voucher_id: self.voucher,
        };
        Ok(voucher_page(&global.bank()?.redeem_voucher(request).await?))
    }
}

impl Vouchers {
    async fn run(&self, global: &Global) -> Result<Page> {
        let status = match self.status {
            None => VoucherStatus::Unspecified,
            Some(Status::Issued) => VoucherStatus::Issued,
            Some(Status::Redeemed) => VoucherStatus::Redeemed,
            Some(Status::Expired) => VoucherStatus::Expired,
        };
        let request = ListVouchersRequest {
            bank_id: self.bank,
            platform: self.platform.clone(),
            status: status.into(),
            after_voucher_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_vouchers(request).await?;
        let next = Record::default().with("next_after", reply.next_after_voucher_id);
        Ok(Page::default()
            .list("vouchers", &reply.vouchers, inclusive::voucher)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

fn voucher_page(reply: &VoucherReply) -> Page {
    let voucher = reply.voucher.clone().unwrap_or_default();
    Page::default().one(inclusive::voucher(&voucher)).stamp(stamp(reply.stamp))
}
