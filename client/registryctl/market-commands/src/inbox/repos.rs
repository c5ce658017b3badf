//! A firm's repos: offers, and return legs that are near or overdue.

use anyhow::Result;
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::{ListReposRequest, Repo, RepoState, RepoTerms};
use registry_presentation::sentence;
use registry_presentation::words::{grouped, moment};

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::reader::{Entries, PAGE_SIZE, Reader, least_fresh};

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    // A node lists the repos of one state without reading the ended repos.
    let mut found = read_in(reader, RepoState::Proposed).await?;
    let open = read_in(reader, RepoState::Open).await?;
    found.items.extend(open.items);
    found.is_cut |= open.is_cut;
    found.stamp = least_fresh(found.stamp, open.stamp);
    Ok(found)
}

async fn read_in(reader: &Reader, state: RepoState) -> Result<Findings> {
    let account_id = reader.role.account();
    let repos = Entries::read(|after_repo_id| async move {
        let request = ListReposRequest {
            account_id,
            after_repo_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
            state: state.into(),
        };
        let page = reader.reads.list_repos(request).await?;
        Ok((page.repos, page.next_after_repo_id, page.stamp))
    });
    Ok(repos.await?.findings(|repo| {
        let terms = repo.terms.clone().unwrap_or_default();
        match repo.state() {
            RepoState::Proposed => offer(&repo, &terms, account_id),
            RepoState::Open => return_leg(&repo, &terms, account_id),
            _ => Vec::new(),
        }
    }))
}

fn action(verb: &str, repo: &Repo, own: u64) -> Action {
    Action::new(&["repo", verb]).flag("repo", repo.repo_id).flag("account", own)
}

fn offer(repo: &Repo, terms: &RepoTerms, own: u64) -> Vec<Item> {
    let RepoTerms { seller_account: seller, buyer_account: buyer, instrument, .. } = terms;
    let (id, tonnes, date) = (repo.repo_id, grouped(terms.quantity_tco2e), &terms.return_date);
    let (price, back) = (&terms.opening_price_yuan, &terms.return_price_yuan);
    let (is_buyer, time) = (*buyer == own, moment(repo.expires_at_ms));
    let what = sentence!(
        "in repo {id}, account {seller} offers to sell {tonnes} t of {instrument} to account \
         {buyer} at {price} yuan per tonne, and to buy them back at {back} yuan on {date}"
    );
    let expiry = sentence!(
        "the offer of repo {id} by account {seller} expires at {time} unless account {buyer} \
         accepts the repo"
    );
    let verbs: &[&str] = if is_buyer { &["accept", "decline"] } else { &["decline"] };
    let items = [
        Item::new(List::by_turn(is_buyer), "repo_offer", what)
            .unless_proposed(Step::RepoAcceptance(id)),
        Item::new(List::Deadlines, "repo_offer_expiry", expiry),
    ];
    let actions = || verbs.iter().map(|verb| action(verb, repo, own));
    items.map(|item| item.due(repo.expires_at_ms).with_actions(actions())).into()
}

fn return_leg(repo: &Repo, terms: &RepoTerms, own: u64) -> Vec<Item> {
    let RepoTerms { seller_account: seller, buyer_account: buyer, instrument, .. } = terms;
    let (id, tonnes, date) = (repo.repo_id, grouped(terms.quantity_tco2e), &terms.return_date);
    let price_fen = parse_fen(&terms.return_price_yuan).unwrap_or_default();
    let yuan = grouped(format_fen(price_fen.saturating_mul(terms.quantity_tco2e)));
    if repo.shortage.is_empty() {
        let what = sentence!(
            "the return leg of repo {id} is due on {date}, when account {seller} pays {yuan} yuan \
             and account {buyer} returns {tonnes} t of {instrument}"
        );
        return vec![Item::new(List::Deadlines, "repo_return", what).due(repo.return_due_at_ms)];
    }
    let time = moment(repo.return_deadline_ms);
    let (late, what) = match repo.shortage.as_str() {
        "CASH_SHORT" => (
            seller,
            sentence!(
                "the return leg of repo {id} is overdue, and fails at {time} unless account \
                 {seller} can pay {yuan} yuan"
            ),
        ),
        _ => (
            buyer,
            sentence!(
                "the return leg of repo {id} is overdue, and fails at {time} unless account \
                 {buyer} can return {tonnes} t of {instrument}"
            ),
        ),
    };
    let item = |list| {
        Item::new(list, "repo_return", what.clone())
            .due(repo.return_deadline_ms)
            .with_actions([action("return", repo, own)])
    };
    vec![item(List::by_turn(*late == own)), item(List::Deadlines)]
}
