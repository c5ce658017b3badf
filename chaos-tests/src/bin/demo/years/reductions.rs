//! CCER offsets, which the bridge transfers from a simulated CCER registry. That registry is down
//! during some steps, and unreliable at all other times.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use registry_chaos_tests::ccer::{Faults, ReferenceRegistry};
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::year::YearEnd;
use registry_client::bridge::{Bridge, OtherRegistry};
use registry_client::proto::{
    ListComplianceRequest, ListOffsetInstructionsRequest, ListOffsetsRequest, Offset, OffsetItem,
    ReleaseOffsetRequest, SurrenderState,
};
use registry_client::{BridgeClient, ReadClient};
use registry_pki as pki;
use registry_pki::Role;

use super::name;
use super::stage::{HUBEI, OFFSETTING, Stage};
use crate::console::{Console, grouped};

/// Timeout for a call to the CCER registry. About half of that registry's delayed calls exceed it.
const CALL_TIMEOUT: Duration = Duration::from_millis(200);
const UNRELIABLE: Faults =
    Faults { is_down: false, percent: 50, longest_delay: Duration::from_millis(400) };
const CROSSING_TIMEOUT: Duration = Duration::from_secs(60);
const OBJECTION: &str = "the project is under review";

pub(super) struct Reductions {
    other: ReferenceRegistry,
    bridge: Bridge,
    reads: ReadClient,
}

impl Reductions {
    pub(super) async fn open(stage: &Stage, seed: u64) -> anyhow::Result<Self> {
        stage.year.switch_bridge_on().await?;
        let other = ReferenceRegistry::start(seed)?;
        other.set_faults(UNRELIABLE);
        pki::issue_user(&stage.cluster.plan().pki_dir(), Role::Bridge, "ccer")?;
        let here = BridgeClient::new(stage.cluster.connect_as("bridge-ccer")?);
        let bridge = Bridge::new(here, OtherRegistry::new(&other.address(), None, CALL_TIMEOUT)?);
        Ok(Self { other, bridge, reads: stage.year.registry().reads().clone() })
    }

    /// Runs the bridge until neither registry has a pending message for the other.
    async fn cross(&mut self) -> anyhow::Result<()> {
        let (begun, mut told) = (Instant::now(), Vec::new());
        loop {
            self.bridge.round(|notice| told.push(notice.to_string())).await?;
            let request = ListOffsetInstructionsRequest { only_open: true, ..Default::default() };
            let open = self.reads.list_offset_instructions(request).await?.instructions;
            if open.is_empty() && self.other.books().unacknowledged().is_empty() {
                return Ok(());
            }
            ensure!(
                begun.elapsed() < CROSSING_TIMEOUT,
                "timed out waiting for the CCER bridge to finish: {told:?}"
            );
        }
    }

    async fn offsets(&self) -> anyhow::Result<Vec<Offset>> {
        Ok(self.reads.list_offsets(ListOffsetsRequest::default()).await?.offsets)
    }

    /// Freezes an item in the CCER registry, and runs the bridge. Returns the id of the resulting
    /// offset in this registry.
    pub(super) async fn bring(
        &mut self,
        console: &Console,
        item: OffsetItem,
    ) -> anyhow::Result<u64> {
        self.other.books().buy_and_freeze(item.clone())?;
        self.cross().await?;
        let mut offsets = self.offsets().await?;
        offsets.retain(|offset| offset.item.as_ref() == Some(&item));
        let [offset] = offsets.as_slice() else {
            anyhow::bail!("expected exactly one offset for the item, but found {offsets:?}")
        };
        ensure!(offset.left_tco2e == item.quantity_tco2e, "{offset:?}");
        console.say(&format!(
            "  {} freezes {} t of CCER (registered on {}) in the CCER registry, recorded here \
             as offset {}",
            name(item.account_id),
            grouped(offset.left_tco2e),
            item.registered_date,
            offset.offset_id
        ));
        Ok(offset.offset_id)
    }

    /// Surrenders an offset while the CCER registry is down. Checks that the offset counts only
    /// after that registry has cancelled the CCER.
    pub(super) async fn surrender(
        &mut self,
        console: &Console,
        year: &YearEnd,
        offset_id: u64,
        quantity_tco2e: i64,
    ) -> anyhow::Result<()> {
        self.other.set_faults(Faults::DOWN);
        let asked = year.apply_offset(OFFSETTING, offset_id, quantity_tco2e).await?;
        let state = year.approve(HUBEI, asked.surrender_id).await?.state();
        ensure!(
            state == SurrenderState::Confirming,
            "the approved surrender has the unexpected state {state:?}"
        );
        self.bridge.round(|_| {}).await?;
        let waiting = year.obligation(OFFSETTING).await?.shortfall_tco2e;
        ensure!(
            waiting == quantity_tco2e,
            "unexpected shortfall of {waiting} t before the CCER registry responded"
        );
        self.other.set_faults(UNRELIABLE);
        self.cross().await?;
        let open = year.obligation(OFFSETTING).await?.shortfall_tco2e;
        ensure!(open == 0, "a shortfall of {open} t remains after the CCER registry responded");
        console.say(&format!(
            "  the province approves while the CCER registry is down: the shortfall is {} t, \
             and {open} t once that registry cancels the CCER",
            grouped(waiting)
        ));
        Ok(())
    }

    /// Surrenders an offset that the province approves but the CCER registry refuses to cancel.
    pub(super) async fn be_refused(
        &mut self,
        console: &Console,
        year: &YearEnd,
        item: OffsetItem,
    ) -> anyhow::Result<()> {
        let offset_id = self.bring(console, item.clone()).await?;
        self.other.books().refuse(&item.reference, OBJECTION)?;
        let asked = year.apply_offset(OFFSETTING, offset_id, item.quantity_tco2e).await?;
        year.approve(HUBEI, asked.surrender_id).await?;
        self.cross().await?;
        let request =
            ListComplianceRequest { after_id: asked.surrender_id - 1, ..Default::default() };
        let surrenders = self.reads.list_surrenders(request).await?.surrenders;
        let ended = surrenders.first().context("the surrender is not listed")?;
        ensure!(
            ended.state() == SurrenderState::Declined && ended.reason == OBJECTION,
            "{ended:?}"
        );
        console.say(&format!(
            "  the province approves, but the CCER registry refuses to cancel the CCER: {}",
            ended.reason
        ));
        Ok(())
    }

    /// Returns unused CCER to the CCER registry. The result is the quantity that the CCER registry
    /// released.
    pub(super) async fn give_back(
        &mut self,
        stage: &Stage,
        offset_id: u64,
        quantity_tco2e: i64,
    ) -> anyhow::Result<i64> {
        let request = ReleaseOffsetRequest {
            account_id: OFFSETTING,
            offset_id,
            quantity_tco2e,
            ..Default::default()
        };
        let told = stage.firm(OFFSETTING)?.release_offset(request).await?.instruction;
        self.cross().await?;
        let tally = self.other.books().tally(&told.unwrap_or_default().reference);
        let released_tco2e = tally.unwrap_or_default().released_tco2e;
        ensure!(released_tco2e == quantity_tco2e, "{tally:?}");
        Ok(released_tco2e)
    }

    /// Checks that the CCER registry cancelled exactly the quantities that this registry counted,
    /// for each item and in total.
    pub(super) async fn compare_books(
        &self,
        console: &mut Console,
        stage: &Stage,
    ) -> anyhow::Result<()> {
        console.heading("Comparing this registry's records with those of the CCER registry");
        let mut rows = Vec::new();
        for offset in self.offsets().await? {
            let item = offset.item.unwrap_or_default();
            let there = self
                .other
                .books()
                .tally(&item.reference)
                .context("the CCER registry has no record of the item")?;
            ensure!(there.cancelled_tco2e == offset.used_tco2e, "{}: {there:?}", item.reference);
            let figures = [
                item.quantity_tco2e,
                offset.used_tco2e,
                there.cancelled_tco2e,
                there.released_tco2e,
                there.frozen_tco2e,
            ];
            rows.push([item.reference].into_iter().chain(figures.map(grouped)).collect());
        }
        let header =
            ["item", "t", "surrendered here", "cancelled there", "released", "still frozen"];
        console.table(&header, rows);
        let mut counted_tco2e = 0;
        for year in 2023..=2025 {
            let line = stage.year.of_year(year).obligation(OFFSETTING).await?;
            counted_tco2e += line.surrendered_reductions_tco2e;
        }
        let there = self.other.books().account(&credit_code(OFFSETTING));
        ensure!(
            there.cancelled_tco2e == counted_tco2e,
            "this registry counted {counted_tco2e} t, but the CCER registry has {there:?}"
        );
        let faults = self.other.fault_counts();
        console.say(&format!(
            "  {} t were surrendered here and cancelled in the CCER registry; bridge calls: {} \
             during an outage, {} lost, {} duplicated, {} delayed",
            grouped(counted_tco2e),
            faults.while_down,
            faults.requests_lost + faults.answers_lost,
            faults.repeated,
            faults.late
        ));
        Ok(())
    }
}
