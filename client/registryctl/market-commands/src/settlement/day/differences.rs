//! `day compare`: lists the trades in which the exchange's file and the registry differ.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_command_context::global::Global;
use registry_command_context::{exit, files};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::date::Day;
use registry_support::errors::Alarm;

use super::compare::Part;
use super::look;
use super::sums::Sums;

#[derive(Debug, Args)]
pub struct Compare {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// File of all the day's trades, CSV or xlsx, including trades that were sent with `day settle`.
    #[arg(long)]
    trades: PathBuf,
}

impl Compare {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (date, file) = (&self.date, files::wire_trade_table(&self.trades, &self.date)?);
        let (found, registry) = look::compare(global, date, &file.rows, Part::Whole).await?;
        let own = Sums::of(&file.rows);
        let summary = Record::default()
            .with("date", date.as_str())
            .with("file_trade_count", own.trades)
            .with("trade_count", registry.trades)
            .with("difference_count", found.count);
        let differences = found.first.iter().map(|difference| difference.line(&file));
        let page = Page::default().one(summary).many("differences", differences.collect());
        let count = found.count;
        if count == 0 {
            return Ok(page.with_headline("the file and the registry have the same trades".into()));
        }
        Ok(own.beside(&registry, page).with_alarm(Alarm {
            text: say!("trades that differ between the file and day {date}: {count}"),
            exit_code: exit::OTHER,
            hint: "if the file is right, add the missing trades with `day submit --only-missing`, \
                   and replace or void the others with `day amend`. A voided trade can be added only \
                   under a new number. A day that is already cleared must first be disputed with `day confirm --dispute`. \
                   After the delivery, only officers correct a trade, and this comparison ignores their \
                   corrections: never send such a trade again on another day"
                .to_owned(),
        }))
    }
}
