//! `publish`: the reports that the registry makes public.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::{
    GetComplianceSummaryRequest, GetDailyReportRequest, ListCompositeIndexRequest,
    ListSurrenderStatusRequest,
};
use registry_command_context::day_arg::{self, DaySelector};
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::publication_view;

/// Public reports, which every role may read.
#[derive(Debug, Subcommand)]
pub enum PublishCommand {
    /// Show the daily report: volume and turnover by instrument and trading method.
    ///
    /// The report's average price is the day's total turnover divided by its total volume. It is
    /// not the composite index.
    Report(Report),
    /// List the composite index, day by day.
    ///
    /// It is a weighted average of the instruments' closing prices, not an average of trades.
    Index(Index),
    /// List which firms have fulfilled a year's obligation, without quantities.
    Status(Status),
    /// Show a year's emissions and shortfall by province.
    ///
    /// To protect individual firms, figures are shown only for groups of at least `minimum-group`
    /// firms (see `parameter list`).
    Summary(Summary),
}

#[derive(Debug, Args)]
pub struct Report {
    /// Trading day, YYYY-MM-DD. The registry and the exchange must already agree on that day's
    /// trades.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
}

#[derive(Debug, Args)]
pub struct Index {
    /// First day, YYYY-MM-DD. Default: the earliest day.
    #[arg(long, default_value = "")]
    from: Day,
    /// Last day, YYYY-MM-DD. Default: the latest day.
    #[arg(long, default_value = "")]
    to: Day,
    /// Days per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Status {
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// Province code: the first two digits of its administrative division code, such as 42 for
    /// Hubei.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Firms per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Summary {
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
}

impl PublishCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Report(report) => report.run(global).await,
            Self::Index(index) => index.run(global).await,
            Self::Status(status) => status.run(global).await,
            Self::Summary(summary) => summary.run(global).await,
        }
    }
}

impl Report {
    async fn run(&self, global: &Global) -> Result<Page> {
        let date = match &self.date {
            DaySelector::Latest => String::new(),
            DaySelector::Named(day) => day.to_string(),
        };
        let request = GetDailyReportRequest { date, consistency: global.consistency() };
        let reply = global.reads()?.get_daily_report(request).await?;
        Ok(publication_view::report(&reply).stamp(stamp(reply.stamp)))
    }
}

impl Index {
    async fn run(&self, global: &Global) -> Result<Page> {
        day_arg::check_range(&self.from, &self.to)?;
        let request = ListCompositeIndexRequest {
            from_date: self.from.to_string(),
            to_date: self.to.to_string(),
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_composite_index(request).await?;
        Ok(publication_view::index(&reply).stamp(stamp(reply.stamp)))
    }
}

impl Status {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListSurrenderStatusRequest {
            year: self.year,
            province: self.province,
            after_account_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_surrender_status(request).await?;
        Ok(publication_view::status(self.year, &reply).stamp(stamp(reply.stamp)))
    }
}

impl Summary {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request =
            GetComplianceSummaryRequest { year: self.year, consistency: global.consistency() };
        let reply = global.reads()?.get_compliance_summary(request).await?;
        Ok(publication_view::summary(self.year, &reply).stamp(stamp(reply.stamp)))
    }
}
