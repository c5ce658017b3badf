//! A leader dies under load and is back before anyone missed it. What it had
//! sent and not yet synced must not get other content in its old term.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::try_join_all;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{Market, payment};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::BankClient;
use registry_client::proto::DepositRequest;
use tokio::task::JoinSet;

use super::DEADLINE;

const ROUNDS: u64 = 6;
const WRITERS: u64 = 64;
/// Answers of one round before the leader dies.
const ANSWERS: usize = 200;

/// What was asked and the log index of its answer.
type Answered = Arc<Mutex<Vec<(DepositRequest, u64)>>>;

async fn write_for_ever(bank: BankClient, answered: Answered, round: u64, writer: u64) {
    for number in 0..u64::MAX {
        let request = payment(&format!("r{round}-w{writer}-{number}"), 1, "1.00");
        if let Ok(reply) = bank.deposit(request.clone()).await {
            let log_index = reply.stamp.expect("a stamp").log_index;
            answered.lock().expect("no writer panics").push((request, log_index));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_is_back_at_once_loses_nothing_and_splits_nothing() -> anyhow::Result<()> {
    let plan = scratch::plan("leader-restart", Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let bank = cluster.bank_of(1)?;
    Market::take_over(&cluster.officers()?, 1, 10, 100).await?;
    let answered = Answered::default();
    for round in 0..ROUNDS {
        let leader = cluster.leader().await?.node_id;
        let before = answered.lock().expect("no writer panics").len();
        let mut writers = JoinSet::new();
        for writer in 0..WRITERS {
            writers.spawn(write_for_ever(bank.clone(), answered.clone(), round, writer));
        }
        eventually("answers under load", DEADLINE, || async {
            let now = answered.lock().expect("no writer panics").len();
            Ok((now >= before + ANSWERS).then_some(()))
        })
        .await?;
        cluster.kill(leader)?;
        // Nobody retries: a repeated request would heal what this looks for.
        writers.abort_all();
        cluster.restart(leader).await?;
        while writers.join_next().await.is_some() {}
        for number in 0..12 {
            bank.deposit(payment(&format!("after-{round}-{number}"), 1, "1.00")).await?;
        }
        cluster.agreed_state(DEADLINE).await?;
    }
    let answered = std::mem::take(&mut *answered.lock().expect("no writer panics"));
    for group in answered.chunks(ANSWERS) {
        let retries = group.iter().map(|(request, _)| bank.deposit(request.clone()));
        for ((request, log_index), again) in group.iter().zip(try_join_all(retries).await?) {
            let found = again.stamp.expect("a stamp").log_index;
            assert_eq!(found, *log_index, "{} was answered and then lost", request.request_id);
        }
    }
    Ok(())
}
