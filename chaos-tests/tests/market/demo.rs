//! The demonstration shows all of its acts, on any published day.

use registry_chaos_tests::cluster::find_binary;
use registry_chaos_tests::scratch;
use tokio::process::Command;

/// The dearest day of 2021, the cheapest with few firms, and blocks only of another instrument:
/// prices and quantities of every act must follow from the day. One run has strict controls.
const RUNS: [&[&str]; 3] = [
    &["--day", "2021-07-21"],
    &["--day", "2021-09-30", "--firms", "60", "--controls", "strict"],
    &["--day", "2026-03-18", "--firms", "60"],
];
/// Of the years 2023 to 2025, which are the same whatever the day.
const YEARS: [&str; 12] = [
    "2024-12-31",
    "the firm gets 200,000 t and still owes 0 t",
    "one tonne more than 5 %: CCER_SHARE",
    "while that registry is down: 61,728 t stay open; 0 t once it has cancelled them",
    "meets arrears of 1,000 t with allowances of 2024",
    "the firm gets 0 t and still owes 200,000 t",
    "helps with 200,000 t",
    "gets no limit: DEADLINE_MISSED",
    "sold 20,001 t net and held 36,000 t on 2025-12-31: it may carry 36,000 t over until 2026-06-10",
    "36,000 t of CEA-2025 are carried over",
    "2026-12-31",
    "185,184 t met obligations and as many are cancelled there",
];

#[tokio::test]
async fn every_act_is_shown_whatever_the_day() -> anyhow::Result<()> {
    for (number, options) in RUNS.into_iter().enumerate() {
        let demo = find_binary("demo", "REGISTRY_DEMO_BIN")?;
        let done = Command::new(&demo)
            .args(options)
            .args(["--rtt-ms", "2", "--free-ports", "--work-dir"])
            .arg(scratch::folder(&format!("demo-{number}"))?)
            .output()
            .await?;
        let shown = String::from_utf8_lossy(&done.stdout);
        let told = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.success(), "{options:?}: {shown}{told}");
        for part in [
            "INSUFFICIENT_HOLDING",
            "a margin call",
            "the bank releases all of it",
            "every firm surrenders",
            "add up to every holding, balance and obligation",
        ]
        .into_iter()
        .chain(YEARS)
        {
            assert!(shown.contains(part), "{options:?} lack {part:?}: {shown}");
        }
        let is_quick_build = demo.parent().is_some_and(|profile| profile.ends_with("debug"));
        assert_eq!(shown.contains("largely unoptimized"), is_quick_build, "{shown}");
        assert_eq!(shown.matches("  audit: ").count(), 2, "{options:?}: {shown}");
    }
    Ok(())
}
