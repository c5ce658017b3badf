//! `generate-population` and `generate-day`: sample input.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use registry_client::sample::{
    DEFAULT_FIRM_COUNT, DEFAULT_INSTRUMENT, HeldPlan, Population, PublishedDay, fund_day,
    read_published_days,
};

use super::{files, notes};
use crate::date::Day;
use crate::instrument_arg::instrument;
use crate::output::{Page, Record};

/// Make sample firms: invented names, valid credit codes.
#[derive(Debug, Args)]
pub(crate) struct GeneratePopulation {
    /// Number of firms.
    #[arg(long, default_value_t = DEFAULT_FIRM_COUNT)]
    firms: usize,
    /// Number that decides what is invented: the same one gives the same firms.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// File to write: CSV, or a workbook if its name ends in .xlsx.
    #[arg(long, value_parser = files::table_name)]
    out: PathBuf,
}

/// Make a day's trades that add up to its published figures exactly.
#[derive(Debug, Args)]
pub(crate) struct GenerateDay {
    /// File of published figures of one day or several: CSV or xlsx.
    #[arg(long)]
    figures: PathBuf,
    /// Day to make, YYYY-MM-DD; a file of one day needs none.
    #[arg(long)]
    date: Option<Day>,
    /// File of the firms that trade, as `generate-population` writes it: CSV or xlsx.
    #[arg(long)]
    population: PathBuf,
    /// Number that decides what is invented: the same one gives the same trades.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Instrument that is traded, such as CEA-2020; left out, the one that the file names for the
    /// day, or CEA-2020 if it names none.
    #[arg(long, value_parser = instrument)]
    instrument: Option<String>,
    /// Number of listed trades; left out, so many that one has about 500 t.
    #[arg(long)]
    listed_trades: Option<u64>,
    /// File of the trades to write: CSV, or a workbook if its name ends in .xlsx.
    #[arg(long, value_parser = files::table_name)]
    out: PathBuf,
    /// File to write as well, CSV or .xlsx: the firms with the tonnes and the money that these
    /// trades need.
    ///
    /// Each firm gets tonnes for all its sales, and money for each purchase at its time. Only the
    /// trades of --goods-short and --cash-short are left short; a day of very few trades may have
    /// fewer.
    #[arg(long)]
    funded_population: Option<PathBuf>,
    /// Trades that shall lack tonnes, with --funded-population.
    #[arg(long, default_value_t = HeldPlan::default().goods_short)]
    goods_short: usize,
    /// Trades that shall lack money, with --funded-population.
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
    /// The figures that are asked for, under the instrument of their trades.
    fn row(&self) -> Result<PublishedDay> {
        let (file, date) = (self.figures.display(), self.date.as_deref());
        let mut rows = files::table(&self.figures, read_published_days)?.rows;
        let names_others = rows.iter().any(|day| day.instrument != DEFAULT_INSTRUMENT);
        rows.retain(|day| date.is_none_or(|date| day.figures.date.to_string() == date));
        let Some(date) = rows.first().map(|day| day.figures.date) else {
            bail!("{} has no row for {}", file, date.unwrap_or("any day"));
        };
        if rows.iter().any(|day| day.figures.date != date) {
            bail!("{} has several days; choose one: --date", file);
        }
        let named: Vec<&str> = rows.iter().map(|day| day.instrument.as_str()).collect();
        let named = named.join(", ");
        let asked = self.instrument.as_ref();
        rows.retain(|day| {
            // Files without the column are made into any instrument, and so are days that had none.
            named == DEFAULT_INSTRUMENT || asked.is_none_or(|asked| *asked == day.instrument)
        });
        let [day @ PublishedDay { instrument, .. }] = rows.as_slice() else {
            bail!("on {date}, {file} has figures of {named}; choose among these: --instrument");
        };
        let asked = asked.unwrap_or(instrument);
        if names_others && asked != instrument {
            notes::tell(&format!("the figures of {instrument} are made into trades of {asked}"));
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
