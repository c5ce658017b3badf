//! A registry's journal from outside: a settled day adds up, at the nodes and in
//! a file; a file that was tampered with does not.

use std::io::Cursor;
use std::time::Duration;

use registry_audit::{
    AuditError, AuditState, Checkpoint, NodeReport, audit_file, audit_node, audit_node_from, export,
};
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, open_day};
use registry_chaos_tests::scratch;
use registry_client::RegistryClient;
use registry_client::proto::Consistency;

const DATE: &str = "2021-12-16";
const FIRMS: u64 = 40;
const TRADES: u64 = 3_000;
const CHUNK_TRADES: usize = 700;
const RTT: Duration = Duration::from_millis(2);

/// Audits the events behind so many, and no others.
async fn audit_from(
    registry: &RegistryClient,
    state: AuditState,
    events: u64,
) -> anyhow::Result<(NodeReport, AuditState)> {
    let mut next = events + 1;
    let on_progress = |event, _| {
        assert_eq!(event, next, "each event once");
        next += 1;
    };
    let audit = audit_node_from(registry.reads(), Consistency::Linearizable, state, on_progress);
    Ok(Box::pin(audit).await?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_settled_day_adds_up_and_a_tampered_journal_does_not() -> anyhow::Result<()> {
    let plan = scratch::plan("audit", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let (registry, exchange) = (cluster.registry()?, cluster.exchange()?);
    let market = Market::set_up(&cluster.officers()?, FIRMS, 1_000_000, 100_000_000_000).await?;
    registry.open_day(open_day(DATE)).await?;
    let day = ExchangeDay::new(DATE, market.trades(DATE, 1, TRADES)?)?;
    day.submit(&exchange, CHUNK_TRADES, |_| {}).await?;
    let (first, midday) = audit_from(&registry, AuditState::default(), 0).await?;
    day.confirm(&registry, &exchange).await?;
    exchange.deliver_day(DATE, 0, |_| {}).await?;

    let report = audit_node(registry.reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    assert_eq!((report.counts.trades, report.counts.delivered), (TRADES, TRADES));
    assert_eq!((report.accounts, report.instruments), (FIRMS, 1));
    // The next audit reads what happened since, and finds the same.
    let mut file = Vec::new();
    midday.write(&mut file)?;
    let midday = AuditState::read(&file[..])?;
    let (later, _) = audit_from(&registry, midday, first.counts.events).await?;
    assert_eq!((later.counts, later.root_sha256), (report.counts.clone(), report.root_sha256));

    let mut file = Vec::new();
    let exported =
        export(registry.reads(), Consistency::Linearizable, &mut file, |_, _| {}).await?;
    assert_eq!(exported.statement.root_sha256, report.root_sha256);
    let (event_count, root_sha256) = (report.counts.events, report.root_sha256);
    let noted = Some(Checkpoint { event_count, root_sha256 });
    let audited = audit_file(Cursor::new(&file), noted)?;
    assert_eq!(audited.counts, report.counts);

    let middle = file.len() / 2;
    file[middle] ^= 1;
    let tampered = audit_file(Cursor::new(&file), None);
    assert!(matches!(tampered, Err(AuditError::Damaged(_))), "{tampered:?}");
    let elsewhere = audit_file(Cursor::new(&file[..middle]), noted);
    assert!(elsewhere.is_err(), "{elsewhere:?}");
    Ok(())
}
