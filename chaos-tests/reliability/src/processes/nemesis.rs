//! Brings faults about with two hands: one on machines and disks, one on links.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::model::Rng;
use registry_chaos_tests::wait::eventually;
use tokio::time::sleep;

use super::bed::{Bed, DEADLINE, Links};
use super::disk::Trap;
use super::kind::{Coverage, Fault, Kind};
use super::members::Meanwhile;
use super::{disks, links, members, nodes};
use crate::history::History;
use crate::workload::Stage;

/// Between two faults of a hand, in ms, at least and at most.
const PAUSE_MS: (u64, u64) = (300, 1_800);
/// Of faults that nobody felt.
const RETRIES: u32 = 20;
const INTERVAL: Duration = Duration::from_millis(100);

/// What both hands share.
pub(super) struct Nemesis {
    pub(super) history: Rc<History>,
    pub(super) stage: Rc<Stage>,
    pub(super) coverage: RefCell<Coverage>,
    /// Hands that have not done each of their kinds yet.
    busy: Cell<usize>,
    /// Questions that must be answered under faults.
    least_answered: usize,
}

impl Nemesis {
    pub(super) fn new(
        history: Rc<History>,
        stage: Rc<Stage>,
        coverage: Coverage,
        least_answered: usize,
    ) -> Self {
        let (coverage, busy) = (RefCell::new(coverage), Cell::new(2));
        Self { history, stage, coverage, busy, least_answered }
    }

    /// Works as long as clients do, and until every kind has happened and enough questions
    /// were answered: they work on until then.
    pub(super) async fn run(&self, bed: &mut Bed, links: &Links, seed: u64) -> anyhow::Result<()> {
        let mut rng = Rng::new(seed);
        let planned_end = self.stage.working_until().unwrap_or_default();
        self.stage.work_until(Duration::MAX);
        self.stage.is_nemesis_active.set(true);
        let all_done = async {
            while self.busy.get() > 0 || self.history.count_answered() < self.least_answered {
                sleep(INTERVAL).await;
            }
            self.stage.work_until(planned_end.max(self.history.now()));
            Ok(())
        };
        let on_links = self.on_links(links, Rng::new(rng.bits()));
        let on_machines = self.on_machines(bed, Rng::new(rng.bits()));
        futures::try_join!(on_machines, on_links, all_done)?;
        bed.heal().await?;
        self.stage.is_nemesis_active.set(false);
        Ok(())
    }

    async fn on_machines(&self, bed: &mut Bed, mut rng: Rng) -> anyhow::Result<()> {
        // A failover ends the cluster's two-city quorum, so it comes after everything else.
        let is_wanted = |kind: Kind| !kind.is_of_links() && kind != Kind::BothFailOver;
        let mut plan = Plan::of(is_wanted, self, &mut rng);
        while let Some(kind) = self.next(&mut plan, &mut rng).await {
            let began_at = self.history.now();
            let done = match kind {
                Kind::LeaderKilled => nodes::kill_leader(bed).await,
                Kind::FollowerKilled => nodes::kill_follower(bed).await,
                Kind::CityKilled => nodes::kill_city(bed).await,
                Kind::AllKilled => nodes::kill_all(bed).await,
                Kind::LeaderPaused => nodes::pause_leader(bed).await,
                Kind::FollowerPaused => nodes::pause_follower(bed).await,
                Kind::ClockAhead => nodes::jump_clock(bed, true).await,
                Kind::ClockBehind => nodes::jump_clock(bed, false).await,
                Kind::AllClocksStep => nodes::step_all_clocks(bed).await,
                Kind::PowerCut => disks::cut_power(bed, false).await,
                Kind::TornWrite => disks::cut_power(bed, true).await,
                Kind::SyncFails => disks::fail(bed, Trap::SyncFails).await,
                Kind::DiskFull => disks::fail(bed, Trap::Full).await,
                Kind::SlowSync => disks::slow_down(bed).await,
                Kind::LogRots => disks::damage_one(bed, true).await,
                Kind::TableRots => disks::damage_one(bed, false).await,
                Kind::SeveralRot => disks::damage_both_cities(bed).await,
                Kind::VotersDie => members::change(bed, Meanwhile::VotersDie).await,
                Kind::NodeWiped => members::wipe(bed).await,
                Kind::DiskPutBack => members::put_back(bed).await,
                Kind::SnapshotBreaks => members::change(bed, Meanwhile::SnapshotBreaks).await,
                Kind::MembersChange => members::change(bed, Meanwhile::LeaderDies).await,
                _ => nodes::restart_all(bed).await,
            };
            let bites = done.with_context(|| format!("{}, at {began_at:?}", kind.name()))?;
            self.happened(&mut plan, kind, began_at, bites);
            bed.all_stand()?;
        }
        Ok(())
    }

    async fn on_links(&self, links: &Links, mut rng: Rng) -> anyhow::Result<()> {
        let mut plan = Plan::of(Kind::is_of_links, self, &mut rng);
        while let Some(kind) = self.next(&mut plan, &mut rng).await {
            self.history.note(&format!("links: {} begins", kind.name()));
            let began_at = self.history.now();
            let bites = links::inflict(links, kind, &mut rng).await;
            self.happened(&mut plan, kind, began_at, bites);
            // Links that are never whole for long enough would only stop everything.
            let whole_since = self.history.now();
            eventually("something to be done again", DEADLINE, async || {
                let until = self.stage.working_until().unwrap_or_default();
                let is_over = self.history.now() >= until;
                Ok((is_over || self.history.last_done_at() > whole_since).then_some(()))
            })
            .await?;
        }
        Ok(())
    }

    fn happened(&self, plan: &mut Plan, kind: Kind, began_at: Duration, bites: u64) {
        if bites == 0 && !plan.is_through && plan.retries > 0 {
            plan.retries -= 1;
            plan.first_round.insert(0, kind);
        }
        let ended_at = self.history.now();
        self.history.note(&format!("{} bit {bites} times", kind.name()));
        self.coverage.borrow_mut().faults.push(Fault { kind, began_at, ended_at, bites });
    }

    /// The next kind after a pause, as long as clients work.
    async fn next(&self, plan: &mut Plan, rng: &mut Rng) -> Option<Kind> {
        let (shortest, longest) = PAUSE_MS;
        sleep(Duration::from_millis(shortest + rng.below(longest - shortest))).await;
        if let Some(kind) = plan.first_round.pop() {
            return Some(kind);
        }
        if !std::mem::replace(&mut plan.is_through, true) {
            self.busy.set(self.busy.get() - 1);
        }
        let until = self.stage.working_until().unwrap_or_default();
        (self.history.now() < until).then(|| rng.pick(&plan.kinds).copied()).flatten()
    }
}

/// Each kind until it bit, in any order, and then whatever comes.
struct Plan {
    kinds: Vec<Kind>,
    first_round: Vec<Kind>,
    retries: u32,
    is_through: bool,
}

impl Plan {
    fn of(is_wanted: impl Fn(Kind) -> bool, nemesis: &Nemesis, rng: &mut Rng) -> Self {
        let skipped = &nemesis.coverage.borrow().skipped;
        let possible = Kind::ALL.iter().copied().filter(|kind| !skipped.contains_key(kind));
        let kinds: Vec<Kind> = possible.filter(|kind| is_wanted(*kind)).collect();
        let mut first_round = kinds.clone();
        for place in (1..first_round.len()).rev() {
            first_round.swap(place, usize::try_from(rng.below(place as u64 + 1)).unwrap_or(0));
        }
        Self { kinds, first_round, retries: RETRIES, is_through: false }
    }
}
