//! The setting of the compliance years: three nodes whose clocks the demo sets, one province, and
//! its firms.

use std::fmt::Debug;
use std::path::Path;
use std::time::Duration;

use anyhow::{bail, ensure};
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, repository_root};
use registry_chaos_tests::market::{credit_code, opening_ms};
use registry_chaos_tests::year::YearEnd;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    AccountKind, FreezeLifting, FreezeOrder, FreezeTarget, OpenAccountRequest,
};
use registry_client::{ClientError, FirmClient};
use registry_pki as pki;
use registry_pki::Role;

pub(super) const HUBEI: u32 = 42;
pub(super) const OFFSETTING: u64 = 1;
pub(super) const FROZEN: u64 = 2;
pub(super) const HELPED: u64 = 3;
pub(super) const LATE: u64 = 4;
pub(super) const SAVING: u64 = 5;
pub(super) const TRADER: u64 = 6;
/// The firms' account numbers, names and kinds, in the order in which the accounts are opened.
pub(super) const FIRMS: [(u64, &str, AccountKind); 6] = [
    (OFFSETTING, "River Power", AccountKind::Emitter),
    (FROZEN, "Lake Power", AccountKind::Emitter),
    (HELPED, "Hill Power", AccountKind::Emitter),
    (LATE, "Valley Power", AccountKind::Emitter),
    (SAVING, "Plain Power", AccountKind::Emitter),
    (TRADER, "Harbour Trading", AccountKind::Institution),
];
const AUTHORITY: u64 = 7;
/// The quantity of each vintage that the province can allocate.
const PLAN_TCO2E: i64 = 5_000_000;
/// Time from the market's opening to 16:00. By then trading has ended, and midnight is still hours
/// away.
const AFTERNOON_MS: i64 = 390 * 60_000;

pub(super) struct Stage {
    pub(super) cluster: Cluster,
    pub(super) year: YearEnd,
}

impl Stage {
    /// Empties `folder`, and bootstraps a cluster in it with the clocks set to `date`.
    pub(super) async fn set(folder: &Path, date: &str) -> anyhow::Result<Self> {
        let plan = ClusterPlan::variant(&repository_root(), folder, Layout::SingleCity, |_| {})?;
        let plan = plan.starting_at(opening_ms(date)? + AFTERNOON_MS);
        let cluster = Cluster::start(plan, Duration::ZERO).await?;
        cluster.bootstrap().await?;
        let stage = Self { year: YearEnd::new(&cluster, 2023, &[HUBEI])?, cluster };
        stage.cluster.with_logs(stage.open_accounts().await)?;
        Ok(stage)
    }

    async fn open_accounts(&self) -> anyhow::Result<()> {
        for (number, name, kind) in FIRMS {
            let request = OpenAccountRequest {
                uscc: credit_code(number),
                name: name.to_owned(),
                kind: kind.into(),
                ..Default::default()
            };
            let account_id = self.year.registry().open_account(request).await?.account_id;
            ensure!(account_id == number, "{name} has account {account_id}");
            pki::issue_user(&self.cluster.plan().pki_dir(), Role::Firm, &number.to_string())?;
            if kind == AccountKind::Emitter {
                self.year.assign(account_id, HUBEI).await?;
            }
        }
        let own = self.year.open_authority(HUBEI, credit_code(AUTHORITY)).await?;
        for vintage in ["CEA-2023", "CEA-2024", "CEA-2025"] {
            self.year.register(vintage).await?;
            self.year.issue(own, vintage, PLAN_TCO2E).await?;
        }
        Ok(())
    }

    /// Restarts the nodes with their clocks set to `date`. Ledger time advances with the next
    /// write.
    pub(super) async fn move_to(&mut self, date: &str) -> anyhow::Result<()> {
        self.cluster.restart_at(opening_ms(date)? + AFTERNOON_MS).await?;
        self.cluster.leader().await.map(drop)
    }

    /// Returns a client that uses the firm's own TLS certificate.
    pub(super) fn firm(&self, account_id: u64) -> anyhow::Result<FirmClient> {
        Ok(FirmClient::new(self.cluster.connect_as(&format!("firm-{account_id}"))?))
    }

    /// Registers a court freeze, and returns its id.
    pub(super) async fn freeze(&self, target: Target) -> anyhow::Result<u64> {
        let order = FreezeOrder {
            target: Some(FreezeTarget { target: Some(target) }),
            court: "A court in Wuhan".to_owned(),
            document: "order to freeze".to_owned(),
            ..Default::default()
        };
        Ok(self.year.officers().freeze_step("", Command::FreezeOrder(order)).await?.freeze_id)
    }

    pub(super) async fn lift(&self, freeze_id: u64) -> anyhow::Result<()> {
        let lifting = FreezeLifting { freeze_id, document: "order to lift".to_owned() };
        self.year.officers().freeze_step("", Command::FreezeLifting(lifting)).await?;
        Ok(())
    }
}

/// Checks that the request was rejected with `reason`, and returns that reason code.
pub(super) fn refused<T: Debug>(
    outcome: anyhow::Result<T>,
    reason: &'static str,
) -> anyhow::Result<&'static str> {
    let error = outcome.as_ref().err().and_then(anyhow::Error::downcast_ref::<ClientError>);
    if error.is_some_and(|error| error.is_rejected_with(reason)) {
        return Ok(reason);
    }
    bail!("expected a rejection with {reason}, but got {outcome:?}")
}
