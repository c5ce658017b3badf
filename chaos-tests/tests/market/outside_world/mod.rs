//! Runs a real node among two banks and an exchange that keep their own books, while clerks make
//! mistakes and correct them. See "The outside world" in `docs/internals/reliability.md`.
//!
//! `bank` and `exchange` are the outside books, which never copy a balance from the registry.
//! `world` runs a day and compares the books. The day's steps are in `payments`, `trading`, `loans`,
//! `fees` and `statements`, and `incidents` decides which of them go wrong. `loan_books` is a
//! market of its own, in which the banks manage many loans.

mod bank;
mod exchange;
mod fees;
mod incidents;
mod loan_books;
mod loans;
mod payments;
mod registry;
mod statements;
mod trading;
mod world;

use anyhow::{Context as _, Result};

use self::incidents::Incidents;
use self::world::World;

/// A longer run starts a new market after this many days, which keeps the replay of a failure short.
const MARKET_DAYS: u64 = 50;
/// Every incident occurs within this many days of the default seed.
const DEFAULT_DAYS: u64 = 20;

fn setting(name: &str) -> Result<Option<u64>> {
    let value = std::env::var(name).ok().map(|text| text.parse());
    value.transpose().with_context(|| format!("{name} must be a number"))
}

#[tokio::test]
async fn the_banks_books_agree_with_the_registry_after_every_day() -> Result<()> {
    let (days, seed) = (setting("WORLD_DAYS")?, setting("WORLD_SEED")?);
    let is_default = days.or(seed).is_none();
    let (mut days_left, mut seed) = (days.unwrap_or(DEFAULT_DAYS), seed.unwrap_or(1));
    while days_left > 0 {
        let days = days_left.min(MARKET_DAYS);
        let run = World::run(Incidents::seeded(seed), days).await;
        let replay = format!("replay with: make outside-world SEED={seed} DAYS={days}");
        let counts = run.context(replay.clone())?.counts;
        eprintln!("seed {seed}, {days} days: {counts:?}");
        if is_default || days == MARKET_DAYS {
            assert!(
                counts.values().all(|count| *count > 0),
                "an incident never occurred; {replay}"
            );
        }
        (days_left, seed) = (days_left - days, seed.wrapping_add(1));
    }
    Ok(())
}
