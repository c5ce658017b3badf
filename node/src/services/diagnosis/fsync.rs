//! Measures how long the data folder's disk takes to make a small write durable.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use registry_proto::registry::HostFinding;
use rustix::fs::{Mode, OFlags, open};

use super::code::Code;
use super::messages;

const SAMPLES: usize = 21;
/// On a slow disk, the measurement ends after this time with fewer samples.
const MEASUREMENT_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the median duration of an fsync, and a finding if it exceeds `limit` or is unknown.
pub(super) fn check(folder: &Path, limit: Duration) -> (Option<Duration>, Option<HostFinding>) {
    let path = folder.display();
    match measure(folder) {
        Ok(median) => {
            let (median_ms, limit_ms) =
                (format!("{:.1}", median.as_secs_f64() * 1e3), limit.as_millis());
            let cause = messages::fsync_slow(path, median_ms, limit_ms);
            (Some(median), (median > limit).then(|| Code::FsyncSlow.because(cause)))
        }
        Err(error) => {
            let cause = messages::fsync_not_checked(path, error);
            (None, Some(Code::FsyncNotChecked.because(cause)))
        }
    }
}

/// Appends to a file that has no name. The folder therefore stays unchanged, even if this process
/// is killed.
fn measure(folder: &Path) -> io::Result<Duration> {
    let flags = OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC;
    let mut file = File::from(open(folder, flags, Mode::RUSR | Mode::WUSR)?);
    let (started, mut samples) = (Instant::now(), Vec::new());
    loop {
        file.write_all(&[0x55; 4_096])?;
        let written = Instant::now();
        file.sync_data()?;
        samples.push(written.elapsed());
        if samples.len() == SAMPLES || started.elapsed() > MEASUREMENT_TIMEOUT {
            samples.sort_unstable();
            return Ok(samples[samples.len() / 2]);
        }
    }
}
