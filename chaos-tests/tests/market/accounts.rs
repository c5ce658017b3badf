//! An account's life by the command line, on six nodes: two representatives, restrictions, a
//! merger that the province decides, and its end.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{Market, bank_of, credit_code};
use registry_chaos_tests::scratch;
use registry_chaos_tests::year::YearEnd;
use registry_client::journal::audit_node;
use registry_client::pki::{self, Role};
use registry_client::proto::{
    Account, AccountKind, ApproveRequest, Consistency, DeclineRequest, DepositRequest,
    GetAccountRequest, ListProposalsRequest, ListReorganisationsRequest, OpenAccountRequest,
};
use registry_client::{FirmClient, ReadClient};

use super::{reason, refused, words};

const OFFICERS: [&str; 2] = ["registry-officer-1", "registry-officer-2"];
const PAIR: [&str; 2] = ["firm-1-a", "firm-1-b"];
const HUBEI: u32 = 42;
const VINTAGE: &str = "CEA-2025";

/// Firm 1 has two representatives and 1,000 t registered; so much has firm 5, which has no money.
/// Both are Hubei's.
async fn start(name: &str, rules: u32) -> anyhow::Result<(Cluster, YearEnd)> {
    let plan = scratch::plan(name, Layout::DualCity, |_| {})?;
    let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    cluster.bootstrap_with_rules(rules).await?;
    Market::take_over(&cluster.officers()?, 4, 1_000, 100_000).await?;
    let year = YearEnd::new(&cluster, 2025, &[HUBEI])?;
    year.register(VINTAGE).await?;
    year.registry().open_account(opening(5, AccountKind::Emitter)).await?;
    for firm in [1, 5] {
        year.issue(firm, VINTAGE, 1_000).await?;
        year.assign(firm, HUBEI).await?;
    }
    for name in ["1-a", "1-b", "2"] {
        pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, name)?;
    }
    Ok((cluster, year))
}

fn opening(number: u64, kind: AccountKind) -> OpenAccountRequest {
    let (uscc, name) = (credit_code(number), format!("Holder {number}"));
    OpenAccountRequest { uscc, name, kind: kind.into(), ..Default::default() }
}

fn cancel(tonnes: i64) -> String {
    format!(
        "compliance cancel --account 1 --instrument {VINTAGE} --quantity {tonnes} \
         --beneficiary games --reason neutral"
    )
}

async fn account(reads: &ReadClient, account_id: u64) -> anyhow::Result<Account> {
    let asked = GetAccountRequest { account_id, ..Default::default() };
    Ok(reads.get_account(asked).await?.account.unwrap_or_default())
}

async fn assert_refused(cluster: &Cluster, user: &str, line: &str, reason: &str) {
    let said = refused(cluster, user, line).await;
    assert!(said.contains(reason), "{user}: {line}: {said}");
}

async fn assert_not_approved(cluster: &Cluster, users: [&str; 2], line: &str, reason: &str) {
    let outcome = cluster.by_two(users, &words(line)).await;
    let said = outcome.map_or_else(|error| error.to_string(), |()| "approved".to_owned());
    assert!(said.contains(reason), "{users:?}: {line}: {said}");
}

async fn restart(cluster: &mut Cluster) -> anyhow::Result<()> {
    cluster.stop_all().await?;
    for id in cluster.node_ids() {
        cluster.restart(id).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn one_person_commits_a_firm_within_its_limits_and_two_beyond() -> anyhow::Result<()> {
    let (mut cluster, year) = start("representatives", 7).await?;
    let limits = "account limits --account 1 --tonnes 100 --yuan 0 --document request";
    assert_refused(&cluster, OFFICERS[0], limits, "RULES_VERSION").await;
    cluster.registryctl(OFFICERS[0], words(&cancel(1))).await?;
    cluster.by_two(OFFICERS, &words("cluster rules activate --to 8 --document d")).await?;
    assert_refused(&cluster, OFFICERS[0], &cancel(1), "SECOND_PERSON_NEEDED").await;
    cluster.by_two(OFFICERS, &words(&format!("{} --propose", cancel(9)))).await?;

    cluster.by_two(OFFICERS, &words(limits)).await?;
    cluster.registryctl(PAIR[0], words(&cancel(60))).await?;
    let first = account(year.registry().reads(), 1).await?;
    assert_eq!(first.used_today.unwrap_or_default().daily_tco2e, 60);
    restart(&mut cluster).await?;
    assert_refused(&cluster, PAIR[1], &cancel(101), "--propose").await;

    let order = format!("{} --propose", cancel(500));
    assert_refused(&cluster, "firm-2", &order, "NOT_AUTHORISED").await;
    assert_not_approved(&cluster, [PAIR[0], OFFICERS[0]], &order, "WRONG_DECIDERS").await;
    let firm = |user| cluster.connect_as(user).map(FirmClient::new);
    let (maker, checker, stranger) = (firm(PAIR[0])?, firm(PAIR[1])?, firm("firm-2")?);
    let all = ListProposalsRequest::default();
    assert_eq!(stranger.reads().list_proposals(all).await?.proposals, []);
    let waiting = checker.reads().list_proposals(all).await?.proposals.remove(0);
    let (proposal_id, content_sha256) = (waiting.proposal_id, waiting.content_sha256);
    let no = DeclineRequest { proposal_id, reason: "no".to_owned(), ..Default::default() };
    assert_eq!(reason(stranger.decline(no).await), "NOT_AUTHORISED");
    let yes = ApproveRequest { request_id: "yes".to_owned(), proposal_id, content_sha256 };
    assert_eq!(reason(stranger.approve(yes.clone()).await), "NOT_AUTHORISED");
    assert_eq!(reason(maker.approve(yes.clone()).await), "SELF_APPROVAL");
    let done = checker.approve(yes.clone()).await?.result;
    assert_eq!(checker.approve(yes).await?.result, done, "a repeat cancels nothing more");
    cluster.by_two(PAIR, &words(&format!("{} --propose", cancel(200)))).await?;

    let holdings = account(checker.reads(), 1).await?.holdings;
    let left = holdings.iter().find(|held| held.instrument == VINTAGE);
    assert_eq!(left.map(|held| held.total_tco2e), Some(1_000 - 1 - 9 - 60 - 500 - 200));
    audit_node(year.registry().reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    Ok(())
}

async fn restricted_by_the_exchange(cluster: &Cluster, reads: &ReadClient) -> anyhow::Result<()> {
    let restrict = "account restrict --account 1 --scope units --reason manipulation --document d";
    assert_refused(cluster, PAIR[0], restrict, "NOT_AUTHORISED").await;
    cluster.by_two(["exchange-sh", OFFICERS[0]], &words(restrict)).await?;
    assert_refused(cluster, PAIR[0], &cancel(1), "ACCOUNT_RESTRICTED").await;
    let shown = cluster.registryctl(PAIR[0], words("account get --account 1")).await?;
    assert!(shown.contains("manipulation"), "{shown}");

    let number = account(reads, 1).await?.restrictions.remove(0).restriction_id;
    let lift = |number| format!("account lift --account 1 --restriction {number} --document d");
    let exchange = ["exchange-sh", OFFICERS[1]];
    assert_not_approved(cluster, exchange, &lift(number + 1), "UNKNOWN_RESTRICTION").await;
    cluster.by_two(exchange, &words(&lift(number))).await?;
    cluster.registryctl(PAIR[0], words(&cancel(1))).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_account_is_restricted_merged_by_its_province_and_closed() -> anyhow::Result<()> {
    let (mut cluster, year) = start("account-life", 8).await?;
    let registry = year.registry();
    restricted_by_the_exchange(&cluster, registry.reads()).await?;

    let close = "account close --account 5 --successor 1 --document request";
    assert_not_approved(&cluster, OFFICERS, close, "ACCOUNT_IN_USE").await;
    let merger = format!(
        "compliance transfer --cause merger --from 5 --to 1 --document decision \
         --sha256 {}",
        "07".repeat(32)
    );
    assert_not_approved(&cluster, OFFICERS, &merger, "WRONG_DECIDERS").await;
    cluster.by_two(["province-42", OFFICERS[0]], &words(&merger)).await?;
    cluster.by_two(OFFICERS, &words(close)).await?;
    restart(&mut cluster).await?;

    let deposit = DepositRequest {
        account_id: 5,
        bank_id: bank_of(1),
        amount_yuan: "1.00".to_owned(),
        ..Default::default()
    };
    assert_eq!(reason(registry.deposit(deposit).await), "ACCOUNT_CLOSED");
    let closed = account(registry.reads(), 5).await?;
    assert_eq!(closed.closure.map(|closure| closure.successor_account_id), Some(1));
    assert!(closed.holdings.iter().all(|held| held.total_tco2e == 0));
    let public = ReadClient::new(cluster.connect_as("bank-102")?);
    let register = public.list_reorganisations(ListReorganisationsRequest::default()).await?;
    let told = register.reorganisations.iter().map(|it| (&*it.from_name, it.province));
    assert_eq!(told.collect::<Vec<_>>(), [("Holder 5", HUBEI)]);
    let shown = cluster.registryctl("firm-2", words("account reorganisations --wide")).await?;
    assert!(shown.contains("Holder 5"), "{shown}");

    let person = || registry.open_account(opening(6, AccountKind::Person));
    assert_eq!(reason(person().await), "SWITCHED_OFF");
    cluster.by_two(OFFICERS, &words("parameter set persons on --document notice")).await?;
    assert_eq!(person().await?.account_id, 6);
    audit_node(registry.reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    Ok(())
}
