//! One payment of a bank, booked by two officers: once.

use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::bank_of;
use registry_client::RegistryClient;
use registry_client::proto::{
    Consistency, DepositRequest, DepositToSuspenseRequest, ReturnSuspenseRequest,
};

use super::reason;

const ACCOUNT: u64 = 3;

async fn available(registry: &RegistryClient) -> anyhow::Result<String> {
    let accounts = registry.reads().all_accounts(Consistency::Linearizable).await?;
    let account = accounts.iter().find(|account| account.account_id == ACCOUNT).expect("a firm");
    Ok(account.cash[0].available_yuan.clone())
}

pub(super) async fn are_booked_once(cluster: &Cluster) -> anyhow::Result<()> {
    let officers = cluster.officers()?;
    let (one, other) = (officers.maker(), officers.checker());
    let bank_id = bank_of(ACCOUNT);
    let deposit = |amount: &str, bank_reference: &str| DepositRequest {
        request_id: "letter-9".to_owned(),
        account_id: ACCOUNT,
        bank_id,
        amount_yuan: amount.to_owned(),
        bank_reference: bank_reference.to_owned(),
    };
    let first = one.deposit(deposit("5000", "b 2021-77")).await?;
    let booked = available(one).await?;

    // The same officer, written otherwise; then another one, for whom the id is free.
    let again = one.deposit(deposit("05000.00", "Ｂ2021-77")).await?;
    assert_eq!(again.stamp.map(|stamp| stamp.log_index), first.stamp.map(|stamp| stamp.log_index));
    assert_eq!(reason(one.deposit(deposit("5001", "B2021-77")).await), "REQUEST_ID_REUSED");
    assert_eq!(reason(other.deposit(deposit("5000", "B2021-77")).await), "PAYMENT_BOOKED");
    let unknown = DepositToSuspenseRequest {
        bank_id,
        amount_yuan: "5000".to_owned(),
        reference: "no account named".to_owned(),
        bank_reference: "B 2021-77".to_owned(),
        ..Default::default()
    };
    assert_eq!(reason(other.deposit_to_suspense(unknown).await), "PAYMENT_BOOKED");
    let back = ReturnSuspenseRequest {
        bank_id,
        amount_yuan: "1.00".to_owned(),
        document: "letter 9".to_owned(),
        bank_reference: "B2021-78".to_owned(),
        ..Default::default()
    };
    assert_eq!(reason(other.return_suspense(back).await), "UNKNOWN_PAYMENT");

    // On the command line with what to do about it.
    let (account, bank) = (ACCOUNT.to_string(), bank_id.to_string());
    let to = ["cash", "deposit", "--account", &account, "--bank", &bank, "--amount", "5000"];
    let payment = [&to[..], &["--reference", "b2021-77"]].concat();
    let refused = cluster.registryctl("registry-officer-2", payment).await;
    let told = refused.expect_err("booked already").to_string();
    for part in ["PAYMENT_BOOKED", "for account 3: see event", "nothing to do"] {
        assert!(told.contains(part), "{part}: {told}");
    }
    let reused = [&to[..], &["--request-id", "letter-9"]].concat();
    let refused = cluster.registryctl("registry-officer-1", reused).await;
    let told = refused.expect_err("another request's id").to_string();
    assert!(told.contains("was applied at log index") && told.contains("`events list`"), "{told}");
    assert_eq!(available(one).await?, booked);
    Ok(())
}
