//! Decides when a node trusts its wall clock. `env::trusted_clock` keeps the time in between.
//!
//! A node that has just booted has no reference, and follows its wall clock. The first of these
//! events gives it a reference:
//!
//! - A confirmed peer shows the same time.
//! - A confirmed peer holds after a step, and has the same wall clock. This node then adopts the
//!   peer's trusted time, so that rebooting the nodes one by one does not let the step in.
//! - A majority of the voters shows the same time, and the time passes the downtime guard.
//! - Two operators accept the time.
//!
//! The downtime guard compares the clock with the last time that the node knew before it stopped.
//! A node that fails the guard is blocked: it issues no timestamps.
//!
//! A node that holds returns to its stepped wall clock if two operators accept that clock. It also
//! returns if its wall clock and the trusted times of confirmed peers form a majority of the voters.
//! The steady clock was wrong in that case, as after a pause of a virtual machine.
//!
//! A node that takes its time from peers also takes their reference. Otherwise each node would start
//! a new allowance at the limit of its peers' allowance, and a slow error could grow without bound.
//!
//! When a hold ends, the node writes the new reference to the file `clock` before it uses that
//! reference. Otherwise, a restart could bring back the wrong time after its alarm has ended.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use registry_proto::peer::ClockTrust;
use registry_proto::registry::{AcceptTimeReply, TimeAcceptance};
use registry_proto::storage::StoredClock;

use super::clock::{ComparedClock, time};
use super::offsets::{Offsets, PeerClock};
use super::stored;
use crate::config::Config;
use crate::env::{self, Reference, TrustedClock, TrustedTime};

/// Interval for checking whether the file `clock` is out of date.
const STORE_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Delay before a failed write of the file `clock` is retried.
const STORE_RETRY_DELAY: Duration = Duration::from_secs(60);
/// The file `clock` is written at least this often, so an idle registry does not look like downtime.
const STORE_INTERVAL_MS: i64 = 600_000;
/// The file `clock` is also written when the trusted time has been corrected by more than this.
const STORED_ERROR_MS: u64 = 1_000;
/// Largest difference between the time that an operator states and the wall clock. It leaves time
/// to type the command.
const STATED_ERROR_MS: u64 = 300_000;
/// The second operator must approve within this time after the first operator.
const APPROVAL_TIMEOUT_MS: i64 = 900_000;

/// One operator's statement that the wall clock was correct at one moment.
struct Approval {
    operator: String,
    time: TrustedTime,
}

/// The rules and the state with which a node decides whether to trust its wall clock.
pub(in crate::raft) struct Trust {
    /// Two clocks agree if they differ by at most this much.
    agreement_ms: u64,
    step_limit_ms: i64,
    /// The downtime guard. `None` if it is off, or if the node knows of no earlier time.
    guard: Option<Guard>,
    rehearsed_offset_ms: i64,
    /// Identifies the boot in the file `clock`. Empty if the boot is unknown.
    boot_id: String,
    data_dir: PathBuf,
    approvals: Mutex<Vec<Approval>>,
    /// The reading that the latest comparison has verified during a hold, and how far the peers'
    /// reference is ahead of its wall clock. The hold ends when
    /// [`store`] has persisted it, so that a slow disk does not delay the comparisons.
    verified: Mutex<Option<(TrustedTime, i64)>>,
    /// Held while the file `clock` is written, so that no older reference overwrites a newer one.
    file_lock: Mutex<()>,
}

#[derive(Clone, Copy)]
struct Guard {
    limit_ms: i64,
    /// The offset that a correct wall clock would have if the node had restarted instantly.
    earliest_offset_ms: i64,
}

impl Guard {
    /// Returns how long the node was down according to its wall clock.
    fn downtime_ms(self, time: TrustedTime) -> i64 {
        time.reading.offset_ms().saturating_sub(self.earliest_offset_ms)
    }
}

impl Trust {
    /// Reads the file `clock`, and restores the reference if the file was written in this boot.
    pub(in crate::raft) fn open(
        config: &Config,
        boot_id: Option<String>,
        ledger_time_ms: i64,
    ) -> Self {
        let (now, raft) = (time(), &config.raft);
        let stored = stored::read(&config.node.data_dir).unwrap_or_default();
        let limit = |ms: u64| i64::try_from(ms).ok().filter(|ms| *ms > 0);
        let known_ms = stored.trusted_ms.max(ledger_time_ms);
        let earliest_offset_ms = known_ms.saturating_sub(now.reading.steady_ms);
        let guard = limit(raft.clock_downtime_limit_ms).filter(|_| known_ms > 0);
        let trust = Self {
            agreement_ms: raft.clock_ahead_limit_ms,
            step_limit_ms: limit(raft.clock_step_limit_ms).unwrap_or(i64::MAX),
            guard: guard.map(|limit_ms| Guard { limit_ms, earliest_offset_ms }),
            rehearsed_offset_ms: config.clock_offset_ms,
            // A start with another `--clock-offset-ms` rehearses a boot with another clock.
            boot_id: boot_id
                .map_or_else(String::new, |id| format!("{id}{:+}", config.clock_offset_ms)),
            data_dir: config.node.data_dir.clone(),
            approvals: Mutex::default(),
            verified: Mutex::default(),
            file_lock: Mutex::default(),
        };
        let is_same_boot = !stored.boot_id.is_empty()
            && stored.boot_id == trust.boot_id
            && stored.steady_ms <= now.reading.steady_ms;
        if is_same_boot && !now.is_confirmed {
            let reference = Reference {
                limit_ms: trust.step_limit_ms,
                expected_offset_ms: stored.reference_offset_ms,
                trusted_offset_ms: stored.trusted_offset_ms,
                steady_ms: stored.steady_ms,
            };
            env::with_trusted_clock(|clock| clock.set_reference(reference));
        }
        trust
    }

    /// Returns the downtime that the wall clock shows, if the guard blocks this node.
    pub(in crate::raft) fn blocked_downtime_ms(&self, time: TrustedTime) -> Option<i64> {
        let guard = self.guard.filter(|_| !time.is_confirmed)?;
        Some(guard.downtime_ms(time)).filter(|downtime_ms| *downtime_ms > guard.limit_ms)
    }

    /// Returns whether peers can use this node's time as a reference.
    pub(in crate::raft) fn level(&self, time: TrustedTime) -> ClockTrust {
        match self.blocked_downtime_ms(time) {
            Some(_) => ClockTrust::Blocked,
            None if time.is_confirmed => ClockTrust::Confirmed,
            None => ClockTrust::Pending,
        }
    }

    /// Returns the reference whose trusted time is `trusted_ms` ahead of the wall clock of `time`,
    /// and whose expected time is `expected_ms` ahead of that clock.
    ///
    /// The reference comes from the reading that was verified and not from a new reading, because
    /// the wall clock may have stepped since.
    fn reference_from(&self, time: TrustedTime, trusted_ms: i64, expected_ms: i64) -> Reference {
        let offset_ms = time.reading.offset_ms() - self.rehearsed_offset_ms;
        Reference {
            limit_ms: self.step_limit_ms,
            expected_offset_ms: offset_ms.saturating_add(expected_ms),
            trusted_offset_ms: offset_ms.saturating_add(trusted_ms),
            steady_ms: time.reading.steady_ms,
        }
    }

    /// Gives a node its first reference. It can be persisted later, because a node that restarts
    /// without a reference finds one in the same way again.
    fn confirm(&self, time: TrustedTime, trusted_ms: i64, expected_ms: i64) {
        let reference = self.reference_from(time, trusted_ms, expected_ms);
        env::with_trusted_clock(|clock| clock.set_reference(reference));
    }

    /// Persists the wall clock of `time` as the trusted time, and then uses it. Blocks on the disk.
    /// The caller holds `file_lock`.
    fn adopt_wall_clock(&self, time: TrustedTime, expected_ms: i64) -> io::Result<()> {
        *self.verified.lock() = None;
        let reference = self.reference_from(time, 0, expected_ms);
        let adopted = TrustedTime { now_ms: time.reading.wall_ms, ..time };
        stored::write(&self.data_dir, &self.file_content(reference, adopted))?;
        env::with_trusted_clock(|clock| clock.set_reference(reference));
        Ok(())
    }

    fn agree(&self, one_ms: i64, other_ms: i64) -> bool {
        one_ms.abs_diff(other_ms) <= self.agreement_ms
    }

    /// Takes the reference from a confirmed peer, if this node has no reference. `asked` is this
    /// node's time at the start of the comparison.
    pub(super) fn hear(&self, asked: TrustedTime, peer: PeerClock) {
        if peer.trust != ClockTrust::Confirmed || time().is_confirmed {
            return;
        }
        if self.agree(peer.later_ms, 0) || self.agree(peer.later_ms.saturating_add(peer.step_ms), 0)
        {
            // The node follows its wall clock from now on if that clock is within the allowance.
            self.confirm(asked, peer.later_ms, peer.reference_ms());
        }
    }

    /// Trusts the wall clock if a finished comparison supports it. `own` is this node's id.
    pub(super) fn conclude(&self, asked: TrustedTime, offsets: &Offsets, own: u64) {
        let mut agreeing = offsets.voting_peers();
        agreeing.retain(|peer| self.agree(peer.later_ms, asked.step_ms()));
        let expected_ms = |peer: &PeerClock| peer.reference_ms().saturating_sub(asked.step_ms());
        let is_trusted = if asked.is_confirmed {
            agreeing.retain(|peer| {
                peer.trust == ClockTrust::Confirmed
                    && expected_ms(peer).saturating_abs() <= self.step_limit_ms
            });
            asked.step_ms() != 0 && !agreeing.is_empty()
        } else {
            // A node without a guard must not confirm a time that its peers' guards refuse.
            agreeing.retain(|peer| self.guard.is_some() || peer.trust != ClockTrust::Blocked);
            !time().is_confirmed && self.is_plausible(asked)
        };
        let is_verified = is_trusted && offsets.is_most_with(own, agreeing.len());
        if asked.is_confirmed {
            let farthest = agreeing.iter().map(expected_ms).max_by_key(|ms| ms.saturating_abs());
            *self.verified.lock() = is_verified.then_some(asked).zip(farthest);
        } else if is_verified {
            self.confirm(asked, 0, 0);
        }
    }

    /// Returns whether the guard allows a clock to become the reference. A clock that is earlier
    /// than the last known time does not block writes, because it cannot advance ledger time. It is
    /// not confirmed either, so that its correction does not count as a step.
    fn is_plausible(&self, time: TrustedTime) -> bool {
        self.guard.is_none_or(|guard| {
            let downtime_ms = guard.downtime_ms(time);
            downtime_ms <= guard.limit_ms && self.agree(downtime_ms.min(0), 0)
        })
    }

    /// Records an operator's statement that the time is `stated_ms`, and trusts the wall clock once
    /// two operators have made such a statement. Blocks on the disk.
    ///
    /// # Errors
    /// If the file `clock` cannot be written. The node then keeps its time and the approvals.
    pub(super) fn accept(&self, operator: String, stated_ms: i64) -> io::Result<AcceptTimeReply> {
        // Read the time after taking the lock, because another call may have just ended the hold.
        let mut approvals = self.approvals.lock();
        let now = time();
        // An approval is for one setting of the wall clock, and does not cover a later step.
        approvals.retain(|Approval { time, .. }| {
            now.reading.steady_ms - time.reading.steady_ms <= APPROVAL_TIMEOUT_MS
                && self.agree(time.reading.offset_ms(), now.reading.offset_ms())
        });
        let outcome = if stated_ms.abs_diff(now.reading.wall_ms) > STATED_ERROR_MS {
            TimeAcceptance::ClockDiffers
        } else if now.is_confirmed && now.step_ms() == 0 {
            TimeAcceptance::NotNeeded
        } else {
            approvals.retain(|approval| approval.operator != operator);
            approvals.push(Approval { operator, time: now });
            if approvals.len() < 2 { TimeAcceptance::Waiting } else { TimeAcceptance::Accepted }
        };
        let approved_by: Vec<String> = approvals.iter().map(|it| it.operator.clone()).collect();
        if outcome == TimeAcceptance::Accepted {
            let _writing = self.file_lock.lock();
            self.adopt_wall_clock(now, 0)?;
            let step_ms = now.step_ms();
            tracing::warn!(?approved_by, step_ms, "two operators have accepted this node's clock");
            approvals.clear();
        }
        Ok(AcceptTimeReply { outcome: outcome.into(), clock_ms: now.reading.wall_ms, approved_by })
    }

    /// Returns the content that the file `clock` should have, or `None` without a reference.
    fn to_store(&self) -> Option<StoredClock> {
        let now = time();
        let reference = env::with_trusted_clock(TrustedClock::reference)?;
        now.is_confirmed.then(|| self.file_content(reference, now))
    }

    fn file_content(&self, reference: Reference, now: TrustedTime) -> StoredClock {
        StoredClock {
            boot_id: self.boot_id.clone(),
            steady_ms: now.reading.steady_ms,
            reference_offset_ms: reference.expected_offset_ms,
            trusted_offset_ms: reference.trusted_offset_ms,
            trusted_ms: now.now_ms,
        }
    }

    /// Ends a hold if the wall clock has been verified, and updates the file `clock`. Returns the
    /// content that it wrote, or `None` without a reference. Blocks on the disk.
    fn persist(&self) -> io::Result<Option<StoredClock>> {
        let _writing = self.file_lock.lock();
        let verified = *self.verified.lock();
        if let Some((time, expected_ms)) = verified {
            self.adopt_wall_clock(time, expected_ms)?;
        }
        let Some(content) = self.to_store() else { return Ok(None) };
        stored::write(&self.data_dir, &content)?;
        Ok(Some(content))
    }
}

/// Keeps the file `clock` up to date until the node stops.
pub(in crate::raft) async fn store(clock: Arc<ComparedClock>) {
    let mut written: Option<StoredClock> = None;
    loop {
        tokio::time::sleep(STORE_CHECK_INTERVAL).await;
        let Some(next) = clock.trust.to_store() else { continue };
        let is_current = written.as_ref().is_some_and(|last| {
            next.steady_ms - last.steady_ms < STORE_INTERVAL_MS
                && next.trusted_offset_ms.abs_diff(last.trusted_offset_ms) <= STORED_ERROR_MS
        });
        if is_current && clock.trust.verified.lock().is_none() {
            continue;
        }
        let clock = Arc::clone(&clock);
        match env::blocking(move || clock.trust.persist()).await {
            Ok(Ok(content)) => written = content,
            Ok(Err(error)) => {
                tracing::warn!(%error, "cannot persist the trusted time");
                tokio::time::sleep(STORE_RETRY_DELAY).await;
            }
            // The runtime is shutting down.
            Err(_) => return,
        }
    }
}

#[cfg(test)]
#[path = "trust_tests.rs"]
pub(super) mod tests;
