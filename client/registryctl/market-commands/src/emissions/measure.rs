//! `measure`: what a firm did to reduce an installation's emissions, such as using a green patent.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::{ListMeasuresRequest, Measure, RecordMeasureRequest, RecordedMeasure};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::Page;
use registry_presentation::views::stamp;
use registry_support::date::Day;

use crate::green_finance::client;
use crate::pledge::products_view::{self, MEASURE_NOTICE};

/// Reduction measures.
#[derive(Debug, Subcommand)]
pub enum MeasureCommand {
    /// Record a reduction measure on one of your installations (firm).
    ///
    /// A recorded measure cannot be changed or removed. Once the base year and a later year are
    /// verified, `certificate measure` certifies the change in the installation's intensity.
    Record(NewMeasure),
    /// List a firm's reduction measures (registry, auditor, firm, province).
    List(List),
}

#[derive(Debug, Args)]
pub struct NewMeasure {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Name of the installation, as your province registered it.
    #[arg(long, value_name = "NAME")]
    installation: String,
    /// What you did to reduce the emissions.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long, value_name = "TEXT")]
    description: String,
    /// Number of the patent that the measure uses, if any. The registry does not check it.
    #[arg(long, value_name = "NUMBER")]
    patent: Option<String>,
    /// Day on which the measure started, YYYY-MM-DD.
    #[arg(long, value_name = "DATE")]
    start_date: Day,
    /// Year with which later years are compared. It must have ended before the measure started.
    #[arg(long, value_name = "YEAR")]
    base_year: u32,
}

#[derive(Debug, Args)]
pub struct List {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
}

impl MeasureCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let page = match self {
            Self::Record(new) => new.run(global).await?,
            Self::List(list) => list.run(global).await?,
        };
        Ok(page.with_notice(MEASURE_NOTICE))
    }
}

impl NewMeasure {
    async fn run(&self, global: &Global) -> Result<Page> {
        let measure = Some(Measure {
            installation: self.installation.clone(),
            description: self.description.clone(),
            patent: self.patent.clone().unwrap_or_default(),
            start_date: self.start_date.to_string(),
            base_year: self.base_year,
        });
        let request = RecordMeasureRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            measure: measure.clone(),
        };
        let reply = client(global)?.record_measure(request).await?;
        let recorded = RecordedMeasure { measure_id: reply.event, measure };
        let headline = "the measure is recorded: once the base year and a later year are verified, \
                        `certificate measure` certifies the change in intensity";
        Ok(Page::default()
            .with_headline(headline.to_owned())
            .one(products_view::measure(&recorded))
            .stamp(stamp(reply.stamp)))
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListMeasuresRequest {
            account_id: own::account(self.account.as_ref(), global).await?,
            province: own::province_filter(0, global)?,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_measures(request).await?;
        Ok(Page::default()
            .list("measures", &reply.measures, products_view::measure)
            .stamp(stamp(reply.stamp)))
    }
}
