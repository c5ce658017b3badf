//! Repos.

use registry_client::proto::{Repo, RepoState, RepoTerms};
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;

use crate::pledge::view::offer_end;

/// The columns that a list of repos keeps when the terminal is too narrow for all columns.
const NARROW: [&str; 9] = [
    "repo_id",
    "state",
    "seller_account",
    "buyer_account",
    "instrument",
    "quantity_tco2e",
    "return_date",
    "shortage",
    "offer_expires_at_ms",
];

pub(crate) const OFFERED: &str =
    "offered: nothing changes hands until the buyer accepts with `repo accept`";

pub(crate) fn repo(repo: &Repo) -> Record {
    let offered = repo.state() == RepoState::Proposed;
    let record =
        columns(repo, &["repo_id", "state"]).and(terms(&repo.terms.clone().unwrap_or_default()));
    // The ledger keeps the shortage of a failed attempt even after a successful return.
    let record = match repo.state() {
        RepoState::Returned => record.with_nothing("shortage", repo.shortage.as_str()),
        _ => record.with("shortage", repo.shortage.as_str()),
    };
    record
        .with("proposed_at_ms", repo.proposed_at_ms)
        .with("offer_expires_at_ms", offer_end(offered, repo.expires_at_ms))
        .with("opened_at_ms", repo.opened_at_ms)
        .with("return_due_at_ms", repo.return_due_at_ms)
        .with("return_deadline_ms", repo.return_deadline_ms)
        .with("closed_at_ms", repo.closed_at_ms)
        .narrowed_to(&NARROW)
}

pub(crate) fn terms(terms: &RepoTerms) -> Record {
    columns(
        terms,
        &[
            "seller_account",
            "buyer_account",
            "seller_bank",
            "buyer_bank",
            "instrument",
            "quantity_tco2e",
            "opening_price_yuan",
            "return_price_yuan",
            "return_date",
            "grace_ms",
        ],
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_offer_expires() {
        let end = |state: RepoState| {
            let found = Repo { state: state.into(), expires_at_ms: 7, ..Default::default() };
            repo(&found).into_json()["offer_expires_at_ms"].clone()
        };
        assert_eq!(end(RepoState::Proposed), 7);
        assert_eq!(end(RepoState::Open), serde_json::Value::Null);
    }
}
