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
    "the firm receives 200,000 t and still owes 0 t",
    "one tonne more than the 5% cap, and is rejected: CCER_SHARE",
    "is down: the shortfall is 61,728 t, and 0 t once that registry cancels the CCER",
    "pays arrears of 1,000 t with 2024 allowances",
    "the firm receives 0 t and still owes 200,000 t",
    "surrenders 200,000 t on the firm's behalf",
    "may not carry allowances over: DEADLINE_MISSED",
    "sold 20,001 t net and held 36,000 t on 2025-12-31, so it may carry over 36,000 t until \
     2026-06-10",
    "36,000 t are carried over into CEA-2025",
    "2026-12-31",
    "185,184 t were surrendered here and cancelled in the CCER registry",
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
            "the bank releases the pledge",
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
