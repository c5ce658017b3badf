//! One node, its clock, and a client for each participant.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use registry_chaos_tests::cluster::{Cluster, Layout, TimeSource};
use registry_chaos_tests::market::{INSTRUMENT, Market, new_firm, opening_ms, set_parameter};
use registry_chaos_tests::scratch;
use registry_client::amount::format_fen;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AccountLimits, DailyLimits, GetJournalRequest, Issuance, ListEventsRequest, ParameterName,
    Reversal, ReversalKind,
};
use registry_client::{
    BankClient, ClientError, Connector, ExchangeClient, FirmClient, ReadClient, RegistryClient,
    RepoClient, TwoOfficers,
};
use registry_pki as pki;
use registry_pki::Role;
use time::Date;
use time::macros::date;

use super::bank::{BANKS, Owner};
use super::fees::FEE_PERCENT;
use crate::scene::RTT;

/// The day on which the banks book the opening balances.
pub(super) const FIRST_DATE: Date = date!(2026 - 10 - 14);
/// The accounts 1 to 6 can pay for all their purchases.
pub(super) const TRADERS: u64 = 6;
/// The accounts 7 and 8 have almost no money.
pub(super) const FIRMS: u64 = 8;
/// This account sells allowances that it has not made available.
pub(super) const DEFAULTER: u64 = 9;
pub(super) const OPENING_TONNES: i64 = 1_000_000;
pub(super) const DOCUMENT: &str = "decision 1";

pub(super) struct Registry {
    pub(super) cluster: Cluster,
    clock: TimeSource,
    pub(super) officers: TwoOfficers,
    pub(super) exchange: ExchangeClient,
    pub(super) banks: BTreeMap<u32, BankClient>,
    firms: BTreeMap<u64, Connector>,
}

impl Registry {
    pub(super) async fn start(name: &str) -> Result<Self> {
        let plan = scratch::plan(name, Layout::SingleNode, |_| {})?;
        // The node follows each step of its clock, which is much faster than a restart.
        for path in plan.config_paths() {
            let config = fs::read_to_string(path)?;
            fs::write(path, config.replace("[raft]", "[raft]\nclock_step_limit_ms = 0"))?;
        }
        let clock = TimeSource::new(&plan.work_dir().join("clock"))?;
        let plan = plan.run_by(&clock.node).starting_at(opening_ms(&FIRST_DATE.to_string())?);
        let cluster = Cluster::start(plan, RTT).await?;
        cluster.bootstrap().await?;
        let officers = cluster.officers()?;
        set_parameter(&officers, ParameterName::Repos, "on").await?;
        set_parameter(&officers, ParameterName::TradingFee, FEE_PERCENT).await?;
        Market::set_up(&officers, FIRMS, OPENING_TONNES, 0).await?;
        officers.maker().open_account(new_firm(DEFAULTER)).await?;
        let (mut banks, mut firms) = (BTreeMap::new(), BTreeMap::new());
        for bank in BANKS {
            banks.insert(bank, BankClient::new(cluster.connect_as(&format!("bank-{bank}"))?));
        }
        for account_id in 1..=FIRMS {
            pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, &account_id.to_string())?;
            firms.insert(account_id, cluster.connect_as(&format!("firm-{account_id}"))?);
            // Within its daily limits, a firm needs no second representative.
            let limits = Some(DailyLimits { daily_tco2e: 10_000, daily_yuan: "1000000".into() });
            let limits = AccountLimits { account_id, limits, document: DOCUMENT.into() };
            officers.carry_out("", Command::AccountLimits(limits)).await?;
        }
        Ok(Self { exchange: cluster.exchange()?, cluster, clock, officers, banks, firms })
    }

    /// Sets the node's clock to half past an hour in Beijing, plus the real duration of the run.
    pub(super) fn set_clock(&self, date: Date, hour: i64) -> Result<()> {
        self.clock.step_to(((date - FIRST_DATE).whole_hours() + hour - 9) * 3_600_000)
    }

    pub(super) fn officer(&self) -> &RegistryClient {
        self.officers.maker()
    }

    pub(super) fn reads(&self) -> &ReadClient {
        self.officer().reads()
    }

    pub(super) fn firm(&self, account: u64) -> FirmClient {
        FirmClient::new(self.firms[&account].clone())
    }

    pub(super) fn repos(&self, account: u64) -> RepoClient {
        RepoClient::new(self.firms[&account].clone())
    }

    /// Has one officer propose a command, and another officer approve it.
    pub(super) async fn decide(&self, command: Command) -> Result<()> {
        let decided = Box::pin(self.officers.carry_out("", command.clone())).await;
        decided.map(drop).with_context(|| format!("{command:?}"))
    }

    /// Issues allowances into an account's registered position.
    pub(super) async fn issue(
        &self,
        account_id: u64,
        quantity_tco2e: i64,
        date: Date,
    ) -> Result<()> {
        let (instrument, document) = (INSTRUMENT.to_owned(), format!("allocation of {date}"));
        let issuance = Issuance { account_id, instrument, quantity_tco2e, document };
        self.officers.issue("", issuance).await?;
        Ok(())
    }

    /// Prepares the reversal of the booking that is about to be made. Its `event` is the last event
    /// before that booking.
    pub(super) async fn reversal_of_next(
        &self,
        kind: ReversalKind,
        owner: Owner,
        fen: i64,
    ) -> Result<Reversal> {
        Ok(Reversal {
            event: self.reads().get_journal(GetJournalRequest::default()).await?.event_count,
            kind: kind.into(),
            account_id: if let Owner::Firm(account) = owner { account } else { 0 },
            bank_id: owner.bank(),
            amount_yuan: format_fen(fen),
            document: DOCUMENT.into(),
            ..Default::default()
        })
    }

    /// Looks up the booking of a prepared reversal in the journal, and reverses it.
    pub(super) async fn reverse(&self, prepared: Reversal) -> Result<()> {
        let request =
            ListEventsRequest { after_event: prepared.event, page_size: 5, ..Default::default() };
        let events = self.reads().list_events(request).await?.events;
        let booking = events.iter().find(|event| !event.postings.is_empty());
        let event = booking.context("the journal has no booking")?.event;
        self.decide(Command::Reversal(Reversal { event, ..prepared })).await
    }
}

pub(super) fn ensure_refused<T: Debug>(
    outcome: Result<T, ClientError>,
    reason: &str,
) -> Result<()> {
    let actual = crate::reason(outcome);
    ensure!(actual == reason, "expected {reason}, but got {actual}");
    Ok(())
}
