//! Persons of a platform: wrong account openings and wrong batches of credits.

use registry_chaos_tests::persons::{PLATFORM, owner};
use registry_client::proto::{
    CreditInclusiveRequest, ListVouchersRequest, OpenInclusiveAccountsRequest,
};
use registry_client::{PlatformClient, credit_request};
use tonic::Code::{AlreadyExists, FailedPrecondition, InvalidArgument, NotFound};

use super::{Bench, Refused};

pub(super) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    let platform = PlatformClient::new(bench.cluster.connect_as("platform-sh-carbon")?);
    let unknown = (NotFound, "UNKNOWN_PLATFORM", "platform");
    let outcome = platform.open_inclusive_accounts(open(vec![owner(1).to_vec()])).await;
    bench.refusals.row("accounts before any quota", outcome, unknown).await;

    registry_chaos_tests::persons::grant(&bench.officers, 10_000).await?;
    platform.open_inclusive_accounts(open(vec![owner(1).to_vec(), owner(2).to_vec()])).await?;
    platform.credit_inclusive(credit_request(PLATFORM, 1, &[(owner(1), 100)])?).await?;
    bench.refusals.accept_changes().await?;

    openings(bench, &platform).await;
    credits(bench, &platform).await?;
    reads(bench).await;
    denied(bench).await
}

fn open(owners: Vec<Vec<u8>>) -> OpenInclusiveAccountsRequest {
    OpenInclusiveAccountsRequest {
        platform: PLATFORM.to_owned(),
        owner_ids: owners.into_iter().map(Into::into).collect(),
        ..Default::default()
    }
}

async fn openings(bench: &mut Bench, platform: &PlatformClient) {
    let new = || owner(7).to_vec();
    let rows: [(&str, OpenInclusiveAccountsRequest, Refused); 2] = [
        (
            "a second time",
            open(vec![new(), owner(2).to_vec()]),
            (AlreadyExists, "INCLUSIVE_ACCOUNT_EXISTS", "owner_ids[1]"),
        ),
        (
            "twice in one request",
            open(vec![new(), new()]),
            (AlreadyExists, "INCLUSIVE_ACCOUNT_EXISTS", "owner_ids[1]"),
        ),
    ];
    for (what, request, expected) in rows {
        let outcome = platform.open_inclusive_accounts(request).await;
        bench.refusals.row(&format!("accounts {what}"), outcome, expected).await;
    }
}

async fn credits(bench: &mut Bench, platform: &PlatformClient) -> anyhow::Result<()> {
    let good = || credit_request(PLATFORM, 2, &[(owner(1), 3), (owner(2), 4)]);
    let batch = |number, lines: &[(u64, i64)]| {
        let lines: Vec<_> = lines.iter().map(|(of, grams)| (owner(*of), *grams)).collect();
        credit_request(PLATFORM, number, &lines)
    };
    let with = |change: fn(&mut CreditInclusiveRequest)| -> anyhow::Result<_> {
        let mut request = good()?;
        change(&mut request);
        Ok(request)
    };
    let rows: [(&str, CreditInclusiveRequest, Refused); 8] = [
        ("again", batch(1, &[(1, 1)])?, (FailedPrecondition, "BATCH_OUT_OF_ORDER", "batch_number")),
        ("ahead", batch(3, &[(1, 1)])?, (FailedPrecondition, "BATCH_OUT_OF_ORDER", "batch_number")),
        (
            "of less than nothing",
            batch(2, &[(1, 1), (2, -1)])?,
            (InvalidArgument, "NOT_POSITIVE", "lines[1].quantity_grams"),
        ),
        (
            "of a stranger",
            batch(2, &[(1, 1), (9, 1)])?,
            (NotFound, "UNKNOWN_INCLUSIVE_ACCOUNT", "lines[1].owner_id"),
        ),
        (
            "with another count",
            with(|m| m.line_count = 1)?,
            (FailedPrecondition, "BATCH_MISMATCH", "line_count"),
        ),
        (
            "with another sum",
            with(|m| m.total_grams = 8)?,
            (FailedPrecondition, "BATCH_MISMATCH", "total_grams"),
        ),
        (
            "with another hash",
            with(|m| m.lines_sha256 = vec![7; 32].into())?,
            (FailedPrecondition, "BATCH_MISMATCH", "lines_sha256"),
        ),
        (
            "over the quota",
            batch(2, &[(1, 9_901)])?,
            (FailedPrecondition, "QUOTA_EXCEEDED", "total_grams"),
        ),
    ];
    for (what, request, expected) in rows {
        let outcome = platform.credit_inclusive(request).await;
        bench.refusals.row(&format!("batch {what}"), outcome, expected).await;
    }
    Ok(())
}

async fn reads(bench: &mut Bench) {
    let reads = bench.registry.reads().clone();
    let status = ListVouchersRequest { status: 9, ..Default::default() };
    let expected = (InvalidArgument, "MALFORMED", "status");
    bench.refusals.row("vouchers of no status", reads.list_vouchers(status).await, expected).await;
}

async fn denied(bench: &mut Bench) -> anyhow::Result<()> {
    for user in ["registry-officer-1", "exchange-sh", "bank-102", "operator-1", "auditor-1"] {
        let platform = PlatformClient::new(bench.cluster.connect_as(user)?);
        let outcome = platform.credit_inclusive(credit_request(PLATFORM, 2, &[(owner(1), 1)])?);
        bench.refusals.denied(&format!("batch as {user}"), outcome.await, "NOT_AUTHORISED").await;
    }
    Ok(())
}
