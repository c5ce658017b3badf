//! Compares a registry of ten years with a registry of one year.
//!
//! Both have the same firms and the same work in each year. They take turns in every measurement, so
//! that a change in the machine's speed affects both.

mod city_loss;
mod history;
mod measurements;

use std::path::Path;

use anyhow::Context as _;
use comfy_table::Table;
use serde::Serialize;

use self::city_loss::RestoredCluster;
use self::history::{AgedRegistry, Scale};
use crate::bed::rest;
use crate::measure::median;
use crate::report::{grouped, right_from, say, table};
use crate::target::Target;

const FULL: Scale =
    Scale { firms: 3_768, days_per_year: 243, trades_per_day: 5_200, persons: 2_000_000 };
const SMOKE: Scale = Scale { firms: 120, days_per_year: 44, trades_per_day: 200, persons: 2_000 };

/// One figure of both registries.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Row {
    name: String,
    young: f64,
    old: f64,
    ratio: f64,
    #[serde(flatten)]
    target: Target,
}

/// The most that the old registry's figure may be.
#[derive(Clone, Copy)]
enum Limit {
    /// A multiple of the young registry's figure.
    Ratio(f64),
    Figure(f64),
    None,
}

struct Rows {
    rows: Vec<Row>,
    is_smoke: bool,
}

impl Rows {
    fn add(&mut self, name: &str, [young, old]: [f64; 2], limit: Limit) -> anyhow::Result<()> {
        let ratio = old / young;
        let target = match limit {
            Limit::Ratio(most) => Target::new(format!("<= {most} x"), ratio <= most),
            Limit::Figure(most) => Target::new(format!("<= {most}"), old <= most),
            Limit::None => Target::default(),
        };
        let target = if self.is_smoke { target.unjudged() } else { target };
        self.rows.push(Row { name: name.to_owned(), young, old, ratio, target });
        say(&format!("  {name}: {young:.3} and {old:.3}"))
    }
}

/// Measures both subjects in turns, and returns the median of each. `measure` gets the round's number.
async fn medians<T>(
    subjects: &mut [T; 2],
    rounds: u64,
    measure: impl AsyncFn(&mut T, u64) -> anyhow::Result<f64>,
) -> anyhow::Result<[f64; 2]> {
    let mut figures = [Vec::new(), Vec::new()];
    for round in 0..rounds {
        for (subject, figures) in subjects.iter_mut().zip(&mut figures) {
            figures.push(Box::pin(measure(subject, round)).await?);
        }
    }
    Ok(figures.map(|mut it| median(&mut it)))
}

pub(crate) async fn run(out: &Path, is_smoke: bool) -> anyhow::Result<Vec<Row>> {
    let (scale, years, rounds) = if is_smoke { (SMOKE, 2, 1) } else { (FULL, 10, 5) };
    let folder = std::path::absolute(out.join("decade"))?;
    let mut both = [
        Box::pin(AgedRegistry::build(&folder.join("young"), scale, 1)).await?,
        Box::pin(AgedRegistry::build(&folder.join("old"), scale, years)).await?,
    ];
    let mut rows = Rows { rows: Vec::new(), is_smoke };
    Box::pin(measure_routine_work(&mut both, rounds, &mut rows)).await?;
    Box::pin(measure_with_persons(&mut both, rounds, &mut rows)).await?;

    let mut clusters = [
        Box::pin(RestoredCluster::of(&both[0], &folder.join("young-restored"))).await?,
        Box::pin(RestoredCluster::of(&both[1], &folder.join("old-restored"))).await?,
    ];
    let restores = clusters.each_ref().map(|it| it.restore_mib);
    rows.add("Memory of a restore, MiB", restores, Limit::Ratio(1.25))?;
    let drills = medians(&mut clusters, rounds.min(3), async |it, _| it.drill_seconds().await);
    rows.add("Recovery from a city's loss on six nodes, s", drills.await?, Limit::Ratio(1.5))?;

    Box::pin(measure_flood(&mut both, &mut rows)).await?;
    for registry in &mut both {
        registry.cluster.stop_all().await?;
    }
    std::fs::remove_dir_all(&folder).with_context(|| format!("removing {}", folder.display()))?;
    Ok(rows.rows)
}

async fn measure_routine_work(
    both: &mut [AgedRegistry; 2],
    rounds: u64,
    rows: &mut Rows,
) -> anyhow::Result<()> {
    let first = medians(both, 1, async |it, _| it.exceptions_seconds().await).await?;
    rows.add("A computer's first exceptions report, s", first, Limit::None)?;
    let daily = medians(both, rounds, async |it, _| it.exceptions_seconds().await).await?;
    rows.add("The daily exceptions report, s", daily, Limit::Figure(2.0))?;
    let restarts = medians(both, rounds, async |it, _| it.restart_seconds().await).await?;
    rows.add("Restart without persons, CPU s", restarts, Limit::Ratio(1.5))?;
    let fees = medians(both, rounds, async |it, round| it.first_fee_ms(round).await).await?;
    rows.add("A new firm's first fee, ms", fees, Limit::Figure(10.0))?;
    for registry in &*both {
        rest(&registry.cluster).await;
    }
    let reports = medians(both, rounds, async |it, _| it.first_report_seconds().await).await?;
    rows.add("A report of 100 firms as of the first day, CPU s", reports, Limit::Ratio(1.25))
}

async fn measure_with_persons(
    both: &mut [AgedRegistry; 2],
    rounds: u64,
    rows: &mut Rows,
) -> anyhow::Result<()> {
    for registry in &*both {
        registry.add_persons().await?;
    }
    let restarts = medians(both, rounds, async |it, _| it.restart_seconds().await).await?;
    rows.add("Restart with persons, CPU s", restarts, Limit::Ratio(1.5))?;
    let memory = medians(both, 1, async |it, _| it.idle_mib().await).await?;
    rows.add("Memory of an idle node with persons, MiB", memory, Limit::Ratio(1.25))?;
    let audits = medians(both, 1, async |it, _| it.audit_mib().await).await?;
    rows.add("Memory of a full audit, MiB", audits, Limit::Figure(512.0))
}

/// Measures the memory that refused requests add, after a first flood has filled the node's caches.
async fn measure_flood(both: &mut [AgedRegistry; 2], rows: &mut Rows) -> anyhow::Result<()> {
    let requests = if rows.is_smoke { 2_000 } else { 300_000 };
    let growth = medians(both, 1, async |it, _| {
        it.flood(requests / 3).await?;
        let before = it.idle_mib().await?;
        it.flood(requests).await?;
        Ok(it.idle_mib().await? / before)
    });
    let name = format!("Memory after {} refusals, divided by that before", grouped(requests));
    rows.add(&name, growth.await?, Limit::Figure(1.05))
}

pub(crate) fn table_of(rows: &[Row]) -> Table {
    let mut table = table(["", "year 1", "year 10", "ratio", "target", "met"]);
    for Row { name, young, old, ratio, target } in rows {
        let [young, old, ratio] = [young, old, ratio].map(|figure| format!("{figure:.2}"));
        table.add_row([name, &young, &old, &ratio, &target.target, target.met_in_words()]);
    }
    right_from(&mut table, 1);
    table
}
