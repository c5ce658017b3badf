//! Runs a real node among two banks and an exchange that keep their own books, while clerks make
//! mistakes and correct them. See "The outside world" in `docs/internals/reliability.md`.
//!
//! `bank` and `exchange` are the outside books, which never copy a balance from the registry.
//! `world` runs a day and compares the books. The day's steps are in `payments`, `trading`, `loans`
//! and `statements`, and `incidents` decides which of them go wrong.

mod bank;
mod exchange;
mod incidents;
mod loans;
mod payments;
mod registry;
mod statements;
mod trading;
mod world;

use anyhow::{Context as _, Result};
use registry_ledger::RULES_KNOWN;

use self::incidents::{Incident, Incidents};
use self::world::World;

/// A longer run starts a new market after this many days, because each import reads its bank's whole
/// journal. It also keeps the replay of a failure short.
const MARKET_DAYS: u64 = 50;
/// Every incident occurs within this many days of the default seed.
const DEFAULT_DAYS: u64 = 15;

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
        let run = World::run("all", RULES_KNOWN, Incidents::seeded(seed), days).await;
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

/// Asserts that one kind of incident is enough to fail the test under version 15 of the rules.
async fn assert_fails_under_rules_15(incident: Incident, failure: &str) {
    let run = World::run(&format!("{incident:?}"), 15, Incidents::only(&[incident]), 5).await;
    let error = format!("{:#}", run.map(drop).expect_err("the books agreed"));
    assert!(error.contains(failure), "{error}");
}

#[tokio::test]
async fn rules_15_pass_without_incidents() -> Result<()> {
    World::run("none", 15, Incidents::only(&[]), 5).await.map(drop)
}

#[tokio::test]
async fn rules_15_cannot_settle_an_omitted_trade() {
    assert_fails_under_rules_15(Incident::TradeOmitted, "adding the omitted trade").await;
}

#[tokio::test]
async fn rules_15_instruct_the_wrong_payer_of_a_covered_default() {
    assert_fails_under_rules_15(Incident::CoveredDefault, "sub-ledgers differ").await;
}

#[tokio::test]
async fn rules_15_instruct_the_wrong_receiver_of_a_forced_sale() {
    assert_fails_under_rules_15(Incident::ForcedSale, "sub-ledgers differ").await;
}

#[tokio::test]
async fn rules_15_show_a_false_difference_after_a_repo() {
    assert_fails_under_rules_15(Incident::RepoAfterDelivery, "the registry expects").await;
}

#[tokio::test]
async fn rules_15_show_a_false_difference_after_a_late_import() {
    assert_fails_under_rules_15(Incident::ImportDelayed, "the registry expects").await;
}
