//! `failover choose`: lets the stopped ledger of a split continue instead of the other ledger.

use anyhow::Result;
use clap::Args;
use registry_cluster::recovery::{ChoiceError, choose_ledger};
use registry_command_context::confirmation;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::{say, sentence};

#[derive(Debug, Args)]
pub struct Choose {
    /// The city whose stopped ledger is to continue, such as shanghai.
    #[arg(long)]
    city: String,
}

impl Choose {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (city, operator) = (&self.city, global.operator()?);
        if confirmation::is_asked(global) {
            let warning = sentence!(
                "the ledger that serves now stops, and its own bookings must be repeated in {city}"
            );
            confirmation::ask(global, &[warning], city)?;
        }
        let choice = choose_ledger(&operator, city).await.map_err(|error| match error {
            ChoiceError::Client(error) => anyhow::Error::from(error),
            other => other.into(),
        })?;
        let is_waiting = choice.approved_by.len() < 2;
        let headline = match is_waiting {
            true => say!("your approval is recorded: a second operator must run the same command"),
            false if !choice.missed.is_empty() => say!(
                "some nodes in {city} are still stopped: start them, and run this command again before you wipe any node"
            ),
            false => say!(
                "the ledger of {city} continues: list the bookings to repeat with `failover compare`"
            ),
        };
        let record = Record::default()
            .with("approved_by", choice.approved_by.join(", "))
            .with("needs_second_approval", is_waiting)
            .with("stopped_nodes", choice.stopped.join(", "))
            .with("resumed_nodes", choice.resumed.join(", "))
            .with("missed_nodes", choice.missed.join(", "));
        Ok(Page::default().with_headline(headline).one(record))
    }
}
