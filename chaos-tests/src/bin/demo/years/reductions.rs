//! CCER over the bridge, from a registry that is down when it is needed and unreliable otherwise.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use registry_chaos_tests::ccer::{Faults, ReferenceRegistry};
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::year::YearEnd;
use registry_client::bridge::{Bridge, OtherRegistry};
use registry_client::pki::{self, LaterRole};
use registry_client::proto::{
    ListComplianceRequest, ListOffsetInstructionsRequest, ListOffsetsRequest, Offset, OffsetItem,
    ReleaseOffsetRequest, SurrenderState,
};
use registry_client::{BridgeClient, ReadClient};

use super::name;
use super::stage::{HUBEI, OFFSETTING, Stage};
use crate::console::{Console, grouped};

/// For a call to the other registry; half of what is late there is later than this.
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
        pki::issue_later(&stage.cluster.plan().pki_dir(), LaterRole::Bridge, "ccer")?;
        let here = BridgeClient::new(stage.cluster.connect_as("bridge-ccer")?);
        let bridge = Bridge::new(here, OtherRegistry::new(&other.address(), None, CALL_TIMEOUT)?);
        Ok(Self { other, bridge, reads: stage.year.registry().reads().clone() })
    }

    /// Rounds of the bridge until neither registry has anything for the other.
    async fn cross(&mut self) -> anyhow::Result<()> {
        let (begun, mut told) = (Instant::now(), Vec::new());
        loop {
            self.bridge.round(|notice| told.push(notice.to_string())).await?;
            let request = ListOffsetInstructionsRequest { only_open: true, ..Default::default() };
            let open = self.reads.list_offset_instructions(request).await?.instructions;
            if open.is_empty() && self.other.books().unacknowledged().is_empty() {
                return Ok(());
            }
            ensure!(begun.elapsed() < CROSSING_TIMEOUT, "the bridge does not finish: {told:?}");
        }
    }

    async fn offsets(&self) -> anyhow::Result<Vec<Offset>> {
        Ok(self.reads.list_offsets(ListOffsetsRequest::default()).await?.offsets)
    }

    /// The firm has an item frozen there; answers the offset that it is here.
    pub(super) async fn bring(
        &mut self,
        console: &Console,
        item: OffsetItem,
    ) -> anyhow::Result<u64> {
        self.other.books().buy_and_freeze(item.clone())?;
        self.cross().await?;
        let mut offsets = self.offsets().await?;
        offsets.retain(|offset| offset.item.as_ref() == Some(&item));
        let [offset] = offsets.as_slice() else { anyhow::bail!("one item became {offsets:?}") };
        ensure!(offset.left_tco2e == item.quantity_tco2e, "{offset:?}");
        console.say(&format!(
            "  {} has {} t of CCER of {} frozen in their registry: offset {} here",
            name(item.account_id),
            grouped(offset.left_tco2e),
            item.registered_date,
            offset.offset_id
        ));
        Ok(offset.offset_id)
    }

    /// The province approves while the other registry is down.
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
        ensure!(state == SurrenderState::Confirming, "an approved offset is {state:?}");
        self.bridge.round(|_| {}).await?;
        let waiting = year.obligation(OFFSETTING).await?.shortfall_tco2e;
        ensure!(waiting == quantity_tco2e, "{waiting} t are open before the answer");
        self.other.set_faults(UNRELIABLE);
        self.cross().await?;
        let open = year.obligation(OFFSETTING).await?.shortfall_tco2e;
        ensure!(open == 0, "{open} t are open after the answer");
        console.say(&format!(
            "  approved while that registry is down: {} t stay open; {open} t once it has \
             cancelled them",
            grouped(waiting)
        ));
        Ok(())
    }

    /// The province approves what the other registry will not cancel.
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
        console.say(&format!("  approved, but that registry refuses to cancel: {}", ended.reason));
        Ok(())
    }

    /// Answers what the other registry has released.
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

    /// What is cancelled there is what counts here, item by item and over all years.
    pub(super) async fn compare_books(
        &self,
        console: &mut Console,
        stage: &Stage,
    ) -> anyhow::Result<()> {
        console.heading("Both registries' books of CCER");
        let mut rows = Vec::new();
        for offset in self.offsets().await? {
            let item = offset.item.unwrap_or_default();
            let there = self.other.books().tally(&item.reference).context("an unknown item")?;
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
        let header = ["item", "t", "counted here", "cancelled there", "released", "still frozen"];
        console.table(&header, rows);
        let mut counted_tco2e = 0;
        for year in 2023..=2025 {
            let line = stage.year.of_year(year).obligation(OFFSETTING).await?;
            counted_tco2e += line.surrendered_reductions_tco2e;
        }
        let there = self.other.books().account(&credit_code(OFFSETTING));
        ensure!(there.cancelled_tco2e == counted_tco2e, "{counted_tco2e} t count, of {there:?}");
        let faults = self.other.fault_counts();
        console.say(&format!(
            "  {} t met obligations and as many are cancelled there; of the bridge's calls {} \
             found it down, {} were lost, {} repeated, {} late",
            grouped(counted_tco2e),
            faults.while_down,
            faults.requests_lost + faults.answers_lost,
            faults.repeated,
            faults.late
        ));
        Ok(())
    }
}
