//! The commands of each participant's guide in `docs/guides` work as written on a fresh demo.

use crate::tutorial;

/// The demo's options. No guide needs a second city.
const DEMO: &str = "--single-node";

#[tokio::test]
async fn the_firm_guide_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("guide-firm", DEMO, include_str!("../../../docs/guides/firm.md")).await
}

#[tokio::test]
async fn the_bank_guide_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("guide-bank", DEMO, include_str!("../../../docs/guides/bank.md")).await
}

#[tokio::test]
async fn the_page_on_a_loan_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("guide-loan", DEMO, include_str!("../../../docs/verify-a-pledge.md")).await
}

#[tokio::test]
async fn the_exchange_guide_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("guide-exchange", DEMO, include_str!("../../../docs/guides/exchange.md")).await
}

#[tokio::test]
async fn the_province_guide_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("guide-province", DEMO, include_str!("../../../docs/guides/province.md")).await
}

#[tokio::test]
async fn the_officer_guide_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("guide-officer", DEMO, include_str!("../../../docs/guides/officer.md")).await
}
