//! The `carry-over` commands. Registry officers set each firm's limit, firms apply within their
//! limits, and officers process the applications.

pub(crate) mod file;
mod limits;
pub(crate) mod view;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{
    ApplyCarryOverRequest, CarryOverApplicationReply, CarryOverProcessing, CarryOverState,
    DeclineCarryOverRequest, ListCarryOverApplicationsRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::paging::{Paging, paged};
use registry_command_context::{own, proposals};
use registry_presentation::output::Page;
use registry_presentation::views::stamp;
use registry_presentation::words::moment;
use registry_support::date::Day;
use registry_support::errors::Usage;

pub(crate) use self::file::COLUMNS;
use crate::controls::control;
use crate::controls::officer_order::propose_if_needed;

/// Maximum number of firms or applications in one proposal.
const MAX_ITEMS_PER_PROPOSAL: usize = 500;
/// Carry-over (结转): a firm applies to exchange allowances of an old vintage for a later vintage.
#[derive(Debug, Subcommand)]
pub enum CarryOverCommand {
    /// Show how much a firm may carry over, and why (registry, auditor, firm).
    Limit(limits::Limit),
    /// Propose the carry-over limits of the firms in a file (registry).
    ///
    /// The command reads from the registry how many allowances each firm held on the cut-off date.
    /// Firms that may not carry over are skipped and listed. If any firm's net sales in the file
    /// differ from the registry's figure, nothing is proposed. Each proposal covers up to 500
    /// firms, and another officer approves it with `control approve`.
    ///
    /// The output lists skipped firms in `excluded`, firms whose net sales differ in `differing`
    /// (exit code 3), and the proposals in `proposals`. --request-id cannot be used if there are
    /// several proposals.
    FixLimits(limits::FixLimits),
    /// Apply to carry registered allowances over to a later vintage (registry, firm).
    ///
    /// The allowances are set aside until the registry processes the application.
    Apply(Apply),
    /// Withdraw or decline a carry-over application (registry, firm).
    Decline(Decline),
    /// Propose to process pending applications (registry).
    ///
    /// Each proposal covers up to 500 applications. If there are several proposals, they are listed
    /// in `proposals`, and --request-id cannot be used.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Process(Process),
    /// List carry-over applications (registry, auditor, firm).
    Applications(Applications),
}

#[derive(Debug, Args)]
pub struct Apply {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Instrument to carry over from, such as CEA24.
    #[arg(long, value_parser = instrument)]
    from: String,
    /// Instrument to carry over to, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    to: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
}

#[derive(Debug, Args)]
pub struct Decline {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the application, as `carry-over applications` shows it.
    #[arg(long)]
    application: u64,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct Process {
    /// Numbers of the applications, comma separated.
    #[arg(
        long,
        value_delimiter = ',',
        value_parser = registry_command_context::lists::number,
        required_unless_present = "applied_until"
    )]
    applications: Vec<u64>,
    /// Process all pending applications made by the end of this day (Beijing time), YYYY-MM-DD.
    #[arg(long, value_name = "DATE", conflicts_with = "applications")]
    applied_until: Option<Day>,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Applications {
    /// List only the applications of this account. Default: all accounts that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    paging: Paging,
}

impl CarryOverCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Limit(limit) => limit.run(global).await,
            Self::FixLimits(fix) => fix.run(global).await,
            Self::Apply(apply) => apply.run(global).await,
            Self::Decline(decline) => decline.run(global).await,
            Self::Process(process) => process.run(global).await,
            Self::Applications(list) => list.run(global).await,
        }
    }
}

impl Apply {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ApplyCarryOverRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            from_instrument: self.from.clone(),
            to_instrument: self.to.clone(),
            quantity_tco2e: self.quantity,
        };
        let reply = global.firm()?.apply_carry_over(request).await;
        Ok(page(reply?))
    }
}

impl Decline {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = DeclineCarryOverRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            application_id: self.application,
            reason: self.reason.clone(),
        };
        let reply = global.firm()?.decline_carry_over(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::CarryOverRefusal(request)).await?
        {
            return Ok(page);
        }
        Ok(page(reply?))
    }
}

fn page(reply: CarryOverApplicationReply) -> Page {
    let step = reply.application.unwrap_or_default();
    let page = Page::default().one(view::application(&step)).stamp(stamp(reply.stamp));
    let waits = "application submitted: the allowances are set aside until the registry processes it \
         with `carry-over process`";
    match step.state() {
        CarryOverState::Pending => page.with_headline(waits.to_owned()),
        _ => page,
    }
}

impl Process {
    async fn run(&self, global: &Global) -> Result<Page> {
        let numbers = match &self.applied_until {
            Some(day) => waiting(global, day).await?,
            None => self.applications.clone(),
        };
        let order = |numbers: &[u64]| {
            let (application_ids, document) = (numbers.to_vec(), self.document.clone());
            Command::CarryOverProcessing(CarryOverProcessing { application_ids, document })
        };
        match numbers.len() {
            0 => {
                bail!(Usage(
                    "no pending carry-over application was made on or before the date in \
                     --applied-until"
                        .to_owned()
                ))
            }
            1..=MAX_ITEMS_PER_PROPOSAL => control::propose(global, order(&numbers)).await,
            _ => {
                let orders = numbers.chunks(MAX_ITEMS_PER_PROPOSAL).map(order).collect();
                proposals::propose_each(global, Page::default(), orders).await
            }
        }
    }
}

/// Returns the ids of the pending applications that were made by the end of `day`.
async fn waiting(global: &Global, day: &str) -> Result<Vec<u64>> {
    let (reads, mut numbers, mut after_id) = (global.reads()?, Vec::new(), 0);
    loop {
        let request =
            ListCarryOverApplicationsRequest { after_id, page_size: 1_000, ..Default::default() };
        let reply = reads.list_carry_over_applications(request).await?;
        for application in &reply.applications {
            let made = moment(application.applied_at_ms);
            let is_in_time = made.split(' ').next().is_some_and(|made| made <= day);
            if is_in_time && application.state() == CarryOverState::Pending {
                numbers.push(application.application_id);
            }
        }
        after_id = reply.next_after_id;
        if after_id == 0 {
            return Ok(numbers);
        }
    }
}

impl Applications {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListCarryOverApplicationsRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            after_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
            open_only: false,
        };
        let reply = global.reads()?.list_carry_over_applications(request).await?;
        let list = Page::default().list("applications", &reply.applications, view::application);
        Ok(paged(list, reply.next_after_id, reply.stamp))
    }
}
