//! The commands of `docs/getting-started/first-hour.md` work as written.

use crate::tutorial;

#[tokio::test]
async fn the_first_hour_runs_as_written() -> anyhow::Result<()> {
    tutorial::run("first-hour", include_str!("../../../docs/getting-started/first-hour.md")).await
}
