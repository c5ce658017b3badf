//! Measures how long the local machine was stalled while a probe ran.
//!
//! One thread repeatedly uses half a millisecond of CPU time, and another syncs a few bytes to
//! disk. Both record when they had to wait, because any busier process must have waited too. This
//! separates interruptions of the registry from those caused by other load on the machine, such as
//! a compiler.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// How long the CPU thread sleeps between samples.
const CPU_SAMPLE_INTERVAL: Duration = Duration::from_millis(20);
/// How long the CPU thread busy-loops in each sample. Without this work, the scheduler would favour
/// the thread over busier threads, and it would miss their stalls.
const WORK: Duration = Duration::from_micros(500);
/// How long the disk thread sleeps between samples.
const DISK_SAMPLE_INTERVAL: Duration = Duration::from_millis(50);
/// The disk counts as stalled if a sync takes longer than this. A disk that is suitable for the
/// Raft log syncs much faster.
const SYNCED_WITHIN: Duration = Duration::from_millis(50);
/// Minimum wait that counts as a stall. Shorter waits are normal scheduling.
const MIN_STALL_DURATION: Duration = Duration::from_millis(5);

/// Counts this process's monitors, to give their files unique names.
static STARTED: AtomicU64 = AtomicU64::new(0);

/// Monitors the machine for stalls until it is dropped.
#[derive(Debug)]
pub struct StallMonitor {
    seen: Arc<StallRecorder>,
    /// The threads exit when these senders are dropped.
    _running: [Sender<()>; 2],
}

/// The intervals in which the machine was stalled, sorted and without overlaps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stalls(Vec<(Instant, Instant)>);

impl StallMonitor {
    /// Starts monitoring the CPU and the disk that contains `folder`.
    ///
    /// # Errors
    /// Fails if a file cannot be created in `folder` or a thread cannot be started.
    pub fn start(folder: &Path) -> io::Result<Self> {
        let number = STARTED.fetch_add(1, Ordering::Relaxed);
        let path = folder.join(format!(".stalls-{}-{number}", std::process::id()));
        let file = File::create_new(&path)?;
        // Unlink the file immediately, so that nothing is left behind. The open handle remains
        // usable.
        fs::remove_file(&path)?;
        let seen = Arc::new(StallRecorder::default());
        let (processors, disk) = (Arc::clone(&seen), Arc::clone(&seen));
        Ok(Self {
            _running: [
                spawn("stalls-processor", move |running| processors.wait_for_processors(&running))?,
                spawn("stalls-disk", move |running| disk.wait_for_disk(&running, &file))?,
            ],
            seen,
        })
    }

    /// Returns the stalls so far.
    #[must_use]
    pub fn stalls(&self) -> Stalls {
        self.seen.stalls(Instant::now())
    }
}

fn spawn(name: &str, work: impl FnOnce(Receiver<()>) + Send + 'static) -> io::Result<Sender<()>> {
    let (running, stopped) = mpsc::channel();
    thread::Builder::new().name(name.to_owned()).spawn(move || work(stopped))?;
    Ok(running)
}

impl Stalls {
    pub(super) fn joined(mut times: Vec<(Instant, Instant)>) -> Self {
        times.sort_unstable();
        let mut joined: Vec<(Instant, Instant)> = Vec::new();
        for (from, until) in times {
            match joined.last_mut() {
                Some((_, last)) if from <= *last => *last = until.max(*last),
                _ => joined.push((from, until)),
            }
        }
        Self(joined)
    }

    /// Returns the total stall time between `from` and `until`.
    #[must_use]
    pub fn within(&self, from: Instant, until: Instant) -> Duration {
        let stalls = self.0.iter();
        let within = stalls.map(|(began, ended)| ((*began).max(from), (*ended).min(until)));
        within.map(|(began, ended)| ended.saturating_duration_since(began)).sum()
    }
}

/// The resource that a monitor thread waits for.
#[derive(Clone, Copy)]
enum Resource {
    Processors,
    Disk,
}

#[derive(Debug, Default)]
struct StallRecorder(Mutex<Waits>);

#[derive(Debug, Default)]
struct Waits {
    past: Vec<(Instant, Instant)>,
    /// For each thread, the time at which its current wait should end.
    due: [Option<Instant>; 2],
}

/// Returns the total time that this thread has waited for a CPU, from Linux's scheduler statistics.
/// Returns `None` if they are unavailable.
fn waited_for_processors() -> Option<Duration> {
    let told = fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    told.split_whitespace().nth(1)?.parse().ok().map(Duration::from_nanos)
}

impl StallRecorder {
    fn wait_for_processors(&self, running: &Receiver<()>) {
        let Some(mut before) = waited_for_processors() else { return };
        loop {
            self.waits().due[Resource::Processors as usize] =
                Some(Instant::now() + CPU_SAMPLE_INTERVAL + WORK);
            if running.recv_timeout(CPU_SAMPLE_INTERVAL) != Err(RecvTimeoutError::Timeout) {
                return;
            }
            let began = Instant::now();
            while began.elapsed() < WORK {
                std::hint::spin_loop();
            }
            let (waited, now) = (waited_for_processors().unwrap_or(before), Instant::now());
            let since = now.checked_sub(waited.saturating_sub(before)).unwrap_or(now);
            self.waits().past.extend(stall(since, now));
            before = waited;
        }
    }

    fn wait_for_disk(&self, running: &Receiver<()>, mut file: &File) {
        let mut write = || file.write_all(&[0; 64]).and_then(|()| file.sync_data());
        while running.recv_timeout(DISK_SAMPLE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            // A write error, such as a full disk, is not a stall.
            let _ = self.waited(Resource::Disk, SYNCED_WITHIN, &mut write);
        }
    }

    /// Runs `ask`, and records any time beyond `at_most` as a stall.
    fn waited<T>(&self, of: Resource, at_most: Duration, ask: impl FnOnce() -> T) -> T {
        let due = Instant::now() + at_most;
        self.waits().due[of as usize] = Some(due);
        let answer = ask();
        let mut waits = self.waits();
        waits.due[of as usize] = None;
        waits.past.extend(stall(due, Instant::now()));
        answer
    }

    fn stalls(&self, now: Instant) -> Stalls {
        let waits = self.waits();
        let under_way = waits.due.iter().flatten().filter_map(|due| stall(*due, now));
        Stalls::joined(waits.past.iter().copied().chain(under_way).collect())
    }

    fn waits(&self) -> MutexGuard<'_, Waits> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn stall(due: Instant, done: Instant) -> Option<(Instant, Instant)> {
    (done.saturating_duration_since(due) >= MIN_STALL_DURATION).then_some((due, done))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_two_waits_share_counts_once_and_only_within_the_window() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let times = [(50, 60), (10, 30), (20, 40), (22, 25)];
        let stalls = Stalls::joined(times.map(|(from, until)| (at(from), at(until))).to_vec());
        let within = |from, until| stalls.within(at(from), at(until)).as_millis();
        assert_eq!((within(0, 100), within(35, 55), within(40, 50)), (40, 10, 0));
        assert_eq!((within(15, 20), within(70, 80), within(55, 15)), (5, 0, 0));
        assert_eq!(Stalls::default().within(start, at(9)), Duration::ZERO);
    }

    #[test]
    fn who_waits_for_long_has_met_a_stall_also_while_it_lasts() {
        let seen = StallRecorder::default();
        let start = Instant::now();
        let at_most = Duration::from_secs(3_600);
        assert_eq!(seen.waited(Resource::Disk, at_most, || 7), 7);
        assert_eq!(seen.stalls(start + at_most), Stalls::default(), "in time");

        let during = seen.waited(Resource::Disk, Duration::ZERO, || {
            thread::sleep(2 * MIN_STALL_DURATION);
            // The other thread is not stalled meanwhile.
            seen.waited(Resource::Processors, at_most, || ());
            seen.stalls(Instant::now())
        });
        let end = Instant::now();
        assert!(during.within(start, end) >= 2 * MIN_STALL_DURATION, "{during:?}");
        let stalls = seen.stalls(end + at_most);
        assert!(stalls.within(start, end) >= during.within(start, end), "{stalls:?}");
        assert_eq!(stalls.within(end, end + at_most), Duration::ZERO, "it is over");
    }

    #[test]
    fn a_monitor_that_is_gone_leaves_neither_threads_nor_files() {
        let folder = tempfile::tempdir().expect("a folder");
        let monitor = StallMonitor::start(folder.path()).expect("it starts");
        let seen = Arc::downgrade(&monitor.seen);
        assert_eq!(seen.strong_count(), 3);
        drop(monitor);
        while seen.strong_count() > 0 {
            thread::yield_now();
        }
        assert_eq!(fs::read_dir(folder.path()).expect("there").count(), 0);
        StallMonitor::start(&folder.path().join("none")).expect_err("no such folder");
    }
}
