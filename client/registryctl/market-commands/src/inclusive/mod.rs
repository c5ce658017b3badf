//! The `inclusive` commands (碳普惠). Platforms credit individuals with emission reductions in grams,
//! and individuals exchange those credits for bank vouchers.

pub(crate) mod file;
mod load;
mod opening;
mod stopped;
pub(crate) mod view;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::OwnerId;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    GetInclusiveAccountRequest, InclusiveQuota, IssueVoucherRequest, ListInclusiveAccountsRequest,
    ListInclusiveCreditsRequest, ListPlatformsRequest, ListVouchersRequest, RedeemVoucherRequest,
    VoucherReply, VoucherStatus,
};
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

pub(crate) use self::file::COLUMNS;
use self::load::Load;
use crate::controls::control;

/// Personal carbon credits of inclusive platforms (碳普惠).
#[derive(Debug, Subcommand)]
pub enum InclusiveCommand {
    /// Propose to increase a platform's quota of credits (registry).
    ///
    /// The quota is the total number of grams that the platform may credit to individuals. A
    /// platform is registered when it gets its first quota.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Quota(Quota),
    /// Open accounts for the individuals in a file, and credit them (platform).
    ///
    /// An existing account that has never been credited, for example after an interrupted load, is
    /// reused. A line with 0 grams only opens an account.
    ///
    /// To credit a person who was credited before, use `inclusive credit`.
    Load(Load),
    /// Credit grams to existing personal accounts, from a file (platform).
    ///
    /// A person may appear in several lines. Open accounts for new users first, with `inclusive
    /// load` and 0 grams.
    Credit(Load),
    /// Show a person's account (registry, auditor, platform).
    Get(Person),
    /// List a person's credits, newest first (registry, auditor, platform).
    ///
    /// Each row shows the balance after the credit. Any decrease until the next credit comes from
    /// vouchers. Credits from before version 16 of the rules are not listed.
    Credits(Credits),
    /// List the personal accounts on all platforms (registry, auditor).
    Accounts(Accounts),
    /// List platforms with their quotas and last batch (registry, auditor, platform).
    Platforms(Platforms),
    /// Exchange a person's credits for a bank voucher, irreversibly (platform).
    ///
    /// The bank records the voucher's redemption with `inclusive redeem`.
    Burn(Burn),
    /// Record that a voucher was redeemed, which is possible only once (bank).
    Redeem(Redeem),
    /// List vouchers (registry, auditor, bank, platform).
    Vouchers(Vouchers),
}

#[derive(Debug, Args)]
pub struct Quota {
    /// Name of the platform, as in its TLS certificate, such as sh-carbon.
    #[arg(long)]
    platform: String,
    /// Grams of emission reductions to add to the quota that the platform may credit to
    /// individuals.
    #[arg(long, allow_hyphen_values = true)]
    grams: i64,
    /// Reference number of the decision, stored for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Person {
    /// Name of the platform, such as sh-carbon.
    #[arg(long)]
    platform: String,
    /// The platform's id for the person, 32 hexadecimal digits.
    #[arg(long, value_parser = file::owner)]
    owner: OwnerId,
}

#[derive(Debug, Args)]
pub struct Accounts {
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u32,
    /// Accounts per page, 1 to 8192.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Credits {
    #[command(flatten)]
    person: Person,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Rows per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Platforms {
    /// List only this platform. Default for a platform: its own name.
    #[arg(long, default_value = "", hide_default_value = true)]
    platform: String,
}

#[derive(Debug, Args)]
pub struct Burn {
    #[command(flatten)]
    person: Person,
    /// Code of the bank that redeems the voucher, such as 102.
    #[arg(long)]
    bank: u32,
    /// Grams to exchange, a multiple of 5. Every 5 g are worth 0.01 yuan.
    #[arg(long, allow_hyphen_values = true)]
    grams: i64,
    /// Validity of the voucher, such as 30d. Default: 90 days. Maximum: 366 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "valid_for_ms")]
    valid_for: Option<Period>,
    /// The value of --valid-for as a number of milliseconds.
    #[arg(long, default_value_t = 0, hide_default_value = true, allow_hyphen_values = true)]
    valid_for_ms: i64,
}

#[derive(Debug, Args)]
pub struct Redeem {
    /// Code of your own bank, as `whoami` shows it.
    #[arg(long)]
    bank: u32,
    /// Number of the voucher, as `inclusive vouchers` shows it.
    #[arg(long)]
    voucher: u32,
}

#[derive(Debug, Args)]
pub struct Vouchers {
    /// Only vouchers of this bank. Default for a bank: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    bank: u32,
    /// Only vouchers of this platform. Default for a platform: its own name.
    #[arg(long, default_value = "", hide_default_value = true)]
    platform: String,
    /// List only the vouchers with this status.
    #[arg(long, value_enum)]
    status: Option<Status>,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u32,
    /// Vouchers per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Status {
    /// Not yet redeemed.
    Issued,
    /// Redeemed by the bank.
    Redeemed,
    /// Expired without being redeemed.
    Expired,
}

impl InclusiveCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Quota(quota) => quota.propose(global).await,
            Self::Load(load) => load.run(global, true).await,
            Self::Credit(load) => load.run(global, false).await,
            Self::Get(person) => person.show(global).await,
            Self::Credits(credits) => credits.run(global).await,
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
        Ok(Page::default().one(view::account(&account)).stamp(stamp(reply.stamp)))
    }
}

impl Credits {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListInclusiveCreditsRequest {
            platform: self.person.platform.clone(),
            owner_id: self.person.owner.to_vec().into(),
            after_batch_number: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_inclusive_credits(request).await?;
        let next = Record::default().with("next_after", reply.next_after_batch_number);
        Ok(Page::default()
            .list("credits", &reply.credits, view::credit)
            .one(next)
            .stamp(stamp(reply.stamp)))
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
            .list("accounts", &reply.accounts, view::account)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

impl Platforms {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListPlatformsRequest {
            platform: own::platform_filter(&self.platform, global)?,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_platforms(request).await?;
        Ok(Page::default()
            .list("platforms", &reply.platforms, view::platform)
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
            valid_for_ms: duration::VALID_FOR.ms(self.valid_for, self.valid_for_ms),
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
            bank_id: own::bank_filter(self.bank, global)?,
            platform: own::platform_filter(&self.platform, global)?,
            status: status.into(),
            after_voucher_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_vouchers(request).await?;
        let next = Record::default().with("next_after", reply.next_after_voucher_id);
        Ok(Page::default()
            .list("vouchers", &reply.vouchers, view::voucher)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

fn voucher_page(reply: &VoucherReply) -> Page {
    let voucher = reply.voucher.clone().unwrap_or_default();
    Page::default().one(view::voucher(&voucher)).stamp(stamp(reply.stamp))
}
