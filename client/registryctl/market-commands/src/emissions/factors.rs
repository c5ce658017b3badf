//! `emissions factors` and `emissions set-factor`.

use anyhow::Result;
use clap::Args;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{Factor, ListFactorsRequest};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::message::columns;
use registry_presentation::views::stamp;
use registry_support::text::narrow;

use super::QueriedYear;
use crate::controls::control;

#[derive(Debug, Args)]
pub struct Factors {
    #[command(flatten)]
    year: QueriedYear,
    /// List only the factors whose name contains this text, such as benchmark.
    #[arg(long, default_value = "", hide_default_value = true)]
    name: String,
}

#[derive(Debug, Args)]
pub struct SetFactor {
    /// Name of the factor, such as balance/cement or oxidation/power/coal.
    name: String,
    /// New value, with at most six decimals. Write a share as 0.99, not as 99.
    #[arg(value_parser = value)]
    value: String,
    /// First year of the emissions to which the value applies.
    #[arg(long)]
    year: u32,
    /// Last year to which the value applies. Default: the same as --year.
    #[arg(long)]
    last_year: Option<u32>,
    /// The document that states the value. Everybody sees it in the list of factors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    source: String,
}

/// Refuses an empty value, which the registry would read as 0.
fn value(typed: &str) -> Result<String, String> {
    let value: String = typed.trim().chars().map(narrow).collect();
    match value.is_empty() {
        true => Err("give a number, such as 0.99".to_owned()),
        false => Ok(value),
    }
}

impl Factors {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let year = self.year.or_current();
        let request = ListFactorsRequest { year, consistency: global.consistency() };
        let mut reply = global.reads()?.list_factors(request).await?;
        reply.factors.retain(|factor| factor.name.contains(self.name.trim()));
        let line = |factor: &Factor| {
            let years = columns(factor, &["value", "first_year", "last_year", "source"]);
            Record::default().with("factor", factor.name.as_str()).and(years)
        };
        Ok(Page::default()
            .one(Record::default().with("year", year))
            .list("factors", &reply.factors, line)
            .stamp(stamp(reply.stamp)))
    }
}

impl SetFactor {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let factor = Factor {
            name: self.name.trim().to_owned(),
            first_year: self.year,
            last_year: self.last_year.unwrap_or(self.year),
            value: self.value.clone(),
            source: self.source.clone(),
        };
        control::propose(global, Command::Factor(factor)).await
    }
}
