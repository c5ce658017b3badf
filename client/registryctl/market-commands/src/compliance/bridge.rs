//! `bridge run`: relays messages between this registry and the CCER registry.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::bridge::{Bridge, BridgeReport, Notice, OtherRegistry, OtherTls};
use registry_client::{BridgeClient, Identity};
use registry_command_context::duration::{self, Period};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_command_context::stop::stop_asked;
use registry_presentation::output::{self, Page, Record};
use registry_support::errors::Alarm;

#[derive(Debug, Subcommand)]
pub enum BridgeCommand {
    /// Relay frozen CCER and instructions between the two registries until stopped.
    ///
    /// The bridge fetches the offsets (CCER) that firms have frozen in the CCER registry, and
    /// records them in this registry. It also sends this registry's instructions about those
    /// offsets back. The bridge stores no state, so you can stop it at any time, and two bridges
    /// can run concurrently.
    Run(Run),
}

#[derive(Debug, Args)]
pub struct Run {
    /// Address of the CCER registry. Without --other-ca, it must be a loopback address.
    #[arg(long, value_name = "HOST:PORT")]
    other: String,
    /// PEM file of the CA that issued the CCER registry's TLS certificate.
    #[arg(long, value_name = "FILE", requires_all = ["other_name", "other_cert", "other_key"])]
    other_ca: Option<PathBuf>,
    /// DNS name that the CCER registry's TLS certificate must contain.
    #[arg(long, value_name = "NAME", requires = "other_ca")]
    other_name: Option<String>,
    /// PEM file of the TLS certificate that the bridge presents to the CCER registry.
    #[arg(long, value_name = "FILE", requires = "other_ca")]
    other_cert: Option<PathBuf>,
    /// PEM file of the private key for --other-cert.
    #[arg(long, value_name = "FILE", requires = "other_ca")]
    other_key: Option<PathBuf>,
    /// Timeout for one call to the CCER registry, such as 30s. Default: 10 seconds.
    #[arg(long, value_name = "DURATION", value_parser = period, conflicts_with = "other_timeout_ms")]
    other_timeout: Option<Period>,
    /// The value of --other-timeout as a number of milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 10_000, value_parser = milliseconds())]
    other_timeout_ms: i64,
    /// Pause between two rounds of polling and relaying, such as 1min. Default: 5 seconds.
    #[arg(long, value_name = "DURATION", value_parser = period, conflicts_with = "pause_ms")]
    pause: Option<Period>,
    /// The value of --pause as a number of milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 5_000, value_parser = milliseconds())]
    pause_ms: i64,
    /// Exit after one round of polling and relaying. The exit code is 4 if a call got no response.
    /// Otherwise it is 3 if a call was rejected.
    #[arg(long)]
    once: bool,
}

/// The allowed range of the timeout and the pause.
const RANGE_MS: std::ops::RangeInclusive<i64> = 10..=600_000;

fn milliseconds() -> clap::builder::RangedI64ValueParser {
    clap::value_parser!(i64).range(RANGE_MS)
}

fn period(text: &str) -> Result<Period, String> {
    let period: Period = text.parse()?;
    match RANGE_MS.contains(&period.ms()) {
        true => Ok(period),
        false => Err("the duration must be between 10ms and 10min".to_owned()),
    }
}

impl BridgeCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let Self::Run(run) = self;
        run.run(global).await
    }
}

impl Run {
    async fn run(&self, global: &Global) -> Result<Page> {
        let timeout_ms = duration::OTHER_TIMEOUT.ms(self.other_timeout, self.other_timeout_ms);
        let pause_ms = duration::PAUSE.ms(self.pause, self.pause_ms);
        let [timeout, pause] =
            [timeout_ms, pause_ms].map(|ms| Duration::from_millis(ms.unsigned_abs()));
        let other = OtherRegistry::new(&self.other, self.tls()?.as_ref(), timeout)?;
        let mut bridge = Bridge::new(BridgeClient::new(global.connector()?), other);
        let tell = |notice: &Notice| output::note(&notice.to_string());
        if self.once {
            bridge.round(tell).await?;
        } else {
            tokio::select! {
                denied = bridge.run(pause, tell) => {
                    return Err(denied.into());
                }
                // If the signal handler cannot be installed, run until the process is killed.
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
        text: "some of the bridge's calls were rejected or got no response".to_owned(),
        exit_code,
        hint: "run the command again, which does not repeat completed operations; `registryctl \
             runbook bridge-waits` explains each note above"
            .to_owned(),
    })
}
