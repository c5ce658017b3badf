//! `inbox`: what waits for the caller, what the caller waits for, and which deadlines are near.
//!
//! Each topic has a file that reads existing queries and turns their results into items. This file
//! chooses the topics for the caller's role, and reads them concurrently.

mod action;
mod balance;
mod carry_over;
mod certificate;
mod compliance_files;
mod day;
mod held_trades;
mod insured;
mod item;
mod loans;
mod locks;
mod names;
mod objections;
mod obligations;
mod outcomes;
mod overview;
mod parameters;
mod persons;
mod pledges;
mod proposals;
mod reader;
mod report;
mod repos;
mod searches;
mod surrenders;
#[cfg(test)]
mod tests;
mod undertakings;
pub(crate) mod urgent;
mod withdrawals;

use anyhow::Result;
use clap::Args;
use futures::future::{BoxFuture, join_all};
use registry_command_context::global::Global;
use registry_presentation::output::Page;

use item::Findings;
pub use names::names_of;
use reader::{Reader, Role};
use report::Report;

/// Show what waits for you, what you wait for, and which deadlines are near.
///
/// Each item is followed by the commands that deal with it. Replace a word in capitals, such as
/// REASON, with your own value.
///
/// If a part of the inbox cannot be read, the command shows the other parts, names the missing part
/// and fails.
#[derive(Debug, Args)]
pub struct Inbox {
    /// Show the deadlines that have passed or fall within this number of days, 0 to 3660.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u16).range(..=3660))]
    days: u16,
    /// Maximum number of items of one kind in each list, 1 to 1000. The most urgent are shown.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1000))]
    limit: u16,
}

impl Inbox {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let holder = global.own_identity()?.holder()?;
        let reader = Reader::of(global, holder.identity(), self.days)?;
        let sources = Source::of(reader.role);
        let results = join_all(sources.iter().map(|source| source.read(&reader))).await;
        let mut report = Report::new(sources.iter().copied().zip(results).collect())?;
        report.add(certificate::expiry(&holder));
        report.select(reader.horizon_ms, self.limit.into());
        let names = names::read(&reader, report.parties()).await;
        Ok(report.into_page(&names))
    }
}

/// A part of the inbox that is read, and can fail, independently of the other parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    Proposals,
    Pledges,
    Undertakings,
    Insured,
    Searches,
    Repos,
    Overview,
    Surrenders,
    Obligations,
    ComplianceFiles,
    Withdrawals,
    Balance,
    Proceeds,
    CarryOver,
    Locks,
    Day,
    Objections,
    Outcomes,
    Persons,
    Parameters,
}

impl Source {
    /// Returns the sources that concern a role. The role has access to each of them.
    fn of(role: Role) -> &'static [Self] {
        match role {
            Role::Firm(_) => &[
                Self::Proposals,
                Self::Pledges,
                Self::Undertakings,
                Self::Insured,
                Self::Searches,
                Self::Repos,
                Self::Overview,
                Self::Withdrawals,
                Self::CarryOver,
                Self::Locks,
                Self::Outcomes,
                Self::Persons,
            ],
            Role::Bank(_) => &[
                Self::Proposals,
                Self::Pledges,
                Self::Undertakings,
                Self::Withdrawals,
                Self::Balance,
                Self::Proceeds,
                Self::Outcomes,
                Self::Persons,
            ],
            Role::Province(_) => &[
                Self::Proposals,
                Self::Surrenders,
                Self::Obligations,
                Self::ComplianceFiles,
                Self::Outcomes,
                Self::Persons,
            ],
            Role::Registry => &[
                Self::Proposals,
                Self::Day,
                Self::Objections,
                Self::Pledges,
                Self::CarryOver,
                Self::Outcomes,
                Self::Parameters,
            ],
            Role::Exchange => &[Self::Proposals, Self::Day, Self::Outcomes],
            Role::Operator => &[Self::Proposals, Self::Outcomes],
            Role::Auditor => &[Self::Proposals, Self::Day, Self::Objections],
            Role::ClearingHouse(_) => &[Self::Locks],
            Role::Other => &[],
        }
    }

    fn read(self, reader: &Reader) -> BoxFuture<'_, Result<Findings>> {
        match self {
            Self::Proposals => Box::pin(proposals::read(reader)),
            Self::Pledges => Box::pin(pledges::read(reader)),
            Self::Undertakings => Box::pin(undertakings::read(reader)),
            Self::Insured => Box::pin(insured::read(reader)),
            Self::Searches => Box::pin(searches::read(reader)),
            Self::Repos => Box::pin(repos::read(reader)),
            Self::Overview => Box::pin(overview::read(reader)),
            Self::Surrenders => Box::pin(surrenders::read(reader)),
            Self::Obligations => Box::pin(obligations::read(reader)),
            Self::ComplianceFiles => Box::pin(compliance_files::read(reader)),
            Self::Balance => Box::pin(balance::read(reader)),
            Self::Proceeds => Box::pin(loans::read_proceeds(reader)),
            Self::Withdrawals => Box::pin(withdrawals::read(reader)),
            Self::CarryOver => Box::pin(carry_over::read(reader)),
            Self::Locks => Box::pin(locks::read(reader)),
            Self::Day => Box::pin(day::read(reader)),
            Self::Objections => Box::pin(objections::read(reader)),
            Self::Outcomes => Box::pin(outcomes::read(reader)),
            Self::Persons => Box::pin(persons::read(reader)),
            Self::Parameters => Box::pin(parameters::read(reader)),
        }
    }

    /// Returns the source's name in JSON, and its description for sentences.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::Proposals => ("proposals", "the open proposals"),
            Self::Pledges => ("pledges", "the open pledges"),
            Self::Undertakings => ("undertakings", "the open undertakings"),
            Self::Insured => ("insured_pledges", "the insured pledges"),
            Self::Searches => ("searches", "the recent searches"),
            Self::Repos => ("repos", "the list of repos"),
            Self::Overview => {
                ("overview", "the account's surrenders, obligations, held trades and objections")
            }
            Self::Surrenders => ("surrenders", "the list of surrenders"),
            Self::Obligations => ("obligations", "the firms' obligations"),
            Self::ComplianceFiles => ("compliance_files", "the applied compliance files"),
            Self::Balance => ("balance", "the reported balance"),
            Self::Proceeds => ("proceeds", "the waiting proceeds"),
            Self::Withdrawals => ("withdrawals", "the open withdrawals"),
            Self::CarryOver => ("carry_over", "the carry-over applications"),
            Self::Locks => ("locks", "the list of locks"),
            Self::Day => ("day", "the current settlement day"),
            Self::Objections => ("objections", "the open objections"),
            Self::Outcomes => ("outcomes", "the recent outcomes"),
            Self::Persons => ("persons", "the list of persons"),
            Self::Parameters => ("parameters", "the table of parameters"),
        }
    }
}
