//! The market over real connections on six nodes in two cities: settlement days, money,
//! pledges, repos, compliance and grams of persons, what people ask, and what is refused.

mod audit;
mod bad_input;
mod cash;
mod compliance;
mod demo;
mod demo_history;
mod finding;
mod first_hour;
mod inclusive;
mod look_first;
mod payments;
mod pledges;
mod queries;
mod refusal;
mod renamed;
mod repo;
mod sample_days;
mod served;
mod settle_stream;

use registry_client::ClientError;

/// Why it was refused; what was answered where it was not.
fn reason<T: std::fmt::Debug>(outcome: Result<T, ClientError>) -> String {
    match outcome {
        Ok(answer) => format!("{answer:?}"),
        Err(error) => error.reason().unwrap_or("no reason").to_owned(),
    }
}
