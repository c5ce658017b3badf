//! Waits for a province's approved files, because each step builds on the steps before it.
//!
//! An approval returns before its file is applied. Rows that were prepared or checked in that time
//! would be compared with half-changed books, so firms would be missing or wrongly refused.

use std::time::Duration;

use anyhow::{Result, bail};
use registry_client::proto::{ComplianceFile, Consistency, FileState};
use registry_client::{ClientError, ReadClient};
use registry_command_context::notes;
use registry_presentation::say;
use tokio::time::{Instant, sleep};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The registry applies the files of all provinces in the order of their approval. This timeout
/// therefore allows for several large files of other provinces that were approved earlier.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(600);

/// Returns when the registry has applied every approved file of the province.
pub(super) async fn wait_until_applied(reads: &ReadClient, province: u32) -> Result<()> {
    wait(|| reads.all_files(province, Consistency::Linearizable)).await
}

async fn wait<Files>(files: impl Fn() -> Files) -> Result<()>
where
    Files: Future<Output = Result<Vec<ComplianceFile>, ClientError>>,
{
    let (mut progress, mut progressed_at) = (Vec::new(), Instant::now());
    loop {
        let applying = files().await?.into_iter().filter(|it| it.state() == FileState::Applying);
        let current: Vec<_> = applying.map(|it| (it.file_id, it.applied_parts)).collect();
        let Some(&(id, _)) = current.first() else { return Ok(()) };
        if progress.is_empty() {
            notes::tell(&say!("waiting until the registry has applied the approved file {id}"));
        }
        if current != progress {
            (progress, progressed_at) = (current, Instant::now());
        } else if progressed_at.elapsed() >= PROGRESS_TIMEOUT {
            bail!(say!(
                "this command did nothing, because the approved file {id} is still not applied; \
                 check `cluster status`, and run the command again later"
            ));
        }
        sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Waits for a file that is applied after an hour, with one part in each `part_time`. Returns
    /// the result and the minutes that it waited.
    async fn wait_for_parts_of(part_time: Duration) -> (Result<()>, u64) {
        let started = Instant::now();
        let result = wait(|| async {
            let is_applied = started.elapsed() >= Duration::from_secs(3_600);
            let state = if is_applied { FileState::Applied } else { FileState::Applying };
            let parts = started.elapsed().as_secs() / part_time.as_secs();
            let applied_parts = parts.try_into().expect("a small number");
            let file = ComplianceFile { file_id: 7, applied_parts, ..Default::default() };
            let uploaded = ComplianceFile { state: FileState::Uploaded.into(), ..file.clone() };
            Ok(vec![uploaded, ComplianceFile { state: state.into(), ..file }])
        })
        .await;
        (result, started.elapsed().as_secs() / 60)
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_lasts_as_long_as_the_file_makes_progress() {
        let (result, minutes) = wait_for_parts_of(PROGRESS_TIMEOUT / 2).await;
        assert_eq!((result.ok(), minutes), (Some(()), 60));

        let (result, minutes) = wait_for_parts_of(PROGRESS_TIMEOUT * 2).await;
        let error = result.expect_err("the file is stalled").to_string();
        assert!(error.contains("file 7 is still not applied"), "{error}");
        assert_eq!(minutes, 10);
    }
}
