//! `emissions forecast` and `emissions at-risk`.

use std::cmp::Reverse;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use registry_client::proto::{ListFirmsRequest, ShortfallRisk};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::output_file::{self, Audience};

use super::{QueriedYear, forecast_view};

#[derive(Debug, Args)]
pub struct Forecast {
    /// Account of the firm. Default: your own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    year: QueriedYear,
}

#[derive(Debug, Args)]
pub struct AtRisk {
    /// List only the firms of this province, such as 42. Default: all firms that you may see.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    #[command(flatten)]
    year: QueriedYear,
    /// Also list the firms that are covered.
    #[arg(long)]
    all: bool,
    /// Also write the list to a new workbook. Its name must end in .xlsx.
    #[arg(long, value_parser = files::workbook_name)]
    pub(super) out: Option<PathBuf>,
}

impl Forecast {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let request = ListFirmsRequest {
            account_id,
            province: own::province_filter(0, global)?,
            year: self.year.or_current(),
            consistency: global.consistency(),
            ..Default::default()
        };
        let reply = global.reads()?.list_forecasts(request).await?;
        // The account 0 would select all firms.
        let found = reply
            .forecasts
            .iter()
            .find(|it| it.firm.as_ref().is_some_and(|firm| firm.account_id == account_id));
        let found = found.with_context(|| say!("account {account_id} has no forecast, because it is not an emitter that you may see"))?;
        Ok(forecast_view::page(found).stamp(stamp(reply.stamp)))
    }
}

impl AtRisk {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        self.out.as_deref().map(output_file::must_be_new).transpose()?;
        let year = self.year.or_current();
        let request = ListFirmsRequest {
            account_id: own::account_or_all(None, global).await?,
            province: own::province_filter(self.province, global)?,
            year,
            consistency: global.consistency(),
            ..Default::default()
        };
        let (mut firms, at) = global.reads()?.all_forecasts(request).await?;
        let count = |risk| firms.iter().filter(|firm| firm.risk() == risk).count();
        let mut summary = Record::default()
            .with("year", year)
            .with("firm_count", firms.len())
            .with("shortfall_expected_count", count(ShortfallRisk::Expected))
            .with("shortfall_possible_count", count(ShortfallRisk::Possible))
            .with("without_forecast_count", count(ShortfallRisk::Unknown));
        firms.retain(|firm| self.all || firm.risk() != ShortfallRisk::Covered);
        firms.sort_by_key(|firm| {
            (
                firm.risk() == ShortfallRisk::Unknown,
                Reverse(forecast_view::gap(firm).map(|gap| gap.expected_tco2e)),
            )
        });
        if let Some(out) = &self.out {
            let book = language::reading(language::of_files(global.lang), || {
                forecast_view::workbook(&firms)
            })?;
            output_file::create_new(out, &book, Audience::Owner)?;
            summary = summary.with("file", out.display().to_string());
        }
        let page = Page::default().one(summary).list("firms", &firms, forecast_view::line);
        Ok(page.with_notice(forecast_view::NOTICE).stamp(stamp(at)))
    }
}
