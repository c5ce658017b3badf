//! The market over real connections on six nodes in two cities: settlement days, money,
//! pledges, repos, compliance and grams of persons, what people ask, and what is refused.

mod accounts;
mod audit;
mod bad_input;
mod bank_events;
mod bank_import;
mod carry_over;
mod cash;
mod compliance;
mod corrections;
mod demo;
mod demo_history;
mod earlier_totals;
mod emissions;
mod exceptions;
mod file_year;
mod finding;
mod first_hour;
mod freezes;
mod guides;
mod inbox;
mod inclusive;
mod look_first;
mod numbered;
mod offset_commands;
mod offsets;
mod outflows;
mod payments;
mod pledges;
mod pre_trade;
mod publication;
mod queries;
mod refusal;
mod renamed;
mod repo;
mod rules_v9;
mod sample_days;
mod sandbox;
mod served;
mod settle_stream;
mod statements;
mod strict;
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
