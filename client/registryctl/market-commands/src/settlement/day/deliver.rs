//! `day deliver`: runs the delivery and shows its results.

use anyhow::Result;
use clap::Args;
use registry_command_context::global::Global;
use registry_command_context::progress;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::view;

#[derive(Debug, Args)]
pub struct Deliver {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Resume the results after the trade with this sequence number, which counts the trades in the
    /// order of acceptance. Use it if you already have the earlier results.
    #[arg(long, default_value_t = 0)]
    after: u64,
}

impl Deliver {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let bar = progress::bar("deliver");
        let exchange = global.exchange()?;
        let report = exchange
            .deliver_day(&self.date, self.after, |reply| {
                bar.set_length(reply.trade_count);
                bar.set_position(reply.through_sequence);
            })
            .await?;
        bar.finish();
        let record = Record::default()
            .with("date", self.date.as_str())
            .with("trade_count", report.trade_count)
            .with("through_sequence", report.through_sequence)
            .with("delivered", report.delivered)
            .with("held", report.held.len())
            .with("stream_resumptions", report.resumptions);
        let page = Page::default()
            .one(record)
            .many("held_trades", report.held.iter().map(view::result).collect())
            .stamp(stamp(Some(report.stamp)));
        Ok(match report.held.len() {
            0 => page,
            held => page.with_headline(view::held_back(held, &self.date)),
        })
    }
}
