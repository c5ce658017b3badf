//! Whether a trade costs the nodes more processor time than it did with a released program.
//! The speed of a shared machine changes within minutes: so both run in turns, and what
//! counts is the nodes' time beside the load generator's, which is the same program.

use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::cases::{CASES, Case};
use crate::measure::median;
use crate::report::{right_from, say, table};
use crate::size::Size;

/// The benchmark's case, among so many accounts if not its usual ones, and the rounds of it
/// that fit in four minutes with the others.
const COMPARED: [(&str, Option<u64>, usize); 3] = [
    ("chunks-one-city", None, 8),
    ("single-256-callers-one-city", None, 8),
    ("chunks-one-city", Some(400_000), 5),
];
/// More is a step back, and not what runs differ by.
const LIMIT: f64 = 1.07;

/// # Errors
/// When a trade costs more than the limit allows, or a cluster fails.
pub(crate) async fn run(out: &Path, released: &Path, size: &Size) -> anyhow::Result<()> {
    let mut lines = table(["processor time of a trade", "released", "now", "ratio", "allowed"]);
    let mut worse = Vec::new();
    for (name, firms, rounds) in COMPARED {
        let case = CASES.iter().find(|case| case.name == name).context("no such case")?;
        let (firms, rounds) = if size.smoke { (None, 1) } else { (firms, rounds) };
        let size = &Size { firms: firms.unwrap_or(size.firms), ..size.clone() };
        let name = format!("{name}, {} accounts", size.firms);
        let (mut before, mut now) = (Vec::new(), Vec::new());
        for round in 1..=rounds {
            say(&format!("{name}: {round} of {rounds} ..."))?;
            before.push(cost(case, out, size, Some(released)).await?);
            now.push(cost(case, out, size, None).await?);
        }
        let mut ratios: Vec<f64> =
            now.iter().zip(&before).map(|(now, before)| now / before).collect();
        let ratio = median(&mut ratios);
        let shown = |costs: &mut [f64]| format!("{:.2}", median(costs));
        lines.add_row([
            name.clone(),
            shown(&mut before),
            shown(&mut now),
            format!("{ratio:.3}"),
            format!("{LIMIT}"),
        ]);
        if ratio > LIMIT {
            worse.push(name);
        }
    }
    right_from(&mut lines, 1);
    say(&format!("\n{lines}\nThe nodes' time for each second of the load generator's."))?;
    ensure!(size.smoke || worse.is_empty(), "a trade costs too much: {}", worse.join("; "));
    Ok(())
}

/// Of the nodes, for each second of the load generator's.
async fn cost(case: &Case, out: &Path, size: &Size, program: Option<&Path>) -> anyhow::Result<f64> {
    let measured = Box::pin(case.run_by(program, out, size, 0.0, &[])).await;
    let measured = measured.with_context(|| format!("case {}", case.name))?;
    ensure!(measured.client_cpu_us_per_trade > 0.0, "the load generator took no time");
    Ok(measured.cpu_us_per_trade / measured.client_cpu_us_per_trade)
}
