//! `query statements`: one workbook for each account, with its statement for a month.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use futures::{TryStreamExt as _, stream};
use registry_client::proto::{Consistency, ListEventsRequest};
use registry_client::{BEIJING, ReadClient};
use registry_command_context::global::Global;
use registry_command_context::progress;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::date::{self, Day};
use time::{Date, OffsetDateTime};

use super::statement::Statement;

/// The statements that are read at the same time. The node limits each caller's queries.
const CONCURRENT_STATEMENTS: usize = 2;

#[derive(Debug, Args)]
pub struct Statements {
    /// Month in Beijing time, YYYY-MM.
    #[arg(long, value_parser = first_day)]
    month: Date,
    /// Folder for the workbooks, which are named like 2021-12_17.xlsx for account 17.
    #[arg(long, value_name = "FOLDER")]
    out: PathBuf,
}

fn first_day(month: &str) -> Result<Date, String> {
    date::date(&format!("{month}-1")).map_err(|_| "write the month like 2021-12".to_owned())
}

impl Statements {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        // A file outlives any warning that its content may be out of date.
        let global = &Global { stale_ok: false, ..global.clone() };
        let accounts = global.reads()?.all_accounts(Consistency::Linearizable).await?;
        let (first, last) = self.period(&global.reads()?).await?;
        let (first, last, month) = (first.as_ref(), &last, &last[..7]);
        let folder = self.out.display().to_string();
        std::fs::create_dir_all(&self.out).with_context(|| say!("cannot write {}", folder))?;
        let bar = &progress::bar("statements");
        bar.set_length(accounts.len() as u64);
        let save = |account: u64| async move {
            let path = self.out.join(format!("{month}_{account}.xlsx"));
            Statement::between(account, first, last).save(&path, global).await?;
            bar.inc(1);
            anyhow::Ok(())
        };
        let numbers: Vec<_> = accounts.iter().map(|it| Ok(it.account_id)).collect();
        stream::iter(numbers).try_for_each_concurrent(CONCURRENT_STATEMENTS, save).await?;
        bar.finish_and_clear();
        let written = Record::default()
            .with("from_date", first.map(Day::as_str))
            .with("to_date", last.as_str());
        Ok(Page::default()
            .one(written.with("account_count", accounts.len()).with("folder", folder)))
    }

    /// Returns the month's first and last date, as far as the registry's records cover them.
    async fn period(&self, reads: &ReadClient) -> Result<(Option<Day>, Day)> {
        let date_of = |time_ms: i64| {
            OffsetDateTime::from_unix_timestamp(time_ms / 1_000)
                .map(|it| it.to_offset(BEIJING).date())
        };
        let oldest =
            reads.list_events(ListEventsRequest { page_size: 1, ..Default::default() }).await?;
        let begun = date_of(oldest.events.first().map_or(0, |event| event.ledger_time_ms))?;
        let today = date_of(oldest.stamp.map_or(0, |stamp| stamp.ledger_time_ms))?;
        let last = self.month.replace_day(self.month.month().length(self.month.year()))?;
        // A month that has not begun keeps a date in the future, which the registry refuses.
        let last = last.min(today).max(self.month);
        let first = (self.month >= begun).then(|| self.month.to_string().parse()).transpose()?;
        Ok((first, last.to_string().parse()?))
    }
}
