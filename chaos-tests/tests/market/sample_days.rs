//! Each published day settles to exactly what was published of it.

use std::time::Duration;

use registry_chaos_tests::books::Books;
use registry_chaos_tests::cluster::{Cluster, Layout, registryctl_command, repository_root};
use registry_chaos_tests::sample_day::{SampleDay, must_show, published_days};
use registry_chaos_tests::{market, scratch};
use registry_client::amount::parse_signed_fen;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    Consistency, DayState, ListAuctionsRequest, ListBanksRequest, TradeStatus,
};
use registry_market_files::sample::read_published_days;

use super::words;

const FIRMS: usize = 300;
const DEADLINE: Duration = Duration::from_secs(60);

/// Days of which all figures are published, in the order they are settled in.
const DATES: [&str; 12] = [
    "2021-07-21",
    "2021-08-16",
    "2021-09-30",
    "2021-11-19",
    "2021-12-14",
    "2021-12-16",
    "2022-06-15",
    "2022-12-21",
    "2025-10-17",
    "2026-01-29",
    "2026-03-18",
    "2026-10-14",
];

/// The days are weeks apart, so each trades an instrument of its own, whose
/// reference price is the close published for the trading day before.
const INSTRUMENTS: [&str; 12] = [
    "CEA-2020", "CEA-2021", "CEA-2022", "CEA-2023", "CEA-2024", "CEA-2025", "CEA-2026", "CEA-2027",
    "CEA-2028", "CEA-2029", "CEA-2030", "CEA-2031",
];

#[tokio::test(flavor = "multi_thread")]
async fn every_published_day_settles_to_its_published_figures() -> anyhow::Result<()> {
    let plan = scratch::plan("sample-days", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let (registry, exchange) = (cluster.registry()?, cluster.exchange()?);
    let officers = cluster.officers()?;
    let published = published_days(&repository_root())?;
    assert_eq!(published.iter().map(|day| day.figures.date.to_string()).collect::<Vec<_>>(), DATES);

    for (seed, (mut day, instrument)) in published.into_iter().zip(INSTRUMENTS).enumerate() {
        instrument.clone_into(&mut day.instrument);
        let day = SampleDay::make(day, FIRMS, seed as u64)?;
        let date = day.date();
        let loaded = day.load(&officers, &date, |_| {}).await?;
        let mut expected =
            Books::read(&registry.reads().all_accounts(Consistency::Linearizable).await?)?;
        // Bought on an earlier day, for sale from now on.
        expected.open_next_day();

        officers.order(Order::DayOpening(market::open_day(&date))).await?;
        let report =
            day.settle_with_banks(&officers, &exchange, &loaded.accounts, &date, |_| {}).await?;
        day.must_equal_published(registry.reads(), &report).await?;
        assert_eq!(report.day.state(), DayState::Final, "{date}");
        assert_eq!(report.day.delivered_count, day.trades().len() as u64, "{date}");

        for top_up in &report.topups {
            expected.top_up(top_up);
        }
        for trade in day.wire_trades(&loaded.accounts)? {
            expected.deliver(&trade)?;
        }
        let accounts = registry.reads().all_accounts(Consistency::Linearizable).await?;
        expected.must_equal(&Books::read(&accounts)?)?;
        let records = registry.reads().all_trades(&date, TradeStatus::Delivered).await?;
        assert_eq!(records.len(), day.trades().len(), "{date}");

        assert_eq!(report.clearing.reconciliation_yuan, "0.00", "{date}");
        let request = ListBanksRequest { consistency: Consistency::Linearizable.into() };
        let banks = registry.reads().list_banks(request).await?.banks;
        let interbank =
            banks.iter().map(|bank| parse_signed_fen(&bank.interbank_yuan).expect("yuan"));
        assert_eq!(interbank.sum::<i64>(), 0, "{date}");
        cluster.agreed_state(DEADLINE).await?;
    }
    Ok(())
}

/// The figures are made up: no published day with an auction is among our sources.
#[tokio::test(flavor = "multi_thread")]
async fn a_day_with_an_auction_goes_through_the_commands_to_the_fen() -> anyhow::Result<()> {
    const MADE_UP: &str = "\
日期,品种,前收盘价,开盘价,最高价,最低价,收盘价,挂牌成交量,挂牌成交额,大宗成交量,大宗成交额,单向竞价成交量,单向竞价成交额
2025/3/4,CEA24,70,70,72,70,71,3000,213000,100000,6900000,130000,5200123.45
";
    let plan = scratch::plan("sample-auction", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let folder = cluster.plan().work_dir();
    std::fs::write(folder.join("figures.csv"), MADE_UP)?;
    let settle = "settle-day --date 2025-03-04 --trades day.xlsx --cover-shortfall \
                  --registry-identity pki/registry-officer-1 --exchange-identity pki/exchange-sh";
    for line in [
        "generate-population --firms 20 --out firms.csv",
        "generate-day --figures figures.csv --population firms.csv --out trades.csv \
         --funded-population funded.csv",
        "load-population --population funded.csv --trades trades.csv --trades-out day.xlsx \
         --instrument CEA-2024 --reference-price 70 --checker-identity pki/registry-officer-2",
        settle,
        settle,
    ] {
        let mut command = registryctl_command()?;
        command.current_dir(folder).args(words(line));
        command.args(["--identity", "pki/registry-officer-1", "--endpoints"]);
        let done = command.arg(cluster.plan().endpoints().join(",")).output().await?;
        assert!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
    }
    let registry = cluster.registry()?;
    let line =
        must_show(registry.reads(), &read_published_days(MADE_UP.as_bytes())?.rows[0]).await?;
    assert_eq!((line.auction_tco2e, line.auction_yuan.as_str()), (130_000, "5200123.45"));
    assert!(registry.reads().all_trades("2025-03-04", TradeStatus::Held).await?.is_empty());
    let request = ListAuctionsRequest { date: "2025-03-04".to_owned(), ..Default::default() };
    let auctions = registry.reads().list_auctions(request).await?.auctions;
    assert_eq!(auctions.iter().map(|of| of.traded_tco2e).collect::<Vec<_>>(), [130_000]);
    Ok(())
}
