//! The market's tests that need the client library, faults or concurrency. The tests that only run
//! commands are the scripts in `../scenarios`.

mod audit;
mod bad_input;
mod bank_events;
mod bank_import;
mod carry_over;
mod compliance;
mod crafted_requests;
mod demo;
mod demo_history;
mod emissions;
mod file_year;
mod first_hour;
mod guides;
mod inclusive;
mod last_audit;
mod numbered;
mod offsets;
mod outside_world;
mod pledges;
mod pre_trade;
mod publication;
mod queries;
mod refusal;
mod sample_days;
mod sandbox;
mod scene;
mod settle_stream;
mod statements;
mod tutorial;

use registry_chaos_tests::cluster::Cluster;
use registry_client::ClientError;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Why the command was refused.
async fn refused(cluster: &Cluster, user: &str, line: &str) -> String {
    let outcome = cluster.registryctl(user, words(line)).await;
    outcome.map_or_else(|error| error.to_string(), |said| format!("not refused: {said}"))
}

/// Why it was refused; what was answered where it was not.
fn reason<T: std::fmt::Debug>(outcome: Result<T, ClientError>) -> String {
    match outcome {
        Ok(answer) => format!("{answer:?}"),
        Err(error) => error.reason().unwrap_or("no reason").to_owned(),
    }
}
