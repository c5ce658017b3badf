//! `generate-population` and `generate-day`: generate sample input files.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{files, notes};
use registry_market_files::sample::{
    DEFAULT_FIRM_COUNT, DEFAULT_INSTRUMENT, HeldPlan, Population, PublishedDay, fund_day,
    read_published_days_with,
};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::date::Day;

/// Generate sample firms with invented names and valid credit codes.
#[derive(Debug, Args)]
pub struct GeneratePopulation {
    /// Number of firms.
    #[arg(long, default_value_t = DEFAULT_FIRM_COUNT)]
    firms: usize,
    /// Seed for the random data. The same seed gives the same firms.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// File to write: CSV, or a workbook if its name ends in .xlsx.
    #[arg(long, value_parser = files::table_name)]
    out: PathBuf,
}

/// Generate sample trades whose totals exactly match the figures that were published for a day.
#[derive(Debug, Args)]
pub struct GenerateDay {
    /// File with the market figures that the exchange published for one or more days, CSV or xlsx.
    #[arg(long)]
    figures: PathBuf,
    /// Day to generate, YYYY-MM-DD. Optional if the file has only one day.
    #[arg(long)]
    date: Option<Day>,
    /// File of the firms that trade, CSV or xlsx, as written by `generate-population`.
    #[arg(long)]
    population: PathBuf,
    /// Seed for the random data. The same seed gives the same trades.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Instrument to generate trades for, such as CEA-2020. Default: the instrument that the file
    /// of figures names for that day, or CEA-2020 if it names no instrument.
    #[arg(long, value_parser = instrument)]
    instrument: Option<String>,
    /// Number of listed trades. Default: enough for about 500 t per trade.
    #[arg(long)]
    listed_trades: Option<u64>,
    /// File to write the trades to: CSV, or a workbook if its name ends in .xlsx.
    #[arg(long, value_parser = files::table_name)]
    out: PathBuf,
    /// Also write the firms, with the allowances and money that these trades need, to this CSV or
    /// .xlsx file.
    ///
    /// Each firm gets enough allowances for all its sales, and enough money for each purchase when
    /// it is made. The exceptions are the trades that --goods-short and --cash-short deliberately
    /// leave unfunded. A day with very few trades may have fewer unfunded trades than requested.
    #[arg(long)]
    funded_population: Option<PathBuf>,
    /// With --funded-population: number of trades whose seller is deliberately left short of
    /// allowances.
    #[arg(long, default_value_t = HeldPlan::default().goods_short)]
    goods_short: usize,
    /// With --funded-population: number of trades whose buyer is deliberately left short of money.
    #[arg(long, default_value_t = HeldPlan::default().cash_short)]
    cash_short: usize,
}

impl GeneratePopulation {
    pub(crate) fn run(&self) -> Result<Page> {
        let population = Population::generate(self.firms, self.seed);
        files::write_population(&self.out, &population)?;
        let record = Record::default()
            .with("firms", population.firms().len())
            .with("file", self.out.display().to_string());
        Ok(Page::default().one(record))
    }
}

impl GenerateDay {
    /// Returns the published figures of the requested day, labelled with the instrument to generate
    /// trades for.
    fn row(&self) -> Result<PublishedDay> {
        let (file, date) = (self.figures.display(), self.date.as_deref());
        let mut rows = files::table(&self.figures, read_published_days_with)?.rows;
        let names_others = rows.iter().any(|day| day.instrument != DEFAULT_INSTRUMENT);
        rows.retain(|day| date.is_none_or(|date| day.figures.date.to_string() == date));
        let Some(date) = rows.first().map(|day| day.figures.date) else {
            bail!(say!("{} has no row for {}", file, date.unwrap_or("any day")));
        };
        if rows.iter().any(|day| day.figures.date != date) {
            bail!(say!("{} contains several days: choose one with --date", file));
        }
        let named: Vec<&str> = rows.iter().map(|day| day.instrument.as_str()).collect();
        let named = named.join(", ");
        let asked = self.instrument.as_ref();
        rows.retain(|day| {
            // Figures without an instrument column, or with an empty cell, can be used for any
            // instrument.
            named == DEFAULT_INSTRUMENT || asked.is_none_or(|asked| *asked == day.instrument)
        });
        let [day @ PublishedDay { instrument, .. }] = rows.as_slice() else {
            bail!(say!(
                "for {date}, {file} has figures for {named}: choose one of these with \
                 --instrument"
            ));
        };
        let asked = asked.unwrap_or(instrument);
        if names_others && asked != instrument {
            notes::tell(&say!(
                "the figures of {instrument} are used to generate trades of {asked}"
            ));
        }
        Ok(PublishedDay::new(asked, day.figures.clone()).with_auctions(day.auctions))
    }

    pub(crate) fn run(&self) -> Result<Page> {
        let day = self.row()?;
        let mut population = files::population(&self.population)?;
        let trades = day.generate(&population, self.seed, self.listed_trades)?;
        files::write_trade_file(&self.out, &trades)?;
        let mut record = Record::default()
            .with("date", day.figures.date.to_string())
            .with("trades", trades.len())
            .with("file", self.out.display().to_string());
        if let Some(path) = &self.funded_population {
            let plan = HeldPlan { goods_short: self.goods_short, cash_short: self.cash_short };
            let held = fund_day(&mut population, &trades, plan)?;
            files::write_population(path, &population)?;
            record = record
                .with("held_trades", held.len())
                .with("funded_population", path.display().to_string());
        }
        Ok(Page::default().one(record))
    }
}
