//! Firms that cannot comply by themselves do, and authorities change a parameter: by the command
//! line, on six nodes.

use std::path::Path;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{INSTRUMENT, Market, credit_code, open_day};
use registry_chaos_tests::scratch;
use registry_chaos_tests::year::YearEnd;
use registry_client::journal::audit_node;
use registry_client::pki::{self, Role};
use registry_client::proto::{
    Consistency, GetDailyPriceRequest, GetObligationRequest, ListParametersRequest,
    SettleTradeRequest, Trade,
};

use super::{reason, refused, words};

const OFFICERS: [&str; 2] = ["registry-officer-1", "registry-officer-2"];
const RTT: Duration = Duration::from_millis(2);
const HUBEI: u32 = 42;
const VINTAGE: &str = "CEA-2025";

/// Exit code and output of a third party's check, which has no identity and asks no node.
async fn verify(file: &Path, authority: &Path) -> anyhow::Result<(Option<i32>, String)> {
    let mut command = registry_chaos_tests::cluster::registryctl_command()?;
    command.args(["compliance", "verify"]).arg(file).arg("--peer-ca").arg(authority);
    let done = command.output().await?;
    Ok((done.status.code(), String::from_utf8([done.stdout, done.stderr].concat())?))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_frozen_firm_complies_by_its_province_and_a_helper_and_proves_it() -> anyhow::Result<()> {
    let plan = scratch::plan("served", Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    Market::take_over(&cluster.officers()?, 4, 1_000, 100).await?;
    let year = YearEnd::new(&cluster, 2025, &[HUBEI])?;
    year.register(VINTAGE).await?;
    let own = year.open_authority(HUBEI, credit_code(5)).await?;
    year.issue(own, VINTAGE, 800_000).await?;
    year.issue(2, VINTAGE, 200_000).await?;
    year.assign(1, HUBEI).await?;
    year.verify_emissions(HUBEI, 1, 1_000_000).await?;
    for firm in ["1", "2", "3"] {
        pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, firm)?;
    }
    for order in [
        "parameter set surrender-deadline 2099-12-31 --year 2025 --document notice",
        "freeze impose --account 1 --court Wuhan --document order",
    ] {
        cluster.by_two(OFFICERS, &words(order)).await?;
    }
    let folder = cluster.plan().work_dir().to_owned();
    let save = |kind: &str| {
        format!("compliance {kind} --account 1 --year 2025 --out {}/{kind}.txt", folder.display())
    };
    cluster.registryctl("firm-1", words(&save("notice"))).await?;
    let notice = std::fs::read_to_string(folder.join("notice.txt"))?;
    assert!(notice.contains("履约通知书") && notice.contains("2099-12-31"), "{notice}");

    let tonnes = |quantity| format!("--year 2025 --instrument {VINTAGE} --quantity {quantity}");
    let entrust =
        format!("compliance entrust --province 42 --account 1 {} --document d", tonnes(800_000));
    cluster.by_two(["province-42", OFFICERS[0]], &words(&entrust)).await?;
    let said = refused(&cluster, "firm-1", &save("certificate")).await;
    assert!(said.contains("OBLIGATION_OPEN") && said.contains("200000"), "{said}");

    let ask = format!("compliance ask-help --account 1 --helper 2 {}", tonnes(200_000));
    cluster.registryctl("firm-1", words(&ask)).await?;
    let give = "compliance give-help --account 2 --surrender 2";
    for stranger in ["firm-1", "firm-3", OFFICERS[0]] {
        let said = refused(&cluster, stranger, give).await;
        assert!(said.contains("NOT_AUTHORISED"), "{stranger}: {said}");
    }
    cluster.registryctl("firm-2", words(give)).await?;
    // What waits is read from the records again.
    cluster.stop_all().await?;
    for id in cluster.node_ids() {
        cluster.restart(id).await?;
    }
    cluster
        .registryctl("province-42", words("compliance approve --province 42 --surrender 2"))
        .await?;
    let asked = GetObligationRequest { account_id: 1, year: 2025, ..Default::default() };
    let line = year.registry().reads().get_obligation(asked).await?.obligation.unwrap_or_default();
    assert_eq!((line.shortfall_tco2e, line.deadline_passed, line.last_vintage), (0, false, 2026));

    let said = refused(&cluster, "firm-2", &save("certificate")).await;
    assert!(said.contains("NOT_AUTHORISED"), "{said}");
    cluster.registryctl("firm-1", words(&save("certificate"))).await?;
    audit_node(year.registry().reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    cluster.stop_all().await?;

    let (file, pki) = (folder.join("certificate.txt"), cluster.plan().pki_dir());
    let (code, said) = verify(&file, &pki.join("peer-ca.pem")).await?;
    assert!(code == Some(0) && said.contains("Firm 1"), "{said}");
    assert_eq!(verify(&file, &pki.join("client-ca.pem")).await?.0, Some(7));
    std::fs::write(&file, std::fs::read_to_string(&file)?.replace("Firm 1", "Firm 3"))?;
    assert_eq!(verify(&file, &pki.join("peer-ca.pem")).await?.0, Some(7));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn two_officers_change_a_band_without_a_new_program() -> anyhow::Result<()> {
    const DATE: &str = "2021-12-16";
    let plan = scratch::plan("band", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start(plan, RTT).await?;
    cluster.bootstrap_with_rules(6).await?;
    let market = Market::take_over(&cluster.officers()?, 4, 1_000_000, 100_000_000).await?;
    let (registry, exchange) = (cluster.registry()?, cluster.exchange()?);
    let set = format!("parameter set listed-band 20% --from {DATE} --document notice");
    let said = refused(&cluster, OFFICERS[0], &set).await;
    assert!(said.contains("RULES_VERSION"), "{said}");
    cluster.by_two(OFFICERS, &words("cluster rules activate --to 7 --document d")).await?;
    cluster.by_two(OFFICERS, &words(&set)).await?;
    registry.open_day(open_day(DATE)).await?;

    let (instrument, date) = (INSTRUMENT.to_owned(), DATE.to_owned());
    let asked = GetDailyPriceRequest { instrument, date, ..Default::default() };
    let line = registry.reads().get_daily_price(asked).await?.price.unwrap_or_default();
    assert_eq!([line.listed_upper_limit_yuan, line.block_upper_limit_yuan], ["51.67", "55.98"]);
    let trade = market.trades(DATE, 1, 1)?.remove(0);
    let at = |price: &str| {
        let trade = Some(Trade { price_yuan: price.to_owned(), ..trade.clone() });
        SettleTradeRequest { date: DATE.to_owned(), trade, ..Default::default() }
    };
    assert_eq!(reason(exchange.settle_trade(at("51.68")).await), "PRICE_LIMIT");
    exchange.settle_trade(at("51.67")).await?;

    let again = cluster.by_two(OFFICERS, &words(&set.replace("20%", "5"))).await;
    assert!(again.is_err_and(|error| error.to_string().contains("PARAMETER_IN_USE")));
    for (date, band) in [("2021-12-15", "10"), (DATE, "20")] {
        let asked = ListParametersRequest { date: date.to_owned(), ..Default::default() };
        let listed = exchange.reads().list_parameters(asked).await?;
        assert_eq!((listed.in_force[0].value.as_str(), listed.rows.len()), (band, 1));
    }
    let shown = cluster.registryctl(OFFICERS[0], words("parameter list --wide")).await?;
    assert!(shown.contains("listed-band") && shown.contains("notice"), "{shown}");
    audit_node(registry.reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    Ok(())
}
