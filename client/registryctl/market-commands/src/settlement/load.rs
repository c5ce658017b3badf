//! `load-population`: fills an empty registry with firms and their opening balances.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use registry_client::amount::{format_fen, parse_fen};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{files, progress};
use registry_market_files::load::{LoadOptions, load_population, renumber_day};
use registry_market_files::sample::{DEFAULT_INSTRUMENT, Population};
use registry_presentation::output::{Page, Record};

use super::sample_banks;
use crate::controls::control::Checker;
use crate::dry_run;

/// Fill an empty registry with banks, an instrument, firms, allowances and money.
#[derive(Debug, Args)]
pub struct LoadPopulation {
    /// File of sample firms, CSV or xlsx, as written by `generate-population` or `generate-day`.
    #[arg(long)]
    population: PathBuf,
    /// Instrument that the firms hold, such as CEA-2020.
    #[arg(long, value_parser = instrument, default_value = DEFAULT_INSTRUMENT)]
    instrument: String,
    /// Previous closing price, in yuan per tonne. The first trading day's price limits are computed
    /// from it.
    #[arg(long)]
    reference_price: String,
    /// Name of this load. To resume after an interruption, repeat the command with the same name,
    /// files and flags.
    #[arg(long, default_value = "1")]
    run: String,
    /// Number of firms to load concurrently.
    #[arg(long, default_value_t = 256)]
    in_flight: usize,
    /// Open the accounts in the order of the file, so that each account gets the number that it has
    /// in the file.
    #[arg(long)]
    keep_numbers: bool,
    /// File of a day's sample trades, CSV or xlsx. Some sample sellers are deliberately short of
    /// allowances. Their missing allowances are loaded into their registered positions, so that
    /// they can top up later.
    #[arg(long)]
    trades: Option<PathBuf>,
    #[command(flatten)]
    checker: Checker,
    /// File to write, CSV or .xlsx. It gets the trades of --trades with the registry's account
    /// numbers, ready for `settle-day`.
    #[arg(long, requires = "trades", value_parser = files::table_name)]
    trades_out: Option<PathBuf>,
}

impl LoadPopulation {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let (population, notes) = files::population_with_notes(&self.population)?;
        let trades = match &self.trades {
            Some(path) => files::trades(path)?,
            None => Vec::new(),
        };
        if self.checker.dry_run {
            return Ok(dry_run_page(&self.population.display().to_string(), &notes, &population));
        }
        let reference_price_fen = parse_fen(&self.reference_price).context("--reference-price")?;
        let mut options = LoadOptions::new(&self.run, reference_price_fen)
            .with_reserves_for_day(&population, &trades);
        options.instrument.clone_from(&self.instrument);
        options.in_flight = self.in_flight;
        options.keep_numbers = self.keep_numbers;

        let mut officers = self.checker.officers(global)?;
        if let Some(checker) = &self.checker.checker_identity {
            let funded = population.firms().iter().filter(|firm| firm.cash_fen > 0);
            let bank_ids = funded.map(|firm| firm.bank_id);
            officers = officers.with_banks(sample_banks::beside(checker, bank_ids, global)?);
        }

        let bar = progress::bar("firms");
        let report = load_population(&officers, &population, &options, |at| {
            bar.set_length(at.total);
            bar.set_position(at.done);
        })
        .await?;
        bar.finish();
        if let Some(path) = &self.trades_out {
            files::write_trade_file(path, &renumber_day(&trades, &report.accounts)?)?;
        }
        let record = Record::default()
            .with("banks", report.banks)
            .with("accounts", report.accounts.len())
            .with("issued_tco2e", report.issued_tco2e.to_string())
            .with("deposited_yuan", format_fen(report.deposited_fen))
            .with("elapsed_s", format!("{:.1}", report.elapsed.as_secs_f64()));
        Ok(Page::default().one(record))
    }
}

/// Returns the dry-run page, which shows how the file of firms was parsed.
fn dry_run_page(file: &str, notes: &[String], population: &Population) -> Page {
    let firms = population.firms();
    let tonnes: i128 = firms.iter().map(|firm| i128::from(firm.holding_tco2e)).sum();
    let fen: i128 = firms.iter().map(|firm| i128::from(firm.cash_fen)).sum();
    let totals = Record::default()
        .with("accounts", firms.len())
        .with("holding_tco2e", tonnes.to_string())
        .with("cash_yuan", format!("{}.{:02}", fen / 100, fen % 100));
    let first = firms.iter().take(dry_run::FIRST_ROWS).map(|firm| {
        Record::default()
            .with("account_id", firm.account_id)
            .with("uscc", firm.uscc.as_str())
            .with("name", firm.name.as_str())
            .with("bank_id", firm.bank_id)
            .with("holding_tco2e", firm.holding_tco2e.to_string())
            .with("cash_yuan", format_fen(firm.cash_fen))
    });
    dry_run::page(file, notes, totals, first.collect())
}
