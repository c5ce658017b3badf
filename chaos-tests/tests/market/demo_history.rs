//! What `demo --keep` leaves on the price board, of the sample days and of days that are brought.

use std::fs;
use std::path::Path;
use std::process::Output;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::{find_binary, repository_root};
use registry_chaos_tests::sample_day::{FIGURES, must_show};
use registry_chaos_tests::scratch::{self, LeftRunning};
use registry_client::proto::{Candle, ListCandlesRequest};
use registry_client::{Cluster, Identity, ReadClient};
use registry_market_files::sample::read_published_days;
use tokio::process::Command;

/// Out of order; two instruments on the busiest day, a day without a trade, and a close of 51
/// that one generated day must lead to 52.
const BROUGHT: &str = "\
日期,品种,前收盘价,开盘价,最高价,最低价,收盘价,挂牌成交量,挂牌成交额,大宗成交量,大宗成交额
2024/3/8,CEA22,52,,,,52,0,0,0,0
2024/3/4,CEA22,50,50,50,50,50,10,500,0,0
2024/3/5,CEA22,50,51,51,51,51,20,1020,0,0
2024/3/5,CEA21,70,70,72,70,71,3000,213000,100000,6900000
";

/// Made up, like those above: auctions on the busiest day and on another, and after each of two
/// gaps a previous close that no days lead to.
const WITH_AUCTIONS: &str = "\
date,previous_close_yuan,open_yuan,high_yuan,low_yuan,close_yuan,listed_tco2e,listed_yuan,block_tco2e,block_yuan,instrument,auction_tco2e,auction_yuan
2025-03-03,50.00,50.00,50.00,50.00,50.00,10,500.00,0,0.00,CEA-2023,1000,48000.07
2025-03-05,80.00,80.00,80.00,80.00,80.00,20,1600.00,0,0.00,CEA-2023,130000,9999999.99
2025-03-07,40.00,,,,40.00,0,0.00,0,0.00,CEA-2023,0,0.00
";

async fn demo(folder: &Path, options: &[&str]) -> anyhow::Result<Output> {
    let mut demo = Command::new(find_binary("demo", "REGISTRY_DEMO_BIN")?);
    demo.current_dir(folder).env("REGISTRYCTL_CONFIG", folder.join("contexts.toml"));
    demo.args(["--skip", "years"]);
    demo.args(["--keep", "--firms", "60", "--single-node", "--work-dir"]);
    Ok(demo.arg(folder.join("work")).args(options).output().await?)
}

/// Runs it, holds the board against what it says was published, and answers that file.
async fn kept(folder: &Path, options: &[&str]) -> anyhow::Result<(ReadClient, String)> {
    let done = demo(folder, options).await?;
    let [shown, told] = [&done.stdout, &done.stderr].map(|text| String::from_utf8_lossy(text));
    ensure!(done.status.success() && shown.contains("registryctl console"), "{shown}{told}");
    let configuration = fs::read_to_string(folder.join("work/sh-1.toml"))?;
    let listen = configuration.lines().find(|line| line.starts_with("client_listen"));
    let node = listen.and_then(|line| line.split('"').nth(1)).context("a node's address")?;
    let identity = Identity::from_pki(&folder.join("work/pki"), "registry-officer-1")?;
    let reads = ReadClient::new(Cluster::new([node], identity).connector()?);
    let published = fs::read_to_string(folder.join("work/published-days.csv"))?;
    for day in read_published_days(published.as_bytes())?.rows {
        must_show(&reads, &day).await?;
    }
    Ok((reads, published))
}

async fn candles(reads: &ReadClient, instrument: &str) -> anyhow::Result<Vec<Candle>> {
    let request = ListCandlesRequest { instrument: instrument.to_owned(), ..Default::default() };
    Ok(reads.all_candles(request).await?.1)
}

#[tokio::test]
async fn the_board_has_every_sample_day_and_trades_up_to_its_latest_day() -> anyhow::Result<()> {
    let folder = scratch::folder("demo-history")?;
    let _left = LeftRunning(folder.join("work"));
    fs::create_dir_all(&folder)?;
    let (reads, published) = kept(&folder, &["--history-days", "8"]).await?;
    assert_eq!(published, fs::read_to_string(repository_root().join(FIGURES))?);
    for instrument in ["CEA-2020", "CEA-2024", "CEA-2025"] {
        let candles = candles(&reads, instrument).await?;
        let recent = &candles[candles.len() - 8..];
        assert!(recent.iter().all(|candle| candle.volume_tco2e > 0), "{instrument}: {recent:?}");
    }
    Ok(())
}

#[tokio::test]
async fn days_that_are_brought_are_settled() -> anyhow::Result<()> {
    let folder = scratch::folder("demo-figures")?;
    let _left = LeftRunning(folder.join("work"));
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("days.csv"), BROUGHT)?;
    let (reads, published) = kept(&folder, &["--figures", "days.csv"]).await?;
    assert_eq!(published.lines().count(), BROUGHT.lines().count(), "{published}");
    let candles = candles(&reads, "CEA-2022").await?;
    let dates: Vec<&str> = candles.iter().map(|candle| candle.date.as_str()).collect();
    assert_eq!(dates, ["2024-03-04", "2024-03-05", "2024-03-07", "2024-03-08"]);
    Ok(())
}

#[tokio::test]
async fn days_are_settled_with_their_auctions_and_across_gaps() -> anyhow::Result<()> {
    let folder = scratch::folder("demo-auctions")?;
    let _left = LeftRunning(folder.join("work"));
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("days.csv"), WITH_AUCTIONS)?;
    let (reads, published) = kept(&folder, &["--figures", "days.csv"]).await?;
    assert_eq!(published, WITH_AUCTIONS);
    let candles = candles(&reads, "CEA-2023").await?;
    let tonnes: Vec<i64> = candles.iter().map(|candle| candle.volume_tco2e).collect();
    assert_eq!(tonnes, [1_010, 130_020, 0]);
    Ok(())
}

#[tokio::test]
async fn a_file_is_refused_before_the_work_folder_is_touched() -> anyhow::Result<()> {
    let folder = scratch::folder("demo-refused")?;
    let _left = LeftRunning(folder.join("work"));
    fs::create_dir_all(folder.join("work"))?;
    fs::write(folder.join("work/days.csv"), BROUGHT)?;
    fs::write(folder.join("days.csv"), BROUGHT.replace("3/8", "3/6"))?;
    let cases = [
        ("days.csv", "days.csv: line 2, column previous_close_yuan: 52.00 cannot follow 51.00"),
        ("work/days.csv", "is in the work folder"),
    ];
    for (file, expected) in cases {
        let done = demo(&folder, &["--figures", file]).await?;
        let told = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.code() == Some(1) && told.contains(expected), "{told}");
        assert!(folder.join("work/days.csv").exists());
    }
    Ok(())
}
