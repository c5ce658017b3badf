//! `registryctl bank import` on six nodes.

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use anyhow::Result;
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::{Cluster, registryctl_command};
use registry_chaos_tests::market::{bank_of, credit_code};
use serde_json::Value;
use tokio::process::Child;

use super::rules_v9::{CHECKER, OFFICER, Scene, column};

/// The bank of account 1, which holds that account's 10,000 yuan and nothing else.
const BANK: u32 = 103;
const HEADER: &str = "交易日期,交易流水号,贷方发生额,借方发生额,余额,附言\n";
const CAMT: &str = include_str!(
    "../../../client/registryctl/src/commands/cash/bank_import/testdata/camt.053.001.08.xml"
);

/// How an import ended: its exit code, its standard output and its error.
#[derive(Debug)]
struct Ended {
    code: i32,
    page: Value,
    error: Value,
}

impl Ended {
    async fn wait(child: Child) -> Result<Self> {
        let output = child.wait_with_output().await?;
        let json = |bytes: &[u8]| serde_json::from_slice(bytes).unwrap_or_default();
        let code = output.status.code().unwrap_or(-1);
        Ok(Self { code, page: json(&output.stdout), error: json(&output.stderr) })
    }

    #[track_caller]
    fn assert(&self, code: i32, results: &str) {
        let found = column(&self.page["entries"], "result");
        assert_eq!((self.code, found.as_str()), (code, results), "{self:#?}");
    }

    fn review_reasons(&self) -> String {
        column(&self.page["review"], "reason")
    }
}

fn file(scene: &Scene, name: &str, content: &str) -> Result<PathBuf> {
    let path = scene.cluster.plan().work_dir().join(name);
    std::fs::write(&path, content)?;
    Ok(path)
}

fn table(scene: &Scene, name: &str, rows: &str) -> Result<PathBuf> {
    file(scene, name, &format!("{HEADER}{rows}"))
}

fn start(cluster: &Cluster, user: &str, files: &[&PathBuf], flags: &str) -> Result<Child> {
    let mut command = registryctl_command()?;
    command.args(["bank", "import", "--output", "json"]).args(files).args(flags.split_whitespace());
    if user.starts_with("registry") {
        command.args(["--bank", &BANK.to_string()]);
    }
    command.arg("--endpoints").arg(cluster.plan().endpoints().join(","));
    command.arg("--identity").arg(cluster.plan().pki_dir().join(user));
    Ok(command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn()?)
}

async fn import(scene: &Scene, user: &str, files: &[&PathBuf], flags: &str) -> Result<Ended> {
    Ended::wait(start(&scene.cluster, user, files, flags)?).await
}

/// One value of the bank's reconciliation.
async fn reconciled(scene: &Scene, key: &str) -> Result<String> {
    let reply = scene.run(OFFICER, &format!("cash reconciliation --bank {BANK}")).await?;
    Ok(column(&reply["banks"], key))
}

async fn available(scene: &Scene, account: u64) -> Result<String> {
    let reply = scene.run(OFFICER, &format!("account get --account {account}")).await?;
    let cash = reply["cash"].as_array().into_iter().flatten();
    let at_bank: Vec<Value> = cash.filter(|cash| cash["bank_id"] == BANK).cloned().collect();
    Ok(column(&at_bank.into(), "available_yuan"))
}

#[tokio::test(flavor = "multi_thread")]
async fn payments_reach_their_account_or_suspense_exactly_once() -> Result<()> {
    assert_eq!(bank_of(1), BANK);
    let scene = Scene::start("bank-import-once").await?;
    scene.by_two([OFFICER, CHECKER], "account close --account 8 --document d").await?;
    let by_hand = format!("cash deposit --account 1 --bank {BANK} --amount 64 --bank-reference g");
    scene.run(CHECKER, &by_hand).await?;
    let code = credit_code(2);
    let rows = format!(
        "2021-12-15,A,\"1,000.50\",,,登记账户1\n\
         2021-12-15,B,2,,,{code}\n\
         2021-12-15,C,4,,,货款\n\
         2021-12-15,D,8,,,登记账户999\n\
         2021-12-15,E,16,,,登记账户8\n\
         2021-12-15,F,32,,,登记账户1 {code}\n\
         2021-12-15,G,64,,,登记账户1\n\
         2021-12-15,H,128,,,跨行清算\n"
    );
    let statement = table(&scene, "a.csv", &rows)?;
    let dry = import(&scene, OFFICER, &[&statement], "--skip H --dry-run").await?;
    dry.assert(0, "DEPOSIT DEPOSIT SUSPENSE DEPOSIT DEPOSIT DEPOSIT DEPOSIT SKIPPED");
    assert_eq!(reconciled(&scene, "expected_yuan").await?, "10064.00");

    let first = import(&scene, OFFICER, &[&statement], "--skip H").await?;
    first.assert(0, "DEPOSIT DEPOSIT SUSPENSE SUSPENSE SUSPENSE SUSPENSE ALREADY_BOOKED SKIPPED");
    let reasons = "null null NO_ACCOUNT UNKNOWN_ACCOUNT ACCOUNT_CLOSED AMBIGUOUS_ACCOUNT null null";
    assert_eq!(column(&first.page["entries"], "reason"), reasons);
    assert_eq!(first.page["to_accounts_yuan"], "1002.50");
    let allocate = "cash suspense allocate --account 3 --amount 4 --document d --bank-reference C";
    scene.run(OFFICER, &format!("{allocate} --bank {BANK}")).await?;
    let second = import(&scene, CHECKER, &[&statement], "--skip H").await?;
    second.assert(0, &format!("{}SKIPPED", "ALREADY_BOOKED ".repeat(7)));
    assert_eq!([available(&scene, 1).await?, available(&scene, 2).await?], ["11064.50", "2.00"]);
    assert_eq!(reconciled(&scene, "suspense_yuan").await?, "56.00");

    // A known reference with another amount, another account or a later date is another payment.
    let later = beijing::date_in(2);
    let rows = format!("2021-12-15,A,7,,,\n2021-12-15,G,64,,,登记账户2\n{later},C,4,,,\n");
    let reused = import(&scene, OFFICER, &[&table(&scene, "b.csv", &rows)?], "").await?;
    reused.assert(3, "REVIEW REVIEW REVIEW");
    assert_eq!(reused.review_reasons(), ["BOOKED_DIFFERENTLY"; 3].join(" "));
    assert_eq!(reconciled(&scene, "expected_yuan").await?, "11126.50");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn under_strict_controls_only_the_bank_imports_its_statement() -> Result<()> {
    let scene = Scene::with_controls("bank-import-strict").await?;
    scene.by_two([OFFICER, CHECKER], "parameter set controls strict --document d").await?;
    let rows = "2021-12-15,A,100,,,登记账户1\n2021-12-15,B,4,,,货款\n";
    let statement = table(&scene, "a.csv", rows)?;
    let by_officer = import(&scene, OFFICER, &[&statement], "").await?;
    assert!(format!("{by_officer:?}").contains("BANK_MUST_CONFIRM"), "{by_officer:#?}");
    assert_ne!(by_officer.code, 0);
    assert_eq!(reconciled(&scene, "expected_yuan").await?, "10000.00");

    import(&scene, &format!("bank-{BANK}"), &[&statement], "").await?.assert(0, "DEPOSIT SUSPENSE");
    assert_eq!(available(&scene, 1).await?, "10100.00");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_is_not_booked_again_after_its_total() -> Result<()> {
    let scene = Scene::start("bank-import-camt").await?;
    let foreign = import(&scene, OFFICER, &[&file(&scene, "102.xml", CAMT)?], "").await?;
    assert!(foreign.error["message"].to_string().contains("issued by bank 102"), "{foreign:?}");
    let camt = file(&scene, "103.xml", &CAMT.replace("102521000000", "103521000000"))?;
    let faulty = table(&scene, "faulty.csv", "2021-12-16,X,\"1,5\",,,\n")?;
    import(&scene, OFFICER, &[&camt, &faulty], "").await?.assert(1, "");
    assert_eq!(reconciled(&scene, "expected_yuan").await?, "10000.00");

    let total = table(&scene, "total.csv", "2021-12-16,BATCH7,700,,,\n")?;
    import(&scene, OFFICER, &[&total], "").await?.assert(0, "SUSPENSE");
    let ended = import(&scene, OFFICER, &[&camt], "").await?;
    ended.assert(3, "DEPOSIT REVIEW REVIEW REVIEW NOT_FINAL");
    let reasons = "BOOKED_UNDER_OTHER_REFERENCE BOOKED_UNDER_OTHER_REFERENCE UNEXPLAINED_DEBIT";
    assert_eq!(ended.review_reasons(), reasons);
    assert_eq!(reconciled(&scene, "expected_yuan").await?, "15700.50");
    assert_eq!(reconciled(&scene, "reported_yuan").await?, "", "an officer reports no balance");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bank_reports_its_closing_balance_and_a_gap_is_refused() -> Result<()> {
    let scene = Scene::start("bank-import-balance").await?;
    let (clerk, today) = (format!("bank-{BANK}"), beijing::date_in(0));
    let monday = table(&scene, "1.csv", "2021-12-13,A,100,,10100,登记账户1\n")?;
    let tuesday = table(&scene, "2.csv", "2021-12-14,B,50,,10150,登记账户1\n")?;
    let friday = table(&scene, "3.csv", "2021-12-17,C,5,,10155,登记账户1\n")?;
    import(&scene, OFFICER, &[&monday], "").await?.assert(0, "DEPOSIT");
    let by_bank = import(&scene, &clerk, &[&monday], "").await?;
    by_bank.assert(0, "ALREADY_BOOKED");
    assert_eq!(by_bank.page["difference_yuan"], "0.00");
    assert_eq!(reconciled(&scene, "reported_as_of_date").await?, "2021-12-13");

    for files in [&[&friday][..], &[&monday, &friday]] {
        let gap = import(&scene, OFFICER, files, "").await?;
        gap.assert(1, "");
        assert!(gap.error["hint"].to_string().contains("--accept-gap"), "{gap:?}");
    }
    assert_eq!(available(&scene, 1).await?, "10100.00");
    import(&scene, OFFICER, &[&friday], "--accept-gap").await?.assert(0, "DEPOSIT");
    import(&scene, OFFICER, &[&friday, &tuesday], "").await?.assert(0, "DEPOSIT ALREADY_BOOKED");

    // A debit needs review until its withdrawal is confirmed, and one withdrawal explains one debit.
    scene.run(OFFICER, &format!("cash withdraw --account 1 --bank {BANK} --amount 30")).await?;
    let debits =
        table(&scene, "4.csv", &format!("{today},W1,,30,10125,\n{today},W2,,30,10095,\n"))?;
    let files = [&tuesday, &friday, &debits];
    let open = import(&scene, &clerk, &files, "").await?;
    assert_eq!(open.review_reasons(), "UNCONFIRMED_WITHDRAWAL UNEXPLAINED_DEBIT", "{open:?}");
    assert_eq!(open.page["difference_yuan"], "-60.00");
    scene.run(&clerk, &format!("cash confirm-withdrawal --bank {BANK} --withdrawal 1")).await?;
    import(&scene, &clerk, &[&debits], "").await?.assert(3, "PAID_OUT REVIEW");
    assert_eq!(reconciled(&scene, "reported_yuan").await?, "10095.00");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_that_loses_the_quorum_is_completed_by_two_concurrent_imports() -> Result<()> {
    const PAYMENTS: u64 = 600;
    let scene = Scene::start("bank-import-cut").await?;
    let rows = (1..=PAYMENTS).map(|number| format!("2021-12-16,P{number},1,,,登记账户1\n"));
    let statement = table(&scene, "many.csv", &rows.collect::<String>())?;
    let mut running = start(&scene.cluster, OFFICER, &[&statement], "--timeout 5")?;
    while available(&scene, 1).await? == "10000.00" {
        assert!(running.try_wait()?.is_none(), "the import ended without booking anything");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    scene.cluster.links()?.cut("shanghai", "wuhan");
    let stopped = Ended::wait(running).await?;
    // Usually a write is in flight. On a busy machine the leader may notice the cut first.
    let (reason, hint) = match stopped.code {
        4 => ("UNAVAILABLE", "same command again"),
        5 => ("OUTCOME_UNKNOWN", "same import again"),
        _ => panic!("{stopped:?}"),
    };
    assert_eq!(stopped.error["reason"], reason);
    assert!(stopped.error["hint"].to_string().contains(hint), "{stopped:?}");
    assert!(stopped.error["where"].to_string().contains("many.csv"), "{stopped:?}");

    scene.cluster.links()?.heal();
    scene.cluster.leader().await?;
    let again = |officer| start(&scene.cluster, officer, &[&statement], "--timeout 60");
    for child in [again(OFFICER)?, again(CHECKER)?] {
        let ended = Ended::wait(child).await?;
        assert_eq!(ended.code, 0, "{}", ended.error);
        let count = |key: &str| ended.page[key].as_u64().unwrap_or_default();
        assert_eq!(count("deposit_count") + count("already_booked_count"), PAYMENTS);
    }
    assert_eq!(available(&scene, 1).await?, "10600.00");
    scene.audit().await
}
