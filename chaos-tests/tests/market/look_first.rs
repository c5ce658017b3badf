//! Steps with consequences look first, on the command line as people type it: a wrong file
//! disputes no day, and whoever approves is told who loses what.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout, find_binary};
use registry_chaos_tests::market::{Market, open_day};
use registry_chaos_tests::scratch;
use registry_client::amount::parse_fen;
use registry_client::proto::{Trade, TradeKind};
use registry_client::sample::{self, SampleTrade, write_trades};
use serde_json::Value;

const DATE: &str = "2021-12-16";
const DAY_BEFORE: &str = "2021-12-15";
const RTT: Duration = Duration::from_millis(2);
const TRADES: u64 = 60;
const OFFICER: &str = "registry-officer-1";
const EXCHANGE: &str = "exchange-sh";

/// What a command ended with.
struct Ended {
    exit_code: Option<i32>,
    answer: Value,
    error: Value,
}

impl Ended {
    fn done(self) -> Value {
        assert_eq!(self.exit_code, Some(0), "{:#}", self.error);
        self.answer
    }

    /// Refused with this exit code, in a message that says all of this.
    fn refused(&self, exit_code: i32, told: &[&str]) {
        assert_eq!(self.exit_code, Some(exit_code), "{:#}{:#}", self.answer, self.error);
        let error = self.error.to_string();
        for part in told {
            assert!(error.contains(part), "{part} is not in {:#}", self.error);
        }
    }
}

struct Desk<'a> {
    cluster: &'a Cluster,
}

impl Desk<'_> {
    async fn run(&self, user: &str, arguments: &[&str]) -> anyhow::Result<Ended> {
        let mut command =
            tokio::process::Command::new(find_binary("registryctl", "REGISTRYCTL_BIN")?);
        let plan = self.cluster.plan();
        command.args(["--output", "json", "--endpoints", &plan.endpoints().join(",")]);
        command.arg("--identity").arg(plan.pki_dir().join(user)).args(arguments);
        let ended = command.output().await.context("running registryctl")?;
        let json = |of: &[u8]| serde_json::from_slice(of).unwrap_or(Value::Null);
        let (answer, error) = (json(&ended.stdout), json(&ended.stderr));
        Ok(Ended { exit_code: ended.status.code(), answer, error })
    }

    /// A step of the exchange with a file.
    async fn with_file(&self, step: &str, file: &Path, more: &[&str]) -> anyhow::Result<Ended> {
        let file = file.to_str().context("a name of text")?;
        let arguments = ["day", step, "--date", DATE, "--trades", file];
        self.run(EXCHANGE, &[&arguments, more].concat()).await
    }

    async fn state(&self) -> anyhow::Result<String> {
        let day = self.run(OFFICER, &["day", "show", "--date", DATE]).await?.done();
        Ok(day["state"].as_str().unwrap_or_default().to_owned())
    }

    fn write(&self, name: &str, trades: &[Trade]) -> anyhow::Result<PathBuf> {
        let path = self.cluster.plan().work_dir().join(name);
        let trades: Vec<SampleTrade> = trades.iter().map(in_file).collect::<Result<_, _>>()?;
        write_trades(std::fs::File::create(&path)?, &trades)?;
        Ok(path)
    }
}

fn in_file(trade: &Trade) -> anyhow::Result<SampleTrade> {
    Ok(SampleTrade {
        trade_number: trade.trade_number,
        kind: match trade.kind() {
            TradeKind::Block => sample::TradeKind::Block,
            _ => sample::TradeKind::Listed,
        },
        instrument: trade.instrument.clone(),
        buyer_account: trade.buyer_account,
        seller_account: trade.seller_account,
        buyer_bank: trade.buyer_bank,
        seller_bank: trade.seller_bank,
        quantity_tco2e: trade.quantity_tco2e,
        price_fen: parse_fen(&trade.price_yuan)?,
        traded_at_ms: trade.traded_at_ms,
    })
}

/// Files that are not the stream's: refused with the row, and the right one goes on.
async fn the_stream(desk: &Desk<'_>, trades: &[Trade], right: &Path) -> anyhow::Result<()> {
    // No chunk of a file is taken if a later row cannot be.
    let mut mixed = trades.to_vec();
    mixed[40].traded_at_ms -= 24 * 3_600_000;
    let mixed = desk.write("mixed.csv", &mixed)?;
    let refused = desk.with_file("submit", &mixed, &["--chunk-trades", "10"]).await?;
    refused.refused(3, &["TRADE_TIME", "line 42 of", "nothing was sent"]);
    let day = desk.run(OFFICER, &["day", "show", "--date", DATE]).await?.done();
    assert_eq!(day["chunk_count"], 0, "{day:#}");

    let half = desk.write("half.csv", &trades[..20])?;
    desk.with_file("submit", &half, &["--chunk-trades", "10"]).await?.done();
    let mut other = trades.to_vec();
    other[3].quantity_tco2e += 1;
    let other = desk.write("other.csv", &other)?;
    let refused = desk.with_file("submit", &other, &["--chunk-trades", "10"]).await?;
    refused.refused(3, &["CHUNK_CONFLICT", "line 5 of", "has accepted a different file"]);
    let recut = desk.with_file("submit", right, &["--chunk-trades", "15"]).await?;
    recut.refused(3, &["CHUNK_CONFLICT", "in different chunks"]);
    let early = desk.with_file("manifest", right, &[]).await?;
    early.refused(3, &["MANIFEST_MISMATCH", "only the first 20 of the file's 60", "line 22 of"]);
    early.refused(3, &["nothing was sent: trade_count is 60 in the file and 20 in the registry"]);
    desk.with_file("submit", right, &["--chunk-trades", "10"]).await?.done();

    let mut reordered = trades.to_vec();
    reordered.swap(7, 8);
    let reordered = desk.write("reordered.csv", &reordered)?;
    let refused = desk.with_file("manifest", &reordered, &[]).await?;
    refused.refused(3, &["MANIFEST_MISMATCH", "a different order", "line 9 of", "--any-order"]);
    assert_eq!(desk.state().await?, "OPEN");
    let closed = desk.with_file("manifest", &reordered, &["--any-order"]).await?.done();
    assert_eq!(closed["state"], "CLOSED");
    Ok(())
}

/// Only who says so disputes a clearing with a file.
async fn the_clearing(desk: &Desk<'_>, trades: &[Trade], right: &Path) -> anyhow::Result<()> {
    desk.run(OFFICER, &["day", "clear", "--date", DATE]).await?.done();
    let yesterday = Market::of_firms(20).trades(DAY_BEFORE, 1_001, TRADES)?;
    let yesterday = desk.write("yesterday.csv", &yesterday)?;
    for more in [&[][..], &["--dispute"]] {
        let refused = desk.with_file("confirm", &yesterday, more).await?;
        refused.refused(1, &["nothing was sent", "line 2 of", DAY_BEFORE]);
    }
    let mut changed = trades.to_vec();
    changed[17].quantity_tco2e += 100;
    let changed = desk.write("changed.csv", &changed)?;
    let refused = desk.with_file("confirm", &changed, &[]).await?;
    refused.refused(1, &["nothing was sent", "line 19 of", "quantity_tco2e", "--dispute"]);
    assert_eq!(refused.answer["differences"][0]["column"], "quantity_tco2e");
    assert_eq!(refused.answer["state"], "CLEARED");
    let nothing = desk.with_file("confirm", right, &["--dispute"]).await?;
    nothing.refused(2, &["nothing to dispute"]);
    assert_eq!(desk.state().await?, "CLEARED");

    let disputed = desk.with_file("confirm", &changed, &["--dispute"]).await?;
    disputed.refused(3, &["DISPUTED"]);
    assert_eq!(disputed.answer["state"], "DISPUTED");
    // The file was wrong after all.
    desk.with_file("manifest", right, &[]).await?.done();
    desk.run(OFFICER, &["day", "clear", "--date", DATE]).await?.done();
    // A hash is sent as it is, as it always was.
    let other = "00".repeat(32);
    let by_hash = ["day", "confirm", "--date", DATE, "--sha256", &other];
    desk.run(EXCHANGE, &by_hash).await?.refused(3, &["DISPUTED"]);
    desk.with_file("manifest", right, &[]).await?.done();
    desk.run(OFFICER, &["day", "clear", "--date", DATE]).await?.done();
    let confirm = ["--request-id", "confirm-1"];
    assert_eq!(desk.with_file("confirm", right, &confirm).await?.done()["state"], "CONFIRMED");
    // Repeated, it tells the outcome: the look is in nobody's way.
    assert_eq!(desk.with_file("confirm", right, &confirm).await?.done()["state"], "CONFIRMED");
    Ok(())
}

/// Who decides is told the names, and what they lose.
async fn under_maker_checker(desk: &Desk<'_>) -> anyhow::Result<()> {
    let to_registered = ["account", "move", "--account", "3", "--instrument", "CEA-2020"];
    let to_registered = [&to_registered[..], &["--from", "trading", "--quantity", "70"]].concat();
    desk.run(OFFICER, &to_registered).await?.done();
    let hash = "ab".repeat(32);
    let transfer = ["compliance", "transfer", "--cause", "merger", "--from", "3", "--to", "4"];
    let transfer = [&transfer[..], &["--document", "merger 1", "--sha256", &hash]].concat();
    let proposed = desk.run(OFFICER, &transfer).await?.done();
    let loses =
        "account 3 (Firm 3) permanently loses 70 t of CEA-2020; account 4 (Firm 4) gets them";
    assert_eq!(proposed["effects"][0]["effect"], loses, "{proposed:#}");
    let id = proposed["proposal_id"].to_string();
    let show = ["control", "show", "--proposal", &id];
    let shown = desk.run("registry-officer-2", &show).await?.done();
    assert_eq!(shown["effects"], proposed["effects"], "{shown:#}");

    let suspend = desk.run(OFFICER, &["day", "suspend", "--date", DATE]).await?.done();
    let stops = suspend["effects"][0]["effect"].to_string();
    assert!(
        stops.contains("is suspended in the state CONFIRMED")
            && stops.contains("waiting for delivery: 60"),
        "{stops}"
    );
    let leave = ["failover", "leave", "--city", "shanghai", "--document", "change 7"];
    let leave = desk.run("operator-1", &leave).await?.done();
    assert!(leave["effects"].to_string().contains("to be stored in shanghai"), "{leave:#}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn steps_with_consequences_look_first() -> anyhow::Result<()> {
    let plan = scratch::plan("look-first", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    // In bulk accounts are numbered as the firms are.
    let market = Market::take_over(&cluster.officers()?, 20, 1_000_000, 100_000_000_000).await?;
    cluster.registry()?.open_day(open_day(DATE)).await?;
    let desk = Desk { cluster: &cluster };
    let trades = market.trades(DATE, 1, TRADES)?;
    let right = desk.write("day.csv", &trades)?;
    let looked = async {
        the_stream(&desk, &trades, &right).await?;
        the_clearing(&desk, &trades, &right).await?;
        under_maker_checker(&desk).await
    };
    let looked = looked.await;
    cluster.with_logs(looked)
}
