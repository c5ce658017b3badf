//! The commands of `registryctl`, with one module per command group.

pub(crate) mod cash;
pub(crate) mod cluster;
pub(crate) mod common;
pub(crate) mod compliance;
pub(crate) mod controls;
pub(crate) mod emissions;
pub(crate) mod green_finance;
pub(crate) mod holder;
pub(crate) mod inbox;
pub(crate) mod inclusive;
pub(crate) mod instrument;
pub(crate) mod local;
pub(crate) mod lock;
pub(crate) mod pledge;
pub(crate) mod pre_trade;
pub(crate) mod proof;
pub(crate) mod query;
pub(crate) mod repo;
pub(crate) mod sandbox;
pub(crate) mod settlement;
pub(crate) mod year;

use anyhow::Result;

use crate::args::{Cli, Command};
use crate::exit::Usage;
use crate::output::Page;

/// Runs the command given on the command line.
pub(crate) async fn run(cli: &Cli) -> Result<Page> {
    common::notes::collect(Box::pin(dispatch(cli))).await
}

/// Calls the command's own function. Each command's future is boxed, because a single
/// future that contained all of them would be very large.
async fn dispatch(cli: &Cli) -> Result<Page> {
    let global = &cli.global;
    common::notes::tell_with(global.output);
    if cfg!(windows) && matches!(cli.command, Command::Backup(_) | Command::Drill(_)) {
        let text = "backups and drills are not available on Windows: run this command on Linux";
        return Err(Usage(text.to_owned()).into());
    }
    let page = match &cli.command {
        Command::Deploy(command) => Box::pin(command.run(global)).await?,
        Command::Pki(command) => command.run(global)?,
        Command::Context(command) => command.run(global)?,
        Command::Whoami => local::whoami::run(global)?,
        Command::Inbox(command) => Box::pin(command.run(global)).await?,
        Command::Console(command) => Box::pin(command.run(cli)).await?,
        Command::Cluster(command) => Box::pin(command.run(global)).await?,
        Command::Failover(command) => Box::pin(command.run(global)).await?,
        Command::Backup(command) => Box::pin(command.run(global)).await?,
        Command::Bridge(command) => Box::pin(command.run(global)).await?,
        Command::Drill(command) => Box::pin(command.run(global.lang)).await?,
        Command::Doctor(command) => Box::pin(command.run(global)).await?,
        Command::SupportBundle(command) => Box::pin(command.run(global)).await?,
        Command::Account(command) => Box::pin(command.run(global)).await?,
        Command::Bank(command) => Box::pin(command.run(global)).await?,
        Command::Cash(command) => Box::pin(command.run(global)).await?,
        Command::Control(command) => Box::pin(command.run(global)).await?,
        Command::Pledge(command) => Box::pin(command.run(global)).await?,
        Command::Freeze(command) => Box::pin(command.run(global)).await?,
        Command::Instrument(command) => Box::pin(command.run(global)).await?,
        Command::Day(command) => Box::pin(command.run(global)).await?,
        Command::Compliance(command) => Box::pin(command.run(global)).await?,
        Command::Year(command) => Box::pin(command.run(global)).await?,
        Command::Emissions(command) => Box::pin(command.run(global)).await?,
        Command::Parameter(command) => Box::pin(command.run(global)).await?,
        Command::Price(command) => Box::pin(command.run(global)).await?,
        Command::Publish(command) => Box::pin(command.run(global)).await?,
        Command::Query(command) => Box::pin(command.run(global)).await?,
        Command::Journal(command) => Box::pin(command.run(global)).await?,
        Command::Certificate(command) => Box::pin(command.run(global)).await?,
        Command::Verify(command) => command.run()?,
        Command::Signing(command) => Box::pin(command.run(global)).await?,
        Command::Events(command) => Box::pin(command.run(global)).await?,
        Command::Audit(command) => Box::pin(command.run(global)).await?,
        Command::Exceptions(command) => Box::pin(command.run(global)).await?,
        Command::Inclusive(command) => Box::pin(command.run(global)).await?,
        Command::Repo(command) => Box::pin(command.run(global)).await?,
        Command::Auction(command) => Box::pin(command.run(global)).await?,
        Command::PreTrade(command) => Box::pin(command.run(global)).await?,
        Command::Offset(command) => Box::pin(command.run(global)).await?,
        Command::CarryOver(command) => Box::pin(command.run(global)).await?,
        Command::Lock(command) => Box::pin(command.run(global)).await?,
        Command::Consent(command) => Box::pin(command.run(global)).await?,
        Command::IntensityConsent(command) => Box::pin(command.run(global)).await?,
        Command::Measure(command) => Box::pin(command.run(global)).await?,
        Command::Undertaking(command) => Box::pin(command.run(global)).await?,
        Command::Insurer(command) => Box::pin(command.run(global)).await?,
        Command::GeneratePopulation(command) => command.run()?,
        Command::GenerateDay(command) => command.run()?,
        Command::LoadPopulation(command) => Box::pin(command.run(global)).await?,
        Command::SettleDay(command) => Box::pin(command.run(global)).await?,
        Command::Sandbox(command) => Box::pin(command.run(cli)).await?,
        Command::Template(command) => command.run(global.lang)?,
        Command::Explain(command) => command.run()?,
        Command::Runbook(command) => command.run()?,
        Command::Completion(command) => command.run()?,
        Command::Man(command) => command.run()?,
    };
    Ok(page)
}
