//! `emissions`: installations, monthly declarations, factors and forecasts.

mod declare;
mod factors;
mod forecast;
pub(crate) mod forecast_view;
pub(crate) mod intensity_consent;
pub(crate) mod measure;
mod records;
pub(crate) mod view;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::BEIJING;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use time::OffsetDateTime;

/// Declarations and forecasts. They never change an obligation.
#[derive(Debug, Subcommand)]
pub enum EmissionsCommand {
    /// Declare months of your installations from your detailed file (firm).
    ///
    /// The file has one line per installation, month and fuel, material or output. Get an empty
    /// file with `template emissions`. The emissions are computed on this computer. Only each
    /// month's tonnes, output, heat and running hours, and the file's SHA-256, are sent. Keep the
    /// file unchanged as evidence.
    ///
    /// You can run the command again safely. It skips a month that is already declared with the
    /// same figures. It changes a declared month only with --correct.
    ///
    /// A declaration needs your registered signing key: see `signing new-key`. It does not replace
    /// the monthly filing on the ministry's platform.
    Declare(declare::Declare),
    /// List a firm's declarations for a year (firm, province, registry, auditor).
    Declarations(records::Declarations),
    /// List installations and deductions (firm, province, registry, auditor).
    Installations(records::Installations),
    /// Show a firm's expected emissions, allocation and gap (firm, province, registry).
    ///
    /// Months that are not declared are estimated. The range covers those months, and the factors
    /// that are not published yet. A forecast never changes an obligation.
    Forecast(forecast::Forecast),
    /// List the firms that may be short of allowances (province, registry, auditor).
    ///
    /// The firms with the largest expected gap come first. Firms whose gap cannot be estimated come
    /// last.
    AtRisk(forecast::AtRisk),
    /// List the emission factors and benchmarks of a year, with their sources.
    Factors(factors::Factors),
    /// Propose the value of a factor or benchmark for some years (registry).
    ///
    /// The value applies to later declarations, and to every forecast and recomputed allocation of
    /// those years. Recorded declarations stay as they are.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    SetFactor(factors::SetFactor),
}

impl EmissionsCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Declare(command) => command.run(global).await,
            Self::Declarations(command) => command.run(global).await,
            Self::Installations(command) => command.run(global).await,
            Self::Forecast(command) => command.run(global).await,
            Self::AtRisk(command) => command.run(global).await,
            Self::Factors(command) => command.run(global).await,
            Self::SetFactor(command) => command.run(global).await,
        }
    }

    pub(crate) fn is_read(&self) -> bool {
        match self {
            Self::Declare(command) => command.dry_run,
            Self::SetFactor(_) => false,
            Self::Declarations(_)
            | Self::Installations(_)
            | Self::Forecast(_)
            | Self::AtRisk(_)
            | Self::Factors(_) => true,
        }
    }

    pub(crate) fn writes_a_file(&self) -> bool {
        matches!(self, Self::AtRisk(command) if command.out.is_some())
    }
}

/// The year that a query is about.
#[derive(Debug, Args)]
struct QueriedYear {
    /// Year of the emissions. Default: the current year.
    #[arg(long)]
    year: Option<u32>,
}

impl QueriedYear {
    fn or_current(&self) -> u32 {
        let current = || OffsetDateTime::now_utc().to_offset(BEIJING).year().unsigned_abs();
        self.year.unwrap_or_else(current)
    }
}
