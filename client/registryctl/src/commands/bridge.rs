//! `bridge run`: the messages between this registry and that of CCER.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::bridge::{Bridge, BridgeReport, Notice, OtherRegistry, OtherTls};
use registry_client::{BridgeClient, Identity};

use super::stop::stop_asked;
use crate::args::Global;
use crate::exit::{self, Alarm};
use crate::output::{self, Page, Record};

#[derive(Debug, Subcommand)]
pub(crate) enum BridgeCommand {
    /// Bring frozen CCER here and take instructions back, until it is told to stop.
    ///
    /// It stores nothing: it may be ended at any moment, and two may run at once.
    Run(Run),
}

#[derive(Debug, Args)]
pub(crate) struct Run {
    /// Address of the registry of CCER. Without --other-ca only a loopback address.
    #[arg(long, value_name = "HOST:PORT")]
    other: String,
    /// Authority that issued the certificate of that registry, PEM.
    #[arg(long, value_name = "FILE", requires_all = ["other_name", "other_cert", "other_key"])]
    other_ca: Option<PathBuf>,
    /// DNS name that the certificate of that registry must carry.
    #[arg(long, value_name = "NAME", requires = "other_ca")]
    other_name: Option<String>,
    /// Certificate that the bridge shows to that registry, PEM.
    #[arg(long, value_name = "FILE", requires = "other_ca")]
    other_cert: Option<PathBuf>,
    /// Key of --other-cert, PEM.
    #[arg(long, value_name = "FILE", requires = "other_ca")]
    other_key: Option<PathBuf>,
    /// Milliseconds for one call to that registry.
    #[arg(long, value_name = "MS", default_value_t = 10_000, value_parser = milliseconds())]
    other_timeout_ms: u64,
    /// Milliseconds between two rounds.
    #[arg(long, value_name = "MS", default_value_t = 5_000, value_parser = milliseconds())]
    pause_ms: u64,
    /// End after one round: with exit code 4 if a call had no answer, else 3 if one was refused.
    #[arg(long)]
    once: bool,
}

fn milliseconds() -> clap::builder::RangedU64ValueParser {
    clap::value_parser!(u64).range(10..=600_000)
}

impl BridgeCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let Self::Run(run) = self;
        run.run(global).await
    }
}

impl Run {
    async fn run(&self, global: &Global) -> Result<Page> {
        let timeout = Duration::from_millis(self.other_timeout_ms);
        let other = OtherRegistry::new(&self.other, self.tls()?.as_ref(), timeout)?;
        let mut bridge = Bridge::new(BridgeClient::new(global.connector()?), other);
        let tell = |notice: &Notice| output::note(&notice.to_string());
        if self.once {
            bridge.round(tell).await?;
        } else {
            tokio::select! {
                denied = bridge.run(Duration::from_millis(self.pause_ms), tell) => {
                    return Err(denied.into());
                }
                // Without a handler nothing but the process's end stops it.
                Ok(()) = stop_asked() => {}
            }
        }
        let report = bridge.report();
        let record = Record::default()
            .with("items_recorded", report.recorded)
            .with("instructions_answered", report.answered)
            .with("calls_refused", report.refused)
            .with("calls_unanswered", report.unanswered);
        let page = Page::default().one(record);
        Ok(match unfinished(report).filter(|_| self.once) {
            Some(alarm) => page.with_alarm(alarm),
            None => page,
        })
    }

    fn tls(&self) -> Result<Option<OtherTls>> {
        let (Some(ca), Some(name), Some(cert), Some(key)) =
            (&self.other_ca, &self.other_name, &self.other_cert, &self.other_key)
        else {
            return Ok(None);
        };
        let identity = Identity::from_files(ca, cert, key)?;
        Ok(Some(OtherTls { identity, server_name: name.clone() }))
    }
}

fn unfinished(report: BridgeReport) -> Option<Alarm> {
    let exit_code = match (report.unanswered, report.refused) {
        (0, 0) => return None,
        (0, _) => exit::REJECTED,
        _ => exit::UNAVAILABLE,
    };
    Some(Alarm {
        text: "the round has left something undone".to_owned(),
        exit_code,
        hint: "run it again, which does nothing twice; `registryctl runbook bridge-waits` says \
               what each note asks for"
            .to_owned(),
    })
}
