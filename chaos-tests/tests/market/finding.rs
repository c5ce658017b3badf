//! Firms, days and prices are found by what people know of them, by each role what it may see.

use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::{INSTRUMENT, bank_of, credit_code};
use registry_client::ReadClient;
use registry_client::pki::{self, Role};
use registry_client::proto::{
    FindAccountsRequest, GetPriceBoardRequest, ListDaysReply, ListDaysRequest,
};

use super::reason;

async fn numbers(reads: &ReadClient, text: &str) -> anyhow::Result<Vec<u64>> {
    let request = FindAccountsRequest { text: text.to_owned(), ..Default::default() };
    let found = reads.find_accounts(request).await?;
    assert_eq!(found.next_after_account_id, 0);
    Ok(found.accounts.iter().map(|account| account.account_id).collect())
}

/// On a cluster of 16 firms with two settled days.
pub(super) async fn everybody_finds_what_they_may_see(
    cluster: &Cluster,
    days: [&str; 2],
) -> anyhow::Result<()> {
    let reads = |user: &str| anyhow::Ok(ReadClient::new(cluster.connect_as(user)?));
    let (registry, firm) = (reads("registry-officer-1")?, reads("firm-1")?);
    assert_eq!(numbers(&registry, "ＦＩＲＭ 1").await?, [1, 10, 11, 12, 13, 14, 15, 16]);
    assert_eq!(numbers(&registry, &credit_code(7).to_lowercase()).await?, [7]);
    assert_eq!(numbers(&registry, "nobody").await?, Vec::<u64>::new());
    assert_eq!(numbers(&firm, "firm").await?, [1], "itself");
    assert_eq!(numbers(&firm, &credit_code(7)).await?, Vec::<u64>::new());
    let bank = reads(&format!("bank-{}", bank_of(1)))?;
    let customers: Vec<u64> = (1..=16).filter(|firm| bank_of(*firm) == bank_of(1)).collect();
    assert_eq!(numbers(&bank, "firm").await?, customers);
    let request = FindAccountsRequest { text: credit_code(1), ..Default::default() };
    let customer = bank.find_accounts(request.clone()).await?.accounts.remove(0);
    assert_eq!((customer.holdings.len(), customer.cash.len()), (0, 1), "money there, no tonnes");
    pki::issue_user(&cluster.plan().pki_dir(), Role::Province, "42")?;
    assert_eq!(numbers(&reads("province-42")?, "firm").await?, Vec::<u64>::new(), "none is its");
    for role in ["exchange-sh", "operator-1"] {
        assert_eq!(reason(reads(role)?.find_accounts(request.clone()).await), "NOT_AUTHORISED");
    }

    let dates =
        |reply: &ListDaysReply| reply.days.iter().map(|day| day.date.clone()).collect::<Vec<_>>();
    let latest_first = [days[1], days[0]];
    for user in ["registry-officer-1", "exchange-sh", "firm-1"] {
        let listed = reads(user)?.list_days(ListDaysRequest::default()).await?;
        assert_eq!(dates(&listed), latest_first);
        // What the whole market traded is not a firm's to know.
        assert_eq!(listed.days[0].trade_count > 0, user != "firm-1");
    }
    let page = ListDaysRequest { page_size: 1, ..Default::default() };
    let page = registry.list_days(page).await?;
    assert_eq!((dates(&page), &*page.next_before_date), (vec![days[1].to_owned()], days[1]));

    let board = firm.get_price_board(GetPriceBoardRequest::default()).await?;
    assert_eq!((&*board.date, board.prices.len()), (days[1], 1));
    assert_eq!(board.prices[0].instrument, INSTRUMENT);
    own_lists_need_no_flag(cluster).await?;
    on_the_command_line(cluster, days).await
}

/// A caller that does not name itself gets the same list as a caller that does.
async fn own_lists_need_no_flag(cluster: &Cluster) -> anyhow::Result<()> {
    let listed = async |user: &str, line: &str| {
        let output = cluster.registryctl(user, line.split(' ').chain(["--output", "json"])).await?;
        let values = serde_json::Deserializer::from_str(&output).into_iter();
        let mut values: Vec<serde_json::Value> = values.collect::<Result<_, _>>()?;
        // The metadata differs between two responses.
        for value in &mut values {
            value["stamp"].take();
        }
        anyhow::Ok(values)
    };
    let shared = "pledge list,cash withdrawals,events list";
    let compliance = "compliance surrenders,compliance emissions,compliance allocations";
    let bank = bank_of(1);
    let callers = [
        (
            "firm-1".to_owned(),
            "--account 1".to_owned(),
            [shared, compliance, "freeze list,repo list"],
        ),
        (
            format!("bank-{bank}"),
            format!("--bank {bank}"),
            [shared, "cash reconciliation", "inclusive vouchers"],
        ),
    ];
    for (user, flag, lines) in &callers {
        for line in lines.iter().flat_map(|lines| lines.split(',')) {
            let named = listed(user, &format!("{line} {flag}")).await?;
            assert_eq!(listed(user, line).await?, named, "{user}: {line}");
        }
    }
    let foreign = super::refused(cluster, "firm-1", "pledge list --account 2").await;
    assert!(foreign.contains("NOT_AUTHORISED"), "{foreign}");
    Ok(())
}

async fn on_the_command_line(cluster: &Cluster, days: [&str; 2]) -> anyhow::Result<()> {
    let run = async |user: &str, line: &str| -> anyhow::Result<serde_json::Value> {
        let arguments = line.split(' ').chain(["--output", "json"]);
        Ok(serde_json::from_str(&cluster.registryctl(user, arguments).await?)?)
    };
    assert_eq!(run("firm-1", "price show").await?["date"], days[1]);
    assert!(cluster.registryctl("firm-1", ["price", "show"]).await?.contains(INSTRUMENT));
    let own = run("firm-1", "price show --instrument CEA-2020 --date 2021/12/16").await?;
    assert_eq!(own["date"], "2021-12-16");
    assert_eq!(run("exchange-sh", "day show").await?["date"], days[1]);
    assert_eq!(run("registry-officer-1", "day held").await?["held_trades"], serde_json::json!([]));
    let code = credit_code(7);
    let found = run("auditor-1", &format!("account find {code}")).await?;
    assert_eq!(
        (&found["accounts"][0]["account_id"], &found["accounts"][0]["uscc"]),
        (&7.into(), &code.as_str().into())
    );
    assert!(found["holdings"].as_array().is_some_and(|held| !held.is_empty()));
    let overview = run("auditor-1", &format!("query overview --account {code}")).await?;
    assert_eq!(overview["account_id"], 7);
    let named = async |name: &str| {
        let line = ["account", "get", "--output", "json", "--account", name];
        cluster.registryctl("auditor-1", line).await
    };
    // Eight names begin so.
    assert!(named("Firm 1").await?.contains(&credit_code(1)));
    assert!(named("FIRM １").await?.contains(&credit_code(1)));
    assert!(named("Firm 99").await.expect_err("nobody").to_string().contains("`account find`"));
    let denied = run("firm-1", "account list").await.expect_err("not for firms").to_string();
    assert!(denied.contains("these roles may do this: registry, auditor;"), "{denied}");
    let refused = run("firm-1", &format!("account get --account {code}")).await;
    assert!(refused.expect_err("another's").to_string().contains("UNKNOWN_ACCOUNT"));
    Ok(())
}
