//! The commands of `docs/getting-started/first-hour.md` work as written.

use crate::tutorial;

#[tokio::test]
async fn the_first_hour_runs_as_written() -> anyhow::Result<()> {
    let page = include_str!("../../../docs/getting-started/first-hour.md");
    tutorial::run("first-hour", "--rtt-ms 2", page).await
}
