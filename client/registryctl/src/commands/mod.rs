//! The commands of `registryctl`, with one module per command group.

pub(crate) mod account;
pub(crate) mod auction;
pub(crate) mod audit;
mod awaited;
pub(crate) mod backup;
pub(crate) mod bank;
pub(crate) mod bank_consent;
pub(crate) mod bank_import;
pub(crate) mod books;
pub(crate) mod bridge;
mod calendar;
pub(crate) mod can_stop;
pub(crate) mod carry_over;
pub(crate) mod cash_flow;
pub(crate) mod cluster;
pub(crate) mod completion;
pub(crate) mod compliance;
pub(crate) mod compliance_document;
pub(crate) mod compliance_help;
pub(crate) mod compliance_lists;
pub(crate) mod compliance_surrender;
mod consent;
pub(crate) mod context;
pub(crate) mod control;
pub(crate) mod correction;
pub(crate) mod day;
pub(crate) mod drill;
mod dry_run;
mod effect;
pub(crate) mod events;
pub(crate) mod exceptions;
pub(crate) mod explain;
pub(crate) mod failover;
mod feed;
pub(crate) mod files;
pub(crate) mod generate;
pub(crate) mod health;
pub(crate) mod inclusive;
pub(crate) mod instructions;
pub(crate) mod instrument;
pub(crate) mod journal;
pub(crate) mod load;
pub(crate) mod lock;
pub(crate) mod man;
pub(crate) mod node;
mod notes;
mod officer_order;
pub(crate) mod offset;
mod order;
mod paging;
pub(crate) mod parameter;
pub(crate) mod pki;
pub(crate) mod pledge;
pub(crate) mod price;
pub(crate) mod progress;
pub(crate) mod proof;
pub(crate) mod publish;
pub(crate) mod query;
pub(crate) mod repo;
pub(crate) mod row;
pub(crate) mod rules;
pub(crate) mod runbook;
pub(crate) mod settle_day;
pub(crate) mod stop;
mod trading_fees;
mod whoami;

use anyhow::Result;

use crate::args::{Cli, Command};
use crate::output::Page;

/// Runs the command given on the command line. Each command's future is boxed, because a single
/// future that contained all of them would be very large.
pub(crate) async fn run(cli: &Cli) -> Result<Page> {
    let global = &cli.global;
    notes::tell_with(global.output);
    let page = match &cli.command {
        Command::Pki(command) => command.run()?,
        Command::Context(command) => command.run(global)?,
        Command::Whoami => whoami::run(global)?,
        Command::Console(command) => Box::pin(command.run(cli)).await?,
        Command::Cluster(command) => Box::pin(command.run(global)).await?,
        Command::Failover(command) => Box::pin(command.run(global)).await?,
        Command::Backup(command) => Box::pin(command.run(global)).await?,
        Command::Bridge(command) => Box::pin(command.run(global)).await?,
        Command::Drill(command) => Box::pin(command.run()).await?,
        Command::Account(command) => Box::pin(command.run(global)).await?,
        Command::Bank(command) => Box::pin(command.run(global)).await?,
        Command::Cash(command) => Box::pin(command.run(global)).await?,
        Command::Control(command) => Box::pin(command.run(global)).await?,
        Command::Pledge(command) => Box::pin(command.run(global)).await?,
        Command::Freeze(command) => Box::pin(command.run(global)).await?,
        Command::Instrument(command) => Box::pin(command.run(global)).await?,
        Command::Day(command) => Box::pin(command.run(global)).await?,
        Command::Compliance(command) => Box::pin(command.run(global)).await?,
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
        Command::Offset(command) => Box::pin(command.run(global)).await?,
        Command::CarryOver(command) => Box::pin(command.run(global)).await?,
        Command::Lock(command) => Box::pin(command.run(global)).await?,
        Command::Consent(command) => Box::pin(command.run(global)).await?,
        Command::GeneratePopulation(command) => command.run()?,
        Command::GenerateDay(command) => command.run()?,
        Command::LoadPopulation(command) => Box::pin(command.run(global)).await?,
        Command::SettleDay(command) => Box::pin(command.run(global)).await?,
        Command::Explain(command) => command.run()?,
        Command::Runbook(command) => command.run()?,
        Command::Completion(command) => command.run()?,
        Command::Man(command) => command.run()?,
    };
    Ok(page)
}
