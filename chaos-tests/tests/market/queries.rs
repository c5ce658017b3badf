//! The parts of queries that `registryctl` does not show: pages, cursors, and the fields that a
//! response must leave empty.

use std::cell::Cell;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{self, INSTRUMENT, Market, credit_code, open_day};
use registry_chaos_tests::scratch;
use registry_client::proto::moment::At;
use registry_client::proto::statement_entry::About;
use registry_client::proto::{
    FindAccountsRequest, GetBalancesAtRequest, GetOverviewRequest, GetPeriodStatementRequest,
    ListCandlesRequest, ListDaysRequest, Moment, RaiseObjectionRequest, SettleTradeRequest,
    StatementEntry,
};
use registry_client::{ClientError, ReadClient, RegistryClient};

use super::scene::{OFFICER, RTT, Scene};

const DAYS: [&str; 2] = ["2021-12-16", "2021-12-17"];
/// The number of statements that must be read page by page while trades settle.
const STATEMENTS_UNDER_LOAD: usize = 3;

/// Returns a rejection's reason and field.
fn rejection<T: std::fmt::Debug>(outcome: Result<T, ClientError>) -> String {
    match outcome {
        Err(ClientError::Rejected(rejected)) => format!("{} {}", rejected.reason, rejected.field),
        other => format!("{other:?}"),
    }
}

fn moment(at: At) -> Option<Moment> {
    Some(Moment { at: Some(at) })
}

/// Opens the market, and settles two days on which firm 1 trades.
async fn start_with_two_days(name: &str) -> Result<Scene> {
    let scene = Scene::start(name).await?;
    for date in DAYS {
        let day = ExchangeDay::new(date, Market::of_firms(4).trades(date, 1, 20)?)?;
        day.settle(scene.year.registry(), &scene.cluster.exchange()?, 100).await?;
    }
    Ok(scene)
}

/// `registryctl` does not print these fields for these roles, so a script would miss a leak.
#[tokio::test(flavor = "multi_thread")]
async fn a_bank_gets_no_holdings_and_a_firm_gets_no_market_totals() -> Result<()> {
    let scene = start_with_two_days("queries-hidden").await?;
    let (bank, account_id, bank_id) = (scene.reads("bank-103")?, 1, 103);
    let request = FindAccountsRequest { text: credit_code(1), ..Default::default() };
    assert_eq!(bank.find_accounts(request).await?.accounts[0].holdings, []);
    let request = GetOverviewRequest { account_id, bank_id, ..Default::default() };
    let overview = bank.get_overview(request).await?;
    assert_eq!(overview.account.context("an account")?.holdings, []);
    assert_eq!(overview.values, []);
    let request = GetPeriodStatementRequest { account_id, bank_id, ..Default::default() };
    let statement = bank.period_statement(request).await?;
    assert!(statement.closing.holdings.is_empty() && statement.entries.len() > 1);
    let mut subjects = statement.entries.iter().filter_map(|entry| entry.about.as_ref());
    assert!(subjects.all(|about| matches!(about, About::Details(_))), "the bank sees a trade");

    scene.certify_firm(1)?;
    let days = scene.reads("firm-1")?.list_days(ListDaysRequest::default()).await?.days;
    assert_eq!(days.iter().map(|day| day.trade_count).collect::<Vec<_>>(), [0, 0]);

    // The response to an objection also describes the day.
    let (registry, exchange) = (scene.year.registry(), scene.cluster.exchange()?);
    let date = "2021-12-20";
    let day = ExchangeDay::new(date, Market::of_firms(4).trades(date, 1, 20)?)?;
    registry.open_day(open_day(date)).await?;
    day.submit(&exchange, 100, |_| {}).await?;
    day.confirm(registry, &exchange).await?;
    exchange.deliver_day(date, 0, |_| {}).await?;
    scene.run(OFFICER, &format!("day statements --date {date}")).await?;
    let (date, text) = (date.to_owned(), "price of trade 9".to_owned());
    let objection = RaiseObjectionRequest { date, account_id, text, ..Default::default() };
    let firm = RegistryClient::new(scene.cluster.connect_as("firm-1")?);
    assert_eq!(firm.raise_objection(objection).await?.day.context("a day")?.trade_count, 0);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_library_lists_all_holders() -> Result<()> {
    let scene = Scene::start("queries-holders").await?;
    let holders = scene.year.registry().reads().all_holders(INSTRUMENT).await?;
    let tonnes = holders.iter().filter_map(|holder| Some(holder.holding.as_ref()?.total_tco2e));
    assert_eq!(tonnes.collect::<Vec<_>>(), [1_000; 4]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_malformed_position_page_or_cursor_names_its_field() -> Result<()> {
    let scene = start_with_two_days("queries-malformed").await?;
    let reads = scene.year.registry().reads();
    check_statement_requests(reads).await?;
    let no_date = moment(At::Date("x".to_owned()));
    for (at, expected) in [(None, "FIELD_MISSING at"), (no_date, "BAD_DATE at.date")] {
        let request = GetBalancesAtRequest { account_id: 1, at, ..Default::default() };
        assert_eq!(rejection(reads.get_balances_at(request).await), expected);
    }

    let candles = ListCandlesRequest { instrument: INSTRUMENT.to_owned(), ..Default::default() };
    let page = reads.list_candles(ListCandlesRequest { page_size: 1, ..candles.clone() }).await?;
    assert_eq!((page.candles.len(), page.next_from_date.as_str()), (1, DAYS[1]));
    let [to_date, from_date] = DAYS.map(str::to_owned);
    let reversed = ListCandlesRequest { from_date, to_date, ..candles };
    assert_eq!(rejection(reads.list_candles(reversed).await), "PERIOD_REVERSED to_date");
    Ok(())
}

async fn check_statement_requests(reads: &ReadClient) -> Result<()> {
    type Request = GetPeriodStatementRequest;
    let good = || Request { account_id: 1, ..Default::default() };
    let day = |date: &str| moment(At::SettlementDay(date.to_owned()));
    let cursor = reads.get_period_statement(Request { page_size: 3, ..good() }).await?.next_cursor;
    let wrong_cursor = ("CURSOR_MISMATCH", "cursor");
    for (request, (reason, field)) in [
        (Request { account_id: 0, ..good() }, ("FIELD_MISSING", "account_id")),
        (Request { from: day("2021-13-18"), ..good() }, ("BAD_DATE", "from.settlement_day")),
        (Request { from: Some(Moment { at: None }), ..good() }, ("FIELD_MISSING", "from")),
        (Request { page_size: 1_001, ..good() }, ("OUT_OF_RANGE", "page_size")),
        (Request { cursor: "00".to_owned(), ..good() }, wrong_cursor),
        // A cursor belongs to one account and one period.
        (Request { cursor: cursor.clone(), account_id: 2, ..good() }, wrong_cursor),
        (Request { cursor, from: day(DAYS[0]), ..good() }, wrong_cursor),
    ] {
        let outcome = reads.get_period_statement(request.clone()).await;
        assert_eq!(rejection(outcome), format!("{reason} {field}"), "{request:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_that_are_read_while_trades_settle_miss_and_repeat_nothing() -> Result<()> {
    let plan = scratch::plan("queries-paging", Layout::SingleNode, |_| {})?;
    let scene = Scene::start_empty(plan, RTT).await?;
    let market = scene.open_firms(16, 1_000_000).await?;
    let (registry, exchange) = (scene.year.registry(), scene.cluster.exchange()?);
    let (reads, bank, date) = (registry.reads(), scene.cluster.bank_of(1)?, DAYS[0]);
    registry.open_day(open_day(date)).await?;
    let trades = market.trades(date, 1, 4_000)?;
    let statements = Cell::new(0);
    let has_settled = Cell::new(false);
    let settle = async {
        // At least ten pages, and until enough statements were read meanwhile.
        for (settled, trade) in trades.into_iter().enumerate() {
            if settled >= 400 && statements.get() >= STATEMENTS_UNDER_LOAD {
                break;
            }
            let request = SettleTradeRequest {
                date: date.to_owned(),
                trade: Some(trade),
                ..Default::default()
            };
            exchange.settle_trade(request).await?;
            bank.deposit(market::payment("", 1, "0.01")).await?;
        }
        has_settled.set(true);
        anyhow::Ok(())
    };
    let page = async {
        while !has_settled.get() {
            let mut request =
                GetPeriodStatementRequest { account_id: 1, page_size: 40, ..Default::default() };
            let first = reads.get_period_statement(request.clone()).await?;
            let through = first.through_event;
            let mut places: Vec<_> = first.entries.iter().map(place).collect();
            let (mut cursor, whole) = (first.next_cursor, first.opening.is_some());
            assert!(whole);
            while !cursor.is_empty() {
                request.cursor = cursor;
                let page = reads.get_period_statement(request.clone()).await?;
                assert_eq!(page.through_event, through, "the period stays as it was");
                places.extend(page.entries.iter().map(place));
                cursor = page.next_cursor;
            }
            // The same period read at once, afterwards.
            let again = GetPeriodStatementRequest {
                account_id: 1,
                to: moment(At::Event(through)),
                page_size: 1_000,
                ..Default::default()
            };
            let again = reads.period_statement(again).await?;
            assert_eq!(places, again.entries.iter().map(place).collect::<Vec<_>>());
            if !has_settled.get() {
                statements.set(statements.get() + 1);
            }
        }
        anyhow::Ok(())
    };
    futures::try_join!(settle, page)?;
    let read = statements.get();
    assert!(read >= STATEMENTS_UNDER_LOAD, "{read} statements were read while trades settled");

    // A page has 100 entries by default. The client checks that small pages add up.
    let request = GetPeriodStatementRequest { account_id: 1, ..Default::default() };
    assert_eq!(reads.get_period_statement(request.clone()).await?.entries.len(), 100);
    let whole = reads.period_statement(request.clone()).await?;
    let paged =
        reads.period_statement(GetPeriodStatementRequest { page_size: 7, ..request }).await?;
    assert_eq!((paged.entries, paged.closing), (whole.entries, whole.closing));
    Ok(())
}

fn place(entry: &StatementEntry) -> (u64, u64) {
    (entry.event, entry.sequence)
}
