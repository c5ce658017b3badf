//! `day list`: lists the settlement days, newest first.

use anyhow::Result;
use clap::Args;
use registry_client::proto::ListDaysRequest;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::view;

#[derive(Debug, Args)]
pub struct List {
    /// List only the days before this date, YYYY-MM-DD.
    #[arg(long, value_name = "DATE")]
    before: Option<Day>,
    /// Days per page, 1 to 1000.
    #[arg(long, default_value_t = 20)]
    page_size: u32,
}

impl List {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListDaysRequest {
            before_date: self.before.as_ref().map(String::from).unwrap_or_default(),
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_days(request).await?;
        Ok(Page::default()
            .many("days", reply.days.iter().map(view::line).collect())
            .one(Record::default().with("next_before_date", reply.next_before_date))
            .stamp(stamp(reply.stamp)))
    }
}
