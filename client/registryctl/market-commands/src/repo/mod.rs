//! The `repo` commands. In a repo, a firm sells allowances now (the opening leg) and buys them back
//! on a fixed date (the return leg).

pub(crate) mod view;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    AcceptRepoRequest, DeclineRepoRequest, ListReposRequest, ProposeRepoRequest, RepoReply,
    RepoState, RepoTerms, ReturnRepoRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::proposals::display;
use registry_command_context::{own, preview};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_presentation::words::grouped;
use registry_support::date::Day;

use crate::holder::order::{self, SecondPerson};
use crate::settlement::calendar::closed_return_period;

/// Repos (碳回购).
#[derive(Debug, Subcommand)]
pub enum RepoCommand {
    /// Offer to sell allowances and buy them back later (the selling firm).
    ///
    /// Nothing is transferred until the buyer accepts with `repo accept`.
    Propose(Propose),
    /// Accept an offer, and buy the allowances immediately (the buying firm).
    ///
    /// On the return date, the seller automatically buys them back (the return leg), if you still
    /// have the allowances and the seller has the money.
    Accept(Accept),
    /// Decline or withdraw an offer that is not accepted yet (either firm).
    Decline(Decline),
    /// Retry a repo's buy-back once it is due (either firm, exchange, registry).
    Return(Return),
    /// List repos (registry, exchange, auditor, firm).
    ///
    /// A firm sees only its own repos.
    List(List),
}

#[derive(Debug, Args)]
pub struct Propose {
    /// Your own account, which sells now and buys back. Default: the account in your TLS
    /// certificate.
    #[arg(long)]
    seller: Option<AccountArg>,
    /// Number of the account that buys now and sells back later.
    #[arg(long)]
    buyer: AccountArg,
    /// Code of the seller's bank, such as 102. The seller is paid at this bank, and later pays the
    /// buy-back price from this bank.
    #[arg(long)]
    seller_bank: u32,
    /// Code of the buyer's bank, such as 103. The buyer pays from this bank, and later receives the
    /// buy-back price at this bank.
    #[arg(long)]
    buyer_bank: u32,
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Quantity in whole tonnes. The same quantity is sold now and bought back later.
    #[arg(long, allow_hyphen_values = true)]
    quantity: i64,
    /// Price that the buyer pays now, in yuan per tonne.
    #[arg(long, allow_hyphen_values = true)]
    opening_price: String,
    /// Price that the seller pays in the return leg, in yuan per tonne.
    #[arg(long, allow_hyphen_values = true)]
    return_price: String,
    /// Return date, YYYY-MM-DD. The return leg is due from 00:00 Beijing time.
    #[arg(long)]
    return_date: Day,
    /// Grace period after the return date during which the return leg can still settle, such as 2d.
    /// Default: 1 day. Maximum: 30 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "grace_ms")]
    grace: Option<Period>,
    /// The value of --grace as a number of milliseconds.
    #[arg(long, default_value_t = 0, hide_default_value = true, allow_hyphen_values = true)]
    grace_ms: i64,
    /// Time for the buyer to accept, such as 12h or 2d. Default: 1 day. Maximum: 30 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "time_to_live_ms")]
    time_to_live: Option<Period>,
    /// The value of --time-to-live as a number of milliseconds.
    #[arg(long, default_value_t = 0, hide_default_value = true, allow_hyphen_values = true)]
    time_to_live_ms: i64,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Accept {
    #[command(flatten)]
    party: Party,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub(crate) struct Party {
    /// Number of the repo, as `repo list` shows it.
    #[arg(long)]
    repo: u64,
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
}

#[derive(Debug, Args)]
pub struct Decline {
    #[command(flatten)]
    party: Party,
    /// Reason, which is stored in the ledger.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct Return {
    /// Number of the repo, as `repo list` shows it.
    #[arg(long)]
    repo: u64,
    /// Number of the account. Default for a firm: its own account. The exchange and the registry
    /// omit it.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
}

#[derive(Debug, Args)]
pub struct List {
    /// Only repos of this account. Default for a firm: its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// List only the repos in this state.
    #[arg(long, value_enum)]
    state: Option<State>,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Repos per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum State {
    /// Offered; the buyer may accept.
    Proposed,
    /// Accepted; the return leg has not settled yet.
    Open,
    /// Both the sale and the buy-back have settled.
    Returned,
    /// The return leg did not settle within the grace period. The buyer keeps the allowances, and
    /// the seller keeps the money.
    Failed,
    /// One side has declined the offer.
    Declined,
    /// The offer was not accepted in time.
    Expired,
}

impl RepoCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Propose(propose) => propose.run(global).await,
            Self::Accept(accept) => accept.run(global).await,
            Self::Decline(decline) => {
                let request = DeclineRepoRequest {
                    request_id: global.write_id(),
                    repo_id: decline.party.repo,
                    account_id: own::account(decline.party.account.as_ref(), global).await?,
                    reason: decline.reason.clone(),
                };
                Ok(page(&global.repos()?.decline_repo(request).await?))
            }
            Self::Return(asked) => {
                let request = ReturnRepoRequest {
                    request_id: global.write_id(),
                    repo_id: asked.repo,
                    account_id: own::account_filter(&asked.account, global).await?,
                };
                Ok(page(&global.repos()?.return_repo(request).await?))
            }
            Self::List(list) => list.run(global).await,
        }
    }
}

impl Propose {
    async fn run(&self, global: &Global) -> Result<Page> {
        let grace_ms = duration::GRACE.ms(self.grace, self.grace_ms);
        let terms = RepoTerms {
            seller_account: own::account_in("--seller", self.seller.as_ref(), global).await?,
            buyer_account: self.buyer.number(global).await?,
            seller_bank: self.seller_bank,
            buyer_bank: self.buyer_bank,
            instrument: self.instrument.clone(),
            quantity_tco2e: self.quantity,
            opening_price_yuan: self.opening_price.clone(),
            return_price_yuan: self.return_price.clone(),
            return_date: self.return_date.to_string(),
            grace_ms,
        };
        if preview::is_wanted(global) {
            return previewed(global, &terms).await;
        }
        let seller = terms.seller_account;
        let request = ProposeRepoRequest {
            request_id: self.second.request_id(global),
            terms: Some(terms),
            time_to_live_ms: duration::TIME_TO_LIVE.ms(self.time_to_live, self.time_to_live_ms),
        };
        let page = match self.second.propose {
            true => order::propose(global, seller, Order::Repo(request)).await?,
            false => page(&global.repos()?.propose_repo(request).await?),
        };
        let warning = closed_return_period(&global.reads()?, &self.return_date, grace_ms).await;
        Ok(warning.into_iter().fold(page, Page::with_warning))
    }
}

impl Accept {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = AcceptRepoRequest {
            request_id: self.second.request_id(global),
            repo_id: self.party.repo,
            account_id: own::account(self.party.account.as_ref(), global).await?,
        };
        if preview::is_wanted(global) {
            let (account_id, after_repo_id) =
                (request.account_id, request.repo_id.saturating_sub(1));
            let list = ListReposRequest { account_id, after_repo_id, ..Default::default() };
            let mut repos = global.reads()?.list_repos(list).await?.repos.into_iter();
            if let Some(terms) =
                repos.find(|repo| repo.repo_id == request.repo_id).and_then(|repo| repo.terms)
            {
                return previewed(global, &terms).await;
            }
        }
        if self.second.propose {
            return order::propose(global, request.account_id, Order::RepoAcceptance(request))
                .await;
        }
        Ok(page(&global.repos()?.accept_repo(request).await?))
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let state = match self.state {
            None => RepoState::Unspecified,
            Some(State::Proposed) => RepoState::Proposed,
            Some(State::Open) => RepoState::Open,
            Some(State::Returned) => RepoState::Returned,
            Some(State::Failed) => RepoState::Failed,
            Some(State::Declined) => RepoState::Declined,
            Some(State::Expired) => RepoState::Expired,
        };
        let request = ListReposRequest {
            account_id: own::account_filter(&self.account, global).await?,
            state: state.into(),
            after_repo_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_repos(request).await?;
        let next = Record::default().with("next_after", reply.next_after_repo_id);
        Ok(Page::default()
            .list("repos", &reply.repos, view::repo)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

/// Ends a preview with the amounts of both legs, and a warning if the return period has no trading
/// day.
async fn previewed(global: &Global, terms: &RepoTerms) -> Result<Page> {
    let total = |price: &str| {
        Some(grouped(format_fen(parse_fen(price).ok()?.checked_mul(terms.quantity_tco2e)?)))
    };
    let totals = total(&terms.opening_price_yuan).zip(total(&terms.return_price_yuan));
    let date = &terms.return_date;
    let payments = totals.map(|(opening, back)| say!("the buyer pays {opening} yuan when it accepts, and the seller pays {back} yuan on {date}"));
    let page = display::listing(Page::default(), Vec::from_iter(payments));
    let warning = closed_return_period(&global.reads()?, date, terms.grace_ms).await;
    preview::end_with(warning.into_iter().fold(page, Page::with_warning))
}

fn page(reply: &RepoReply) -> Page {
    let step = reply.repo.clone().unwrap_or_default();
    let page = Page::default().one(view::repo(&step)).stamp(stamp(reply.stamp));
    match step.state() {
        RepoState::Proposed => page.with_headline(view::OFFERED.to_owned()),
        _ => page,
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::Repo;

    use super::*;

    #[test]
    fn an_offer_says_that_it_waits_for_the_buyer() {
        let told = |state: RepoState| {
            let repo = Some(Repo { state: state.into(), ..Default::default() });
            page(&RepoReply { repo, ..Default::default() }).json()["verdict"].to_string()
        };
        assert!(told(RepoState::Proposed).contains("until the buyer accepts"));
        assert_eq!(told(RepoState::Open), "null");
    }
}
