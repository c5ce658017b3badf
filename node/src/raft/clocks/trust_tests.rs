//! Tests of the trust in a wall clock, on one node whose clocks the test sets.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;

use futures::StreamExt as _;
use registry_core::dial::Dialler;
use tempfile::TempDir;

use super::*;
use crate::env::{ClockReading, Incoming, Simulation};

const OWN: u64 = 11;
const HOUR_MS: i64 = 3_600_000;
const STEP_MS: i64 = 300 * 24 * HOUR_MS;
const START_MS: i64 = 1_800_000_000_000;

pub(in crate::raft::clocks) fn shipped_config() -> Config {
    let path = PathBuf::from("../deploy/shanghai/sh-1.toml");
    Config::load(&path).expect("a shipped configuration")
}

/// A machine with one node, whose downtime guard allows six hours.
struct Machine {
    true_ms: Cell<i64>,
    booted_at_ms: Cell<i64>,
    /// The error of the wall clock.
    wrong_ms: Cell<i64>,
    clock: RefCell<Rc<TrustedClock>>,
    folder: TempDir,
}

impl Simulation for Machine {
    fn read_clocks(&self) -> ClockReading {
        let true_ms = self.true_ms.get();
        let steady_ms = true_ms - self.booted_at_ms.get();
        ClockReading { wall_ms: true_ms + self.wrong_ms.get(), steady_ms }
    }

    fn trusted_clock(&self) -> Rc<TrustedClock> {
        self.clock.borrow().clone()
    }

    fn dialler(&self) -> Dialler {
        Dialler::new(|_| Box::pin(std::future::pending()))
    }

    fn listen(&self, _: SocketAddr) -> Incoming {
        futures::stream::pending().boxed()
    }
}

impl Machine {
    /// Returns a machine whose node has confirmed and stored the correct time.
    fn running() -> (Rc<Self>, Trust) {
        let machine = Rc::new(Self {
            true_ms: Cell::new(START_MS),
            booted_at_ms: Cell::new(START_MS),
            wrong_ms: Cell::new(0),
            clock: RefCell::default(),
            folder: tempfile::tempdir().expect("a folder"),
        });
        env::simulate(Some(machine.clone()));
        let trust = machine.restart();
        compare(&trust, &[]);
        store(&trust);
        (machine, trust)
    }

    fn pass(&self, ms: i64) {
        self.true_ms.set(self.true_ms.get() + ms);
    }

    /// Starts a new process. The ledger has had no write since `START_MS`.
    fn restart(&self) -> Trust {
        self.clock.take();
        let mut config = shipped_config();
        self.folder.path().clone_into(&mut config.node.data_dir);
        config.raft.clock_downtime_limit_ms = 6 * HOUR_MS.unsigned_abs();
        Trust::open(&config, Some(self.booted_at_ms.get().to_string()), START_MS)
    }

    fn reboot(&self, downtime_ms: i64, wrong_ms: i64) -> Trust {
        self.pass(downtime_ms);
        self.booted_at_ms.set(self.true_ms.get());
        self.wrong_ms.set(wrong_ms);
        self.restart()
    }

    /// Returns the error of the node's trusted time.
    fn error_ms(&self) -> i64 {
        time().now_ms - self.true_ms.get()
    }

    fn accept(&self, trust: &Trust, operator: &str) -> TimeAcceptance {
        trust.accept(operator.to_owned(), self.read_clocks().wall_ms).expect("stored").outcome()
    }

    /// Pauses the machine for an hour. The steady clock misses that hour.
    fn pause(&self) {
        self.pass(HOUR_MS);
        self.booted_at_ms.set(self.booted_at_ms.get() + HOUR_MS);
    }

    /// Makes every write of the file `clock` fail, until the returned folder is removed.
    fn block_writes(&self) -> PathBuf {
        let staged = self.folder.path().join("clock.new");
        std::fs::create_dir(&staged).expect("created");
        staged
    }
}

fn store(trust: &Trust) {
    assert!(trust.persist().expect("written").is_some(), "the node has no reference");
}

fn peer(trust: ClockTrust, later_ms: i64, step_ms: i64) -> PeerClock {
    PeerClock { later_ms, step_ms, deviation_ms: 0, trust }
}

/// Runs one comparison, in which this node and `peers` are the voters.
fn compare(trust: &Trust, peers: &[PeerClock]) {
    let (asked, mut offsets) = (time(), Offsets::default());
    offsets.vote(&(OWN..).take(peers.len() + 1).collect());
    for (id, peer) in (OWN + 1..).zip(peers) {
        offsets.describe(id, *peer);
        trust.hear(asked, *peer);
    }
    trust.conclude(asked, &offsets, OWN);
}

#[test]
fn a_step_that_all_voters_share_is_not_followed() {
    let (machine, trust) = Machine::running();
    machine.wrong_ms.set(STEP_MS);
    for peers in [
        &[][..],
        &[peer(ClockTrust::Confirmed, 0, STEP_MS); 2],
        &[peer(ClockTrust::Pending, STEP_MS, 0); 2],
    ] {
        compare(&trust, peers);
        assert_eq!(machine.error_ms(), 0, "{peers:?}");
    }
}

/// Describes a peer whose clocks have the same history as this node's clocks.
fn twin() -> PeerClock {
    let (step_ms, deviation_ms) = (time().step_ms(), time().deviation_ms);
    PeerClock { later_ms: 0, step_ms, deviation_ms, trust: ClockTrust::Confirmed }
}

#[test]
fn a_gradual_error_of_all_clocks_is_bounded_although_the_nodes_compare_and_reboot() {
    for (step_ms, reboots) in [(2_000, false), (-2_000, false), (9_000, false), (2_000, true)] {
        let (machine, mut trust) = Machine::running();
        for step in 1..=200 {
            // The peers still show their time from before the step.
            let before = twin();
            machine.pass(500);
            machine.wrong_ms.set(step * step_ms);
            let earlier =
                PeerClock { later_ms: time().step_ms() - before.step_ms - step_ms, ..before };
            compare(&trust, &[earlier; 2]);
            store(&trust);
            compare(&trust, &[twin(); 2]);
            store(&trust);
            if reboots {
                let peer = PeerClock { later_ms: -time().step_ms(), ..twin() };
                trust = machine.reboot(0, step * step_ms);
                compare(&trust, &[peer; 2]);
            }
            assert!(machine.error_ms().abs() <= 61_000, "{step} steps of {step_ms} ms");
        }
        assert_ne!(time().step_ms(), 0, "the node holds");
    }
}

#[test]
fn a_paused_machine_catches_up_if_its_peers_confirm_the_wall_clock() {
    let (machine, trust) = Machine::running();
    machine.pause();
    let (paused, awake) =
        (peer(ClockTrust::Confirmed, 0, HOUR_MS), peer(ClockTrust::Confirmed, HOUR_MS, 0));
    compare(&trust, &[paused, paused, paused, awake, awake]);
    store(&trust);
    assert_eq!(machine.error_ms(), -HOUR_MS);
    compare(&trust, &[paused, paused, awake, awake, awake]);
    store(&trust);
    assert_eq!(machine.error_ms(), 0);
    machine.restart();
    assert_eq!(machine.error_ms(), 0, "after a restart");
}

#[test]
fn peers_end_a_hold_only_when_the_new_reference_is_on_the_disk() {
    let (machine, trust) = Machine::running();
    machine.pause();
    let (obstacle, awake) = (machine.block_writes(), [peer(ClockTrust::Confirmed, HOUR_MS, 0); 2]);
    compare(&trust, &awake);
    assert!(trust.persist().is_err());
    assert_eq!(machine.error_ms(), -HOUR_MS);
    std::fs::remove_dir(obstacle).expect("removed");
    compare(&trust, &awake);
    store(&trust);
    assert_eq!(machine.error_ms(), 0);
}

#[test]
fn a_restarted_process_keeps_its_reference_unless_the_file_is_damaged() {
    let (machine, _) = Machine::running();
    machine.pass(HOUR_MS);
    machine.wrong_ms.set(-STEP_MS);
    machine.restart();
    assert_eq!(machine.error_ms(), 0);

    let path = machine.folder.path().join("clock");
    let mut bytes = std::fs::read(&path).expect("stored");
    let last_encoded = bytes.len() - 33;
    bytes[last_encoded] ^= 1;
    std::fs::write(&path, bytes).expect("written");
    assert_ne!(machine.restart().level(time()), ClockTrust::Confirmed);
}

#[test]
fn a_node_that_boots_during_a_step_adopts_the_time_of_a_holding_peer() {
    let (machine, _) = Machine::running();
    let trust = machine.reboot(60_000, HOUR_MS);
    let booted = peer(ClockTrust::Pending, 0, 0);
    compare(&trust, &[booted, peer(ClockTrust::Confirmed, -HOUR_MS, HOUR_MS)]);
    assert_eq!(machine.error_ms(), 0);
    machine.wrong_ms.set(0);
    assert_eq!(time().step_ms(), 0);
}

#[test]
fn the_guard_blocks_a_fast_clock_at_boot_until_it_is_corrected() {
    let (machine, _) = Machine::running();
    let trust = machine.reboot(60_000, 8 * HOUR_MS);
    machine.pass(100 * HOUR_MS);
    compare(&trust, &[peer(ClockTrust::Blocked, 0, 0), peer(ClockTrust::Pending, 0, 0)]);
    assert_eq!(trust.blocked_downtime_ms(time()), Some(8 * HOUR_MS + 60_000));
    machine.wrong_ms.set(0);
    compare(&trust, &[peer(ClockTrust::Pending, 0, 0); 2]);
    assert_eq!((trust.level(time()), machine.error_ms()), (ClockTrust::Confirmed, 0));
}

#[test]
fn a_slow_clock_at_boot_is_neither_blocked_nor_confirmed() {
    let (machine, _) = Machine::running();
    let trust = machine.reboot(60_000, -8 * HOUR_MS);
    compare(&trust, &[]);
    assert_eq!(trust.level(time()), ClockTrust::Pending);
}

#[test]
fn an_idle_holiday_is_not_downtime() {
    let (machine, trust) = Machine::running();
    machine.pass(10 * 24 * HOUR_MS);
    store(&trust);
    let trust = machine.reboot(HOUR_MS, 0);
    compare(&trust, &[]);
    assert_eq!(trust.level(time()), ClockTrust::Confirmed);
}

#[test]
fn a_running_peer_confirms_the_clock_after_a_long_downtime() {
    let (machine, _) = Machine::running();
    let trust = machine.reboot(10 * 24 * HOUR_MS, 0);
    assert_eq!(trust.level(time()), ClockTrust::Blocked);
    compare(&trust, &[peer(ClockTrust::Blocked, 0, 0), peer(ClockTrust::Confirmed, 0, 0)]);
    assert_eq!(trust.level(time()), ClockTrust::Confirmed);
}

#[test]
fn two_different_operators_must_accept_the_same_clock_in_time() {
    let (machine, trust) = Machine::running();
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::NotNeeded);
    machine.wrong_ms.set(HOUR_MS);
    let other_time = trust.accept("operator/2".to_owned(), START_MS).expect("nothing to store");
    assert_eq!(other_time.outcome(), TimeAcceptance::ClockDiffers);
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting);
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting, "the same person");
    machine.wrong_ms.set(2 * HOUR_MS);
    assert_eq!(machine.accept(&trust, "operator/2"), TimeAcceptance::Waiting, "another step");
    machine.pass(APPROVAL_TIMEOUT_MS + 1);
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting, "too late");
    assert_eq!(machine.error_ms(), 0);
    assert_eq!(machine.accept(&trust, "operator/2"), TimeAcceptance::Accepted);
    assert_eq!(machine.error_ms(), 2 * HOUR_MS);
}

#[test]
fn an_accepted_time_survives_an_immediate_restart() {
    let (machine, mut trust) = Machine::running();
    for wrong_ms in [STEP_MS, 0] {
        machine.wrong_ms.set(wrong_ms);
        assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting);
        assert_eq!(machine.accept(&trust, "operator/2"), TimeAcceptance::Accepted);
        trust = machine.restart();
        assert_eq!(machine.error_ms(), wrong_ms);
    }
}

#[test]
fn an_accepted_downtime_survives_an_immediate_reboot() {
    let (machine, _) = Machine::running();
    let trust = machine.reboot(10 * 24 * HOUR_MS, 0);
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting);
    assert_eq!(machine.accept(&trust, "operator/2"), TimeAcceptance::Accepted);
    assert_eq!(machine.reboot(60_000, 0).blocked_downtime_ms(time()), None);
}

#[test]
fn a_time_that_cannot_be_persisted_is_not_accepted_and_keeps_its_approvals() {
    let (machine, trust) = Machine::running();
    machine.wrong_ms.set(HOUR_MS);
    let obstacle = machine.block_writes();
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting);
    assert!(trust.accept("operator/2".to_owned(), START_MS + HOUR_MS).is_err());
    assert_eq!(machine.error_ms(), 0);
    std::fs::remove_dir(obstacle).expect("removed");
    assert_eq!(machine.accept(&trust, "operator/2"), TimeAcceptance::Accepted);
    assert_eq!(machine.error_ms(), HOUR_MS);
}

#[test]
fn an_earlier_comparison_does_not_replace_an_accepted_time() {
    let (machine, trust) = Machine::running();
    machine.pause();
    compare(&trust, &[peer(ClockTrust::Confirmed, HOUR_MS, 0); 2]);
    machine.wrong_ms.set(HOUR_MS);
    assert_eq!(machine.accept(&trust, "operator/1"), TimeAcceptance::Waiting);
    assert_eq!(machine.accept(&trust, "operator/2"), TimeAcceptance::Accepted);
    store(&trust);
    assert_eq!(machine.error_ms(), HOUR_MS);
}
