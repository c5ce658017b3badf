//! Act two: a firm in Wuhan pledges allowances to a bank in Shanghai.
//!
//! The nodes of both cities confirm the pledge, and a bank in Wuhan finds it with a search. A second
//! pledge of the same allowances is rejected. The price then falls, which triggers a margin call
//! automatically. Finally, the loan is extended, assigned to the bank in Wuhan, and repaid.

use std::ops::ControlFlow;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::opening_ms;
use registry_chaos_tests::pledging::{self, Close, pledge};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::amend_pledge_request::Step;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::event::What;
use registry_client::proto::{
    Account, AmendPledgeRequest, Amendment, AmendmentConfirmation, Consistency, GetAccountRequest,
    ListInstrumentsRequest, Pledge, PledgeRequest, PledgeStatus, ProposePledgeRequest,
    SearchEncumbrancesRequest, Trade, TradeKind, VerifyPledgeRequest,
};
use registry_client::{BankClient, FirmClient, PledgeSearchClient, ReadClient};
use registry_pki as pki;
use registry_pki::Role;

use crate::console::{Console, grouped};
use crate::controls;
use crate::history::History;

/// The number of this act's pledge, which is the first pledge in the ledger.
pub(crate) const PLEDGE_ID: u64 = 1;
const PLEDGEE: u32 = 102;
/// The bank in Wuhan, which takes the loan over.
pub(crate) const OTHER: u32 = 105;
const TONNES: i64 = 1_000;
const CHUNK_TRADES: usize = 100;
/// The pledge's warning line, as a percentage of the close. The price then falls to
/// `FALLEN_PERCENT` of the close.
const WARNING_PERCENT: i64 = 95;
const FALLEN_PERCENT: i64 = 93;
/// Maximum wait for the margin call's event. The day that triggers the call has already been
/// settled when the wait begins.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// Runs act two, which settles two days. Returns the closing price of the second day, in fen.
pub(crate) async fn act(
    console: &mut Console,
    cluster: &Cluster,
    history: &History,
    days: [&str; 2],
) -> anyhow::Result<i64> {
    console
        .heading("Act two: a firm in Wuhan pledges allowances for a loan from a bank in Shanghai");
    let officers = cluster.officers()?;
    let (registry, exchange) = (officers.maker(), cluster.exchange()?);
    let accounts = registry.reads().all_accounts(Consistency::Linearizable).await?;
    let accounts = history.without_traders(accounts);
    let instrument = &history.shown().instrument;
    let close_fen = last_close_fen(registry.reads(), instrument).await?;
    let tonnes = |account: &&Account| account.holdings.iter().map(|h| h.trading_tco2e).max();
    let owner = accounts.iter().max_by_key(tonnes).context("the registry has no firms")?;
    // Leave two tonnes unpledged. The firm sells one tonne on each day to set the close.
    let pledged = TONNES.min(tonnes(&owner).unwrap_or_default() - 2);
    ensure!(pledged > 0, "no firm has enough allowances to pledge: increase --firms");
    let day = |close: &Close| {
        let mut trades = vec![small_trade(&accounts, owner, instrument, close)?];
        trades.extend(history.trades_behind(&close.date, trades.len())?);
        ExchangeDay::new(&close.date, trades)
    };
    let close = Close { date: days[0].to_owned(), price_fen: close_fen };
    controls::lower_margin_volume(cluster).await?;
    controls::grant_limits(cluster, owner.account_id).await?;
    controls::open(&officers, &close.date).await?;
    day(&close)?.settle_open(registry, &exchange, CHUNK_TRADES).await?;
    let offer = |bank, tonnes| ProposePledgeRequest {
        instrument: instrument.clone(),
        max_secured_yuan: format_fen(tonnes * close_fen),
        ..pledging::offer(owner.account_id, bank, tonnes, &close)
    };

    pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, &owner.account_id.to_string())?;
    let firm = |city: &str| -> anyhow::Result<FirmClient> {
        let user = format!("firm-{}", owner.account_id);
        Ok(FirmClient::new(cluster.connect_to(&user, &nearest_nodes(cluster, city))?))
    };
    let bank = |bank: u32, city: &str| -> anyhow::Result<BankClient> {
        let user = format!("bank-{bank}");
        Ok(BankClient::new(cluster.connect_to(&user, &nearest_nodes(cluster, city))?))
    };
    let shanghai_bank = bank(PLEDGEE, "shanghai")?;
    let warning_yuan = format_fen(close_fen * WARNING_PERCENT / 100);
    let mut contract = offer(PLEDGEE, pledged);
    let terms = contract.terms.get_or_insert_default();
    (terms.warning_price_yuan, terms.maturity_date) = (warning_yuan.clone(), in_days(180));
    let step = pledge(&firm("wuhan")?, &shanghai_bank, &officers, contract).await?;
    console.say(&format!(
        "  {} pledges {} t to bank {PLEDGEE}, and two registry officers activate it as pledge {}",
        owner.name,
        grouped(pledged),
        step.pledge_id
    ));

    // The consent for the search also lets the other bank verify the pledge.
    search(console, cluster, owner.account_id, pledged).await?;
    let mut rows = Vec::new();
    for node in cluster.node_ids() {
        let reads = ReadClient::new(cluster.connect_to(&format!("bank-{OTHER}"), &[node])?);
        let found = verify(&reads, step.pledge_id).await?;
        ensure!(
            found.recognised,
            "node {node} does not report pledge {} as active",
            step.pledge_id
        );
        let (stamp, value) = (found.stamp.unwrap_or_default(), found.value.unwrap_or_default());
        rows.push(vec![
            node.to_string(),
            stamp.log_index.to_string(),
            found.pledge.unwrap_or_default().status().as_str_name()["PLEDGE_STATUS_".len()..]
                .to_owned(),
            grouped(&value.value_yuan),
            format!("{} on {}", value.price_yuan, value.price_date),
        ]);
    }
    console.table(&["node", "log index", "status", "value (yuan)", "close"], rows);

    // Offer one tonne more than the firm has free, so that the offer must include a pledged tonne.
    let held = GetAccountRequest { account_id: owner.account_id, ..Default::default() };
    let held = registry
        .reads()
        .get_account(held)
        .await?
        .account
        .context("the response contains no account")?;
    let left = held.holdings.iter().map(|held| held.trading_tco2e).max().unwrap_or_default();
    let all = left + 1;
    let again = firm("shanghai")?.propose_pledge(offer(OTHER, all)).await;
    let refused = again.err().context("the same allowances were pledged twice")?;
    console.say(&format!(
        "  a second pledge of the same allowances, to bank {OTHER} through Shanghai, is \
         rejected: {}",
        refused.reason().unwrap_or("refused")
    ));

    let fallen_fen = close_fen * FALLEN_PERCENT / 100;
    let fallen = Close { date: days[1].to_owned(), price_fen: fallen_fen };
    controls::open(&officers, &fallen.date).await?;
    day(&fallen)?.settle_open(registry, &exchange, CHUNK_TRADES).await?;
    let mut called = None;
    let watching = shanghai_bank.reads().watch_pledges(PLEDGEE, 0, |reply| {
        called = reply.events.iter().find_map(|event| match &event.what {
            Some(What::MarginCalled(call)) => Some(call.clone()),
            _ => None,
        });
        if called.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    tokio::time::timeout(CALL_TIMEOUT, Box::pin(watching))
        .await
        .context("timed out waiting for the margin call")??;
    let call = called.context("the stream ended without a margin call")?;
    console.say(&format!(
        "  on {} the close falls to {} yuan, below the warning line of {warning_yuan}, which \
         triggers a margin call",
        call.date, call.price_yuan
    ));

    let found = verify(shanghai_bank.reads(), step.pledge_id).await?.pledge.unwrap_or_default();
    ensure!(found.status() == PledgeStatus::MarginCall, "expected a margin call: {found:?}");
    let wuhan_bank = bank(OTHER, "wuhan")?;
    let banks = [&shanghai_bank, &wuhan_bank];
    let version =
        Box::pin(extend_and_assign(console, cluster, &firm("wuhan")?, banks, &found)).await?;
    let all = PledgeRequest { pledge_id: found.pledge_id, version, ..Default::default() };
    let released = wuhan_bank
        .release_whole_pledge(all)
        .await?
        .pledge
        .context("the response contains no pledge")?;
    ensure!(
        released.status() == PledgeStatus::Released,
        "expected a released pledge: {released:?}"
    );
    console.say("  the firm repays the loan, and the bank releases the pledge");
    Ok(fallen_fen)
}

fn in_days(days: i64) -> String {
    beijing::date_after(beijing::now(), days).to_string()
}

/// Extends the loan and assigns it to the bank in Wuhan. Returns the pledge's new version.
async fn extend_and_assign(
    console: &mut Console,
    cluster: &Cluster,
    firm: &FirmClient,
    banks: [&BankClient; 2],
    before: &Pledge,
) -> anyhow::Result<u32> {
    let (pledge_id, document, date) = (before.pledge_id, "supplement 1".to_owned(), in_days(365));
    let amendment = Amendment {
        maturity_date: date.clone(),
        assignee_bank: OTHER,
        document: document.clone(),
        ..Default::default()
    };
    let request = |version, step| AmendPledgeRequest {
        pledge_id,
        version,
        step: Some(step),
        ..Default::default()
    };
    let proposed = firm.amend_pledge(request(before.version, Step::Amendment(amendment))).await?;
    let version = proposed.pledge.unwrap_or_default().version;
    for bank in banks {
        bank.amend_pledge(request(version, Step::Acceptance(true))).await?;
    }
    let confirmation = AmendmentConfirmation { pledge_id, version, document };
    cluster.officers()?.carry_out("", Command::AmendmentConfirmation(confirmation)).await?;
    let after = verify(banks[1].reads(), pledge_id).await?.pledge.unwrap_or_default();
    ensure!(
        (after.pledgee_bank, after.activated_log_index) == (OTHER, before.activated_log_index),
        "expected the same pledge with a new lender: {after:?}"
    );
    console.say(&format!(
        "  one amendment extends the loan to {date} and assigns it to bank {OTHER} in Wuhan"
    ));
    console.say("  the collateral stays pledged throughout, with its original date");
    Ok(after.version)
}

/// A bank in Wuhan, which does not know the pledge's number, checks the firm before lending to it.
async fn search(
    console: &mut Console,
    cluster: &Cluster,
    account_id: u64,
    pledged: i64,
) -> anyhow::Result<()> {
    let nodes = nearest_nodes(cluster, "wuhan");
    let firm = PledgeSearchClient::new(cluster.connect_to(&format!("firm-{account_id}"), &nodes)?);
    let bank = PledgeSearchClient::new(cluster.connect_to(&format!("bank-{OTHER}"), &nodes)?);
    pledging::allow_searches(&firm, account_id, OTHER).await?;
    let request = SearchEncumbrancesRequest { account_id, ..Default::default() };
    let report = bank.search_encumbrances(request).await?.report.unwrap_or_default();
    let line = report.instruments.iter().find(|line| line.pledged_tco2e == pledged);
    let line = line.with_context(|| format!("the search omits the pledge: {report:?}"))?;
    console.say(&format!(
        "  with the firm's consent, bank {OTHER} in Wuhan searches for encumbrances"
    ));
    console.say(&format!(
        "  the report names no lender: of {} t, {} t are pledged and {} t are free to pledge",
        grouped(line.held_tco2e),
        grouped(line.pledged_tco2e),
        grouped(line.free_tco2e)
    ));
    Ok(())
}

/// Returns the nodes in `city`, or all nodes if that city has no node.
fn nearest_nodes(cluster: &Cluster, city: &str) -> Vec<u64> {
    let local = cluster.nodes_in(city);
    if local.is_empty() { cluster.node_ids() } else { local }
}

async fn last_close_fen(reads: &ReadClient, instrument: &str) -> anyhow::Result<i64> {
    let request = ListInstrumentsRequest { consistency: Consistency::Linearizable.into() };
    let instruments = reads.list_instruments(request).await?.instruments;
    let line = instruments.iter().find(|line| line.instrument == instrument);
    Ok(parse_fen(
        &line.with_context(|| format!("{instrument} is not registered"))?.last_close_yuan,
    )?)
}

async fn verify(
    reads: &ReadClient,
    pledge_id: u64,
) -> anyhow::Result<registry_client::proto::VerifyPledgeReply> {
    Ok(reads.verify_pledge(VerifyPledgeRequest { pledge_id, ..Default::default() }).await?)
}

/// Returns a listed trade in which `owner` sells one tonne to a firm that can pay for it.
fn small_trade(
    accounts: &[Account],
    owner: &Account,
    instrument: &str,
    close: &Close,
) -> anyhow::Result<Trade> {
    let can_pay = |account: &&Account| {
        account.account_id != owner.account_id
            && account
                .cash
                .iter()
                .any(|cash| parse_fen(&cash.available_yuan).is_ok_and(|fen| fen > 10_000))
    };
    let buyer =
        accounts.iter().find(can_pay).context("no firm has enough money to buy one tonne")?;
    let enough = |fen: &str| parse_fen(fen).is_ok_and(|fen| fen > 10_000);
    let paying = buyer
        .cash
        .iter()
        .find(|cash| enough(&cash.available_yuan))
        .context("the buyer has too little money")?;
    Ok(Trade {
        trade_number: 1,
        kind: TradeKind::Listed.into(),
        instrument: instrument.to_owned(),
        buyer_account: buyer.account_id,
        seller_account: owner.account_id,
        buyer_bank: paying.bank_id,
        seller_bank: PLEDGEE,
        quantity_tco2e: 1,
        price_yuan: format_fen(close.price_fen),
        traded_at_ms: opening_ms(&close.date)?,
    })
}
